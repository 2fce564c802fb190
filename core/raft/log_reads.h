#pragma once

#include <vector>

#include "core/raft/state.h"

namespace anchor::raft {

// Entries that a follower lacks may no longer be in the leader's memory. The leader then has them
// read from its disk, one message at a time for each follower, and sends them in the step in which
// they return. If the caller completed the messages itself, heartbeats would overtake them, and the
// follower would reject those.

// Returns the entries of the follower's next message. Returns none if they must be read first, and
// requests that. Requires: base < progress.next <= the end of the log.
std::vector<Entry> next_entries(State& state, Progress& progress);

// Takes the result of a read: the requested entries up to the first missing or damaged one. An
// entry that the log should have is then given up, and a snapshot replaces it.
void entries_read(State& state, Role& role, const LogRead& read, std::vector<Entry> entries);

}  // namespace anchor::raft
