#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "tests/cli/run_cli.h"
#include "tests/cluster/harness/test_users.h"

// Logins, and what users may do without a right.
namespace anchor::cluster::logins_test {
namespace {

using cli::ExitCode;
using nlohmann::json;

class Logins : public testing::Test {
 protected:
  void SetUp() override {
    node_.start();
    ASSERT_TRUE(cluster_.wait_until_ready());
    enable_access_control(cluster_);
    shop_ = add_user(node_, "shop",
                     R"({"read": [{"prefix": "app/"}, {"from": "a", "to": "c"}],
                         "write": [{"prefix": "app/"}]})");
    expect_ok(node_.client(), "PUT /auth/users/shop", R"({"password": "secret"})");
  }
  void TearDown() override { test_clock::set_date(); }
  static void set_hours_ahead(int hours) {
    test_clock::set_date(std::chrono::system_clock::now() + std::chrono::hours(hours));
  }
  HttpAnswer log_in(const std::string& name, const std::string& password) const {
    return answer_to(node_.client_as(""), "POST /v3/auth/authenticate",
                     json{{"name", name}, {"password", password}}.dump());
  }
  std::string login() const { return bearer(json::parse(log_in("shop", "secret").body)); }
  cli::CliResult run(const std::vector<std::string>& words, cli::Environment environment,
                     const std::string& input = "") const {
    environment["ANCHOR_ENDPOINTS"] = node_.http_address();
    return cli::run_cli(words, input, environment);
  }
  static cli::Environment with_token(const std::string& header) {
    return {{"ANCHOR_TOKEN", header.substr(header.find(' ') + 1)}};
  }

  Cluster cluster_{1};
  Node& node_ = cluster_[0];
  TestUser shop_;
};

TEST_F(Logins, LoginInUseLastsAndUnusedOneEnds) {
  const std::string used = login();
  const std::string unused = login();
  for (int hours = 10; hours <= 50; hours += 10) {
    set_hours_ahead(hours);
    // The write follows the renewal in the log.
    EXPECT_EQ(verdict(node_.client_as(used), "PUT /kv/app/a"), "200") << hours;
  }
  EXPECT_EQ(verdict(node_.client_as(unused), "GET /auth"), kUnauthenticated);
  set_hours_ahead(75);
  EXPECT_EQ(verdict(node_.client_as(used), "GET /auth"), kUnauthenticated);
}

TEST_F(Logins, LoginOfOpenWatchLasts) {
  const std::string watching = login();
  HttpClient watch = node_.client_as(watching);
  ASSERT_EQ(watch.get("/auth").value().status, 200);
  ASSERT_TRUE(watch.send(io::HttpMethod::kGet, "/watch?prefix=app/"));
  const auto digest = [&] { return node_.status()->at("digest"); };
  for (int hours = 20; hours <= 60; hours += 20) {
    const json before = digest();
    set_hours_ahead(hours);
    ASSERT_TRUE(fast_forward_until([&] { return digest() != before; })) << hours;
  }
  EXPECT_EQ(verdict(node_.client_as(watching), "GET /auth"), "200");
}

TEST_F(Logins, UsersCannotCrowdAdministratorsOutOfAuditLog) {
  std::string token = shop_.bearer;
  for (int i = 0; i < 110; ++i)
    token = bearer(expect_ok(node_.client_as(token), "POST /auth/token"));
  add_user(node_, "second");
  EXPECT_TRUE(node_.logs("root requests POST /auth/users/second"));
}

TEST_F(Logins, OldPasswordLocksOutNeitherItsUserNorOthers) {
  for (int i = 0; i < 150; ++i) ASSERT_EQ(log_in("shop", "last year").status, 400) << i;
  EXPECT_EQ(log_in("shop", "secret").status, 200);
  int guess = 0;
  ASSERT_TRUE(eventually([&] { return log_in("billing", std::to_string(++guess)).status == 429; }));
  EXPECT_EQ(log_in("shop", "secret").status, 200);
  EXPECT_TRUE(node_.logs("too many wrong passwords"));
}

TEST_F(Logins, GuessesOnManyConnectionsAreLimitedToo) {
  std::vector<HttpClient> clients;
  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(clients.emplace_back(node_.client_as(basic("shop", std::to_string(i))))
                    .send(io::HttpMethod::kGet, "/auth"));
  }
  int verified = 0;
  for (HttpClient& client : clients) verified += client.receive().value().status == 401 ? 1 : 0;
  EXPECT_GE(verified, 10);
  EXPECT_LT(verified, 50);
}

