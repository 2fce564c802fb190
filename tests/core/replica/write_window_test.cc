#include "core/replica/requests/write_window.h"

#include <gtest/gtest.h>

namespace anchor::write_window_test {
namespace {

constexpr std::uint64_t kMiB = 1 << 20;

// Returns a window that has seen 4 MiB take 6 s.
WriteWindow slow_window() {
  WriteWindow window;
  WriteWindow::Ticket ticket = window.enter(4 * kMiB, Instant(-3s));
  window.finish(ticket, Instant(3s));
  return window;
}

TEST(WriteWindow, HasNoLimitWhileWritesAreInTime) {
  WriteWindow window;
  WriteWindow::Ticket ticket = window.enter(kMiB, Instant());
  window.finish(ticket, Instant(3s));
  window.enter(100 * kMiB, Instant(3s));
  EXPECT_TRUE(window.is_open());
  EXPECT_EQ(window.time_for(kMiB), 0s);
}

TEST(WriteWindow, ClosesAtWhatSlowLinkCarries) {
  WriteWindow window = slow_window();
  WriteWindow::Ticket ticket = window.enter(kMiB, Instant(3s));
  EXPECT_FALSE(window.is_open());
  EXPECT_EQ(window.time_for(kMiB), 3s);
  window.cancel(ticket);
  EXPECT_TRUE(window.is_open());
}

TEST(WriteWindow, WidensWithFastWrites) {
  WriteWindow window = slow_window();
  WriteWindow::Ticket ticket = window.enter(kMiB, Instant(3s));
  window.finish(ticket, Instant(3100ms));
  window.enter(10 * kMiB, Instant(4s));
  EXPECT_TRUE(window.is_open());
}

TEST(WriteWindow, ForgetsOldLimit) {
  WriteWindow window = slow_window();
  window.enter(100 * kMiB, Instant(30s));
  EXPECT_TRUE(window.is_open());
}

}  // namespace
}  // namespace anchor::write_window_test
