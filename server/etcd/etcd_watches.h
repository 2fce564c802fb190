#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

#include "core/replica/watches.h"
#include "server/etcd/etcd_streams.h"

namespace anchor::etcd {

// The watches of etcd's clients. A stream carries any number of them.
//
// Each watch holds the first few events that its client has not read, even if the client has no
// room for them. So it fails because of a compaction only if that has reached events which are
// unread.
class WatchService {
 public:
  // After this time without events, a watch that has asked for it is told the store's revision.
  static constexpr Duration kProgressInterval = 5s;

  WatchService(Calls& calls, Streams& streams) : calls_(calls), streams_(streams) {}

  void open(const Call& call, const Request& request);
  // Looks for new events, up to a limit. Call in each turn of the loop.
  void turn(Instant now);
  // Returns whether turn() has left work for the next turn.
  bool has_work() const { return !searching_.empty(); }
  std::size_t size() const { return watches_.size(); }

 private:
  class WatchStream;
  struct Watch {
    enum class State : std::uint8_t {
      kIdle,       // has sent everything up to the store's revision
      kSearching,  // is in `searching_`
      kReady,      // has something to send, and is in its stream's queue
    };
    WatchStream* stream = nullptr;
    std::int64_t name = 0;  // its watch_id
    kv::Revision from{};
    bool previous = false;
    bool fragments = false;
    bool notifies_progress = false;

    State state = State::kIdle;
    std::vector<Watches::Event> events{};
    // The rest of a large revision, which follows `events`. Set only while they are being sent.
    kv::History::Excerpt rest{};
    // Further events may follow.
    bool more = false;
    // Why the watch ends: without a right, or with the first revision that can be watched.
    std::optional<kv::Denied> denied{};
    kv::Revision compacted_before{};
    bool was_quiet = true;  // since the last interval began

    bool ends() const { return denied || compacted_before != kv::Revision(); }
  };

  Watch* find(WatchId id);
  void notice_changes();
  // Appends the next events to the watch's, or notes why it ends. Returns the cost. `to_send`:
  // reads enough for a response, and up to the end of a revision.
  std::size_t read(WatchId id, Watch& watch, bool to_send = false);
  // Puts the watch into the state and the queue that fit what it holds.
  void settle(WatchId id, Watch& watch);
  void notify_progress();

  Calls& calls_;
  Streams& streams_;
  static constexpr std::size_t kChangesPerRead = 4096;
  Watches positions_{kChangesPerRead};
  std::unordered_map<std::uint64_t, Watch> watches_;  // by WatchId
  std::deque<WatchId> searching_;
  Instant next_progress_{};
};

}  // namespace anchor::etcd
