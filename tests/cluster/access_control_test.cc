#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <string>
#include <thread>
#include <vector>

#include "tests/cluster/harness/test_certificates.h"
#include "tests/cluster/harness/test_users.h"
#include "tests/core/base/sample_values.h"

// The promises of docs/operate/access-control.md. rights_test.cc tests the rights of each route.
namespace anchor::cluster::access_control_test {
namespace {

using io::HttpMethod;
using nlohmann::json;

constexpr const char* kAppRole = R"({"rights": ["monitor"], "read": [{"prefix": "app/"}],
                                    "write": [{"prefix": "app/"}, {"prefix": "lock/app/"}]})";

int count_keys(const Node& node, const std::string& prefix) {
  return expect_ok(node.client(), "GET /kv/?count=true&prefix=" + prefix).at("count");
}

std::string in_session(const std::string& id, int sequence) {
  return "Anchor-Session: " + id + "\r\nAnchor-Sequence: " + std::to_string(sequence) + "\r\n";
}

// Three servers with access control, and the user "shop".
class AccessControl : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.start({"--log-level", "debug"}));
    root_ = enable_access_control(cluster_);
    shop_ = add_user(cluster_[0], "shop", kAppRole);
  }

  json as_root(const std::string& request, const std::string& body = "") const {
    return expect_ok(cluster_.leader().client(), request, body);
  }

  void expect_on_all(const std::string& authorization, const std::string& wanted) const {
    for (const auto& node : cluster_.nodes()) {
      EXPECT_EQ(verdict(node->client_as(authorization), "GET /kv/?prefix=app/"), wanted);
      EXPECT_EQ(verdict(node->client_as(authorization), "PUT /kv/app/a"), wanted);
    }
  }

  static HttpClient open_stream(HttpClient client, const std::string& target) {
    EXPECT_TRUE(client.send(HttpMethod::kGet, target));
    EXPECT_TRUE(client.peek_until("\r\n\r\n").value().starts_with("HTTP/1.1 200")) << target;
    return client;
  }

  // Opens a watch, an event stream and a wait for a lock on each server, then sends `revocation`.
  // Requires: root holds the lock.
  void expect_streams_end(const std::string& user, const std::string& revocation,
                          const std::string& refusal) const {
    SCOPED_TRACE(revocation);
    std::vector<HttpClient> streams;
    std::vector<HttpClient> waits;
    for (const auto& node : cluster_.nodes()) {
      streams.push_back(open_stream(node->client_as(user), "/watch?prefix=app/"));
      streams.push_back(open_stream(node->client_as(user), "/events"));
      waits.push_back(node->client_as(user));
      ASSERT_TRUE(waits.back().send(HttpMethod::kPost, "/lock/app/l?ttl=1h&wait=1h"));
    }
    ASSERT_TRUE(eventually([&] { return count_keys(cluster_[0], "lock/") == 4; }));
    as_root(revocation);
    as_root("PUT /kv/app/a", "written after " + revocation);
    for (HttpClient& stream : streams) {
      EXPECT_FALSE(stream.receive().value().body.contains("written after"));
    }
    for (HttpClient& wait : waits) EXPECT_EQ(verdict(wait.receive().value()), refusal);
    EXPECT_TRUE(eventually([&] { return count_keys(cluster_[0], "lock/") == 1; }));
    expect_on_all(user, refusal);
  }

  Cluster cluster_;
  TestUser root_;
  TestUser shop_;
};

// One server, on which access control is off at first.
class AccessOnOneServer : public testing::Test {
 protected:
  void SetUp() override {
    node_.start();
    ASSERT_TRUE(cluster_.wait_until_ready());
  }

  // Switches access control on, and returns the authorization of a user with a password.
  std::string enable_with_password() const {
    enable_access_control(cluster_);
    expect_ok(node_.client(), "POST /auth/users/anna",
              R"({"roles": ["root"], "password": "right"})");
    return basic("anna", "right");
  }

  std::string create(const std::string& user, const std::string& target) const {
    return expect_ok(node_.client_as(user), "POST " + target).at("id").dump();
  }

  std::size_t count_leases(const std::string& user) const {
    return expect_ok(node_.client_as(user), "GET /lease").at("leases").size();
  }

