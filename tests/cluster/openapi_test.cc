#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <deque>
#include <filesystem>
#include <iterator>
#include <map>
#include <regex>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "tests/cluster/harness/api_document.h"
#include "tests/cluster/harness/openapi_exchanges.h"
#include "tests/cluster/harness/test_certificates.h"
#include "tests/cluster/harness/test_cluster.h"
#include "tests/cluster/harness/test_users.h"
#include "tests/paths.h"

// Compares docs/reference/openapi.yaml with real servers: they must return every status that is
// described, and no other.
namespace anchor::cluster::openapi_test {
namespace {

using io::HttpMethod;

constexpr std::array kMethods{HttpMethod::kGet, HttpMethod::kHead, HttpMethod::kPut,
                              HttpMethod::kPost, HttpMethod::kDelete};

constexpr std::string_view kNoBody = "Content-Length: 0\r\n";

HttpMethod method_of(const ApiOperation& operation) {
  return *std::ranges::find(kMethods, operation.method, io::method_name);
}

bool takes_body(std::string_view method) {
  return method == "PUT" || method == "POST";
}

std::string target_of(const ApiOperation& operation) {
  return operation.path_with("1");
}

// A request without a body.
std::string request_of(std::string_view method, std::string_view target,
                       std::string_view header_lines) {
  return std::string(method) + " " + std::string(target) + " HTTP/1.1\r\nHost: x\r\n" +
         std::string(header_lines) + "\r\n";
}

HttpExtra extra_of(HttpMethod method, const Exchange& exchange) {
  HttpExtra extra{.header_lines = exchange.header_lines};
  if (!extra.header_lines.contains("Accept:")) extra.header_lines += "Accept: application/json\r\n";
  if (!takes_body(io::method_name(method))) return extra;
  extra.body = exchange.body;
  const bool json = !exchange.target.starts_with("/kv/") && !extra.body.empty();
  if (json && !extra.header_lines.contains("Content-Type:")) {
    extra.header_lines += "Content-Type: application/json\r\n";
  }
  return extra;
}

class OpenApi : public testing::Test {
 protected:
  // Starts a server that waits to join a cluster. It answers requests but has no data.
  Node& start_outside() {
    outside_[1].limit_descriptors(200);
    outside_[1].start({"--peers", outside_[0].peer_address()});
    EXPECT_TRUE(eventually([&] {
      const auto live = outside_[1].get("/livez");
      return live && live->status == 200;
    }));
    // libuv opens a spare descriptor with the first connection of each I/O thread.
    for (int i = 0; i < 64; ++i) EXPECT_TRUE(outside_[1].get("/livez"));
    files_before_ = open_files(outside_[1]);
    return outside_[1];
  }

  // kInTurn sends each request after the answer to the previous one. kConcurrent sends all requests
  // before it reads the first answer.
  enum class Pace { kInTurn, kConcurrent };
  void walk(const Node& node, const Exchanges& exchanges, Pace pace = Pace::kInTurn) {
    // Requests that run at the same time need separate connections.
    std::deque<HttpClient> clients;
    const auto send = [&](HttpMethod method, const Exchange& exchange) {
      const std::string target =
          std::regex_replace(exchange.target, std::regex("\\{token\\}"), token_);
      // I/O threads keep no order between connections, but a conflict needs an earlier request.
      if (pace == Pace::kConcurrent && exchange.status == 409) test_clock::wait_until_idle();
      if (clients.empty() || pace == Pace::kConcurrent) clients.push_back(node.client());
      ASSERT_TRUE(clients.back().send(method, target, extra_of(method, exchange)));
    };
    if (pace == Pace::kConcurrent) for_each(exchanges, send);
    const FastForward fast;
    std::size_t answered = 0;
    for_each(exchanges, [&](HttpMethod method, const Exchange& exchange) {
      if (pace == Pace::kInTurn) send(method, exchange);
      HttpClient& client = clients[pace == Pace::kConcurrent ? answered++ : 0];
      const std::string& until = exchange.until;
      const auto answer = until.empty() ? client.receive() : client.receive_until(until);
      ASSERT_TRUE(answer) << exchange.target << ": " << answer.error().message;
      take(method, exchange, *answer);
    });
  }

