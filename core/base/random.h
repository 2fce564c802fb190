#pragma once

#include <cstdint>

#include "core/base/time.h"

namespace anchor {

// A random number generator: xoshiro256** (Blackman and Vigna, "Scrambled linear pseudorandom
// number generators", 2018), seeded with splitmix64. Use this class for all random numbers: the
// standard library's distributions differ between implementations, and so would a replay. Draw at
// most once in a full expression, because compilers evaluate arguments in different orders.
class Random {
 public:
  explicit Random(std::uint64_t seed);

  std::uint64_t next();

  // Returns a uniform number in [0, bound). Requires: bound > 0.
  std::uint64_t below(std::uint64_t bound);

  // Returns a uniform duration in [low, high). Requires: low < high.
  Duration between(Duration low, Duration high);

  // Returns true once in `n` draws on average. Requires: n > 0.
  bool one_in(std::uint64_t n) { return below(n) == 0; }

  // Returns true with probability parts_per_million / 1,000,000.
  bool chance(std::uint32_t parts_per_million) { return below(1'000'000) < parts_per_million; }

 private:
  std::uint64_t state_[4];
};

// The output function of splitmix64. Mixes a counter or a key into a well distributed number.
constexpr std::uint64_t mix64(std::uint64_t x) {
  x += 0x9e3779b97f4a7c15;
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9;
  x = (x ^ (x >> 27)) * 0x94d049bb133111eb;
  return x ^ (x >> 31);
}

}  // namespace anchor
