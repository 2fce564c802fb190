#pragma once

#include "core/raft/state.h"

namespace anchor::raft {

// A server that has given up a damaged log (core/repair/repair.h) may lack entries that it had
// acknowledged. If it voted, a candidate without them could win. So while
// HardState::log_end_unknown is set, the server neither votes nor campaigns. It follows the leader
// as usual, until its log is durable up to a commit index that covers all that it has ever helped
// to commit.

// Takes that index from the request, if the request has one.
void learn_log_end(const State& state, Follower& follower, const AppendEntries& request);
// Clears HardState::log_end_unknown if the log has reached that index.
void reach_log_end(State& state, const Follower& follower);

}  // namespace anchor::raft
