#pragma once

#include "core/raft/state.h"

namespace anchor::raft {

// Decides when a leader hands over of its own accord, and to whom. Fitness outranks priority, and
// priority outranks distance. A server that has yielded as stalled, starved or far away rests: it
// is not chosen for ten minutes, and twice as long each time. So under steady conditions, moves
// end. Elections know none of this, and any voter can win one.

// For this long, only a wrong state or a stalled disk overrides an operator's transfer.
inline constexpr Duration kOperatorsChoiceLasts = std::chrono::hours(1);

// Returns whether the follower answers, stores entries about as promptly as a quorum, and would be
// fit to lead.
bool is_prepared(const State& state, const Leader& leader, const Progress& progress);
// Returns the prepared voter that should lead next; null if there is none.
const Progress* best_successor(const State& state, const Leader& leader);

// Starts a transfer if this leader's state is known to be wrong, if a member refuses its process,
// or if its disk is stalled while a quorum's disks are clearly faster.
void hand_over_if_unfit(State& state, Leader& leader);
// Starts a transfer if another voter has been clearly better for about twenty calls: this process
// has a blocked path, is starved, has a lower priority, or is far from the rest. Call with each
// round of pings.
void hand_over_if_outdone(State& state, Leader& leader);
// A leader's own entries may queue before its links, which looks like distance. If they could
// explain the round trip, the move begins as a trial: proposals wait until a round has crossed the
// empty links. This function then ends the trial, or turns it into a transfer. Requires: a trial.
void advance_trial(State& state, Leader& leader);
// Call when this leader steps down without a transfer. A preferred server to which that happens
// repeatedly rests, or its priority would bring it back each time.
void note_deposed(State& state);

}  // namespace anchor::raft
