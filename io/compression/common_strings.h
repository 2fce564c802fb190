#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace anchor::io {

// A string enters a dictionary only if it occurs in the values of this many keys.
inline constexpr std::size_t kLeastKeysOfString = 8;

// Values, one after another. The vectors have an element for each.
struct SampleValues {
  std::string bytes{};
  std::vector<std::size_t> sizes{};
  // Equal for values of the same key.
  std::vector<std::uint32_t> keys{};
};

// Cuts `text` into strings of which each, as a whole, occurs under kLeastKeysOfString keys, and
// leaves out the rest. The most common come last. Their order says nothing about which of them were
// neighbours in the text, since that combination may be rare.
std::vector<std::string_view> common_strings(std::string_view text, const SampleValues& samples);

}  // namespace anchor::io
