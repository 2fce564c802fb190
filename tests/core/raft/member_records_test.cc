#include "core/raft/upkeep/member_records.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "core/raft/inspect/peer_checks.h"
#include "tests/core/raft/raft_cluster.h"

namespace anchor::raft::member_records_test {
namespace {

const Peer kMember{ServerId("s2"), Incarnation(4)};

MemberRecord known() {
  return {
      .peer = kMember, .boot = Boot(5), .start_number = 77, .term = Term(3), .index = Index(100)};
}

// Returns the start of the next process, which has everything that the recorded one had.
ServerStart next_start() {
  return {
      .peer = kMember, .boot = Boot(6), .number = 78, .term = Term(3), .last_index = Index(100)};
}

TEST(Outdated, AcceptsNextBootThatLostNothing) {
  EXPECT_FALSE(outdated(known(), next_start()));
}

TEST(Outdated, RefusesStartFromOlderCopy) {
  const std::vector<std::pair<std::string, std::function<void(ServerStart&)>>> cases{
      {"an earlier boot", [](ServerStart& start) { start.boot = Boot(4); }},
      {"the same boot in another process", [](ServerStart& start) { start.boot = Boot(5); }},
      {"an earlier term", [](ServerStart& start) { start.term = Term(2); }},
      {"a shorter log", [](ServerStart& start) { start.last_index = Index(99); }},
      {"an earlier boot of a version without start numbers",
       [](ServerStart& start) {
         start.number = 0;
         start.boot = Boot(4);
       }},
  };
  for (const auto& [name, change] : cases) {
    ServerStart start = next_start();
    change(start);
    EXPECT_TRUE(outdated(known(), start)) << name;
  }
}

TEST(Outdated, AcceptsRecordedProcessWithShorterLog) {
  ServerStart start = next_start();
  start.boot = Boot(5);
  start.number = 77;
  start.last_index = Index(1);
  EXPECT_FALSE(outdated(known(), start));
}

TEST(Outdated, ChecksOnlyBootOfVersionWithoutStartNumbers) {
  const ServerStart start{
      .peer = kMember, .boot = Boot(6), .number = 0, .term = {}, .last_index = {}};
  EXPECT_FALSE(outdated(known(), start));
}

TEST(MemberRecords, NeverDecrease) {
  MemberRecords records({known()});
  MemberRecord less = known();
  less.boot = Boot(4);
  less.start_number = 1;
  less.term = Term(2);
  less.index = Index(3);
  EXPECT_FALSE(records.raise(less));
  EXPECT_EQ(*records.find(kMember), known());
}

// A cluster that s1 leads. All servers are connected, and have records of one another.
class MemberRecordsInCluster : public testing::Test {
 protected:
  MemberRecordsInCluster() : cluster_(3, {}, 40) {
    cluster_.elect(1);
    connect_all();
    write(5);
    record();
  }

  void connect_all() {
    for (int to = 1; to <= 3; ++to) {
      for (int from = 1; from <= 3; ++from) {
        if (from != to) cluster_[to].connect(cluster_[from]);
      }
    }
  }
  void write(int entries) {
    for (int i = 0; i < entries; ++i) ASSERT_TRUE(cluster_[1].propose());
    cluster_.settle();
    cluster_.heartbeat(1);
  }
  // Waits until the leader has updated the records and sent them to all members.
  void record() {
    for (Duration waited{}; waited < 1500ms; waited += Options{}.heartbeat_interval) {
      cluster_.heartbeat(1);
    }
  }
  // Returns the start of a process that uses a copy of this disk.
  static ServerStart start_from(Recovered disk, std::uint64_t number) {
    disk.boot = disk.boot.next();
    disk.start_number = number;
    return Raft({}, 1, std::move(disk)).state().start;
  }
  bool refused(int by, const ServerStart& start) {
    const auto refusal = refuse_start(cluster_[by].raft(), start);
    return refusal && refusal->kind == StartRefusal::Kind::kOutdated;
  }

