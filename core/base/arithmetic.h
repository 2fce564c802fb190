#pragma once

#include <algorithm>
#include <cstdint>

namespace anchor {

// Returns `a - b`, or zero if that would be negative.
constexpr std::uint64_t minus_or_zero(std::uint64_t a, std::uint64_t b) {
  return a - std::min(a, b);
}

}  // namespace anchor
