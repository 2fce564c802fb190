#include "core/kv/types/key_range.h"

#include <algorithm>
#include <array>
#include <charconv>

namespace anchor::kv {

KeyRange KeyRange::of_key(std::string_view key) {
  return {.start = std::string(key), .end = std::string(key) + '\0'};
}

KeyRange KeyRange::of_prefix(std::string_view prefix) {
  // The range ends at the prefix with its last byte incremented. Trailing bytes 0xff cannot be
  // incremented and are left out; if no byte remains, the range has no end.
  std::string end(prefix);
  while (!end.empty() && end.back() == '\xff') end.pop_back();
  KeyRange range{.start = std::string(prefix), .end = {}};
  if (end.empty()) return range;
  end.back() = static_cast<char>(static_cast<unsigned char>(end.back()) + 1);
  range.end = std::move(end);
  return range;
}

KeyRange KeyRange::of_bounds(const std::optional<std::string>& prefix,
                             const std::optional<std::string>& from,
                             const std::optional<std::string>& to) {
  KeyRange range = of_prefix(prefix.value_or(""));
  if (from) range.start = std::max(range.start, *from);
  if (to && (!range.end || *to < *range.end)) range.end = *to;
  return range;
}

bool KeyRange::overlaps(const KeyRange& other) const {
  if (empty() || other.empty()) return false;
  return (!end || other.start < *end) && (!other.end || start < *other.end);
}

KeyRange KeyRange::within(const KeyRange& other) const {
  return {std::max(start, other.start), other.ends_after(*this) ? end : other.end};
}

std::string key_in_queue(const std::string& name, std::int64_t etcd_lease) {
  std::array<char, 17> digits{};
  return name + "/" +
         std::string(digits.data(),
                     std::to_chars(digits.begin(), digits.end(), etcd_lease, 16).ptr);
}

}  // namespace anchor::kv
