#include "core/etcd/observer.h"

#include <utility>

namespace anchor::etcd {

Observer::Observer(Backend& backend, WatchPump& pump, Wanted wanted, std::function<void()> wake)
    : backend_(backend), pump_(pump), wanted_(std::move(wanted)), wake_(std::move(wake)) {
  look();
}

std::optional<Observer::Response> Observer::next() {
  while (unsent_.empty() && watch_ && pump_.state(watch_->id) == WatchPump::State::kReady)
    take_events();
  if (unsent_.empty()) return std::nullopt;
  Response response = std::move(unsent_.front());
  unsent_.pop_front();
  return response;
}

void Observer::look() {
  watch_.reset();
  backend_.submit(Read{.of = queue_of(wanted_.name), .examined_keys = wanted_.most_keys},
                  wanted_.caller, [this, alive = std::weak_ptr(alive_)](const Outcome& outcome) {
                    if (alive.expired()) return;
                    take_queue(outcome);
                    if (!unsent_.empty()) wake_();
                  });
}

void Observer::take_queue(const Outcome& outcome) {
  if (const kv::Denied* denied = denial_in(outcome)) return end(*denied);
  const auto* read = std::get_if<RangeRead>(&outcome);
  if (read == nullptr) {
    return backend_.later(
        [this, alive = std::weak_ptr(alive_)] {
          if (!alive.expired()) look();
        },
        wanted_.caller.sender);
  }
  if (read->view.count() > wanted_.most_keys) return end(TooManyKeys{});
  const kv::ItemRef leader = first_in(read->view);
  has_leader_ = static_cast<bool>(leader);
  if (has_leader_) show(leader);
  const WatchedKeys keys{has_leader_ ? std::string(leader->key()) : wanted_.name + "/",
                         !has_leader_};
  watch_.emplace(pump_, pump_.open({keys, read->revision.next(), wanted_.caller, true}, *this));
}

void Observer::take_events() {
  constexpr std::size_t kEventBytes = 64 << 10;
  const auto taken = pump_.take(watch_->id, kEventBytes, false);
  if (const auto* denied = std::get_if<kv::Denied>(&taken)) return end(*denied);
  const auto* read = std::get_if<Watches::Events>(&taken);
  if (read == nullptr) return look();
  for (const Watches::Event& event : read->events) {
    if (!has_leader_ || !event.change.after) return look();
    show(event.change.after);
  }
}

void Observer::show(const kv::ItemRef& leader) {
  if (!kv::equal(std::exchange(shown_, leader), leader)) unsent_.emplace_back(leader);
}

void Observer::end(Response reason) {
  watch_.reset();
  unsent_.push_back(std::move(reason));
}

void Observer::changed(WatchId /*id*/, WatchPump::State /*from*/, WatchPump::State to) {
  if (to == WatchPump::State::kReady) wake_();
}

}  // namespace anchor::etcd
