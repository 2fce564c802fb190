#pragma once

// etcd's services for locks and elections. Both keep a queue of keys "NAME/LEASE", whose oldest
// holds the lock or leads. etcd's client libraries use the same keys, so the two exclude each
// other.

#include <cstddef>
#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "server/etcd/calls/etcd_calls.h"
#include "server/streams/watch_pump.h"

namespace anchor::etcd {

// Returns the keys of the queue with this name.
kv::KeyRange queue_of(const std::string& name);
// Returns the oldest key of a queue, or with `before` the one that precedes it; null if there is
// none. Fails if the queue is too long to search.
std::expected<kv::ItemRef, Status> find_in_queue(const kv::RangeView& queue,
                                                 const kv::Item* before = nullptr);

// A watch that is open while this object lives.
struct ScopedWatch {
  ScopedWatch(server::WatchPump& its_pump, WatchId opened) : pump(its_pump), id(opened) {}
  ~ScopedWatch() { pump.close(id); }
  ScopedWatch(const ScopedWatch&) = delete;
  ScopedWatch& operator=(const ScopedWatch&) = delete;

  server::WatchPump& pump;
  const WatchId id;
};

// The calls Lock and Campaign, which wait until their key is the oldest.
class Queues {
 public:
  // Both must outlive this object.
  Queues(Calls& calls, server::WatchPump& pump) : calls_(calls), pump_(pump) {}

  void enter(const Call& call, const Request& request);
  // Call when the client has gone. Has no effect unless it waits.
  void abandon(io::HttpTicket ticket);
  // Fails all calls, or only those whose clients insist on a leader, and deletes their keys.
  void fail_all(const Status& status, bool only_if_leader_needed = false);

  // Call in each turn of the loop.
  void turn();
  // Fails the calls whose time is over. Call several times a second.
  void tick(Instant now);

 private:
  class Waiter;
  using Waiters = std::map<io::HttpTicket, std::shared_ptr<Waiter>>;

  Calls& calls_;
  server::WatchPump& pump_;
  Waiters waiters_;                              // those that have no answer yet
  std::map<std::uint64_t, std::size_t> counts_;  // of waiters, by connection
  std::set<io::HttpTicket> due_;                 // the key before theirs was deleted
  std::set<std::pair<Instant, io::HttpTicket>> deadlines_;
};

}  // namespace anchor::etcd
