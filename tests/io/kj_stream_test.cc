#include "io/peer/kj_stream.h"

#include <gtest/gtest.h>

#include <unistd.h>
#include <optional>
#include <string>
#include <vector>

#include "io/net/socket_address.h"
#include "io/peer/tcp_dialer.h"
#include "tests/io/connected_streams.h"

namespace anchor::io::kj_stream_test {
namespace {

std::string pattern(std::size_t size) {
  std::string text(size, '\0');
  for (std::size_t i = 0; i < size; ++i) text[i] = static_cast<char>(i * 31 + i / 251);
  return text;
}

using KjStreamTest = ConnectedStreams;

TEST_F(KjStreamTest, SendsBytesInBothDirections) {
  write(*client_, "question");
  EXPECT_EQ(read(*server_, 8), "question");
  write(*server_, "answer");
  EXPECT_EQ(read(*client_, 6), "answer");
}

// So the stream also notices the end of the input before all bytes have been read.
TEST_F(KjStreamTest, ReadsAheadWhileBufferHoldsUnreadBytes) {
  const std::string text = pattern(100'000);
  write(*client_, text);
  client_->shut_down();
  EXPECT_EQ(read(*server_, 60'000), text.substr(0, 60'000));
  EXPECT_TRUE(run_until([&] { return server_->ended_by_peer(); }));
  EXPECT_EQ(read(*server_, 50'000), text.substr(60'000));
}

TEST_F(KjStreamTest, KeepsOrderOfBytesForReadsOfAnySize) {
  const std::string text = pattern(1 << 20);
  write(*client_, text);
  client_->shut_down();
  std::string all;
  for (std::size_t size = 1; all.size() < text.size(); size = size * 7 % 150'001) {
    const auto piece = read(*server_, size);
    ASSERT_TRUE(piece);
    all += *piece;
  }
  EXPECT_EQ(all, text);
}

TEST_F(KjStreamTest, SendsWritesOfOneTurnTogether) {
  for (int i = 0; i < 100; ++i) queue(*client_, "0123456789");
  EXPECT_EQ(read(*server_, 1), "0");
  std::string rest(5000, '\0');
  EXPECT_EQ(server_->take(rest), 999U);
}

TEST_F(KjStreamTest, KeepsWhatTheSocketCannotTakeYet) {
  const std::string sent = pattern(32 << 20);
  queue(*client_, "first");
  write(*client_, sent);
  write(*client_, sent);
  write(*client_, "last");
  EXPECT_TRUE(read(*server_, 2 * sent.size() + 9) == "first" + sent + sent + "last");
}

TEST_F(KjStreamTest, CancelledReadConsumesNoBytes) {
  {
    std::string gone(10, '\0');
    auto cancelled = server_->read(gone).eagerlyEvaluate(nullptr);
    port_->drain();
  }
  write(*client_, "0123456789");
  EXPECT_EQ(read(*server_, 10), "0123456789");
}

TEST_F(KjStreamTest, ReadReturnsEarlyAtEndOfInput) {
  write(*client_, "last words");
  client_ = nullptr;
  EXPECT_EQ(read(*server_, 100), "last words");
  EXPECT_EQ(read(*server_, 100), "");
  EXPECT_TRUE(server_->ended_by_peer());
}

TEST_F(KjStreamTest, SendsWrittenBytesBeforeItIsDestroyed) {
  queue(*client_, "farewell");
  client_ = nullptr;
  EXPECT_EQ(read(*server_, 100), "farewell");
}

TEST_F(KjStreamTest, MutedStreamSendsNothing) {
  queue(*client_, "not this");
  client_->mute();
  client_ = nullptr;
  EXPECT_EQ(read(*server_, 100), "");
}

TEST_F(KjStreamTest, CanReadAfterShuttingDownWrites) {
  queue(*client_, "request");
  client_->shut_down();
  EXPECT_EQ(read(*server_, 100), "request");
  write(*server_, "response");
  EXPECT_EQ(read(*client_, 8), "response");
}

TEST_F(KjStreamTest, ReadFailsWhenConnectionIsReset) {
  // A socket that is closed with unread bytes resets its connection.
  write(*client_, pattern(1 << 18));
  ASSERT_TRUE(read(*server_, 1));
  server_ = nullptr;
  EXPECT_FALSE(read(*client_, 1));
  EXPECT_TRUE(client_->ended_by_peer());
}

TEST_F(KjStreamTest, FailsWhenMoreBytesArriveThanAllowed) {
  server_->limit_input(10);
  write(*client_, "0123456789");
  EXPECT_EQ(read(*server_, 10), "0123456789");
  write(*client_, "x");
  EXPECT_FALSE(read(*server_, 1));
  EXPECT_FALSE(server_->ended_by_peer());
}

TEST_F(KjStreamTest, CanBeDestroyedDuringReadsAndWrites) {
  std::string buffer(100, '\0');
  {
    auto reading = client_->read(buffer).eagerlyEvaluate(nullptr);
    write(*client_, pattern(32 << 20));
  }
  client_ = nullptr;
}

TEST_F(KjStreamTest, DiallingReportsRefusalOnlyIfAllAddressesRefuse) {
  const sockaddr_storage open = *numeric_address({"127.0.0.1", listener_->port()});
  const sockaddr_storage closed = *numeric_address({"127.0.0.2", listener_->port()});
  int refusals = 0;
  const auto connects = [&](const std::vector<sockaddr_storage>& addresses) {
    std::optional<bool> connected;
    auto dialled =
        dial_tcp(*port_, open_handles_, "peer:1", addresses, [&] { ++refusals; })
            .then([&](auto&&) { connected = true; }, [&](kj::Exception&&) { connected = false; })
            .eagerlyEvaluate(nullptr);
    EXPECT_TRUE(run_until([&] { return connected.has_value(); }));
    return connected.value_or(false);
  };
  EXPECT_TRUE(connects({closed, open}));
  EXPECT_EQ(refusals, 0);
  EXPECT_FALSE(connects({closed, closed}));
  EXPECT_EQ(refusals, 1);
}

TEST_F(KjStreamTest, DiallingCanBeCancelledAtAnyTime) {
  const std::string address = "localhost:" + std::to_string(listener_->port());
  for (int turns = 0; turns < 4; ++turns) {
    NameCache names(1s);
    auto dialled = resolve_later(*port_, names, address)
                       .then([&](const std::vector<sockaddr_storage>& resolved) {
                         return dial_tcp(*port_, open_handles_, address, resolved);
                       })
                       .eagerlyEvaluate(nullptr);
    for (int i = 0; i < turns; ++i) uv_run(&loop_, UV_RUN_NOWAIT);
  }
}

TEST_F(KjStreamTest, DiallingReachesSecondAddressIfFirstDropsPackets) {
  // A listener whose queue is full drops further connection requests.
  sockaddr_storage silent = *numeric_address({"127.0.0.1", 0});
  const auto* address = reinterpret_cast<const sockaddr*>(&silent);
  const int full = ::socket(AF_INET, SOCK_STREAM, 0);
  const int queued = ::socket(AF_INET, SOCK_STREAM, 0);
  ASSERT_EQ(::bind(full, address, size_of(silent)), 0);
  ASSERT_EQ(::listen(full, 0), 0);
  set_port(silent, local_port(full));
  ASSERT_EQ(::connect(queued, address, size_of(silent)), 0);

  client_ = nullptr;
  server_ = nullptr;
  auto dialled = dial_tcp(*port_, open_handles_, "peer:1",
                          {silent, *numeric_address({"127.0.0.1", listener_->port()})})
                     .then([this](kj::Own<KjStream>&& stream) { client_ = kj::mv(stream); })
                     .eagerlyEvaluate(nullptr);
  EXPECT_TRUE(run_until([&] { return client_.get() != nullptr && server_.get() != nullptr; }));
  ::close(queued);
  ::close(full);
}

}  // namespace
}  // namespace anchor::io::kj_stream_test
