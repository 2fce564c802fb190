#include "core/raft/waits.h"

#include <gtest/gtest.h>

#include <string>

#include "tests/core/raft/members.h"

// Waits that follow slow links and disks, and heartbeats that overtake entries.
namespace anchor::raft::waits_test {
namespace {

constexpr Options kOptions{};
constexpr Duration kTimeout = kOptions.election_timeout;
constexpr Duration kHeartbeat = kOptions.heartbeat_interval;

Round round_of(const Server& leader) {
  return std::get<Leader>(leader.raft().role()).round;
}

// Both followers answer each round after `rounds_late` more have begun.
void answer_late(Server& leader, Duration time, std::uint64_t rounds_late) {
  for (Duration passed{}; passed < time; passed += kHeartbeat) {
    leader.wait(kHeartbeat);
    ASSERT_TRUE(leader.leads());
    const std::uint64_t round = round_of(leader).value();
    for (const int follower : {2, 3}) {
      leader.hear(follower, leader.term(),
                  AppendAccepted{Index(1), Round(round - std::min(round, rounds_late))});
    }
  }
}

TEST(LastingDelay, IgnoresSingleOutlier) {
  LastingDelay delay;
  for (const Duration sample : {10ms, 10ms, 900ms, 10ms}) delay.add(sample, Instant());
  EXPECT_EQ(delay.peak(Instant()), 10ms);
}

TEST(LastingDelay, PeakSinksToCurrentDelay) {
  LastingDelay delay;
  for (const Duration sample : {110ms, 110ms, 10ms}) delay.add(sample, Instant());
  EXPECT_EQ(delay.peak(Instant()), 110ms);
  EXPECT_EQ(delay.peak(Instant(5s)), 60ms);
  EXPECT_EQ(delay.peak(Instant(10s)), 10ms);
}

TEST(Waits, SlowWriteOfVoteIsForgotten) {
  DiskWrites writes{Index()};
  writes.hard_state_changed();
  PersistBatch batch{.id = writes.next()};
  ASSERT_TRUE(writes.finish(batch, {}, Index(), Instant()));
  writes.persisted(batch.id, Instant(8s));
  EXPECT_EQ(writes.hard_state_time(Instant(9s)), 8s);
  EXPECT_EQ(writes.hard_state_time(Instant(18s)), 0s);
}

TEST(Waits, TimeoutLiesBetweenConfiguredOneAndBound) {
  EXPECT_EQ(timeout_for(kOptions, 1ms), kTimeout);
  EXPECT_EQ(timeout_for(kOptions, 300ms), 1300ms);
  EXPECT_EQ(timeout_for(kOptions, 60s), kLongestTimeout);
  EXPECT_EQ(timeout_for({.election_timeout = 9s}, 60s), 9s);
}

TEST(Waits, LeaderTellsTimeoutThatGrowsAndShrinksWithRoundTrip) {
  Server leader(Start{});
  make_established_leader(leader);
  answer_late(leader, 1s, 4);
  EXPECT_EQ(leader.take<AppendEntries>(2).back().timeout, 900ms);
  pass(leader, 800ms, {});
  EXPECT_TRUE(leader.leads());
  answer_late(leader, 11s, 0);
  EXPECT_EQ(leader.take<AppendEntries>(2).back().timeout, 0ms);
  pass(leader, kTimeout, {});
  EXPECT_FALSE(leader.leads());
}

TEST(Waits, LongerTimeoutDelaysCampaignButDoesNotLengthenPromise) {
  Server follower(Start{});
  follower.hear(2, Term(1), Heartbeat{.round = Round(1), .timeout = 2s});
  follower.complete_writes();
  EXPECT_EQ(follower.take<HeartbeatReply>(2).at(0).promise, kTimeout);
  follower.wait(2s - 1ms);
  EXPECT_TRUE(follower.follows());
  follower.wait(2s + 1ms);
  EXPECT_TRUE(follower.campaigns());
}

TEST(Waits, CandidateAllowsOtherDisksAsMuchTimeAsItsOwn) {
  Server server(Start{});
  server.wait_for_deadline();
  server.hear(2, Term(0), VoteReply{.campaign_term = Term(1), .pre_vote = true, .granted = true});
  server.wait(3s);
  server.complete_write();
  server.wait(4s);
  server.hear(2, Term(1), VoteReply{.campaign_term = Term(1), .granted = true});
  EXPECT_TRUE(server.leads());
}

// Server 2 has a fast disk, but is down.
TEST(Waits, CandidateWaitsForSlowVoterAfterFailedElection) {
  Server server(Start{});
  for (const bool has_failed : {false, true}) {
    make_candidate(server);
    server.hear(2, server.term(), Pong{server.now()});
    server.hear(3, server.term(), Pong{server.now(), {.sync_time = 2s}});
    EXPECT_EQ(wait_for_votes(server.raft().state()), has_failed ? 16s : 0s);
  }
}

TEST(Waits, SilentVoterDoesNotCountAsFastDisk) {
  Server server(Start{});
  server.hear(3, server.term(), Pong{server.now(), {.sync_time = 2s}});
  EXPECT_EQ(wait_for_votes(server.raft().state()), 16s);
}

TEST(Waits, SlowestVoterCountsOnlyWhileItAnswers) {
  Server leader(Start{});
  make_established_leader(leader);
  const auto wait = [&] {
    return wait_for_slowest(leader.raft().state(), std::get<Leader>(leader.raft().role()));
  };
  EXPECT_EQ(wait(), 0s);
  for (int i = 0; i < 2; ++i) {
    ASSERT_TRUE(leader.propose());
    acknowledge_all(leader, {2});
    pass(leader, kTimeout + 2s, {2, 3});
    acknowledge(leader, 3);
  }
  EXPECT_EQ(wait(), 8s);
  pass(leader, 1s, {2});
  EXPECT_EQ(wait(), 0s);
}

TEST(Waits, DoubleAfterEachFailedElectionUpToEightTimeouts) {
  Server server(Start{});
  for (const int timeouts : {1, 2, 4, 8, 8}) {
    make_candidate(server);
    const Duration wait = server.raft().deadline().value() - server.now();
    EXPECT_GE(wait, timeouts * kTimeout);
    EXPECT_LE(wait, 2 * timeouts * kTimeout);
  }
}

TEST(Heartbeats, AreSentOnlyWhileAnswersAreLate) {
  Server leader(Start{});
  make_established_leader(leader);
  answer_late(leader, kHeartbeat, 0);
  leader.take_sent();
  answer_late(leader, 1s, 0);
  EXPECT_TRUE(leader.take<Heartbeat>().empty());
  pass(leader, 2 * kHeartbeat, {});
  EXPECT_EQ(leader.take<Heartbeat>(2).size(), 1U);
}

void answer_only_heartbeats(Server& leader, Duration time) {
  for (Duration passed{}; passed < time && leader.leads(); passed += kHeartbeat) {
    leader.hear(2, leader.term(), HeartbeatReply{.round = round_of(leader)});
    leader.wait(kHeartbeat);
  }
}

TEST(Heartbeats, KeepLeaderInOfficeButAcknowledgeNothing) {
  Server leader(Start{});
  make_established_leader(leader);
  ASSERT_TRUE(leader.propose());
  leader.complete_writes();
  answer_only_heartbeats(leader, 9s);
  ASSERT_TRUE(leader.leads());
  EXPECT_EQ(leader.progress(2).match, Index(1));
  EXPECT_EQ(leader.commit_index(), 1U);
}

TEST(Heartbeats, DoNotKeepLeaderWhoseEntriesAreStuck) {
  Server leader(Start{});
  make_established_leader(leader);
  answer_only_heartbeats(leader, 14s);
  EXPECT_FALSE(leader.leads());
}

TEST(Heartbeats, MakePathBlockedAfterTenSecondsWithoutOtherAnswers) {
  Server leader(Start{});
  make_established_leader(leader);
  answer_only_heartbeats(leader, 9900ms);
  EXPECT_FALSE(leader.raft().state().is_blocked(id_of(2)));
  answer_only_heartbeats(leader, 300ms);
  EXPECT_TRUE(leader.raft().state().is_blocked(id_of(2)));
}

TEST(Overload, LeaderRefusesProposalsBehindMuchOldData) {
  Server leader(Start{});
  make_established_leader(leader);
  ASSERT_TRUE(leader.propose(std::string(300'000, 'x')));
  pass(leader, 2900ms, {2, 3});
  EXPECT_TRUE(leader.propose());
  pass(leader, 200ms, {2, 3});
  EXPECT_EQ(leader.propose().error(), ProposalRefused::kOverloaded);
  acknowledge_all(leader, {2});
  EXPECT_TRUE(leader.propose());
}

}  // namespace
}  // namespace anchor::raft::waits_test
