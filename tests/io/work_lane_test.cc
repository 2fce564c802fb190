#include "io/loop/work_lane.h"

#include <gtest/gtest.h>

#include <deque>
#include <future>
#include <string>

#include "io/loop/loop_handles.h"

namespace anchor::io::work_lane_test {
namespace {

TEST(WorkLane, ClientsTakeTurnsAndKeepTheirOrder) {
  EventLoop loop;
  WorkLane lane(loop.get(), WorkLane::Serves::kClients);
  std::string order;
  for (const char job : std::string("abcdeX"))
    lane.run([] {}, [&order, job] { order += job; }, {.client = job == 'X' ? 2U : 1U});
  loop.run();
  EXPECT_TRUE(order == "aXbcde" || order == "abXcde") << order;
}

TEST(WorkLane, DiskDoesNotWaitForWorkOfClients) {
  EventLoop loop;
  std::promise<void> disk_done;
  const auto await_disk = [done = disk_done.get_future().share()] {
    EXPECT_EQ(done.wait_for(10s), std::future_status::ready);
  };
  std::deque<WorkLane> lanes;
  for (int i = 0; i < 16; ++i)
    lanes.emplace_back(loop.get(), WorkLane::Serves::kClients).run(await_disk, [] {});
  lanes.emplace_back(loop.get()).run([&] { disk_done.set_value(); }, [] {});
  loop.run();
}

}  // namespace
}  // namespace anchor::io::work_lane_test
