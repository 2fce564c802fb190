// The limits and sentences that the verdict on the present shares with reports on the past.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/time.h"

namespace anchor::monitor {

inline constexpr Duration kSlowSync = 100ms;
// Smaller differences and jumps of clocks are not reported.
inline constexpr Duration kWrongClock = 5s;

constexpr bool is_long_round_trip(std::uint64_t round_trip_us, std::uint64_t election_timeout_ms) {
  return round_trip_us > election_timeout_ms * 1000 / 3;
}

using Names = std::vector<std::string>;
enum class Tense : std::uint8_t { kPresent, kPast };

// Returns "n1", "n1 and n2" or "n1, n2 and n3".
std::string listed(const Names& names);
// Returns "n1 is" or "n1 and n2 were", for example.
std::string listed_with_be(const Names& names, Tense tense);

std::string full_disk_text(const Names& names, Tense tense);
std::string full_memory_text(const Names& names, Tense tense);
std::string starved_text(const Names& names, Tense tense);
std::string overload_text(const Names& names, const std::string& client, Tense tense);

}  // namespace anchor::monitor
