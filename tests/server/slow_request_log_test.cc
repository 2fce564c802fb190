#include "server/clients/slow_request_log.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string_view>

namespace anchor::server::slow_request_log_test {
namespace {

using io::HttpMethod;

class LogOfSlowRequests : public testing::Test {
 protected:
  void add(HttpMethod method, std::string_view target) {
    slow_.add({.kind = kind_of({.method = method, .target = target}), .status = 200}, 1s, nullptr);
  }
  std::uint64_t line_count() const { return log_.events().next_id() - log_.events().first_id(); }

  Log log_{LogLevel::kError, LogFormat::kJson, "n1"};
  SlowRequestLog slow_{log_};
};

TEST_F(LogOfSlowRequests, CountsLinesBeyondItsLimit) {
  for (int i = 0; i < 25; ++i) add(HttpMethod::kPut, "/kv/a");
  ASSERT_EQ(line_count(), 10U);
  slow_.turn(Instant(60s));
  const auto line = nlohmann::json::parse(log_.events().at(log_.events().next_id() - 1));
  EXPECT_EQ(line.at("event"), "slow_requests_left_out");
  EXPECT_EQ(line.at("count"), 15);
  add(HttpMethod::kPut, "/kv/a");
  EXPECT_EQ(line_count(), 12U);
}

TEST_F(LogOfSlowRequests, SkipsRoutesThatAreSlowByDesign) {
  for (int i = 0; i < 25; ++i) add(HttpMethod::kPost, "/lock/a");
  add(HttpMethod::kPost, "/snapshot");
  add(HttpMethod::kGet, "/backup");
  add(HttpMethod::kPost, "/v3/lock/lock");
  EXPECT_EQ(line_count(), 0U);
  add(HttpMethod::kDelete, "/lock/a");
  EXPECT_EQ(line_count(), 1U);
}

}  // namespace
}  // namespace anchor::server::slow_request_log_test
