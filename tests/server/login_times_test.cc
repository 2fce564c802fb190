#include "server/access/login_times.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>

namespace anchor::server::login_times_test {
namespace {

TEST(LoginTimes, LastADayByDefault) {
  const LoginTimes times({});
  EXPECT_EQ(times.end(100), 86'500U);
  EXPECT_FALSE(times.is_due(times.end(100), 3'699));
  EXPECT_TRUE(times.is_due(times.end(100), 3'700));
  EXPECT_TRUE(times.renews_idle());
}

TEST(LoginTimes, EachUseLeavesTheWholeLifetime) {
  for (const std::uint64_t lifetime : {1, 9, 300}) {
    const LoginTimes times({.token_lifetime = std::chrono::seconds(lifetime)});
    EXPECT_FALSE(times.renews_idle());
    std::uint64_t end = times.end(0);
    for (std::uint64_t now = 0; now < 1000; ++now) {
      if (times.is_due(end, now)) end = times.end(now);
      ASSERT_GT(end, now + lifetime);
      ASSERT_LE(end, now + lifetime + lifetime / 10 + 1);
    }
  }
}

TEST(LoginTimes, FixedLifetimeIsNotRenewed) {
  const LoginTimes times({.token_lifetime = 600s, .renews_tokens = false});
  EXPECT_EQ(times.end(100), 701U);
  EXPECT_FALSE(times.is_due(701, 700));
}

}  // namespace
}  // namespace anchor::server::login_times_test