  Cluster cluster_{1};
  Node& node_ = cluster_[0];
};

// --- Revocation ---------------------------------------------------------------------------------

// Clients that write new keys before, during and after the removal of their user.
struct Writers {
  // Ends after 20 writes that began after the removal was acknowledged.
  void run(HttpClient client, const std::stop_token& stop) {
    for (int late = 0; late < 20 && !stop.stop_requested();) {
      late += removed ? 1 : 0;
      const auto answer = client.put("/kv/app/" + std::to_string(++sent), "1");
      ASSERT_TRUE(answer) << answer.error().message;
      if (answer->status == 200) ++acknowledged;
      if (answer->status == 504) ++unknown;
      if (answer->status == 401) ++refused;
      ASSERT_FALSE(late > 0 && answer->status == 200);
    }
  }

  std::atomic<bool> removed = false;
  std::atomic<int> sent = 0;
  std::atomic<int> acknowledged = 0;
  std::atomic<int> unknown = 0;
  std::atomic<int> refused = 0;
};

TEST_F(AccessControl, NoWriteOf16ClientsTakesEffectAfterTheirUserIsRemoved) {
  HttpClient root = cluster_.leader().client();
  // Slow disks keep writes in progress while the removal is committed.
  for (const auto& node : cluster_.nodes()) node->disk().delay_syncs(std::chrono::milliseconds(5));
  Writers writers;
  std::vector<std::jthread> threads;
  for (std::size_t i = 0; i < 16; ++i) {
    threads.emplace_back([&, i](const std::stop_token& stop) {
      writers.run(cluster_[i % cluster_.size()].client_as(shop_.bearer), stop);
    });
  }
  ASSERT_TRUE(eventually([&] { return writers.acknowledged >= 300; }));
  // The leader answers this pipelined read directly after the removal.
  ASSERT_TRUE(root.send(HttpMethod::kDelete, "/auth/users/shop"));
  ASSERT_TRUE(root.send(HttpMethod::kGet, "/kv/?prefix=app/&count=true&consistency=stale"));
  ASSERT_EQ(verdict(root.receive().value()), "200");
  writers.removed = true;
  const int keys = json::parse(root.receive().value().body).at("count");
  for (std::jthread& thread : threads) thread.join();

  for (const auto& node : cluster_.nodes()) EXPECT_EQ(count_keys(*node, "app/"), keys);
  EXPECT_GE(keys, writers.acknowledged);
  EXPECT_LE(keys, writers.acknowledged + writers.unknown);
  EXPECT_GT(writers.refused, 0);
}

TEST_F(AccessControl, RevocationEndsWatchesEventStreamsAndWaitsForLocks) {
  as_root("POST /lock/app/l?ttl=1h");
  HttpClient unaffected = open_stream(cluster_.follower().client(), "/watch?prefix=app/");
  const std::string second = bearer(as_root("POST /auth/users/shop/tokens"));
  expect_streams_end(shop_.bearer, "DELETE /auth/users/shop/tokens/" + shop_.token_id,
                     kUnauthenticated);
  expect_streams_end(second, "DELETE /auth/users/shop", kUnauthenticated);
  const TestUser namesake = add_user(cluster_[0], "shop", kAppRole);
  expect_on_all(second, kUnauthenticated);
  expect_streams_end(namesake.bearer, "DELETE /auth/roles/shop", kForbidden);
  EXPECT_TRUE(unaffected.receive_until("written after DELETE /auth/roles/shop"));
}

// The follower is paused during the change, and finds the request when it continues.
TEST_F(AccessControl, NewTokenWorksImmediatelyOnEveryServer) {
  Node& follower = cluster_.follower();
  int users = 0;
  for (const char* target : {"/kv/?prefix=app/", "/kv/?prefix=app/&consistency=stale", "/status"}) {
    for (int round = 0; round < 3; ++round) {
      follower.pause();
      const TestUser user = add_user(cluster_.leader(), "user" + std::to_string(++users), kAppRole);
      HttpClient client = follower.client_as(user.bearer);
      ASSERT_TRUE(client.send(HttpMethod::kGet, target));
      follower.resume();
      EXPECT_EQ(verdict(client.receive().value()), "200") << target;
    }
    expect_on_all(bearer(as_root("POST /auth/users/shop/tokens")), "200");
  }
}

