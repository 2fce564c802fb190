#pragma once

#include <expected>
#include <stop_token>

#include "cli/command/output.h"
#include "cli/files/sink.h"
#include "core/storage/snapshot_codec.h"

namespace anchor::cli {

// Writes and verifies the snapshot of the first endpoint that has every write acknowledged before
// this call. If none has within the timeout, takes the newest data, and prints a warning.
std::expected<storage::SnapshotSummary, Failure> download_backup(Sink& sink, const Context& context,
                                                                 const std::stop_token& stop = {});

}  // namespace anchor::cli
