#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <string>
#include <utility>
#include <vector>

#include "tests/io/peer_nodes.h"

// Handshakes that are accepted or refused, and the bootstrap calls of servers without a cluster.
namespace anchor::io::peer_handshake_test {
namespace {

using PeerHandshake = PeerTransportTest;

TEST_F(PeerHandshake, TellsServerOfAnotherClusterWhyItIsRefused) {
  Node& a = start("a");
  a.transport.join_cluster(raft::ClusterId(1), a.start(), "");
  Node& b = start_member("b");
  a.transport.set_peers({{b.self.id, b.address()}});
  ASSERT_TRUE(run_until([&] { return !a.refusals.empty(); }));
  EXPECT_EQ(a.refusals[0], "another cluster");
  EXPECT_FALSE(a.transport.connected(b.self.id));
}

TEST_F(PeerHandshake, RefusesServerThatExpectsAnotherReceiver) {
  Node& a = start_member("a");
  Node& b = start_member("b");
  a.transport.set_peers({{id("c"), b.address()}});
  ASSERT_TRUE(run_until([&] { return !a.refusals.empty(); }));
  EXPECT_EQ(a.refusals[0], "this is b");
}

TEST_F(PeerHandshake, SucceedsOnceReceiverHasJoinedCluster) {
  Node& a = start_member("a");
  Node& b = start("b");
  a.transport.set_peers({{b.self.id, b.address()}});
  ASSERT_TRUE(run_until([&] { return !a.refusals.empty(); }));
  EXPECT_EQ(a.refusals[0], "the receiver is not in a cluster yet, or is being repaired");
  b.transport.join_cluster(kCluster, b.start(), "");
  ASSERT_TRUE(run_until([&] { return a.transport.connected(b.self.id); }));
  EXPECT_TRUE(goes_through(a, b));
}

TEST_F(PeerHandshake, RefusalHandlerMayChangePeers) {
  Node& a = start_member("a");
  Node& b = start_member("b");
  a.on_refusal = [&] { a.transport.set_peers({{b.self.id, b.address()}}); };
  a.transport.set_peers({{id("c"), b.address()}});
  ASSERT_TRUE(run_until([&] { return a.transport.connected(b.self.id); }));
  EXPECT_EQ(a.refusals.size(), 1U);
}

// --- Calls without a handshake -----------------------------------------------------------------

TEST_F(PeerHandshake, IsNotNeededForBootstrapMessages) {
  Node& a = start("a");
  Node& b = start("b");
  std::vector<Result<Bytes>> answers;
  a.transport.call_found(b.address(), Bytes::copy_of("hello"), 10s,
                         [&](Result<Bytes> answer) { answers.push_back(std::move(answer)); });
  ASSERT_TRUE(run_until([&] { return !answers.empty(); }));
  ASSERT_TRUE(answers[0]) << answers[0].error().message;
  EXPECT_EQ(answers[0]->text(), "re: hello");
}

TEST_F(PeerHandshake, BootstrapMessageFailsIfAddressIsUnreachable) {
  Node& a = start("a");
  Node& b = start("b");
  const std::string address = b.address();
  stop(b);
  std::vector<Result<Bytes>> answers;
  const auto take = [&](Result<Bytes> answer) { answers.push_back(std::move(answer)); };
  a.transport.call_found(address, Bytes::copy_of("hello"), 10s, take);
  a.transport.call_found("no address", Bytes::copy_of("hello"), 10s, take);
  ASSERT_TRUE(run_until([&] { return answers.size() == 2; }));
  EXPECT_FALSE(answers[0]);
  EXPECT_FALSE(answers[1]);
}

TEST_F(PeerHandshake, BootstrapMessageTimesOutWithoutAnswer) {
  Node& a = start("a");
  // This socket listens but never accepts: clients can connect, but get no answer.
  const int mute = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  ASSERT_EQ(::bind(mute, reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
  ASSERT_EQ(::listen(mute, 1), 0);
  socklen_t size = sizeof(address);
  ::getsockname(mute, reinterpret_cast<sockaddr*>(&address), &size);

  bool failed = false;
  a.transport.call_found("127.0.0.1:" + std::to_string(ntohs(address.sin_port)),
                         Bytes::copy_of("hello"), 20ms,
                         [&](const Result<Bytes>& answer) { failed = !answer; });
  EXPECT_TRUE(run_until([&] { return failed; }));
  ::close(mute);
}

}  // namespace
}  // namespace anchor::io::peer_handshake_test
