#include "io/peer/rpc_network.h"

#include <capnp/serialize.h>
#include <gtest/gtest.h>

#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "tests/io/connected_streams.h"

namespace anchor::io::rpc_network_test {
namespace {

using capnp::rpc::twoparty::Side;

// The server's side is an RpcNetwork. The client's side uses the library's own functions.
class RpcNetworkTest : public ConnectedStreams {
 protected:
  ~RpcNetworkTest() noexcept override = default;

  void SetUp() override {
    ConnectedStreams::SetUp();
    network_.emplace(*server_, Side::SERVER,
                     capnp::ReaderOptions{.traversalLimitInWords = 1 << 18});
    auto accepted = network_->accept()
                        .then([&](auto&& connection) { connection_ = kj::mv(connection); })
                        .eagerlyEvaluate(nullptr);
    ASSERT_TRUE(run_until([&] { return connection_.get() != nullptr; }));
  }
  void TearDown() override {
    connection_ = nullptr;
    network_.reset();
    ConnectedStreams::TearDown();
  }

  // Returns a message with the text, in several segments if that exceeds `first_words`.
  static std::string message_with(const std::string& text, unsigned first_words) {
    capnp::MallocMessageBuilder builder(first_words);
    builder.getRoot<capnp::AnyPointer>().setAs<capnp::Text>(text.c_str());
    const auto flat = capnp::messageToFlatArray(builder);
    return {flat.asChars().begin(), flat.asChars().size()};
  }

  // Returns the text of the next message, "end" or "error". Calls `meanwhile` in each turn.
  template <typename Meanwhile = void (*)()>
  std::string receive(const Meanwhile& meanwhile = +[] {}) {
    std::optional<std::string> result;
    auto receiving = connection_->receiveIncomingMessage()
                         .then(
                             [&](kj::Maybe<kj::Own<capnp::IncomingRpcMessage>>&& message) {
                               result = "end";
                               KJ_IF_MAYBE (whole, message) {
                                 result = (*whole)->getBody().getAs<capnp::Text>().cStr();
                               }
                             },
                             [&](kj::Exception&&) { result = "error"; })
                         .eagerlyEvaluate(nullptr);
    EXPECT_TRUE(run_until([&] {
      meanwhile();
      return result.has_value();
    }));
    return result.value_or("");
  }

  std::optional<RpcNetwork> network_;
  kj::Own<RpcNetwork::Connection> connection_;
};

constexpr auto kSizes =
    std::to_array<std::size_t>({0, 7, 744, 751, 752, 760, 768, 70'000, 1 << 20});

TEST_F(RpcNetworkTest, ReceivesMessagesOfAnySizeAndNumberOfSegments) {
  for (const unsigned first_words : {1U, 1U << 18}) {
    for (const std::size_t size : kSizes)
      queue(*client_, message_with(std::string(size, 'x'), first_words));
    for (const std::size_t size : kSizes) EXPECT_TRUE(receive() == std::string(size, 'x')) << size;
  }
}

TEST_F(RpcNetworkTest, ReceivesMessageThatArrivesByteByByte) {
  const std::string text(800, 'x');
  const std::string message = message_with(text, 1);
  std::string_view rest = message;
  EXPECT_EQ(receive([&] {
              if (rest.empty()) return;
              write(*client_, rest.substr(0, 1));
              rest.remove_prefix(1);
            }),
            text);
}

TEST_F(RpcNetworkTest, SendsWhatTheLibraryWould) {
  for (const std::size_t size : kSizes) {
    const std::string text(size, 'x');
    const auto words = static_cast<unsigned>(size / sizeof(capnp::word) + 2);
    auto message = connection_->newOutgoingMessage(words);
    message->getBody().setAs<capnp::Text>(text.c_str());
    message->send();
    const std::string expected = message_with(text, words);
    EXPECT_TRUE(read(*client_, expected.size()) == expected) << size;
  }
}

TEST_F(RpcNetworkTest, DoesNotSendWhatItWouldRefuse) {
  auto message = connection_->newOutgoingMessage(0);
  message->getBody().initAs<capnp::Data>(2 << 20);
  EXPECT_THROW(message->send(), kj::Exception);
}

TEST_F(RpcNetworkTest, RefusesTooLargeMessageBeforeItHasArrived) {
  write(*client_, message_with(std::string(2 << 20, 'x'), 1 << 19).substr(0, 8));
  EXPECT_EQ(receive(), "error");
}

TEST_F(RpcNetworkTest, RefusesTooManySegments) {
  write(*client_, std::string("\xff\xff\xff\xff\0\0\0\0", 8));
  EXPECT_EQ(receive(), "error");
}

TEST_F(RpcNetworkTest, EndsCleanlyBetweenMessages) {
  write(*client_, message_with("last", 8));
  client_->shut_down();
  EXPECT_EQ(receive(), "last");
  EXPECT_EQ(receive(), "end");
}

TEST_F(RpcNetworkTest, FailsAtEndWithinMessage) {
  write(*client_, message_with("last", 8).substr(0, 12));
  client_->shut_down();
  EXPECT_EQ(receive(), "error");
}

}  // namespace
}  // namespace anchor::io::rpc_network_test
