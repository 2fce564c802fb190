#include <gtest/gtest.h>

#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

#include "tests/cluster/harness/test_certificates.h"
#include "tests/cluster/harness/test_users.h"

// The ways in which a cluster with access control could get a plain peer port.
namespace anchor::cluster::peer_port_consent_test {
namespace {

using Words = std::vector<std::string>;

constexpr const char* kClosed = "keeps its peer port closed";

class PeerPortConsent : public testing::Test {
 protected:
  static void start(Node& node, const Words& options = {}) {
    node.start(options);
    ASSERT_TRUE(eventually([&] { return node.is_ready(); })) << node.output();
  }

  // Leaves the first server with access control, and with TLS if `secure` is true.
  void protect(bool secure, const Words& options = {}) {
    if (secure) authority_.certify(first_);
    start(first_, secure ? tls_options(first_, options) : options);
    const TestUser root = add_root(first_);
    for (const auto& node : cluster_.nodes()) node->access().authorization = root.bearer;
    expect_ok(first_.client(), "POST /auth/enable", secure ? "" : kInsecurePeers);
  }

  void restart_plain(const Words& options = {}) {
    first_.kill();
    first_.access().tls.reset();
    start(first_, options);
  }

  void restore_plain() {
    const std::string backup = cluster_.path_of("backup");
    replace_file(backup,
                 answer_to(first_.client(), "GET /backup", "", "Anchor-Feature-Level: 8\r\n").body);
    first_.kill();
    first_.wipe();
    Process restore(
        {"snapshot", "restore", backup, "--dir", first_.data_directory(), "--id", first_.id(),
         "--advertise", first_.peer_address(), "--http-advertise", first_.http_address()},
        cluster_.path_of("restore.log"), {.program = program_path("anchorctl")});
    ASSERT_EQ(restore.wait(), Ended{.exit_code = 0});
    first_.access().tls.reset();
    start(first_);
  }

  bool is_recorded() const {
    return expect_ok(first_.client(), "GET /settings").contains("insecure_peers");
  }

  void expect_closed() {
    EXPECT_EQ(verdict(first_.client(), "PUT /kv/a", "1"), "200");
    EXPECT_TRUE(first_.status().value().dump().contains(kClosed));
    const std::size_t logged = second_.output().size();
    second_.start({"--peers", first_.peer_address()});
    EXPECT_TRUE(second_.logs("no answer from", logged)) << second_.output();
    EXPECT_EQ(expect_ok(first_.client(), "GET /members").at("members").size(), 1U);
    second_.kill();
  }

  void expect_open() {
    start(second_, {"--peers", first_.peer_address()});
    for (const Node* node : {&first_, &second_})
      EXPECT_TRUE(eventually([&] { return !node->status().value().dump().contains(kClosed); }));
  }

  const TestAuthority authority_{"test CA"};
  Cluster cluster_{2};
  Node& first_ = cluster_[0];
  Node& second_ = cluster_[1];
};

TEST_F(PeerPortConsent, RestoredServerStaysClosedUntilRootConsents) {
  protect(true);
  restore_plain();
  expect_closed();
  restart_plain();
  EXPECT_EQ(verdict(first_.client(), "POST /auth/enable"), "200");
  EXPECT_EQ(answer_to(first_.client(), "PUT /settings", R"({"insecure_peers": 1})").status, 400);
  const TestUser operates = add_user(first_, "operator", R"({"rights": ["operate"]})");
  EXPECT_EQ(verdict(first_.client_as(operates.bearer), "POST /auth/enable", kInsecurePeers),
            kForbidden);
  expect_closed();
  expect_ok(first_.client(), "POST /auth/enable", kInsecurePeers);
  expect_open();
}

TEST_F(PeerPortConsent, TravelsInBackups) {
  protect(false);
  restore_plain();
  expect_open();
}

TEST_F(PeerPortConsent, RestartWithoutTlsClosesThePortUntilOneStartHasTheOption) {
  protect(true);
  restart_plain();
  expect_closed();
  restart_plain({"--insecure-peers"});
  EXPECT_TRUE(eventually([&] { return is_recorded(); }));
  restart_plain();
  expect_open();
}

TEST_F(PeerPortConsent, ClosedClusterSaysWhyAndOpensWithTheOption) {
  for (const auto& node : cluster_.nodes()) {
    authority_.certify(*node);
    node->start(tls_options(*node, cluster_.founding_options()));
  }
  ASSERT_TRUE(cluster_.wait_until_ready());
  enable_access_control(cluster_);
  wait_until_applied(cluster_);
  for (const auto& node : cluster_.nodes()) node->kill();
  for (const auto& node : cluster_.nodes()) {
    node->access().tls.reset();
    node->start();
  }
  EXPECT_TRUE(
      eventually([&] { return answer_to(first_.client(), "GET /readyz").body.contains(kClosed); }));
  for (const auto& node : cluster_.nodes()) node->kill();
  EXPECT_TRUE(cluster_.start({"--insecure-peers"}));
}

TEST_F(PeerPortConsent, VanishedMarkIsWrittenAgain) {
  protect(true);
  const std::string mark = first_.data_directory() + "/secure-peers";
  ASSERT_TRUE(std::filesystem::remove(mark));
  EXPECT_TRUE(eventually([&] { return std::filesystem::exists(mark); }));
}

TEST_F(PeerPortConsent, ClosedServerDialsNoMember) {
  protect(true);
  restart_plain();
  const nlohmann::json learner{
      {"id", "n2"}, {"address", second_.peer_address()}, {"learner", true}};
  expect_ok(first_.client(), "POST /join", learner.dump());
  EXPECT_TRUE(first_.logs("this server's peer port is closed")) << first_.output();
}

TEST_F(PeerPortConsent, EndsWhenAllMembersRequireTls) {
  protect(false);
  EXPECT_TRUE(is_recorded());
  first_.kill();
  authority_.certify(first_);
  start(first_, tls_options(first_));
  EXPECT_TRUE(eventually([&] { return !is_recorded(); }));
  restore_plain();
  expect_closed();
}

TEST_F(PeerPortConsent, IsNeedlessWithoutAccessControl) {
  protect(true);
  restart_plain();
  expect_ok(first_.client(), "POST /auth/disable");
  expect_open();
}

TEST_F(PeerPortConsent, OpenPortsOfOlderLevelSurviveRestartAndRaise) {
  protect(false, {"--feature-level", "7"});
  restart_plain();
  expect_open();
  EXPECT_FALSE(is_recorded());
  raise_feature_level(first_, 8);
  EXPECT_TRUE(eventually([&] { return is_recorded(); }));
  second_.kill();
  start(second_);
}

TEST_F(PeerPortConsent, RaiseDoesNotOpenThePortOfRestoredServer) {
  protect(true, {"--feature-level", "7"});
  restore_plain();
  raise_feature_level(first_, 8);
  restart_plain();
  expect_closed();
  EXPECT_FALSE(is_recorded());
}

TEST_F(PeerPortConsent, RootConsentsAtOlderLevel) {
  protect(false, {"--feature-level", "7"});
  restore_plain();
  expect_closed();
  expect_ok(first_.client(), "POST /auth/enable", kInsecurePeers);
  EXPECT_TRUE(first_.logs("the peer port is open now"));
  restart_plain();
  expect_open();
}

}  // namespace
}  // namespace anchor::cluster::peer_port_consent_test
