#include "sim/world/tcp_flow.h"

#include <algorithm>

namespace anchor::sim {
namespace {

// Returns the limit that Linux's send buffer sets, or else the average window under random loss:
// 1.22 packets divided by the root of the probability (Mathis and others, 1997).
std::uint64_t largest_window_bytes(std::uint32_t loss_ppm) {
  if (loss_ppm == 0) return 3 << 20;
  std::uint64_t root = 1;
  while (root * root < loss_ppm) ++root;
  return TcpFlow::kPacketBytes * 1220 / root;
}

}  // namespace

Instant TcpFlow::send(const Path& path, Instant now, std::uint64_t bytes) {
  constexpr std::uint64_t kHeaderBytes = 52;
  for (Instant at = std::max(now, free_at_);; at = std::max(free_at_, flight_ends_)) {
    if (at >= flight_ends_) begin_flight(path, at);
    const std::uint64_t part = std::min(bytes, window_bytes_ - used_bytes_);
    used_bytes_ += part;
    bytes -= part;
    free_at_ = at + path.bandwidth.time_for(part + (part / kPacketBytes + 1) * kHeaderBytes);
    if (bytes == 0) return free_at_;
  }
}

void TcpFlow::begin_flight(const Path& path, Instant at) {
  if (2 * used_bytes_ > window_bytes_) {
    window_bytes_ = std::min(2 * used_bytes_, largest_window_bytes(path.loss_ppm));
    window_checked_ = free_at_;
  }
  const Duration timeout = path.round_trip + 200ms;
  for (; window_bytes_ > kFirstWindowBytes && window_checked_ + timeout <= at;
       window_checked_ += timeout) {
    window_bytes_ = std::max(kFirstWindowBytes, window_bytes_ / 2);
  }
  used_bytes_ = 0;
  flight_ends_ = at + path.round_trip;
}

// The part of the window that the link itself does not hold waits in the queue.
Duration TcpFlow::backlog(const Path& path, Instant now) const {
  const Duration queued = path.bandwidth.time_for(window_bytes_) - path.round_trip;
  return std::max(Duration(), std::min(free_at_ - now, queued));
}

}  // namespace anchor::sim
