#pragma once

#include <algorithm>
#include <string_view>

#include "core/base/result.h"

namespace anchor::io {

// Call before toml++ parses the text. It recurses for each part of a dotted key, without a limit.
inline Result<void> check_toml_depth(std::string_view text) {
  constexpr std::ptrdiff_t kMostDots = 10'000;
  if (std::ranges::count(text, '.') <= kMostDots) return {};
  return failure("the file has more than 10,000 dots, so it is not a configuration");
}

}  // namespace anchor::io
