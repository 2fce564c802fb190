#include <gtest/gtest.h>

#include <algorithm>
#include <initializer_list>
#include <memory>
#include <string>
#include <vector>

#include "core/base/random.h"
#include "core/codec/format_versions.h"
#include "core/codec/message_codec.h"
#include "core/wire/flat_message.h"
#include "io/net/socket_address.h"
#include "io/peer/peer_wire.h"
#include "io/peer/tcp_dialer.h"
#include "tests/io/peer_nodes.h"

// Connections that violate the protocol between servers. They are cut off, and peers notice
// nothing.
namespace anchor::io::peer_protocol_violation_test {
namespace {

using PeerProtocolViolation = PeerTransportTest;

// --- Clients that do not speak the protocol ----------------------------------------------------

class GarbageTest : public PeerTransportTest, public testing::WithParamInterface<int> {};

std::string words(std::initializer_list<std::uint32_t> values) {
  std::string bytes;
  for (const std::uint32_t value : values) {
    for (int shift = 0; shift < 32; shift += 8) {
      bytes.push_back(static_cast<char>(value >> shift & 0xff));
    }
  }
  return bytes;
}

std::string garbage(int kind) {
  Random random(static_cast<std::uint64_t>(kind));
  switch (kind) {
    case 0:
      return words({0xffffffff, 0xffffffff});  // too many segments
    case 1:
      return words({0, 0xffffffff});  // a segment of 32 GiB
    case 2:
      return words({0, 1, 0, 0});  // a message that is null
    case 3:
      return words({0, 2, 0xfffffffc, 0xffffffff, 0, 0});  // a pointer beyond the message
    case 4:
      return "GET / HTTP/1.1\r\nHost: anchor\r\n\r\n";
    default: {
      std::string bytes(random.below(200'000), '\0');
      for (char& byte : bytes) byte = static_cast<char>(random.below(256));
      return bytes;
    }
  }
}

TEST_P(GarbageTest, IsCutOffWithoutAffectingPeers) {
  Node& a = start_member("a", {.handshake_timeout = 300ms});
  Node& b = start_member("b");
  introduce_all();
  ASSERT_TRUE(goes_through(b, a));
  Stranger stranger(a);
  stranger.send(garbage(GetParam()));
  EXPECT_TRUE(run_until([&] { return stranger.turned_away(); }));
  EXPECT_EQ(a.cut_off.size(), 1U);
  EXPECT_TRUE(goes_through(b, a));
  EXPECT_TRUE(goes_through(a, b));
  EXPECT_TRUE(b.unreachable.empty());
}
INSTANTIATE_TEST_SUITE_P(Kinds, GarbageTest, testing::Range(0, 30));

TEST_F(PeerProtocolViolation, CutsOffClientsWithoutHandshake) {
  Node& a = start_member("a", {.handshake_timeout = 50ms});
  Stranger silent(a);
  Stranger half_said(a);
  half_said.send(words({0, 100}));  // only the header of a message
  EXPECT_TRUE(run_until([&] { return silent.turned_away() && half_said.turned_away(); }));
  EXPECT_EQ(a.cut_off.size(), 2U);
}

TEST_F(PeerProtocolViolation, DoesNotReportClientThatOnlyConnects) {
  Node& a = start_member("a");
  Node& b = start_member("b");
  {
    const Stranger prober(a);
  }
  ASSERT_TRUE(connect(b, a));
  ASSERT_TRUE(goes_through(b, a));
  EXPECT_TRUE(a.cut_off.empty());
}

TEST_F(PeerProtocolViolation, CutsOffClientThatSendsTooMuchBeforeHandshake) {
  Node& a = start_member("a");
  Stranger talker(a);
  // The message has the announced size, which is far above the limit before a handshake.
  talker.send(words({0, 100'000}));
  EXPECT_TRUE(run_until([&] {
    talker.send(std::string(10'000, '\0'));
    return talker.turned_away();
  }));
  EXPECT_EQ(a.cut_off.size(), 1U);
}

TEST_F(PeerProtocolViolation, AcceptsPeerWhenStrangersUseAllConnections) {
  Node& a = start_member("a", {.handshake_timeout = 60s, .connections = 4});
  Node& b = start_member("b");
  std::vector<std::unique_ptr<Stranger>> strangers;
  for (int i = 0; i < 10; ++i) strangers.push_back(std::make_unique<Stranger>(a));
  ASSERT_TRUE(connect(b, a));
  EXPECT_TRUE(goes_through(b, a));
  EXPECT_TRUE(run_until([&] {
    return std::count_if(strangers.begin(), strangers.end(),
                         [](auto& stranger) { return stranger->turned_away(); }) >= 7;
  }));
}

// --- Clients that send invalid messages --------------------------------------------------------

// The client `x` follows the protocol, but may send invalid messages.
class ImpostorTest : public PeerTransportTest {
 protected:
  ~ImpostorTest() noexcept override = default;

  void SetUp() override {
    a_ = &start_member("a");
    b_ = &start_member("b");
    introduce_all();
    ASSERT_TRUE(goes_through(*b_, *a_));
    a_->received.clear();
  }
  void TearDown() override {
    speaking_ = nullptr;
    connection_ = nullptr;
    EXPECT_TRUE(run_until([&] { return open_handles_.none(); }));
    PeerTransportTest::TearDown();
  }

  // Makes a handshake with `a` as `x`. Sends the frames if `a` accepts it.
  void speak(const std::vector<Bytes>& frames, std::uint32_t version = codec::kPeerProtocol) {
    speaking_ =
        dial_tcp(*port_, open_handles_, a_->address(),
                 {*numeric_address(*parse_host_port(a_->address()))})
            .then([this, version](kj::Own<KjStream>&& stream) {
              connection_ = kj::heap<GateConnection>(kj::mv(stream), PeerTransportOptions{});
              auto request = connection_->gate().handshakeRequest();
              write_hello(membership_of("x"), request.initHello());
              request.getHello().setProtocolVersion(version);
              request.setReceiver("a");
              return request.send();
            })
            .then([this, frames](capnp::Response<proto::Gate::HandshakeResults>&& response) {
              refusal_ = wire::as_text(response.getRefusal());
              auto request = response.getPeer().deliverRequest();
              auto list = request.initFrames(static_cast<unsigned>(frames.size()));
              for (unsigned i = 0; i < list.size(); ++i) {
                list.set(i, wire::as_data(frames[i].view()));
              }
              return request.send().ignoreResult();
            })
            .catch_([](kj::Exception&&) {})
            .then([this] { done_ = true; })
            .eagerlyEvaluate(nullptr);
    EXPECT_TRUE(run_until([&] { return done_; }));
  }
  static Bytes frame(const raft::Message& message) {
    return codec::encode_message(kCluster, message);
  }
  // Returns a valid message from `x` to `a`.
  raft::Message message() const {
    raft::Message message = b_->message(*a_, 1);
    message.from.id = id("x");
    return message;
  }
  void expect_cut_off(std::size_t received_before) {
    EXPECT_EQ(a_->cut_off.size(), 1U);
    EXPECT_EQ(a_->received.size(), received_before);
    EXPECT_TRUE(goes_through(*b_, *a_));
  }

  Node* a_ = nullptr;
  Node* b_ = nullptr;
  HandleCount open_handles_;
  kj::Own<GateConnection> connection_;
  kj::Promise<void> speaking_ = nullptr;
  std::string refusal_;
  bool done_ = false;
};

TEST_F(ImpostorTest, DeliversValidMessage) {
  speak({frame(message())});
  EXPECT_TRUE(a_->cut_off.empty());
  EXPECT_EQ(a_->received.size(), 1U);
}

TEST_F(ImpostorTest, MalformedFrameEndsConnection) {
  speak({frame(message()), Bytes::copy_of("not a message"), frame(message())});
  expect_cut_off(1);
}

TEST_F(ImpostorTest, EmptyFrameEndsConnection) {
  speak({Bytes()});
  expect_cut_off(0);
}

TEST_F(ImpostorTest, MessageFromAnotherServerEndsConnection) {
  raft::Message lie = message();
  lie.from.id = id("b");
  speak({frame(lie)});
  expect_cut_off(0);
}

TEST_F(ImpostorTest, MessageFromAnotherBootEndsConnection) {
  raft::Message lie = message();
  lie.from_boot = raft::Boot(2);
  speak({frame(lie)});
  expect_cut_off(0);
}

TEST_F(ImpostorTest, MessageForAnotherServerEndsConnection) {
  raft::Message lie = message();
  lie.to.id = id("b");
  speak({frame(lie)});
  expect_cut_off(0);
}

TEST_F(ImpostorTest, MessageOfAnotherClusterEndsConnection) {
  speak({codec::encode_message(raft::ClusterId(1), message())});
  expect_cut_off(0);
}

TEST_F(ImpostorTest, UnsupportedProtocolVersionIsRefused) {
  speak({frame(message())}, codec::kPeerProtocol + 1);
  EXPECT_EQ(refusal_, "unsupported protocol version 2; this server uses version 1");
  EXPECT_TRUE(a_->received.empty());
}

}  // namespace
}  // namespace anchor::io::peer_protocol_violation_test
