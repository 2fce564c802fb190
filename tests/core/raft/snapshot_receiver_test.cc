#include <gtest/gtest.h>

#include <memory>

#include "core/raft/snapshot.h"
#include "tests/core/raft/raft_snapshots.h"

// How a follower receives a snapshot: dissertation 5.
namespace anchor::raft::snapshot_receiver_test {
namespace {

// Returns a follower of server 2 in term 3 that is receiving a snapshot. No entry of its own log is
// committed.
Server make_receiver() {
  Server server(Start{.log_terms = {1, 1, 2}, .term = Term(3)});
  server.hear(2, Term(3), InstallSnapshot{.file = snapshot_at(5, 3)});
  return server;
}

bool install(Server& server, const SnapshotFile& file) {
  bool installed = false;
  server.step([&](Raft& raft) {
    installed = raft.install_snapshot(
        file, {Index(1), std::make_shared<const Configuration>(configuration_of(3))});
  });
  return installed;
}

TEST(SnapshotReceiver, AcknowledgesPartsOnceTheyAreWritten) {
  Server server = make_receiver();
  ASSERT_EQ(server.take_parts().size(), 1U);
  server.step([](Raft& raft) { raft.snapshot_written(snapshot_at(5, 3), 100, 0); });
  const auto accepted = server.take<SnapshotAccepted>(2);
  ASSERT_EQ(accepted.size(), 1U);
  EXPECT_EQ(accepted[0],
            (SnapshotAccepted{.position = position(5, 3), .received_bytes = 100, .gap = false}));
}

TEST(SnapshotReceiver, EachPartRestartsElectionTimer) {
  Server server = make_receiver();
  for (int part = 0; part < 20; ++part) {
    server.wait(kTimeout - 1ms);
    server.hear(2, Term(3), InstallSnapshot{.file = snapshot_at(5, 3)});
  }
  EXPECT_TRUE(server.follows());
  EXPECT_EQ(server.term(), Term(3));
}

// The old leader learns of the newer term from the answer to its next heartbeat.
TEST(SnapshotReceiver, IgnoresSnapshotOfEarlierTerm) {
  Server server(Start{.log_terms = {1, 1, 2}, .term = Term(3)});
  server.hear(2, Term(2), InstallSnapshot{.file = snapshot_at(5, 2)});
  EXPECT_TRUE(server.take_parts().empty());
  EXPECT_EQ(server.term(), Term(3));
  EXPECT_EQ(server.raft().leader(), std::nullopt);
}

TEST(SnapshotReceiver, DiscardsItsLogAndStartsAtEndOfSnapshot) {
  Server server = make_receiver();
  EXPECT_TRUE(install(server, snapshot_at(5, 3)));
  EXPECT_EQ(server.raft().log().base(), position(5, 3));
  EXPECT_EQ(server.last_index(), 5U);
  EXPECT_EQ(server.commit_index(), 5U);
  EXPECT_EQ(server.count_events<SnapshotInstalled>(), 1U);
}

TEST(SnapshotReceiver, DiscardsLongerLogThatConflictsWithSnapshot) {
  Server server(Start{.log_terms = {1, 1, 2, 2, 2}, .term = Term(3)});
  server.hear(2, Term(3), InstallSnapshot{.file = snapshot_at(3, 3)});
  EXPECT_TRUE(install(server, snapshot_at(3, 3)));
  EXPECT_EQ(server.last_index(), 3U);
}

// The server may have acknowledged the entries after the snapshot, so it must not lose them (Raft
// paper, figure 13).
TEST(SnapshotReceiver, KeepsEntriesAfterSnapshotIfLogAgrees) {
  Server server(Start{.log_terms = {1, 1, 2, 2}, .term = Term(3)});
  server.hear(2, Term(3), InstallSnapshot{.file = snapshot_at(3, 2)});
  EXPECT_TRUE(install(server, snapshot_at(3, 2)));
  EXPECT_EQ(server.last_index(), 4U);
  EXPECT_EQ(server.commit_index(), 3U);
}

TEST(SnapshotReceiver, IgnoresSnapshotOlderThanItsState) {
  Server server(Start{.log_terms = {1, 1, 1, 1}});
  server.hear(
      2, Term(1),
      AppendEntries{
          .previous = position(4, 1), .commit_index = Index(4), .round = {}, .entries = {}});
  ASSERT_EQ(server.commit_index(), 4U);
  server.take_sent();
  server.hear(2, Term(1), InstallSnapshot{.file = snapshot_at(3, 1)});
  EXPECT_TRUE(server.take_parts().empty());
  const auto accepted = server.take<AppendAccepted>(2);
  ASSERT_EQ(accepted.size(), 1U);
  EXPECT_EQ(accepted[0].match_index, Index(4));
  EXPECT_FALSE(install(server, snapshot_at(3, 1)));
  EXPECT_EQ(server.commit_index(), 4U);
}

// The snapshot of a correct leader matches the entries that it has sent.
TEST(SnapshotReceiver, IgnoresSnapshotThatContradictsEntriesOfSameLeader) {
  Server server(Start{.term = Term(3)});
  server.hear(2, Term(3),
              AppendEntries{.previous = {},
                            .commit_index = {},
                            .round = {},
                            .entries = {entry_at(1, 1), entry_at(2, 1)}});
  server.hear(2, Term(3), InstallSnapshot{.file = snapshot_at(2, 3)});
  EXPECT_TRUE(server.take_parts().empty());
  EXPECT_FALSE(install(server, snapshot_at(2, 3)));
  EXPECT_EQ(server.last_index(), 2U);
}

TEST(SnapshotReceiver, IgnoresSnapshotFromServerThatIsNotLeader) {
  Server server = make_receiver();
  server.take_parts();
  server.hear(3, Term(3), InstallSnapshot{.file = snapshot_at(9, 3)});
  EXPECT_TRUE(server.take_parts().empty());
}

// No correct leader sends such a snapshot, but this server must not crash because of it.
TEST(SnapshotReceiver, CandidateIgnoresSnapshotThatContradictsCommittedEntries) {
  Server server(Start{.log_terms = {1, 1, 2, 2}, .term = Term(3)});
  server.step([](Raft& raft) { raft.distrust_state(Index(2)); });
  server.hear(
      2, Term(3),
      AppendEntries{
          .previous = position(4, 2), .commit_index = Index(4), .round = Round(1), .entries = {}});
  server.complete_writes();
  ASSERT_EQ(server.commit_index(), 4U);
  server.wait_for_deadline();
  ASSERT_TRUE(server.campaigns());
  EXPECT_FALSE(install(server, snapshot_at(3, 3)));
  EXPECT_EQ(server.last_index(), 4U);
}

TEST(SnapshotReceiver, CandidateDiscardsVoteOfServerThatSnapshotHasReplaced) {
  for (const Incarnation of_second : {Incarnation(0), Incarnation(3)}) {
    Server server(Start{.configuration = configuration_of(5), .log_terms = {1}, .term = Term(3)});
    make_candidate(server);
    const VoteReply vote{.campaign_term = server.term(), .granted = true};
    server.hear(2, server.term(), vote);
    Configuration members = configuration_of(5);
    members.members[1].incarnation = of_second;
    server.step([&](Raft& raft) {
      raft.install_snapshot(snapshot_at(5, 3),
                            {Index(4), std::make_shared<const Configuration>(members)});
    });
    server.complete_writes();
    server.hear(3, server.term(), vote);
    EXPECT_EQ(server.leads(), of_second == Incarnation(0));
  }
}

}  // namespace
}  // namespace anchor::raft::snapshot_receiver_test
