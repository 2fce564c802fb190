#include "core/raft/transfer.h"

#include <algorithm>

#include "core/base/assert.h"
#include "core/raft/waits.h"

namespace anchor::raft {
namespace {

// Returns how long to allow for the target to store the entries that it has, and then its vote.
Duration wait_for_writes(const State& state, const Progress& to) {
  const Duration sync = state.writes.sync_time().peak(state.now);
  const Fitness* fitness = state.measurements.fitness(to.peer.id, state.now);
  const Duration vote = DiskWrites::kSyncsOfVote * (fitness != nullptr ? fitness->sync_time : sync);
  return std::min(2 * (to.timing.acknowledging.peak(state.now) + vote), kLongestDiskWait);
}

// Catching up may have used most of the transfer's time. If the leader took writes again before the
// target asks for votes, the target would depose it, and then lose the election.
void leave_time_for_vote(State& state, Leader& leader, const Progress& target) {
  const Duration lacking = state.now + wait_for_writes(state, target) - leader.transfer->deadline;
  if (lacking <= Duration()) return;
  leader.transfer->deadline += lacking;
  state.leader_news.extension = lacking;
}

}  // namespace

bool is_prepared(const State& state, const Leader& leader, const Progress& progress) {
  if (progress.awaits_snapshot() || progress.health.being_repaired) return false;
  const auto* replicating = std::get_if<Replicate>(&progress.state);
  if (replicating == nullptr || !progress.heard_within(progress.timeout / 2, state.now))
    return false;
  return replicating->in_flight.empty() ||
         state.now - replicating->in_flight.front().sent <
             progress.timeout / 2 + 2 * commit_time(state, leader);
}

void start_transfer(State& state, Leader& leader, const Progress& to, bool chosen,
                    const std::string& reason) {
  ANCHOR_ASSERT(!leader.paused());
  const Duration writes = wait_for_writes(state, to);
  leader.transfer =
      Transfer{.target = to.peer.id, .deadline = state.now + to.timeout + writes, .chosen = chosen};
  state.output.events.push_back(TransferStarted{state.term(), to.peer.id, reason});
}

void advance_transfer(State& state, Leader& leader) {
  if (!leader.transfer) return;
  Transfer& transfer = *leader.transfer;
  const Progress* target = leader.follower(transfer.target);
  if (state.now >= transfer.deadline || target == nullptr) {
    state.output.events.push_back(TransferFailed{state.term(), transfer.target});
    leader.transfer.reset();
    return;
  }
  if (transfer.asked || target->match < state.log.last().index) return;
  // After the transfer a removed leader would not learn whether its last entries are committed, and
  // could not answer the clients. Neither could one whose disk stalls, since it sends nothing until
  // the new term is durable. So they wait for the commit first. The commit may need the stalled
  // disk, so that wait ends while there is still time for the transfer.
  const bool has_time = state.now + state.options.election_timeout / 2 < transfer.deadline;
  const bool waits = !state.is_member() || (state.disk_stalls() && has_time);
  if (waits && state.commit_index < state.log.last().index) return;
  leave_time_for_vote(state, leader, *target);
  transfer.asked = true;
  leader.lease_given_up = true;
  state.send(target->peer, TimeoutNow{.chosen = transfer.chosen});
  state.leader_news.asked_successor = true;
}

bool is_transfer_vote_request(const State& state, const Role& role, const Message& message) {
  const auto* request = std::get_if<RequestVote>(&message.body);
  return std::holds_alternative<Leader>(role) && request != nullptr && request->transfer &&
         message.term > state.term() && !state.removal_index(message.from);
}

}  // namespace anchor::raft
