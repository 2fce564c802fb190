#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "core/base/fair_queue.h"
#include "core/base/time.h"
#include "io/serving/handshake_queue.h"

namespace anchor::io {

// Divides the time of an event loop among its connections. Bytes are no measure for that: a request
// of 30 bytes may take a millisecond, and thousands of connections may be ready at once.
//
// Connections are served as they come, until the time for that is up. The others wait for a round,
// in which they get short slices. Clients share the rounds by the cost of their slices.
//
// TLS handshakes wait apart, and together get half of the rounds. As clients of their own,
// thousands of new addresses would leave those that are connected almost nothing.
//
// The cost is processor time. Elapsed time would include pauses of the thread, as under a CPU
// quota. A connection that met one would wait until each of the others had been served for as long.
class ConnectionTurns {
 public:
  // A round ends after `time`, or when its slices have moved `bytes`.
  ConnectionTurns(Duration time, std::size_t bytes) : time_(time), bytes_(bytes) {}

  // Returns whether a connection may be served, or may continue its slice.
  bool has_time(Instant now) {
    if (!until_) until_ = now + (is_contested_ ? time_ / kSlices : time_);
    return now < *until_;
  }
  // Resets the time limit. Call when the loop stops serving connections.
  void pause() { until_.reset(); }

  // `expected` is the cost of the connection's last slice. Requires: it does not wait already.
  void wait(const Sender& connection, Duration expected) {
    waiting_.push(connection, cost_of(expected), {connection, expected});
  }
  void wait_for_handshake(const Sender& connection, bool has_begun, Instant now) {
    handshakes_.push(connection, has_begun, now);
  }
  bool empty() const { return waiting_.empty() && handshakes_.empty(); }

  // `used` is the processor time that the thread has used so far.
  void begin_round(Instant now, Duration used) {
    slice_begun_ = now;
    used_before_slice_ = used;
    round_ends_ = now + (is_contested_ ? time_ / 4 : time_);
    if (waiting_.client_count() + handshakes_.client_count() > 1) shared_until_ = now + 1s;
    round_bytes_ = 0;
  }
  // Returns the next connection; nullopt if the round is over. A round has at least one slice.
  std::optional<std::uint64_t> begin_slice() {
    pause();
    const bool is_over = slice_begun_ > round_ends_;
    is_contested_ = is_over && !empty() && slice_begun_ < shared_until_;
    if (empty() || is_over || round_bytes_ >= bytes_) return std::nullopt;
    until_ = slice_begun_ + time_ / kSlices;
    if (waiting_.empty() || handshakes_.empty()) owed_to_handshakes_ = {};
    serves_handshake_ = waiting_.empty() || owed_to_handshakes_ > Duration();
    served_ = serves_handshake_ ? Waiting{handshakes_.pop(slice_begun_), HandshakeQueue::kUsualCost}
                                : waiting_.pop();
    return served_.sender.connection;
  }
  // Returns the cost of the slice.
  Duration end_slice(Instant now, Duration used, std::size_t bytes) {
    const Duration elapsed = now - std::exchange(slice_begun_, now);
    const Duration ran = used - std::exchange(used_before_slice_, used);
    // Where processor time is counted in ticks, a slice has none or too much of it.
    const Duration took = ran == Duration() ? elapsed : std::min(ran, elapsed);
    round_bytes_ += bytes;
    owed_to_handshakes_ += serves_handshake_ ? -took : took;
    // Or a client could make each costly request on a new connection.
    if (const Duration extra = took - served_.expected; extra > Duration()) {
      serves_handshake_ ? handshakes_.charge(served_.sender.client, extra)
                        : waiting_.charge(served_.sender.client, cost_of(extra));
    }
    return took;
  }

 private:
  static constexpr int kSlices = 10;

  struct Waiting {
    Sender sender;
    Duration expected{};
  };

  // In nanoseconds, since the queue divides it by thousands of connections.
  static std::uint64_t cost_of(Duration time) {
    return static_cast<std::uint64_t>(std::chrono::nanoseconds(time).count());
  }

  const Duration time_;
  const std::size_t bytes_;
  std::optional<Instant> until_;
  // Several clients have waited lately, and the last round had too little time. Nearly all work is
  // then left to the rounds, and these are short: a large gRPC answer may need a turn for each
  // window.
  bool is_contested_ = false;
  Instant shared_until_{};
  FairQueue<Waiting> waiting_;
  HandshakeQueue handshakes_;
  // How much less time the handshakes have had than the others, since both began to wait.
  Duration owed_to_handshakes_{};
  Waiting served_;
  bool serves_handshake_ = false;
  Instant slice_begun_{};
  Duration used_before_slice_{};
  Instant round_ends_{};
  std::size_t round_bytes_ = 0;
};

}  // namespace anchor::io
