#include "server/diagnosis/queries/event_feed.h"

namespace anchor::server {

EventFeed::Subscription::Subscription(EventFeed& feed, std::optional<std::uint64_t> from,
                                      const Caller& caller, std::function<void()> wake)
    : feed_(feed),
      place_(feed.subscriptions_.insert(feed.subscriptions_.end(), this)),
      caller_(caller),
      wake_(std::move(wake)),
      next_id_(from ? feed.events_.from(*from) : feed.events_.next_id()) {
  // The rights may have changed since the request was admitted.
  feed_.checked_version_ = 0;
}

const std::string& EventFeed::Subscription::take_event() {
  const std::uint64_t id = next_id();
  next_id_ = id + 1;
  return feed_.events_.at(id);
}

void EventFeed::check_rights(const kv::Access& access) {
  if (std::exchange(checked_version_, access.version()) == access.version()) return;
  for (Subscription* each : subscriptions_) {
    if (!access.check(each->caller_, kv::Right::kMonitor)) continue;
    each->denied_ = true;
    each->wake_();
  }
}

void EventFeed::turn(Instant now) {
  const bool beat = now - last_heartbeat_ >= kHeartbeatInterval;
  const bool news = std::exchange(shown_up_to_, events_.next_id()) != events_.next_id();
  if (beat) last_heartbeat_ = now;
  if (!beat && !news) return;
  for (Subscription* each : subscriptions_) {
    each->heartbeat_due_ |= beat;
    each->wake_();
  }
}

void EventFeed::end() {
  for (Subscription* each : subscriptions_) {
    each->ended_ = true;
    each->wake_();
  }
}

}  // namespace anchor::server
