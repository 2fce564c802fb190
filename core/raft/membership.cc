#include "core/raft/membership.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/assert.h"
#include "core/raft/replication.h"
#include "core/raft/types/configuration.h"
#include "core/raft/upkeep/member_records.h"
#include "core/raft/waits.h"

namespace anchor::raft {
namespace {

using Position = std::optional<LogPosition>;
using Answer = std::expected<Position, AdminRefused>;

bool is_being_repaired(const Leader& leader, const ServerId& id) {
  const Progress* progress = leader.follower(id);
  return progress != nullptr && progress->health.being_repaired;
}

// Returns whether the member's state is dropped or wrong. It may have the whole log nevertheless.
bool awaits_snapshot(const State& state, const Leader& leader, const ServerId& id) {
  if (id == state.self.id) return state.needs_snapshot();
  const Progress* progress = leader.follower(id);
  return progress != nullptr && progress->awaits_snapshot();
}

// Returns whether the member answers, and can help to commit new entries and to elect the next
// leader. A repair needs a leader, so no election may need a member that is being repaired.
bool can_help(const State& state, const Leader& leader, const ServerId& id) {
  if (id == state.self.id) return true;
  if (is_being_repaired(leader, id)) return false;
  const Progress* progress = leader.follower(id);
  if (progress == nullptr || progress->boot == Boot() || !progress->answers(state.now)) {
    return false;
  }
  // A follower that needs a snapshot cannot catch up while the leader distrusts its own state.
  const bool lacks = progress->next.previous() < state.log.base().index;
  return !lacks || state.trusts_state();
}

// Returns why `voters` could not commit anything now; nullopt if they could. `change` describes the
// change, for example "removing n3".
std::optional<std::string> quorum_risk(const State& state, const Leader& leader,
                                       const std::vector<ServerId>& voters,
                                       const std::string& change) {
  std::vector<ServerId> answering;
  std::ranges::copy_if(voters, std::back_inserter(answering),
                       [&](const ServerId& id) { return can_help(state, leader, id); });
  const std::size_t needed = majority(voters.size());
  if (answering.size() >= needed) return std::nullopt;
  std::vector<ServerId> damaged = voters;
  std::erase_if(damaged, [&](const ServerId& id) { return !is_being_repaired(leader, id); });
  return change + " would leave " + std::to_string(voters.size()) + " voters (" + names_of(voters) +
         "), of which " + std::to_string(needed) + " are needed and " +
         std::to_string(answering.size()) + (answering.size() == 1 ? " answers" : " answer") +
         (answering.empty() ? "" : " (" + names_of(answering) + ")") +
         (damaged.empty() ? "" : "; wait for the repair of " + names_of(damaged));
}

// Returns why no change can begin now; nullopt if one can.
std::optional<AdminRefused> change_blocker(const State& state, const Leader& leader) {
  if (state.commit_index < leader.first_index) {
    return AdminRefused{AdminRefusal::kNotReady,
                        "the leader was elected just now and has committed nothing yet"};
  }
  if (!configuration_committed(state) || state.configuration().joint()) {
    return AdminRefused{AdminRefusal::kChangeInProgress,
                        "another change of the members is under way"};
  }
  if (leader.transfer) {
    return AdminRefused{AdminRefusal::kChangeInProgress,
                        "leadership is being handed over to " + leader.transfer->target.name()};
  }
  if (leader.hold) return AdminRefused{AdminRefusal::kChangeInProgress, leader.hold->reason};
  return std::nullopt;
}

LogPosition append(State& state, Leader& leader, Configuration configuration,
                   const std::string& change) {
  const LogPosition position = append_as_leader(
      state, leader, std::make_shared<const Configuration>(std::move(configuration)));
  follow_configuration(state, leader);
  state.output.events.push_back(ConfigurationAppended{state.term(), position.index, change});
  return position;
}

// Answers a request that changes nothing. An earlier, equal change may still be uncommitted.
Answer unchanged(const State& state) {
  const Index index = state.log.configuration_index();
  if (configuration_committed(state) && !state.configuration().joint()) return Position();
  if (index <= state.log.base().index) return Position(state.log.base());
  return Position({index, *state.log.term_at(index)});
}

Answer append_if_possible(State& state, Leader& leader, Configuration configuration,
                          const std::string& change) {
  if (auto refusal = change_blocker(state, leader)) return std::unexpected(std::move(*refusal));
  return Position(append(state, leader, std::move(configuration), change));
}

// --- The requests -------------------------------------------------------------------------------

Answer change_member(State& state, Leader& leader, Member member, const std::string& change) {
  if (*state.configuration().find(member.id) == member) return unchanged(state);
  return append_if_possible(state, leader, with_member(state.configuration(), std::move(member)),
                            change);
}

Answer not_added(const AddServer& request) {
  return refused(AdminRefusal::kNotFound, request.id.name() + " was not added at " +
                                              request.address +
                                              ", and may not add itself: run 'etcdctl member add " +
                                              request.id.name() + "' with its URL in --peer-urls");
}

// A server that joins from the address of an unnamed member takes that member's place.
Answer add_member(State& state, Leader& leader, const AddServer& request) {
  Configuration configuration = state.configuration();
  Member member{.address = request.address,
                .awaits_promotion = !request.learner,
                .number = request.number,
                .urls = request.urls};
  const auto unnamed = std::ranges::find_if(configuration.members, [&](const Member& each) {
    return each.is_unnamed() && each.address == request.address;
  });
  if (unnamed != configuration.members.end() && request.join_token != 0) {
    member = *unnamed;
    configuration = without_learner(std::move(configuration), member.id);
  } else if (request.only_if_added) {
    return not_added(request);
  }
  member.id = request.id;
  member.incarnation = Incarnation(state.log.last().index.next().value());
  member.http_address = request.http_address;
  member.join_token = request.join_token;
  return append_if_possible(state, leader,
                            with_learner(std::move(configuration), std::move(member)),
                            "adds " + request.id.name() + " at " + request.address);
}

void set_address(std::string& address, std::vector<std::string>& urls, const std::string& to,
                 const std::vector<std::string>& to_urls = {}) {
  if (std::exchange(address, to) != to || !to_urls.empty()) urls = to_urls;
}

// Handles AddServer for an existing member: a retry, a new address, or the first join request of a
// server that an operator added in advance.
Answer add_known_member(State& state, Leader& leader, Member member, const AddServer& request) {
  const bool unclaimed = member.incarnation != Incarnation() && member.join_token == 0;
  const bool known = request.join_token == 0 || request.join_token == member.join_token;
  if (!known && !unclaimed) {
    return refused(AdminRefusal::kIdentityTaken,
                   member.id.name() +
                       " is a member already, and is not the server that asks: either its id is "
                       "taken, or it has lost its data and may have voted; choose another id, or "
                       "remove the member first");
  }
  if (request.only_if_added && request.address != member.address) return not_added(request);
  if (request.join_token != 0) member.join_token = request.join_token;
  set_address(member.address, member.urls.peer, request.address);
  if (!request.http_address.empty())
    set_address(member.http_address, member.urls.client, request.http_address);
  return change_member(state, leader, std::move(member),
                       request.id.name() + " is now at " + request.address);
}

Answer promote(State& state, Leader& leader, const ServerId& id) {
  if (auto refusal = change_blocker(state, leader)) return std::unexpected(std::move(*refusal));
  std::vector<ServerId> voters = state.configuration().voters;
  voters.push_back(id);
  std::ranges::sort(voters);
  const std::string change = "promoting " + id.name();
  if (const auto risk = quorum_risk(state, leader, voters, change)) {
    return refused(AdminRefusal::kQuorumAtRisk, *risk);
  }
  return append(state, leader, joint_with(state.configuration(), std::move(voters)), change);
}

// Returns how far a learner may lag in time, and still be close to the end of the log.
Duration short_lag(const State& state, const Leader& leader, const Progress& progress) {
  return progress.timeout + 2 * commit_time(state, leader);
}

// Returns whether the learner has all committed entries. While clients write, a learner that is
// further away than a quorum never has, so it suffices that they were all sent a moment ago.
bool caught_up(const State& state, const Leader& leader, const ServerId& id) {
  const Progress* progress = leader.follower(id);
  if (progress == nullptr || !can_help(state, leader, id) || !progress->replicating()) return false;
  if (awaits_snapshot(state, leader, id)) return false;
  if (progress->match >= state.commit_index) return true;
  const auto& in_flight = std::get<Replicate>(progress->state).in_flight;
  const Measurements::Link* link = state.measurements.link(id);
  return link != nullptr && !in_flight.empty() && in_flight.back().last >= state.commit_index &&
         progress->match.value() >= progress->peer.incarnation.value() &&
         state.now - in_flight.front().sent <
             link->round_trip.current() + 2 * commit_time(state, leader);
}

struct Change {
  State& state;
  Leader& leader;

