#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "core/replica/replica_io.h"

namespace anchor::server {

// The prefix under which a request is counted: up to two levels of its key, such as
// "/registry/pods/". Allocates nothing, since each request has one.
class KeyFolder {
 public:
  explicit KeyFolder(std::string_view key);
  // A transaction counts under its first range, or else its first key. Returns nullopt for a
  // request without keys.
  static std::optional<KeyFolder> of(const RequestBody& body);

  std::string_view text() const { return {bytes_.data(), size_}; }

 private:
  std::array<char, 62> bytes_{};
  std::uint8_t size_ = 0;
};

}  // namespace anchor::server
