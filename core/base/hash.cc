#include "core/base/hash.h"

#include <algorithm>
#include <bit>
#include <cstring>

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

}  // namespace

std::uint64_t hash_bytes(ByteView bytes, std::uint64_t hash) {
  return add_words(mix64(hash ^ bytes.size()), bytes);
}

Hashes hash_together(std::array<ByteView, kHashLanes> bytes, Hashes hashes) {
  std::size_t common = SIZE_MAX;
  for (std::size_t lane = 0; lane < kHashLanes; ++lane) {
    hashes[lane] = mix64(hashes[lane] ^ bytes[lane].size());
    common = std::min(common, bytes[lane].size() / kWordBytes * kWordBytes);
  }
  // In variables, because a compiler keeps an array in memory, which the bytes may alias.
  auto [a, b, c, d] = hashes;
  for (std::size_t at = 0; at < common; at += kWordBytes) {
    a = add_word(a, bytes[0].data() + at);
    b = add_word(b, bytes[1].data() + at);
    c = add_word(c, bytes[2].data() + at);
    d = add_word(d, bytes[3].data() + at);
  }
  return {add_words(a, bytes[0].subspan(common)), add_words(b, bytes[1].subspan(common)),
          add_words(c, bytes[2].subspan(common)), add_words(d, bytes[3].subspan(common))};
}

}  // namespace anchor
