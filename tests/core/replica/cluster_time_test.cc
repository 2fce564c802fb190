#include <gtest/gtest.h>

#include <vector>

#include "tests/core/replica/replicas.h"

namespace anchor::cluster_time_test {
namespace {

constexpr Duration kRight = 100'000s;

void set_clock(Server& server, Duration offset) {
  server.step({WallClock{offset + server.now().time_since_epoch()}});
}

// n1 leads.
Servers with_clocks(const std::vector<Duration>& offsets) {
  Replica::Options options;
  options.raft.ping_interval = 1s;
  Servers servers(static_cast<int>(offsets.size()), options);
  servers.elect(1);
  servers.heartbeat(1);
  for (int number = 0; const Duration offset : offsets) set_clock(servers[++number], offset);
  servers.settle();
  return servers;
}

WallClocks::Reading reading_of(const Server& server) {
  return server.replica().wall_clocks().reading().value();
}

bool is_right(Duration offset) {
  return std::chrono::abs(offset - kRight) < 10s;
}

TEST(ClusterTime, LeaderWithWrongClockDatesLogByMajority) {
  for (const Duration error : {-3600s, 3600s}) {
    Servers servers = with_clocks({kRight + error, kRight, kRight});
    servers[1].write("key");
    const raft::Log& log = servers[1].replica().raft().log();
    const Bytes& command = std::get<raft::Command>(log.at(log.last().index).payload).payload;
    EXPECT_TRUE(is_right(kv::time_s_of(command) * 1s - servers[1].now().time_since_epoch()));
    for (int number = 1; number <= 3; ++number)
      EXPECT_TRUE(is_right(reading_of(servers[number]).reached.value()));
  }
}

TEST(ClusterTime, ServerThatIsCutOffIgnoresItsJump) {
  Servers servers = with_clocks({kRight, kRight, kRight});
  servers.cut_off(3);
  set_clock(servers[3], 2 * kRight);
  EXPECT_TRUE(is_right(reading_of(servers[3]).offset));
}

TEST(ClusterTime, TwoVotersStayWithClockThatHasNotJumped) {
  Servers servers = with_clocks({kRight, kRight});
  servers[1].wait(100ms);
  set_clock(servers[1], 2 * kRight);
  servers.settle();
  EXPECT_FALSE(reading_of(servers[1]).agreed);
  EXPECT_TRUE(is_right(reading_of(servers[1]).offset));
}

TEST(ClusterTime, FollowsCorrectionOfAllClocks) {
  Servers servers = with_clocks({1000s, 1000s, 1000s});
  servers[1].wait(100ms);
  for (int number = 1; number <= 3; ++number) set_clock(servers[number], kRight);
  servers.settle();
  EXPECT_TRUE(is_right(reading_of(servers[1]).offset));
}

TEST(ClusterTime, NoTimeIsReachedAfterStartUntilOthersAnswerPromptly) {
  Servers servers = with_clocks({kRight, kRight, kRight});
  Server& server = servers[3];
  server.restart();
  set_clock(server, 2 * kRight);
  const raft::Pong late{.echo = server.now(), .unix_time = kRight};
  server.wait(3s);
  server.hear(1, late);
  EXPECT_FALSE(reading_of(server).reached);
  server.hear(
      1, raft::Pong{.echo = server.now(), .unix_time = kRight + server.now().time_since_epoch()});
  EXPECT_TRUE(is_right(reading_of(server).reached.value()));
}

TEST(ClusterTime, SilentVoterStopsCounting) {
  Servers servers = with_clocks({kRight, 2 * kRight, kRight});
  EXPECT_TRUE(reading_of(servers[1]).agreed);
  servers.cut_off(3);
  servers[1].wait(11s);
  servers.settle();
  EXPECT_FALSE(reading_of(servers[1]).agreed);
  EXPECT_TRUE(is_right(reading_of(servers[1]).offset));
}

TEST(ClusterTime, QuestionsEndIfVotersNeverAnswer) {
  WallClocks clocks;
  clocks.set_own(kRight);
  int questions = 0;
  for (Instant now; now < Instant(60s); now += 50ms)
    questions += clocks.take_question_due(now) ? 1 : 0;
  EXPECT_EQ(questions, 15);
}

}  // namespace
}  // namespace anchor::cluster_time_test
