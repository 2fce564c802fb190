#include "sim/checks/placement_checks.h"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "core/base/text.h"
#include "sim/checks/steady_checks.h"
#include "sim/world/violation.h"

namespace anchor::sim {

void PlacementChecks::performing(const Action& action, RequestId /*first*/) {
  if (!is_of_client(action) && world_.now() > Instant()) ++faults_;
}

void PlacementChecks::stepped(const Node& node, const std::vector<Input>& /*inputs*/,
                              const Output& output) {
  if (node.is_copy || !node.leads()) return;
  const raft::State& state = node.replica->raft().state();
  Record& record = servers_[node.number];
  if (has_event<raft::BecameLeader>(output))
    record = {.elected = state.now, .yielded = record.yielded};
  if (std::exchange(record.commit_index, state.commit_index) != state.commit_index)
    record.committed = state.now;
  for (const raft::Event& event : output.events) {
    if (const auto* move = std::get_if<raft::TransferStarted>(&event)) check_move(node, *move);
  }
  if (!world_.setup().steady) return;
  for_each_message(output, [&](const raft::Message& message) {
    if (record.is_unfit && std::holds_alternative<raft::TimeoutNow>(message.body))
      record.yielded = record.yielded.value_or(world_.now());
  });
  check_disk(node);
}

void PlacementChecks::check_move(const Node& leader, const raft::TransferStarted& move) {
  // Twenty rounds of pings, whose intervals may be a quarter shorter.
  constexpr int kLeastIntervals = 14;
  constexpr Duration kChoiceLasts = std::chrono::hours(1);
  constexpr Duration kFirstRest = std::chrono::minutes(10);
  const raft::Raft& raft = leader.replica->raft();
  const raft::State& state = raft.state();
  Record& record = servers_[leader.number];
  record.has_tried_transfer = true;
  record.is_unfit = move.reason.contains("processor") || move.reason.contains("stalled");
  const bool is_urgent = move.reason == "requested" || move.reason.contains("outdated") ||
                         !state.is_member() || state.needs_snapshot() || state.disk_stalls();
  if (is_urgent) return;
  const auto expect = [&](bool holds, const std::string& although) {
    check_timely(holds, "moves-for-a-reason", [&] {
      return leader.id.name() + " hands over to " + move.target.name() + ", although " + although;
    });
  };
  const Duration led = state.now - record.elected;
  expect(led >= kLeastIntervals * state.options.ping_interval,
         "it has led for only " + duration_text(led));
  expect(!raft.leading()->chosen || led >= kChoiceLasts, "an operator has chosen it");
  // The next round of pings tells the leader of a rest.
  const std::optional<Instant> yielded = servers_.at(number_of(move.target)).yielded;
  expect(!yielded || world_.now() < *yielded + 5s || world_.now() >= *yielded + kFirstRest,
         "that server rests");
}

// The others have committed an entry that was sent during the stall, and so are much faster.
void PlacementChecks::check_disk(const Node& leader) const {
  const raft::State& state = leader.replica->raft().state();
  const Record& record = servers_[leader.number];
  const std::optional<Instant> began = state.writes.oldest_began();
  if (faults_ != 1 || leader.slow_disk == Duration() || record.has_tried_transfer || !began ||
      record.committed < *began + 500ms || !is_fast(world_.setup()))
    return;
  const Duration allowed =
      std::max({state.options.election_timeout, state.writes.replacing_time(state.now),
                state.writes.hard_state_time(state.now)});
  check_timely(state.now - *began <= allowed + 1s, "stalled-leader-hands-over", [&] {
    return leader.id.name() + " still leads, although its disk has been stalled for " +
           duration_text(state.now - *began);
  });
}

}  // namespace anchor::sim
