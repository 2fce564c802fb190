#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/time.h"

namespace anchor::monitor {

// The meaning of a text. The terminal or the console chooses the colour for it.
enum class Tone : std::uint8_t { kPlain, kGood, kWarning, kBad, kAccent };

// Format numbers compactly.

// "980", "8.2k", "12k", "1.3M".
std::string short_number(double number);
// "350 us", "1.8 ms", "12 ms", "1.2 s"; "-" for zero, which means that nothing was measured.
std::string latency(std::uint64_t us);
// "12 ms", "3.4 s", "42 s", "5m 03s", "2h 10m", "3d 04h".
std::string span_of_time(Duration time);
// Like span_of_time(), in at most three columns: "12s", "5m", "2h", "3d".
std::string age(Duration time);
// "48 B", "1.5 KiB", "410 MiB".
std::string amount(std::uint64_t bytes);
// "19 MiB (20%)": a stored size, and its share of the plain size.
std::string stored_amount(std::uint64_t stored_bytes, std::uint64_t plain_bytes);
// Returns an event's message or fields with units: "of 92 MiB" for "of 96468992 bytes", and
// "free=92 MiB" for "free_bytes=96468992".
std::string with_size_units(std::string_view text);
// "0.4.0+1a2b3c4", "0.4.0+1a2b3c4-dirty"; only the version if the commit is empty.
std::string version_with_commit(const std::string& version, const std::string& commit);
// "2026-01-01T00:00:00.000Z", the format of nodes' events.
std::string time_text(std::chrono::sys_time<std::chrono::milliseconds> time);

}  // namespace anchor::monitor
