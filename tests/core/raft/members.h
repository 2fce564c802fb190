#pragma once

#include <algorithm>
#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "tests/core/raft/raft_cluster.h"

// Further helpers, for tests of membership changes and leadership transfers: requests to the
// leader, and acknowledgements from its followers.
namespace anchor::raft {

inline std::vector<ServerId> ids_of(const std::vector<int>& numbers) {
  std::vector<ServerId> ids;
  for (const int number : numbers) ids.push_back(id_of(number));
  return ids;
}

// Returns a configuration with these members, all of incarnation 0. It is joint if there are
// outgoing voters. Requires: the numbers are between 1 and 9.
inline Configuration members_of(const std::vector<int>& voters,
                                const std::vector<int>& outgoing_voters = {},
                                const std::vector<int>& learners = {}) {
  Configuration configuration{.voters = ids_of(voters),
                              .outgoing_voters = ids_of(outgoing_voters),
                              .learners = ids_of(learners)};
  for (int number = 1; number <= 9; ++number) {
    const ServerId id = id_of(number);
    if (!configuration.is_voter(id) && !configuration.is_learner(id)) continue;
    configuration.members.push_back(
        {.id = id, .incarnation = {}, .address = {}, .http_address = {}});
  }
  ANCHOR_ASSERT(valid(configuration));
  return configuration;
}

// Returns the newest configuration in the server's log, committed or not.
inline const Configuration& members(const Server& server) {
  return server.raft().configuration();
}
inline bool joint(const Server& server) {
  return members(server).joint();
}

inline Entry configuration_at(std::uint64_t index, std::uint64_t term,
                              Configuration configuration) {
  return {Index(index), Term(term),
          std::make_shared<const Configuration>(std::move(configuration))};
}

// Returns a request to add a server that becomes a voter as soon as it has caught up.
inline AddServer add(int number, std::uint64_t join_token = 0) {
  return {.id = id_of(number),
          .address = id_of(number).name() + ":9001",
          .http_address = id_of(number).name() + ":8001",
          .join_token = join_token};
}
// Returns a request to add a server that stays a learner.
inline AddServer add_learner(int number) {
  AddServer request = add(number);
  request.learner = true;
  return request;
}
inline RemoveServer remove(int number, bool force = false) {
  return {id_of(number), force};
}

// Returns why a request was refused. Requires: it was refused.
template <typename Result>
AdminRefusal reason_of(const Result& result) {
  ANCHOR_ASSERT(!result.has_value(), "the request was accepted");
  return result.error().reason;
}

// Returns the member with its incarnation from the leader's configuration.
inline Peer peer_in(const Server& leader, int number) {
  return leader.raft().configuration().find(id_of(number))->peer();
}

// Delivers the member's acknowledgement of the leader's log: up to `match`, or of all entries.
inline void acknowledge(Server& leader, int number, Index match) {
  leader.hear(peer_in(leader, number), leader.term(), AppendAccepted{match, Round(0)});
}
inline void acknowledge(Server& leader, int number) {
  acknowledge(leader, number, leader.raft().log().last().index);
}
// Lets the member acknowledge the whole log, and say that it needs a snapshot nevertheless.
inline void ask_for_snapshot(Server& leader, int number) {
  leader.hear(peer_in(leader, number), leader.term(),
              AppendAccepted{.match_index = leader.raft().log().last().index,
                             .round = {},
                             .snapshot_wanted = Index(1)});
}
// Completes the leader's writes, and lets these members acknowledge its whole log.
inline void acknowledge_all(Server& leader, const std::vector<int>& numbers) {
  leader.complete_writes();
  for (const int number : numbers) acknowledge(leader, number);
}

// Advances the leader's clock by `time`, in steps of a heartbeat. The members `answering` answer
// each heartbeat, but acknowledge no new entries. Returns early if the server stops leading.
inline void pass(Server& leader, Duration time, const std::vector<int>& answering) {
  const Instant end = leader.now() + time;
  while (leader.now() < end) {
    leader.wait(std::min<Duration>(Options{}.heartbeat_interval, end - leader.now()));
    if (!leader.leads()) return;
    for (const int number : answering) acknowledge(leader, number, leader.progress(number).match);
  }
}

}  // namespace anchor::raft
