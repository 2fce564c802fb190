#pragma once

#include <uv.h>

#include <algorithm>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/etcd/watch_pump.h"
#include "io/loop/loop_handles.h"
#include "io/serving/http_server.h"
#include "server/api/watch_routes.h"

namespace anchor::server {

// The answers to GET /watch, each without an end. Events are taken from the pump when the client
// has taken those before, so only data on its way to the socket is buffered.
class WatchStreams {
 public:
  // Maximum time without output on a stream with progress events: after that, it sends a heartbeat.
  // Their clients take a longer silence for a sign of a frozen server.
  static constexpr Duration kHeartbeatInterval = 3300ms;
  // Other streams only have to stay open, and send a heartbeat once in this many intervals.
  static constexpr int kIntervalsWithoutProgress = 3;
  // Progress events say if the data may be older than this, so that clients can change servers.
  static constexpr Duration kStaleAge = 5s;

  // `pump` must outlive this object, which must outlive the answers that `http` holds.
  WatchStreams(uv_loop_t* loop, WatchPump& pump, io::HttpResponder& http);

  // Answers the request with a stream of changes from revision `from` on.
  void open(const WatchRequest& request, kv::Revision from, io::HttpTicket ticket,
            const Caller& caller);
  // Call after WatchPump::turn(). After many streams had events, the next events wait for a moment,
  // so that they share a write on each socket.
  void send_changes();
  // `age` is as in Replica::data_age(). With rare heartbeats, a sound server's data is older.
  void set_data_age(std::optional<Duration> age, Duration election_timeout) {
    is_stale_ = !age || *age > std::max(kStaleAge, election_timeout);
  }
  // Ends all open streams. Clients reconnect here or elsewhere with the last id that they saw.
  void end();
  // Stops the timers, so that the loop can end.
  void stop();

 private:
  // The body of one answer. Its destructor closes the watch.
  class Stream;
  // Events with their text. Streams of the same keys mostly read the same events, one after
  // another.
  struct Rendered {
    std::vector<Watches::Event> events{};
    bool previous = false;
    std::string text{};
  };

  const std::string& text_of(std::vector<Watches::Event> events, bool previous);
  // Sends heartbeats on some of the silent streams. Each stream gets its turn.
  void send_heartbeats();

  WatchPump& pump_;
  io::HttpResponder& http_;
  std::map<WatchId, Stream*> streams_;
  Rendered last_;
  bool is_stale_ = false;
  // Streams with new events, which are sent when no pause is in progress.
  std::vector<io::HttpTicket> due_;
  Instant pause_ends_{};
  io::Timer pause_timer_;  // only causes a turn of the loop

  io::Timer heartbeat_timer_;
  // Within the current kHeartbeatInterval: the number of calls of send_heartbeats(), and the last
  // stream that had its turn.
  std::size_t ticks_ = 0;
  WatchId last_served_;
};

}  // namespace anchor::server
