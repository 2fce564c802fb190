#include "server/node/replica_sizes.h"

#include <algorithm>
#include <filesystem>
#include <string>
#include <vector>

#include "io/diagnosis/record/record_files.h"
#include "io/storage/history_budget.h"
#include "io/storage/lmdb.h"
#include "io/storage/log_store.h"

namespace anchor::server {
namespace {

// If the disk or the memory is nearly full, a history of at least this size is dropped.
constexpr std::uint64_t kDroppedHistoryBytes = 1 << 20;

// Returns the sizes of the files in and below a directory.
std::vector<std::uint64_t> file_sizes_in(const std::string& directory) {
  std::vector<std::uint64_t> sizes;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator at(directory, error), end; !error && at != end;
       at.increment(error)) {
    if (at->path().filename() == record::kRecordFolder) at.disable_recursion_pending();
    std::error_code not_a_file;
    const std::uint64_t size = at->file_size(not_a_file);
    if (!not_a_file && at->path().filename() != "reserve") sizes.push_back(size);
  }
  return sizes;
}

// Returns the sizes that follow from --snapshot-bytes, reduced to fit the volume and the log's
// file.
LogSizes fitting_log_sizes(const Options& options, Log& log) {
  const auto volume = io::volume_of(options.dir);
  const bool small = volume && volume->total > 0 && volume->total / 8 < options.snapshot_bytes;
  const std::uint64_t wanted = small ? volume->total / 8 : options.snapshot_bytes;
  const LogSizes sizes = log_sizes(wanted);
  if (sizes.snapshot_bytes < wanted) {
    log.warn("--snapshot-bytes is too large for the log's file: using " +
             std::to_string(sizes.snapshot_bytes >> 20) + " MiB");
  } else if (small) {
    log.warn("--snapshot-bytes is too large for the volume: using " + std::to_string(wanted >> 10) +
             " KiB");
  }
  return sizes;
}

// Returns after how many bytes of entries a snapshot is due at the latest. The log grows further
// while the snapshot is saved, a record takes up to twice its size, and LMDB's file keeps its peak.
// So that file gets about a quarter of the space, and the rest holds two snapshots.
std::uint64_t long_log_bytes(const std::string& directory) {
  constexpr std::uint64_t kShare = 12;
  constexpr std::uint64_t kUnknownVolumeBytes = std::uint64_t{12} << 30;
  const auto volume = io::volume_of(directory);
  if (!volume || volume->total == 0) return kUnknownVolumeBytes / kShare;
  std::uint64_t bytes = volume->free;
  for (const std::uint64_t own : file_sizes_in(directory)) bytes += own;
  return bytes / kShare;
}

}  // namespace

ReplicaOptions fitting_replica_options(const Options& options, const io::MemoryBudget& memory,
                                       Log& log) {
  const LogSizes sizes = fitting_log_sizes(options, log);
  const auto history = io::HistoryBudget::measure(options.dir, options.first_settings);
  ReplicaOptions replica{.raft = {.election_timeout = options.election_timeout,
                                  .heartbeat_interval = options.heartbeat_interval,
                                  .ping_interval = 1s,
                                  .leader_priority = options.leader_priority,
                                  .moves_for_speed = !options.no_moves_for_speed,
                                  .max_clock_drift_ppm = options.max_clock_drift_ppm,
                                  .snapshot_bytes_per_second = options.snapshot_bytes_per_second,
                                  .trailing_bytes = sizes.trailing_bytes,
                                  .log_bytes = sizes.log_bytes,
                                  .tail_bytes = io::kLogTailBytes},
                         .leader_wait = 4 * options.election_timeout,
                         .memory_bytes = memory.limit_bytes() / 4 * 3,
                         .snapshot_bytes = sizes.snapshot_bytes,
                         .two_states_bytes = memory.state_bytes(),
                         .dropped_history_bytes = kDroppedHistoryBytes,
                         .digest_interval = options.digest_interval,
                         .first_settings = history.first_settings()};
  replica.waiting_bytes = memory.queue_bytes(replica.waiting_bytes);
  replica.raft.uncommitted_bytes = memory.queue_bytes(replica.raft.uncommitted_bytes);
  replica.raft.snapshot_window_bytes = memory.queue_bytes(replica.raft.snapshot_window_bytes);
  if (options.snapshot_bytes_given) return replica;
  replica.long_log_bytes = long_log_bytes(options.dir);
  replica.log_page_bytes = io::lmdb_page_bytes();
  return replica;
}

// The largest file is a snapshot, or a log that is about as large as the state.
std::uint64_t stored_state_bytes(const std::string& directory) {
  const std::vector<std::uint64_t> sizes = file_sizes_in(directory);
  return sizes.empty() ? 0 : std::ranges::max(sizes);
}

}  // namespace anchor::server
