#include <openssl/ssl.h>

#include <array>
#include <map>

#include "io/loop/side_loop.h"
#include "io/serving/http_part_relay.h"
#include "tests/io/http2_peer.h"
#include "tests/io/http_server_fixture.h"
#include "tests/io/test_authority.h"

namespace anchor::io::http_server_grpc_test {
namespace {

using http2::framed;

// A client with large windows. It uses TLS if it is given protocols to offer, in ALPN's format.
class GrpcClient : public http2::Peer {
 public:
  explicit GrpcClient(std::uint16_t port, const std::optional<std::string>& offers = std::nullopt)
      : socket(port) {
    open_windows();
    if (!offers) return;
    ssl_.reset(SSL_new(context_.get()));
    SSL_set_fd(ssl_.get(), socket.descriptor());
    SSL_set_alpn_protos(ssl_.get(), reinterpret_cast<const unsigned char*>(offers->data()),
                        static_cast<unsigned>(offers->size()));
    EXPECT_EQ(SSL_connect(ssl_.get()), 1);
  }

  std::string chosen_protocol() const {
    const unsigned char* name = nullptr;
    unsigned size = 0;
    SSL_get0_alpn_selected(ssl_.get(), &name, &size);
    return {name, name + size};
  }
  void flush(std::size_t bytes = SIZE_MAX) {
    const std::string sent = output.substr(0, bytes);
    output.erase(0, bytes);
    if (sent.empty()) return;
    if (ssl_) {
      SSL_write(ssl_.get(), sent.data(), static_cast<int>(sent.size()));
    } else {
      socket.send(sent);
    }
  }
  // Returns false if the connection ends before the condition holds.
  bool run_until(const std::function<bool()>& condition) {
    for (flush(); !condition(); flush()) {
      const std::string bytes = read();
      if (bytes.empty()) return false;
      receive(bytes);
    }
    return true;
  }
  const Stream& finish(std::uint32_t stream) {
    EXPECT_TRUE(run_until([&] { return streams[stream].ended; }));
    return streams[stream];
  }

  Client socket;

 private:
  std::string read() {
    if (!ssl_) return socket.receive_some();
    std::string bytes(16 << 10, '\0');
    const int size = SSL_read(ssl_.get(), bytes.data(), static_cast<int>(bytes.size()));
    return bytes.substr(0, std::max(size, 0));
  }

