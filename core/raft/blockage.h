#pragma once

#include <optional>

#include "core/raft/state.h"

namespace anchor::raft {

// Replaces a leader whose heartbeats reach a quorum, while its entries, or the writes that its
// followers forward, do not (upkeep/blocked_paths.h).
//
// The leader steps down, since a transfer would need the blocked paths. It does so only if another
// voter reaches a quorum: where no server can do better, the leader still serves what it can.

// Takes the arrival of more bytes of the peer's message for progress, however slow the link is.
void note_growing_message(const State& state, Role& role, const ServerId& peer);
// Returns since when the requests that a member forwards may be held up on their way to this
// leader, although it answers heartbeats; nullopt if there is no such member.
std::optional<Instant> forwards_held_up_since(const State& state, const Leader& leader);
// Records the paths of followers that have answered only heartbeats for a long time. The kernel
// does not notice a blocked path beyond a proxy. Call for each round of heartbeats.
void notice_stuck_followers(State& state, const Leader& leader);
// Returns whether this leader must step down, and then records that it has. Repeated replacements
// back off, because an election may bring the same server back.
bool yields_to_blockage(State& state, Leader& leader);
// Returns whether this follower postpones its campaign, so that a voter with open paths wins. The
// delay is bounded, since this server may be the only one that can win. It still votes.
bool blockage_delays_campaign(const State& state, const Follower& follower);

}  // namespace anchor::raft
