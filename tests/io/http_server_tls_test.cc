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
