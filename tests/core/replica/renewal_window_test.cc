#include "core/etcd/renewal_window.h"

#include <gtest/gtest.h>

#include <deque>

#include "core/replica/replica_state.h"

namespace anchor::etcd::renewal_window_test {
namespace {

// Returns how many of these renewals may be handed over.
int offer(RenewalWindow& window, int renewals) {
  int entered = 0;
  while (entered < renewals && window.enter()) ++entered;
  return entered;
}

TEST(RenewalWindow, ThousandsOfBusyStreamsFitIntoReplica) {
  RenewalWindow::Room room;
  std::deque<RenewalWindow> streams;
  while (streams.size() < 3000) EXPECT_GE(offer(streams.emplace_back(room), 200), 1);
  EXPECT_LT(room.renewals, ReplicaOptions().waiting_requests);
  streams.clear();
  EXPECT_EQ(room.renewals, 0U);
  EXPECT_EQ(room.busy_streams, 0U);
}

TEST(RenewalWindow, LateStreamGetsItsShareAsAnswersArrive) {
  RenewalWindow::Room room{.size = 10};
  RenewalWindow early(room);
  RenewalWindow late(room);
  EXPECT_EQ(offer(early, 100), 10);
  EXPECT_EQ(offer(late, 100), 1);
  for (int answer = 0; answer < 10; ++answer) {
    early.leave();
    offer(early, 100);
  }
  late.leave();
  EXPECT_EQ(offer(late, 100), 5);
}

}  // namespace
}  // namespace anchor::etcd::renewal_window_test
