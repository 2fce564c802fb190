#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <string>

#include "core/base/time.h"
#include "io/serving/http_server.h"
#include "server/process/server_log.h"
#include "server/requests/api_errors.h"
#include "server/requests/request_parts.h"

namespace anchor::server {

// GET /events: the events that this server has logged.
struct EventsRequest {
  std::optional<std::uint64_t> from{};  // the first id to show
  // Sends the events as one list, not as a stream.
  bool as_list = false;
  ErrorStyle error_style = ErrorStyle::kJson;
};

std::expected<EventsRequest, ApiError> parse_events_request(const io::HttpRequest& request,
                                                            const HttpTarget& target);

// Returns {"events":[...]}.
io::HttpResponse render_events(const RecentEvents& events, const EventsRequest& request);

// Streams of events. The next part of a stream is built from the kept events when the client has
// taken the part before. A slow client misses events, which their ids show, and delays no other
// client.
class EventStreams {
 public:
  // Maximum time without output on a stream: after that, it sends a heartbeat.
  static constexpr Duration kHeartbeatInterval = 10s;

  // `events` must outlive this object, which must outlive the answers that `http` holds.
  EventStreams(const RecentEvents& events, io::HttpResponder& http)
      : events_(events), http_(http) {}
  EventStreams(const EventStreams&) = delete;
  EventStreams& operator=(const EventStreams&) = delete;

  void open(const EventsRequest& request, io::HttpTicket ticket, const Caller& caller);
  // Sends new events and due heartbeats. Call in each turn of the loop.
  void turn(Instant now);
  // Ends all streams, each after it has sent the events that the client lacks.
  void end();
  // Ends the streams whose callers no longer have the right `monitor`. Call before turn().
  void check_rights(const kv::Access& access);

 private:
  struct Stream {
    io::HttpTicket ticket;
    Caller caller;
    std::uint64_t next_id = 0;
    bool begun = false;
    bool heartbeat_due = false;
    bool ended = false;
    bool denied = false;
  };
  // The body of one stream. Its destructor removes the stream.
  class Body;

  const RecentEvents& events_;
  io::HttpResponder& http_;
  std::map<std::uint64_t, Stream> streams_;
  std::uint64_t last_stream_ = 0;
  std::uint64_t shown_up_to_ = 0;
  std::uint64_t checked_version_ = 0;
  Instant last_heartbeat_{};
};

}  // namespace anchor::server
