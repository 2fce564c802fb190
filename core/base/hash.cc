#include "core/base/hash.h"

#include <bit>
#include <cstring>

#include "core/base/random.h"

namespace anchor {

std::uint64_t hash_bytes(ByteView bytes, std::uint64_t hash) {
  hash = mix64(hash ^ bytes.size());
  const auto add = [&](std::size_t size) {
    std::uint64_t word = 0;
    std::memcpy(&word, bytes.data(), size);
    if constexpr (std::endian::native == std::endian::big) word = __builtin_bswap64(word);
    hash = mix64(hash ^ word);
    bytes = bytes.subspan(size);
  };
  while (bytes.size() >= sizeof(hash)) add(sizeof(hash));
  if (!bytes.empty()) add(bytes.size());
  return hash;
}

}  // namespace anchor
