#include "server/process/shutdown.h"

#include <utility>

namespace anchor::server {

Shutdown::Shutdown(uv_loop_t* loop, const Times& times, Steps steps)
    : times_(times), steps_(std::move(steps)), timer_(loop, [this] { end_stage(); }) {}

void Shutdown::begin() {
  enter(Stage::kGrace, times_.grace);
  steps_.refuse_requests();
  hand_over();
}

void Shutdown::enter(Stage stage, Duration limit) {
  stage_ = stage;
  timer_.start(limit);
}

void Shutdown::end_stage() {
  switch (stage_) {
    case Stage::kGrace:
      // This server may have become the leader in the meantime.
      if (!hands_over_) hand_over();
      if (!hands_over_) return stop_listening();
      return enter(Stage::kHandOver, times_.hand_over - times_.grace);
    case Stage::kHandOver:
      return stop_listening();
    case Stage::kLastCall:
      enter(Stage::kDrain, times_.drain);
      return steps_.drain([this] { close(); });
    case Stage::kDrain:
      return close();
    case Stage::kRunning:
    case Stage::kClosing:
      break;
  }
}

// After a transfer, the other members need not detect that their leader is gone.
void Shutdown::hand_over() {
  hands_over_ = steps_.hand_over([this] {
    hands_over_ = false;
    if (stage_ == Stage::kHandOver) stop_listening();
  });
}

void Shutdown::stop_listening() {
  enter(Stage::kLastCall, times_.last_call);
  steps_.stop_listening();
}

void Shutdown::close() {
  if (std::exchange(stage_, Stage::kClosing) == Stage::kClosing) return;
  timer_.stop();
  steps_.close();
}

}  // namespace anchor::server
