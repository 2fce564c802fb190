#include "cli/http/client.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <array>
#include <thread>

#include "cli/command/connection_options.h"
#include "cli/process/child_process.h"
#include "tests/cli/fake_node.h"
#include "tests/cli/run_cli.h"

namespace anchor::cli::client_test {
namespace {

io::HttpResponse put_done() {
  return response(200, "OK\n", {{"Anchor-Revision", "7"}, {"Anchor-Lease", "0"}});
}

io::HttpResponse get_done() {
  return response(200, "v",
                  {{"ETag", "\"7\""},
                   {"Anchor-Create-Revision", "7"},
                   {"Anchor-Version", "1"},
                   {"Anchor-Lease", "0"}});
}

CliResult put(const std::string& endpoints, const std::string& timeout = "10s") {
  return run_cli({"put", "a", "1", "--endpoints", endpoints, "--timeout", timeout});
}
CliResult get(const std::string& endpoints, const std::string& timeout = "10s") {
  return run_cli({"get", "a", "--endpoints", endpoints, "--timeout", timeout});
}

TEST(Client, ExitsSixIfNoEndpointIsReachable) {
  const std::string dead = dead_endpoint();
  const CliResult result = put(dead);
  EXPECT_EQ(result.code, ExitCode::kUnreachable);
  EXPECT_TRUE(result.error.starts_with("anchorctl: " + dead + ": Connection refused\nhint: "));
  EXPECT_EQ(get(dead).code, ExitCode::kUnreachable);
}

// Reads one request, sends the parts with a pause after each, and closes the connection. If there
// are parts, it answers the client's probe first.
class RawNode {
 public:
  explicit RawNode(std::vector<std::string> parts) {
    address_.sin_family = AF_INET;
    address_.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof(address_);
    auto* const place = reinterpret_cast<sockaddr*>(&address_);
    EXPECT_EQ(::bind(listener_.number(), place, size), 0);
    EXPECT_EQ(::listen(listener_.number(), 1), 0);
    EXPECT_EQ(::getsockname(listener_.number(), place, &size), 0);
    thread_ = std::jthread([this, parts = std::move(parts)] {
      const Descriptor connection(::accept(listener_.number(), nullptr, nullptr));
      std::array<char, 1024> request{};
      static_cast<void>(::recv(connection.number(), request.data(), request.size(), 0));
      if (!parts.empty()) {
        constexpr std::string_view kLive =
            "HTTP/1.1 200 OK\r\nAnchor-Cluster-Id: 00000000000000ff\r\n"
            "Content-Length: 0\r\n\r\n";
        ::send(connection.number(), kLive.data(), kLive.size(), MSG_NOSIGNAL);
        static_cast<void>(::recv(connection.number(), request.data(), request.size(), 0));
      }
      for (const std::string& part : parts) {
        if (::send(connection.number(), part.data(), part.size(), MSG_NOSIGNAL) < 0) return;
        std::this_thread::sleep_for(100ms);
      }
    });
  }
  std::string endpoint() const { return "127.0.0.1:" + std::to_string(ntohs(address_.sin_port)); }