// The joiner advertises a closed port, so it never gets the log.
TEST_F(AccessOnOneServer, NewMemberServesNothingUntilItHasTheUsers) {
  const FastForward fast;
  enable_access_control(cluster_);
  Node joiner("n2", cluster_.path_of("n2"));
  const Node absent("n3", cluster_.path_of("n3"));
  for (int start = 0; start < 2; ++start) {
    const std::size_t before = start == 0 ? 0 : joiner.output().size();
    joiner.start({"--peers", node_.peer_address(), "--advertise", absent.peer_address()});
    ASSERT_TRUE(joiner.logs("member of a cluster", before));
    for (const char* request : {"GET /watch?prefix=&from=1", "GET /members", "GET /status"}) {
      EXPECT_EQ(verdict(joiner.client(), request), "503 not_ready") << request;
    }
    EXPECT_EQ(verdict(joiner.client(), "GET /livez"), "200");
    joiner.kill();
  }
  joiner.start();
  EXPECT_TRUE(
      eventually([&] { return verdict(joiner.client(), "GET /members") == kUnauthenticated; }));
}

TEST_F(AccessOnOneServer, RevocationCutsBackupOff) {
  enable_access_control(cluster_);
  // More than the sockets can buffer.
  for (int i = 0; i < 16; ++i)
    ASSERT_TRUE(node_.put("/kv/" + std::to_string(i), random_value(1 << 20)));
  HttpClient client = node_.client_as(add_user(node_, "saver", R"({"rights": ["backup"]})").bearer);
  ASSERT_TRUE(client.send(HttpMethod::kGet, "/backup"));
  ASSERT_TRUE(client.peek_until("\r\n\r\n").value().starts_with("HTTP/1.1 200"));
  expect_ok(node_.client(), "DELETE /auth/users/saver");
  EXPECT_FALSE(client.receive());
}

// A proxy sends the requests of many clients over one connection.
TEST_F(AccessOnOneServer, EachRequestOfConnectionHasItsOwnCredentials) {
  const TestUser root = enable_access_control(cluster_);
  const TestUser shop = add_user(node_, "shop");
  HttpClient proxy = node_.client_as("");
  const auto status = [&](const std::string& user, const char* target) {
    EXPECT_TRUE(
        proxy.send(HttpMethod::kGet, target,
                   {.header_lines = user.empty() ? "" : "Authorization: " + user + "\r\n"}));
    return proxy.receive().value().status;
  };
  EXPECT_EQ(status(root.bearer, "/status"), 200);
  EXPECT_EQ(status("", "/members"), 401);
  EXPECT_EQ(status(unknown_bearer(), "/members"), 401);
  EXPECT_EQ(status(shop.bearer, "/status"), 403);
  EXPECT_EQ(status(shop.bearer, "/members"), 200);
  expect_ok(node_.client(), "DELETE /auth/users/shop/tokens/" + shop.token_id);
  EXPECT_EQ(status(shop.bearer, "/members"), 401);
}

// --- Passwords ----------------------------------------------------------------------------------

TEST_F(AccessControl, ChangedPasswordReplacesRememberedOneOnEveryServer) {
  as_root("PUT /auth/users/shop", R"({"password": "first: größe"})");
  expect_on_all(basic("shop", "first: größe"), "200");
  as_root("PUT /auth/users/shop", R"({"password": "second"})");
  expect_on_all(basic("shop", "first: größe"), kUnauthenticated);
  expect_on_all(basic("shop", "second"), "200");
  as_root("PUT /auth/users/shop", R"({"remove_password": true})");
  expect_on_all(basic("shop", "second"), kUnauthenticated);
  expect_on_all(shop_.bearer, "200");
}

