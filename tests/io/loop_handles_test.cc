#include "io/loop/loop_handles.h"

#include <gtest/gtest.h>

#include <csignal>
#include <optional>

namespace anchor::io::loop_handles_test {
namespace {

TEST(OwnedHandle, IsNotCalledAfterItsOwnerIsDestroyed) {
  EventLoop loop;
  bool called = false;
  Timer(loop.get(), [&] { called = true; }).start(0ms);
  loop.run();
  EXPECT_FALSE(called);
}

TEST(OwnedHandle, MayBeDestroyedInItsCallback) {
  EventLoop loop;
  int calls = 0;
  std::optional<Timer> timer;
  timer.emplace(loop.get(), [&] {
    if (calls == 2) timer.reset();
    ++calls;
  });
  timer->start(0ms, 1ms);
  loop.run();
  EXPECT_EQ(calls, 3);
}

TEST(OwnedHandle, DeliversSignal) {
  EventLoop loop;
  std::optional<SignalWatcher> watcher;
  watcher.emplace(loop.get(), SIGUSR1, [&] { watcher.reset(); });
  ASSERT_EQ(std::raise(SIGUSR1), 0);
  loop.run();
  EXPECT_FALSE(watcher);
}

TEST(CloseParts, CallsBackAfterLastPart) {
  std::function<void()> slow_part_closed;
  int calls = 0;
  close_parts({[](const auto& closed) { closed(); },
               [&](const auto& closed) { slow_part_closed = closed; }},
              [&] { ++calls; });
  EXPECT_EQ(calls, 0);
  slow_part_closed();
  EXPECT_EQ(calls, 1);
}

}  // namespace
}  // namespace anchor::io::loop_handles_test
