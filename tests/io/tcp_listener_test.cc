#include "io/net/tcp_listener.h"

#include <gtest/gtest.h>
#include <sched.h>
#include <sys/mount.h>
#include <unistd.h>

#include <fstream>
#include <functional>
#include <memory>
#include <string>
#include <thread>

#include "io/net/socket_address.h"
#include "tests/io/temporary_directory.h"

namespace anchor::io::tcp_listener_test {
namespace {

// Defines host names in a file that replaces /etc/hosts for one thread of the test.
class TcpListenerTest : public testing::Test {
 protected:
  void SetUp() override {
    uv_loop_init(&loop_);
    std::ofstream(hosts()) << "127.0.0.1 both\n::1 both\n127.0.0.1 partly\n192.0.2.1 partly\n";
  }
  void TearDown() override { EXPECT_EQ(uv_loop_close(&loop_), 0); }

  std::string hosts() const { return directory_.path_of("hosts"); }

  // Runs `test` in a thread that knows these names. Returns false if this process lacks permission.
  bool with_names(const std::function<void()>& test) const {
    bool allowed = false;
    std::thread([&] {
      allowed = ::unshare(CLONE_NEWNS) == 0 &&
                ::mount("none", "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
                ::mount(hosts().c_str(), "/etc/hosts", nullptr, MS_BIND, nullptr) == 0;
      if (allowed) test();
    }).join();
    return allowed;
  }

  Result<std::unique_ptr<TcpListener>> listen(const std::string& host, std::uint16_t port) {
    return TcpListener::listen(&loop_, open_handles_, host, port,
                               {.waiting = [this](const TcpAccept&) { ++waiting_; },
                                .failed = [](const Error& error) { FAIL() << error.message; }});
  }
  bool connects(const std::string& host, std::uint16_t port) {
    const auto address = *numeric_address({host, port});
    const int socket = ::socket(address.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const auto* target = reinterpret_cast<const sockaddr*>(&address);
    const bool connected = ::connect(socket, target, size_of(address)) == 0;
    ::close(socket);
    return connected;
  }
  void close(std::unique_ptr<TcpListener> listener) {
    listener.reset();
    uv_run(&loop_, UV_RUN_DEFAULT);
    EXPECT_TRUE(open_handles_.none());
  }

  TemporaryDirectory directory_;
  uv_loop_t loop_{};
  HandleCount open_handles_;
  int waiting_ = 0;
};

TEST_F(TcpListenerTest, ListensOnAllAddressesOfHostName) {
  const bool allowed = with_names([this] {
    auto listener = listen("both", 0);
    ASSERT_TRUE(listener) << listener.error().message;
    EXPECT_TRUE(connects("127.0.0.1", (*listener)->port()));
    EXPECT_TRUE(connects("::1", (*listener)->port()));
    (*listener)->accept_waiting();
    EXPECT_EQ(waiting_, 2);
    close(std::move(*listener));
  });
  if (!allowed) GTEST_SKIP() << "needs root";
}

TEST_F(TcpListenerTest, SkipsAddressesThatThisHostLacks) {
  const bool allowed = with_names([this] {
    auto listener = listen("partly", 0);
    ASSERT_TRUE(listener) << listener.error().message;
    EXPECT_TRUE(connects("127.0.0.1", (*listener)->port()));
    close(std::move(*listener));
  });
  if (!allowed) GTEST_SKIP() << "needs root";
}

// Otherwise clients that use the name would sometimes reach the other server.
TEST_F(TcpListenerTest, FailsIfOneAddressIsInUse) {
  const bool allowed = with_names([this] {
    auto other = listen("::1", 0);
    ASSERT_TRUE(other) << other.error().message;
    const auto listener = listen("both", (*other)->port());
    ASSERT_FALSE(listener);
    EXPECT_TRUE(listener.error().message.contains("address already in use"));
    close(std::move(*other));
  });
  if (!allowed) GTEST_SKIP() << "needs root";
}

}  // namespace
}  // namespace anchor::io::tcp_listener_test
