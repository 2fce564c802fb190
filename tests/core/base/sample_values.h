#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "core/base/random.h"

// Values of an exact size. The same arguments give the same value.
namespace anchor {

// Returns bytes that do not compress. A test that fills a disk, a log or memory needs these.
inline std::string random_value(std::size_t size, std::uint64_t seed = 1) {
  Random random(seed);
  std::string value;
  while (value.size() < size) {
    const std::uint64_t word = random.next();
    value.append(reinterpret_cast<const char*>(&word), sizeof word);
  }
  value.resize(size);
  return value;
}

// Returns lines of JSON that have much in common with those of other seeds. The last is cut short.
inline std::string json_value(std::size_t size, std::uint64_t seed = 1) {
  Random random(seed);
  std::string value;
  while (value.size() < size) {
    value += R"({"name": "worker-)" + std::to_string(random.below(1'000'000));
    value += R"(", "image": "registry.example/shop/checkout:stable", "restartPolicy": "Always", )";
    value += R"("limits": {"cpu": "500m", "memory": "256Mi"}, "readinessProbe": {"path": )";
    value += R"("/healthz", "periodSeconds": 10}, "tolerations": ["unreachable"], "port": )";
    value += std::to_string(random.below(65'536)) + "}\n";
  }
  value.resize(size);
  return value;
}

}  // namespace anchor
