#pragma once

#include "core/raft/state.h"

namespace anchor::raft {

// Snapshots and log compaction (dissertation 5). Each server takes its own snapshots. A leader
// sends its newest one to a follower that needs compacted entries.

// --- The leader ---------------------------------------------------------------------------------

// Returns whether the follower asks for a snapshot and a suitable one exists. If there is none yet,
// a new one is requested.
bool wants_snapshot(State& state, const Progress& progress);
// Returns whether the transfer to a learner must wait for a new snapshot, and requests that: the
// entries after the newest one would take longer. The wait is bounded, since the save may fail.
bool awaits_fresh_snapshot(State& state, Progress& progress);
// Requires: the follower's next entry is compacted, or the follower asks for a snapshot.
void begin_snapshot(State& state, Progress& progress);
// Sends chunks while the window and the rate limit allow, unless another follower has waited
// longer. After a silence, asks the follower how much it has.
void send_snapshot(State& state, Leader& leader, Progress& progress);
// Continues with log entries after the follower's last one. Requires: it was being sent a snapshot.
void end_snapshot(State& state, Progress& progress);
// Releases the entries retained for the follower once it has acknowledged enough of them.
void release_acknowledged_log(State& state, Progress& progress);
// Releases the retained entries and aborts any snapshot transfer if the follower is unresponsive.
void release_log_if_unresponsive(State& state, const Leader& leader, Progress& progress);
void handle_snapshot_accepted(State& state, Progress& progress, const SnapshotAccepted& reply);
// Returns when to send the next chunk; nullopt if no snapshot is being sent, or while this server
// distrusts its state.
std::optional<Instant> snapshot_deadline(const State& state, const Leader& leader);

// --- The follower -------------------------------------------------------------------------------

void handle_install_snapshot(State& state, const Follower& follower,
                             const InstallSnapshot& request);
// Call when the first `received_bytes` of the file are written, after a part at `offset`.
void snapshot_written(State& state, const Role& role, const SnapshotFile& file,
                      std::uint64_t received_bytes, std::uint64_t offset);
// Call when a snapshot from a leader is durable. Returns whether the state machine must continue
// from it: it is ahead of the commit index, or this server needs it because its own state is wrong.
bool install_snapshot(State& state, Role& role, const SnapshotFile& file,
                      Log::Configured configuration);

// Returns how close the log is to its maximum size, which decides how fast a leader accepts writes.
LogRoom room_of_log(const State& state);
// Returns whether a leader would soon delay writes unless the log is cut.
bool log_is_nearly_scarce(const State& state);

// --- Every server -------------------------------------------------------------------------------

// Call when a snapshot of this server's own state is durable.
void snapshot_saved(State& state, Role& role, const SnapshotFile& file);
// Returns the last entry that may be removed. Options::trailing_bytes of entries stay, and so do
// entries retained for lagging followers.
Index compactable(const State& state, const Role& role);
// Removes the entries up to `to`, even if followers need them. Requires: a snapshot covers them.
void cut_log(State& state, Role& role, Index to);
// Removes entries and snapshots that are not needed, if a compaction was requested.
void compact(State& state, Role& role);

}  // namespace anchor::raft
