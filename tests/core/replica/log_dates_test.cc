#include <gtest/gtest.h>

#include "tests/core/replica/replicas.h"

namespace anchor::log_dates_test {
namespace {

// Writes on the server, and returns the time in that entry.
std::uint32_t time_of_next_write(Servers& servers, int number) {
  servers[number].write("key");
  servers.settle();
  const raft::Log& log = servers[number].replica().raft().log();
  return kv::time_s_of(std::get<raft::Command>(log.at(log.last().index).payload).payload);
}

Servers with_clocks() {
  Servers servers = with_leader();
  servers.heartbeat(1);
  for (int number = 1; number <= 3; ++number) servers[number].step({WallClock{1000s}});
  return servers;
}

TEST(LogDates, FirstCommandOfEachSecondHasTheTime) {
  Servers servers = with_clocks();
  EXPECT_EQ(time_of_next_write(servers, 1), 1000U);
  EXPECT_EQ(time_of_next_write(servers, 1), 0U);
  servers[1].step({WallClock{1000s + 999ms}});
  EXPECT_EQ(time_of_next_write(servers, 1), 0U);
  servers[1].wait(1ms);
  EXPECT_EQ(time_of_next_write(servers, 2), 1001U) << "a forwarded write";
  servers[1].step({WallClock{500s}});
  EXPECT_EQ(time_of_next_write(servers, 1), 500U) << "the clock was set back";
  EXPECT_EQ(servers[1].store().find("key")->version(), 5U);
}

TEST(LogDates, NewTermRepeatsTheTime) {
  Servers servers = with_clocks();
  EXPECT_EQ(time_of_next_write(servers, 1), 1000U);
  servers.elect(2);
  servers.elect(1);
  servers[1].step({WallClock{1000s}});
  EXPECT_EQ(time_of_next_write(servers, 1), 1000U);
}

TEST(LogDates, ChangeNeitherCommandNorSize) {
  const kv::Command command(kv::Put{"key", Bytes::copy_of("value"), kv::IfAbsent{}});
  const Bytes plain = kv::encode_command(command);
  const Bytes dated = kv::with_time(plain, UINT32_MAX);
  EXPECT_EQ(kv::decode_command(dated), command);
  EXPECT_EQ(dated.size(), plain.size());
  EXPECT_EQ(kv::with_time(Bytes::copy_of("malformed"), 1).text(), "malformed");
}

}  // namespace
}  // namespace anchor::log_dates_test
