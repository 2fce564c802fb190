#pragma once

#include <cstddef>
#include <cstdint>

#include "core/base/fair_queue.h"
#include "core/base/time.h"

namespace anchor::io {

// The connections that wait for the next step of their TLS handshake.
//
// Clients give up after a few seconds. If a crowd were served in the order of its arrival, each
// handshake would begin when its client's time is nearly over, and few would end. So handshakes
// that have begun come first, then new ones, and last those that have already waited for a second.
// Each kind has a guaranteed part of the steps, and divides it equally among addresses.
class HandshakeQueue {
 public:
  // What a step is expected to cost.
  static constexpr Duration kUsualCost = 1ms;

  bool empty() const { return begun_.empty() && fresh_.empty() && late_.empty(); }
  // An address may count more than once.
  std::size_t client_count() const {
    return begun_.client_count() + fresh_.client_count() + late_.client_count();
  }

  void push(const Sender& connection, bool has_begun, Instant now) {
    (has_begun ? begun_ : fresh_).push(connection, cost_of(kUsualCost), {connection, now});
  }

  // Requires: !empty().
  Sender pop(Instant now) {
    constexpr Duration kLateAfter = 1s;
    ++steps_;
    if (steps_ % 16 == 1 && !late_.empty()) return late_.pop().connection;
    if (!begun_.empty() && (steps_ % 4 != 0 || fresh_.empty())) return begun_.pop().connection;
    while (!fresh_.empty()) {
      const Waiting next = fresh_.pop();
      if (now - next.since < kLateAfter) return next.connection;
      late_.push(next.connection, cost_of(kUsualCost), next);
    }
    return late_.pop().connection;
  }

  // Call when a step has cost this much more than usual.
  void charge(std::uint64_t client, Duration extra) {
    for (FairQueue<Waiting>* queue : {&begun_, &fresh_, &late_})
      queue->charge(client, cost_of(extra));
  }

 private:
  struct Waiting {
    Sender connection;
    Instant since;
  };

  static std::uint64_t cost_of(Duration time) {
    return static_cast<std::uint64_t>(std::chrono::nanoseconds(time).count());
  }

  FairQueue<Waiting> begun_;
  FairQueue<Waiting> fresh_;
  FairQueue<Waiting> late_;
  std::uint64_t steps_ = 0;
};

}  // namespace anchor::io
