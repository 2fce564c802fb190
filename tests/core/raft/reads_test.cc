#include <gtest/gtest.h>

#include <optional>
#include <vector>

#include "tests/core/raft/raft_cluster.h"

// Linearizable reads by ReadIndex: dissertation 6.4.
namespace anchor::raft::reads_test {
namespace {

AppendAccepted accepted(std::uint64_t match, Round round) {
  return {.match_index = Index(match), .round = round};
}

// Returns the leader's newest round, and drops the messages that it has sent.
Round last_round(Server& server) {
  server.take<AppendEntries>();
  return server.raft().leading()->round;
}

// Returns the servers that were sent AppendEntries since the last call.
std::vector<int> asked(Server& server) {
  std::vector<int> numbers;
  for (int number = 2; number <= 5; ++number) {
    if (!server.take<AppendEntries>(number).empty()) numbers.push_back(number);
  }
  return numbers;
}

// Lets these followers answer a heartbeat in this order, one in each millisecond.
void answer_heartbeat(Server& server, const std::vector<int>& followers) {
  server.wait(Options{}.heartbeat_interval);
  const Round round = last_round(server);
  for (const int follower : followers) {
    server.wait(1ms);
    server.hear(follower, Term(1), accepted(1, round));
  }
}

// Returns a follower of server 2 in term 1. Of the three entries in its log, the first two are
// known to match the leader's.
Server make_follower() {
  Server server(Start{.log_terms = {1, 1, 1}});
  server.hear(2, Term(1),
              AppendEntries{
                  .previous = {}, .commit_index = {}, .round = {}, .entries = entries_of({1, 1})});
  server.complete_writes();
  server.take_sent();
  return server;
}

// --- At the leader -----------------------------------------------------------------------------

TEST(Read, IsConfirmedByRoundThatQuorumAnswers) {
  Server server(Start{});
  make_established_leader(server);
  server.ask_to_read(1);
  EXPECT_EQ(server.confirmed_read(1), std::nullopt);
  server.hear(2, Term(1), accepted(1, last_round(server)));
  EXPECT_EQ(server.confirmed_read(1), Index(1));
}

TEST(Read, WaitsUntilEntryOfLeadersTermIsCommitted) {
  Server server(Start{.log_terms = {1, 1}});
  make_leader(server);
  server.take_sent();
  server.ask_to_read(1);
  EXPECT_TRUE(server.take<AppendEntries>(2).empty());
  server.complete_write();
  server.hear(2, Term(2), accepted(3, Round(0)));
  EXPECT_EQ(server.confirmed_read(1), std::nullopt);
  server.hear(2, Term(2), accepted(3, last_round(server)));
  EXPECT_EQ(server.confirmed_read(1), Index(3));
}

TEST(Read, IsNotConfirmedByAnswerToEarlierRound) {
  Server server(Start{});
  make_established_leader(server);
  server.wait(Options{}.heartbeat_interval);
  const Round earlier = last_round(server);
  server.ask_to_read(1);
  ASSERT_GT(last_round(server), earlier);
  server.hear(2, Term(1), accepted(1, earlier));
  EXPECT_EQ(server.confirmed_read(1), std::nullopt);
}

TEST(Read, IsNotConfirmedByMinority) {
  Server server(Start{.configuration = configuration_of(5)});
  make_established_leader(server);
  server.ask_to_read(1);
  const Round round = last_round(server);
  server.hear(2, Term(1), accepted(1, round));
  server.hear(2, Term(1), accepted(1, round));
  EXPECT_EQ(server.confirmed_read(1), std::nullopt);
  server.hear(3, Term(1), accepted(1, round));
  EXPECT_EQ(server.confirmed_read(1), Index(1));
}

TEST(Read, IsNotConfirmedByLearners) {
  Configuration configuration = configuration_of(3);
  configuration.voters = {id_of(1), id_of(2)};
  configuration.learners = {id_of(3)};
  Server server(Start{.configuration = configuration});
  make_established_leader(server);
  server.ask_to_read(1);
  server.wait(Options{}.heartbeat_interval);
  server.hear(3, Term(1), accepted(1, last_round(server)));
  EXPECT_EQ(server.confirmed_read(1), std::nullopt);
}

TEST(Read, IsNotConfirmedByAnswerToRoundThatWasNotSent) {
  Server server(Start{});
  make_established_leader(server);
  server.ask_to_read(1);
  server.hear(2, Term(1), accepted(1, Round(99)));
  EXPECT_EQ(server.confirmed_read(1), std::nullopt);
}

TEST(Read, IsConfirmedByRejectionOfEntries) {
  // The follower lacks entries, but it accepts the leader. A read needs no more than that.
  Server server(Start{});
  make_established_leader(server);
  server.ask_to_read(1);
  const Round round = last_round(server);
  server.hear(2, Term(1), AppendRejected{.previous_index = Index(1), .hint = {}, .round = round});
  EXPECT_EQ(server.confirmed_read(1), Index(1));
}

TEST(Read, OneRoundConfirmsAllReadsBeforeIt) {
  Server server(Start{.configuration = configuration_of(5)});
  make_established_leader(server);
  server.step([&](Raft& raft) {
    raft.request_read_index(1, false);
    raft.receive(server.message(2, Term(1), ReadIndexRequest{.context = 7}));
    raft.receive(server.message(3, Term(1), ReadIndexRequest{.context = 8}));
  });
  const auto requests = server.take<AppendEntries>(2);
  ASSERT_EQ(requests.size(), 1U);
  for (const int follower : {2, 3})
    server.hear(follower, Term(1), accepted(1, requests.front().round));
  EXPECT_EQ(server.confirmed_read(1), Index(1));
  EXPECT_EQ(server.take<ReadIndexReply>(2).at(0).context, 7U);
  EXPECT_EQ(server.take<ReadIndexReply>(3).at(0).context, 8U);
}

// A follower repeats its request until it gets an answer, and one answer is enough. So the number
// of waiting requests does not grow.
TEST(Read, OnlyNewestRequestOfFollowerIsAnswered) {
  Server server(Start{});
  make_leader(server);
  for (const std::uint64_t context : {5U, 7U, 6U}) {
    server.hear(3, Term(1), ReadIndexRequest{.context = context});
  }
  EXPECT_EQ(std::get<Leader>(server.raft().role()).reads.waiting.size(), 1U);
  server.complete_writes();
  server.hear(2, Term(1), accepted(1, Round(1)));
  server.hear(2, Term(1), accepted(1, last_round(server)));
  const auto replies = server.take<ReadIndexReply>(3);
  ASSERT_EQ(replies.size(), 1U);
  EXPECT_EQ(replies[0].context, 7U);
}

TEST(Read, WaitsForNextRoundIfItArrivesDuringRound) {
  Server server(Start{});
  make_established_leader(server);
  server.ask_to_read(1);
  const Round first = last_round(server);
  server.ask_to_read(2);
  EXPECT_TRUE(server.take<AppendEntries>(2).empty());
  server.hear(2, Term(1), accepted(1, first));
  EXPECT_EQ(server.confirmed_read(1), Index(1));
  EXPECT_EQ(server.confirmed_read(2), std::nullopt);
  const Round second = last_round(server);
  EXPECT_GT(second, first);
  server.hear(2, Term(1), accepted(1, second));
  EXPECT_EQ(server.confirmed_read(2), Index(1));
}

TEST(Read, UsesCommitIndexFromStartOfItsRound) {
  Server server(Start{});
  make_established_leader(server);
  server.ask_to_read(1);
  const Round round = last_round(server);
  ASSERT_TRUE(server.propose());
  server.complete_write();
  server.hear(3, Term(1), accepted(2, Round(0)));
  ASSERT_EQ(server.commit_index(), 2U);
  server.hear(2, Term(1), accepted(1, round));
  EXPECT_EQ(server.confirmed_read(1), Index(1));
}

TEST(Read, IsConfirmedByNextHeartbeatIfItsRoundIsLost) {
  Server server(Start{});
  make_established_leader(server);
  server.ask_to_read(1);
  server.take_sent();
  server.wait(Options{}.heartbeat_interval);
  server.hear(2, Term(1), accepted(1, last_round(server)));
  EXPECT_EQ(server.confirmed_read(1), Index(1));
}

TEST(Read, IsConfirmedImmediatelyBySoleVoter) {
  Server server(Start{.configuration = configuration_of(1)});
  server.complete_writes();
  ASSERT_TRUE(server.leads());
  server.ask_to_read(1);
  EXPECT_EQ(server.confirmed_read(1), Index(1));
}

TEST(Read, IsNeverConfirmedByDeposedLeader) {
  Server server(Start{});
  make_established_leader(server);
  server.ask_to_read(1);
  const Round round = last_round(server);
  server.hear(3, Term(2), AppendRejected{});
  server.hear(2, Term(1), accepted(1, round));
  EXPECT_EQ(server.confirmed_read(1), std::nullopt);
}

TEST(Read, IsNeverConfirmedByPartitionedLeader) {
  Cluster cluster(3);
  cluster.elect(1);
  cluster.cut_off(1);
  cluster.elect(2);
  ASSERT_TRUE(cluster[1].leads());
  cluster[1].ask_to_read(1);
  cluster.settle();
  EXPECT_EQ(cluster[1].confirmed_read(1), std::nullopt);
}

// --- Whom the leader asks ---------------------------------------------------------------------

TEST(ReadRound, GoesOnlyToTheFastestQuorum) {
  Server server(Start{.configuration = configuration_of(5)});
  make_established_leader(server);
  answer_heartbeat(server, {5, 3, 2, 4});
  server.ask_to_read(1);
  EXPECT_EQ(asked(server), (std::vector{3, 5}));
}

// Server 3 is the fastest, but makes a majority only of the outgoing voters.
TEST(ReadRound, GoesToBothMajoritiesOfJointConfiguration) {
  Server server(Start{});
  make_established_leader(server);
  answer_heartbeat(server, {3, 2});
  ASSERT_TRUE(server.change(RemoveServer{id_of(3)}));
  ASSERT_TRUE(server.raft().configuration().joint());
  server.take_sent();
  server.ask_to_read(1);
  EXPECT_EQ(asked(server), std::vector{2});
}

TEST(ReadRound, GoesToAllWhenTheChosenFollowerIsLateAndThenAvoidsIt) {
  Server server(Start{});
  make_established_leader(server);
  answer_heartbeat(server, {2, 3});
  server.ask_to_read(1);
  ASSERT_EQ(asked(server), std::vector{2});
  const Instant began = server.now();
  server.wait_for_deadline();
  EXPECT_LT(server.now() - began, 5ms);
  ASSERT_EQ(asked(server), (std::vector{2, 3}));
  server.hear(3, Term(1), accepted(1, last_round(server)));
  EXPECT_EQ(server.confirmed_read(1), Index(1));
  server.ask_to_read(2);
  EXPECT_EQ(asked(server), std::vector{3});
}

TEST(ReadRound, ThatIsTheHeartbeatGoesToAll) {
  Server server(Start{});
  make_established_leader(server);
  answer_heartbeat(server, {2, 3});
  server.wait(server.raft().leading()->heartbeat_due - 1ms - server.now());
  server.ask_to_read(1);
  server.ask_to_read(2);
  ASSERT_EQ(asked(server), std::vector{2});
  server.wait(1ms);
  EXPECT_EQ(asked(server), (std::vector{2, 3}));
}

// Its answer would look like that of a slow link, since round trips count from a round's start.
TEST(ReadRound, DoesNotReachOtherFollowersWithLaterEntries) {
  Server server(Start{});
  make_established_leader(server);
  answer_heartbeat(server, {2, 3});
  const Round heartbeat = last_round(server);
  server.ask_to_read(1);
  ASSERT_TRUE(server.propose());
  EXPECT_EQ(server.take<AppendEntries>(3).at(0).round, heartbeat);
}

// --- At a follower -----------------------------------------------------------------------------

TEST(FollowerRead, AsksTheLeader) {
  Server server = make_follower();
  server.ask_to_read(7);
  EXPECT_EQ(server.take<ReadIndexRequest>(2), std::vector{ReadIndexRequest{7}});
}

TEST(FollowerRead, NeedsNoRoundIfFollowerAndLeaderAreQuorum) {
  Server server(Start{});
  make_established_leader(server);
  server.hear(3, Term(1), ReadIndexRequest{7}, Boot(4));
  EXPECT_EQ(server.take<ReadIndexReply>(3), (std::vector{ReadIndexReply{
                                                .context = 7,
                                                .requester_boot = Boot(4),
                                                .read_index = Index(1),
                                            }}));
  EXPECT_TRUE(server.take_sent().empty());
}

TEST(FollowerRead, NeedsRoundIfTheyAreNoQuorum) {
  Configuration with_learner = configuration_of(4);
  with_learner.voters.pop_back();
  with_learner.learners = {id_of(4)};
  for (const Configuration& configuration : {configuration_of(5), with_learner}) {
    Server server(Start{.configuration = configuration});
    make_established_leader(server);
    server.hear(4, Term(1), ReadIndexRequest{7});
    EXPECT_TRUE(server.take<ReadIndexReply>(4).empty());
    const Round round = last_round(server);
    for (const int follower : {2, 3}) server.hear(follower, Term(1), accepted(1, round));
    EXPECT_EQ(server.take<ReadIndexReply>(4).size(), 1U);
  }
}

TEST(FollowerRead, NeedsRoundIfTheyAreOnlyOneMajorityOfJointConfiguration) {
  Server server(Start{});
  make_established_leader(server);
  ASSERT_TRUE(server.change(RemoveServer{id_of(3)}));
  server.hear(3, Term(1), ReadIndexRequest{7});
  EXPECT_TRUE(server.take<ReadIndexReply>(3).empty());
  server.hear(2, Term(1), accepted(1, last_round(server)));
  EXPECT_EQ(server.take<ReadIndexReply>(3).size(), 1U);
}

TEST(FollowerRead, WaitsUntilEntryOfLeadersTermIsCommitted) {
  Server server(Start{.log_terms = {1, 1}});
  make_leader(server);
  server.complete_writes();
  server.hear(3, Term(2), ReadIndexRequest{7});
  EXPECT_TRUE(server.take<ReadIndexReply>(3).empty());
  server.hear(2, Term(2), accepted(3, Round(0)));
  EXPECT_EQ(server.take<ReadIndexReply>(3).at(0).read_index, Index(3));
}

// The request may have been on its way since before another leader was elected.
TEST(FollowerRead, ConfirmsNothingElse) {
  Server server(Start{});
  make_established_leader(server);
  answer_heartbeat(server, {2, 3});
  const Progress before = server.progress(3);
  server.wait(1ms);
  server.ask_to_read(1);
  server.hear(3, Term(1), ReadIndexRequest{7});
  EXPECT_EQ(server.confirmed_read(1), std::nullopt);
  EXPECT_EQ(server.progress(3).last_heard, before.last_heard);
  EXPECT_EQ(server.progress(3).rounds.led_at, before.rounds.led_at);
  EXPECT_EQ(server.progress(3).rounds.promised_until, before.rounds.promised_until);
}

TEST(FollowerRead, IsConfirmedByTheLeadersAnswer) {
  Server server = make_follower();
  server.ask_to_read(7);
  server.hear(2, Term(1), ReadIndexReply{7, server.boot_count(), Index(2)});
  EXPECT_EQ(server.confirmed_read(7), Index(2));
}

TEST(FollowerRead, AnswerCommitsVerifiedEntries) {
  Server server = make_follower();
  ASSERT_EQ(server.commit_index(), 0U);
  server.hear(2, Term(1), ReadIndexReply{7, server.boot_count(), Index(5)});
  EXPECT_EQ(server.commit_index(), 2U);
}

TEST(FollowerRead, IsNotConfirmedByAnswerToEarlierBoot) {
  // Contexts start from 1 in each boot, so this is the answer to another request.
  Server server = make_follower();
  server.restart();
  server.hear(2, Term(1), ReadIndexReply{7, Boot(1), Index(2)});
  EXPECT_EQ(server.confirmed_read(7), std::nullopt);
}

TEST(FollowerRead, IsNotConfirmedByLeaderOfEarlierTerm) {
  Server server = make_follower();
  server.hear(3, Term(2),
              AppendEntries{.previous = {}, .commit_index = {}, .round = {}, .entries = {}});
  server.ask_to_read(7);
  server.hear(2, Term(1), ReadIndexReply{7, server.boot_count(), Index(2)});
  EXPECT_EQ(server.confirmed_read(7), std::nullopt);
}

TEST(FollowerRead, SeesEverythingCommittedBeforeItStarted) {
  Cluster cluster(3);
  cluster.elect(1);
  ASSERT_TRUE(cluster[1].propose("a"));
  cluster.settle();
  const std::uint64_t committed = cluster[1].commit_index();
  cluster[3].ask_to_read(1);
  cluster.settle();
  EXPECT_EQ(cluster[3].confirmed_read(1), Index(committed));
  EXPECT_EQ(cluster[3].commit_index(), committed);
}

}  // namespace
}  // namespace anchor::raft::reads_test