  // Sends malformed requests for every operation, which a server refuses whatever the operation is.
  void walk_refusals(const Node& node) {
    for (const ApiOperation& operation : api_.operations()) {
      const std::string target = target_of(operation);
      const std::string length(takes_body(operation.method) ? kNoBody : "");
      const std::string long_text(16 << 10, 'x');
      const auto refused = [&](int status, const std::string& asked, const std::string& lines) {
        expect(node, operation, status, request_of(operation.method, asked, lines));
      };
      refused(400, target, "Host: another\r\n" + length);
      if (operation.method != "GET" && operation.method != "HEAD") {
        // Credentials are checked first, and these routes need them even without access control.
        const std::set<std::string> strict{"/auth/enable", "/auth/password", "/auth/token"};
        refused(strict.contains(target) ? 401 : 403, target,
                "Origin: http://other.example\r\n" + length);
      }
      refused(413, target, "Content-Length: 3000000\r\n");
      refused(414, target + "?" + long_text, length);
      refused(417, target, "Expect: much\r\n" + length);
      refused(431, target, "X: " + long_text + "\r\n" + length);
      if (operation.method == "PUT" || operation.name() == "POST /kv/{key}") {
        refused(411, target, "");
      }
    }
  }

  // Sends every operation without credentials and with too many wrong passwords, and also without
  // its right unless walk_refusals() gets the status 403 for it.
  void walk_credentials(const Node& node) {
    const std::string without_rights = add_user(node, "guest").bearer;
    const std::string lease = expect_ok(node.client(), "POST /lease?ttl=1h").at("id").dump();
    int guesses = 0;
    for (const ApiOperation& operation : api_.operations()) {
      if (!operation.needs_credentials()) continue;
      const bool of_range = operation.path == "/kv/" || operation.path == "/watch";
      const std::string request = operation.method + " " + operation.path_with(lease) +
                                  (of_range ? "?prefix=a" : "") +
                                  (operation.path == "/quotas" ? "?writers_of=a" : "");
      take(operation, 401, answer_to(node.client_as(""), request));
      HttpAnswer guessed;
      eventually([&] {
        const std::string wrong = "wrong" + std::to_string(++guesses);
        const std::string body =
            R"({"user": "guest", "password": "x", "old_password": ")" + wrong + "\"}";
        guessed = answer_to(node.client_as(basic("guest", wrong)), request,
                            operation.path == "/auth/password" ? body : "");
        return guessed.status != 401;
      });
      take(operation, 429, guessed);
      const bool reads = operation.method == "GET" || operation.method == "HEAD";
      if (!reads && operation.path != "/auth/enable") continue;
      take(operation, operation.has_status(403) ? 403 : 200,
           answer_to(node.client_as(without_rights), request));
    }
  }

  // Uses a cluster of its own, whose root may replace its token.
  void walk_own_credentials() {
    Cluster alone(1);
    ASSERT_TRUE(alone.start({"--feature-level", "6"}));
    alone[0].access().authorization = add_root(alone[0]).bearer;
    walk(alone[0], kOwnCredentials);
    walk(alone[0], kCompression);
    walk(alone[0], kQuotas);
  }

  // Sends every operation to a server that has reached its limit of connections. The requests
  // accept only JSON: as a stream, /events would not end.
  void walk_crowd(Node& node) {
    // Connections that close later would make room for requests that must be refused.
    ASSERT_TRUE(eventually([&] { return open_files(node) <= files_before_; }));
    std::vector<Connection> crowd;
    for (int i = 0; i < 92; ++i) {
      crowd.push_back(Connection::open(node.http_port().number()).value());
    }
    ASSERT_TRUE(node.logs("too many client connections"));
    for (const ApiOperation& operation : api_.operations()) {
      // Health checks, metrics and the status are answered even then.
      const std::set<std::string> answered{"/livez", "/metrics", "/status"};
      const int status = answered.contains(operation.path) ? 200 : 503;
      const std::string lines = "Accept: application/json\r\n";
      expect(node, operation, status,
             request_of(operation.method, target_of(operation),
                        lines + std::string(takes_body(operation.method) ? kNoBody : "")));
    }
  }

  // Sends requests to a follower whose leader has just been paused. Another leader is elected then.
  void walk_without_leader() {
    const Node& follower = cluster_.follower();
    Node& leader = cluster_.leader();
    leader.pause();
    walk(follower, kWithoutLeader, Pace::kConcurrent);
    leader.resume();
    ASSERT_TRUE(cluster_.wait_until_ready());
  }

  // Sends requests to a follower when both other servers have just been paused.
  void walk_without_successor() {
    Node& follower = cluster_.follower();
    for (Node* other : cluster_.others(follower)) other->pause();
    walk(follower, kWithoutSuccessor, Pace::kConcurrent);
    for (Node* other : cluster_.others(follower)) other->resume();
    ASSERT_TRUE(cluster_.wait_until_ready());
  }

