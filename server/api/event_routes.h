#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>

#include "io/http/http_message.h"
#include "server/diagnosis/queries/event_feed.h"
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

// Returns a stream that shows the subscription's events.
io::HttpResponse render_event_stream(std::unique_ptr<EventFeed::Subscription> subscription);

}  // namespace anchor::server
