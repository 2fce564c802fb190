#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

namespace anchor::kv {

// Returns the first eight bytes as a number that sorts like the key. Most comparisons of keys need
// only this number.
inline std::uint64_t prefix_of(std::string_view key) {
  std::uint64_t prefix = 0;
  if (key.size() < sizeof(prefix)) {
    for (std::size_t at = 0; at < key.size(); ++at) {
      prefix |= std::uint64_t{static_cast<std::uint8_t>(key[at])} << (56 - 8 * at);
    }
    return prefix;
  }
  std::memcpy(&prefix, key.data(), sizeof(prefix));
  if constexpr (std::endian::native == std::endian::little) prefix = __builtin_bswap64(prefix);
  return prefix;
}

// The keys from `start` (inclusive) to `end` (exclusive), in byte order.
struct KeyRange {
  std::string start{};
  std::optional<std::string> end{};  // nullopt: to the last key

  static KeyRange of_key(std::string_view key);
  // Returns the keys that begin with `prefix`, are not below `from` and are below `to`. Nullopt
  // sets no bound.
  static KeyRange of_bounds(const std::optional<std::string>& prefix,
                            const std::optional<std::string>& from,
                            const std::optional<std::string>& to);
  // Returns all keys that begin with `prefix`.
  static KeyRange of_prefix(std::string_view prefix);

  bool contains(std::string_view key) const { return key >= start && ends_after(key); }
  bool ends_after(std::string_view key) const { return !end || key < *end; }
  bool ends_after(const KeyRange& other) const { return other.end && ends_after(*other.end); }
  // Returns whether the range can contain no key.
  bool empty() const { return end && *end <= start; }
  // Returns whether the range equals of_key(start).
  bool is_one_key() const {
    return end && end->size() == start.size() + 1 && end->back() == '\0' && end->starts_with(start);
  }
  // Returns whether the range consists of all keys that begin with `start`.
  bool is_prefix() const { return *this == of_prefix(start); }
  bool overlaps(const KeyRange& other) const;
  // Returns the keys that are in both ranges.
  KeyRange within(const KeyRange& other) const;

  friend bool operator==(const KeyRange&, const KeyRange&) = default;
};

// Returns the key with which one of etcd's clients waits for a lock or in an election.
std::string key_in_queue(const std::string& name, std::int64_t etcd_lease);

}  // namespace anchor::kv
