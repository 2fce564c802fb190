#include <gtest/gtest.h>

#include <string>

#include "tests/io/peer_nodes.h"

// The second connection between two servers.
namespace anchor::io::peer_heartbeats_test {
namespace {

class PeerHeartbeats : public PeerTransportTest {
 protected:
  // Returns whether a heartbeat has arrived before the large messages that were sent earlier. With
  // one call in flight, it cannot do that on their connection.
  bool heartbeat_overtakes(Node& from, Node& to) {
    constexpr std::size_t kLargeCount = 8;
    to.received.clear();
    for (std::size_t i = 0; i < kLargeCount; ++i) from.send(to, 1, std::string(300'000, 'v'));
    raft::Message heartbeat = from.message(to, 1);
    heartbeat.body = raft::Heartbeat{};
    from.transport.send(heartbeat);
    EXPECT_TRUE(run_until([&] { return to.received.size() > kLargeCount; }));
    return to.received.back() != heartbeat;
  }

  // The second connection is made a moment after the first.
  bool heartbeats_come_to_overtake(Node& from, Node& to) {
    for (int attempt = 0; attempt < 100; ++attempt) {
      if (heartbeat_overtakes(from, to)) return true;
    }
    return false;
  }
};

TEST_F(PeerHeartbeats, OvertakeEntriesOnConnectionThatIsNotReported) {
  Node& a = start_member("a", {.calls_in_flight = 1});
  Node& b = start_member("b");
  ASSERT_TRUE(connect(a, b));
  EXPECT_TRUE(heartbeats_come_to_overtake(a, b));
  EXPECT_EQ(b.connections.size(), 1U);
  stop(a);
  ASSERT_TRUE(run_until([&] { return !b.ended.empty(); }));
  EXPECT_EQ(b.ended.size(), 1U);
}

TEST_F(PeerHeartbeats, OvertakeAgainAfterPeerHasRestarted) {
  Node& a = start_member("a", {.calls_in_flight = 1});
  Node& b = start_member("b");
  ASSERT_TRUE(connect(a, b));
  ASSERT_TRUE(heartbeats_come_to_overtake(a, b));
  const std::uint16_t port = b.transport.port();
  stop(b);
  ASSERT_TRUE(run_until([&] { return !a.unreachable.empty(); }));
  Node& again = start_member("b", {}, port);
  ASSERT_TRUE(connect(a, again));
  EXPECT_TRUE(heartbeats_come_to_overtake(a, again));
}

}  // namespace
}  // namespace anchor::io::peer_heartbeats_test
