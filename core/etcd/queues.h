#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <variant>

#include "core/etcd/backend.h"
#include "core/etcd/queue_cleanup.h"
#include "core/etcd/queue_keys.h"
#include "core/etcd/watch_pump.h"

namespace anchor::etcd {

struct QueueLimits {
  std::size_t keys = kQueueKeys;
  // Maximum waiting calls of a connection. Its other calls, such as Unlock, wait while 1,024 have
  // no answer.
  std::size_t calls_of_connection = 512;
};

// The calls Lock and Campaign, which wait until their key is the oldest of its queue.
class Queues {
 public:
  struct CallId {
    std::uint64_t connection = 0;
    std::uint64_t sequence = 0;
    friend auto operator<=>(const CallId&, const CallId&) = default;
  };
  struct Entry {
    std::string name;
    kv::LeaseId lease{};  // zero: as in etcd, the call gets a lease of a minute
    Bytes value{};
    Caller caller{};
    // The client prefers an error to waiting for a leader.
    bool needs_leader = false;
    std::optional<Instant> deadline{};
  };

  // The key was the oldest at `revision`.
  struct Acquired {
    LeaderKey leader;
    kv::Revision revision;
  };
  enum class Failure : std::uint8_t {
    kKeyGone,
    kTooManyKeys,
    kTooManyCalls,
    kDeadline,
    kAbandoned,
    kDismissed,
  };
  // An Outcome is that of a request which has failed.
  using Answer = std::variant<Acquired, Failure, Outcome>;
  using Answered = std::function<void(const Answer&)>;

  // Both references must outlive this object.
  Queues(Backend& backend, WatchPump& pump, QueueLimits limits = {})
      : backend_(backend), pump_(pump), limits_(limits) {}

  // Calls `answered` once, now or later. Requires: no call with this id waits.
  void enter(CallId id, Entry entry, Answered answered);
  // Call when the client has gone. Has no effect unless it waits.
  void abandon(CallId id);
  // Fails all calls, or only those whose clients insist on a leader.
  void dismiss(bool only_if_leader_needed);

  // Call after each step of the replica, when the pump has had its turn.
  void turn();
  // Fails the calls whose time is over. Call several times a second.
  void tick(Instant now);

 private:
  class Waiter;
  using Waiters = std::map<CallId, std::shared_ptr<Waiter>>;

  Backend& backend_;
  WatchPump& pump_;
  const QueueLimits limits_;
  QueueCleanup cleanup_{backend_};
  Waiters waiters_;                              // those that have no answer yet
  std::map<std::uint64_t, std::size_t> counts_;  // of waiters, by connection
  std::set<CallId> due_;                         // the key before theirs was deleted
  std::set<std::pair<Instant, CallId>> deadlines_;
};

}  // namespace anchor::etcd
