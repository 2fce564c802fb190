#include "core/raft/transfer.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"

namespace anchor::raft {
namespace {

// Returns whether the follower answers, acknowledges entries promptly, and would be fit to lead.
bool prepared(const State& state, const Progress& progress) {
  const Duration patience = state.options.election_timeout;
  if (progress.snapshot_wanted > Index() || progress.being_repaired) return false;
  const auto* replicating = std::get_if<Replicate>(&progress.state);
  return replicating != nullptr && state.now - progress.last_heard < patience / 2 &&
         (replicating->in_flight.empty() ||
          state.now - replicating->in_flight.front().sent < patience / 2);
}

bool is_incoming_voter(const State& state, const ServerId& id) {
  return std::ranges::binary_search(state.configuration().voters, id);
}

// Returns null if no other voter is prepared.
const Progress* best_prepared(const State& state, const Leader& leader) {
  const Progress* best = nullptr;
  for (const auto& [id, progress] : leader.followers) {
    if (!is_incoming_voter(state, id) || !prepared(state, progress)) continue;
    if (best == nullptr || progress.match > best->match) best = &progress;
  }
  return best;
}

// Returns why another member should lead; nullopt if this leader is fit to.
std::optional<std::string> unfit(const State& state, const Leader& leader) {
  if (state.needs_snapshot()) return "this server's data differs from the majority's";
  if (state.disk_stalls()) return "this server's disk is stalled";
  if (leader.refused_as_outdated) return "a member refuses this server's process as outdated";
  return std::nullopt;
}

}  // namespace

std::expected<ServerId, AdminRefused> begin_transfer(State& state, Leader& leader,
                                                     const std::optional<ServerId>& target,
                                                     const std::string& reason) {
  if (leader.transfer) {
    if (!target || *target == leader.transfer->target) return leader.transfer->target;
    return refused(AdminRefusal::kChangeInProgress,
                   "leadership is being handed over to " + leader.transfer->target.name());
  }
  const Progress* to = nullptr;
  if (!target) {
    to = best_prepared(state, leader);
    if (to == nullptr) return refused(AdminRefusal::kNotReady, "no other voter answers promptly");
  } else if (*target == state.self.id) {
    return *target;
  } else {
    to = leader.follower(*target);
    if (to == nullptr) {
      return refused(AdminRefusal::kNotFound, "there is no member " + target->name());
    }
    if (!is_incoming_voter(state, *target)) {
      return refused(AdminRefusal::kNotReady, target->name() + " is not a voter");
    }
    if (to->snapshot_wanted > Index()) {
      return refused(AdminRefusal::kNotReady, target->name() + " is waiting for a snapshot");
    }
    if (to->being_repaired)
      return refused(AdminRefusal::kNotReady, target->name() + " is being repaired");
    if (!prepared(state, *to)) {
      return refused(AdminRefusal::kNotReady, target->name() + " does not answer promptly");
    }
  }
  leader.transfer =
      Transfer{.target = to->peer.id, .deadline = state.now + state.options.election_timeout};
  state.output.events.push_back(TransferStarted{state.term(), to->peer.id, reason});
  return to->peer.id;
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
  transfer.asked = true;
  leader.lease_given_up = true;
  state.send(target->peer, TimeoutNow{});
}

bool is_transfer_vote_request(const State& state, const Role& role, const Message& message) {
  const auto* request = std::get_if<RequestVote>(&message.body);
  return std::holds_alternative<Leader>(role) && request != nullptr && request->transfer &&
         message.term > state.term() && !state.removal_index(message.from);
}

void hand_over_if_unfit(State& state, Leader& leader) {
  if (leader.transfer || state.now < leader.next_transfer_attempt) return;
  const auto reason = unfit(state, leader);
  if (!reason) return;
  leader.next_transfer_attempt = state.now + 4 * state.options.election_timeout;
  // Fails if no other voter is prepared.
  if (!begin_transfer(state, leader, std::nullopt, *reason)) return;
  if (std::exchange(leader.refused_as_outdated, false)) state.trust.mark_yielded();
}

}  // namespace anchor::raft
