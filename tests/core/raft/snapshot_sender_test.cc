#include "core/raft/snapshot.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "tests/core/raft/raft_snapshots.h"

// How a leader sends a snapshot: dissertation 5.
namespace anchor::raft::snapshot_sender_test {
namespace {

std::vector<std::uint64_t> offsets(const std::vector<SnapshotChunk>& chunks) {
  std::vector<std::uint64_t> found;
  for (const SnapshotChunk& chunk : chunks) {
    found.push_back(std::get<InstallSnapshot>(chunk.message.body).offset);
  }
  return found;
}

void accept(Server& leader, std::uint64_t received_bytes) {
  leader.hear(3, leader.term(),
              SnapshotAccepted{.position = position(4, 1), .received_bytes = received_bytes});
}

using Offsets = std::vector<std::uint64_t>;

TEST(SnapshotSender, SendsChunksUpToWindow) {
  Server leader = make_sender();
  const auto chunks = leader.take_chunks();
  EXPECT_EQ(offsets(chunks), (Offsets{0, 100}));
  EXPECT_EQ(chunks[0].message.to, peer_of(3));
  EXPECT_EQ(chunks[0].max_bytes, 100U);
  accept(leader, 100);
  const auto last = leader.take_chunks();
  EXPECT_EQ(offsets(last), (Offsets{200}));
  EXPECT_EQ(last[0].max_bytes, 50U);
  accept(leader, 200);
  EXPECT_TRUE(leader.take_chunks().empty());
}

TEST(SnapshotSender, SendsEntriesOnceSnapshotIsInstalled) {
  Server leader = make_sender();
  leader.take_sent();
  leader.hear(3, leader.term(), AppendAccepted{Index(4), Round(0)});
  EXPECT_TRUE(leader.progress(3).replicating());
  const auto appended = leader.take<AppendEntries>(3);
  ASSERT_FALSE(appended.empty());
  EXPECT_EQ(appended.back().previous, position(4, 1));
  EXPECT_EQ(appended.back().entries.size(), 2U);
}

void wait_until_resending(Server& leader) {
  for (int beat = 0; beat < 4; ++beat) {
    leader.wait(kResend / 4);
    leader.hear(2, leader.term(), AppendAccepted{Index(6), Round(0)});
  }
}

void report_gap(Server& leader, std::uint64_t received_bytes, bool gap) {
  leader.hear(3, leader.term(), SnapshotAccepted{position(4, 1), received_bytes, gap});
}

TEST(SnapshotSender, ResendsOnlyOneByteAfterSilence) {
  Server leader = make_sender();
  accept(leader, 100);
  leader.take_chunks();
  wait_until_resending(leader);
  const auto question = leader.take_chunks();
  ASSERT_EQ(offsets(question), (Offsets{249}));
  EXPECT_EQ(question[0].max_bytes, 1U);
  report_gap(leader, 100, false);
  EXPECT_TRUE(leader.take_chunks().empty());
}

// Each chunk after a lost one reports the gap.
TEST(SnapshotSender, GoesBackOnceForGap) {
  Server leader = make_sender();
  accept(leader, 100);
  leader.take_chunks();
  report_gap(leader, 100, true);
  report_gap(leader, 100, true);
  EXPECT_EQ(offsets(leader.take_chunks()), (Offsets{100, 200}));
}

TEST(SnapshotSender, GoesBackAgainAfterQuestion) {
  Server leader = make_sender();
  accept(leader, 100);
  report_gap(leader, 100, true);
  leader.take_chunks();
  wait_until_resending(leader);
  report_gap(leader, 100, true);
  EXPECT_EQ(offsets(leader.take_chunks()), (Offsets{249, 100, 200}));
}

TEST(SnapshotSender, WidensWindowWhileLinkCarriesIt) {
  Options options = kSmall;
  options.snapshot_window_bytes = 1600;
  Server leader = make_sender(options, 100'000);
  std::uint64_t received = 0;
  std::vector<std::size_t> flights;
  for (int flight = 0; flight < 5; ++flight) {
    leader.wait(1ms);
    flights.push_back(leader.take_chunks().size());
    received += 100 * flights.back();
    accept(leader, received);
  }
  EXPECT_EQ(flights.front(), 4U);
  EXPECT_EQ(flights.back(), 16U);
}

TEST(SnapshotSender, NarrowsWindowWhileGapsRecur) {
  Options options = kSmall;
  options.snapshot_window_bytes = 1600;
  Server leader = make_sender(options, 100'000);
  std::uint64_t received = 0;
  for (int flight = 0; flight < 5; ++flight) {
    leader.wait(1ms);
    accept(leader, received += 100 * leader.take_chunks().size());
  }
  std::vector<std::size_t> resent;
  for (int gap = 0; gap < 3; ++gap) {
    accept(leader, received += 100);
    leader.wait(1ms);
    leader.take_chunks();
    report_gap(leader, received, true);
    leader.wait(1ms);
    resent.push_back(leader.take_chunks().size());
  }
  EXPECT_EQ(resent, (std::vector<std::size_t>{8, 4, 2}));
}

TEST(SnapshotSender, KeepsBegunTransferThroughLongPause) {
  Server leader = make_sender();
  accept(leader, 100);
  save(leader, snapshot_at(6, 1));
  pass(leader, 59s, {2});
  EXPECT_EQ(base(leader), 4U);
  pass(leader, 2s, {2});
  EXPECT_EQ(base(leader), 6U);
}

TEST(SnapshotSender, GivesFollowerTimeForAChunkAfterLongPause) {
  Server leader = make_sender();
  accept(leader, 100);
  save(leader, snapshot_at(6, 1));
  pass(leader, 30s, {2});
  pass(leader, 2s, {2, 3});
  EXPECT_EQ(base(leader), 4U);
  pass(leader, 5s, {2, 3});
  EXPECT_EQ(base(leader), 6U);
}

TEST(SnapshotSender, GivesUpOnFollowerThatOnlyPausesAgain) {
  Server leader = make_sender();
  accept(leader, 100);
  save(leader, snapshot_at(6, 1));
  for (int pause = 0; pause < 7; ++pause) {
    pass(leader, 10s, {2});
    pass(leader, 100ms, {2, 3});
  }
  EXPECT_EQ(base(leader), 6U);
}

TEST(SnapshotSender, RestartsTransferWhenReceivedDataIsDamaged) {
  Server leader = make_sender();
  accept(leader, 100);
  accept(leader, 200);
  leader.take_chunks();
  accept(leader, 0);
  wait_until_resending(leader);
  EXPECT_EQ(offsets(leader.take_chunks()), (Offsets{0, 100}));
}

// Answers may arrive in another order. If the leader resent chunks for each late answer, it would
// double the data in flight each time.
TEST(SnapshotSender, DoesNotResendChunksOnLateAnswer) {
  Server leader = make_sender();
  accept(leader, 100);
  leader.take_chunks();
  accept(leader, 0);
  EXPECT_TRUE(leader.take_chunks().empty());
  accept(leader, 200);
  wait_until_resending(leader);
  EXPECT_EQ(offsets(leader.take_chunks()), (Offsets{249}));
}

// Otherwise the follower would receive and discard the same damaged snapshot again and again.
TEST(SnapshotSender, RequestsNewSnapshotAfterTwoDamagedTransfers) {
  Server leader = make_sender();
  const auto wanted = [&] {
    bool wants = false;
    leader.step([&](Raft& raft) { wants = raft.take_snapshot_wanted(); });
    return wants;
  };
  accept(leader, 250);
  accept(leader, 0);
  EXPECT_FALSE(wanted());
  wait_until_resending(leader);
  accept(leader, 250);
  accept(leader, 0);
  EXPECT_EQ(leader.count_events<SnapshotDistrusted>(), 1U);
  EXPECT_TRUE(wanted());
  leader.take_chunks();
  save(leader, snapshot_at(6, 1));
  const auto chunks = leader.take_chunks();
  ASSERT_FALSE(chunks.empty());
  EXPECT_EQ(std::get<InstallSnapshot>(chunks[0].message.body).file, snapshot_at(6, 1));
}

TEST(SnapshotSender, ResumesTransferAfterBrokenConnection) {
  Server leader = make_sender();
  accept(leader, 100);
  leader.take_chunks();
  leader.step([](Raft& raft) { raft.peer_unreachable(id_of(3)); });
  EXPECT_EQ(offsets(leader.take_chunks()), (Offsets{100, 200}));
}

// The leader's state may be wrong, and so may its snapshot.
TEST(SnapshotSender, PausesTransferWhileNoMajorityHasSameState) {
  Server leader = make_sender();
  leader.take_chunks();
  leader.step([](Raft& raft) { raft.set_no_majority(true); });
  accept(leader, 100);
  EXPECT_TRUE(leader.take_chunks().empty());
  EXPECT_GT(*leader.raft().deadline(), leader.now());
  leader.step([](Raft& raft) { raft.set_no_majority(false); });
  EXPECT_EQ(offsets(leader.take_chunks()), (Offsets{200}));
}

TEST(SnapshotSender, StartsNoTransferWhileNoMajorityHasSameState) {
  Server leader = make_sender();
  leader.take_chunks();
  leader.hear(3, leader.term(), AppendAccepted{Index(6), Round(0)});
  leader.step([](Raft& raft) { raft.set_no_majority(true); });
  leader.hear(3, leader.term(),
              AppendAccepted{.match_index = Index(6), .round = {}, .snapshot_wanted = Index(3)});
  EXPECT_TRUE(leader.take_chunks().empty());
  // The leader still sends log entries.
  leader.take_sent();
  EXPECT_TRUE(leader.propose());
  EXPECT_FALSE(leader.take<AppendEntries>(3).front().entries.empty());
  leader.step([](Raft& raft) { raft.set_no_majority(false); });
  EXPECT_FALSE(leader.take_chunks().empty());
}

TEST(SnapshotSender, RequestsNoOtherSnapshotOnceWantedOneIsSaved) {
  Server leader = make_sender();
  leader.hear(3, leader.term(), AppendAccepted{Index(4), Round(0)});
  leader.hear(3, leader.term(),
              AppendAccepted{.match_index = Index(4), .round = {}, .snapshot_wanted = Index(5)});
  leader.step([](Raft& raft) { EXPECT_TRUE(raft.take_snapshot_wanted()); });
  leader.wait(1ms);  // the follower still needs the snapshot
  save(leader, snapshot_at(6, 1));
  leader.step([](Raft& raft) { EXPECT_FALSE(raft.take_snapshot_wanted()); });
  EXPECT_FALSE(leader.take_chunks().empty());
}

TEST(SnapshotSender, RespectsRateLimit) {
  Options options = kSmall;
  options.snapshot_bytes_per_second = 10'000;  // a chunk takes 10 ms
  Server leader = make_sender(options);
  EXPECT_EQ(offsets(leader.take_chunks()), (Offsets{0}));
  leader.wait(10ms - 1us);
  EXPECT_TRUE(leader.take_chunks().empty());
  EXPECT_LE(*leader.raft().deadline(), leader.now() + 1us);
  leader.wait(1us);
  EXPECT_EQ(offsets(leader.take_chunks()), (Offsets{100}));
}

Options at_twenty_seconds_a_chunk() {
  Options options = kSmall;
  options.snapshot_bytes_per_second = 5;
  return options;
}

// Server 4 never acknowledges a chunk, so its transfer is abandoned and started again and again. It
// must not use up the rate limit, or server 5 would get nothing.
TEST(SnapshotSender, SendsChunksToFollowersInTurnWithinRateLimit) {
  Server leader(Start{.configuration = configuration_of(5),
                      .log_terms = {1, 1, 1, 1, 1},
                      .options = at_twenty_seconds_a_chunk()});
  make_leader(leader);
  leader.complete_writes();
  for (const int member : {2, 3}) {
    leader.hear(member, leader.term(), AppendAccepted{Index(6), Round(0)});
  }
  pass(leader, kTimeout, {2, 3});
  save(leader, snapshot_at(4, 1, 2000));
  for (const int member : {4, 5}) {
    leader.hear(member, leader.term(),
                AppendRejected{.previous_index = Index(5), .hint = position(0, 0), .round = {}});
  }
  std::vector<std::string> receivers;
  std::uint64_t received = 0;
  for (int turn = 0; turn < 12; ++turn) {
    for (const SnapshotChunk& sent : leader.take_chunks()) {
      if (sent.max_bytes == 1) continue;  // a question
      receivers.push_back(sent.message.to.id.name());
      if (sent.message.to != peer_of(5)) continue;
      received += sent.max_bytes;
      leader.hear(5, leader.term(),
                  SnapshotAccepted{.position = position(4, 1), .received_bytes = received});
    }
    pass(leader, 20s, {2, 3, 4, 5});
  }
  EXPECT_EQ(std::ranges::count(receivers, "s4"), 6);
  EXPECT_EQ(std::ranges::count(receivers, "s5"), 6);
  EXPECT_EQ(received, 600U);
}

TEST(SnapshotSender, KeepsLogAndSnapshotDuringTransfer) {
  Server leader = make_sender();
  save(leader, snapshot_at(5, 1));
  save(leader, snapshot_at(6, 1));
  EXPECT_EQ(base(leader), 4U);
  EXPECT_EQ(leader.snapshots_kept(), (Positions{position(4, 1), position(5, 1), position(6, 1)}));
  leader.hear(3, leader.term(), AppendAccepted{Index(4), Round(0)});
  EXPECT_EQ(leader.snapshots_kept(), (Positions{position(5, 1), position(6, 1)}));
}

// Returns a leader whose log is limited to `log_entries` entries. Server 3 has installed the
// snapshot at index 4 and lacks the entries after it, which a newer snapshot covers by now.
Server make_leader_of_one_that_catches_up(std::uint64_t log_entries) {
  Options options = kSmall;
  options.log_bytes = log_entries * entry_bytes(entry_at(1, 1));
  Server leader = make_sender(options);
  save(leader, snapshot_at(6, 1));
  leader.hear(3, leader.term(), AppendAccepted{Index(4), Round(0)});
  return leader;
}

// Otherwise the follower would need one snapshot after another while clients write. For a follower
// that was not sent a snapshot, the leader would keep only a quarter of its log's limit.
TEST(SnapshotSender, KeepsLogUntilFollowerHasCaughtUp) {
  Server leader = make_leader_of_one_that_catches_up(5);
  EXPECT_EQ(base(leader), 4U);
  leader.hear(3, leader.term(), AppendAccepted{Index(5), Round(0)});
  EXPECT_EQ(base(leader), 4U);
  leader.hear(3, leader.term(), AppendAccepted{Index(6), Round(0)});
  EXPECT_EQ(base(leader), 6U);
}

// The leader refuses writes while the log is full, so it cannot wait for the next snapshot to
// compact the log.
TEST(SnapshotSender, CompactsLongLogAsFollowerCatchesUp) {
  Server leader = make_leader_of_one_that_catches_up(1);
  EXPECT_EQ(base(leader), 4U);
  leader.hear(3, leader.term(), AppendAccepted{Index(5), Round(0)});
  EXPECT_EQ(base(leader), 5U);
}

// The follower answers, but accepts no entries after the snapshot.
TEST(SnapshotSender, CompactsLongLogIfFollowerDoesNotCatchUp) {
  Server leader = make_leader_of_one_that_catches_up(1);
  pass(leader, 9 * kTimeout, {2, 3});
  EXPECT_EQ(base(leader), 4U);
  pass(leader, 2 * kTimeout, {2, 3});
  EXPECT_EQ(base(leader), 6U);
}

TEST(SnapshotSender, AbandonsTransferToSilentFollower) {
  Server leader = make_sender();
  save(leader, snapshot_at(6, 1));
  pass(leader, 9 * kTimeout, {2});
  EXPECT_EQ(base(leader), 4U);
  pass(leader, 2 * kTimeout, {2});
  EXPECT_EQ(base(leader), 6U);
  EXPECT_FALSE(std::holds_alternative<SendSnapshot>(leader.progress(3).state));
}

// Otherwise the leader would have to refuse writes because of this follower.
TEST(SnapshotSender, AbandonsTransferToSilentFollowerSoonerIfLogIsLong) {
  Options options = kSmall;
  options.log_bytes = 3 * entry_bytes(entry_at(1, 1));
  Server leader = make_sender(options);
  save(leader, snapshot_at(6, 1));
  pass(leader, 2 * kTimeout, {2});
  EXPECT_EQ(base(leader), 6U);
}

// The follower cannot influence the leader's rate limit.
TEST(SnapshotSender, DoesNotAbandonTransferThatRateLimitDelays) {
  Server leader = make_sender(at_twenty_seconds_a_chunk());
  accept(leader, 100);
  save(leader, snapshot_at(6, 1));
  leader.take_chunks();
  pass(leader, 41s, {2, 3});
  EXPECT_EQ(base(leader), 4U);
  auto chunks = leader.take_chunks();
  std::erase_if(chunks, [](const SnapshotChunk& question) { return question.max_bytes == 1; });
  EXPECT_EQ(offsets(chunks), (Offsets{100, 200}));
  pass(leader, 3s, {2, 3});
  EXPECT_EQ(base(leader), 6U);
}

// The follower has received everything and reads it back to verify it. That takes longer for a
// larger snapshot.
TEST(SnapshotSender, GivesFollowerTimeToVerifyLargeSnapshot) {
  const std::uint64_t size = 320 << 20;
  Server leader = make_sender(kSmall, size);
  leader.hear(3, leader.term(),
              SnapshotAccepted{.position = position(4, 1), .received_bytes = size});
  save(leader, snapshot_at(6, 1));
  pass(leader, 12s, {2, 3});
  EXPECT_EQ(base(leader), 4U);
  pass(leader, 2s, {2, 3});
  EXPECT_EQ(base(leader), 6U);
}

// Returns a limit for the size of the log with which a log of two entries has room for `room` more.
std::uint64_t log_bytes_with(std::uint64_t room) {
  return (2 + room) * entry_bytes(entry_at(1, 1));
}

TEST(SnapshotSender, SaysWhyWritesAreDelayed) {
  Options options = kSmall;
  options.log_bytes = log_bytes_with(1);
  Server leader = make_sender(options);
  leader.take_events();
  std::optional<Instant> wait;
  leader.step([&](Raft& raft) {
    EXPECT_TRUE(leader.policy().propose(raft, Bytes::copy_of("x")));
    wait = leader.policy().admission().delayed_until(raft);
  });
  EXPECT_TRUE(wait);
  const std::vector<Event> events = leader.take_events();
  ASSERT_FALSE(events.empty());
  EXPECT_TRUE(describe(events[0]).starts_with("delaying writes")) << describe(events[0]);
}

TEST(SnapshotSender, SaysWhyWritesAreRefusedAndWhenTheyResume) {
  Options options = kSmall;
  options.log_bytes = entry_bytes(entry_at(1, 1));
  Server leader = make_sender(options);
  const auto said = [&] {
    std::vector<std::string> texts;
    for (const Event& event : leader.take_events()) texts.push_back(describe(event));
    return texts;
  };
  const auto propose = [&] {
    bool taken = false;
    leader.step([&](Raft& raft) {
      taken = leader.policy().propose(raft, Bytes::copy_of("x")).has_value();
    });
    return taken;
  };
  said();
  EXPECT_FALSE(propose());
  const auto refuses = said();
  ASSERT_EQ(refuses.size(), 1U);
  EXPECT_TRUE(refuses[0].contains("kept until s3 has caught up")) << refuses[0];
  EXPECT_FALSE(propose());
  EXPECT_TRUE(said().empty());
  save(leader, snapshot_at(6, 1));
  leader.hear(3, leader.term(), AppendAccepted{Index(6), Round(0)});
  said();
  EXPECT_TRUE(propose());
  EXPECT_EQ(said(), std::vector<std::string>{"no longer delaying writes: the log is short enough"});
}

// Server 3 is removed while it is sent a snapshot. If the leader kept its log for this server, it
// could never compact it again.
TEST(SnapshotSender, KeepsNothingForRemovedMember) {
  Server leader = make_sender();
  save(leader, snapshot_at(6, 1));
  EXPECT_EQ(base(leader), 4U);
  ASSERT_TRUE(leader.change(remove(3)));
  acknowledge_all(leader, {2});
  EXPECT_EQ(base(leader), 6U);
}

TEST(SnapshotSender, KeepsNothingAfterSteppingDown) {
  Server leader = make_sender();
  save(leader, snapshot_at(6, 1));
  leader.hear(2, leader.term().next(), ReadIndexReply{});
  ASSERT_TRUE(leader.follows());
  EXPECT_EQ(base(leader), 6U);
}

}  // namespace
}  // namespace anchor::raft::snapshot_sender_test
