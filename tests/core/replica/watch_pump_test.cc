#include "core/etcd/watch_pump.h"

#include <gtest/gtest.h>

#include <string>

namespace anchor::watch_pump_test {
namespace {

using State = WatchPump::State;

class Pump : public testing::Test, private WatchPump::Reader {
 protected:
  WatchId open(bool reads_ahead) {
    return pump_.open({{.key = "a"}, store_.revision().next(), Caller(), reads_ahead}, *this);
  }
  void put(const std::string& key) { store_.apply(kv::Put{key, Bytes(), kv::Always{}}); }
  void drop_history() { store_.apply(kv::ChangeSettings{{{"history_revisions", 0}}}); }
  // Returns the number of events that the watch has.
  std::size_t take(WatchId id) {
    return std::get<Watches::Events>(pump_.take(id, 1 << 20, false)).events.size();
  }

  kv::Store store_;
  WatchPump pump_{store_};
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

}  // namespace
}  // namespace anchor::watch_pump_test
