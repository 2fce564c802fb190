#include "server/routes/request_times.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "tests/server/routes_fixture.h"

namespace anchor::server::request_times_test {
namespace {

std::size_t kind(HttpMethod method, std::string_view target) {
  return kind_of({.method = method, .target = target});
}
std::string name(HttpMethod method, std::string_view target) {
  const RequestKind found = request_kinds().at(kind(method, target));
  return std::string(found.method) + " " + std::string(found.route);
}

// Otherwise each key would have its own metrics.
TEST(RequestKinds, UseRoutePatternsInsteadOfTargets) {
  EXPECT_EQ(name(HttpMethod::kGet, "/kv/a/b?revision=2"), "GET /kv/{key}");
  EXPECT_EQ(name(HttpMethod::kGet, "/kv/?prefix=a"), "GET /kv/");
  EXPECT_EQ(name(HttpMethod::kPost, "/lease/7/keepalive"), "POST /lease/{id}/keepalive");
  EXPECT_EQ(name(HttpMethod::kDelete, "/lease/7"), "DELETE /lease/{id}");
  EXPECT_EQ(name(HttpMethod::kGet, "/nothing/like/it"), "GET other");
  EXPECT_EQ(name(HttpMethod::kOther, "/status"), "other /status");
}

TEST(RequestKinds, AreUnique) {
  std::set<std::string> names;
  for (const RequestKind& each : request_kinds()) {
    EXPECT_TRUE(names.insert(std::string(each.method) + " " + std::string(each.route)).second);
  }
}

TEST(RequestTimes, IncludeOnlySuccessfulReadsAndWritesOfKeys) {
  RequestTimes times;
  times.answered(kind(HttpMethod::kPut, "/kv/a"), 200, 1ms);
  times.answered(kind(HttpMethod::kPost, "/txn"), 200, 1ms);
  times.answered(kind(HttpMethod::kPut, "/kv/a"), 412, 9ms);
  times.answered(kind(HttpMethod::kPost, "/session"), 200, 9ms);
  EXPECT_EQ(times.writes().count(), 2U);
  EXPECT_EQ(times.writes().p99(), 1ms);
  times.answered(kind(HttpMethod::kGet, "/kv/a"), 200, 2ms);
  times.answered(kind(HttpMethod::kGet, "/kv/a"), 304, 2ms);
  times.answered(kind(HttpMethod::kGet, "/kv/a"), 404, 9ms);
  times.answered(kind(HttpMethod::kGet, "/status"), 200, 9ms);
  EXPECT_EQ(times.reads().count(), 2U);
  EXPECT_EQ(times.reads().p99(), 2ms);
}

}  // namespace
}  // namespace anchor::server::request_times_test
