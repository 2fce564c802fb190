#include "core/raft/transfer.h"

#include <algorithm>
#include <utility>

#include "core/replica/policy/placement.h"
#include "core/raft/waits.h"

namespace anchor::raft {
namespace {

void begin_rest(State& state, Transfer::Cause cause) {
  Rest& rest = state.rest;
  if (cause == Transfer::Cause::kSentAway) {
    if (state.now - rest.until > rest.memory) rest.last = {};
    rest.until = std::max(rest.until, state.now + kOperatorsChoiceLasts);
  }
  if (cause == Transfer::Cause::kUnfit) rest.begin(state.now);
}

// Returns how long to allow for the target to store the entries that it has, and then its vote.
Duration wait_for_writes(const State& state, const Progress& to) {
  const Duration sync = state.writes.sync_time().peak(state.now);
  const Fitness* fitness = state.measurements.fitness(to.peer.id, state.now);
  const Duration vote = DiskWrites::kSyncsOfVote * (fitness != nullptr ? fitness->sync_time : sync);
  return std::min(2 * (to.acknowledging.peak(state.now) + vote), kLongestDiskWait);
}

// Catching up may have used most of the transfer's time. If the leader took writes again before the
// target asks for votes, the target would depose it, and then lose the election.
void leave_time_for_vote(const State& state, Leader& leader, const Progress& target) {
  const Duration lacking = state.now + wait_for_writes(state, target) - leader.transfer->deadline;
  if (lacking <= Duration()) return;
  leader.transfer->deadline += lacking;
  leader.next_transfer_attempt += lacking;
}

}  // namespace

std::expected<ServerId, AdminRefused> request_transfer(State& state, Leader& leader,
                                                       const std::optional<ServerId>& target,
                                                       const std::string& reason) {
  if (leader.transfer && leader.transfer->is_trial) leader.transfer.reset();
  if (leader.transfer) {
    if (target == leader.transfer->target) leader.transfer->cause = Transfer::Cause::kChosen;
    if (!target || *target == leader.transfer->target) return leader.transfer->target;
    return refused(AdminRefusal::kChangeInProgress,
                   "leadership is being handed over to " + leader.transfer->target.name());
  }
  const Progress* to = nullptr;
  if (!target) {
    to = best_successor(state, leader);
    if (to == nullptr) return refused(AdminRefusal::kNotReady, "no other voter answers promptly");
  } else if (*target == state.self.id) {
    leader.stays_until = state.now + kOperatorsChoiceLasts;
    return *target;
  } else {
    to = leader.follower(*target);
    if (to == nullptr) {
      return refused(AdminRefusal::kNotFound, "there is no member " + target->name());
    }
    if (!std::ranges::binary_search(state.configuration().voters, *target)) {
      return refused(AdminRefusal::kNotReady, target->name() + " is not a voter");
    }
    if (to->awaits_snapshot()) {
      return refused(AdminRefusal::kNotReady, target->name() + " is waiting for a snapshot");
    }
    if (to->being_repaired)
      return refused(AdminRefusal::kNotReady, target->name() + " is being repaired");
    if (!is_prepared(state, leader, *to)) {
      return refused(AdminRefusal::kNotReady, target->name() + " does not answer promptly");
    }
  }
  start_transfer(state, leader, *to, target ? Transfer::Cause::kChosen : Transfer::Cause::kSentAway,
                 reason);
  return to->peer.id;
}

void start_transfer(State& state, Leader& leader, const Progress& to, Transfer::Cause cause,
                    const std::string& reason) {
  const Duration writes = wait_for_writes(state, to);
  leader.transfer =
      Transfer{.target = to.peer.id, .deadline = state.now + to.timeout + writes, .cause = cause};
  state.output.events.push_back(TransferStarted{state.term(), to.peer.id, reason});
}

void advance_transfer(State& state, Leader& leader) {
  if (leader.transfer && leader.transfer->is_trial) advance_trial(state, leader);
  if (!leader.transfer || leader.transfer->is_trial) return;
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
  state.send(target->peer, TimeoutNow{.chosen = transfer.cause == Transfer::Cause::kChosen});
  begin_rest(state, transfer.cause);
}

bool is_transfer_vote_request(const State& state, const Role& role, const Message& message) {
  const auto* request = std::get_if<RequestVote>(&message.body);
  return std::holds_alternative<Leader>(role) && request != nullptr && request->transfer &&
         message.term > state.term() && !state.removal_index(message.from);
}

}  // namespace anchor::raft
