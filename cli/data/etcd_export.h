#pragma once

#include <expected>

#include "cli/data/sink.h"
#include "cli/output.h"
#include "core/storage/snapshot_codec.h"

namespace anchor::cli {

// Downloads a backup into memory.
std::expected<storage::Snapshot, Failure> download_state(const Context& context);

// Writes the state as a snapshot of etcd, and warns of users that cannot log in there.
std::expected<void, Failure> export_for_etcd(storage::Snapshot state, Sink& sink,
                                             const Context& context);

}  // namespace anchor::cli
