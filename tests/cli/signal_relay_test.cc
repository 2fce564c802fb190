#include "cli/process/signal_relay.h"

#include <gtest/gtest.h>

#include <csignal>
#include <vector>

namespace anchor::cli::signal_relay_test {
namespace {

// Returns the signals that the command is sent by itself, although it is in the process group.
std::vector<int> passed_on(const std::vector<int>& received, int witnessed) {
  SignalRelay relay;
  const SignalRelay::Clock::time_point now;
  for (const int signal : received) relay.received(signal, now);
  relay.reported({.kind = GuardReport::Kind::kWitnessGot, .number = witnessed}, now);
  std::vector<int> signals;
  for (const GuardOrder& order : relay.take_orders(now + SignalRelay::kHeldFor)) {
    if (order.kind == GuardOrder::Kind::kSignal) signals.push_back(order.signal);
  }
  return signals;
}

// The witness did not run between the two signals, so the kernel has dropped its first one.
TEST(SignalRelay, DoesNotUndoStopOrContinuationOfGroup) {
  EXPECT_EQ(passed_on({SIGCONT, SIGTSTP}, SIGTSTP), std::vector<int>());
  EXPECT_EQ(passed_on({SIGTSTP, SIGCONT}, SIGCONT), std::vector<int>());
}

TEST(SignalRelay, PassesOnWhatOnlyAnchorctlGot) {
  EXPECT_EQ(passed_on({SIGTSTP, SIGCONT}, SIGTSTP), std::vector{SIGCONT});
  EXPECT_EQ(passed_on({SIGHUP, SIGCONT}, SIGCONT), std::vector{SIGHUP});
}

}  // namespace
}  // namespace anchor::cli::signal_relay_test
