#pragma once

#include <expected>
#include <stop_token>
#include <string>

#include "cli/command/allowance.h"
#include "cli/command/output.h"
#include "cli/files/sink.h"
#include "core/storage/snapshot_codec.h"

namespace anchor::cli {

// Returns the request header that tells a server which formats this program knows.
inline std::string known_level_header() {
  return "Anchor-Feature-Level: " + std::to_string(kv::kFeatureLevel);
}

// Writes and verifies the snapshot of the first endpoint that has every write acknowledged before
// this call. If none has within the timeout, takes the newest data if `stale` allows that.
std::expected<storage::SnapshotSummary, Failure> download_backup(Sink& sink, const Allowance& stale,
                                                                 const Context& context,
                                                                 const std::stop_token& stop = {});

}  // namespace anchor::cli
