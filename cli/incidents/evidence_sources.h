// Gathers the evidence for a report from servers, from data directories or from a file.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "cli/command/context.h"
#include "cli/incidents/evidence.h"
#include "cli/process/failure.h"
#include "core/base/result.h"

namespace anchor::cli {

// The values of --since and --until; empty if not given. Their meaning depends on the source's
// clock.
struct TypedPeriod {
  std::string since{};
  std::string until{};
};

// Returns the text in a form for TypedPeriod, if it is a time, or a duration before now.
Result<std::string> checked_report_time(const std::string& text);

struct EvidenceWish {
  TypedPeriod period{};
  bool for_bug_report = false;  // adds the metrics
};

struct RecordServer {
  std::string member{};
  std::string endpoint{};
  std::expected<io::Json, Failure> status{};
};

// These two read all sources in parallel, and fail only if none gives anything.
std::expected<Evidence, Failure> evidence_of_servers(const std::vector<RecordServer>& servers,
                                                     const EvidenceWish& wish,
                                                     const Context& context);
std::expected<Evidence, Failure> evidence_in_directories(const std::vector<std::string>& paths,
                                                         const EvidenceWish& wish);
std::expected<Evidence, Failure> evidence_in_file(const std::string& path, const TypedPeriod& typed,
                                                  const Console& console);

}  // namespace anchor::cli
