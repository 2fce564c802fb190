#include <gtest/gtest.h>

#include <cstdint>
#include <variant>
#include <vector>

#include "tests/core/raft/members.h"
#include "tests/core/raft/raft_snapshots.h"

// How members are removed, and what removed servers do: dissertation 4.2.2 and 4.2.3.
namespace anchor::raft::removal_test {
namespace {

// --- Removals that are refused ------------------------------------------------------------------

TEST(Removal, IsRefusedIfItWouldLeaveNoQuorum) {
  Server leader(Start{});
  make_established_leader(leader);
  pass(leader, kTimeout, {3});
  const auto refused = leader.change(remove(3));
  EXPECT_EQ(reason_of(refused), AdminRefusal::kQuorumAtRisk);
  EXPECT_EQ(refused.error().message,
            "removing s3 would leave 2 voters (s1, s2), of which 2 are needed and 1 answers (s1)");
  EXPECT_EQ(leader.last_index(), 1U);
}

TEST(Removal, CountsOnlyVotersThatAnswer) {
  Server leader(Start{.configuration = configuration_of(5)});
  make_established_leader(leader);
  pass(leader, kTimeout, {4, 5});
  EXPECT_EQ(leader.change(remove(5)).error().message,
            "removing s5 would leave 4 voters (s1, s2, s3, s4), of which 3 are needed and 2 answer "
            "(s1, s4)");
}

TEST(Removal, OfUnresponsiveVoterIsAllowed) {
  Server leader(Start{});
  make_established_leader(leader);
  pass(leader, kTimeout, {3});
  EXPECT_TRUE(leader.change(remove(2)));
}

// A new leader does not know yet whether the voters that did not elect it are available.
TEST(Removal, DoesNotCountVoterThatHasNotAnsweredNewLeader) {
  Server leader(Start{});
  make_leader(leader);
  leader.complete_writes();
  acknowledge_all(leader, {2});
  EXPECT_EQ(leader.change(remove(2)).error().message,
            "removing s2 would leave 2 voters (s1, s3), of which 2 are needed and 1 answers (s1)");
  acknowledge(leader, 3);
  EXPECT_TRUE(leader.change(remove(2)));
}

// s3 needs a snapshot, but the leader sends none while its own state may be wrong. If a quorum
// needed s3, nothing could be committed.
TEST(Removal, DoesNotCountVoterThatCannotCatchUp) {
  Server leader = make_sender();
  acknowledge_all(leader, {2});
  leader.step([](Raft& raft) { raft.set_no_majority(true); });
  EXPECT_EQ(leader.change(remove(2)).error().message,
            "removing s2 would leave 2 voters (s1, s3), of which 2 are needed and 1 answers (s1)");
  EXPECT_TRUE(leader.change(remove(3)));
}

TEST(Removal, CanBeForced) {
  Server leader(Start{});
  make_established_leader(leader);
  pass(leader, kTimeout, {3});
  ASSERT_TRUE(leader.change(remove(3, true)));
  EXPECT_EQ(members(leader).voters, ids_of({1, 2}));
}

TEST(Removal, OfOnlyVoterCannotBeForced) {
  Server leader(Start{.configuration = members_of({1}, {}, {2})});
  leader.complete_writes();
  ASSERT_TRUE(leader.leads());
  const auto refused = leader.change(remove(1, true));
  EXPECT_EQ(reason_of(refused), AdminRefusal::kQuorumAtRisk);
  EXPECT_EQ(refused.error().message, "s1 is the only voter");
}

TEST(Removal, OfLastVoterWithDataCannotBeForced) {
  Server leader(Start{.configuration = configuration_of(2)});
  make_established_leader(leader);
  ask_for_snapshot(leader, 2);
  const auto refused = leader.change(remove(1, true));
  EXPECT_EQ(reason_of(refused), AdminRefusal::kNotReady);
  EXPECT_EQ(refused.error().message,
            "removing s1 would leave no voter that can send a snapshot to s2; try again when the "
            "snapshot is installed");
  acknowledge(leader, 2);
  EXPECT_TRUE(leader.change(remove(1)));
}

TEST(Removal, DoesNotCountOnDataOfUnresponsiveVoter) {
  Server leader(Start{.configuration = configuration_of(4)});
  make_established_leader(leader);
  pass(leader, kTimeout, {2, 3});
  for (const int number : {2, 3}) ask_for_snapshot(leader, number);
  EXPECT_EQ(reason_of(leader.change(remove(1))), AdminRefusal::kNotReady);
  EXPECT_TRUE(leader.change(remove(1, true)));
}

TEST(Removal, DoesNotCountOnLeaderWithoutData) {
  Server leader(Start{.configuration = configuration_of(2)});
  make_established_leader(leader);
  ask_for_snapshot(leader, 2);  // otherwise s2 would take over
  leader.step([](Raft& raft) { raft.state_dropped(Index(1)); });
  EXPECT_EQ(reason_of(leader.change(remove(2))), AdminRefusal::kNotReady);
}

TEST(Removal, OfLearnerNeedsNoJointConfiguration) {
  Server leader(Start{.configuration = members_of({1, 2, 3}, {}, {4})});
  make_established_leader(leader);
  ASSERT_TRUE(leader.change(remove(4)));
  EXPECT_EQ(members(leader), configuration_of(3));
  leader.take_sent();
  ASSERT_TRUE(leader.propose());
  EXPECT_TRUE(leader.take<AppendEntries>(4).empty());
}

// --- A leader that removes itself (4.2.2) -------------------------------------------------------

// Makes s1 a leader whose newest configuration, which is not committed yet, removes s1 itself.
void make_leaving_leader(Server& leader) {
  make_established_leader(leader);
  ASSERT_TRUE(leader.change(remove(1)));
  acknowledge_all(leader, {2, 3});
  ASSERT_EQ(members(leader), members_of({2, 3}));
  leader.take_sent();
}

TEST(LeavingLeader, DoesNotCountItselfInMajorities) {
  Server leader(Start{});
  make_leaving_leader(leader);
  acknowledge_all(leader, {2});
  EXPECT_LT(leader.commit_index(), leader.last_index());
  acknowledge(leader, 3);
  EXPECT_EQ(leader.commit_index(), leader.last_index());
}

TEST(LeavingLeader, LeadsUntilItsRemovalIsCommitted) {
  Server leader(Start{});
  make_leaving_leader(leader);
  pass(leader, 2 * kTimeout, {2, 3});
  EXPECT_TRUE(leader.leads());
  EXPECT_TRUE(leader.propose());
}

TEST(LeavingLeader, HandsOverAndStepsDownOnceItsRemovalIsCommitted) {
  Server leader(Start{});
  make_leaving_leader(leader);
  acknowledge_all(leader, {2, 3});
  EXPECT_FALSE(leader.leads());
  EXPECT_EQ(leader.take<TimeoutNow>().size(), 1U);
  EXPECT_EQ(leader.count_events<Removed>(), 1U);
}

// The clients that proposed these entries wait for an answer from this leader. After it has stepped
// down, it would not learn whether the entries are committed.
TEST(LeavingLeader, CommitsAllItsEntriesBeforeItStepsDown) {
  Server leader(Start{.configuration = configuration_of(4)});
  make_established_leader(leader);
  ASSERT_TRUE(leader.change(remove(1)));
  acknowledge_all(leader, {2, 3, 4});
  ASSERT_TRUE(leader.propose());
  leader.complete_writes();
  leader.hear(3, Term(1), AppendAccepted{Index(leader.last_index() - 1), Round(0)});
  leader.hear(2, Term(1), AppendAccepted{Index(leader.last_index()), Round(0)});
  // Its removal is committed, and s2, to which it can hand over, has all entries.
  ASSERT_EQ(leader.commit_index(), leader.last_index() - 1);
  EXPECT_TRUE(leader.leads());
  EXPECT_TRUE(leader.take<TimeoutNow>().empty());
  leader.hear(3, Term(1), AppendAccepted{Index(leader.last_index()), Round(0)});
  EXPECT_EQ(leader.commit_index(), leader.last_index());
  EXPECT_FALSE(leader.leads());
  EXPECT_EQ(leader.take<TimeoutNow>().size(), 1U);
}

TEST(LeavingLeader, DoesNotCampaignAgain) {
  Server leader(Start{});
  make_leaving_leader(leader);
  acknowledge_all(leader, {2, 3});
  leader.take_sent();
  for (int i = 0; i < 5; ++i) leader.wait_for_deadline();
  EXPECT_TRUE(leader.take_sent().empty());
}

// The follower knows that its leader is no longer a member, but still campaigns at its request.
TEST(LeavingLeader, CanHandOverAfterItsRemovalIsCommitted) {
  Server follower(Start{});
  const auto append = [&](std::vector<Entry> entries, std::uint64_t previous,
                          std::uint64_t commit) {
    follower.hear(2, Term(1),
                  AppendEntries{.previous = previous == 0 ? LogPosition{} : position(previous, 1),
                                .commit_index = Index(commit),
                                .round = Round(1),
                                .entries = std::move(entries)});
  };
  append({configuration_at(1, 1, members_of({1, 3}, {1, 2, 3})),
          configuration_at(2, 1, members_of({1, 3}))},
         0, 2);
  ASSERT_EQ(follower.commit_index(), 2U);
  follower.hear(2, Term(1), TimeoutNow{});
  EXPECT_TRUE(follower.campaigns());
}

TEST(LeavingLeader, IsReplacedWithoutElectionTimeout) {
  Cluster cluster(3);
  cluster.elect(1);
  ASSERT_TRUE(cluster[1].change(remove(1)));
  cluster.settle();
  EXPECT_FALSE(cluster[1].leads());
  const int next = cluster[2].leads() ? 2 : 3;
  ASSERT_TRUE(cluster[next].leads());
  EXPECT_EQ(members(cluster[next]).voters, ids_of({2, 3}));
  EXPECT_TRUE(cluster[next].propose());
}

// --- A server that the newest configuration in its log removes (4.2.2) --------------------------

// The log has a joint configuration and then the one without this server. The server does not know
// whether they are committed.
Start with_log_that_leaves_it_out() {
  return {.entries = {configuration_at(1, 1, members_of({2, 3}, {1, 2, 3})),
                      configuration_at(2, 1, members_of({2, 3}))}};
}

// This server may be the only one whose log is complete enough to lead.
TEST(ExcludedServer, CampaignsWhileItsRemovalMayBeUncommitted) {
  Server server(with_log_that_leaves_it_out());
  server.wait_for_deadline();
  EXPECT_EQ(server.take<RequestVote>(2).size(), 1U);
  EXPECT_EQ(server.take<RequestVote>(3).size(), 1U);
}

TEST(ExcludedServer, DoesNotCountItsOwnVote) {
  Server server(with_log_that_leaves_it_out());
  server.wait_for_deadline();
  const Term campaign = server.term().next();
  const auto vote = [&](int voter, bool pre_vote) {
    server.hear(voter, server.term(),
                VoteReply{.campaign_term = campaign, .pre_vote = pre_vote, .granted = true});
  };
  vote(2, true);
  EXPECT_EQ(server.term(), campaign.previous());
  vote(3, true);
  server.complete_writes();
  vote(2, false);
  EXPECT_FALSE(server.leads());
  vote(3, false);
  EXPECT_TRUE(server.leads());
}

TEST(ExcludedServer, LeadsUntilItHasCommittedItsRemoval) {
  Server server(with_log_that_leaves_it_out());
  make_leader(server);
  acknowledge_all(server, {2});
  EXPECT_TRUE(server.leads());
  acknowledge(server, 3);
  EXPECT_FALSE(server.leads());
  EXPECT_FALSE(server.take<TimeoutNow>().empty());
}

TEST(ExcludedServer, StopsCampaigningOnceItsRemovalIsCommitted) {
  Server server(with_log_that_leaves_it_out());
  server.hear(
      2, Term(1),
      AppendEntries{
          .previous = position(2, 1), .commit_index = Index(2), .round = Round(1), .entries = {}});
  EXPECT_EQ(server.count_events<Removed>(), 1U);
  server.take_sent();
  for (int i = 0; i < 5; ++i) server.wait_for_deadline();
  EXPECT_TRUE(server.take_sent().empty());
}

// --- Servers that do not know that they were removed (4.2.3) ------------------------------------

// Returns a cluster that s1 leads. s3 was removed while it was cut off, and does not know it.
Cluster with_ignorant_outsider() {
  Cluster cluster(3);
  cluster.elect(1);
  cluster.cut_off(3);
  cluster.heartbeat(1);
  EXPECT_TRUE(cluster[1].change(remove(3)));
  cluster.settle();
  EXPECT_EQ(members(cluster[1]), members_of({1, 2}));
  cluster.heartbeat(1);
  cluster.reconnect(3);
  return cluster;
}

TEST(RemovedServer, LearnsOfItsRemovalWhenItCampaigns) {
  Cluster cluster = with_ignorant_outsider();
  ASSERT_EQ(cluster[3].count_events<Removed>(), 0U);
  cluster[3].wait_for_deadline();
  cluster.settle();
  EXPECT_EQ(cluster[3].count_events<Removed>(), 1U);
  for (int i = 0; i < 5; ++i) cluster[3].wait_for_deadline();
  EXPECT_TRUE(cluster[3].take_sent().empty());
}

TEST(RemovedServer, DoesNotDisruptCluster) {
  Cluster cluster = with_ignorant_outsider();
  const Term term = cluster[1].term();
  cluster[3].wait_for_deadline();
  cluster.settle();
  for (const int number : {1, 2}) EXPECT_EQ(cluster[number].term(), term);
  EXPECT_TRUE(cluster[1].leads());
}

// The removed server's term may be far ahead, for example after campaigns without pre-votes.
TEST(RemovedServer, IsIgnoredEvenWithHigherTerm) {
  Cluster cluster = with_ignorant_outsider();
  const Term term = cluster[1].term();
  const Term ahead(99);
  cluster[1].hear(3, ahead,
                  RequestVote{.campaign_term = ahead, .transfer = true, .last = position(99, 99)});
  cluster[1].hear(3, ahead, AppendAccepted{Index(1), Round(1)});
  EXPECT_EQ(cluster[1].term(), term);
  EXPECT_TRUE(cluster[1].leads());
  const auto notices = cluster[1].take<NotMember>(3);
  ASSERT_EQ(notices.size(), 2U);
  EXPECT_EQ(notices.front().configuration_index, cluster[1].raft().log().configuration_index());
}

TEST(RemovedServer, LearnsOfItsRemovalByMembershipQueryIfItWasLearner) {
  Server member(Start{});
  make_established_leader(member);
  ASSERT_TRUE(member.change(add_learner(4)));
  const Peer learner = peer_in(member, 4);
  acknowledge_all(member, {2});
  member.hear(learner, member.term(), MembershipQuery{});
  EXPECT_TRUE(member.take<NotMember>().empty());
  ASSERT_TRUE(member.change(remove(4)));
  member.hear(learner, member.term(), MembershipQuery{});
  EXPECT_TRUE(member.take<NotMember>().empty());  // the removal is not committed yet
  acknowledge_all(member, {2});
  member.hear(learner, member.term(), MembershipQuery{});
  EXPECT_EQ(member.take<NotMember>(4), std::vector{NotMember{Index(3)}});
}

TEST(RemovedServer, NoticeIsNotSentToServerThatMayBeAddedLater) {
  Server member(Start{.entries = {configuration_at(1, 1, configuration_of(3))}});
  make_established_leader(member);
  member.hear({id_of(4), Incarnation(5)}, member.term(), MembershipQuery{});
  EXPECT_TRUE(member.take<NotMember>().empty());
}

// The entry at index 5 has added this server. A notice about an earlier configuration is about the
// server that had its id before.
TEST(RemovedServer, NoticeIsIgnoredByServerAddedLater) {
  Server server(Start{.self = 4, .incarnation = Incarnation(5)});
  for (const std::uint64_t index : {4U, 5U}) {
    server.hear(1, Term(1), NotMember{Index(index)});
    EXPECT_EQ(server.count_events<Removed>(), 0U);
  }
  server.hear(1, Term(1), NotMember{Index(6)});
  EXPECT_EQ(server.count_events<Removed>(), 1U);
}

TEST(RemovedServer, NoticeFromUnknownServerIsIgnored) {
  Server server(Start{});
  server.hear(9, Term(1), NotMember{Index(6)});
  EXPECT_EQ(server.count_events<Removed>(), 0U);
}

// --- Incarnations -------------------------------------------------------------------------------

// A message to the server that had this id before it lost its disk is not for its replacement.
TEST(Incarnation, OfReceiverMustMatchMessage) {
  Server server(Start{.incarnation = Incarnation(5)});
  Message message = server.message(2, Term(3), AppendEntries{});
  message.to.incarnation = Incarnation(4);
  server.hear(message);
  message.to.incarnation = Incarnation(6);
  server.hear(message);
  EXPECT_EQ(server.term(), Term());
  message.to.incarnation = Incarnation(5);
  server.hear(message);
  EXPECT_EQ(server.term(), Term(3));
}

TEST(Incarnation, OfSenderMustNotBeEarlierThanInConfiguration) {
  Configuration configuration = configuration_of(3);
  configuration.members[1].incarnation = Incarnation(5);
  Server server(Start{.configuration = configuration});
  server.hear({id_of(2), Incarnation(4)}, Term(3), AppendEntries{});
  EXPECT_EQ(server.term(), Term());
  // A later incarnation is accepted, since this server may lack the newest configuration.
  server.hear({id_of(2), Incarnation(6)}, Term(3), AppendEntries{});
  EXPECT_EQ(server.term(), Term(3));
}

TEST(Incarnation, OfVoterMustMatchConfiguration) {
  Server server(Start{});
  make_candidate(server);
  const VoteReply granted{.campaign_term = server.term(), .granted = true};
  server.hear({id_of(2), Incarnation(9)}, server.term(), granted);
  EXPECT_FALSE(server.leads());
  server.hear(2, server.term(), granted);
  EXPECT_TRUE(server.leads());
}

TEST(Incarnation, OfAcknowledgingFollowerMustMatchConfiguration) {
  Server leader(Start{});
  make_leader(leader);
  leader.complete_writes();
  leader.hear({id_of(2), Incarnation(9)}, leader.term(), AppendAccepted{Index(1), Round(0)});
  EXPECT_EQ(leader.commit_index(), 0U);
}

TEST(Incarnation, DistinguishesReplacementWithSameId) {
  Cluster cluster = with_ignorant_outsider();
  ASSERT_TRUE(cluster[1].change(add(3, 77)));
  cluster.settle();
  cluster.join(3, 1);
  for (int i = 0; i < 4; ++i) cluster.heartbeat(1);
  EXPECT_TRUE(members(cluster[1]).is_voter(id_of(3)));
  EXPECT_GT(members(cluster[1]).find(id_of(3))->incarnation, Incarnation());
  EXPECT_EQ(cluster[3].log(), cluster[1].log());
  // Messages from the server that was replaced are ignored.
  cluster[1].hear(peer_of(3), Term(99), AppendAccepted{Index(1), Round(1)});
  EXPECT_TRUE(cluster[1].leads());
}

}  // namespace
}  // namespace anchor::raft::removal_test