  Answer operator()(const AddServer& request) const {
    const std::vector<Member>& members = state.configuration().members;
    const auto there = std::ranges::find(members, request.address, &Member::address);
    if (request.number != 0 && there != members.end()) {
      return refused(AdminRefusal::kIdentityTaken, there->id.name() + " has this address");
    }
    const Member* member = state.configuration().find(request.id);
    if (member == nullptr) return add_member(state, leader, request);
    return add_known_member(state, leader, *member, request);
  }

  Answer operator()(const MoveServer& request) const {
    if (!state.configuration().has(request.member)) return unknown(request.member.id);
    if (request.start_number != 0 && !may_change_address(request.member, request.start_number)) {
      return refused(AdminRefusal::kNotReady, "another process of " + request.member.id.name() +
                                                  " is connected to the leader");
    }
    Member member = *state.configuration().find(request.member.id);
    const bool lacks_urls = member.address == request.address && member.urls.peer.empty();
    if (!request.keeps_address || lacks_urls)
      set_address(member.address, member.urls.peer, request.address, request.urls.peer);
    set_address(member.http_address, member.urls.client, request.http_address, request.urls.client);
    const std::string change = member.id.name() + " is now at " + member.address;
    return change_member(state, leader, std::move(member), change);
  }

  Answer operator()(const RemoveServer& request) const {
    const Configuration& now = state.configuration();
    const std::string change = "removing " + request.id.name();
    if (now.is_learner(request.id)) {
      return append_if_possible(state, leader, without_learner(now, request.id), change);
    }
    if (now.find(request.id) == nullptr) return unknown(request.id);
    if (auto refusal = change_blocker(state, leader)) return std::unexpected(std::move(*refusal));
    std::vector<ServerId> voters = now.voters;
    std::erase(voters, request.id);
    if (voters.empty()) {
      return refused(AdminRefusal::kQuorumAtRisk, request.id.name() + " is the only voter");
    }
    const auto risk = quorum_risk(state, leader, voters, change);
    if (risk && !request.force) return refused(AdminRefusal::kQuorumAtRisk, *risk);
    // Only a leader sends snapshots, so one of these voters must have the data.
    const auto has_data = [&](const ServerId& id) {
      return !awaits_snapshot(state, leader, id) && (request.force || can_help(state, leader, id));
    };
    if (std::ranges::none_of(voters, has_data)) {
      std::erase_if(voters,
                    [&](const ServerId& id) { return !awaits_snapshot(state, leader, id); });
      return refused(AdminRefusal::kNotReady,
                     change + " would leave no voter that can send a snapshot to " +
                         names_of(voters) + "; try again when the snapshot is installed");
    }
    return append(state, leader, joint_with(now, std::move(voters)), change);
  }

