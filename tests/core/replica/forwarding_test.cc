#include "core/replica/requests/forwarding.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <cstdint>
#include <set>
#include <vector>

#include "core/replica/replica.h"
#include "tests/core/raft/raft_cluster.h"
#include "tests/core/replica/replicas.h"

namespace anchor::forwards_test {
namespace {

using raft::Boot;
using raft::peer_of;
using raft::Term;

constexpr std::uint64_t kMostGaps = TakenSequences::kMostGaps;
// Locks have a limit of their own, and both limits have a reserve.
static_assert(kMostGaps > 3 * ReplicaOptions{}.waiting_requests);

TEST(TakenSequences, TakesEachSequenceOnceInAnyOrder) {
  TakenSequences taken;
  for (const std::uint64_t sequence : {5U, 3U, 9U, 1U}) EXPECT_TRUE(taken.take(sequence));
  for (const std::uint64_t sequence : {1U, 3U, 5U, 9U}) EXPECT_FALSE(taken.take(sequence));
  EXPECT_TRUE(taken.take(4));
}

TEST(TakenSequences, TakesSequenceThatVeryManyHaveOvertaken) {
  TakenSequences taken;
  for (std::uint64_t later = 2; later < 10 * kMostGaps; ++later) ASSERT_TRUE(taken.take(later));
  EXPECT_TRUE(taken.take(1));
  EXPECT_FALSE(taken.take(1));
}

TEST(TakenSequences, ClosesOldestGapBeyondLimit) {
  TakenSequences taken;
  for (std::uint64_t gaps = 1; gaps <= kMostGaps + 1; ++gaps) ASSERT_TRUE(taken.take(2 * gaps));
  EXPECT_FALSE(taken.take(1));  // never taken, but no longer known to be missing
  EXPECT_FALSE(taken.take(2));
  EXPECT_TRUE(taken.take(3));
}

TEST(TakenSequences, ClosesOldestGapIfSplitExceedsLimit) {
  TakenSequences taken;
  for (std::uint64_t gaps = 1; gaps <= kMostGaps; ++gaps) ASSERT_TRUE(taken.take(4 * gaps));
  ASSERT_TRUE(taken.take(10));
  EXPECT_FALSE(taken.take(3));
  EXPECT_TRUE(taken.take(5));
}

TEST(TakenSequences, HandlesExtremeSequences) {
  TakenSequences taken;
  EXPECT_FALSE(taken.take(0));
  EXPECT_TRUE(taken.take(UINT64_MAX - 1));
  EXPECT_TRUE(taken.take(UINT64_MAX));
  EXPECT_FALSE(taken.take(UINT64_MAX));
  EXPECT_FALSE(taken.take(UINT64_MAX - 1));
  EXPECT_TRUE(taken.take(UINT64_MAX - 2));
}

RC_GTEST_PROP(TakenSequencesProperty, BehavesLikeSet, ()) {
  TakenSequences taken;
  std::set<std::uint64_t> model;
  // Clusters of neighbouring numbers, which lie far apart.
  for (const std::uint8_t choice : *rc::gen::arbitrary<std::vector<std::uint8_t>>()) {
    const std::uint64_t sequence = 1 + choice % 16 + std::uint64_t{choice / 16U % 3} * 1'000'000;
    RC_ASSERT(taken.take(sequence) == model.insert(sequence).second);
  }
}

TEST(TakenForwards, DistinguishesServersAndTheirBoots) {
  TakenForwards forwards;
  forwards.begin(Term(1));
  EXPECT_TRUE(forwards.take(peer_of(1), Boot(1), 7));
  EXPECT_FALSE(forwards.take(peer_of(1), Boot(1), 7));
  EXPECT_TRUE(forwards.take(peer_of(2), Boot(1), 7));
  EXPECT_TRUE(forwards.take(peer_of(1), Boot(2), 7));
  EXPECT_TRUE(forwards.take({raft::id_of(1), raft::Incarnation(5)}, Boot(1), 7));
}

// The record of the older boot is gone, so its forwards may have been taken already.
TEST(TakenForwards, RefusesForwardsOfOlderBoot) {
  TakenForwards forwards;
  forwards.begin(Term(1));
  ASSERT_TRUE(forwards.take(peer_of(1), Boot(2), 7));
  EXPECT_FALSE(forwards.take(peer_of(1), Boot(1), 8));
  EXPECT_TRUE(forwards.take(peer_of(1), Boot(2), 8));
}

TEST(TakenForwards, KnowsServersWhoseForwardsItTookInTerm) {
  TakenForwards forwards;
  forwards.begin(Term(1));
  EXPECT_FALSE(forwards.knows(peer_of(1)));
  ASSERT_TRUE(forwards.take(peer_of(1), Boot(1), 7));
  EXPECT_TRUE(forwards.knows(peer_of(1)));
  EXPECT_FALSE(forwards.knows(peer_of(2)));
}

TEST(TakenForwards, ForgetsForwardsOfEarlierTerm) {
  TakenForwards forwards;
  forwards.begin(Term(1));
  ASSERT_TRUE(forwards.take(peer_of(1), Boot(1), 7));
  forwards.begin(Term(2));
  EXPECT_EQ(forwards.term(), Term(2));
  EXPECT_TRUE(forwards.take(peer_of(1), Boot(1), 7));
}

}  // namespace
}  // namespace anchor::forwards_test