  Cluster cluster_;
};

TEST_F(MemberRecordsInCluster, EveryMemberStoresProgressOfAllMembers) {
  for (int number = 1; number <= 3; ++number) {
    const auto& stored = cluster_[number].disk().member_records;
    ASSERT_EQ(stored.size(), 3U) << number;
    for (const MemberRecord& record : stored) {
      EXPECT_EQ(record.index.value(), cluster_[1].commit_index()) << record.peer.id.name();
      EXPECT_EQ(record.start_number, 40U);
    }
  }
}

TEST_F(MemberRecordsInCluster, WritesNoRecordsWhileIdle) {
  record();
  const auto rested = cluster_[2].disk().member_records;
  cluster_.heartbeat(1);
  for (int i = 0; i < 30; ++i) {
    cluster_[1].wait(Options{}.heartbeat_interval);
    EXPECT_TRUE(cluster_[1].writes().empty());
    cluster_.settle();
  }
  EXPECT_EQ(cluster_[2].disk().member_records, rested);
}

TEST_F(MemberRecordsInCluster, RestartedServerIsAccepted) {
  cluster_[3].restart();
  const ServerStart start = cluster_[3].raft().state().start;
  cluster_[1].step([&](Raft& raft) { raft.disconnected(start_from(cluster_[2].disk(), 1)); });
  EXPECT_FALSE(refused(1, start));
  EXPECT_FALSE(refused(2, start));
}

TEST_F(MemberRecordsInCluster, OlderCopyIsRefusedByLeaderAndFollowers) {
  const Recovered copy = cluster_[3].disk();
  write(20);
  record();
  // The copy was made while the server was running, so no member has seen the copy's boot before.
  EXPECT_TRUE(refused(1, start_from(copy, 90)));
  EXPECT_TRUE(refused(2, start_from(copy, 90)));
}

TEST_F(MemberRecordsInCluster, LeaderRefusesOlderCopyBeforeRecordsAreStored) {
  const Recovered copy = cluster_[3].disk();
  write(1);
  EXPECT_TRUE(refused(1, start_from(copy, 90)));
}

// The copy has the same log as the original, and both have the same boot number.
TEST_F(MemberRecordsInCluster, SecondProcessOfBootIsRefusedAfterFirstHasDisconnected) {
  const Recovered copy = cluster_[3].disk();
  cluster_[3].restart();
  const ServerStart original = cluster_[3].raft().state().start;
  cluster_[1].step([&](Raft& raft) {
    raft.connected(original);
    raft.disconnected(original);
  });
  EXPECT_TRUE(refused(1, start_from(copy, 90)));
}

TEST_F(MemberRecordsInCluster, RecordsSurviveRestarts) {
  const Recovered copy = cluster_[3].disk();
  write(20);
  record();
  cluster_[1].restart();
  cluster_[2].restart();
  EXPECT_TRUE(refused(1, start_from(copy, 90)));
  EXPECT_TRUE(refused(2, start_from(copy, 90)));
}

// The copy has the same log as the original and a later boot, so it is not outdated.
TEST_F(MemberRecordsInCluster, DuplicateProcessIsRefusedWhileOriginalAnswers) {
  const ServerStart clone = start_from(cluster_[3].disk(), 90);
  const auto refusal = refuse_start(cluster_[1].raft(), clone);
  ASSERT_TRUE(refusal);
  EXPECT_EQ(refusal->kind, StartRefusal::Kind::kDuplicate);
  EXPECT_FALSE(refuse_start(cluster_[1].raft(), cluster_[3].raft().state().start));
}

TEST_F(MemberRecordsInCluster, FollowersRefuseDuplicateOfLeaderWhileItAnswers) {
  const ServerStart clone = start_from(cluster_[1].disk(), 90);
  const auto refusal = refuse_start(cluster_[2].raft(), clone);
  ASSERT_TRUE(refusal);
  EXPECT_EQ(refusal->kind, StartRefusal::Kind::kDuplicate);
  EXPECT_FALSE(refuse_start(cluster_[2].raft(), cluster_[1].raft().state().start));
  cluster_[2].wait(Options{}.election_timeout);
  EXPECT_FALSE(refuse_start(cluster_[2].raft(), clone));
}

// A member that refuses the leader would never hear that another leader has a later term.
TEST_F(MemberRecordsInCluster, LeaderHandsOverWhenRefusedAsOutdated) {
  EXPECT_FALSE(cluster_[1].raft().must_stop(peer_of(3)));
  cluster_[1].step([&](Raft&) { cluster_[1].policy().placement().refused_as_outdated(); });
  cluster_.settle();
  EXPECT_FALSE(cluster_[1].raft().is_leader());
  EXPECT_TRUE(cluster_[2].raft().is_leader() || cluster_[3].raft().is_leader());
  // The server hands over only once, or two refused members would pass leadership back and forth.
  cluster_.elect(1);
  cluster_[1].step([&](Raft&) { cluster_[1].policy().placement().refused_as_outdated(); });
  cluster_.settle();
  EXPECT_TRUE(cluster_[1].raft().is_leader());
}

TEST_F(MemberRecordsInCluster, FollowerStopsOnlyIfItsLeaderRefusesIt) {
  EXPECT_TRUE(cluster_[2].raft().must_stop(peer_of(1)));
  EXPECT_FALSE(cluster_[2].raft().must_stop(peer_of(3)));
}

TEST_F(MemberRecordsInCluster, NewProcessIsAcceptedAfterOldOneDisconnects) {
  const ServerStart next = start_from(cluster_[3].disk(), 90);
  cluster_[1].step([&](Raft& raft) { raft.disconnected(cluster_[3].raft().state().start); });
  EXPECT_FALSE(refuse_start(cluster_[1].raft(), next));
}

TEST_F(MemberRecordsInCluster, OnlyConnectedProcessCanChangeAddress) {
  const MoveServer move{.member = peer_of(3), .address = "new:1", .http_address = "new:2"};
  MoveServer clone = move;
  clone.start_number = 90;
  const auto refused = cluster_[1].change(clone);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().reason, AdminRefusal::kNotReady);
  MoveServer original = move;
  original.start_number = 40;
  EXPECT_TRUE(cluster_[1].change(original));
}

// The member may be unable to connect to this leader, if that joined while the member was down.
TEST_F(MemberRecordsInCluster, DisconnectedMemberCanRegisterItsAddress) {
  cluster_[1].step([&](Raft& raft) { raft.disconnected(cluster_[3].raft().state().start); });
  EXPECT_TRUE(cluster_[1].change(MoveServer{
      .member = peer_of(3), .address = "new:1", .http_address = "new:2", .start_number = 41}));
}

// After a power loss, the end of the old process's connection is noticed late.
TEST_F(MemberRecordsInCluster, MemberCanRegisterItsAddressOnceItsOldProcessIsSilent) {
  cluster_.cut_off(3);
  for (Duration silent{}; silent < Options{}.election_timeout;
       silent += Options{}.heartbeat_interval) {
    cluster_.heartbeat(1);
  }
  EXPECT_TRUE(cluster_[1].change(MoveServer{
      .member = peer_of(3), .address = "new:1", .http_address = "new:2", .start_number = 41}));
}

TEST(ContradictingHistory, StopsServerFromServingAndCampaigning) {
  Server server({.self = 1, .log_terms = {1, 1, 1}});
  const MemberRecord record{
      .peer = peer_of(3), .boot = Boot(4), .start_number = 5, .term = Term(1), .index = Index(3)};
  const ServerStart behind{
      .peer = peer_of(3), .boot = Boot(5), .number = 6, .term = Term(1), .last_index = Index(1)};
  server.hear(2, Term(1),
              AppendEntries{.previous = position(3, 1),
                            .commit_index = Index(3),
                            .round = {},
                            .entries = {},
                            .member_records = {record}});
  ASSERT_EQ(server.commit_index(), 3U);
  ASSERT_TRUE(server.raft().state().trusts_state());
  EXPECT_TRUE(refuse_start(server.raft(), behind));

  server.hear(3, Term(2),
              AppendEntries{.previous = position(1, 1),
                            .commit_index = Index(2),
                            .round = {},
                            .entries = {entry_at(2, 2)}});
  EXPECT_FALSE(server.raft().state().trusts_state());
  EXPECT_EQ(server.count_events<HistoriesContradict>(), 1U);
  EXPECT_EQ(server.log_terms(), (std::vector<std::uint64_t>{1, 1, 1}));
  server.wait_for_deadline();
  EXPECT_FALSE(server.campaigns());
  // The server keeps its log, even if the leader has compacted the entries that contradict it.
  const auto vote = [&](Term term) {
    server.hear(3, term,
                RequestVote{.campaign_term = term,
                            .pre_vote = false,
                            .transfer = false,
                            .last = position(9, term.value())});
    return server.raft().state().hard_state.vote.has_value();
  };
  server.hear(3, Term(2),
              AppendEntries{.previous = position(4, 2),
                            .commit_index = Index(4),
                            .round = {},
                            .entries = {entry_at(5, 2)}});
  EXPECT_EQ(server.log_terms(), (std::vector<std::uint64_t>{1, 1, 1}));
  EXPECT_FALSE(vote(Term(3)));
  // Its member records belong to a history that the majority does not have, so it does not refuse
  // other servers because of them.
  EXPECT_FALSE(refuse_start(server.raft(), behind));
}

TEST(ContradictingHistory, LeadersRecordsAreIgnoredUntilLogsAgree) {
  Server server({.self = 1, .log_terms = {1, 1, 1}});
  const MemberRecord record{
      .peer = peer_of(3), .boot = Boot(4), .start_number = 5, .term = Term(2), .index = Index(9)};
  const auto learns_record_after = [&](LogPosition previous) {
    server.hear(2, Term(2),
                AppendEntries{.previous = previous,
                              .commit_index = {},
                              .round = {},
                              .entries = {},
                              .member_records = {record}});
    return server.raft().state().member_records.find(peer_of(3)) != nullptr;
  };
  EXPECT_FALSE(learns_record_after(position(9, 2)));
  EXPECT_TRUE(learns_record_after(position(3, 1)));
}

TEST(ReplacedCluster, MemberWithoutLeaderNeitherVotesNorCampaigns) {
  Server server({.self = 1, .log_terms = {1}});
  server.wait_for_deadline();
  ASSERT_TRUE(server.campaigns());
  server.step([](Raft& raft) { raft.cluster_replaced(); });
  server.wait_for_deadline();
  EXPECT_FALSE(server.campaigns());
  server.hear(
      2, Term(2),
      RequestVote{
          .campaign_term = Term(2), .pre_vote = false, .transfer = true, .last = position(1, 1)});
  EXPECT_FALSE(server.raft().state().hard_state.vote);
  EXPECT_FALSE(server.raft().state().trusts_state());
}

TEST(ReplacedCluster, MemberThatHasHeardLeaderContinues) {
  Server server({.self = 1, .log_terms = {1}});
  server.hear(
      2, Term(1),
      AppendEntries{.previous = position(1, 1), .commit_index = {}, .round = {}, .entries = {}});
  server.step([](Raft& raft) { raft.cluster_replaced(); });
  server.wait_for_deadline();
  EXPECT_TRUE(server.campaigns());
}

}  // namespace
}  // namespace anchor::raft::member_records_test
