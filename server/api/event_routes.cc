#include "server/api/event_routes.h"

#include <algorithm>
#include <limits>
#include <memory>
#include <utility>

#include "core/base/text.h"
#include "server/api/answer_parts.h"

namespace anchor::server {

std::expected<EventsRequest, ApiError> parse_events_request(const io::HttpRequest& request,
                                                            const HttpTarget& target) {
  EventsRequest parsed{.as_list = accepts_json(request), .error_style = error_style(request)};
  if (request.version_1_0 && !parsed.as_list) {
    return std::unexpected(
        bad_request("a stream of events has no end and needs HTTP/1.1; to get a list of events, "
                    "send Accept: application/json"));
  }
  if (!target.parameters.empty()) {
    constexpr std::uint64_t kMost = std::numeric_limits<std::uint64_t>::max();
    parsed.from = parse_number(target.parameters[0].value);
    if (!parsed.from) {
      return std::unexpected(
          bad_parameter("from must be the id of an event, " + number_from(0, kMost)));
    }
  }
  const auto seen = last_event_id(request);
  if (!seen) return std::unexpected(seen.error());
  if (*seen) parsed.from = **seen + 1;
  return parsed;
}

io::HttpResponse render_events(const RecentEvents& events, const EventsRequest& request) {
  std::string json = "{\"events\":[";
  const std::uint64_t from = events.from(request.from.value_or(0));
  for (std::uint64_t id = from; id < events.next_id(); ++id) {
    if (id > from) json.push_back(',');
    json.append(events.at(id));
  }
  json.append("]}");
  io::HttpResponse response = json_answer(std::move(json));
  response.add_header("Cache-Control", "no-store");
  return response;
}

class EventStreams::Body {
 public:
  Body(EventStreams& owner, std::uint64_t id) : owner_(owner), id_(id) {}
  ~Body() { owner_.streams_.erase(id_); }
  Body(const Body&) = delete;
  Body& operator=(const Body&) = delete;

  std::optional<std::string> next() {
    const RecentEvents& events = owner_.events_;
    Stream& stream = owner_.streams_.at(id_);
    if (stream.denied) return std::nullopt;
    std::string part;
    stream.next_id = std::max(stream.next_id, events.first_id());
    // As in a watch, a client that is cut off before the first event can continue from this id.
    if (!std::exchange(stream.begun, true)) {
      part.append("id: ").append(std::to_string(stream.next_id - 1)).append("\n\n");
    }
    for (; stream.next_id < events.next_id() && part.size() < io::kPartBytes; ++stream.next_id) {
      part.append("id: ").append(std::to_string(stream.next_id));
      part.append("\nevent: event\ndata: ").append(events.at(stream.next_id)).append("\n\n");
    }
    if (part.empty() && stream.ended) return std::nullopt;
    if (part.empty() && std::exchange(stream.heartbeat_due, false)) part = kHeartbeat;
    return part;
  }

 private:
  EventStreams& owner_;
  std::uint64_t id_;
};

void EventStreams::open(const EventsRequest& request, io::HttpTicket ticket, const Caller& caller) {
  // The rights may have changed since the request was admitted.
  checked_version_ = 0;
  const std::uint64_t id = ++last_stream_;
  const std::uint64_t from = request.from ? events_.from(*request.from) : events_.next_id();
  streams_.emplace(id, Stream{.ticket = ticket, .caller = caller, .next_id = from});
  http_.respond(ticket,
                event_stream([body = std::make_unique<Body>(*this, id)] { return body->next(); }));
}

void EventStreams::turn(Instant now) {
  const bool beat = now - last_heartbeat_ >= kHeartbeatInterval;
  const bool news = std::exchange(shown_up_to_, events_.next_id()) != events_.next_id();
  if (beat) last_heartbeat_ = now;
  if (!beat && !news) return;
  for (auto& [id, stream] : streams_) {
    stream.heartbeat_due = stream.heartbeat_due || beat;
    http_.resume(stream.ticket);
  }
}

void EventStreams::end() {
  for (auto& [id, stream] : streams_) {
    stream.ended = true;
    http_.resume(stream.ticket);
  }
}

void EventStreams::check_rights(const kv::Access& access) {
  if (std::exchange(checked_version_, access.version()) == access.version()) return;
  for (auto& [id, stream] : streams_) {
    if (!access.check(stream.caller, kv::Right::kMonitor)) continue;
    stream.denied = true;
    http_.resume(stream.ticket);
  }
}

}  // namespace anchor::server
