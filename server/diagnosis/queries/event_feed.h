#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <string>
#include <utility>

#include "core/base/caller.h"
#include "core/base/time.h"
#include "core/kv/users/access.h"
#include "server/process/server_log.h"

namespace anchor::server {

// Passes the events of the log to clients. A client reads the kept events at its own pace. A slow
// one misses events, which their ids show, and delays no other client.
class EventFeed {
 public:
  // Maximum time for which a subscription is silent: after that, a heartbeat is due.
  static constexpr Duration kHeartbeatInterval = 10s;

  class Subscription {
   public:
    // `from` is the first id to show; nullopt: only new events. `wake` is called when the results
    // of the functions below may have changed.
    Subscription(EventFeed& feed, std::optional<std::uint64_t> from, const Caller& caller,
                 std::function<void()> wake);
    ~Subscription() { feed_.subscriptions_.erase(place_); }
    Subscription(const Subscription&) = delete;
    Subscription& operator=(const Subscription&) = delete;

    std::uint64_t next_id() const { return std::max(next_id_, feed_.events_.first_id()); }
    bool has_event() const { return next_id() < feed_.events_.next_id(); }
    // Returns the event of next_id() as JSON, and advances. Requires: has_event().
    const std::string& take_event();
    // Returns whether a heartbeat is due, and clears that.
    bool take_heartbeat() { return std::exchange(heartbeat_due_, false); }
    // The caller has lost the `monitor` permission, and must get no more events.
    bool denied() const { return denied_; }
    // The stream should end when it has sent the remaining events.
    bool ended() const { return ended_; }

   private:
    friend class EventFeed;

    EventFeed& feed_;
    const std::list<Subscription*>::iterator place_;
    const Caller caller_;
    const std::function<void()> wake_;
    std::uint64_t next_id_;
    bool heartbeat_due_ = false;
    bool denied_ = false;
    bool ended_ = false;
  };

  // `events` must outlive this object, which must outlive its subscriptions.
  explicit EventFeed(const RecentEvents& events) : events_(events) {}
  EventFeed(const EventFeed&) = delete;
  EventFeed& operator=(const EventFeed&) = delete;

  // Denies the subscriptions whose callers no longer have the right. Call before turn().
  void check_rights(const kv::Access& access);
  // Wakes subscriptions for new events and due heartbeats. Call in each turn of the loop.
  void turn(Instant now);
  // Ends all subscriptions.
  void end();

 private:
  const RecentEvents& events_;
  std::list<Subscription*> subscriptions_;
  std::uint64_t shown_up_to_ = 0;
  std::uint64_t checked_version_ = 0;
  Instant last_heartbeat_{};
};

}  // namespace anchor::server
