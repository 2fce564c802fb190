#include "core/replica/requests/administration.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "core/replica/replica.h"
#include "tests/core/replica/replicas.h"

// Requests of administrators through any server, and their effects on clients.
namespace anchor::administration_test {
namespace {

constexpr Replica::Options kDefaults{};
constexpr Duration kTimeout = kDefaults.raft.election_timeout;

raft::AddServer add(int number) {
  return {.id = id_of(number), .address = "host:1", .http_address = "host:2", .join_token = 7};
}
raft::RemoveServer remove(int number) {
  return {.id = id_of(number)};
}
raft::TransferLeadership transfer_to(int number) {
  return {id_of(number)};
}

const raft::Configuration& members(const Server& server) {
  return server.replica().raft().configuration();
}

// Waits for the maximum duration of a transfer.
void wait_for_transfer(Servers& servers, int leader) {
  for (Duration time{}; time < kTimeout; time += kDefaults.raft.heartbeat_interval) {
    servers.heartbeat(leader);
  }
}

// Waits until the leader gives up the transfer. Requires: its target is cut off.
void let_transfer_fail(Servers& servers, int leader) {
  wait_for_transfer(servers, leader);
  ASSERT_TRUE(servers[leader].leads());
  ASSERT_FALSE(servers[leader].replica().raft().transferring());
}

// --- Membership changes -------------------------------------------------------------------------

TEST(ReplicaAdmin, AddingServerIsAnsweredAfterCommit) {
  Servers servers = with_leader();
  const RequestId id = servers[1].administer(add(4));
  EXPECT_FALSE(servers[1].answered(id));
  servers.settle();
  const auto* changed = servers[1].admin_answer<raft::ConfigurationChanged>(id);
  ASSERT_TRUE(changed);
  EXPECT_TRUE(changed->configuration->is_learner(id_of(4)));
  EXPECT_EQ(changed->configuration->find(id_of(4))->incarnation.value(), changed->index.value());
}

TEST(ReplicaAdmin, RemovingServerIsAnsweredAfterJointConfiguration) {
  Servers servers = with_leader();
  const RequestId id = servers[1].administer(remove(3));
  servers.settle();
  const auto* changed = servers[1].admin_answer<raft::ConfigurationChanged>(id);
  ASSERT_TRUE(changed);
  EXPECT_FALSE(changed->configuration->joint());
  EXPECT_EQ(changed->configuration->voters, (std::vector{id_of(1), id_of(2)}));
}

TEST(ReplicaAdmin, FollowerForwardsRequestsToLeader) {
  Servers servers = with_leader();
  const RequestId added = servers[2].administer(add(4));
  servers.settle();
  servers.heartbeat(1);
  const auto* changed = servers[2].admin_answer<raft::ConfigurationChanged>(added);
  ASSERT_TRUE(changed);
  EXPECT_EQ(*changed->configuration, members(servers[1]));
  const RequestId removed = servers[3].administer(remove(9));
  servers.settle();
  const auto* refused = servers[3].admin_answer<raft::AdminRefused>(removed);
  ASSERT_TRUE(refused);
  EXPECT_EQ(refused->reason, raft::AdminRefusal::kNotFound);
}

TEST(ReplicaAdmin, CompletedChangeIsAnsweredImmediately) {
  Servers servers = with_leader();
  servers[1].administer(add(4));
  servers.settle();
  const RequestId again = servers[1].administer(add(4));
  const auto* changed = servers[1].admin_answer<raft::ConfigurationChanged>(again);
  ASSERT_TRUE(changed);
  EXPECT_EQ(*changed->configuration, members(servers[1]));
}

TEST(ReplicaAdmin, RepeatedRequestIsAnsweredWithFirst) {
  Servers servers = with_leader();
  const RequestId first = servers[1].administer(add(4));
  const RequestId again = servers[1].administer(add(4));
  servers.settle();
  EXPECT_TRUE(servers[1].admin_answer<raft::ConfigurationChanged>(first));
  EXPECT_TRUE(servers[1].admin_answer<raft::ConfigurationChanged>(again));
}

TEST(ReplicaAdmin, AddedServerCatchesUpAndBecomesVoter) {
  Servers servers = with_leader();
  servers[1].write("a");
  servers[1].administer(add(4));
  servers.settle();
  servers.join(1);
  for (int i = 0; i < 4; ++i) servers.heartbeat(1);
  EXPECT_TRUE(members(servers[1]).is_voter(id_of(4)));
  EXPECT_FALSE(members(servers[1]).joint());
  EXPECT_EQ(version_of(servers[4], "a"), 1u);
  const RequestId id = servers[4].write("a");
  servers.settle();
  EXPECT_TRUE(servers[4].answer<WriteApplied>(id));
}

// An entry of the next leader replaces this change, so it was not made, and n1 sends the request to
// the next leader.
TEST(ReplicaAdmin, ReplacedChangeIsMadeByNextLeader) {
  Servers servers = with_leader();
  servers.cut_off(1);
  const RequestId id = servers[1].administer(remove(3));
  servers.settle();
  ASSERT_TRUE(members(servers[1]).joint());
  servers.elect(2);
  servers[1].wait(kTimeout);
  ASSERT_FALSE(servers[1].leads());
  servers.reconnect(1);
  for (int i = 0; i < 3; ++i) servers.heartbeat(2);
  EXPECT_TRUE(servers[1].admin_answer<raft::ConfigurationChanged>(id));
  EXPECT_EQ(members(servers[2]).voters, (std::vector{id_of(1), id_of(2)}));
}

TEST(ReplicaAdmin, RequestIsRefusedWithoutLeader) {
  Servers servers(3);
  const RequestId id = servers[1].administer(add(4));
  servers[1].wait(kDefaults.leader_wait);
  EXPECT_TRUE(servers[1].refused(id, Refusal::kNoLeader));
}

TEST(ReplicaAdmin, OutcomeIsUnknownIfNotCommittedInTime) {
  Servers servers = with_leader();
  servers.cut_off(1);
  const RequestId id = servers[1].administer(add(4), 100ms);
  servers[1].wait(100ms);
  EXPECT_TRUE(servers[1].answer<OutcomeUnknown>(id));
}

TEST(ReplicaAdmin, TooManyWaitingRequestsAreRefused) {
  Servers servers = with_leader();
  servers.cut_off(1);
  RequestId last;
  for (int i = 0; i < 300; ++i) last = servers[1].administer(add(4));
  const auto* refused = servers[1].admin_answer<raft::AdminRefused>(last);
  ASSERT_TRUE(refused);
  EXPECT_EQ(refused->reason, raft::AdminRefusal::kNotReady);
}

// --- Transfers ----------------------------------------------------------------------------------

TEST(ReplicaTransfer, IsAnsweredWhenTargetLeads) {
  Servers servers = with_leader();
  const RequestId id = servers[1].administer(transfer_to(3));
  EXPECT_FALSE(servers[1].answered(id));
  servers.settle();
  EXPECT_TRUE(servers[3].leads());
  const auto* done = servers[1].admin_answer<raft::LeadershipTransferred>(id);
  ASSERT_TRUE(done);
  EXPECT_EQ(done->leader, id_of(3));
}

TEST(ReplicaTransfer, MayBeRequestedFromFollower) {
  Servers servers = with_leader();
  const RequestId id = servers[2].administer(transfer_to(2));
  servers.settle();
  EXPECT_TRUE(servers[2].leads());
  EXPECT_TRUE(servers[2].admin_answer<raft::LeadershipTransferred>(id));
}

TEST(ReplicaTransfer, ToLeaderSucceedsImmediately) {
  Servers servers = with_leader();
  const RequestId id = servers[1].administer(transfer_to(1));
  EXPECT_TRUE(servers[1].admin_answer<raft::LeadershipTransferred>(id));
}

TEST(ReplicaTransfer, ReportsFailure) {
  Servers servers = with_leader();
  servers.cut_off(2);
  const RequestId id = servers[1].administer(transfer_to(2));
  let_transfer_fail(servers, 1);
  const auto* refused = servers[1].admin_answer<raft::AdminRefused>(id);
  ASSERT_TRUE(refused);
  EXPECT_EQ(refused->reason, raft::AdminRefusal::kNotReady);
  EXPECT_EQ(refused->message, "n2 did not take leadership over in time; n1 leads");
}

TEST(ReplicaTransfer, FailsIfAnotherServerIsElected) {
  Servers servers = with_leader();
  servers.cut_off(2);
  const RequestId id = servers[1].administer(transfer_to(2));
  servers.cut_off(1);
  servers.reconnect(2);
  servers.elect(3);
  servers.reconnect(1);
  servers.heartbeat(3);
  const auto* refused = servers[1].admin_answer<raft::AdminRefused>(id);
  ASSERT_TRUE(refused);
  EXPECT_EQ(refused->message, "n2 did not take leadership over in time; n3 leads");
}

// --- Writes during a transfer wait, and are not lost --------------------------------------------

TEST(ReplicaTransfer, WritesWaitAndAreSentToNextLeader) {
  Servers servers = with_leader();
  servers[1].administer(transfer_to(3));
  const RequestId id = servers[1].write("a");
  EXPECT_FALSE(servers[1].answered(id));
  EXPECT_FALSE(servers[1].disk_busy());
  servers.settle();
  servers.heartbeat(3);
  EXPECT_TRUE(servers[3].leads());
  EXPECT_TRUE(servers[1].answer<WriteApplied>(id));
  EXPECT_EQ(version_of(servers[3], "a"), 1u);
}

TEST(ReplicaTransfer, WritesContinueIfTransferFails) {
  Servers servers = with_leader();
  servers.cut_off(2);
  servers[1].administer(transfer_to(2));
  const RequestId id = servers[1].write("a");
  servers.settle();
  EXPECT_FALSE(servers[1].answered(id));
  let_transfer_fail(servers, 1);
  EXPECT_TRUE(servers[1].answer<WriteApplied>(id));
}

TEST(ReplicaTransfer, WritesInSameStepAsTransferWait) {
  Servers servers = with_leader();
  const RequestId transfer = servers[1].next_request();
  const RequestId write = servers[1].next_request();
  const Instant deadline = servers[1].now() + 10s;
  servers[1].step({ClientRequest{transfer, deadline, raft::AdminRequest(transfer_to(3))},
                   ClientRequest{write, deadline, kv::Command(kv::Put{"a", {}, kv::Always{}})}});
  EXPECT_FALSE(servers[1].disk_busy());
  servers.settle();
  servers.heartbeat(3);
  EXPECT_TRUE(servers[1].answer<WriteApplied>(write));
}

// The write waits at the old leader during the transfer. That leader then refuses it, and n2 sends
// it to the next leader.
TEST(ReplicaTransfer, ForwardedWritesAreSentAgainToNextLeader) {
  Servers servers = with_leader();
  servers[1].administer(transfer_to(3));
  const RequestId id = servers[2].write("a");
  for (raft::Message& message : servers[2].take_sent()) servers.carry(std::move(message));
  EXPECT_FALSE(servers[1].disk_busy());
  EXPECT_TRUE(servers[1].sent<raft::ForwardReply>().empty());
  servers.settle();
  servers.heartbeat(3);
  ASSERT_TRUE(servers[3].leads());
  EXPECT_TRUE(servers[2].answer<WriteApplied>(id));
  EXPECT_EQ(version_of(servers[3], "a"), 1u);
}

TEST(ReplicaTransfer, ForwardedWritesAreProposedIfTransferFails) {
  Servers servers = with_leader();
  servers.cut_off(3);
  servers[1].administer(transfer_to(3));
  const RequestId id = servers[2].write("a");
  servers.settle();
  EXPECT_FALSE(servers[2].answered(id));
  let_transfer_fail(servers, 1);
  EXPECT_TRUE(servers[2].answer<WriteApplied>(id));
  EXPECT_EQ(version_of(servers[1], "a"), 1u);
}

TEST(ReplicaTransfer, RepeatedForwardsThatWaitAreAppliedOnce) {
  Servers servers = with_leader();
  servers.cut_off(3);
  servers[1].administer(transfer_to(3));
  const RequestId id = servers[2].write("a");
  const std::vector<raft::Message> forwarded = servers[2].take_sent();
  for (int i = 0; i < 3; ++i) {
    for (const raft::Message& message : forwarded) servers.carry(message);
  }
  let_transfer_fail(servers, 1);
  EXPECT_TRUE(servers[2].answer<WriteApplied>(id));
  EXPECT_EQ(version_of(servers[1], "a"), 1u);
}

// The first request transfers leadership again, and the second waits for that.
TEST(ReplicaTransfer, ForwardedTransfersWait) {
  Servers servers = with_leader();
  servers.cut_off(3);
  servers[1].administer(transfer_to(3));
  const RequestId transfer = servers[2].administer(transfer_to(2));
  const RequestId write = servers[2].write("a");
  servers.settle();
  wait_for_transfer(servers, 1);
  servers.heartbeat(2);
  EXPECT_TRUE(servers[2].leads());
  EXPECT_TRUE(servers[2].admin_answer<raft::LeadershipTransferred>(transfer));
  EXPECT_TRUE(servers[2].answer<WriteApplied>(write));
  EXPECT_EQ(version_of(servers[2], "a"), 1u);
}

TEST(ReplicaTransfer, DoesNotDelayReads) {
  Servers servers = with_leader();
  servers.cut_off(3);
  servers[1].administer(transfer_to(3));
  const RequestId id = servers[2].read("a");
  servers.settle();
  EXPECT_TRUE(servers[2].answer<ReadDone>(id));
}

}  // namespace
}  // namespace anchor::administration_test