 private:
  const Descriptor listener_{::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  sockaddr_in address_{};
  std::jthread thread_;
};

// Returns whether a client gets an answer that travels for three seconds from its first endpoint.
bool gets_slow_answer(Duration timeout, bool stretches, std::size_t endpoints) {
  std::vector<std::string> parts(31, "v");
  parts[0] = "HTTP/1.1 200 OK\r\nContent-Length: 30\r\n\r\n";
  const RawNode node(parts);
  ClientOptions options{.endpoints = {node.endpoint()}, .timeout = timeout, .stretches = stretches};
  options.endpoints.resize(endpoints, dead_endpoint());
  return Client(options).send({.target = "/kv/a"}).has_value();
}

TEST(Client, StaysWithNodeWhoseAnswerIsArriving) {
  EXPECT_TRUE(gets_slow_answer(20s, false, 10));
}

TEST(Client, OnlyDefaultTimeoutStretchesWhileAnswerIsArriving) {
  EXPECT_TRUE(gets_slow_answer(2s, true, 1));
  EXPECT_FALSE(gets_slow_answer(2s, false, 1));
}

// A port for traffic between servers closes the connection on any HTTP request.
TEST(Client, HintsAtHttpPortIfServerClosesConnection) {
  const RawNode node({});
  const CliResult result = get(node.endpoint());
  EXPECT_EQ(result.code, ExitCode::kUnreachable);
  EXPECT_TRUE(result.error.contains("without an answer; is this its HTTP port?")) << result.error;
}

TEST(Client, SendsLargeValueToLeaderIfThatIsAnEndpoint) {
  FakeNode leader(put_done());
  FakeNode follower(FakeNode::Server{[&](const io::HttpRequest& request) {
    if (request.target != "/status") return put_done();
    return response(200, R"({"leader_id":"n2","peers":[{"id":"n2","http_address":")" +
                             leader.endpoint() + "\"}]}");
  }});
  const std::string both = follower.endpoint() + "," + leader.endpoint();
  const std::string large(300'000, 'v');
  EXPECT_EQ(put(both).code, ExitCode::kOk);
  EXPECT_EQ(run_cli({"put", "a", large, "--endpoints", follower.endpoint()}).code, ExitCode::kOk);
  EXPECT_TRUE(leader.requests().empty());
  EXPECT_EQ(run_cli({"put", "a", large, "--endpoints", both}).code, ExitCode::kOk);
  EXPECT_FALSE(leader.requests().empty());
}

TEST(Client, TriesNextEndpointIfOneIsDown) {
  FakeNode node(put_done());
  const CliResult result = put(dead_endpoint() + "," + node.endpoint());
  EXPECT_EQ(result.code, ExitCode::kOk);
  EXPECT_EQ(result.out, "7\n");
  EXPECT_TRUE(result.error.starts_with("note: "));
}

TEST(Client, RepeatsWriteElsewhereIfItWasNotApplied) {
  FakeNode stopping(error_response(503, "not_ready"));
  FakeNode node(put_done());
  EXPECT_EQ(put(stopping.endpoint() + "," + node.endpoint()).code, ExitCode::kOk);
  EXPECT_EQ(node.requests().size(), 1U);
}

TEST(Client, RetriesUntilThereIsLeader) {
  std::atomic<int> asked = 0;
  FakeNode node([&](const io::HttpRequest&) {
    return ++asked < 3 ? error_response(503, "no_leader") : put_done();
  });
  EXPECT_EQ(put(node.endpoint()).code, ExitCode::kOk);
  EXPECT_EQ(asked, 3);
}

TEST(Client, PrintsEachCauseOnlyOnce) {
  std::atomic<int> asked = 0;
  FakeNode node([&](const io::HttpRequest&) {
    ++asked;
    return error_response(503, "no_leader");
  });
  const std::string dead = dead_endpoint();
  const CliResult result = put(dead + "," + node.endpoint(), "1s");
  EXPECT_EQ(result.code, ExitCode::kNoLeader);
  EXPECT_GT(asked, 3);
  const std::string refusal = node.endpoint() + ": because of no_leader";
  EXPECT_EQ(result.error,
            "note: " + dead + ": Connection refused; trying the next endpoint\n" +
                "note: " + refusal + "; trying the next endpoint\n" + "anchorctl: " + refusal +
                "\nhint: 'anchorctl cluster health' says what is missing, and what to do\n");
}

TEST(Client, ExitsFiveIfNoLeaderIsElectedInTime) {
  FakeNode node(error_response(503, "no_leader"));
  for (const CliResult& result : {put(node.endpoint(), "200ms"), get(node.endpoint(), "200ms")}) {
    EXPECT_EQ(result.code, ExitCode::kNoLeader);
    EXPECT_TRUE(result.error.contains("because of no_leader"));
  }
}

TEST(Client, GivesNodeTimeToWaitForLeader) {
  FakeNode node([](const io::HttpRequest&) {
    std::this_thread::sleep_for(600ms);
    return error_response(503, "no_leader");
  });
  const std::string endpoints = node.endpoint() + "," + dead_endpoint() + "," + dead_endpoint();
  EXPECT_EQ(get(endpoints, "1200ms").code, ExitCode::kNoLeader);
  const CliResult granted =
      run_cli({"lease", "grant", "9s", "--endpoints", endpoints, "--timeout", "1200ms"});
  EXPECT_EQ(granted.code, ExitCode::kNoLeader) << granted.error;
}

TEST(Client, ReportsErrorOfNodeRatherThanUnreachableEndpoint) {
  FakeNode node(error_response(503, "no_leader"));
  EXPECT_EQ(put(node.endpoint() + "," + dead_endpoint(), "200ms").code, ExitCode::kNoLeader);
}

// Returns answers that leave open whether a write was applied.
std::vector<FakeNode::Answer> unknown_outcomes() {
  const auto always = [](int status, const std::string& body) -> FakeNode::Answer {
    return [=](const io::HttpRequest&) { return response(status, body); };
  };
  return {[](const io::HttpRequest&) { return error_response(504, "unknown_outcome", "unknown"); },
          always(500, "<html>sorry</html>"), always(503, "<html>try later</html>"),
          [](const io::HttpRequest&) { return std::nullopt; }};
}

TEST(Client, RepeatsWriteOfUnknownOutcomeWithSameSequenceNumber) {
  for (const FakeNode::Answer& answer : unknown_outcomes()) {
    FakeNode first(answer);
    FakeNode second(put_done());
    const CliResult result = put(first.endpoint() + "," + second.endpoint(), "1s");
    EXPECT_EQ(result.code, ExitCode::kOk) << result.error;
    EXPECT_EQ(result.out, "7\n");
    EXPECT_EQ(first.numbers(), std::vector<std::string>{"1/1"});
    EXPECT_EQ(second.numbers(), std::vector<std::string>{"1/1"});
  }
}

TEST(Client, ExitsSevenIfOutcomeOfWriteStaysUnknown) {
  for (const FakeNode::Answer& answer : unknown_outcomes()) {
    FakeNode node(answer);
    const CliResult result = put(node.endpoint(), "300ms");
    EXPECT_EQ(result.code, ExitCode::kUnknown) << result.error;
    EXPECT_TRUE(result.error.contains("outcome unknown: "));
  }
}

TEST(Client, DoesNotTakeRefusalAsOutcomeOfEarlierAttempt) {
  int asked = 0;
  FakeNode node([&](const io::HttpRequest&) {
    return ++asked == 1 ? error_response(504, "unknown_outcome", "unknown")
                        : error_response(503, "no_leader");
  });
  EXPECT_EQ(put(node.endpoint(), "500ms").code, ExitCode::kUnknown);
}

TEST(Client, TakesFailedConditionAsOutcomeOfEarlierAttempt) {
  int asked = 0;
  FakeNode node([&](const io::HttpRequest&) {
    return ++asked == 1 ? error_response(504, "unknown_outcome", "unknown")
                        : error_response(412, "condition_failed");
  });
  EXPECT_EQ(put(node.endpoint()).code, ExitCode::kConditionFailed);
}

TEST(Client, NeverRepeatsMembershipChangeOfUnknownOutcome) {
  FakeNode second(put_done());
  for (const FakeNode::Answer& answer : unknown_outcomes()) {
    FakeNode first(answer);
    const CliResult result = run_cli({"member", "promote", "n4", "--timeout", "300ms",
                                      "--endpoints", first.endpoint() + "," + second.endpoint()});
    EXPECT_EQ(result.code, ExitCode::kUnknown) << result.error;
    EXPECT_EQ(first.requests().size(), 1U);
  }
  EXPECT_TRUE(second.requests().empty());
}

TEST(Client, AsksLeaderThatNodeNames) {
  FakeNode leader(put_done());
  FakeNode node(response(503, R"({"error":"try there","code":"not_ready","outcome":"not_applied",)"
                              R"("leader":{"id":"n2","http_address":")" +
                                  leader.endpoint() + R"("}})"));
  EXPECT_EQ(put(node.endpoint()).code, ExitCode::kOk);
  EXPECT_EQ(leader.requests().size(), 1U);
}

TEST(Client, NumbersItsWritesInOneSession) {
  FakeNode node(put_done());
  const GlobalOptions options{.endpoints = {node.endpoint()}};
  std::istringstream in;
  std::ostringstream out;
  Console console{.in = in, .out = out, .error = out};
  Client client(client_options(options, console));
  for (int i = 0; i < 3; ++i) {
    EXPECT_TRUE(client.write({.method = io::HttpMethod::kPut, .target = "/kv/a"}));
  }
  EXPECT_EQ(node.numbers(), (std::vector<std::string>{"1/1", "1/2", "1/3"}));
}

TEST(Client, NextRequestBeginsAfterEndpointThatDidNotAnswer) {
  FakeNode frozen([](const io::HttpRequest&) { return std::optional<io::HttpResponse>(); });
  FakeNode healthy(put_done());
  ClientOptions options;
  options.endpoints = {frozen.endpoint(), healthy.endpoint()};
  options.timeout = 1s;
  Client client(options);
  // A write without a session is sent only once.
  const HttpRequestOut write{.method = io::HttpMethod::kPut, .target = "/kv/a"};
  EXPECT_FALSE(client.send(write));
  EXPECT_TRUE(client.send(write));
}

TEST(Client, RefusalOfResentWriteLeavesOutcomeUnknown) {
  const auto code_after = [](int status, bool resent) {
    const HttpReplyIn reply{
        .status = status, .body = R"({"code":"any","outcome":"not_applied"})", .resent = resent};
    const HttpRequestOut request{.method = io::HttpMethod::kPut, .target = "/kv/a"};
    return reply_or_failure(judge("a:1", request, reply)).error().code;
  };
  EXPECT_EQ(code_after(503, false), ExitCode::kNoLeader);
  EXPECT_EQ(code_after(503, true), ExitCode::kUnknown);
  EXPECT_EQ(code_after(410, true), ExitCode::kUnknown);
  EXPECT_EQ(code_after(412, true), ExitCode::kConditionFailed);
}

TEST(Client, ReadsFromNextNodeIfOneDoesNotAnswer) {
  FakeNode silent([](const io::HttpRequest&) { return std::nullopt; });
  FakeNode node(get_done());
  const CliResult result = get(silent.endpoint() + "," + node.endpoint(), "400ms");
  EXPECT_EQ(result.code, ExitCode::kOk);
  EXPECT_EQ(result.out, "v\n");
}

// The write may just be slow, and would be as slow at the next node.
TEST(Client, KeepsWaitingForWriteWhileItsNodeIsReady) {
  for (const bool ready : {false, true}) {
    FakeNode slow([&](const io::HttpRequest& request) -> std::optional<io::HttpResponse> {
      if (request.target != "/readyz") return std::nullopt;
      return response(ready ? 200 : 503, "");
    });
    FakeNode node(put_done());
    run_cli({"put", "k", "v", "--timeout", "6s", "--endpoints",
             slow.endpoint() + "," + node.endpoint() + "," + dead_endpoint()});
    EXPECT_EQ(std::ranges::count(slow.requests(), "GET /readyz") > 1, ready);
  }
}

TEST(Client, ExitsOneOnOtherErrors) {
  FakeNode node(error_response(400, "bad_key"));
  const CliResult result = put(node.endpoint());
  EXPECT_EQ(result.code, ExitCode::kFailed);
  EXPECT_TRUE(result.error.starts_with("anchorctl: " + node.endpoint() + ": because of bad_key\n"));
  FakeNode full(error_response(507, "no_space"));
  EXPECT_EQ(put(full.endpoint()).code, ExitCode::kFailed);
}

// Returns the hint that the command prints if a node answers with this error.
std::string hint(const io::HttpResponse& error, std::vector<std::string> words) {
  FakeNode node([&](const io::HttpRequest&) {
    return response(error.status, std::get<std::string>(error.body));
  });
  words.insert(words.begin(), {"--timeout", "300ms", "--endpoints", node.endpoint()});
  const std::string text = run_cli(words, "").error;
  return text.contains("hint: ") ? text.substr(text.find("hint: ") + 6) : "";
}

// The reply may come from a proxy without servers, or from another program on the port.
TEST(Client, IgnoresRefusalsOfOtherPrograms) {
  FakeNode other(response(404, "<html>not found</html>"));
  FakeNode node(get_done());
  const CliResult found = get(other.endpoint() + "," + node.endpoint());
  EXPECT_EQ(found.code, ExitCode::kOk) << found.error;
  EXPECT_EQ(found.out, "v\n");
  const CliResult none = get(other.endpoint());
  EXPECT_EQ(none.code, ExitCode::kUnreachable) << none.error;
  FakeNode page(response(200, "<html>welcome</html>"));
  EXPECT_EQ(get(page.endpoint()).code, ExitCode::kFailed);
}

TEST(Client, HintsWhereToFindExistingObjects) {
  const auto missing = error_response(404, "not_found");
  EXPECT_TRUE(hint(missing, {"get", "a"}).starts_with("'anchorctl ls'"));
  EXPECT_TRUE(hint(missing, {"put", "a", "1", "--lease", "9"}).contains("'anchorctl lease list'"));
  EXPECT_TRUE(hint(missing, {"cas", "a", "1", "2"}).contains("'anchorctl lease list'"));
  EXPECT_EQ(hint(error_response(400, "bad_parameter"), {"get", "a", "--rev", "9999"}), "");
}

TEST(Client, HintsHowToCheckUnknownOutcome) {
  const auto unknown = error_response(504, "unknown_outcome", "unknown");
  EXPECT_TRUE(hint(unknown, {"put", "a", "1"}).contains("--if-rev"));
  EXPECT_TRUE(hint(unknown, {"del", "a", "--prefix", "--yes"}).contains("'anchorctl ls'"));
  EXPECT_TRUE(hint(unknown, {"lease", "grant", "9s"}).starts_with("'anchorctl lease list'"));
  EXPECT_TRUE(hint(unknown, {"settings", "quota_bytes=1"}).starts_with("'anchorctl settings'"));
  EXPECT_TRUE(hint(unknown, {"lock", "a", "--", "true"}).contains("--ttl"));
  EXPECT_TRUE(hint(unknown, {"cluster", "transfer"}).starts_with("'anchorctl status'"));
  EXPECT_TRUE(hint(unknown, {"member", "remove", "n1"}).contains("'anchorctl member list'"));
}

TEST(Client, PrintsRequestsWithDebug) {
  FakeNode node(put_done());
  const CliResult result = run_cli({"put", "a", "1", "--debug", "--endpoints", node.endpoint()});
  EXPECT_TRUE(result.error.contains("debug: PUT http://" + node.endpoint() + "/kv/a: 200, "));
}

TEST(Client, PrintsNoNotesWithQuiet) {
  FakeNode node(put_done());
  const CliResult result =
      run_cli({"put", "a", "1", "-q", "--endpoints", dead_endpoint() + "," + node.endpoint()});
  EXPECT_EQ(result.error, "");
}

}  // namespace
}  // namespace anchor::cli::client_test
