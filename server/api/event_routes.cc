#include "server/api/event_routes.h"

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
  const auto seen = TRY(last_event_id(request));
  if (seen) parsed.from = *seen + 1;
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

io::HttpResponse render_event_stream(std::unique_ptr<EventFeed::Subscription> subscription) {
  return event_stream(
      [events = std::move(subscription), begun = false]() mutable -> std::optional<std::string> {
        if (events->denied()) return std::nullopt;
        std::string part;
        // As in a watch, a client that is cut off before the first event can continue from this id.
        if (!std::exchange(begun, true)) {
          part.append("id: ").append(std::to_string(events->next_id() - 1)).append("\n\n");
        }
        while (events->has_event() && part.size() < io::kPartBytes) {
          part.append("id: ").append(std::to_string(events->next_id()));
          part.append("\nevent: event\ndata: ").append(events->take_event()).append("\n\n");
        }
        if (part.empty() && events->ended()) return std::nullopt;
        if (part.empty() && events->take_heartbeat()) part = kHeartbeat;
        return part;
      });
}

}  // namespace anchor::server
