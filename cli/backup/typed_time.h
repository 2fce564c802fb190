#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "cli/backup/segment.h"
#include "core/base/result.h"

// Times as people type and read them. All numbers are Unix times.
namespace anchor::cli::backup {

// Parses "2026-03-01 14:30", "2026-03-01T14:30:05Z", "2:30pm", "yesterday 14:30 +01:00",
// "10 minutes ago", "1h30m ago", "now" or "@1772375400". A time without a zone is local, and one
// without a date is the last such time.
Result<std::uint64_t> parse_typed_time(std::string_view text, std::uint64_t now_ms);

// Returns whether the text is "now" or ends with "ago".
bool is_relative_time(std::string_view text);

// Returns "2026-03-01T14:30:05+01:00" in the local zone, which parse_typed_time() accepts.
std::string local_time_text(std::uint64_t time_ms);
// Returns such a time if the interval lies within one second; otherwise "FROM to TO" or
// "before TO".
std::string interval_text(Interval interval);

}  // namespace anchor::cli::backup
