#include "core/raft/inspect/peer_checks.h"

#include <gtest/gtest.h>

#include "core/raft/types/successor.h"
#include "tests/core/raft/members.h"

namespace anchor::raft::peer_checks_test {
namespace {

using Kind = HelloRefusal::Kind;

// Returns why the server refuses a first start of `peer`.
std::optional<Kind> refusal(const Server& server, const Peer& peer,
                            ClusterId cluster_id = ClusterId(1), int receiver = 1) {
  ServerStart start;
  start.peer = peer;
  start.boot = Boot(1);
  const auto refused = refuse_hello(server.raft(), cluster_id, id_of(receiver), start);
  return refused ? std::optional(refused->kind) : std::nullopt;
}

TEST(PeerChecks, AcceptOnlyOwnClusterAndReceiver) {
  const Server server(Start{});
  EXPECT_EQ(refusal(server, peer_of(2)), std::nullopt);
  EXPECT_EQ(refusal(server, peer_of(2), ClusterId(2)), Kind::kOtherCluster);
  EXPECT_EQ(refusal(server, peer_of(2), ClusterId(1), 3), Kind::kWrongReceiver);
}

TEST(PeerChecks, RefuseMemberOfReplacedClusterWhomeverItCalls) {
  const Server server(Start{.cluster_id = successor_id(ClusterId(7), 99)});
  EXPECT_EQ(refusal(server, peer_of(2), ClusterId(7), 3), Kind::kReplaced);
}

TEST(PeerChecks, RefuseMemberOnceItsRemovalIsCommitted) {
  Server leader(Start{});
  make_established_leader(leader);
  pass(leader, Options{}.heartbeat_interval, {2, 3});
  ASSERT_TRUE(leader.change(remove(3)));
  EXPECT_EQ(refusal(leader, peer_of(3)), std::nullopt);
  acknowledge_all(leader, {2});
  acknowledge_all(leader, {2});
  EXPECT_EQ(refusal(leader, peer_of(3)), Kind::kRemoved);
  EXPECT_EQ(removed_at(leader.raft(), peer_of(3)), leader.raft().log().configuration_index());
}

TEST(PeerChecks, RefuseEarlierIncarnation) {
  Configuration configuration = configuration_of(3);
  configuration.members[1].incarnation = Incarnation(5);
  const Server server(Start{.configuration = configuration});
  EXPECT_EQ(refusal(server, {id_of(2), Incarnation(4)}), Kind::kRejoined);
  EXPECT_EQ(refusal(server, {id_of(2), Incarnation(5)}), std::nullopt);
}

}  // namespace
}  // namespace anchor::raft::peer_checks_test
