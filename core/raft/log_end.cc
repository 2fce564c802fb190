#include "core/raft/log_end.h"

#include <algorithm>

namespace anchor::raft {

// A leader stamps its requests only after it has committed an entry of its own term, so the commit
// index covers all that earlier leaders have committed, or still may. If the stamp names this boot,
// the leader no longer counts what earlier boots have acknowledged (Progress::restarted).
void learn_log_end(const State& state, Follower& follower, const AppendEntries& request) {
  if (!state.hard_state.log_end_unknown || follower.known_end) return;
  if (request.stamp && request.stamp->boot == state.boot) follower.known_end = request.commit_index;
}

void reach_log_end(State& state, const Follower& follower) {
  if (!state.hard_state.log_end_unknown || !follower.known_end) return;
  if (std::min(follower.verified, state.log.durable_index()) < *follower.known_end) return;
  state.hard_state.log_end_unknown = false;
  state.mark_hard_state_changed();
  state.output.events.push_back(LogEndKnown{state.term(), *follower.known_end});
}

}  // namespace anchor::raft
