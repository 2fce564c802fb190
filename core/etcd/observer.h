#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "core/etcd/backend.h"
#include "core/etcd/queue_keys.h"
#include "core/etcd/watch_pump.h"

namespace anchor::etcd {

// The call Observe, which shows each value that the leader of an election proclaims. Follows the
// leader's key, or while there is none the whole queue.
class Observer final : private WatchPump::Reader {
 public:
  struct Wanted {
    std::string name;
    Caller caller{};
    std::size_t most_keys = kQueueKeys;
  };
  struct TooManyKeys {};
  // The leader's key, or why the call ends.
  using Response = std::variant<kv::ItemRef, kv::Denied, TooManyKeys>;

  // `wake` is called when next() may have something new, and must not call this object. `pump` must
  // outlive this object.
  Observer(Backend& backend, WatchPump& pump, Wanted wanted, std::function<void()> wake);

  // Returns nullopt if there is no response now. Call when the client has room for one.
  std::optional<Response> next();

 private:
  void look();
  void take_queue(const Outcome& outcome);
  void take_events();
  void show(const kv::ItemRef& leader);
  void end(Response reason);
  void changed(WatchId id, WatchPump::State from, WatchPump::State to) override;

  Backend& backend_;
  WatchPump& pump_;
  const Wanted wanted_;
  const std::function<void()> wake_;
  // Callbacks that may outlive this object hold a weak pointer to it.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
  std::optional<ScopedWatch> watch_;
  bool has_leader_ = false;
  kv::ItemRef shown_;
  std::deque<Response> unsent_;
};

}  // namespace anchor::etcd
