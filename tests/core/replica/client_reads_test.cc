#include "core/replica/reads/client_reads.h"

#include <gtest/gtest.h>

#include <vector>

#include "core/replica/replica.h"
#include "tests/core/replica/replicas.h"

namespace anchor::client_reads_test {
namespace {

constexpr Replica::Options kDefaults{};

TEST(ReplicaReads, WaitUntilLeadershipIsConfirmed) {
  Servers servers = with_leader();
  const RequestId id = servers[1].read("a");
  EXPECT_FALSE(servers[1].answered(id));
  servers.settle();
  EXPECT_TRUE(servers[1].answer<ReadDone>(id));
}

TEST(ReplicaReads, SeeEarlierWritesOnEveryServer) {
  Servers servers = with_leader();
  servers[2].write("a", "1");
  servers.settle();
  for (int server = 1; server <= 3; ++server) {
    const RequestId present = servers[server].read("a");
    const RequestId absent = servers[server].read("b");
    servers.settle();
    servers.heartbeat(1);
    const auto* found = servers[server].answer<ReadDone>(present);
    ASSERT_TRUE(found && found->item) << server;
    EXPECT_EQ(found->item->copy_of_value(), "1");
    EXPECT_EQ(found->revision, kv::Revision(2));
    ASSERT_TRUE(servers[server].answer<ReadDone>(absent));
    EXPECT_FALSE(servers[server].answer<ReadDone>(absent)->item);
  }
}

TEST(ReplicaReads, OfOneStepShareOneRequestToLeader) {
  Servers servers = with_leader();
  std::vector<Input> requests;
  for (int i = 0; i < 5; ++i) {
    requests.push_back(ClientRequest{
        .id = servers[2].next_request(), .deadline = servers[2].now() + 10s, .body = Read{"a"}});
  }
  servers[2].step(requests);
  EXPECT_EQ(servers[2].sent<raft::ReadIndexRequest>().size(), 1u);
  servers.settle();
  for (std::uint64_t id = 1; id <= 5; ++id) EXPECT_TRUE(servers[2].answer<ReadDone>(RequestId(id)));
}

// The leader confirms its leadership once for both.
TEST(ReplicaReads, BesideLeaseQueryNeedNoSecondAttempt) {
  Servers servers = with_leader();
  for (const bool round_in_flight : {false, true}) {
    if (round_in_flight) servers[1].hear(2, raft::ReadIndexRequest{.context = 1});
    const RequestId read = servers[1].next_request();
    const RequestId query = servers[1].next_request();
    const Instant deadline = servers[1].now() + 10s;
    const Input reading = ClientRequest{read, deadline, Read{"a"}};
    const Input asking = ClientRequest{query, deadline, kv::LeaseQuery{kv::LeaseId(1), true}};
    if (round_in_flight) {
      servers[1].step({asking});
      servers[1].step({reading});
    } else {
      servers[1].step({reading, asking});
    }
    servers.settle();
    EXPECT_TRUE(servers[1].answer<ReadDone>(read)) << round_in_flight;
    EXPECT_TRUE(servers[1].answer<LeaseQueryDone>(query)) << round_in_flight;
  }
}

// The answer to an earlier request does not cover writes that were committed since.
TEST(ReplicaReads, WaitForNextRequestIfOneIsInFlight) {
  Servers servers = with_leader();
  const RequestId first = servers[2].read("a");
  std::vector<raft::Message> question = servers[2].take_sent();
  const RequestId second = servers[2].read("a");
  const RequestId third = servers[2].read("a");
  EXPECT_TRUE(servers[2].take_sent().empty());
  servers[2].hear(1,
                  raft::ReadIndexReply{
                      .context = 1, .requester_boot = raft::Boot(1), .read_index = raft::Index(2)});
  EXPECT_TRUE(servers[2].answer<ReadDone>(first));
  EXPECT_FALSE(servers[2].answered(second));
  const auto next = servers[2].sent<raft::ReadIndexRequest>();
  ASSERT_EQ(next.size(), 1u);
  EXPECT_EQ(next[0].context, 2u);
  servers.settle();
  EXPECT_TRUE(servers[2].answer<ReadDone>(second));
  EXPECT_TRUE(servers[2].answer<ReadDone>(third));
}

// After the answer the next request could be sent, but the same step loses the leader.
TEST(ReplicaReads, AreServedIfAnsweredInStepThatLosesLeader) {
  Servers servers = with_leader();
  const Instant patience_ends = *servers[2].replica().raft().deadline();
  servers[2].wait(patience_ends - servers[2].now() - 1ms);
  const RequestId first = servers[2].read("a");
  const RequestId second = servers[2].read("a");
  const raft::Message reply{
      .from = {id_of(1), raft::Incarnation(0)},
      .from_boot = raft::Boot(1),
      .to = {id_of(2), raft::Incarnation(0)},
      .term = servers[2].term(),
      .body = raft::ReadIndexReply{
          .context = 1, .requester_boot = raft::Boot(1), .read_index = raft::Index(2)}};
  servers[2].wait_and_step(1ms, {PeerMessage{reply}});
  ASSERT_FALSE(servers[2].replica().raft().leader());
  EXPECT_TRUE(servers[2].answer<ReadDone>(first));
  EXPECT_FALSE(servers[2].answered(second));
}

TEST(ReplicaReads, AreRequestedAgainWithNewContext) {
  Servers servers = with_leader();
  const RequestId id = servers[2].read("a");
  ASSERT_EQ(servers[2].sent<raft::ReadIndexRequest>().size(), 1u);
  servers[2].take_sent();
  servers[2].wait(2 * kDefaults.raft.heartbeat_interval);
  const auto again = servers[2].sent<raft::ReadIndexRequest>();
  ASSERT_EQ(again.size(), 1u);
  EXPECT_EQ(again[0].context, 2u);
  // The answer to the first request was only late. It must count, since otherwise no answer would
  // be in time on a slow network.
  servers[2].hear(1,
                  raft::ReadIndexReply{
                      .context = 1, .requester_boot = raft::Boot(1), .read_index = raft::Index(2)});
  EXPECT_TRUE(servers[2].answer<ReadDone>(id));
}

TEST(ReplicaReads, IgnoreAnswerToEarlierRequest) {
  Servers servers = with_leader();
  const raft::ReadIndexReply reply{
      .context = 1, .requester_boot = raft::Boot(1), .read_index = raft::Index(2)};
  servers[2].read("a");
  servers[2].hear(1, reply);
  const RequestId id = servers[2].read("a");
  servers[2].hear(1, reply);
  EXPECT_FALSE(servers[2].answered(id));
}

// A lease relies on clocks, and linearizable reads must not.
TEST(ReplicaReads, IgnoreAnswerByLease) {
  Servers servers = with_leader();
  servers[2].wait(1ms);
  const RequestId id = servers[2].read("a");
  const auto age = servers[2].replica().data_age();
  raft::ReadIndexReply reply{.context = 1,
                             .requester_boot = raft::Boot(1),
                             .read_index = raft::Index(2),
                             .by_lease = true};
  servers[2].hear(1, reply);
  EXPECT_FALSE(servers[2].answered(id));
  EXPECT_EQ(servers[2].replica().data_age(), age);
  reply.by_lease = false;
  servers[2].hear(1, reply);
  EXPECT_TRUE(servers[2].answer<ReadDone>(id));
}

TEST(ReplicaReads, WaitUntilReadIndexIsApplied) {
  Servers servers = with_leader();
  const raft::Index later = servers[2].replica().applied_index().next();
  const RequestId id = servers[2].read("a");
  servers[2].take_sent();
  servers[2].hear(
      1, raft::ReadIndexReply{.context = 1, .requester_boot = raft::Boot(1), .read_index = later});
  EXPECT_FALSE(servers[2].answered(id));
  servers[1].write("a", "1");
  servers.settle();
  servers.heartbeat(1);
  ASSERT_TRUE(servers[2].answer<ReadDone>(id));
  EXPECT_GE(servers[2].answer<ReadDone>(id)->applied_index, later);
}

TEST(ReplicaReads, AreSentToNextLeaderIfLeaderFails) {
  Servers servers = with_leader();
  servers.cut_off(1);
  const RequestId id = servers[2].read("a");
  servers.settle();
  servers.elect(3);
  EXPECT_TRUE(servers[2].answer<ReadDone>(id));
}

// A read changes nothing, so its outcome is never unknown.
TEST(ReplicaReads, AreRefusedAtDeadlineWithoutAnswer) {
  Servers servers = with_leader();
  const RequestId id = servers[2].read("a", 120ms);
  servers[2].wait(120ms);
  EXPECT_TRUE(servers[2].refused(id, Refusal::kNoLeader));
}

TEST(ReplicaReads, AreNotServedByDisconnectedLeader) {
  Servers servers = with_leader();
  servers.cut_off(1);
  const RequestId id = servers[1].read("a", 10s);
  servers.elect(2);
  servers[2].write("a");
  servers.settle();
  servers[1].wait(10s);
  EXPECT_TRUE(servers[1].refused(id, Refusal::kNoLeader));
}

// --- By lease -----------------------------------------------------------------------------------

RequestId ask(Server& server, Read read) {
  return server.ask(std::move(read), 10s);
}

TEST(ReplicaReads, ByLeaseAreAnsweredByLeaderImmediately) {
  Servers servers = with_leader();
  servers[1].write("a", "1");
  servers.settle();
  servers.heartbeat(1);
  const RequestId id = ask(servers[1], {.of = "a", .consistency = Consistency::kLease});
  const auto* found = servers[1].answer<ReadDone>(id);
  ASSERT_TRUE(found && found->item);
  EXPECT_EQ(found->item->copy_of_value(), "1");
  EXPECT_EQ(found->age, std::nullopt);
}

TEST(ReplicaReads, ByLeaseThroughFollowerNeedNoQuorum) {
  Servers servers = with_leader();
  servers[1].write("a", "1");
  servers.settle();
  servers.heartbeat(1);
  servers.cut_off(3);
  const RequestId id = ask(servers[2], {.of = "a", .consistency = Consistency::kLease});
  for (raft::Message& message : servers[2].take_sent()) servers.carry(std::move(message));
  for (raft::Message& message : servers[1].take_sent()) servers.carry(std::move(message));
  const auto* found = servers[2].answer<ReadDone>(id);
  ASSERT_TRUE(found && found->item);
  EXPECT_EQ(found->item->copy_of_value(), "1");
}

// The first read waits for a quorum, and does not delay the second, which needs none.
TEST(ReplicaReads, ByLeaseDoNotWaitForLinearizableReads) {
  Servers servers(5);
  servers.elect(1);
  const RequestId slow = servers[2].read("a");
  servers[2].take_sent();
  const RequestId quick = ask(servers[2], {.of = "a", .consistency = Consistency::kLease});
  EXPECT_EQ(servers[2].sent<raft::ReadIndexRequest>().size(), 1U);
  servers.settle();
  EXPECT_TRUE(servers[2].answer<ReadDone>(quick));
  EXPECT_FALSE(servers[2].answered(slow));
}

// --- Stale --------------------------------------------------------------------------------------

TEST(ReplicaReads, StaleAreAnsweredImmediatelyWithAge) {
  Servers servers = with_leader();
  servers[1].write("a", "1");
  servers.settle();
  // The second heartbeat returns the follower's time from its answer to the first one. The age is
  // measured from that time.
  servers.heartbeat(1);
  servers.heartbeat(1);
  servers[2].wait(7ms);
  const RequestId id = ask(servers[2], {.of = "a", .consistency = Consistency::kStale});
  const auto* found = servers[2].answer<ReadDone>(id);
  ASSERT_TRUE(found && found->item);
  EXPECT_EQ(found->item->copy_of_value(), "1");
  ASSERT_TRUE(found->age);
  EXPECT_GE(*found->age, 7ms);
  EXPECT_LT(*found->age, 1s);
}

TEST(ReplicaReads, StaleAreAnsweredWithoutLeaderWithGrowingAge) {
  Servers servers = with_leader();
  servers[1].write("a", "1");
  servers.settle();
  servers.heartbeat(1);
  servers.heartbeat(1);
  servers.cut_off(3);
  servers[3].wait(10s);
  const RequestId id = ask(servers[3], {.of = "a", .consistency = Consistency::kStale});
  const auto* found = servers[3].answer<ReadDone>(id);
  ASSERT_TRUE(found && found->item && found->age);
  EXPECT_GE(*found->age, 10s);
}

// n3 has restarted, and applied "a" without a leader. "b" is in its log, but not known to be
// committed.
Servers with_restarted_follower() {
  Servers servers = with_leader();
  servers[1].write("a", "1");
  servers.settle();
  servers.heartbeat(1);
  const raft::Index committed = servers[3].replica().applied_index();
  servers[1].write("b", "2");
  servers.settle();
  servers[3].restart(committed);
  return servers;
}

TEST(ReplicaReads, StaleFindDataCommittedBeforeRestart) {
  Servers servers = with_restarted_follower();
  const RequestId id = ask(servers[3], {.of = "a", .consistency = Consistency::kStale});
  const auto* found = servers[3].answer<ReadDone>(id);
  ASSERT_TRUE(found && found->item);
  EXPECT_EQ(found->age, std::nullopt);
  const RequestId range =
      ask(servers[3], {.of = kv::KeyRange::of_prefix(""), .consistency = Consistency::kStale});
  EXPECT_TRUE(servers[3].answer<RangeRead>(range));
}

TEST(ReplicaReads, StaleThatFindNothingAreRefusedWithoutLeader) {
  Servers servers = with_restarted_follower();
  for (const Read& read :
       {Read{.of = "b", .consistency = Consistency::kStale},
        Read{.of = kv::KeyRange::of_prefix("b"), .consistency = Consistency::kStale}}) {
    EXPECT_TRUE(servers[3].refused(ask(servers[3], read), Refusal::kAgeUnknown));
  }
  // This read requires only a revision that the server has.
  const kv::Revision has = servers[3].store().revision();
  const RequestId named =
      ask(servers[3], {.of = "b", .consistency = Consistency::kStale, .min_revision = has});
  EXPECT_TRUE(servers[3].answer<ReadDone>(named));
}

TEST(ReplicaReads, StaleThatFindNothingAskLeaderIfAgeIsUnknown) {
  Servers servers = with_restarted_follower();
  servers[1].wait(50ms);
  for (raft::Message& message : servers[1].take_sent()) servers.carry(std::move(message));
  ASSERT_TRUE(servers[3].replica().raft().leader());
  const RequestId id = ask(servers[3], {.of = "c", .consistency = Consistency::kStale});
  EXPECT_FALSE(servers[3].answered(id));
  servers.settle();
  const auto* found = servers[3].answer<ReadDone>(id);
  ASSERT_TRUE(found);
  EXPECT_FALSE(found->item);
}

TEST(ReplicaReads, StaleAskLeaderIfDataIsTooOld) {
  Servers servers = with_leader();
  servers.heartbeat(1);
  servers.heartbeat(1);
  servers[2].wait(30ms);
  const Read read{.of = "a", .consistency = Consistency::kStale, .max_staleness = Duration(20ms)};
  const RequestId id = ask(servers[2], read);
  EXPECT_FALSE(servers[2].answered(id));
  servers.settle();
  const auto* found = servers[2].answer<ReadDone>(id);
  ASSERT_TRUE(found && found->age);
  EXPECT_LE(*found->age, 20ms);
  // After the leader's answer the data is recent enough for the next read.
  EXPECT_TRUE(servers[2].answer<ReadDone>(ask(servers[2], read)));
}

TEST(ReplicaReads, StaleAreRefusedIfDataIsTooOldAndNoLeaderIsKnown) {
  Servers servers(3);
  const RequestId id = ask(
      servers[3], {.of = "a", .consistency = Consistency::kStale, .max_staleness = Duration(1s)});
  EXPECT_FALSE(servers[3].answered(id));
  servers[3].wait(kDefaults.leader_wait);
  EXPECT_TRUE(servers[3].refused(id, Refusal::kNoLeader));
}

// --- At least a given revision ------------------------------------------------------------------

TEST(ReplicaReads, StaleWaitForMinRevision) {
  Servers servers = with_leader();
  servers.heartbeat(1);
  servers.heartbeat(1);
  servers.cut_off(3);
  servers[1].write("a", "1");
  servers.settle();
  servers.reconnect(3);
  Read read{.of = "a", .consistency = Consistency::kStale};
  const RequestId old = ask(servers[3], read);
  ASSERT_TRUE(servers[3].answer<ReadDone>(old));
  EXPECT_FALSE(servers[3].answer<ReadDone>(old)->item);
  read.min_revision = kv::Revision(2);
  const RequestId id = ask(servers[3], read);
  EXPECT_FALSE(servers[3].answered(id));
  for (int beat = 0; beat < 3; ++beat) servers.heartbeat(1);
  const auto* found = servers[3].answer<ReadDone>(id);
  ASSERT_TRUE(found && found->item);
  EXPECT_EQ(found->revision, kv::Revision(2));
}

TEST(ReplicaReads, OfFutureRevisionReportCurrentRevision) {
  Servers servers = with_leader();
  for (const Consistency consistency :
       {Consistency::kLinearizable, Consistency::kLease, Consistency::kStale}) {
    const RequestId id =
        ask(servers[2], {.of = "a", .consistency = consistency, .min_revision = kv::Revision(100)});
    servers.settle();
    const auto* future = servers[2].answer<RevisionInFuture>(id);
    ASSERT_TRUE(future);
    EXPECT_EQ(future->revision, kv::Revision(1));
  }
}

}  // namespace
}  // namespace anchor::client_reads_test
