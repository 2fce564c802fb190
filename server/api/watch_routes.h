#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/kv/store.h"
#include "core/replica/watches.h"
#include "io/serving/http_server.h"
#include "server/requests/api_errors.h"
#include "server/requests/request_parts.h"

namespace anchor::server {

// GET /watch: a stream of the changes of one key, or of all keys with a prefix.
struct WatchRequest {
  WatchedKeys keys;
  // The first revision to show; nullopt: only changes after the request.
  std::optional<kv::Revision> from{};
  // Whether events include the key-value before the change.
  bool previous = false;
  // Whether to send progress events, which name the revision up to which all changes were sent.
  bool progress = false;
  ErrorStyle error_style = ErrorStyle::kJson;
};

std::expected<WatchRequest, ApiError> parse_watch_request(const io::HttpRequest& request,
                                                          const HttpTarget& target);

// These functions append the output of a watch to a text, as Server-Sent Events (the HTML standard,
// 9.2).

// Appends only an id: all changes up to this revision were shown. A client that reconnects sends
// the id. It is not an event, so programs that know only events never see it.
void append_position(std::string& text, kv::Revision revision);
// Appends "put" with the new key-value, or "delete". With `previous` it includes "prev", the
// key-value before the change (null if there was none). Only the last event of a revision has an
// id: a client that reconnects with it has seen the whole revision.
void append_event(std::string& text, const Watches::Event& event, bool previous);
// Appends that all changes up to `revision` were shown. `position` is the event's id: the same
// revision, or a later one if the watch starts in the future.
void append_progress(std::string& text, kv::Revision revision, kv::Revision position);
// Appends that the watch ends, because changes that it needs were compacted. The client reads the
// state, and watches from there. The id is the store's revision: otherwise an EventSource, which
// reconnects by itself, would request the compacted changes again and again.
void append_resync(std::string& text, const Watches::Resync& resync);

// The watches of this server's clients. Each is an answer without an end. Its events are read from
// the store's history when the client has taken those before, so only data on its way to the socket
// is buffered.
class WatchStreams {
 public:
  // Maximum time without output on a stream: after that, it sends a heartbeat.
  static constexpr Duration kHeartbeatInterval = 10s;
  // The interval at which to call send_heartbeats().
  static constexpr Duration kTick = 100ms;

  // Both must outlive this object.
  WatchStreams(const kv::Store& store, io::HttpResponder& http);
  ~WatchStreams() { streams_->store = nullptr; }
  WatchStreams(const WatchStreams&) = delete;
  WatchStreams& operator=(const WatchStreams&) = delete;

  // Answers the request with a stream of changes from revision `from` on.
  void open(const WatchRequest& request, kv::Revision from, io::HttpTicket ticket,
            const Caller& caller);
  // Call when the store may have changed, and at deadline(). After many streams had events, the
  // next events wait for a moment, so that they share a write on each socket.
  void send_changes(Instant now);
  std::optional<Instant> deadline() const {
    return due_.empty() ? std::nullopt : std::optional(next_send_);
  }
  // Sends heartbeats on some of the silent streams. Each stream gets its turn.
  void send_heartbeats();
  // Ends all open streams. Clients reconnect here or elsewhere with the last id that they saw.
  void end();

  std::size_t size() const { return streams_->of.size(); }

 private:
  struct Stream {
    io::HttpTicket ticket;
    // All changes up to this revision were shown. A client that reconnects continues after it.
    kv::Revision position;
    bool begun = false;
    bool previous = false;
    bool progress = false;
    bool heartbeat_due = false;
    bool ended = false;
  };
  // Events with their text. Streams of the same keys mostly read the same events, one after
  // another.
  struct Rendered {
    std::vector<Watches::Event> events{};
    bool previous = false;
    std::string text{};
  };
  // Shared with the answers, which the HTTP server may drop after this object is destroyed.
  struct Streams {
    const kv::Store* store;  // null: this object was destroyed
    Watches watches{};
    std::map<WatchId, Stream> of{};
    Rendered last{};
  };
  // The body of one stream. Its destructor closes the watch.
  class Body;

  void notice_changes();

  io::HttpResponder& http_;
  std::shared_ptr<Streams> streams_;
  // Streams with new events, which are sent no earlier than `next_send_`.
  std::vector<io::HttpTicket> due_;
  Instant next_send_{};

  // Within the current kHeartbeatInterval: the number of calls of send_heartbeats(), and the last
  // stream that had its turn.
  std::size_t ticks_ = 0;
  WatchId last_served_;
};

}  // namespace anchor::server
