#include <gtest/gtest.h>

#include <cstdint>
#include <vector>

#include "core/raft/waits.h"
#include "tests/core/raft/votes.h"

// The election after a leader's process has ended, and the short promises that allow it.
namespace anchor::raft::dead_leader_test {
namespace {

constexpr Duration kTimeout = Options{}.election_timeout;
constexpr Duration kInterval = Options{}.heartbeat_interval;

AppendEntries allowing_short_promise(std::uint64_t round) {
  AppendEntries request = heartbeat(round);
  request.allows_short_promise = true;
  return request;
}

// Returns a server that has just answered this message of its leader, server 2.
Server make_follower(const AppendEntries& request, const Start& start = {.term = Term(1)}) {
  Server server(start);
  server.hear(2, Term(1), request);
  server.complete_writes();
  return server;
}

void refuse(Server& server, int peer) {
  server.step([&](Raft& raft) { raft.peer_refused(id_of(peer)); });
}

bool grants_pre_vote(Server& server, int candidate) {
  server.hear(candidate, Term(1),
              RequestVote{.campaign_term = Term(2), .pre_vote = true, .last = position(9, 1)});
  return server.take<VoteReply>(candidate).at(0).granted;
}

// Returns how long the server waits from now on until it campaigns.
Duration time_to_campaign(Server& server) {
  const Instant began = server.now();
  while (!server.campaigns()) server.wait_for_deadline();
  return server.now() - began;
}

TEST(ShortPromise, IsReportedOnlyIfTheMessageAllowsIt) {
  Server server = make_follower(allowing_short_promise(1));
  EXPECT_EQ(server.take<AppendAccepted>().at(0).promise, 2 * kInterval);
  server.hear(2, Term(1), Heartbeat{.round = Round(2), .allows_short_promise = true});
  EXPECT_EQ(server.take<HeartbeatReply>().at(0).promise, 2 * kInterval);
  server.hear(2, Term(1), heartbeat(3));
  EXPECT_TRUE(server.writes().empty());
  EXPECT_EQ(server.take<AppendAccepted>().at(0).promise, kTimeout);
}

TEST(ShortPromise, IsAllowedOnlyByLeaderWithoutRecentLeaseReads) {
  Cluster cluster(3);
  cluster.elect(1);
  const auto allows = [&] {
    cluster[1].wait(kInterval);
    const bool allowed = cluster[1].take<AppendEntries>(2).back().allows_short_promise;
    cluster.settle();
    return allowed;
  };
  EXPECT_TRUE(allows());
  cluster[1].step([](Raft& raft) { raft.request_read_index(1, true); });
  for (const Instant read = cluster[1].now(); cluster[1].now() < read + 9s;) ASSERT_FALSE(allows());
  for (int beat = 0; beat < 20; ++beat) cluster.heartbeat(1);
  EXPECT_TRUE(allows());
}

TEST(ShortPromise, LeavesStickinessAsItIs) {
  Server server = make_follower(allowing_short_promise(1));
  server.wait(kTimeout - 1us);
  EXPECT_TRUE(server.follows());
  EXPECT_FALSE(grants_pre_vote(server, 3));
}

TEST(DeadLeader, IsReplacedAfterTwoMissedHeartbeats) {
  Server server = make_follower(allowing_short_promise(1));
  refuse(server, 2);
  server.wait(2 * kInterval - 1us);
  EXPECT_FALSE(grants_pre_vote(server, 3));
  server.wait(1us);
  EXPECT_TRUE(grants_pre_vote(server, 3));
  EXPECT_LE(time_to_campaign(server), kInterval / 4);
  EXPECT_TRUE(server.take<RequestVote>(3).at(0).pre_vote);
}

constexpr Duration kSilence = 2 * kInterval - 10ms;

// Returns a follower that knows this round trip to its leader, and was just refused by its host.
Server make_refused_follower(Duration round_trip) {
  Server server(Start{.term = Term(1), .options = {.ping_interval = 1s}});
  for (int sample = 0; sample < 2; ++sample) {
    const auto& measured = server.raft().state().measurements;
    for (const Instant before = measured.pinged(); measured.pinged() == before;)
      server.wait_for_deadline();
    const Instant pinged = server.now();
    server.wait(round_trip);
    server.hear(2, Term(1), Pong{pinged});
  }
  AppendEntries request = allowing_short_promise(1);
  request.timeout = timeout_for(Options{}, round_trip);
  server.hear(2, Term(1), request);
  server.complete_writes();
  server.wait(kSilence);
  refuse(server, 2);
  return server;
}

// A firewall may reset the connections of a living leader, and reject only those that others open.
TEST(DeadLeader, GetsTimeToConnectAgain) {
  for (const Duration round_trip : {0ms, 30ms, 100ms}) {
    SCOPED_TRACE(round_trip.count());
    const Duration to_connect = kInterval + 4 * round_trip;
    Server voter = make_refused_follower(round_trip);
    voter.wait(std::min(to_connect, kTimeout - kSilence) - 1us);
    EXPECT_FALSE(grants_pre_vote(voter, 3));
    voter.wait(1us);
    EXPECT_TRUE(grants_pre_vote(voter, 3));

    Server candidate = make_refused_follower(round_trip);
    EXPECT_GE(time_to_campaign(candidate),
              std::min(to_connect, timeout_for(Options{}, round_trip) - kSilence));
  }
}

TEST(DeadLeader, GetsTimeToDialAlsoWithShortHeartbeatInterval) {
  Server voter = make_follower(allowing_short_promise(1),
                               {.term = Term(1), .options = {.heartbeat_interval = 10ms}});
  refuse(voter, 2);
  voter.wait(kFirstRedialPause - 1us);
  EXPECT_FALSE(grants_pre_vote(voter, 3));
  voter.wait(1us);
  EXPECT_TRUE(grants_pre_vote(voter, 3));
}

TEST(DeadLeader, KeepsEveryPromiseThatWasReported) {
  Server server = make_follower(heartbeat(1));
  server.hear(2, Term(1), allowing_short_promise(2));
  refuse(server, 2);
  server.wait(kTimeout - 1us);
  EXPECT_TRUE(server.follows());
  EXPECT_FALSE(grants_pre_vote(server, 3));
}

TEST(DeadLeader, KeepsThePromisesOfEarlierBoots) {
  Server server = make_follower(heartbeat(1));
  server.restart();
  server.hear(2, Term(1), allowing_short_promise(2));
  refuse(server, 2);
  EXPECT_GE(time_to_campaign(server), kTimeout);
}

// A firewall that rejects new connections keeps the open ones.
TEST(DeadLeader, IsNotSuspectedWhileItsConnectionIsOpen) {
  Server server = make_follower(allowing_short_promise(1));
  server.connect(Server(Start{.self = 2}));
  refuse(server, 2);
  EXPECT_GE(time_to_campaign(server), kTimeout);
}

TEST(DeadLeader, IsNotSuspectedForTheRefusalOfAnotherServer) {
  Server server = make_follower(allowing_short_promise(1));
  refuse(server, 3);
  EXPECT_GE(time_to_campaign(server), kTimeout);
}

TEST(DeadLeader, IsNoLongerSuspectedAfterItsNextMessage) {
  Server server = make_follower(allowing_short_promise(1));
  refuse(server, 2);
  server.wait(kInterval);
  server.hear(2, Term(1), allowing_short_promise(2));
  server.wait(kTimeout - 1us);
  EXPECT_TRUE(server.follows());
  EXPECT_FALSE(grants_pre_vote(server, 3));
}

TEST(DeadLeader, VotersTakeTurns) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    std::vector<Duration> waits;
    for (const int self : {1, 3, 4, 5}) {
      Server server = make_follower(
          allowing_short_promise(1),
          {.self = self, .configuration = configuration_of(5), .term = Term(1), .seed = seed});
      refuse(server, 2);
      waits.push_back(time_to_campaign(server));
    }
    for (std::size_t i = 1; i < waits.size(); ++i)
      EXPECT_GT(waits[i] - waits[i - 1], kInterval / 3);
  }
}

TEST(DeadLeader, FailedEarlyCampaignDelaysNoLaterOne) {
  Server server = make_follower(allowing_short_promise(1));
  const Instant regular = *std::get<Follower>(server.raft().role()).election_deadline;
  refuse(server, 2);
  ASSERT_LT(time_to_campaign(server), kTimeout);
  EXPECT_EQ(server.raft().deadline(), regular);
}

TEST(DeadLeader, SuspicionOfOneFollowerDeposesNoLeader) {
  Cluster cluster(3);
  cluster.elect(1);
  const Term term = cluster[1].term();
  refuse(cluster[2], 1);
  cluster[3].wait(time_to_campaign(cluster[2]));
  cluster.settle();
  cluster.heartbeat(1);
  EXPECT_TRUE(cluster[1].leads());
  EXPECT_TRUE(cluster[2].follows());
  EXPECT_EQ(cluster[2].term(), term);
}

}  // namespace
}  // namespace anchor::raft::dead_leader_test
