#include <poll.h>

#include <algorithm>
#include <list>

#include "tests/io/http_server_fixture.h"
#include "tests/io/test_authority.h"

namespace anchor::io::http_server_tls_test {
namespace {

std::string get(const std::string& target) {
  return "GET " + target + " HTTP/1.1\r\nHost: a\r\n\r\n";
}

struct TlsClient {
  TlsClient(std::uint16_t port, const TlsContext& context) : socket(port), engine(context, "a") {
    flush();
  }

  void flush() { socket.send(std::exchange(engine.output(), {})); }
  bool receive() {
    const std::string bytes = socket.receive_some();
    return !bytes.empty() && engine.receive(bytes, received);
  }
  // Sends the end of the handshake, the requests and the end of TLS together. Returns all answers.
  std::string ask_and_close(const std::string& requests) {
    while (!engine.established() && receive()) {
    }
    engine.send(requests);
    engine.close();
    flush();
    while (receive()) {
    }
    return received;
  }

  Client socket;
  TlsEngine engine;
  std::string received;
};

class HttpServerTls : public HttpServerTest {
 protected:
  HttpServerTls() { tls_ = {ca_.context(ca_.server("a"), TlsContext::Expects::kNothing), false}; }
  TestAuthority ca_;
  TlsContext trust_ = ca_.context({});
};

TEST_F(HttpServerTls, AnswersAllPipelinedRequestsThatPrecedeEndOfTls) {
  run([&](std::uint16_t port) {
    std::string requests;
    for (int i = 0; i < 600; ++i) requests += get(i % 50 == 0 ? "/large" : "/later");
    const std::string answers =
        TlsClient(port, trust_).ask_and_close(requests + get("/parts") + get("/last"));
    EXPECT_EQ(std::ranges::count(answers, '#'), (12 << 20) + 190'000);
    EXPECT_TRUE(answers.ends_with("</last>"));
  });
  EXPECT_EQ(handled_, 602U);
}

TEST_F(HttpServerTls, ServesMoreHandshakesThanFitIntoOneTurn) {
  run([&](std::uint16_t port) {
    std::list<TlsClient> clients;
    for (int i = 0; i < 100; ++i) clients.emplace_back(port, trust_);
    for (TlsClient& client : clients) {
      EXPECT_TRUE(client.ask_and_close(get("/x")).ends_with("</x>"));
      EXPECT_TRUE(client.engine.input_ended());
    }
  });
}

// The test turns the server's loop itself, and each turn has time for one connection.
class HandshakeCrowd : public HttpServerTls {
 protected:
  static constexpr int kCrowd = 100;

  struct Peer {
    Peer(int its_socket, const TlsContext& context) : socket(its_socket), engine(context, "a") {}

    // Sends what is to be sent, and takes what has arrived.
    void exchange() {
      const std::string output = std::exchange(engine.output(), {});
      EXPECT_EQ(::write(socket, output.data(), output.size()), std::ssize(output));
      char buffer[16 << 10];
      const ssize_t size = ::read(socket, buffer, sizeof(buffer));
      if (size <= 0) return;
      EXPECT_TRUE(engine.receive({buffer, static_cast<std::size_t>(size)}, received));
    }

    int socket;
    TlsEngine engine;
    std::string received;
  };

  HandshakeCrowd() {
    uv_loop_init(&loop_);
    echo_.emplace(&loop_, HttpServerOptions{.turn_time = {}}).server.set_tls(tls_);
  }
  ~HandshakeCrowd() override {
    echo_->server.close([] {});
    uv_close(reinterpret_cast<uv_handle_t*>(&echo_->idle), nullptr);
    uv_run(&loop_, UV_RUN_DEFAULT);
    uv_loop_close(&loop_);
    for (const Peer& peer : peers_) ::close(peer.socket);
  }

  // Begins a handshake as from a new address.
  Peer& arrive(HttpPort port = HttpPort::kUsual) {
    int sockets[2] = {-1, -1};
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, sockets), 0);
    Peer& peer = peers_.emplace_back(sockets[0], trust_);
    echo_->server.adopt(sockets[1], peers_.size(), {.port = port});
    echo_->server.set_client(peers_.size(), peers_.size());
    peer.exchange();
    return peer;
  }
  void let_crowd_arrive() {
    for (int i = 0; i < kCrowd; ++i) arrive();
    uv_run(&loop_, UV_RUN_NOWAIT);
  }
  void serve_until(Peer& peer, const std::function<bool()>& done) {
    for (int turn = 0; turn < 10 * kCrowd && !done(); ++turn) {
      uv_run(&loop_, UV_RUN_NOWAIT);
      peer.exchange();
    }
    ASSERT_TRUE(done());
  }
  void shake_hands(Peer& peer) {
    serve_until(peer, [&] { return peer.engine.established(); });
  }
  void ask(Peer& peer, const std::string& target) {
    peer.engine.send(get(target));
    serve_until(peer, [&] { return peer.received.ends_with("<" + target + ">"); });
  }
  // Returns what the server sends to a client of TCP that has left after its first message.
  std::string answer_to_departed_client() {
    EXPECT_TRUE(echo_->server.listen("127.0.0.1", 0));
    TlsClient client(echo_->server.port(), trust_);
    client.socket.stop_sending();
    pollfd answered{.fd = client.socket.descriptor(), .events = POLLIN, .revents = 0};
    while (::poll(&answered, 1, 1) == 0) uv_run(&loop_, UV_RUN_NOWAIT);
    return client.socket.receive_some();
  }
  std::ptrdiff_t answered_handshakes() {
    for (Peer& peer : peers_) peer.exchange();
    return std::ranges::count_if(peers_,
                                 [](const Peer& peer) { return peer.engine.established(); });
  }

 private:
  uv_loop_t loop_{};
  std::optional<Echo> echo_;
  std::list<Peer> peers_;
};

TEST_F(HandshakeCrowd, DoesNotHoldUpConnectedClient) {
  Peer& connected = arrive();
  shake_hands(connected);
  ask(connected, "/before");
  let_crowd_arrive();
  ask(connected, "/beside");
  EXPECT_LT(answered_handshakes(), kCrowd);
}

TEST_F(HandshakeCrowd, DoesNotHoldUpHandshakeOnMetricsPort) {
  let_crowd_arrive();
  shake_hands(arrive(HttpPort::kMetrics));
  EXPECT_LT(answered_handshakes(), kCrowd);
}

TEST_F(HandshakeCrowd, DoesNotHoldUpHandshakeThatHasBegun) {
  Peer& first = arrive();
  let_crowd_arrive();
  shake_hands(first);
  ask(first, "/beside");
  EXPECT_LT(answered_handshakes(), kCrowd);
}

TEST_F(HandshakeCrowd, ClientThatHasLeftCostsNoHandshake) {
  EXPECT_EQ(answer_to_departed_client(), "");
}

TEST_F(HttpServerTls, TellsPlainClientToUseTls) {
  run([](std::uint16_t port) {
    Client client(port);
    client.send(get("/x"));
    EXPECT_TRUE(client.receive_all().ends_with("use https://"));
  });
  EXPECT_EQ(handled_, 0U);
}

TEST_F(HttpServerTls, ClosesConnectionWhoseHandshakeStalls) {
  run(
      [&](std::uint16_t port) {
        TlsClient client(port, trust_);
        while (client.receive()) {
        }
        EXPECT_EQ(client.ask_and_close(get("/x")), "");
      },
      {.limits = {.head_timeout = 10ms}});
}

}  // namespace
}  // namespace anchor::io::http_server_tls_test