TEST_F(AccessOnOneServer, WrongPasswordsAreLimitedButTokensAreNot) {
  const std::string anna = enable_with_password();
  const auto attempt = [&](const std::string& user) {
    return answer_to(node_.client_as(user), "GET /auth");
  };
  // The answer does not show whether the user exists.
  EXPECT_EQ(attempt(basic("anna", "wrong")).body, attempt(basic("unknown", "wrong")).body);
  int attempts = 2;
  HttpAnswer answer;
  ASSERT_TRUE(eventually([&] {
    answer = attempt(basic("anna", std::to_string(++attempts)));
    return answer.status != 401;
  }));
  EXPECT_GT(attempts, 10);
  EXPECT_EQ(verdict(answer), "429 too_many_attempts");
  EXPECT_NE(answer.header("Retry-After"), "");
  for (int i = 0; i < 30; ++i) {
    EXPECT_EQ(verdict(attempt(unknown_bearer())), kUnauthenticated);
    EXPECT_EQ(verdict(node_.client(), "GET /auth"), "200");
  }
  EXPECT_TRUE(fast_forward_until([&] { return attempt(anna).status == 200; }));
}

// A password takes much longer to check than a token.
TEST_F(AccessOnOneServer, PipelinedRequestsKeepTheirOrderAndTheirOwnUsers) {
  const std::string anna = enable_with_password();
  const std::string root = node_.access().authorization;
  const std::vector<std::string> users{anna, root, basic("anna", "wrong"), root, "", anna};
  HttpClient client = node_.client_as("");
  for (std::size_t i = 0; i < users.size(); ++i) {
    const std::string line = users[i].empty() ? "" : "Authorization: " + users[i] + "\r\n";
    ASSERT_TRUE(client.send(HttpMethod::kPut, "/kv/a", {line, std::to_string(i)}));
  }
  int revision = 1;
  for (std::size_t i = 0; i < users.size(); ++i) {
    const HttpAnswer answer = client.receive().value();
    ASSERT_EQ(verdict(answer), users[i] == anna || users[i] == root ? "200" : kUnauthenticated);
    if (answer.status != 200) continue;
    const std::string written = std::to_string(++revision);
    EXPECT_EQ(answer.header("Anchor-Revision"), written);
    EXPECT_EQ(node_.get("/kv/a?revision=" + written).value().body, std::to_string(i));
  }
}

// --- Owners -------------------------------------------------------------------------------------

TEST_F(AccessOnOneServer, SessionsAndLeasesBelongToTheirUser) {
  const std::string root = enable_access_control(cluster_).bearer;
  const std::string owner = add_user(node_, "owner", kAppRole).bearer;
  const std::string session = create(owner, "/session");
  const std::string lease = create(owner, "/lease?ttl=1h");
  const std::string put = "PUT /kv/app/a";
  EXPECT_EQ(verdict(node_.client_as(owner), put + "?lease=" + lease, "", in_session(session, 1)),
            "200");
  expect_ok(node_.client(), "PUT /kv/unreadable?lease=" + lease);
  EXPECT_FALSE(
      answer_to(node_.client_as(owner), "GET /lease/" + lease).body.contains("unreadable"));
  EXPECT_EQ(count_leases(owner), 1U);
  EXPECT_EQ(count_leases(root), 1U);

  // A new user with the owner's name is another user too.
  expect_ok(node_.client(), "DELETE /auth/users/owner");
  for (const char* name : {"other", "owner"}) {
    const std::string other = add_user(node_, name, kAppRole).bearer;
    for (const int sequence : {1, 2}) {
      EXPECT_EQ(verdict(node_.client_as(other), put, "", in_session(session, sequence)),
                kForbidden);
    }
    for (const std::string& request :
         {put + "?lease=" + lease, "GET /lease/" + lease, "POST /lease/" + lease + "/keepalive",
          "DELETE /lease/" + lease, "DELETE /session/" + session}) {
      EXPECT_EQ(verdict(node_.client_as(other), request), kForbidden) << request;
    }
    EXPECT_EQ(count_leases(other), 0U);
  }
  expect_ok(node_.client(), "DELETE /session/" + session);
  EXPECT_EQ(expect_ok(node_.client(), "DELETE /lease/" + lease).at("deleted"), 2);
}

TEST_F(AccessOnOneServer, OlderSessionsAndLeasesAreUsedByAnyUserAndEndedByRoot) {
  const std::string session = create("", "/session");
  const std::string lease = create("", "/lease?ttl=1h");
  enable_access_control(cluster_);
  const std::string shop = add_user(node_, "shop", kAppRole).bearer;
  EXPECT_EQ(
      verdict(node_.client_as(shop), "PUT /kv/app/a?lease=" + lease, "", in_session(session, 1)),
      "200");
  expect_ok(node_.client_as(shop), "POST /lease/" + lease + "/keepalive");
  EXPECT_EQ(count_leases(shop), 0U);
  for (const std::string& request : {"DELETE /session/" + session, "DELETE /lease/" + lease}) {
    EXPECT_EQ(verdict(node_.client_as(shop), request), kForbidden);
    expect_ok(node_.client(), request);
  }
}

