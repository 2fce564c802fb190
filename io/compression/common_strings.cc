#include "io/compression/common_strings.h"

#include <algorithm>
#include <cstring>
#include <functional>
#include <utility>

#include "core/base/random.h"

namespace anchor::io {
namespace {

// The shortest string that is looked up.
constexpr std::size_t kGramBytes = 8;

// Finds the places at which the samples have the same eight bytes as a text.
class GramIndex {
 public:
  explicit GramIndex(const SampleValues& samples)
      : samples_(samples), last_(kBuckets, kNone), previous_(samples.bytes.size(), kNone) {
    std::size_t at = 0;
    for (const std::size_t size : samples.sizes) {
      ends_.push_back(at + size);
      for (; at + kGramBytes <= ends_.back(); ++at) {
        previous_[at] =
            std::exchange(last_[bucket_of(&samples.bytes[at])], static_cast<std::uint32_t>(at));
      }
      at = ends_.back();
    }
  }

  // Returns how much of the text's beginning each key has in its values, for those keys that have
  // at least kGramBytes. The lengths descend.
  std::vector<std::size_t> matches_by_key(std::string_view text) const {
    // Bounds the time for a string that is very frequent. Its length can only be underestimated.
    constexpr std::size_t kPlacesMost = 4096;
    std::vector<std::pair<std::uint32_t, std::size_t>> found;
    std::uint32_t at = last_[bucket_of(text.data())];
    for (std::size_t tried = 0; at != kNone && tried < kPlacesMost; ++tried, at = previous_[at]) {
      if (std::memcmp(&samples_.bytes[at], text.data(), kGramBytes) != 0) continue;
      const auto end = std::ranges::upper_bound(ends_, at);
      const std::string_view rest = std::string_view(samples_.bytes).substr(at, *end - at);
      found.emplace_back(samples_.keys[end - ends_.begin()],
                         std::ranges::mismatch(text, rest).in1 - text.begin());
    }
    std::ranges::sort(found, std::greater());
    std::vector<std::size_t> lengths;
    for (std::size_t i = 0; i < found.size(); ++i) {
      if (i == 0 || found[i].first != found[i - 1].first) lengths.push_back(found[i].second);
    }
    std::ranges::sort(lengths, std::greater());
    return lengths;
  }

 private:
  static constexpr std::size_t kBuckets = 1 << 19;
  static constexpr std::uint32_t kNone = UINT32_MAX;

  static std::size_t bucket_of(const char* gram) {
    std::uint64_t word = 0;
    std::memcpy(&word, gram, kGramBytes);
    return mix64(word) % kBuckets;
  }

  const SampleValues& samples_;
  std::vector<std::size_t> ends_;
  // The last place of each bucket, and for each place the one before it in its bucket.
  std::vector<std::uint32_t> last_;
  std::vector<std::uint32_t> previous_;
};

}  // namespace

std::vector<std::string_view> common_strings(std::string_view text, const SampleValues& samples) {
  constexpr std::size_t kStringBytesMost = 4096;
  const GramIndex index(samples);
  std::vector<std::pair<std::size_t, std::string_view>> counted;
  while (text.size() >= kGramBytes) {
    const std::vector<std::size_t> lengths = index.matches_by_key(text.substr(0, kStringBytesMost));
    if (lengths.size() < kLeastKeysOfString) {
      text.remove_prefix(1);
      continue;
    }
    const std::size_t length = lengths[kLeastKeysOfString - 1];
    const auto keys = std::ranges::upper_bound(lengths, length, std::greater()) - lengths.begin();
    counted.emplace_back(keys, text.substr(0, length));
    text.remove_prefix(length);
  }
  std::ranges::sort(counted);
  std::vector<std::string_view> strings;
  for (const auto& [keys, string] : counted) {
    if (strings.empty() || strings.back() != string) strings.push_back(string);
  }
  return strings;
}

}  // namespace anchor::io
