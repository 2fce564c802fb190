#pragma once

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

#include "core/base/bytes.h"
#include "tests/paths.h"

namespace anchor::codec {

// Returns the path of a golden file. The golden files are also the initial corpus for fuzzing.
inline std::filesystem::path golden_path(const std::string& target, const std::string& name) {
  return source_path("fuzz/corpus/" + target + "/" + name);
}

inline std::string hex_of(std::string_view bytes) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string hex;
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    const auto byte = static_cast<unsigned char>(bytes[i]);
    hex += {i % 8 == 0 ? '\n' : ' ', kDigits[byte >> 4], kDigits[byte & 15]};
  }
  return hex;
}

// Returns the bytes of each released version that wrote others than this version does.
inline std::vector<Bytes> released_bytes(const std::string& target, const std::string& name) {
  std::vector<Bytes> all;
  for (const char* release : {"b692051-", "1642853-", "1ac75ca-", "904213af-", "085f5cad-"}) {
    const std::filesystem::path path = golden_path(target, release + name);
    if (std::filesystem::exists(path)) all.push_back(Bytes::copy_of(file_text(path)));
  }
  return all;
}

// Checks that the bytes equal the golden file: earlier versions store and send these bytes, and
// must be able to read them. ANCHOR_WRITE_GOLDEN=1 creates a missing file, but never rewrites one,
// since it may hold the bytes of a release (docs/reference/data-format.md#tests).
inline void expect_golden(const std::string& target, const std::string& name, const Bytes& bytes) {
  const std::filesystem::path path = golden_path(target, name);
  if (std::getenv("ANCHOR_WRITE_GOLDEN") != nullptr && !std::filesystem::exists(path)) {
    std::filesystem::create_directories(path.parent_path());
    overwrite_file(path, bytes.text());
  }
  ASSERT_TRUE(std::filesystem::exists(path)) << path;
  EXPECT_EQ(hex_of(bytes.text()), hex_of(file_text(path))) << target << "/" << name;
}

}  // namespace anchor::codec