TEST_F(AccessOnOneServer, LeaseOfRemovedUserExpiresWithItsKeys) {
  enable_access_control(cluster_);
  expect_ok(node_.client_as(add_user(node_, "shop", kAppRole).bearer), "PUT /kv/app/a?ttl=1s");
  expect_ok(node_.client(), "DELETE /auth/users/shop");
  EXPECT_TRUE(fast_forward_until([&] { return count_keys(node_, "app/") == 0; }));
}

// --- Switching on, and staying on ---------------------------------------------------------------

TEST_F(AccessOnOneServer, AuthorizationIsIgnoredWithoutUsers) {
  for (int i = 0; i < 15; ++i) {
    for (const std::string& header : {unknown_bearer(), basic("proxy", std::to_string(i)),
                                      std::string("Basic ?"), std::string("Negotiate x")}) {
      expect_ok(node_.client_as(header), "PUT /kv/a");
      expect_ok(node_.client_as(header), "GET /status");
    }
  }
  EXPECT_EQ(verdict(node_.client_as("one"), "GET /kv/a", "", "Authorization: two\r\n"), "200");
  EXPECT_FALSE(node_.output().contains("access_refused"));
}

TEST_F(AccessOnOneServer, EnablingNeedsRootAndConsentToPlainPeers) {
  const std::string root = add_root(node_).bearer;
  const std::string shop = add_user(node_, "shop", kAppRole).bearer;
  const std::string enable = "POST /auth/enable";
  EXPECT_EQ(verdict(node_.client(), enable, kInsecurePeers), kUnauthenticated);
  EXPECT_EQ(verdict(node_.client_as(shop), enable, kInsecurePeers), kForbidden);
  EXPECT_EQ(verdict(node_.client_as(root), enable), "409 insecure_peers");
  HttpClient watch = node_.client();
  ASSERT_TRUE(watch.send(HttpMethod::kGet, "/watch?prefix=") && watch.peek_until("id: "));

  expect_ok(node_.client_as(root), enable, kInsecurePeers);
  EXPECT_EQ(verdict(node_.client(), "PUT /kv/a"), kUnauthenticated);
  EXPECT_TRUE(watch.receive());
  expect_ok(node_.client_as(root), "POST /auth/disable");
  node_.kill();
  node_.start();
  ASSERT_TRUE(cluster_.wait_until_ready());
  EXPECT_EQ(verdict(node_.client(), "PUT /kv/a"), "200");
}

TEST(FeatureLevel, IsNotRaisedWhileMemberIsDown) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start(kAtLowestLevel));
  Node& down = cluster.follower();
  down.kill();
  for (const Node* node : cluster.others(down)) {
    // After this read, the server has also seen the end of the member's connections.
    expect_ok(node->client(), "GET /auth");
    const HttpAnswer refused = request_level(*node, 7);
    EXPECT_EQ(verdict(refused), "409 feature_level");
    EXPECT_TRUE(refused.body.contains(down.id() + " (not connected)")) << refused.body;
  }
  down.start();
  raise_feature_level(down, 7);
  EXPECT_EQ(expect_ok(cluster.leader().client(), "GET /auth").at("feature_level"), 7);
  EXPECT_EQ(verdict(request_level(down, 6)), "409 feature_level");
}

