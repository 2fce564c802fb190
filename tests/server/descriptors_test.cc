#include "server/process/descriptors.h"

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <string>

namespace anchor::server::descriptors_test {
namespace {

TEST(Descriptors, RaisesLimitToHardLimit) {
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit lowered{.rlim_cur = before.rlim_max / 2, .rlim_max = before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &lowered), 0);
  EXPECT_EQ(raise_descriptor_limit(), before.rlim_max);
  rlimit after{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &after), 0);
  EXPECT_EQ(after.rlim_cur, before.rlim_max);
  ::setrlimit(RLIMIT_NOFILE, &before);
}

TEST(Descriptors, ReservesDescriptorsForPeers) {
  EXPECT_EQ(http_connection_count(1'000'000), 16384U);
  EXPECT_EQ(http_connection_count(1024), 682U);
  EXPECT_EQ(http_connection_count(1024, most_io_threads(1024)), 597U);
  EXPECT_EQ(http_connection_count(512), 227U);
  // A reserve that is too small is better than no clients at all.
  EXPECT_EQ(http_connection_count(256), 113U);
}

TEST(Descriptors, WarningNamesLimitAndNextStep) {
  const std::string few = describe_full(256);
  EXPECT_TRUE(few.contains("113 are open")) << few;
  EXPECT_TRUE(few.contains("256 file descriptors, raise the limit")) << few;
  EXPECT_FALSE(describe_full(1'000'000).contains("descriptors"));
}

}  // namespace
}  // namespace anchor::server::descriptors_test
