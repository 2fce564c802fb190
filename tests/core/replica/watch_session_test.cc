#include "core/etcd/watch_session.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "tests/core/replica/replicas.h"

namespace anchor::etcd::watch_session_test {
namespace {

// More watches than a turn visits.
constexpr std::int64_t kMany = 10'000;

class ManyWatches : public testing::Test {
 protected:
  ManyWatches() {
    servers_.elect(1);
    sessions_.turn(Instant());
  }

  // Returns a stream whose watches of the key are named from 1.
  std::unique_ptr<WatchSession> open(const std::string& key, std::int64_t count) {
    auto session = std::make_unique<WatchSession>(
        sessions_, Caller(), WatchSession::Handlers{[this] { woken_ = true; }, [] {}});
    for (std::int64_t name = 1; name <= count; ++name) {
      session->take(
          CreateWatch{.range = kv::KeyRange::of_key(key), .name = name, .notifies_progress = true});
    }
    EXPECT_EQ(count_responses(*session), count);
    return session;
  }
  static std::int64_t count_responses(WatchSession& session) {
    std::int64_t count = 0;
    while (session.next()) ++count;
    return count;
  }
  void put(const std::string& key) {
    servers_[1].write(key);
    servers_.settle();
  }
  // Returns whether the turn has woken a stream.
  bool turn(Duration time) {
    woken_ = false;
    sessions_.turn(Instant() + time);
    return woken_;
  }

  Servers servers_{1};
  Backend backend_{servers_[1].replica(), nullptr};
  WatchPump pump_{servers_[1].store(), {.visits = 10}};
  WatchSessions sessions_{backend_, pump_, {.progress_interval = 5s, .watches = 2 * kMany}};
  bool woken_ = false;
};

TEST_F(ManyWatches, AreClosedOverSeveralTurnsAfterTheirStream) {
  open("a", 100).reset();
  put("a");
  woken_ = false;
  pump_.turn();
  EXPECT_EQ(pump_.size(), 90U);
  while (pump_.has_work()) pump_.turn();
  EXPECT_EQ(pump_.size(), 0U);
  EXPECT_FALSE(woken_);
}

TEST_F(ManyWatches, OfClosedStreamMakeRoomForNewOnes) {
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(open("a", 2 * kMany)->has_watches());
  EXPECT_LE(pump_.size(), 2U * kMany);
}

TEST_F(ManyWatches, GetPeriodicNoticesOverSeveralTurns) {
  const auto large = open("a", kMany);
  const auto small = open("a", 1);
  // The first interval has begun before the watches.
  do EXPECT_FALSE(turn(5s));
  while (sessions_.has_work());
  for (const Duration time : {10s, 15s}) {
    turn(time);
    EXPECT_EQ(count_responses(*large), 8192);
    turn(time);
    EXPECT_EQ(count_responses(*large), kMany - 8192);
    EXPECT_EQ(count_responses(*small), 1);
    EXPECT_FALSE(turn(time));
  }
}

TEST_F(ManyWatches, AreNotVisitedForRequestedNotice) {
  const auto large = open("a", kMany);
  const auto small = open("a", 100);
  const auto crowd = open("b", 20);
  put("b");
  for (WatchSession* session : {large.get(), small.get(), crowd.get()})
    session->take(RequestProgress{});
  EXPECT_EQ(count_responses(*large), 0);
  EXPECT_EQ(count_responses(*small), 1);
  EXPECT_EQ(count_responses(*crowd), 0);
  while (pump_.has_work()) pump_.turn();
  EXPECT_TRUE(turn(1s));
  EXPECT_EQ(count_responses(*large), 1);
  EXPECT_EQ(count_responses(*crowd), 21);
}

TEST_F(ManyWatches, RequestedNoticeWaitsForFutureWatchUntilThatIsCancelled) {
  const auto session = open("a", 1);
  session->take(
      CreateWatch{.range = kv::KeyRange::of_key("a"), .name = 2, .from = kv::Revision(9)});
  session->take(RequestProgress{});
  EXPECT_EQ(count_responses(*session), 1);
  session->take(CancelWatch{2});
  EXPECT_EQ(count_responses(*session), 2);
}

TEST_F(ManyWatches, ThatHaveNothingToSendAreSkippedOverSeveralTurns) {
  const auto session = open("a", kMany);
  for (const Duration time : {5s, 5s, 10s, 10s}) turn(time);
  for (std::int64_t name = 1; name < kMany; ++name) session->take(CancelWatch{name});
  EXPECT_EQ(count_responses(*session), kMany - 1);
  EXPECT_TRUE(turn(10s));
  EXPECT_EQ(count_responses(*session), 1);
}

}  // namespace
}  // namespace anchor::etcd::watch_session_test
