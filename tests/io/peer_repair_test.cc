#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>

#include "tests/io/peer_nodes.h"

// The connection of a damaged member, which makes no handshake.
namespace anchor::io::peer_repair_test {
namespace {

class PeerRepair : public PeerTransportTest {
 protected:
  bool is_answered(Node& damaged, const std::string& address) {
    std::optional<Result<Bytes>> answer;
    damaged.transport.call_repair(
        address, repair::encode_question({.cluster_id = kCluster, .from = damaged.self}), 5s,
        [&](Result<Bytes> result) { answer = std::move(result); });
    return run_until([&] { return answer.has_value(); }) && answer->has_value();
  }
};

// On a long link, a large answer is still on its way then.
TEST_F(PeerRepair, ConnectionOutlastsHandshakeTimeout) {
  Node& a = start("a");
  Node& b = start_member("b", {.handshake_timeout = 500ms, .connections = 2});
  ASSERT_TRUE(is_answered(a, b.address()));
  Stranger silent(b);
  ASSERT_TRUE(run_until([&] { return silent.turned_away(); }));
  ASSERT_EQ(b.cut_off.size(), 1U);
  // The connection still takes one of the two places.
  const Stranger second(b);
  const Stranger third(b);
  ASSERT_TRUE(run_until([&] { return b.cut_off.size() > 1; }));
  EXPECT_TRUE(b.cut_off[1].starts_with("too many connections")) << b.cut_off[1];
}

// Together, the questions exceed the input that is allowed before a handshake.
TEST_F(PeerRepair, QuestionsShareOneConnection) {
  Node& a = start("a");
  Node& b = start_member("b", {.handshake_timeout = 60s, .connections = 2});
  ASSERT_TRUE(is_answered(a, b.address()));
  Stranger second(b);
  for (int i = 0; i < 1000; ++i) ASSERT_TRUE(is_answered(a, b.address()));
  EXPECT_TRUE(b.cut_off.empty());
  // A third connection replaces the oldest, which is still that of the first question.
  const Stranger third(b);
  ASSERT_TRUE(run_until([&] { return !b.cut_off.empty(); }));
  ASSERT_TRUE(b.cut_off[0].starts_with("too many connections")) << b.cut_off[0];
  EXPECT_FALSE(second.turned_away());
}

TEST_F(PeerRepair, QuestionReachesRestartedServer) {
  Node& a = start("a");
  Node& b = start_member("b");
  ASSERT_TRUE(is_answered(a, b.address()));
  const std::uint16_t port = b.transport.port();
  stop(b);
  const Node& again = start_member("b", {}, port);
  // The first question may leave before the end of the old connection is noticed.
  is_answered(a, again.address());
  EXPECT_TRUE(is_answered(a, again.address()));
}

}  // namespace
}  // namespace anchor::io::peer_repair_test