// One server restarts from a snapshot in which access control is off, one from a snapshot in which
// it is on, and one from its log.
TEST_F(AccessControl, RestartedServerStaysClosedWithAndWithoutQuorum) {
  const FastForward fast;
  as_root("PUT /kv/app/a");
  as_root("POST /auth/disable");
  expect_ok(cluster_[0].client(), "POST /snapshot");
  as_root("POST /auth/enable", kInsecurePeers);
  expect_ok(cluster_[1].client(), "POST /snapshot");
  as_root("DELETE /auth/users/shop");
  wait_until_applied(cluster_);
  // A server notes a change on its disk only after it has applied it, with its next write.
  as_root("PUT /kv/app/a");
  ASSERT_TRUE(cluster_.wait_until_equal());
  for (Node* follower : cluster_.others(cluster_.leader())) follower->terminate();
  for (const auto& node : cluster_.nodes()) node->kill();

  for (const auto& node : cluster_.nodes()) {
    node->start();
    ASSERT_TRUE(eventually([&] { return verdict(node->client_as(""), "GET /livez") == "200"; }));
    std::vector<HttpClient> clients;
    for (const char* target :
         {"/kv/app/a?consistency=stale", "/watch?prefix=app/&from=1", "/backup", "/status",
          "/metrics", "/events", "/members", "/settings"}) {
      for (const std::string& user : {std::string(), shop_.bearer}) {
        ASSERT_TRUE(clients.emplace_back(node->client_as(user)).send(HttpMethod::kGet, target));
      }
    }
    for (HttpClient& client : clients) {
      const std::string head = client.peek_until("\r\n").value();
      EXPECT_TRUE(head.starts_with("HTTP/1.1 401") || head.starts_with("HTTP/1.1 503"))
          << node->id() << ": " << head;
    }
    node->kill();
  }
  ASSERT_TRUE(cluster_.start());
  expect_on_all("", kUnauthenticated);
  expect_on_all(shop_.bearer, kUnauthenticated);
  expect_on_all(root_.bearer, "200");
}

// Without a leader, a server cannot know whether access control is still on.
TEST_F(AccessControl, EnablingAgainNeedsNoConsentButALeader) {
  const FastForward fast;
  Node& node = cluster_.follower();
  expect_ok(node.client(), "POST /auth/enable");
  for (Node* other : cluster_.others(node)) other->kill();
  EXPECT_EQ(verdict(node.client(), "POST /auth/enable"), "503 no_leader");
}

TEST_F(AccessControl, LostRootTokenIsReplacedThroughFileAndSighup) {
  Node& node = cluster_.follower();
  EXPECT_EQ(verdict(node.client(), "DELETE /auth/users/root"), "409 last_root");
  EXPECT_EQ(verdict(node.client(), "PUT /auth/users/root", R"({"roles": []})"), "409 last_root");
  const std::string token = "5f1d7c0b9a8e46d2b3c4a5968778695a4b3c2d1e0f9e8d7c6b5a493827160504";
  const std::string file = node.data_directory() + "/root-token";
  replace_file(file, token + "\n");
  node.process().signal(SIGHUP);
  ASSERT_TRUE(eventually([&] { return !std::filesystem::exists(file); })) << node.output();
  EXPECT_TRUE(node.logs(R"("event":"root_token")"));
  expect_ok(node.client_as("Bearer " + token), "DELETE /auth/users/root/tokens/" + root_.token_id);
  expect_on_all("Bearer " + token, "200");
  expect_on_all(root_.bearer, kUnauthenticated);
  EXPECT_FALSE(node.output().contains(token));
}

// --- Audit and secrets --------------------------------------------------------------------------

