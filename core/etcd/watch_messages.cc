#include "core/etcd/watch_messages.h"

#include <utility>

namespace anchor::etcd {

WatchEvents::WatchEvents(std::vector<Watches::Event> first, kv::History::Excerpt rest)
    : first_(std::make_shared<const std::vector<Watches::Event>>(std::move(first))),
      rest_(std::move(rest)) {}

void WatchEvents::pop_front() {
  if (next_ < first_->size()) {
    ++next_;
  } else {
    rest_.pop_front();
  }
}

WatchEvents WatchEvents::take_front(std::size_t size_bytes) {
  std::vector<Watches::Event> taken;
  for (std::size_t bytes = 0; !empty(); pop_front()) {
    bytes += front().size_bytes();
    if (bytes > size_bytes && !taken.empty()) break;
    taken.push_back({front()});
  }
  return WatchEvents(std::move(taken));
}

std::size_t WatchEvents::size_bytes() const {
  if (!rest_.empty()) return SIZE_MAX;
  std::size_t bytes = 0;
  for (std::size_t at = next_; at < first_->size(); ++at)
    bytes += (*first_)[at].change.size_bytes();
  return bytes;
}

}  // namespace anchor::etcd
