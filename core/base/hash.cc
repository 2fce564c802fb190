#include "core/base/hash.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <functional>

#include "core/base/random.h"

namespace anchor {
namespace {

constexpr std::size_t kWordBytes = sizeof(std::uint64_t);

std::uint64_t add_word(std::uint64_t hash, const std::byte* at, std::size_t size = kWordBytes) {
  std::uint64_t word = 0;
  std::memcpy(&word, at, size);
  if constexpr (std::endian::native == std::endian::big) word = __builtin_bswap64(word);
  return mix64(hash ^ word);
}

std::uint64_t add_words(std::uint64_t hash, ByteView bytes) {
  for (; bytes.size() >= kWordBytes; bytes = bytes.subspan(kWordBytes)) {
    hash = add_word(hash, bytes.data());
  }
  return bytes.empty() ? hash : add_word(hash, bytes.data(), bytes.size());
}

// Hashes and removes as many words as all unfinished lanes have. Returns false, and does nothing,
// unless at least two lanes have a word.
bool add_common_words(std::array<ByteView, kHashLanes>& bytes, Hashes& hashes) {
  const auto has_word = [](ByteView rest) { return rest.size() >= kWordBytes; };
  if (std::ranges::count_if(bytes, has_word) < 2) return false;
  // A finished lane repeats another one, and its result is ignored.
  std::array<ByteView, kHashLanes> read = bytes;
  std::ranges::replace_if(read, std::not_fn(has_word), *std::ranges::find_if(bytes, has_word));
  const std::size_t common =
      std::ranges::min(read, {}, &ByteView::size).size() / kWordBytes * kWordBytes;
  // In variables, because a compiler keeps an array in memory, which the bytes may alias.
  auto [a, b, c, d] = hashes;
  for (std::size_t at = 0; at < common; at += kWordBytes) {
    a = add_word(a, read[0].data() + at);
    b = add_word(b, read[1].data() + at);
    c = add_word(c, read[2].data() + at);
    d = add_word(d, read[3].data() + at);
  }
  const Hashes results{a, b, c, d};
  for (std::size_t lane = 0; lane < kHashLanes; ++lane) {
    if (!has_word(bytes[lane])) continue;
    hashes[lane] = results[lane];
    bytes[lane] = bytes[lane].subspan(common);
  }
  return true;
}

}  // namespace

std::uint64_t hash_bytes(ByteView bytes, std::uint64_t hash) {
  return add_words(mix64(hash ^ bytes.size()), bytes);
}

Hashes hash_together(std::array<ByteView, kHashLanes> bytes, Hashes hashes) {
  for (std::size_t lane = 0; lane < kHashLanes; ++lane)
    hashes[lane] = mix64(hashes[lane] ^ bytes[lane].size());
  while (add_common_words(bytes, hashes)) {
  }
  for (std::size_t lane = 0; lane < kHashLanes; ++lane)
    hashes[lane] = add_words(hashes[lane], bytes[lane]);
  return hashes;
}

}  // namespace anchor
