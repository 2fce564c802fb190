#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/core/raft/raft_cluster.h"

// When entries are committed, and how followers learn of it: dissertation 3.5, 3.6.2 and 10.2.1.
namespace anchor::raft::commit_test {
namespace {

using Terms = std::vector<std::uint64_t>;

AppendAccepted accepted(std::uint64_t match) {
  return {.match_index = Index(match), .round = {}};
}

TEST(Commit, RequiresEntryToBeStoredOnMajority) {
  Server server(Start{.configuration = configuration_of(5)});
  make_leader(server);
  server.complete_write();
  server.hear(2, Term(1), accepted(1));
  EXPECT_EQ(server.commit_index(), 0U);
  server.hear(3, Term(1), accepted(1));
  EXPECT_EQ(server.commit_index(), 1U);
}

TEST(Commit, LeaderCountsItselfOnceItsWriteIsDurable) {
  Server server(Start{});
  make_leader(server);
  server.hear(2, Term(1), accepted(1));
  EXPECT_EQ(server.commit_index(), 0U);
  server.complete_write();
  EXPECT_EQ(server.commit_index(), 1U);
}

TEST(Commit, DoesNotWaitForLeadersDiskIfFollowersFormMajority) {
  Server server(Start{});
  make_leader(server);
  server.hear(2, Term(1), accepted(1));
  server.hear(3, Term(1), accepted(1));
  EXPECT_EQ(server.commit_index(), 1U);
  EXPECT_EQ(server.writes().size(), 1U);
}

TEST(Commit, SoleVoterCommitsDurableEntries) {
  Server server(Start{.configuration = configuration_of(1)});
  server.complete_writes();
  ASSERT_TRUE(server.propose());
  EXPECT_EQ(server.commit_index(), 1U);
  server.complete_write();
  EXPECT_EQ(server.commit_index(), 2U);
}

TEST(Commit, LearnersDoNotCount) {
  Configuration configuration = configuration_of(3);
  configuration.voters = {id_of(1), id_of(2)};
  configuration.learners = {id_of(3)};
  Server server(Start{.configuration = configuration});
  make_leader(server);
  server.complete_write();
  server.hear(3, Term(1), accepted(1));
  EXPECT_EQ(server.commit_index(), 0U);
  server.hear(2, Term(1), accepted(1));
  EXPECT_EQ(server.commit_index(), 1U);
}

TEST(Commit, RequiresBothMajoritiesOfJointConfiguration) {
  Configuration configuration = configuration_of(5);
  configuration.voters = {id_of(1), id_of(2), id_of(3)};
  configuration.outgoing_voters = {id_of(1), id_of(4), id_of(5)};
  Server server(Start{.configuration = configuration});
  make_leader(server);
  server.complete_write();
  server.hear(2, Term(1), accepted(1));
  server.hear(3, Term(1), accepted(1));
  EXPECT_EQ(server.commit_index(), 0U);
  server.hear(5, Term(1), accepted(1));
  EXPECT_EQ(server.commit_index(), 1U);
}

// Figure 3.7 of the dissertation: entry 2 of term 2 is stored on a majority, but a later leader may
// still overwrite it.
TEST(Commit, EntriesOfEarlierTermsAreNotCommittedByCountingReplicas) {
  Server server(Start{.configuration = configuration_of(5), .log_terms = {1, 2}, .term = Term(3)});
  make_leader(server);
  ASSERT_EQ(server.term(), Term(4));
  server.complete_writes();
  for (const int follower : {2, 3, 4, 5}) server.hear(follower, Term(4), accepted(2));
  EXPECT_EQ(server.commit_index(), 0U);
}

TEST(Commit, EntriesOfEarlierTermsAreCommittedWithEntryOfCurrentTerm) {
  Server server(Start{.configuration = configuration_of(5), .log_terms = {1, 2}, .term = Term(3)});
  make_leader(server);
  server.complete_writes();
  server.hear(2, Term(4), accepted(3));
  server.hear(3, Term(4), accepted(3));
  EXPECT_EQ(server.commit_index(), 3U);
}

TEST(Commit, FollowersLearnCommitIndexBeforeNextHeartbeat) {
  Server server(Start{});
  make_established_leader(server);
  EXPECT_LE(*server.raft().deadline(), server.now() + Options{}.heartbeat_interval / 10);
  server.wait_for_deadline();
  for (const int follower : {2, 3}) {
    const auto notices = server.take<AppendEntries>(follower);
    ASSERT_EQ(notices.size(), 1U);
    EXPECT_EQ(notices.front().commit_index, Index(1));
  }
}

TEST(Commit, NewEntryCarriesCommitIndexInsteadOfSeparateMessage) {
  Server server(Start{});
  make_established_leader(server);
  ASSERT_TRUE(server.propose());
  EXPECT_EQ(server.take<AppendEntries>(2).front().commit_index, Index(1));
  server.take_sent();
  server.wait(Options{}.heartbeat_interval / 10);
  EXPECT_TRUE(server.take_sent().empty());
}

// Lets server 2, whose clients wait for changes, acknowledge the log up to `match`.
void accept_and_await(Server& server, std::uint64_t match) {
  server.take_sent();
  server.hear(2, Term(1),
              AppendAccepted{.match_index = Index(match), .round = {}, .awaits_commits = true});
}

TEST(Commit, IsToldOnceAndImmediatelyToFollowerThatAwaitsIt) {
  Server server(Start{});
  make_established_leader(server);
  ASSERT_TRUE(server.propose());
  server.complete_writes();
  accept_and_await(server, 2);
  EXPECT_EQ(server.take<AppendEntries>(2).at(0).commit_index, Index(2));
  EXPECT_TRUE(server.take_sent().empty());
  accept_and_await(server, 2);
  server.wait(Options{}.heartbeat_interval / 10);
  EXPECT_TRUE(server.take<AppendEntries>(2).empty());
  EXPECT_EQ(server.take<AppendEntries>(3).size(), 1U);
}

TEST(Commit, IsToldByTheTimerWhileLaterEntriesAreUncommitted) {
  Server server(Start{});
  make_established_leader(server);
  ASSERT_TRUE(server.propose() && server.propose());
  server.complete_writes();
  accept_and_await(server, 2);
  EXPECT_TRUE(server.take_sent().empty());
  server.wait(Options{}.heartbeat_interval / 10);
  EXPECT_EQ(server.take<AppendEntries>(2).at(0).commit_index, Index(2));
}

TEST(Commit, AllServersCommitSameEntries) {
  Cluster cluster(5);
  cluster.elect(1);
  cluster.cut_off(4);
  ASSERT_TRUE(cluster[1].propose("a"));
  ASSERT_TRUE(cluster[1].propose("b"));
  cluster.settle();
  cluster.reconnect(4);
  cluster.heartbeat(1);
  for (int number = 1; number <= 5; ++number) {
    EXPECT_EQ(cluster[number].commit_index(), 3U);
    EXPECT_EQ(cluster[number].log(), cluster[1].log());
  }
}

TEST(Commit, MinorityCommitsNothing) {
  Cluster cluster(5);
  cluster.elect(1);
  for (const int number : {3, 4, 5}) cluster.cut_off(number);
  ASSERT_TRUE(cluster[1].propose("a"));
  cluster.settle();
  EXPECT_EQ(cluster[1].commit_index(), 1U);
}

TEST(Commit, UncommittedEntriesOfDeposedLeaderAreReplaced) {
  Cluster cluster(3);
  cluster.elect(1);
  cluster.cut_off(1);
  ASSERT_TRUE(cluster[1].propose("lost"));
  cluster.elect(2);
  ASSERT_TRUE(cluster[2].propose("kept"));
  cluster.settle();
  cluster.reconnect(1);
  cluster.heartbeat(2);
  EXPECT_EQ(cluster[1].log(), cluster[2].log());
  EXPECT_EQ(cluster[1].commit_index(), cluster[2].commit_index());
}

TEST(Commit, CommittedEntriesSurviveLeaderFailure) {
  Cluster cluster(3);
  cluster.elect(1);
  ASSERT_TRUE(cluster[1].propose("kept"));
  cluster.settle();
  const std::vector<Entry> committed = cluster[1].log();
  cluster.cut_off(1);
  cluster.elect(3);
  const std::vector<Entry> log = cluster[3].log();
  ASSERT_GT(log.size(), committed.size());
  EXPECT_EQ(std::vector(log.begin(), log.begin() + std::ssize(committed)), committed);
}

// --- Limits ------------------------------------------------------------------------------------

TEST(Overload, LeaderRefusesProposalsAboveLimitOfUncommittedBytes) {
  Server server(Start{.options = {.uncommitted_bytes = 1'000}});
  make_established_leader(server);
  ASSERT_TRUE(server.propose(std::string(900, 'x')));
  EXPECT_EQ(server.propose(std::string(200, 'x')).error(), ProposalRefused::kOverloaded);
  EXPECT_EQ(server.last_index(), 2U);
}

TEST(Overload, CommittingEntriesAllowsNewProposals) {
  Server server(Start{.options = {.uncommitted_bytes = 1'000}});
  make_established_leader(server);
  ASSERT_TRUE(server.propose(std::string(900, 'x')));
  server.complete_write();
  server.hear(2, Term(1), accepted(2));
  EXPECT_TRUE(server.propose(std::string(900, 'x')));
}

}  // namespace
}  // namespace anchor::raft::commit_test