  Answer operator()(const PromoteServer& request) const {
    const Configuration& now = state.configuration();
    if (now.find(request.id) == nullptr) return unknown(request.id);
    if (now.is_voter(request.id)) return unchanged(state);
    if (is_being_repaired(leader, request.id))
      return refused(AdminRefusal::kNotReady, request.id.name() + " is being repaired");
    if (awaits_snapshot(state, leader, request.id))
      return refused(AdminRefusal::kNotReady, request.id.name() + " is waiting for a snapshot");
    if (!caught_up(state, leader, request.id)) {
      const Progress* progress = leader.follower(request.id);
      const Index match = progress == nullptr ? Index() : progress->match;
      return refused(AdminRefusal::kNotReady, request.id.name() +
                                                  " has not caught up: it holds entries up to " +
                                                  std::to_string(match.value()) + " of " +
                                                  std::to_string(state.log.last().index.value()));
    }
    return promote(state, leader, request.id);
  }

  Answer operator()(const TransferLeadership&) const {
    ANCHOR_ASSERT(false, "a transfer changes no member");
    return Position();
  }

  // Returns false if another process of the member is connected and answers. The requesting process
  // need not be connected. If the leader joined while the requester was down, neither knows the
  // other's address until this change is made.
  bool may_change_address(const Peer& member, std::uint64_t start_number) const {
    if (member == state.self) return start_number == state.start.number;
    const ServerStart* connected = state.member_records.connected(member);
    return connected == nullptr || connected->number == start_number ||
           !follower_answers(state, leader, *connected);
  }

