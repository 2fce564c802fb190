#include "io/net/socket_address.h"

#include <gtest/gtest.h>
#include <unistd.h>

namespace anchor::io::socket_address_test {
namespace {

class SocketAddressTest : public testing::Test {
 protected:
  SocketAddressTest() { uv_loop_init(&loop_); }
  ~SocketAddressTest() override { EXPECT_EQ(uv_loop_close(&loop_), 0); }

  uv_loop_t loop_{};
};

TEST_F(SocketAddressTest, ResolvesNumericHostToItself) {
  for (const HostPort& given : {HostPort{"127.0.0.1", 80}, HostPort{"::1", 8080}}) {
    const auto address = resolve_all_now(&loop_, given);
    ASSERT_TRUE(address) << address.error().message;
    EXPECT_EQ(to_text(address->front()), to_text(given));
  }
}

TEST_F(SocketAddressTest, FailsForUnknownHost) {
  // A host name has no spaces, so this does not ask a name server.
  EXPECT_FALSE(resolve_all_now(&loop_, {"no such host", 80}));
}

TEST_F(SocketAddressTest, LocalPortReturnsAssignedPort) {
  const auto any_port = numeric_address({"127.0.0.1", 0});
  ASSERT_TRUE(any_port);
  const int socket = ::socket(any_port->ss_family, SOCK_STREAM, 0);
  const auto* address = reinterpret_cast<const sockaddr*>(&*any_port);
  ASSERT_EQ(::bind(socket, address, size_of(*any_port)), 0);
  EXPECT_NE(local_port(socket), 0);
  ::close(socket);
}

}  // namespace
}  // namespace anchor::io::socket_address_test
