#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>

#include "server/api/event_routes.h"
#include "server/process/server_log.h"
#include "tests/server/routes_fixture.h"

// GET /events, and the events that a server keeps in memory.
namespace anchor::server::event_routes_test {
namespace {

EventsRequest parse_events(std::string_view target, const Headers& headers = {}) {
  return std::get<EventsRequest>(parse(HttpMethod::kGet, target, headers));
}

RecentEvents events_up_to(int count) {
  RecentEvents events;
  for (int i = 1; i <= count; ++i) events.add({{"message", std::to_string(i)}});
  return events;
}

nlohmann::json listed(const RecentEvents& events, const EventsRequest& request) {
  return nlohmann::json::parse(body_of(render_events(events, request))).at("events");
}

TEST(EventsRoute, BeginsAtRequestedEvent) {
  EXPECT_FALSE(parse_events("/events").from);
  EXPECT_EQ(parse_events("/events?from=7").from, 7U);
  EXPECT_EQ(parse_events("/events?from=7", {{"Last-Event-ID", "12"}}).from, 13U);
  EXPECT_TRUE(refusal(HttpMethod::kGet, "/events?from=now").contains("from must be"));
  EXPECT_TRUE(refusal(HttpMethod::kGet, "/events?key=a").contains("key=a"));
}

TEST(EventsRoute, ReturnsListToClientsThatAcceptJson) {
  EXPECT_FALSE(parse_events("/events").as_list);
  EXPECT_FALSE(parse_events("/events", {{"Accept", "text/event-stream"}}).as_list);
  EXPECT_TRUE(parse_events("/events", {{"Accept", "application/json"}}).as_list);
}

// HTTP/1.0 has no chunked encoding, so an endless stream cannot be sent.
TEST(EventsRoute, RefusesStreamForHttp10) {
  const HttpRequest plain{.method = HttpMethod::kGet, .target = "/events", .version_1_0 = true};
  EXPECT_EQ(std::get<HttpResponse>(parse_request(plain)).status, 400);
}

TEST(RecentEvents, BeginWithTheirIds) {
  const RecentEvents events = events_up_to(2);
  EXPECT_EQ(events.at(1), R"({"id":1,"message":"1"})");
  EXPECT_EQ(events.at(2), R"({"id":2,"message":"2"})");
}

TEST(RecentEvents, KeepLastThousandEvents) {
  const RecentEvents events = events_up_to(1007);
  EXPECT_EQ(events.first_id(), 8U);
  EXPECT_EQ(events.next_id(), 1008U);
  EXPECT_EQ(listed(events, {}).size(), 1000U);
  EXPECT_EQ(listed(events, {.from = 1006}).size(), 2U);
}

TEST(RecentEvents, BeginWithFirstEventForIdOfAnotherStart) {
  const RecentEvents events = events_up_to(3);
  EXPECT_EQ(events.from(4), 4U);
  EXPECT_EQ(events.from(5), 1U);
  EXPECT_EQ(listed(events, {.from = 4}).size(), 0U);
  EXPECT_EQ(listed(events, {.from = 900}).size(), 3U);
}

}  // namespace
}  // namespace anchor::server::event_routes_test
