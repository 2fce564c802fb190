#include <gtest/gtest.h>

#include <string>

#include "server/process/shutdown.h"

namespace anchor::server::shutdown_steps_test {
namespace {

constexpr Duration kNever = std::chrono::hours(1);

class ShutdownSteps : public testing::Test {
 protected:
  // Runs a shutdown, and returns its steps. `leads` is asked before each transfer.
  std::string run(Duration hand_over_limit, Duration drain_limit,
                  const std::function<bool(const Shutdown::Done&)>& leads) {
    std::string steps;
    Shutdown shutdown(
        loop_.get(),
        {.grace = 1ms, .hand_over = hand_over_limit, .last_call = 1ms, .drain = drain_limit},
        {.refuse_requests = [&] { steps += "refuse "; },
         .hand_over =
             [&](const Shutdown::Done& done) {
               const bool begun = leads(done);
               if (begun) steps += "transfer ";
               return begun;
             },
         .stop_listening = [&] { steps += "unlisten "; },
         .drain =
             [&](const Shutdown::Done& done) {
               steps += "drain ";
               if (drain_limit == kNever) done();
             },
         .close = [&] { steps += "close"; }});
    shutdown.begin();
    loop_.run();
    shutdown.close();
    return steps;
  }

  io::EventLoop loop_;
};

TEST_F(ShutdownSteps, OfFollowerDoNotWaitForTransfer) {
  EXPECT_EQ(run(kNever, kNever, [](const auto&) { return false; }), "refuse unlisten drain close");
}

TEST_F(ShutdownSteps, EndAlthoughTransferAndRequestsHang) {
  EXPECT_EQ(run(2ms, 1ms, [](const auto&) { return true; }),
            "refuse transfer unlisten drain close");
}

TEST_F(ShutdownSteps, WaitForTransferOfServerThatBecameLeaderMeanwhile) {
  Shutdown::Done transferred;
  io::Timer transfer(loop_.get(), [&] { transferred(); });
  int asked = 0;
  const auto leads = [&](const Shutdown::Done& done) {
    if (++asked == 1) return false;
    transferred = done;
    transfer.start(1ms);
    return true;
  };
  EXPECT_EQ(run(kNever, kNever, leads), "refuse transfer unlisten drain close");
}

}  // namespace
}  // namespace anchor::server::shutdown_steps_test
