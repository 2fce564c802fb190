#include <gtest/gtest.h>

#include "core/raft/snapshot.h"
#include "tests/core/raft/raft_snapshots.h"

// When a leader compacts its log, and for which followers it keeps entries: dissertation 5.
namespace anchor::raft::compaction_test {
namespace {

// Returns the leader of a cluster of three, in which all servers have committed entries up to 6.
Server make_leader_of_six(Options options = kSmall) {
  Server leader(Start{.log_terms = {1, 1, 1, 1, 1}, .options = options});
  make_established_leader(leader);
  return leader;
}

TEST(Compaction, DiscardsEntriesCoveredBySnapshot) {
  Server leader = make_leader_of_six();
  save(leader, snapshot_at(4, 1));
  EXPECT_EQ(base(leader), 4U);
  EXPECT_EQ(leader.raft().log().base(), position(4, 1));
  EXPECT_EQ(leader.last_index(), 6U);
  ASSERT_FALSE(leader.writes().empty());
  EXPECT_EQ(leader.writes().back().compact_to, Index(4));
}

TEST(Compaction, KeepsTrailingEntries) {
  Options options = kSmall;
  options.trailing_bytes = 2 * entry_bytes(entry_at(1, 1));
  Server leader = make_leader_of_six(options);
  save(leader, snapshot_at(4, 1));
  EXPECT_EQ(base(leader), 2U);
}

TEST(Compaction, KeepsTheNewestTwoSnapshots) {
  Server leader = make_leader_of_six();
  save(leader, snapshot_at(2, 1));
  save(leader, snapshot_at(3, 1));
  EXPECT_EQ(leader.snapshots_kept(), (Positions{position(2, 1), position(3, 1)}));
  save(leader, snapshot_at(5, 1));
  EXPECT_EQ(leader.snapshots_kept(), (Positions{position(3, 1), position(5, 1)}));
}

// Returns the leader of a cluster of three, with committed entries up to 6. Server 3 answers, but
// has entries only up to `match`.
Server make_leader_of_a_laggard(std::uint64_t match, Options options = kSmall) {
  Server leader(Start{.log_terms = {1, 1, 1, 1, 1}, .options = options});
  make_leader(leader);
  leader.complete_writes();
  leader.hear(2, leader.term(), AppendAccepted{Index(6), Round(0)});
  leader.hear(3, leader.term(), AppendAccepted{Index(match), Round(0)});
  return leader;
}

// Otherwise a follower that lacks a few entries would need a whole snapshot.
TEST(Compaction, KeepsEntriesThatRespondingFollowerLacks) {
  Server leader = make_leader_of_a_laggard(2);
  save(leader, snapshot_at(5, 1));
  EXPECT_EQ(base(leader), 2U);
  leader.hear(3, leader.term(), AppendAccepted{Index(4), Round(0)});
  EXPECT_EQ(base(leader), 2U);
  leader.hear(3, leader.term(), AppendAccepted{Index(5), Round(0)});
  EXPECT_EQ(base(leader), 5U);
}

TEST(Compaction, DiscardsEntriesThatSlowFollowerHasAtNextSnapshot) {
  Server leader = make_leader_of_a_laggard(2);
  save(leader, snapshot_at(5, 1));
  leader.hear(3, leader.term(), AppendAccepted{Index(4), Round(0)});
  save(leader, snapshot_at(6, 1));
  EXPECT_EQ(base(leader), 4U);
}

TEST(Compaction, KeepsNoEntriesForFollowerSilentForElectionTimeout) {
  Server leader = make_leader_of_a_laggard(2);
  pass(leader, kTimeout, {2});
  save(leader, snapshot_at(5, 1));
  EXPECT_EQ(base(leader), 5U);
}

TEST(Compaction, StopsKeepingEntriesForFollowerThatFallsSilent) {
  Server leader = make_leader_of_a_laggard(2);
  save(leader, snapshot_at(5, 1));
  pass(leader, 9 * kTimeout, {2});
  EXPECT_EQ(base(leader), 2U);
  pass(leader, 2 * kTimeout, {2});
  EXPECT_EQ(base(leader), 5U);
}

// The slow follower is sent a snapshot instead. Otherwise the log could grow until the leader
// delays writes.
TEST(Compaction, KeepsNoEntriesForSlowFollowerIfLogIsLong) {
  Options options = kSmall;
  // Only the entries that the follower lacks count.
  options.log_bytes =
      4 * make_leader_of_a_laggard(2).raft().log().bytes_between(Index(2), Index(6));
  Server leader = make_leader_of_a_laggard(2, options);
  save(leader, snapshot_at(4, 1));
  EXPECT_EQ(base(leader), 2U);
  options.log_bytes -= 4;
  Server shorter_of_room = make_leader_of_a_laggard(2, options);
  save(shorter_of_room, snapshot_at(4, 1));
  EXPECT_EQ(base(shorter_of_room), 4U);
}

// A join must not take a second snapshot, however long the log after the first one is.
TEST(Compaction, KeepsLongLogForNewMemberBeyondItsSnapshot) {
  Options options = kSmall;
  options.tail_bytes = 0;
  options.log_bytes = 16 * entry_bytes(entry_at(1, 1));
  Configuration members = members_of({1, 2}, {}, {3});
  members.members.back().awaits_promotion = true;
  Server leader(Start{.configuration = members,
                      .log_terms = std::vector<std::uint64_t>(10, 1),
                      .options = options});
  make_leader(leader);
  leader.complete_writes();
  acknowledge(leader, 2);
  pass(leader, kTimeout, {2});
  save(leader, snapshot_at(4, 1));
  leader.step([](Raft& raft) { raft.release_entries(raft.commit_index()); });
  leader.hear(3, leader.term(),
              AppendRejected{.previous_index = Index(10), .hint = position(0, 0), .round = {}});
  ASSERT_TRUE(std::holds_alternative<SendSnapshot>(leader.progress(3).state));
  acknowledge(leader, 3, Index(4));
  acknowledge(leader, 3, Index(5));
  save(leader, snapshot_at(9, 1));
  EXPECT_EQ(base(leader), 5U);
  acknowledge(leader, 3);
  EXPECT_EQ(base(leader), 9U);
}

}  // namespace
}  // namespace anchor::raft::compaction_test
