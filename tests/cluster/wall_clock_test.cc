#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>

#include "tests/cluster/harness/test_users.h"

namespace anchor::cluster::wall_clock_test {
namespace {

// Only n3 has the test's clock.
class WrongClock : public testing::Test {
 protected:
  void start(const std::string& login_ttl) {
    ASSERT_TRUE(cluster_.start({"--disk-reserve", "1MiB", "--login-ttl", login_ttl}));
    enable_access_control(cluster_);
    add_user(right_, "shop", R"({"write": [{"prefix": ""}]})");
    expect_ok(right_.client(), "PUT /auth/users/shop", R"({"password": "secret"})");
  }
  void TearDown() override { test_clock::set_date(); }
  static std::string login_at(const Node& node) {
    return bearer(expect_ok(node.client_as(""), "POST /v3/auth/authenticate",
                            R"({"name": "shop", "password": "secret"})"));
  }
  std::string cluster_report() const { return other_.get("/cluster").value().body; }

  Cluster cluster_{0UZ};
  Node& right_ = cluster_.add("n1", {.test_options = false});
  Node& other_ = cluster_.add("n2", {.test_options = false});
  Node& wrong_ = cluster_.add("n3");
};

TEST_F(WrongClock, EndsNoLoginAndIsNamed) {
  ASSERT_NO_FATAL_FAILURE(start("1d"));
  const std::string earlier = login_at(right_);
  for (const int days : {3, -3}) {
    test_clock::set_date(std::chrono::system_clock::now() + std::chrono::days(days));
    const std::string words = days > 0 ? "ahead of the majority's" : "behind the majority's";
    ASSERT_TRUE(eventually([&] { return cluster_report().contains(words); })) << cluster_report();
    const std::string later = login_at(wrong_);
    for (const Node* node : {&right_, &wrong_}) {
      EXPECT_EQ(verdict(node->client_as(later), "PUT /kv/a"), "200") << days;
      EXPECT_EQ(verdict(node->client_as(earlier), "PUT /kv/a"), "200") << days;
    }
  }
  EXPECT_TRUE(cluster_report().contains("n3: its clock is"));
  EXPECT_TRUE(wrong_.output().contains("has jumped"));
  test_clock::set_date();
  EXPECT_TRUE(eventually([&] { return !cluster_report().contains("n3: its clock is"); }));
}

// A use would renew a login, so the test waits for its end with other requests.
TEST_F(WrongClock, KeepsNoLoginAlive) {
  ASSERT_NO_FATAL_FAILURE(start("1s"));
  test_clock::set_date(std::chrono::system_clock::now() + std::chrono::days(3));
  ASSERT_TRUE(eventually([&] { return cluster_report().contains("ahead of the majority's"); }));
  const std::string login = login_at(wrong_);
  test_clock::set_date(std::chrono::system_clock::now() - std::chrono::days(3));
  const auto ended = std::chrono::steady_clock::now() + 4s;
  ASSERT_TRUE(eventually([&] {
    return cluster_report().contains("behind the majority's") &&
           std::chrono::steady_clock::now() > ended;
  }));
  for (const Node* node : {&wrong_, &right_})
    EXPECT_EQ(verdict(node->client_as(login), "PUT /kv/a"), kUnauthenticated) << node->id();
}

}  // namespace
}  // namespace anchor::cluster::wall_clock_test
