#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/base/fair_queue.h"
#include "core/base/id_table.h"
#include "core/kv/store/store.h"
#include "core/replica/reads/watches.h"

namespace anchor {

struct PumpLimits {
  // Maximum changes that one read examines.
  std::size_t changes_per_read = 4096;
  // Approximate size of the events that a watch reads ahead. With thousands of watches it is less.
  std::size_t held_bytes = 4 << 10;
  // Approximate number of changes that a turn examines; a few milliseconds.
  std::size_t cost_per_turn = 64 << 10;
  // Maximum watches that are told about changes at once, and that are woken or freed in a turn.
  std::size_t visits = 8 << 10;
};

// The watches of both APIs: finds those that have something to send, and tells their readers. A
// reader takes the events when its client has room for them.
class WatchPump {
 public:
  enum class State : std::uint8_t {
    kIdle,       // has returned everything up to the store's revision; but see lags()
    kSearching,  // turn() looks for its next events
    kReady,      // take() may return events, or the end of the watch
  };
  class Reader {
   public:
    virtual ~Reader() = default;
    // Called during the pump's functions, also with equal states. Must not call the pump.
    virtual void changed(WatchId id, State from, State to) = 0;
  };
  // A reader that the pump can keep until it has closed all of the reader's watches.
  class ClosingReader : public Reader {
   public:
    // Forgets one watch and returns it; nullopt if none is left. Must not call the pump.
    virtual std::optional<WatchId> take_watch() = 0;
  };
  struct Wanted {
    WatchedKeys keys;
    kv::Revision from;
    Caller caller;
    // The watch holds the first few events that were not taken, and is ready only when it has some.
    // So it ends because of a compaction only if that has reached events which are unread.
    bool reads_ahead = false;
    // The watch ends as if `from` had been compacted.
    bool outdated = false;
  };
  // After Resync or Denied, the watch must be closed.
  using Taken = std::variant<Watches::Events, Watches::Resync, kv::Denied>;

  // `store` must outlive all calls but close().
  explicit WatchPump(const kv::Store& store, PumpLimits limits = {})
      : store_(store), limits_(limits) {}

  const kv::Store& store() const { return store_; }
  // `reader` must live until close().
  WatchId open(Wanted wanted, Reader& reader);
  void close(WatchId id);
  // Closes the reader's watches in the next turns.
  void close_later(std::unique_ptr<ClosingReader> reader) { closing_.push_back(std::move(reader)); }
  std::size_t size() const { return watches_.size(); }
  State state(WatchId id) const { return at(id).state; }
  // As in Watches: an idle watch may yet be woken for changes that the store has already.
  bool lags() const { return positions_.lags(); }
  bool has_missed(WatchId id) const { return positions_.has_missed(id); }
  bool any_missed() const { return positions_.any_missed(); }

  // Returns the next events, as Watches::read() does.
  Taken take(WatchId id, std::size_t bytes_most, bool whole_revisions);
  // Makes a watch ready without events, for a reader that has something else to say.
  // Requires: the watch is idle.
  void wake(WatchId id);

  // Tells the readers about new changes of the store.
  void notice_changes();
  // Does the same, and searches for events, up to a limit. Call in each turn of the loop.
  void turn();
  // Returns whether turn() has left work for the next turn.
  bool has_work() const {
    return !woken_.empty() || !searching_.empty() || !closing_.empty() || !closed_.empty() ||
           !positions_.is_swept();
  }

  struct Load {
    std::size_t watches = 0;
    std::uint64_t work = 0;  // changes that were examined
    std::string key{};       // of the newest watch
  };
  // Returns the load of each client that has watches, with its work since the last call.
  std::map<std::uint64_t, Load> take_loads();

 private:
  struct Watch {
    Reader* reader = nullptr;
    bool reads_ahead = false;
    Sender sender{};
    Load* load = nullptr;
    State state = State::kIdle;
    // What was read and not taken: events, of which `more` may follow, or the end.
    Taken held = Watches::Events{.more = true};
  };

  // Requires: the watch is open.
  Watch& at(WatchId id) const;
  void note_due(const std::vector<WatchId>& due);
  void free_closed(std::size_t most);
  // Reads ahead if the watch still searches. Returns the cost.
  std::size_t search(WatchId id);
  // Adds the next events to those that the watch holds. Returns the cost.
  std::size_t read(WatchId id, Watch& watch, std::size_t bytes_most, bool whole_revisions);
  // Puts the watch into the state that fits what it holds.
  void settle(WatchId id, Watch& watch, bool woken = false);

  const kv::Store& store_;
  const PumpLimits limits_;
  Watches positions_{limits_.changes_per_read, limits_.visits};
  IdTable<std::unique_ptr<Watch>> watches_;  // by WatchId
  // Watches that were idle until a new change, and those that search the history. Each kind has the
  // limit of a turn for itself.
  std::deque<WatchId> woken_;
  FairQueue<WatchId> searching_;
  std::deque<std::unique_ptr<ClosingReader>> closing_;
  std::deque<WatchId> closed_;  // still in `positions_`: a client may leave with a million watches
  std::map<std::uint64_t, Load> loads_;  // by client
};

// A watch that is open while this object lives.
struct ScopedWatch {
  ScopedWatch(WatchPump& its_pump, WatchId opened) : pump(its_pump), id(opened) {}
  ~ScopedWatch() { pump.close(id); }
  ScopedWatch(const ScopedWatch&) = delete;
  ScopedWatch& operator=(const ScopedWatch&) = delete;

  WatchPump& pump;
  const WatchId id;
};

}  // namespace anchor
