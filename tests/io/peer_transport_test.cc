#include "io/peer/peer_transport.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>
#include <string>
#include <vector>

#include "tests/io/peer_nodes.h"

// Messages between servers, and the connections that carry them.
namespace anchor::io::peer_transport_test {
namespace {

std::vector<std::uint64_t> numbers_of(const Node& node) {
  std::vector<std::uint64_t> numbers;
  for (const auto& message : node.received) numbers.push_back(message.term.value());
  return numbers;
}

std::string payload_of(const raft::Message& message) {
  const auto& entries = std::get<raft::AppendEntries>(message.body).entries;
  return std::string(std::get<raft::Command>(entries.at(0).payload).payload.text());
}

// --- Messages ----------------------------------------------------------------------------------

TEST_F(PeerTransportTest, DeliversMessageUnchanged) {
  Node& a = start_member("a");
  Node& b = start_member("b");
  ASSERT_TRUE(connect(a, b));
  a.send(b, 5, "payload");
  ASSERT_TRUE(run_until([&] { return !b.received.empty(); }));
  EXPECT_EQ(b.received[0], a.message(b, 5, "payload"));
}

TEST_F(PeerTransportTest, DeliversMessagesOfOneTurnTogetherAndInOrder) {
  Node& a = start_member("a", {.calls_in_flight = 1});
  Node& b = start_member("b");
  ASSERT_TRUE(connect(a, b));
  std::vector<std::uint64_t> sent;
  for (std::uint64_t number = 1; number <= 500; ++number) {
    a.send(b, number);
    sent.push_back(number);
  }
  ASSERT_TRUE(run_until([&] { return b.received.size() == sent.size(); }));
  EXPECT_EQ(numbers_of(b), sent);
  // Only one call may be in flight, so a second call would have arrived in a later turn.
  EXPECT_EQ(b.received_in_turn.front(), b.received_in_turn.back());
}

TEST_F(PeerTransportTest, DeliversMessagesSentBeforeConnecting) {
  Node& a = start_member("a");
  Node& b = start_member("b");
  a.transport.set_peers({{b.self.id, b.address()}});
  a.send(b, 1);
  EXPECT_TRUE(run_until([&] { return b.received.size() == 1; }));
}

TEST_F(PeerTransportTest, DeliversLargeEntries) {
  Node& a = start_member("a");
  Node& b = start_member("b");
  ASSERT_TRUE(connect(a, b));
  std::vector<std::string> payloads;
  for (const std::size_t size : {64 << 10, 1 << 20, 1, 4 << 20}) {
    payloads.push_back(std::string(size, static_cast<char>('a' + payloads.size())));
  }
  for (const auto& payload : payloads) a.send(b, 1, payload);
  ASSERT_TRUE(run_until([&] { return b.received.size() == payloads.size(); }));
  for (std::size_t i = 0; i < payloads.size(); ++i) {
    EXPECT_TRUE(payload_of(b.received[i]) == payloads[i]) << i;
  }
}

TEST_F(PeerTransportTest, SplitsManyMessagesIntoSeveralCalls) {
  Node& a = start_member("a", {.frame_bytes = 256 << 10});
  Node& b = start_member("b", {.frame_bytes = 256 << 10});
  ASSERT_TRUE(connect(a, b));
  const std::string payload(200 << 10, 'x');
  std::vector<std::uint64_t> sent;
  for (std::uint64_t number = 1; number <= 50; ++number) {
    a.send(b, number, payload);
    sent.push_back(number);
  }
  ASSERT_TRUE(run_until([&] { return b.received.size() == sent.size(); }));
  EXPECT_EQ(numbers_of(b), sent);
  EXPECT_TRUE(b.cut_off.empty());
}

TEST_F(PeerTransportTest, ConnectsThreeServersToEachOther) {
  Node& a = start_member("a");
  Node& b = start_member("b");
  Node& c = start_member("c");
  introduce_all();
  for (Node* from : {&a, &b, &c}) {
    for (Node* to : {&a, &b, &c}) {
      if (from == to) continue;
      EXPECT_TRUE(goes_through(*from, *to));
    }
  }
}

TEST_F(PeerTransportTest, HandlerMaySendMessages) {
  Node& a = start_member("a");
  Node& b = start_member("b");
  introduce_all();
  b.on_received = [&] { b.send(a, b.received.back().term.value() + 1); };
  a.on_received = [&] {
    if (a.received.size() < 100) a.send(b, a.received.back().term.value() + 1);
  };
  a.send(b, 1);
  ASSERT_TRUE(run_until([&] { return a.received.size() == 100; }));
  EXPECT_EQ(a.received.back().term, raft::Term(200));
}

TEST_F(PeerTransportTest, DropsOldestMessagesWhenQueueIsFull) {
  Node& a = start_member("a", {.queue_bytes = 32 << 10});
  Node& b = start_member("b");
  a.transport.set_peers({{b.self.id, b.address()}});
  for (std::uint64_t number = 1; number <= 100; ++number) a.send(b, number, std::string(1000, 'x'));
  ASSERT_TRUE(
      run_until([&] { return !b.received.empty() && b.received.back().term == raft::Term(100); }));
  EXPECT_LT(b.received.size(), 33U);
  EXPECT_GT(b.received.size(), 20U);
}

TEST_F(PeerTransportTest, DropsMessagesToUnknownPeers) {
  Node& a = start_member("a");
  Node& b = start_member("b");
  Node& c = start_member("c");
  ASSERT_TRUE(connect(a, b));
  a.send(c, 1);
  EXPECT_FALSE(a.transport.connected(c.self.id));
  EXPECT_TRUE(goes_through(a, b));
  EXPECT_TRUE(c.received.empty());
}

// --- Connections -------------------------------------------------------------------------------

TEST_F(PeerTransportTest, ReconnectsAfterPeerRestarts) {
  Node& a = start_member("a");
  Node& b = start_member("b");
  const std::uint16_t port = b.transport.port();
  ASSERT_TRUE(connect(a, b));
  ASSERT_TRUE(goes_through(a, b));
  stop(b);
  ASSERT_TRUE(run_until([&] { return a.unreachable.size() == 1; }));
  EXPECT_FALSE(a.transport.connected(id("b")));

  Node& again = start_member("b", {}, port);
  ASSERT_TRUE(run_until([&] { return a.transport.connected(again.self.id); }));
  EXPECT_TRUE(goes_through(a, again));
  EXPECT_EQ(a.unreachable.size(), 1U);
}

TEST_F(PeerTransportTest, ReportsThatPortOfStoppedPeerRefuses) {
  Node& a = start_member("a");
  Node& b = start_member("b");
  ASSERT_TRUE(connect(a, b));
  EXPECT_TRUE(a.refusing.empty());
  stop(b);
  ASSERT_TRUE(run_until([&] { return !a.refusing.empty(); }));
  EXPECT_EQ(a.refusing.front(), "b");
}

TEST_F(PeerTransportTest, PeerThatConnectsAfterItsStartEndsBackOff) {
  Node& a = start_member("a", {.backoff_min = 36000s, .backoff_max = 36000s});
  Node& b = start_member("b");
  const std::uint16_t port = b.transport.port();
  ASSERT_TRUE(connect(a, b));
  ASSERT_TRUE(goes_through(a, b));
  stop(b);
  ASSERT_TRUE(run_until([&] { return a.unreachable.size() == 1; }));

  Node& again = start_member("b", {}, port);
  ASSERT_TRUE(connect(again, a));
  EXPECT_TRUE(run_until([&] { return a.transport.connected(again.self.id); }));
}

TEST_F(PeerTransportTest, DoesNotReportLostPeerIfNothingWasSent) {
  Node& a = start_member("a");
  Node& b = start_member("b");
  ASSERT_TRUE(connect(a, b));
  stop(b);
  ASSERT_TRUE(run_until([&] { return !a.transport.connected(id("b")); }));
  Node& c = start_member("c");
  ASSERT_TRUE(connect(a, c));
  EXPECT_TRUE(a.unreachable.empty());
}

TEST_F(PeerTransportTest, ReconnectsToNewAddressOfPeer) {
  Node& a = start_member("a");
  Node& b = start_member("b");
  ASSERT_TRUE(connect(a, b));
  stop(b);
  Node& moved = start_member("b");
  ASSERT_TRUE(connect(a, moved));
  EXPECT_TRUE(goes_through(a, moved));
}

TEST_F(PeerTransportTest, DisconnectsFromRemovedPeer) {
  Node& a = start_member("a");
  Node& b = start_member("b");
  ASSERT_TRUE(connect(a, b));
  ASSERT_TRUE(goes_through(a, b));
  a.transport.set_peers({});
  EXPECT_FALSE(a.transport.connected(b.self.id));
  // Neither side reports a fault.
  Node& c = start_member("c");
  ASSERT_TRUE(connect(a, c));
  EXPECT_TRUE(a.unreachable.empty());
  EXPECT_TRUE(b.cut_off.empty());
}

TEST_F(PeerTransportTest, NewConnectionOfPeerReplacesOldOne) {
  Node& a = start_member("a");
  Node& b = start_member("b");
  ASSERT_TRUE(connect(b, a));
  ASSERT_TRUE(goes_through(b, a));
  // Acts as a restarted `b` whose old connection was never closed.
  Node& b_again = start_member("b");
  ASSERT_TRUE(connect(b_again, a));
  EXPECT_TRUE(run_until([&] { return b.unreachable.size() == 1; }));
  EXPECT_TRUE(a.cut_off.empty());
}

// --- Closing -----------------------------------------------------------------------------------

TEST_F(PeerTransportTest, ClosesWhileConnecting) {
  for (int turns = 0; turns < 10; ++turns) {
    Node& a = start_member("a");
    Node& b = start_member("b");
    a.transport.set_peers({{b.self.id, b.address()}, {id("c"), "localhost:1"}});
    for (int i = 0; i < turns; ++i) uv_run(&loop_, UV_RUN_NOWAIT);
    stop(a);
    stop(b);
  }
}

TEST_F(PeerTransportTest, ClosesWithMessagesAndCallsInFlight) {
  Node& a = start_member("a");
  Node& b = start_member("b");
  ASSERT_TRUE(connect(a, b));
  for (int i = 0; i < 30; ++i) a.send(b, 1, std::string(1 << 20, 'x'));
  a.transport.call_found(b.address(), Bytes::copy_of("hello"), 10s,
                         [](const Result<Bytes>&) { ADD_FAILURE() << "answered after the close"; });
  uv_run(&loop_, UV_RUN_NOWAIT);
  stop(a);
  EXPECT_TRUE(b.cut_off.empty());
}

TEST_F(PeerTransportTest, DeliversNoMessagesAfterClose) {
  Node& a = start_member("a");
  Node& b = start_member("b");
  ASSERT_TRUE(connect(a, b));
  bool closed = false;
  b.on_received = [&] { b.transport.close([&] { closed = true; }); };
  for (int i = 0; i < 10; ++i) a.send(b, 1);
  ASSERT_TRUE(run_until([&] { return closed; }));
  EXPECT_EQ(b.received.size(), 1U);
  std::erase_if(nodes_, [&](const auto& node) { return node.get() == &b; });
}

// --- Replies in the answers to calls ------------------------------------------------------------

class PeerReplies : public PeerTransportTest {
 protected:
  void connect_both(const PeerTransportOptions& options = {}) {
    leader_ = &start_member("a", options);
    follower_ = &start_member("b", options);
    ASSERT_TRUE(connect(*leader_, *follower_) && connect(*follower_, *leader_));
  }