TEST_F(AccessOnOneServer, AuditEventsNameUserAndClientAndAreLimited) {
  enable_access_control(cluster_);
  const std::string ops = add_user(node_, "ops", R"({"rights": ["operate"]})").bearer;
  expect_ok(node_.client_as(ops), "POST /snapshot");
  const HttpAnswer refused = answer_to(node_.client_as(ops), "PUT /kv/app/a");
  for (const char* part : {"ops", "write", "app/a"}) {
    EXPECT_TRUE(refused.body.contains(part)) << refused.body;
  }
  const auto count = [&](const std::string& kind) {
    const json events = expect_ok(node_.client(), "GET /events?from=1").at("events");
    return std::ranges::count_if(events, [&](const json& event) {
      return event.value("event", "") == kind && event.value("user", "") == "ops" &&
             event.value("client", "").starts_with("127.0.0.1");
    });
  };
  for (const std::string kind : {"login", "admin_request", "access_refused"}) {
    EXPECT_EQ(count(kind), 1) << kind << ": " << node_.output();
    EXPECT_TRUE(node_.logs(R"("event":")" + kind));
  }
  HttpClient client = node_.client_as(ops);
  for (int i = 0; i < 400; ++i) ASSERT_EQ(client.get("/kv/a").value().status, 403);
  EXPECT_LT(count("access_refused"), 400);
}

TEST_F(AccessOnOneServer, OnlyLogNamesKeysOfRolesAndRefusals) {
  enable_access_control(cluster_);
  const std::string shop = add_user(node_, "shop", kAppRole).bearer;
  EXPECT_EQ(verdict(node_.client_as(shop), "PUT /kv/merger"), kForbidden);
  // The key is "payroll".
  expect_ok(node_.client(), "POST /v3/auth/role/grant",
            R"({"name": "shop", "perm": {"key": "cGF5cm9sbA=="}})");
  expect_ok(node_.client(), "POST /v3/auth/role/revoke",
            R"({"role": "shop", "key": "cGF5cm9sbA=="})");
  const std::string events = expect_ok(node_.client(), "GET /events?from=1").dump();
  EXPECT_TRUE(events.contains("lacks the 'write' permission") && events.contains("role/grant"))
      << events;
  for (const char* key : {"app/", "merger", "payroll"}) {
    EXPECT_TRUE(node_.logs(key));
    EXPECT_FALSE(events.contains(key)) << events;
  }
}

// Returns the answers to requests that contain `secret` and are refused.
std::string errors_about(const Node& node, const std::string& secret) {
  std::string errors;
  const std::string field = R"({"password": ")" + secret;
  for (const std::string& body :
       {field, field + "\"", field + "\" x}", field + "\\q\"}", field + "\xff\"}",
        field + R"(", "password": "again"})", field + R"(", "roles": 1})",
        field + std::string(2000, 'x') + "\"}", R"({"password": )" + secret + "}",
        R"({"password": [")" + secret + "\"]}", R"({"token": ")" + secret + "\"}",
        "\"" + secret + "\""}) {
    for (const char* request : {"POST /auth/users/new", "PUT /auth/users/shop"}) {
      const HttpAnswer answer = answer_to(node.client(), request, body);
      EXPECT_EQ(answer.status, 400) << request << " " << body;
      errors += answer.body;
    }
  }
  for (const std::string& header : {secret, "Bearer " + secret + "x", "Basic " + secret,
                                    "Other " + secret, basic("root", secret)}) {
    const HttpAnswer answer = answer_to(node.client_as(header), "GET /auth");
    EXPECT_EQ(answer.status, 401) << header;
    errors += answer.body;
  }
  return errors;
}

// Returns all that a server stores, logs and reports.
std::string traces_of(Node& node) {
  std::string traces;
  for (const char* target : {"/events?from=1", "/status", "/metrics", "/auth/users", "/backup"}) {
    const HttpAnswer answer = answer_to(node.client(), std::string("GET ") + target);
    EXPECT_EQ(answer.status, 200) << target;
    traces += answer.body;
  }
  for (const auto& entry : std::filesystem::recursive_directory_iterator(node.data_directory())) {
    if (!entry.is_regular_file()) continue;
    traces.append(file_text(entry.path()));
  }
  return traces + node.output();
}

TEST_F(AccessControl, TokensAndPasswordsAppearInNoLogErrorOrFile) {
  const Node& node = cluster_.follower();
  const std::string password = "correct-horse-battery";
  const std::string login = basic("shop", password);
  expect_ok(node.client(), "PUT /auth/users/shop", json{{"password", password}}.dump());
  const auto last_word = [](const std::string& text) {
    return text.substr(text.find_last_of(" _") + 1);
  };
  std::string traces = errors_about(node, password) + errors_about(node, last_word(shop_.bearer));
  for (const std::string& user : {login, shop_.bearer}) {
    expect_on_all(user, "200");
    traces += answer_to(node.client_as(user), "PUT /kv/forbidden").body;
  }
  for (const auto& each : cluster_.nodes()) traces += traces_of(*each);
  for (const std::string& secret :
       {password, login, basic("root", password), shop_.bearer, root_.bearer}) {
    // Messages may shorten what they quote.
    const std::size_t found = traces.find(last_word(secret).substr(0, 12));
    EXPECT_EQ(found, traces.npos) << traces.substr(found - std::min<std::size_t>(found, 200), 400);
  }
}

}  // namespace
}  // namespace anchor::cluster::access_control_test