  // Sends requests to a leader whose followers store nothing, and then do not respond.
  void walk_without_quorum() {
    Node& leader = cluster_.leader();
    // Some writes do not reach the log below their level.
    expect_ok(leader.client(), "PUT /settings", R"({"feature_level": 8})");
    ASSERT_TRUE(cluster_.wait_until_equal());
    for (Node* other : cluster_.others(leader)) other->disk().delay_syncs(std::chrono::hours(1));
    walk(leader, kWithSlowDisks, Pace::kConcurrent);
    for (Node* other : cluster_.others(leader)) other->pause();
    // The first snapshot must still be in progress when the second request has its turn.
    leader.disk().delay_syncs(std::chrono::milliseconds(200));
    walk(leader, kWithoutQuorum, Pace::kConcurrent);
    leader.access().authorization = unknown_bearer();
    walk(leader, kUnconfirmedToken, Pace::kConcurrent);
  }

  // Sends requests with incomplete headers. end_slow_requests() waits for the answers, which come
  // only after a timeout.
  void begin_slow_requests(const Node& node) {
    for (const ApiOperation& operation : api_.operations()) {
      const std::string whole = request_of(operation.method, target_of(operation), "");
      slow_.emplace_back(&operation, node.client());
      ASSERT_TRUE(
          slow_.back().second.send_bytes(method_of(operation), whole.substr(0, whole.size() - 2)));
    }
  }
  void end_slow_requests() {
    const FastForward fast;
    for (auto& [operation, client] : slow_) take(*operation, 408, client.receive());
    slow_.clear();
  }

  void expect_all_walked() {
    for (const ApiOperation& operation : api_.operations()) {
      const std::string name = operation.name();
      std::set<int> described;
      for (const auto& [status, unused] : operation.definition.at("responses").items()) {
        described.insert(std::stoi(status));
      }
      EXPECT_EQ(described, statuses_[name]) << name;
      for (const auto& parameter : operation.definition.at("parameters")) {
        if (parameter.at("in") == "path") continue;
        EXPECT_TRUE(parameters_[name].contains(parameter.at("name")))
            << name << ": " << parameter.at("name") << " was not part of any accepted request";
      }
    }
  }

  const ApiDocument api_{source_path("docs/reference/openapi.yaml")};
  Cluster cluster_;

 private:
  static std::ptrdiff_t open_files(Node& node) {
    const std::string files = "/proc/" + std::to_string(node.process().pid()) + "/fd";
    return std::distance(std::filesystem::directory_iterator(files), {});
  }

  static void for_each(const Exchanges& exchanges, const auto& visit) {
    for (const Exchange& exchange : exchanges) {
      for (const HttpMethod method : exchange.methods) visit(method, exchange);
    }
  }

  void take(HttpMethod method, const Exchange& exchange, const HttpAnswer& answer) {
    const ApiOperation* operation = api_.find(io::method_name(method), exchange.target);
    ASSERT_NE(operation, nullptr) << io::method_name(method) << " " << exchange.target;
    take(*operation, exchange.status, answer);
    if (answer.status >= 400) return;
    if (operation->name() == "POST /lock/{name}") {
      token_ = std::to_string(nlohmann::json::parse(answer.body).at("token").get<int>());
    }
    const HttpExtra extra = extra_of(method, exchange);
    EXPECT_EQ(api_.faults_in_request(*operation, exchange.target, extra), Faults())
        << operation->name() << ": " << exchange.target;
    for (std::string& name : parameters_of(exchange.target, extra.header_lines)) {
      parameters_[operation->name()].insert(std::move(name));
    }
  }
  // Without Cache-Control, caches may store these answers for any time (RFC 9110, 15.1).
  static bool is_cacheable(const ApiOperation& operation, int status) {
    const bool reads = operation.method == "GET" || operation.method == "HEAD";
    return reads && (status == 200 || status == 404 || status == 410 || status == 414);
  }

  void take(const ApiOperation& operation, int status, const Result<HttpAnswer>& answer) {
    ASSERT_TRUE(answer) << operation.name() << ": " << answer.error().message;
    EXPECT_EQ(answer->status, status) << operation.name() << ": " << answer->body;
    EXPECT_TRUE(!is_cacheable(operation, status) || !answer->header("Cache-Control").empty())
        << operation.name() << ": " << status;
    EXPECT_EQ(api_.faults_in(operation, *answer), Faults())
        << operation.name() << ": " << answer->status << " " << answer->body;
    statuses_[operation.name()].insert(answer->status);
  }
  void expect(const Node& node, const ApiOperation& operation, int status,
              const std::string& bytes) {
    HttpClient client = node.client();
    ASSERT_TRUE(client.send_bytes(method_of(operation), bytes)) << operation.name();
    take(operation, status, client.receive());
  }

