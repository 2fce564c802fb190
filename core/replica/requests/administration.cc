#include "core/replica/requests/administration.h"

#include <algorithm>

namespace anchor {
namespace {

// Maximum number of requests in progress, so that repeated requests do not fill the memory.
constexpr std::size_t kMostWaiting = 256;

raft::AdminRefused too_many() {
  return {raft::AdminRefusal::kNotReady, "too many requests of this kind are waiting already"};
}

}  // namespace

std::optional<raft::AdminAnswer> Administration::begin(ReplicaState& replica,
                                                       const Proposer& proposer,
                                                       const raft::AdminRequest& request) {
  raft::Raft& raft = replica.raft;
  if (changes_.size() + transfers_.size() >= kMostWaiting) return too_many();
  if (const auto* transfer = std::get_if<raft::TransferLeadership>(&request)) {
    const auto target =
        replica.policy.placement().request_transfer(raft, transfer->target, "requested");
    if (!target) return target.error();
    if (*target == raft.state().self.id) return raft::LeadershipTransferred{*target};
    transfers_.push_back({proposer, *target});
    return std::nullopt;
  }
  const auto position = raft.change_members(request);
  if (!position) return position.error();
  if (!*position) {
    return raft::ConfigurationChanged{raft.log().configuration_index(), raft.log().configuration()};
  }
  changes_.push_back({proposer, **position});
  return std::nullopt;
}

std::vector<Settled> Administration::applied(const raft::Entry& entry) {
  std::vector<Settled> settled;
  const auto* configuration = std::get_if<raft::SharedConfiguration>(&entry.payload);
  std::erase_if(changes_, [&](Change& change) {
    if (entry.index < change.position.index) return false;
    const bool replaced =
        entry.index == change.position.index && entry.term != change.position.term;
    if (replaced) {
      settled.push_back({std::move(change.proposer), std::nullopt});
      return true;
    }
    if (configuration == nullptr || (*configuration)->joint()) return false;
    settled.push_back({std::move(change.proposer),
                       AdminDone{raft::ConfigurationChanged{entry.index, *configuration}}});
    return true;
  });
  return settled;
}

std::vector<Settled> Administration::replaced(raft::Index index) {
  std::vector<Settled> settled;
  std::erase_if(changes_, [&](Change& change) {
    if (change.position.index > index) return false;
    settled.push_back({std::move(change.proposer), OutcomeUnknown{}});
    return true;
  });
  return settled;
}

std::vector<Settled> Administration::step_ended(const raft::Raft& raft) {
  std::vector<Settled> settled;
  const auto leader = raft.leader();
  if (transfers_.empty() || !leader || raft.paused()) return settled;
  for (Transfer& transfer : transfers_) {
    raft::AdminAnswer answer = raft::LeadershipTransferred{leader->peer.id};
    if (leader->peer.id != transfer.target) {
      answer =
          raft::AdminRefused{raft::AdminRefusal::kNotReady,
                             transfer.target.name() + " did not take leadership over in time; " +
                                 leader->peer.id.name() + " leads"};
    }
    settled.push_back({std::move(transfer.proposer), AdminDone{std::move(answer)}});
  }
  transfers_.clear();
  return settled;
}

std::optional<Outcome> refuse_administrator(const ReplicaState& replica, const Caller& caller) {
  if (caller.is_server()) return std::nullopt;
  const raft::Log& log = replica.raft.log();
  for (raft::Index index = replica.applied_index.next(); index <= log.last().index; ++index) {
    const auto* command = std::get_if<raft::Command>(&log.at(index).payload);
    if (command == nullptr || !kv::changes_access(command->payload)) continue;
    return AdminDone{raft::AdminRefused{raft::AdminRefusal::kChangeInProgress,
                                        "a change of users or roles is in progress; try again"}};
  }
  return replica.store.access().check(caller, kv::Right::kOperate);
}

}  // namespace anchor
