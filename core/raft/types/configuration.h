#pragma once

#include <string>
#include <vector>

#include <algorithm>
#include <cstddef>
#include "core/base/assert.h"
#include "core/raft/types/raft_types.h"

namespace anchor::raft {

// A server as a configuration lists it.
struct Member {
  ServerId id{};
  Incarnation incarnation{};
  // host:port, for peers and for HTTP clients.
  std::string address{};
  std::string http_address{};
  // A random number from the server that joined as this member. The token lets the leader recognize
  // a repeated join request. Another server with the same id, or the same server after losing its
  // disk, has a different token. Zero for founders, and until a server has joined as this member.
  std::uint64_t join_token = 0;
  // The member is a learner, and becomes a voter when it has caught up.
  bool awaits_promotion = false;
  // The member's id in etcd's API, if it was added there. It is known before the member's name.
  std::uint64_t number = 0;
  MemberUrls urls{};

  // Returns whether the member only holds the place of a server that will join from its address.
  bool is_unnamed() const { return number != 0 && join_token == 0; }
  Peer peer() const { return {id, incarnation}; }
  friend bool operator==(const Member&, const Member&) = default;
};

// The members of the cluster, and which of them vote. With `outgoing_voters` it is a joint
// configuration (dissertation 4.3): every decision needs a majority of `voters` and a majority of
// `outgoing_voters`.
// Invariants (checked by `valid`): members ascend by id without repeats; voters, outgoing_voters
// and learners are disjoint, except for voters that are in both halves; every id in these lists is
// a member, and every member is in a list; there is at least one voter.
struct Configuration {
  std::vector<Member> members{};
  std::vector<ServerId> voters{};           // ascending
  std::vector<ServerId> outgoing_voters{};  // ascending; empty unless joint
  std::vector<ServerId> learners{};         // ascending; they get the log, but do not vote
  // A certificate may identify a member by its host instead of its id. Never changes.
  bool accepts_hosts = false;

  bool joint() const { return !outgoing_voters.empty(); }
  // Returns whether the server is in `voters` or `outgoing_voters`.
  bool is_voter(const ServerId& id) const;
  bool is_learner(const ServerId& id) const;
  const Member* find(const ServerId& id) const;
  // Returns whether this incarnation of the server is a member.
  bool has(const Peer& peer) const;

  friend bool operator==(const Configuration&, const Configuration&) = default;
};

bool valid(const Configuration& configuration);

// --- Quorums ------------------------------------------------------------------------------------

// Returns the size of the smallest majority of `voters`.
constexpr std::size_t majority(std::size_t voters) {
  return voters / 2 + 1;
}

// Returns the greatest value that a majority of `voters` has reached; `value_of(id)` is a voter's
// value. Requires: voters is not empty.
template <typename ValueOf>
auto majority_value(const std::vector<ServerId>& voters, const ValueOf& value_of) {
  ANCHOR_ASSERT(!voters.empty());
  std::vector<decltype(value_of(voters.front()))> values;
  values.reserve(voters.size());
  for (const ServerId& id : voters) values.push_back(value_of(id));
  const auto reached = values.begin() + static_cast<std::ptrdiff_t>(majority(values.size()) - 1);
  std::ranges::nth_element(values, reached, std::ranges::greater{});
  return *reached;
}

// Returns the greatest value that a quorum has reached: in a joint configuration, both halves
// (4.3). For match indexes, the result is the last entry stored on a quorum. For last-contact
// times, it is the time of the last contact with a quorum.
template <typename ValueOf>
auto quorum_value(const Configuration& configuration, const ValueOf& value_of) {
  const auto incoming = majority_value(configuration.voters, value_of);
  if (!configuration.joint()) return incoming;
  return std::min(incoming, majority_value(configuration.outgoing_voters, value_of));
}

// Returns whether the voters for which `holds(id)` is true are a quorum.
template <typename Holds>
bool is_quorum(const Configuration& configuration, const Holds& holds) {
  return quorum_value(configuration, [&](const ServerId& id) { return holds(id) ? 1 : 0; }) == 1;
}

// --- Changes: the configuration that follows another (dissertation 4) ---------------------------

// Requires: `from` has no such member.
Configuration with_learner(Configuration from, Member member);
// Replaces the record of a member. Requires: there is a member with that id.
Configuration with_member(Configuration from, Member member);
// Requires: `id` is a learner.
Configuration without_learner(Configuration from, const ServerId& id);
// Returns the joint configuration that leads to `voters`, given in any order (dissertation 4.3).
// Requires: they are members, and `from` is not joint.
Configuration joint_with(Configuration from, std::vector<ServerId> voters);
// Returns the configuration that follows a joint one: only its new voters and its learners remain.
Configuration settled(Configuration joint);

// Returns the configuration of a new cluster, in which all members vote. Requires: distinct ids.
Configuration founding_configuration(std::vector<Member> founders);

}  // namespace anchor::raft
