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

 private:
  friend class WatchSession;

  Backend& backend_;
  WatchPump& pump_;
  const WatchLimits limits_;
  std::uint64_t last_number_ = 0;
  std::map<std::uint64_t, WatchSession*> open_;
  // Sessions whose progress notice waits until this server has applied more.
  std::set<std::uint64_t> behind_;
  Shares watch_counts_;
  Instant next_progress_{};
};

// One stream of etcd's call Watch, which carries any number of watches. A response is made only
// when the client has room for it.
class WatchSession final : private WatchPump::Reader {
 public:
  struct Handlers {
    // next() may have something new. Must not call the session.
    std::function<void()> wake;
    // The oldest command was served, so the client may send another.
    std::function<void()> served;
  };

  WatchSession(WatchSessions& all, const Caller& caller, Handlers handlers);
  ~WatchSession() override;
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
    bool was_quiet = true;  // since the last interval began
  };

  void changed(WatchId id, State from, State to) override;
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
  void notify_progress();

  WatchSessions& all_;
  WatchPump& pump_;
  const kv::Store& store_;
  const std::uint64_t number_;
  const Caller caller_;
  const Handlers handlers_;
  // Callbacks that may outlive this object hold a weak pointer to it.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
  std::deque<WatchCommand> inbox_;
  // For the first command in the inbox.
  enum class Rights : std::uint8_t { kMayBeOld, kAwaited, kCurrent } rights_{};
  std::optional<WatchResponse> fragmented_;  // the events that are still to be sent
  std::map<std::int64_t, WatchId> ids_;      // by name
  IdTable<Watch> watches_;                   // by WatchId
  std::int64_t next_name_ = 0;
  std::deque<WatchId> ready_;
  std::size_t examined_ = 0;
  std::ptrdiff_t busy_count_ = 0;  // watches that are not idle
  bool progress_requested_ = false;
  // The notice must not be older than an answer that this server has given before the request.
  kv::Revision progress_from_;
  // While the session is behind: the revision at which the notice can be sent.
  kv::Revision awaited_;
};

}  // namespace anchor::etcd
