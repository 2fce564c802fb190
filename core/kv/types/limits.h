#pragma once

#include <cstddef>
#include <string_view>

#include "core/base/time.h"

namespace anchor::kv {

// Limits that apply enforces. They must be the same on every server and must never change;
// otherwise replicas would diverge.
inline constexpr std::size_t kKeyBytes = 4096;
inline constexpr std::size_t kValueBytes = 1 << 20;
// With Capability::kExtendedCommands, a transaction may put values of this size.
inline constexpr std::size_t kLargeValueBytes = 3 << 19;
// Bytes counted for an item and for a change in the history, in addition to keys and values.
inline constexpr std::size_t kItemBytes = 48;
inline constexpr std::size_t kChangeBytes = 24;

inline constexpr Duration kLeaseTtlLeast = 1s;
inline constexpr Duration kLeaseTtlMost = std::chrono::hours(366 * 24);

inline bool valid_ttl(Duration ttl) {
  return ttl >= kLeaseTtlLeast && ttl <= kLeaseTtlMost;
}

inline bool valid_key(std::string_view key) {
  return !key.empty() && key.size() <= kKeyBytes;
}

}  // namespace anchor::kv