TEST_F(Logins, WhoamiShowsOwnRights) {
  EXPECT_EQ(run({"whoami"}, with_token(shop_.bearer)).out,
            "user   shop\nroles  shop\nread   from 'a' to before 'c'\nread   prefix 'app/'\nwrite  "
            "prefix 'app/'\n");
  EXPECT_TRUE(node_.logs("PUT /auth/roles/shop read=app/* read=[a,c) write=app/*"));
}

TEST_F(Logins, PasswordIsChangedOnlyWithOldOne) {
  const std::string logged_in = login();
  const std::string wrong = R"({"user": "shop", "old_password": "guess", "password": "new"})";
  for (const std::string& credential : {logged_in, shop_.bearer}) {
    EXPECT_EQ(verdict(node_.client_as(credential), "POST /auth/password", wrong), kUnauthenticated);
    EXPECT_EQ(verdict(node_.client_as(credential), "POST /auth/password", R"({"password": "new"})"),
              kUnauthenticated);
  }
  const auto changed = run({"user", "password", "--password-file", "-"},
                           {{"ANCHOR_USER", "shop"}, {"ANCHOR_PASSWORD", "secret"}}, "new");
  ASSERT_EQ(changed.code, ExitCode::kOk) << changed.error;
  EXPECT_EQ(log_in("shop", "secret").status, 400);
  EXPECT_EQ(log_in("shop", "new").status, 200);
  EXPECT_EQ(verdict(node_.client_as(logged_in), "GET /auth"), kUnauthenticated);
}

TEST_F(Logins, OnlyTokenReplacesItself) {
  for (const std::string& credential : {login(), basic("shop", "secret")}) {
    EXPECT_EQ(verdict(node_.client_as(credential), "POST /auth/token"), "400 bad_request");
  }
  const auto rotated = run({"user", "rotate", "-o", "raw"}, with_token(shop_.bearer));
  ASSERT_EQ(rotated.code, ExitCode::kOk) << rotated.error;
  EXPECT_EQ(verdict(node_.client_as(shop_.bearer), "GET /auth"), kUnauthenticated);
  EXPECT_EQ(verdict(node_.client_as("Bearer " + rotated.out), "PUT /kv/app/a"), "200");
}

TEST_F(Logins, NameWithColonStaysApartFromPassword) {
  expect_ok(node_.client(), "POST /auth/users/system:node", R"({"password": "a:b"})");
  expect_ok(node_.client(), "POST /auth/users/system", R"({"password": "other"})");
  EXPECT_EQ(log_in("system", "node:a:b").status, 400);
  EXPECT_EQ(verdict(node_.client_as(basic("system:node", "a:b")), "GET /auth"), kUnauthenticated);
  const std::string token = json::parse(log_in("system:node", "a:b").body).at("token");
  EXPECT_EQ(expect_ok(node_.client_as("Bearer " + token), "GET /auth").at("user"), "system:node");
  EXPECT_EQ(log_in("system", "node:a:b").status, 400);
  EXPECT_EQ(verdict(node_.client_as(""), "POST /v3/lease/leases", "",
                    "Grpc-Metadata-Token: " + token + "\r\n"),
            "200");
}

}  // namespace
}  // namespace anchor::cluster::logins_test
