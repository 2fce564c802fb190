// What one sample shows by itself. A symptom is not yet a fault: it may be usual in this cluster,
// or follow from a fault elsewhere.
#pragma once

#include <cstdint>

#include "io/diagnosis/record/sample.h"

namespace anchor::incidents {

// Returns a value that is equal for samples that the rules need not tell apart.
std::uint64_t symptoms_of(const record::Sample& sample);

namespace rules {

inline constexpr std::uint64_t kSlowRequestUs = 100'000;
// A single standstill or wait of this length is an incident, as for the alert AnchorWritesSlow.
inline constexpr std::uint64_t kLongDelayUs = 500'000;

// These three include what is still pending.
std::uint64_t sync_us(const record::Sample& sample);
std::uint64_t request_us(const record::Sample& sample);
std::uint64_t round_trip_us(const record::Link& link);

bool is_late(const record::Sample& sample);
bool is_throttled(const record::Sample& sample);
// Returns whether the main thread had work for most of the time.
bool is_busy(const record::Sample& sample);
bool has_slow_sync(const record::Sample& sample);
bool has_wrong_clock(const record::Sample& sample);

bool is_silent(const record::Link& link);
bool is_slow(const record::Link& link);
bool shows_wrong_clock(const record::Link& link);

}  // namespace rules
}  // namespace anchor::incidents
