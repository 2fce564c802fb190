#pragma once

// The events in the responses of etcd's watches.

#include <cstddef>
#include <expected>
#include <memory>
#include <vector>

#include "core/replica/watches.h"
#include "server/etcd/messages/etcd_encoding.h"

namespace anchor::etcd {

// Changes that a watch sends, in order. A copy is cheap, and any thread may use it.
class EventQueue {
 public:
  explicit EventQueue(std::vector<Watches::Event> first, kv::History::Excerpt rest = {});

  bool empty() const { return next_ == first_->size() && rest_.empty(); }
  // Both require: !empty().
  const kv::Change& front() const {
    return next_ < first_->size() ? (*first_)[next_].change : rest_.front();
  }
  void pop_front();
  // Removes and returns the first event, and as many more as fit into `size_bytes` with it.
  EventQueue take_front(std::size_t size_bytes);

  // Returns the approximate size of the events; SIZE_MAX if they include an excerpt.
  std::size_t size_bytes() const;

 private:
  std::shared_ptr<const std::vector<Watches::Event>> first_;
  std::size_t next_ = 0;
  kv::History::Excerpt rest_;
};

// Returns the response with these events. For gRPC, this takes time for each event. `previous`: the
// events include the key-values before the changes.
std::expected<Encoded, Status> encode_events(const pb::WatchResponse& head, EventQueue events,
                                             bool previous, Form form);

}  // namespace anchor::etcd
