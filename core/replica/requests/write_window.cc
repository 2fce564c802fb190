#include "core/replica/requests/write_window.h"

#include <algorithm>
#include <utility>

namespace anchor {
namespace {

// A write that takes this long has timed out, or nearly.
constexpr Duration kTooSlow = 3900ms;
// Small writes are slow for other reasons than their size, such as slow syncs.
constexpr std::uint64_t kSmallestWindowBytes = 256 << 10;

}  // namespace

// A request has 4 s. A write may wait for the sync in progress, and then for its own.
Duration WriteWindow::window_time() const {
  return std::min<Duration>(1500ms + 2 * sync_time_, 3200ms);
}

Duration WriteWindow::time_for(std::uint64_t bytes) const {
  if (!limit_bytes_) return {};
  const auto percent = static_cast<Duration::rep>(100 * (bytes_ + bytes) / *limit_bytes_);
  return window_time() * percent / 100;
}

WriteWindow::Ticket WriteWindow::enter(std::uint64_t bytes, Instant now) {
  constexpr Duration kForgotten = 20s;
  if (limit_bytes_ && now - last_slow_write_ > kForgotten) limit_bytes_.reset();
  bytes_ += bytes;
  return {now, bytes, bytes_};
}

void WriteWindow::finish(Ticket& ticket, Instant now) {
  const Duration took = std::max<Duration>(now - ticket.sent, 1ms);
  const bool slow = took >= window_time();
  if (ticket.bytes != 0 && (took >= kTooSlow || limit_bytes_)) {
    const std::uint64_t carried = ticket.backlog_bytes * window_time().count() / took.count();
    limit_bytes_ = std::max(carried, slow ? kSmallestWindowBytes : *limit_bytes_);
    if (slow) last_slow_write_ = now;
  }
  cancel(ticket);
}

void WriteWindow::cancel(Ticket& ticket) {
  bytes_ -= std::exchange(ticket.bytes, 0);
}

}  // namespace anchor
