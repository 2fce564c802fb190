// The file for a bug report: lines of JSON, compressed with gzip, so that its sender can read it.
// docs/reference/bug-report-file.md describes each field.
#pragma once

#include <cstddef>
#include <istream>
#include <string>

#include "cli/incidents/evidence.h"
#include "core/base/result.h"

namespace anchor::cli {

inline constexpr std::size_t kMostBugReportBytes = std::size_t{128} << 20;  // unpacked

// Returns the file's bytes. Fails if read_bug_report() would find it too large.
Result<std::string> bug_report_of(const Evidence& evidence);

// Reads such a file, packed or not, without its options, statuses and metrics.
Result<Evidence> read_bug_report(std::istream& file);

}  // namespace anchor::cli
