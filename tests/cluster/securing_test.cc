#include <gtest/gtest.h>

#include <csignal>
#include <optional>
#include <string>
#include <vector>

#include "tests/cluster/harness/steady_clients.h"
#include "tests/cluster/harness/test_certificates.h"
#include "tests/cluster/harness/test_users.h"

// Follows docs/operate/tls.md and docs/operate/access-control.md with a cluster whose clients write
// all the time.
namespace anchor::cluster::securing_test {
namespace {

using nlohmann::json;

class Securing : public testing::Test {
 protected:
  void SetUp() override {
    for (const auto& node : cluster_.nodes()) start(*node, cluster_.founding_options());
    ASSERT_TRUE(cluster_.wait_until_ready());
    clients_.emplace(cluster_);
    expect_writes();
  }

  static void start(Node& node, std::vector<std::string> options) {
    options.insert(options.end(), {"--snapshot-bytes", "64KiB"});
    node.start(options);
  }

  void expect_writes() { EXPECT_TRUE(clients_->wait_for_acknowledged(100)); }

  void restart(Node& node, const std::vector<std::string>& options) {
    ASSERT_EQ(node.terminate(), Ended{.exit_code = 0});
    start(node, tls_options(node, options));
    ASSERT_TRUE(cluster_.wait_until_ready()) << node.output();
    expect_writes();
  }

  static void expect_tls_status(const Node& node, const std::string& field, const json& wanted) {
    const auto status = [&] { return node.status().value().at("tls"); };
    EXPECT_TRUE(eventually([&] { return status().at(field) == wanted; }))
        << node.id() << ": " << field << " in " << status();
  }

  void begin_transition() {
    json plain = {"n1", "n2", "n3"};
    for (const auto& node : cluster_.nodes()) {
      EXPECT_FALSE(node->status().value().contains("tls"));
      old_.certify(*node);
      ASSERT_NO_FATAL_FAILURE(restart(*node, {"--tls-transition"}));
      plain.erase(0);
      expect_tls_status(*node, "transition", true);
      expect_tls_status(*node, "plain_peers", plain);
    }
    // The clients have left the servers that were restarted. This spreads them again.
    clients_->restart({});
    for (const auto& node : cluster_.nodes()) {
      expect_tls_status(*node, "plain_peers", json::array());
      expect_tls_status(*node, "plain_clients", json::array({"127.0.0.1"}));
    }
  }

  void end_transition() {
    clients_->restart({client_context(old_.pem())});
    for (const auto& node : cluster_.nodes()) {
      expect_tls_status(*node, "plain_clients", json::array());
      ASSERT_NO_FATAL_FAILURE(restart(*node, {}));
      expect_tls_status(*node, "transition", false);
      EXPECT_EQ(verdict(HttpClient(node->http_port().number()), "GET /kv/a"), "400 tls_required");
    }
  }

  void enable_access() {
    const Node& first = cluster_[0];
    const TestUser root = add_root(first);
    for (const auto& node : cluster_.nodes()) node->access().authorization = root.bearer;
    shop_ = add_user(first, "shop", R"({"write": [{"prefix": "client"}]})").bearer;
    clients_->restart({client_context(old_.pem()), shop_});
    expect_writes();
    expect_ok(first.client(), "POST /auth/enable");
    expect_writes();
    for (const auto& node : cluster_.nodes()) {
      EXPECT_EQ(verdict(node->client_as(""), "PUT /kv/a", "1"), kUnauthenticated);
    }
  }

  // Sends SIGHUP, and waits until the server uses a certificate, or no longer uses it.
  void reload(Node& node, const io::CertifiedKey& certified, bool used) {
    node.process().signal(SIGHUP);
    EXPECT_TRUE(eventually([&] {
      return node.get("/metrics").value().body.contains(serial_of(certified)) == used;
    })) << node.output();
    expect_writes();
  }

  void replace_authority() {
    const std::string both = old_.pem() + new_.pem();
    clients_->restart({client_context(both), shop_});
    for (const auto& node : cluster_.nodes()) {
      node->access().tls = client_context(both);
      replace_file(node->data_directory() + ".ca", both);
      reload(*node, new_.own(), true);
    }
    const io::TlsContext visitor = client_context(new_.pem(), new_.server("visitor"));
    for (const auto& node : cluster_.nodes()) {
      const io::CertifiedKey certified = new_.server(node->id());
      write_certified_key(node->data_directory(), certified);
      reload(*node, certified, true);
      EXPECT_EQ(served_serial(node->http_port(), visitor), serial_of(certified));
      EXPECT_EQ(served_serial(node->peer_port(), visitor), serial_of(certified));
    }
    clients_->restart({client_context(new_.pem()), shop_});
    for (const auto& node : cluster_.nodes()) {
      replace_file(node->data_directory() + ".ca", new_.pem());
      reload(*node, old_.own(), false);
      served_serial(node->peer_port(), client_context(both, old_.server("former")));
      EXPECT_TRUE(node->logs("'former' is not signed by a trusted CA")) << node->output();
    }
  }

  void add_server() {
    // The snapshot that the new server gets must be newer than the users.
    for (int i = 0; i < 20; ++i) {
      expect_ok(cluster_[0].client(), "PUT /kv/large", std::string(20'000, 'v'));
    }
    for (const auto& node : cluster_.nodes()) {
      ASSERT_TRUE(eventually([&] { return verdict(node->client(), "POST /snapshot") == "200"; }));
    }
    added_.access() = cluster_[0].access();
    new_.certify(added_);
    start(added_, tls_options(added_, {"--peers", cluster_[0].peer_address()}));
    ASSERT_TRUE(eventually([&] { return added_.is_ready(); })) << added_.output();
    EXPECT_TRUE(added_.logs("installed the snapshot")) << added_.output();
    EXPECT_EQ(verdict(added_.client_as(shop_), "PUT /kv/client", "1"), "200");
    EXPECT_EQ(verdict(added_.client_as(shop_), "GET /kv/client?consistency=stale"), kForbidden);
    EXPECT_EQ(verdict(added_.client_as(""), "GET /kv/client?consistency=stale"), kUnauthenticated);
    expect_writes();
  }

  const TestAuthority old_{"old CA"};
  const TestAuthority new_{"new CA"};
  Cluster cluster_;
  Node added_{"n4", cluster_.path_of("n4")};
  std::optional<SteadyClients> clients_;
  std::string shop_;  // the clients' authorization
};

TEST_F(Securing, NoWriteFailsFromPlainToTlsToAccessControlToNewCertificates) {
  ASSERT_NO_FATAL_FAILURE(begin_transition());
  ASSERT_NO_FATAL_FAILURE(end_transition());
  enable_access();
  replace_authority();
  ASSERT_NO_FATAL_FAILURE(add_server());

  clients_->stop();
  EXPECT_EQ(clients_->failures(), std::vector<std::string>())
      << cluster_[0].output() << cluster_[1].output() << cluster_[2].output();
  EXPECT_TRUE(cluster_.wait_until_equal());
  for (const auto& node : cluster_.nodes()) clients_->expect_all_on(*node);
  clients_->expect_all_on(added_);
}

}  // namespace
}  // namespace anchor::cluster::securing_test