  static Answer unknown(const ServerId& id) {
    return refused(AdminRefusal::kNotFound, "there is no member " + id.name());
  }
};

// Returns whether a round of catching up was short; starts rounds as needed.
bool ends_catching_up(const State& state, const Leader& leader, Progress& progress) {
  const Index last = state.log.last().index;
  if (!progress.catch_up) {
    progress.catch_up = CatchUp{last, state.now};
    return false;
  }
  if (progress.match < progress.catch_up->target) return false;
  if (state.now - progress.catch_up->began < short_lag(state, leader, progress)) return true;
  progress.catch_up = CatchUp{last, state.now};
  return false;
}

}  // namespace

bool configuration_committed(const State& state) {
  return state.log.configuration_index() <= state.commit_index;
}

bool removal_committed(const State& state) {
  return configuration_committed(state) && !state.is_member();
}

std::expected<std::optional<LogPosition>, AdminRefused> change_members(
    State& state, Leader& leader, const AdminRequest& request) {
  return std::visit(Change{state, leader}, request);
}

void advance_membership(State& state, Leader& leader) {
  if (state.commit_index < leader.first_index || !configuration_committed(state)) return;
  if (state.configuration().joint()) {
    append(state, leader, settled(state.configuration()), "leaves the joint configuration");
    return;
  }
  for (auto& [id, progress] : leader.followers) {
    if (!state.configuration().find(id)->awaits_promotion) continue;
    if (!ends_catching_up(state, leader, progress) || !caught_up(state, leader, id)) continue;
    // Refused during a leadership transfer, and while the promotion would put the quorum at risk.
    if (promote(state, leader, id)) return;
  }
}

void follow_configuration(State& state, Leader& leader) {
  const Configuration& configuration = state.configuration();
  const std::size_t gone = std::erase_if(leader.followers, [&](const auto& follower) {
    return !configuration.has(follower.second.peer);
  });
  // The log may have been kept for a removed follower.
  if (gone > 0) state.snapshots.request_compaction();
  for (const Member& member : configuration.members) {
    if (member.id == state.self.id) continue;
    leader.followers.try_emplace(
        member.id, Progress{.peer = member.peer(),
                            .next = state.log.last().index.next(),
                            .last_heard = state.now,
                            .timeout = state.timeout,
                            .timing = {.data_heard = state.now},
                            .health = {.short_of_disk = state.shortage.of_disk(),
                                       .short_of_memory = state.shortage.of_memory()}});
  }
}

bool follower_answers(const State& state, const Leader& leader, const ServerStart& process) {
  const Progress* progress = leader.follower(process.peer.id);
  return progress != nullptr && progress->peer == process.peer &&
         (progress->boot == process.boot || progress->boot == Boot()) &&
         progress->answers(state.now);
}

}  // namespace anchor::raft