namespace anchor::replica_forwards_test {
namespace {

constexpr Replica::Options kDefaults{};

raft::ForwardRequest forward_to(const Server& leader, std::uint64_t sequence) {
  return {.sequence = sequence,
          .leader_boot = raft::Boot(1),
          .leader_term = leader.term(),
          .proposal = raft::Command{kv::encode_command(kv::Put{"a", {}, kv::Always{}})}};
}

TEST(ReplicaForwards, WaitUntilLeaderIsReachable) {
  Servers servers = with_leader();
  servers[2].step({PeerUnreachable{id_of(1)}});
  const RequestId id = servers[2].write("a");
  servers[2].wait(1ms);
  EXPECT_TRUE(servers[2].sent<raft::ForwardRequest>().empty());
  servers.heartbeat(1);
  EXPECT_TRUE(servers[2].answer<WriteApplied>(id));
}

TEST(ReplicaForwards, AreSentToNextLeaderIfLeaderFailed) {
  Servers servers = with_leader();
  servers.cut_off(1);
  const RequestId lost = servers[2].write("a");
  servers.settle();
  servers[2].step({PeerUnreachable{id_of(1)}});
  const RequestId waits = servers[2].write("b");
  servers.elect(3);
  servers.settle();
  EXPECT_TRUE(servers[2].answer<WriteApplied>(waits));
  // The first write is never answered, so its outcome is soon reported as unknown.
  servers[2].wait(raft::Options{}.heartbeat_interval);
  EXPECT_TRUE(servers[2].answer<OutcomeUnknown>(lost));
}

TEST(ReplicaForwards, AreRefusedIfLeaderStaysUnreachable) {
  Servers servers = with_leader();
  servers.cut_off(1);
  servers[2].step({PeerUnreachable{id_of(1)}});
  const RequestId id = servers[2].write("a");
  servers[2].wait(2s);
  EXPECT_TRUE(servers[2].refused(id, Refusal::kNoLeader));
}

// Runs all servers for this time, but loses all messages from n2 to the leader n1.
void deafen_leader_to_follower(Servers& servers, Duration duration) {
  constexpr Duration kBeat = raft::Options{}.heartbeat_interval;
  for (Duration passed{}; passed < duration; passed += kBeat) {
    for (int number = 1; number <= 3; ++number) servers[number].wait(kBeat);
    for (bool moved = true; moved;) {
      moved = false;
      for (int number = 1; number <= 3; ++number) {
        servers[number].complete_writes();
        for (raft::Message& message : servers[number].take_sent()) {
          if (number == 2 && message.to.id == id_of(1)) continue;
          moved = servers.carry(std::move(message)) || moved;
        }
      }
    }
  }
}

TEST(ReplicaForwards, AreNotSentToLeaderThatDoesNotAnswer) {
  Servers servers = with_leader();
  const RequestId lost = servers[2].write("a");
  deafen_leader_to_follower(servers, 700ms);
  ASSERT_EQ(servers[2].replica().raft().leader()->peer.id, id_of(1));
  const RequestId waits = servers[2].write("b");
  EXPECT_TRUE(servers[2].sent<raft::ForwardRequest>().empty());
  EXPECT_EQ(servers[2].replica().raft().role().index(), 0U) << "n2 is still a follower";
  // The outcome of the first write is unknown. This is reported soon, not only at the deadline.
  deafen_leader_to_follower(servers, kDefaults.leader_wait);
  EXPECT_TRUE(servers[2].answer<OutcomeUnknown>(lost));
  EXPECT_TRUE(servers[2].refused(waits, Refusal::kNoLeader));
  servers.heartbeat(1);
  servers.heartbeat(1);
  const RequestId again = servers[2].write("c");
  servers.settle();
  EXPECT_TRUE(servers[2].answer<WriteApplied>(again));
}

TEST(ReplicaForwards, AreAppliedOnceIfRepeated) {
  Servers servers = with_leader();
  for (int i = 0; i < 3; ++i) servers[1].hear(2, forward_to(servers[1], 1));
  servers.settle();
  servers[1].hear(2, forward_to(servers[1], 1));
  servers.settle();
  EXPECT_EQ(version_of(servers[1], "a"), 1u);
}

TEST(ReplicaForwards, OfRestartedSenderAreNewRequests) {
  Servers servers = with_leader();
  servers[1].hear(2, forward_to(servers[1], 1));
  servers[1].hear({.from = {id_of(2), raft::Incarnation(0)},
                   .from_boot = raft::Boot(2),
                   .to = {id_of(1), raft::Incarnation(0)},
                   .term = servers[1].term(),
                   .body = forward_to(servers[1], 1)});
  servers.settle();
  EXPECT_EQ(version_of(servers[1], "a"), 2u);
}

raft::Message from_stranger(const Server& leader, raft::Index admitted_at) {
  return {.from = {id_of(9), raft::Incarnation(admitted_at.value())},
          .from_boot = raft::Boot(1),
          .to = {id_of(1), raft::Incarnation(0)},
          .term = leader.term(),
          .body = forward_to(leader, 1)};
}

TEST(ReplicaForwards, OfUnknownServersAreRefused) {
  Servers servers = with_leader();
  servers[1].hear(from_stranger(servers[1], servers[1].replica().raft().log().last().index));
  const auto replies = servers[1].sent<raft::ForwardReply>();
  ASSERT_EQ(replies.size(), 1u);
  EXPECT_EQ(replies[0].outcome, raft::ForwardOutcome::kNotApplied);
  servers.settle();
  EXPECT_EQ(version_of(servers[1], "a"), 0u);
}

// A copy of an applied request arrives after its sender was removed.
TEST(ReplicaForwards, OfRemovedMembersAreAppliedOnce) {
  Servers servers = with_leader();
  servers[1].hear(3, forward_to(servers[1], 1));
  servers.settle();
  servers[1].administer(raft::RemoveServer{.id = id_of(3)});
  servers.settle();
  ASSERT_FALSE(servers[1].replica().raft().configuration().find(id_of(3)));
  servers[1].take_sent();
  servers[1].hear(3, forward_to(servers[1], 1));
  EXPECT_TRUE(servers[1].sent<raft::ForwardReply>().empty());
  EXPECT_EQ(version_of(servers[1], "a"), 1u);
}

// A refusal could be wrong: if this leader admits the server next, it would accept a copy of the
// request.
TEST(ReplicaForwards, OfServersNotYetAdmittedAreDropped) {
  Servers servers = with_leader();
  const raft::Index next = servers[1].replica().raft().log().last().index.next();
  servers[1].hear(from_stranger(servers[1], next));
  EXPECT_TRUE(servers[1].sent<raft::ForwardReply>().empty());
  EXPECT_FALSE(servers[1].disk_busy());
}

// An earlier process of the leader may have accepted the request.
TEST(ReplicaForwards, ForAnotherBootOfLeaderAreDropped) {
  Servers servers = with_leader();
  raft::ForwardRequest request = forward_to(servers[1], 1);
  request.leader_boot = raft::Boot(2);
  servers[1].hear(2, request);
  EXPECT_TRUE(servers[1].take_sent().empty());
  EXPECT_FALSE(servers[1].disk_busy());
}

TEST(ReplicaForwards, ForAnotherTermOfLeaderAreDropped) {
  Servers servers = with_leader();
  for (const raft::Term term : {servers[1].term().previous(), servers[1].term().next()}) {
    raft::ForwardRequest request = forward_to(servers[1], 1);
    request.leader_term = term;
    servers[1].hear(2, request);
    EXPECT_TRUE(servers[1].take_sent().empty());
    EXPECT_FALSE(servers[1].disk_busy());
  }
}

// n1 knows which requests it accepted in its term, and accepts no others.
TEST(ReplicaForwards, AreRefusedByDeposedLeaderAndSentToNext) {
  Servers servers = with_leader();
  servers[3].write("a");
  servers.settle();
  const RequestId late = servers[3].write("b");
  std::vector<raft::Message> forwarded = servers[3].take_sent();
  ASSERT_EQ(forwarded.size(), 1u);
  servers.cut_off(1);
  servers.elect(2);
  servers.reconnect(1);
  servers.heartbeat(2);
  ASSERT_FALSE(servers[1].leads());
  EXPECT_FALSE(servers[3].answered(late));
  servers.carry(std::move(forwarded[0]));
  servers.settle();
  EXPECT_TRUE(servers[3].answer<WriteApplied>(late));
  EXPECT_EQ(version_of(servers[2], "b"), 1u);
}

// The write is in the log of the deposed leader, and may still be committed.
TEST(ReplicaForwards, AreNotRefusedByDeposedLeaderThatAcceptedThem) {
  Servers servers = with_leader();
  const RequestId id = servers[3].write("a", "1", 60s);
  std::vector<raft::Message> forwarded = servers[3].take_sent();
  ASSERT_EQ(forwarded.size(), 1u);
  servers.carry(forwarded[0]);
  servers.cut_off(1);
  servers[1].wait(kDefaults.raft.election_timeout);
  ASSERT_FALSE(servers[1].leads());
  servers[1].take_sent();
  servers.reconnect(1);
  servers.carry(forwarded[0]);
  EXPECT_TRUE(servers[1].sent<raft::ForwardReply>().empty());
  EXPECT_FALSE(servers[3].answered(id));
}

raft::ForwardReply reply_with(raft::ForwardOutcome outcome) {
  return {.requester_boot = raft::Boot(1), .sequence = 1, .outcome = outcome};
}

TEST(ReplicaForwards, RepliesToAnotherBootAreIgnored) {
  Servers servers = with_leader();
  const RequestId id = servers[2].write("a");
  raft::ForwardReply reply = reply_with(raft::ForwardOutcome::kUnknown);
  reply.requester_boot = raft::Boot(2);
  servers[2].hear(1, reply);
  EXPECT_FALSE(servers[2].answered(id));
}

TEST(ReplicaForwards, SecondReplyIsIgnored) {
  Servers servers = with_leader();
  const RequestId id = servers[2].write("a");
  servers[2].hear(1, reply_with(raft::ForwardOutcome::kOverloaded));
  servers[2].hear(1, reply_with(raft::ForwardOutcome::kUnknown));
  EXPECT_TRUE(servers[2].refused(id, Refusal::kOverloaded));
}

TEST(ReplicaForwards, UnknownOutcomeIsReported) {
  Servers servers = with_leader();
  const RequestId id = servers[2].write("a");
  servers[2].hear(1, reply_with(raft::ForwardOutcome::kUnknown));
  EXPECT_TRUE(servers[2].answer<OutcomeUnknown>(id));
}

TEST(ReplicaForwards, InvalidResultIsUnknownOutcome) {
  Servers servers = with_leader();
  const RequestId id = servers[2].write("a");
  servers[2].hear(1, reply_with(raft::ForwardOutcome::kApplied));
  EXPECT_TRUE(servers[2].answer<OutcomeUnknown>(id));
}

TEST(ReplicaForwards, ResultOfWrongKindIsUnknownOutcome) {
  Servers servers = with_leader();
  const RequestId write = servers[2].write("a");
  raft::ForwardReply reply = reply_with(raft::ForwardOutcome::kApplied);
  reply.result = raft::AdminAnswer(raft::LeadershipTransferred{id_of(3)});
  servers[2].hear(1, reply);
  EXPECT_TRUE(servers[2].answer<OutcomeUnknown>(write));

  const RequestId transfer = servers[2].administer(raft::TransferLeadership{id_of(3)});
  reply.sequence = 2;
  reply.result = kv::encode_result(kv::PutDone{kv::Revision(2), {}});
  servers[2].hear(1, reply);
  EXPECT_TRUE(servers[2].answer<OutcomeUnknown>(transfer));
}

TEST(ReplicaForwards, RepliesOfOthersThanLeaderAreIgnored) {
  Servers servers = with_leader();
  const RequestId id = servers[2].write("a");
  servers[2].hear(3, reply_with(raft::ForwardOutcome::kUnknown));
  EXPECT_FALSE(servers[2].answered(id));
  servers[2].hear(1, reply_with(raft::ForwardOutcome::kUnknown));
  EXPECT_TRUE(servers[2].answered(id));
}

// The entry would not fit into a message to a follower.
TEST(ReplicaForwards, AreDroppedIfTooLarge) {
  Servers servers = with_leader();
  raft::ForwardRequest request = forward_to(servers[1], 1);
  const raft::Index last = servers[1].replica().raft().log().last().index;
  request.proposal = raft::Command{Bytes::copy_of(std::string(raft::kCommandBytesMost + 1, 'x'))};
  servers[1].hear(2, request);
  EXPECT_EQ(servers[1].replica().raft().log().last().index, last);
}

// Messages of the next term wait until that term is on disk, but this refusal can still be sent in
// the old term.
TEST(ReplicaForwards, AreRefusedBeforeLeaderStepsDownForTransfer) {
  Servers servers = with_leader();
  servers[1].administer(raft::TransferLeadership{id_of(3)});
  servers[1].hear(2, forward_to(servers[1], 1));
  servers[1].take_sent();
  const raft::Term campaign = servers[1].term().next();
  const raft::LogPosition last = servers[1].replica().raft().log().last();
  servers[1].step({PeerMessage{
      {.from = {id_of(3), raft::Incarnation(0)},
       .from_boot = raft::Boot(1),
       .to = {id_of(1), raft::Incarnation(0)},
       .term = campaign,
       .body = raft::RequestVote{.campaign_term = campaign, .transfer = true, .last = last}}}});
  ASSERT_TRUE(servers[1].disk_busy());
  const auto replies = servers[1].sent<raft::ForwardReply>();
  ASSERT_EQ(replies.size(), 1u);
  EXPECT_EQ(replies[0].outcome, raft::ForwardOutcome::kNotApplied);
}

// A server that has answered that it no longer leads is not asked again in that term. Otherwise
// writes would go back and forth between the two servers as fast as the network carries them.
TEST(ReplicaForwards, WaitForNextLeaderAfterRefusal) {
  Servers servers = with_leader();
  const RequestId refused = servers[2].write("a");
  servers[2].take_sent();
  servers[2].hear(1, reply_with(raft::ForwardOutcome::kNotApplied));
  const RequestId late = servers[2].write("b");
  EXPECT_FALSE(servers[2].answered(refused));
  EXPECT_TRUE(servers[2].sent<raft::ForwardRequest>().empty());
  servers.cut_off(1);
  servers.elect(3);
  EXPECT_TRUE(servers[2].answer<WriteApplied>(refused));
  EXPECT_TRUE(servers[2].answer<WriteApplied>(late));
  EXPECT_EQ(version_of(servers[3], "a"), 1u);
}

// The leader has accepted no request in its term, so it knows that it did not accept this one.
TEST(ReplicaForwards, AreRefusedByDeposedLeaderThatAcceptedNone) {
  Servers servers = with_leader();
  const raft::ForwardRequest request = forward_to(servers[1], 1);
  servers.cut_off(1);
  servers[1].wait(kDefaults.raft.election_timeout);
  ASSERT_FALSE(servers[1].leads());
  servers[1].take_sent();
  servers[1].hear(2, request);
  const auto replies = servers[1].sent<raft::ForwardReply>();
  ASSERT_EQ(replies.size(), 1u);
  EXPECT_EQ(replies[0].outcome, raft::ForwardOutcome::kNotApplied);
}

// The write was certainly not applied, so its outcome is not unknown.
TEST(ReplicaForwards, AreReportedAsNotAppliedIfNoLeaderFollows) {
  Servers servers = with_leader();
  const RequestId id = servers[2].write("a");
  servers.cut_off(1);
  servers[2].wait(2 * kDefaults.raft.election_timeout);
  ASSERT_FALSE(servers[2].replica().raft().leader());
  servers[2].hear(1, reply_with(raft::ForwardOutcome::kNotApplied));
  servers[2].wait(kDefaults.leader_wait);
  EXPECT_TRUE(servers[2].refused(id, Refusal::kNoLeader));
}

}  // namespace
}  // namespace anchor::replica_forwards_test