  Cluster outside_{2};
  std::ptrdiff_t files_before_ = 0;  // number of open files without clients, or one more
  std::vector<std::pair<const ApiOperation*, HttpClient>> slow_;
  // By the name of the operation.
  std::map<std::string, std::set<int>> statuses_;
  std::map<std::string, std::set<std::string>> parameters_;
  // The token of the lock that was acquired last.
  std::string token_;
};

TEST_F(OpenApi, ServersReturnEveryDescribedStatus) {
  Node& outside = start_outside();
  begin_slow_requests(outside);
  ASSERT_TRUE(cluster_.start({"--feature-level", "7"}));
  walk_without_leader();
  walk_without_successor();
  const Node& node = cluster_.follower();
  EXPECT_EQ(node.status()->at("version"), api_.version());
  for (const Exchanges* exchanges : {&kReads, &kWrites, &kTransactions, &kWatches, &kLeases,
                                     &kLocks, &kBounds, &kAdministration}) {
    walk(node, *exchanges);
  }
  walk_refusals(node);
  walk(cluster_.leader(), kOnLeader);
  walk(node, kBelowFeatureLevel);
  walk(node, kCompaction);
  enable_access_control(cluster_);
  walk(node, kUsersAndRoles);
  walk_credentials(node);
  walk_own_credentials();
  walk_without_quorum();
  walk(outside, kWithoutCluster);
  end_slow_requests();
  walk_crowd(outside);
  expect_all_walked();
}

TEST_F(OpenApi, StatusWithTlsIsDescribed) {
  Node& node = cluster_[0];
  TestAuthority("test CA").certify(node);
  node.start(tls_options(node, {"--tls-transition"}));
  ASSERT_TRUE(cluster_.wait_until_ready());
  node.access() = {};
  walk(node, kOnLeader);
}

// Requests every string in the server's sources that looks like a path.
TEST_F(OpenApi, EveryRouteIsDescribed) {
  std::set<std::string> described;
  for (const ApiOperation& operation : api_.operations()) described.insert(operation.stem());
  std::set<std::string> candidates = described;
  candidates.insert({"/", "/kv", "/status/", "/nowhere"});
  const std::regex literal("\"(/[A-Za-z0-9_/]+)[\"{]");
  for (const auto& entry : std::filesystem::recursive_directory_iterator(source_path("server"))) {
    if (entry.path().extension() != ".cc") continue;
    const std::string text = file_text(entry.path());
    for (std::sregex_iterator found(text.begin(), text.end(), literal), end; found != end;
         ++found) {
      candidates.insert((*found)[1]);
    }
  }
  HttpClient client = start_outside().client();
  std::set<std::string> routed;
  for (const std::string& path : candidates) {
    // Without this header, the answer to /events is a stream that does not end.
    const auto answer =
        client.request(HttpMethod::kGet, path, {.header_lines = "Accept: application/json\r\n"});
    ASSERT_TRUE(answer) << path;
    const bool absent = answer->status == 404 && answer->body.contains("no such route");
    // The console is a page for people, and etcd describes its own API.
    const bool foreign = path.starts_with("/console") || path.starts_with("/v3") ||
                         path == "/version" || path == "/livez/" || path == "/readyz/";
    if (!absent && !foreign) routed.insert(path);
  }
  EXPECT_EQ(routed, described);
}

// "/kv/" and "/kv/{key}" allow the same methods, so both are requested as "/kv/1".
TEST_F(OpenApi, UndescribedMethodsAreNotAllowed) {
  std::map<std::string, std::string> allowed;
  for (const HttpMethod method : kMethods) {
    for (const ApiOperation& operation : api_.operations()) {
      std::string& names = allowed[operation.path == "/kv/" ? "/kv/1" : target_of(operation)];
      if (method_of(operation) != method || names.ends_with(operation.method)) continue;
      names += (names.empty() ? "" : ", ") + operation.method;
    }
  }
  const Node& node = start_outside();
  for (const auto& [target, names] : allowed) {
    for (const std::string method :
         {"GET", "HEAD", "PUT", "POST", "DELETE", "PATCH", "OPTIONS", "TRACE"}) {
      if (names.contains(method)) continue;
      HttpClient client = node.client();
      const auto framed_as = method == "HEAD" ? HttpMethod::kHead : HttpMethod::kGet;
      ASSERT_TRUE(client.send_bytes(framed_as, request_of(method, target, kNoBody)));
      const auto answer = client.receive();
      ASSERT_TRUE(answer) << method << " " << target;
      EXPECT_EQ(answer->status, 405) << method << " " << target;
      EXPECT_EQ(answer->header("Allow"), names) << target;
    }
  }
}

}  // namespace
}  // namespace anchor::cluster::openapi_test