  void reply(std::uint64_t number) {
    raft::Message message = follower_->message(*leader_, number);
    message.body = raft::AppendAccepted{};
    follower_->transport.send(message);
  }

  Node* leader_ = nullptr;
  Node* follower_ = nullptr;
};

TEST_F(PeerReplies, ArriveOnceAndMostlyWithoutCallsOfTheirOwn) {
  connect_both();
  std::vector<std::uint64_t> sent;
  for (int round = 0; round < 100; ++round) {
    ASSERT_TRUE(goes_through(*leader_, *follower_));
    // One round has more replies than an answer takes.
    for (int left = round == 50 ? 200 : 2; left > 0; --left) reply(sent.emplace_back(sent.size()));
    ASSERT_TRUE(run_until([&] { return leader_->received.size() == sent.size(); }));
  }
  EXPECT_TRUE(std::ranges::is_permutation(numbers_of(*leader_), sent));
  const auto& calls = follower_->transport.round_trips(id("a"))->counts();
  EXPECT_LT(std::reduce(calls.begin(), calls.end()), 90U);
}

TEST_F(PeerReplies, OfLeaderTravelInAnswersToo) {
  connect_both();
  ASSERT_TRUE(goes_through(*leader_, *follower_));
  for (std::size_t count = 1; count <= 100; ++count) {
    raft::Message question = follower_->message(*leader_, count);
    question.body = raft::ReadIndexRequest{};
    follower_->transport.send(question);
    ASSERT_TRUE(run_until([&] { return leader_->received.size() == count; }));
    raft::Message answer = leader_->message(*follower_, count);
    answer.body = raft::ReadIndexReply{};
    leader_->transport.send(answer);
    ASSERT_TRUE(run_until([&] { return follower_->received.size() == count + 1; }));
  }
  const auto& calls = leader_->transport.round_trips(id("b"))->counts();
  EXPECT_LT(std::reduce(calls.begin(), calls.end()), 90U);
}

TEST_F(PeerReplies, ThatNeverComeDoNotBlockTheConnection) {
  connect_both({.frame_bytes = 16 << 10, .queue_bytes = 64 << 10});
  for (std::size_t count = 1; count <= 60; ++count) {
    leader_->send(*follower_, count, std::string(count < 30 ? 10'000 : 1, 'x'));
    ASSERT_TRUE(run_until([&] { return follower_->received.size() == count; }));
  }
}

TEST_F(PeerReplies, AreIgnoredOnceTheirSenderIsRefused) {
  connect_both();
  ASSERT_TRUE(goes_through(*follower_, *leader_) && goes_through(*leader_, *follower_));
  reply(2);
  leader_->removed_at = raft::Index(9);
  leader_->transport.end_connections([](const PeerHello&) { return true; });
  ASSERT_TRUE(run_until([&] { return !follower_->removals.empty(); }));
  EXPECT_EQ(leader_->received.size(), 1U);
}

}  // namespace
}  // namespace anchor::io::peer_transport_test
