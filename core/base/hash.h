#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "core/base/bytes.h"

namespace anchor {

// Returns a 64-bit hash of `bytes`, continued from `hash`: mix64() chained over little-endian
// words. The result is the same on every machine. For digests and checkers; not secure against an
// adversary.
std::uint64_t hash_bytes(ByteView bytes, std::uint64_t hash = 0);

// Each step of a hash waits for the one before, so a processor computes several hashes in the time
// of one.
inline constexpr std::size_t kHashLanes = 4;
using Hashes = std::array<std::uint64_t, kHashLanes>;
// Returns hash_bytes(bytes[i], hashes[i]) for each i.
Hashes hash_together(std::array<ByteView, kHashLanes> bytes, Hashes hashes);

}  // namespace anchor
