#pragma once

#include <cstdint>

#include "core/base/time.h"

namespace anchor::raft {

// Timeouts and limits of a server; the defaults suit a LAN. They do not influence what an entry
// does when it is applied. Only core/replica/policy reads `leader_priority`, `moves_for_speed` and
// `uncommitted_bytes`.
// Requires (checked by `Raft`): heartbeat_interval < election_timeout / 3, and max_clock_drift_ppm
// < 1,000,000.
struct Options {
  // T: a follower campaigns after it has heard no leader for a random time from [T, 2T). Slow links
  // and disks lengthen that (waits.h).
  Duration election_timeout = 300ms;
  Duration heartbeat_interval = 50ms;
  // The average time between a voter's pings; zero for none. A leader hands over for priority or
  // speed only to a voter that answers pings.
  Duration ping_interval{};
  // Among fit voters, those with the highest priority should lead.
  std::uint32_t leader_priority = 0;
  // Whether a leader that is starved or far from the rest hands over.
  bool moves_for_speed = true;
  // Maximum deviation of a server's clock from real time. Lease reads and the expiry of clients'
  // leases and sessions depend on it.
  std::uint32_t max_clock_drift_ppm = 10'000;

  // Maximum bytes of entries in one AppendEntries, which always holds at least one entry.
  std::uint64_t append_bytes = 1 << 20;
  // Maximum number of unacknowledged AppendEntries for each follower, and of bytes in them.
  std::uint64_t window_messages = 256;
  std::uint64_t window_bytes = 16 << 20;
  // Size of a snapshot chunk, maximum unacknowledged bytes for each follower, and maximum rate for
  // all followers together.
  std::uint64_t snapshot_chunk_bytes = 256 << 10;
  std::uint64_t snapshot_window_bytes = 16 << 20;
  std::uint64_t snapshot_bytes_per_second = 128 << 20;
  // Maximum bytes of entries retained although a snapshot covers them, for slightly slow followers.
  std::uint64_t trailing_bytes = 8 << 20;
  // Maximum size of the leader's log, without KeptSnapshots::extra_log_bytes. The log grows while a
  // snapshot is not finished, or while it is kept for a follower that was sent a snapshot and has
  // yet to catch up. The leader delays writes above half of this limit, and refuses them above the
  // limit. The leader retains the entries that any responsive follower lacks, while they are within
  // a quarter of the limit.
  std::uint64_t log_bytes = 512 << 20;
  // Bytes of durable entries that stay in memory although they are applied. The disk must be able
  // to read every entry that is followed by this many durable bytes.
  std::uint64_t tail_bytes = UINT64_MAX;
  // Maximum bytes of uncommitted entries; above it the leader refuses proposals.
  std::uint64_t uncommitted_bytes = 64 << 20;

  // Returns how long these bytes take at the maximum rate of snapshots.
  Duration time_to_send(std::uint64_t bytes) const {
    return Duration(static_cast<Duration::rep>(bytes * 1'000'000 / snapshot_bytes_per_second));
  }
};

static_assert(3 * Options{}.heartbeat_interval < Options{}.election_timeout,
              "two lost heartbeats must not cause an election");
static_assert(Options{}.append_bytes < Options{}.window_bytes &&
                  Options{}.snapshot_chunk_bytes < Options{}.snapshot_window_bytes,
              "a window must hold several messages");
static_assert(Options{}.trailing_bytes + Options{}.uncommitted_bytes < Options{}.log_bytes / 2,
              "entries that no snapshot removes must not delay writes");

}  // namespace anchor::raft
