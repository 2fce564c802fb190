#include "core/etcd/watch_pump.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace anchor::watch_pump_test {
namespace {

using State = WatchPump::State;

class Pump : public testing::Test, private WatchPump::Reader {
 protected:
  WatchId open(bool reads_ahead, const WatchedKeys& keys = {.key = "a"}) {
    return pump_.open({keys, store_.revision().next(), Caller(), reads_ahead}, *this);
  }
  void put(const std::string& key) { store_.apply(kv::Put{key, Bytes(), kv::Always{}}); }
  void drop_history() { store_.apply(kv::ChangeSettings{{{"history_revisions", 0}}}); }
  // Returns the number of events that the watch has.
  std::size_t take(WatchId id) {
    return std::get<Watches::Events>(pump_.take(id, 1 << 20, false)).events.size();
  }

  kv::Store store_;
  WatchPump pump_{store_, {.visits = 10}};
  int made_ready_ = 0;

 private:
  void changed(WatchId /*id*/, State from, State to) override {
    made_ready_ += from != State::kReady && to == State::kReady ? 1 : 0;
  }
};

TEST_F(Pump, TellsReaderOnceAboutChangesOfItsKeys) {
  for (const bool reads_ahead : {false, true}) {
    const WatchId id = open(reads_ahead);
    ASSERT_EQ(take(id), 0U);
    made_ready_ = 0;
    put("b");
    pump_.turn();
    EXPECT_EQ(pump_.state(id), State::kIdle);
    for (int i = 0; i < 2; ++i) {
      put("a");
      pump_.turn();
    }
    EXPECT_EQ(made_ready_, 1);
    EXPECT_EQ(take(id), 2U);
    EXPECT_EQ(pump_.state(id), State::kIdle);
    pump_.close(id);
  }
  EXPECT_EQ(pump_.size(), 0U);
}

TEST_F(Pump, OnlyWatchThatReadsAheadSurvivesCompactionOfUntakenEvent) {
  const WatchId lazy = open(false);
  const WatchId eager = open(true);
  put("a");
  pump_.turn();
  drop_history();
  pump_.turn();
  EXPECT_TRUE(std::holds_alternative<Watches::Resync>(pump_.take(lazy, 1 << 20, false)));
  EXPECT_EQ(take(eager), 1U);
}

TEST_F(Pump, WakesCrowdOverSeveralTurnsAndLosesNoEvent) {
  std::vector<std::pair<WatchId, std::size_t>> crowd(100);
  for (auto& [id, events] : crowd) id = open(true);
  for (int turn = 0; turn < 25 || pump_.has_work(); ++turn) {
    if (turn < 25) put("a");
    made_ready_ = 0;
    pump_.turn();
    EXPECT_LE(made_ready_, 10);
    for (auto& [id, events] : crowd) {
      while (pump_.state(id) == State::kReady) events += take(id);
      EXPECT_EQ(pump_.has_missed(id), events < store_.revision().value() - 1);
    }
  }
  for (const auto& [id, events] : crowd) EXPECT_EQ(events, 25U);
}

TEST_F(Pump, CrowdMissesNoChangesOfOtherKeys) {
  std::vector<WatchId> crowd;
  for (int i = 0; i < 100; ++i) {
    crowd.push_back(open(true, {.key = "m"}));
    crowd.push_back(open(true, WatchedKeys::of_range({"k", "n" + std::to_string(i)})));
  }
  for (int i = 0; i < 1000; ++i) put((i % 2 == 0 ? "a" : "z") + std::to_string(i));
  store_.apply(kv::DeleteRange{});
  pump_.turn();
  EXPECT_TRUE(pump_.lags());
  drop_history();
  while (pump_.has_work()) pump_.turn();
  for (const WatchId id : crowd) EXPECT_EQ(take(id), 0U);
}

TEST_F(Pump, LooksUpLargeDeleteOfWatchedKeysOverSeveralTurns) {
  std::vector<WatchId> crowd;
  for (int i = 0; i < 500; ++i) {
    put(std::to_string(i));
    crowd.push_back(open(true, {.key = std::to_string(i)}));
  }
  store_.apply(kv::DeleteRange{});
  pump_.turn();
  EXPECT_TRUE(pump_.lags());
  put("499");
  EXPECT_EQ(take(crowd.back()), 0U);
  while (pump_.has_work()) pump_.turn();
  EXPECT_EQ(made_ready_, 500);
  for (const WatchId id : crowd) EXPECT_EQ(take(id), id == crowd.back() ? 2U : 1U);
}

TEST_F(Pump, CompletesRevisionWhileLookupsLag) {
  for (int i = 0; i < 500; ++i) put("a" + std::to_string(i));
  const WatchId id = open(true, {.key = "a", .prefix = true});
  store_.apply(kv::DeleteRange{});
  pump_.turn();
  for (int i = 0; i < 500; ++i) put("b");
  EXPECT_EQ(std::get<Watches::Events>(pump_.take(id, 1 << 20, true)).events.size(), 500U);
  EXPECT_EQ(std::get<Watches::Events>(pump_.take(id, 1, true)).revision, store_.revision());
  EXPECT_TRUE(pump_.lags());
}

TEST_F(Pump, NestedPrefixesCountAsFewLookups) {
  std::vector<WatchId> nested;
  for (std::size_t length = 1; length <= 1000; ++length)
    nested.push_back(open(true, {.key = std::string(length, 'a'), .prefix = true}));
  for (const int changes : {10, 11}) {
    for (int i = 0; i < changes; ++i) put(std::string(600, 'a') + "b");
    pump_.notice_changes();
    EXPECT_EQ(pump_.lags(), changes == 11);
    while (pump_.has_work()) pump_.turn();
  }
  for (std::size_t i = 0; i < nested.size(); ++i) EXPECT_EQ(take(nested[i]), i < 600 ? 21U : 0U);
}

TEST_F(Pump, WakesWatchesOverSeveralTurnsAfterSnapshot) {
  std::vector<WatchId> crowd;
  crowd.reserve(100);
  for (int i = 0; i < 100; ++i) crowd.push_back(open(true, {.key = std::to_string(i)}));
  put("98");
  drop_history();
  store_.apply(kv::ChangeSettings{{{"history_revisions", 100}}});
  pump_.turn();
  EXPECT_LE(made_ready_, 20);
  EXPECT_TRUE(pump_.has_missed(crowd[97]));
  // Neither a newer change nor a read moves a watch past the gap.
  put("98");
  EXPECT_TRUE(std::holds_alternative<Watches::Resync>(pump_.take(crowd[99], 1, false)));
  pump_.close(crowd.back());
  crowd.pop_back();
  const WatchId later = open(true);
  put("a");
  while (pump_.has_work()) pump_.turn();
  for (const WatchId id : crowd) {
    EXPECT_EQ(pump_.state(id), State::kReady);
    EXPECT_TRUE(std::holds_alternative<Watches::Resync>(pump_.take(id, 1, false)));
  }
  EXPECT_EQ(take(later), 1U);
}

}  // namespace
}  // namespace anchor::watch_pump_test
