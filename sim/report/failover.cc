#include "sim/report/failover.h"

#include <algorithm>
#include <utility>

namespace anchor::sim {
namespace {

std::optional<Failover> failover_after(const Journal& journal, const Journal::Note& fault) {
  constexpr Duration kLongestPause = 20ms;
  Failover failover{fault.text, fault.at, journal.end, false};
  std::optional<Moment> busy_until;
  for (auto call = std::ranges::lower_bound(journal.calls, fault.at, {}, &Journal::Call::at);
       call != journal.calls.end() && call->at < failover.ended; ++call) {
    if (!call->writes) continue;
    if (call->at > busy_until.value_or(fault.at) + kLongestPause) return std::nullopt;
    busy_until = std::max(busy_until.value_or(fault.at), call->ended);
    if (call->ending != Journal::Ending::kOk && call->ending != Journal::Ending::kFailed) continue;
    failover.ended = std::min(failover.ended, call->ended);
    failover.complete = true;
  }
  if (!busy_until || failover.ended > *busy_until + kLongestPause) return std::nullopt;
  return failover;
}

// Returns the highest term that has had a leader up to the moment.
raft::Term last_led_term(const Journal& journal, Moment until) {
  raft::Term term;
  for (const Journal::State& state : journal.states) {
    if (state.at > until) break;
    if (state.status.role == Journal::Role::kLeader) term = std::max(term, state.status.term);
  }
  return term;
}

bool replaces_leader(const Journal& journal, const Failover& failover) {
  return !failover.complete ||
         last_led_term(journal, failover.ended) > last_led_term(journal, failover.began);
}

}  // namespace

std::optional<Failover> longest_failover(const Journal& journal) {
  // The first election is no failover.
  const auto elected =
      std::ranges::find(journal.states, Journal::Role::kLeader,
                        [](const Journal::State& state) { return state.status.role; });
  if (elected == journal.states.end()) return std::nullopt;
  std::optional<Failover> longest;
  for (const Journal::Note& note : journal.notes) {
    if (!note.outage || note.kind != Journal::NoteKind::kCause || note.at < elected->at) continue;
    auto found = failover_after(journal, note);
    if (found && (!longest || found->ended - found->began > longest->ended - longest->began) &&
        replaces_leader(journal, *found))
      longest = std::move(found);
  }
  return longest;
}

}  // namespace anchor::sim
