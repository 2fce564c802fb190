#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace anchor::sim {

// An operation on one key, as its client has seen it. A value of nullopt means that the key is
// absent.
struct RegisterOperation {
  enum class Requires : std::uint8_t { kNothing, kAbsent, kPresent };
  static constexpr std::uint64_t kNever = UINT64_MAX;

  // The order of all calls and returns. An operation that never returns may or may not take effect.
  std::uint64_t called = 0;
  std::uint64_t returned = kNever;

  bool writes = false;
  std::optional<std::string> value{};  // that it writes
  Requires condition = Requires::kNothing;

  // What the answer tells about the key just before the operation.
  Requires found = Requires::kNothing;
  std::optional<std::string> found_value{};
};

enum class Searched : std::uint8_t { kLinearizable, kNotLinearizable, kGaveUp };

// Searches for an order of the operations that explains all answers and respects their times (Wing
// and Gong, 1993, with the cache of Lowe, 2017). The key is absent at first. Requires: the
// operations are in the order of their calls.
Searched search_order(const std::vector<RegisterOperation>& operations, std::uint64_t most_steps);

}  // namespace anchor::sim