  std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> context_{SSL_CTX_new(TLS_client_method()),
                                                             SSL_CTX_free};
  std::unique_ptr<SSL, decltype(&SSL_free)> ssl_{nullptr, SSL_free};
};

class HttpServerGrpc : public HttpServerTest {
 protected:
  void require_tls(TlsContext::Expects expects = TlsContext::Expects::kNothing) {
    tls_ = {ca_.context(ca_.server("a"), expects), false};
  }
  // The server has read all that was sent earlier when it answers on another connection.
  static void await_server(std::uint16_t port) {
    Client other(port);
    other.send("GET /x HTTP/1.0\r\n\r\n");
    EXPECT_FALSE(other.receive_all().empty());
  }
  static void expect_calls_to_work(GrpcClient& client) {
    std::vector<std::uint32_t> large;
    while (large.size() < 20) large.push_back(client.call("/large", std::string(100'000, 'q')));
    const std::uint32_t later = client.call("/later", "");
    const std::uint32_t parts = client.call("/parts", "");
    for (const std::uint32_t stream : large) EXPECT_EQ(client.finish(stream).data.size(), 1U << 20);
    EXPECT_EQ(client.finish(later).data, "</later>");
    EXPECT_EQ(client.finish(parts).data.size(), 200'000U);
    EXPECT_EQ(client.finish(parts).status(), "0");
  }

  TestAuthority ca_;
};

TEST_F(HttpServerGrpc, ServesCallsOnPlainPort) {
  run([](std::uint16_t port) {
    GrpcClient client(port);
    expect_calls_to_work(client);
  });
}

TEST_F(HttpServerGrpc, ServesCallsInsideTls) {
  require_tls();
  run([](std::uint16_t port) {
    GrpcClient client(port, "\2h2");
    client.flush(3);
    expect_calls_to_work(client);
  });
}

TEST_F(HttpServerGrpc, RecognisesPrefaceThatArrivesByteByByte) {
  run([](std::uint16_t port) {
    GrpcClient client(port);
    for (int i = 0; i < 24; ++i) {
      client.flush(1);
      await_server(port);
    }
    EXPECT_EQ(client.finish(client.call("/x", "")).data, "</x>");

    Client http(port);
    http.send("P");
    await_server(port);
    http.send("OST /y HTTP/1.0\r\n\r\n");
    EXPECT_TRUE(http.receive_all().ends_with("</y>"));
  });
}

TEST_F(HttpServerGrpc, ChoosesHttp2OnlyForClientsWithoutHttp1) {
  require_tls();
  run([](std::uint16_t port) {
    EXPECT_EQ(GrpcClient(port, "\2h2\10http/1.1").chosen_protocol(), "http/1.1");
    EXPECT_EQ(GrpcClient(port, "\10http/1.1\2h2").chosen_protocol(), "http/1.1");
    EXPECT_EQ(GrpcClient(port, "\10grpc-exp\2h2").chosen_protocol(), "h2");
    EXPECT_EQ(GrpcClient(port, "\10http/1.0").chosen_protocol(), "");
    EXPECT_EQ(GrpcClient(port, "").chosen_protocol(), "");
  });
}

TEST_F(HttpServerGrpc, ContextForPeersChoosesNoProtocol) {
  require_tls(TlsContext::Expects::kServerCertificate);
  run([](std::uint16_t port) { EXPECT_EQ(GrpcClient(port, "\2h2").chosen_protocol(), ""); });
}

TEST_F(HttpServerGrpc, TellsPlainClientToUseTls) {
  require_tls();
  run([](std::uint16_t port) {
    GrpcClient client(port);
    EXPECT_TRUE(client.finish(client.call("/x", "")).field("grpc-message").ends_with("https://"));

    GrpcClient split(port);
    split.flush(3);
    await_server(port);
    split.call("/x", "");
    split.flush();
    EXPECT_TRUE(split.socket.receive_all().ends_with("use https://"));
  });
  EXPECT_EQ(handled_, 0U);
}

TEST_F(HttpServerGrpc, RefusesCallsBeyondConnectionLimit) {
  run(
      [](std::uint16_t port) {
        GrpcClient first(port);
        EXPECT_EQ(first.finish(first.call("/x", "")).status(), "0");
        GrpcClient second(port);
        EXPECT_EQ(second.finish(second.call("/x", "")).status(), "14");
      },
      {.connection_count = 1});
}

TEST_F(HttpServerGrpc, DrainLosesNoCall) {
  run([this](std::uint16_t port) {
    GrpcClient client(port);
    client.finish(client.call("/x", ""));
    ask_to_drain();
    ASSERT_TRUE(client.run_until([&] { return !client.pings.empty(); }));
    EXPECT_EQ(client.go_aways.size(), 1U);
    ask_to_drain();
    const std::uint32_t crossing = client.call("/parts", "");
    client.answer_ping();
    EXPECT_FALSE(client.run_until([] { return false; }));
    EXPECT_EQ(client.streams[crossing].status(), "0");
    EXPECT_EQ(client.go_aways.back().last_stream, crossing);
  });
}

TEST_F(HttpServerGrpc, ClosesConnectionAfterWrongPreface) {
  run([](std::uint16_t port) {
    Client client(port);
    client.send("PRI * HTTP/2.0\r\n\r\nXX\r\n\r\n");
    client.receive_all();
    char byte = 0;
    EXPECT_EQ(::recv(client.descriptor(), &byte, 1, MSG_DONTWAIT), 0);
  });
}

// Serves one connection on a thread of its own. Returns each message of a stream through the main
// loop, and ends the stream with the status 10 after its last message.
class RelayedEcho : public HttpHandler {
 public:
  explicit RelayedEcho(uv_loop_t* loop)
      : loop_(loop), side_(loop, true), server_(side_.loop(), {}, *this), relay_(side_, server_) {}

  // Returns when the connection has ended.
  void serve(int socket) {
    side_.start("relayed-echo");
    side_.from_main().call(&HttpServer::adopt, &server_, socket, std::uint64_t{1},
                           HttpEntrance{HttpPort::kAsEtcd});
    while (!closed_) {
      relay_.make_parts(1 << 20);
      side_.from_main().flush();
      uv_run(loop_, UV_RUN_NOWAIT);
      std::this_thread::yield();
    }
    side_.stop();
    uv_run(loop_, UV_RUN_DEFAULT);
  }

 private:
  struct Stream {
    std::string unsent{};
    std::size_t untaken = 0;
    bool ended = false;
  };

  bool streams_input(const HttpRequest& request) override {
    return request.port == HttpPort::kAsEtcd;
  }
  void handle(const HttpRequest& request, HttpTicket ticket) override {
    if (!request.grpc) {
      server_.messages_taken(ticket, 1);
      server_.set_status(ticket, {1, ""});
      return server_.respond(ticket,
                             {.body = request.port == HttpPort::kAsEtcd ? "etcd" : "other"});
    }
    side_.to_main().call([this, ticket] {
      relay_.respond(ticket, {.body = [this, ticket] { return next_part(ticket); }});
    });
  }
  void message(HttpTicket ticket, std::size_t /*kind*/, Bytes message) override {
    side_.to_main().call([this, ticket, message = std::move(message)] {
      streams_[ticket].unsent += framed(message.text());
      ++streams_[ticket].untaken;
      relay_.resume(ticket);
    });
  }
  void messages_ended(HttpTicket ticket) override {
    side_.to_main().call([this, ticket] {
      streams_[ticket].ended = true;
      relay_.resume(ticket);
    });
  }
  HttpResponse refuse(const HttpRefusal&, const HttpRequest*) override { return {}; }
  void flushed() override { side_.to_main().flush(); }
  void disconnected(std::uint64_t /*connection*/) override {
    server_.close([this] {
      side_.to_main().call([this] { closed_ = true; });
      side_.to_main().flush();
    });
  }

  std::optional<std::string> next_part(HttpTicket ticket) {
    Stream& stream = streams_[ticket];
    side_.from_main().call(&HttpServer::messages_taken, &server_, ticket,
                           std::exchange(stream.untaken, 0));
    if (!stream.ended || !stream.unsent.empty()) return std::exchange(stream.unsent, {});
    side_.from_main().call(&HttpServer::set_status, &server_, ticket, GrpcStatus{10, "end"});
    return std::nullopt;
  }

  uv_loop_t* loop_;
  SideLoop side_;
  HttpServer server_;
  HttpPartRelay relay_;
  // Used only on the main loop.
  std::map<HttpTicket, Stream> streams_;
  bool closed_ = false;
};

// Serves the first connection of the client, which runs on another thread.
void run_relayed(const std::function<void(std::uint16_t port)>& client) {
  std::signal(SIGPIPE, SIG_IGN);
  const int listener = ::socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t size = sizeof(address);
  ASSERT_EQ(::bind(listener, reinterpret_cast<sockaddr*>(&address), size), 0);
  ASSERT_EQ(::listen(listener, 1), 0);
  ::getsockname(listener, reinterpret_cast<sockaddr*>(&address), &size);
  const std::jthread thread(client, ntohs(address.sin_port));
  uv_loop_t loop;
  uv_loop_init(&loop);
  RelayedEcho(&loop).serve(::accept(listener, nullptr, nullptr));
  EXPECT_EQ(uv_loop_close(&loop), 0);
  ::close(listener);
}

TEST(HttpServerRelay, StreamsMessagesBothWaysThroughAnotherThread) {
  run_relayed([](std::uint16_t port) {
    GrpcClient client(port);
    std::string messages;
    for (int i = 0; i < 5000; ++i) messages += framed(std::string(i == 7 ? 1 << 20 : i % 99, 'm'));
    const std::uint32_t cancelled = client.open("/stream");
    const std::array streams{client.open("/stream"), client.open("/stream")};
    client.send(cancelled, messages);
    for (const std::uint32_t stream : streams) client.send(stream, messages, true);
    client.run_until([&] { return !client.streams[cancelled].data.empty(); });
    client.output += http2::reset(cancelled);
    for (const std::uint32_t stream : streams) {
      EXPECT_TRUE(client.finish(stream).data == messages);
      EXPECT_EQ(client.finish(stream).status(), "10");
    }
  });
}

TEST(HttpServerRelay, MarksHttp1RequestsOfEtcdPort) {
  run_relayed([](std::uint16_t port) {
    Client client(port);
    client.send("GET /health HTTP/1.0\r\n\r\n");
    EXPECT_TRUE(client.receive_all().ends_with("\r\n\r\netcd"));
  });
}

}  // namespace
}  // namespace anchor::io::http_server_grpc_test
