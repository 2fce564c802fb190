#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "core/base/id_table.h"
#include "core/base/shares.h"
#include "core/etcd/backend.h"
#include "core/etcd/watch_messages.h"
#include "core/etcd/watch_pump.h"

namespace anchor::etcd {

class WatchSession;

struct WatchLimits {
  Duration progress_interval{};
  // Approximate size of the events in a response, unless one revision has more.
  std::size_t event_bytes = 1 << 20;
  // Maximum watches of a server. Clients that have few may exceed it (Shares).
  std::size_t watches = 1'000'000;
  // Maximum watches that a turn visits for periodic progress notices, and again for requested ones.
  std::size_t visits = 8 << 10;
};

// What the watch sessions of a server share.
class WatchSessions {
 public:
  // This object and `pump` must outlive the sessions.
  WatchSessions(Backend& backend, WatchPump& pump, WatchLimits limits)
      : backend_(backend), pump_(pump), limits_(limits) {}

  // Wakes the sessions whose progress notices are due. Call after each step of the replica, and
  // several times a second.
  void turn(Instant now);
  // Returns whether work is left for the next turn.
  bool has_work() const { return notifying_ || visits_left_ == 0; }

 private:
  friend class WatchSession;

  void notify_progress();
  // Returns whether this turn has room for these visits, and if so counts them.
  bool may_visit(std::size_t watches);

  Backend& backend_;
  WatchPump& pump_;
  const WatchLimits limits_;
  std::uint64_t last_number_ = 0;
  std::map<std::uint64_t, WatchSession*> open_;
  // Sessions that wait for a later turn, or until this server has applied more.
  std::set<std::uint64_t> behind_;
  Shares watch_counts_;
  Instant next_progress_{};
  // While periodic notices are made: the number of the session that is next.
  std::optional<std::uint64_t> notifying_;
  std::size_t visits_left_ = limits_.visits;
};

// One stream of etcd's call Watch, which carries any number of watches. A response is made only
// when the client has room for it.
class WatchSession {
 public:
  struct Handlers {
    // next() may have something new. Must not call the session.
    std::function<void()> wake;
    // The oldest command was served, so the client may send another.
    std::function<void()> served;
  };

  WatchSession(WatchSessions& all, const Caller& caller, Handlers handlers);
  ~WatchSession();
  WatchSession(const WatchSession&) = delete;
  WatchSession& operator=(const WatchSession&) = delete;

  void take(WatchCommand command);
  // Returns nullopt if there is no response now.
  std::optional<WatchResponse> next();
  // Returns how many changes next() has examined since the last call.
  std::size_t take_examined() { return std::exchange(examined_, 0); }
  bool has_commands() const { return !inbox_.empty(); }
  bool has_watches() const { return !ids_.empty(); }

 private:
  friend class WatchSessions;
  using State = WatchPump::State;
  struct Watch {
    std::int64_t name = 0;
    kv::Revision from{};
    bool previous = false;
    bool fragments = false;
    bool notifies_progress = false;
    bool was_quiet = false;  // open and without events since the last interval began
  };

  class Reader;

  void changed(WatchId id, State from, State to);
  WatchResponse response_for(std::int64_t name, WatchResponse::Body body) const;

  std::optional<WatchResponse> serve_command();
  std::optional<WatchResponse> serve(const CreateWatch& create);
  std::optional<WatchResponse> serve(const CancelWatch& cancel);
  std::optional<WatchResponse> serve(RequestProgress request);
  std::optional<WatchResponse::Refused> refusal_of(const CreateWatch& create) const;
  void await_rights();
  // Returns the watch's name.
  std::int64_t open(const CreateWatch& create);
  WatchResponse end(std::int64_t name, WatchResponse::Body reason);
  void close(std::int64_t name);

  std::optional<WatchResponse> serve_ready_watch();
  WatchResponse next_fragment();

  bool has_sent_all();
  // Makes a turn wake the session when this server has applied the revision.
  void wake_at(kv::Revision revision);
  // Continues while `visits` last. Returns whether it has reached the last watch.
  bool notify_progress(std::size_t& visits);

  WatchSessions& all_;
  WatchPump& pump_;
  const kv::Store& store_;
  const std::uint64_t number_;
  const Caller caller_;
  const Handlers handlers_;
  // Callbacks that may outlive this object hold a weak pointer to it.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
  std::unique_ptr<Reader> reader_;
  std::deque<WatchCommand> inbox_;
  // For the first command in the inbox.
  enum class Rights : std::uint8_t { kMayBeOld, kAwaited, kCurrent } rights_{};
  std::optional<WatchResponse> fragmented_;     // the events that are still to be sent
  std::map<std::int64_t, WatchId> ids_;         // by name
  IdTable<Watch> watches_;                      // by WatchId
  std::map<kv::Revision, std::size_t> starts_;  // the number of watches for each `from`
  std::int64_t next_name_ = 0;
  std::int64_t next_notified_ = INT64_MIN;  // the name at which notify_progress() continues
  std::deque<WatchId> ready_;
  std::size_t examined_ = 0;
  std::ptrdiff_t busy_count_ = 0;  // watches that are not idle
  bool progress_requested_ = false;
  // The notice must not be older than an answer that this server has given before the request.
  kv::Revision progress_from_;
  // While the session is behind: the revision at which it can continue.
  kv::Revision awaited_;
};

}  // namespace anchor::etcd
