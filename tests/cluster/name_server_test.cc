#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "tests/cluster/harness/test_certificates.h"
#include "tests/cluster/harness/test_cluster.h"

// Servers and anchorctl with host names, while the name server is slow, silent or failing.
namespace anchor::cluster::name_server_test {
namespace {

constexpr int kSlow = 3000;  // longer than a server's attempt to connect
constexpr int kSilent = 3'600'000;
constexpr int kFails = -1;

class NameServer : public testing::Test {
 protected:
  void answer_after(int delay_ms) const {
    replace_file(cluster_.path_of("delay"), std::to_string(delay_ms));
  }
  std::string variable() const { return "NAME_SERVER_FILE=" + cluster_.path_of("delay"); }
  std::string named(const Node& node, const io::ReservedPort& port) const {
    return node.id() + domain_ + ":" + std::to_string(port.number());
  }

  void start(Node& node, std::vector<std::string> options = {}) const {
    std::string peers;
    for (const auto& each : cluster_.nodes()) peers += "," + named(*each, each->peer_port());
    options.insert(options.end(), {"--advertise", named(node, node.peer_port()), "--peers",
                                   peers.substr(1), "--bootstrap-expect", "3"});
    node.preload("name_server", variable());
    node.start(options);
  }
  void start_all() const {
    for (const auto& node : cluster_.nodes()) start(*node);
    ASSERT_TRUE(cluster_.wait_until_ready());
  }

  // Returns the exit code, followed by the output.
  std::string anchorctl(std::vector<std::string> words) const {
    std::string endpoints;
    for (const auto& node : cluster_.nodes()) endpoints += "," + named(*node, node->http_port());
    return anchorctl_at(endpoints.substr(1), std::move(words));
  }
  std::string anchorctl_at(const std::string& endpoints, std::vector<std::string> words) const {
    words.insert(words.begin(), {"--endpoints", endpoints});
    const std::string output = cluster_.path_of("output");
    std::filesystem::remove(output);
    Process process(words, output,
                    {.program = program_path("anchorctl"),
                     .environment = preloading({"tests/libname_server.so"}, {variable()})});
    const int code = process.wait().value_or(Ended()).exit_code;
    return std::to_string(code) + " " + file_text(output);
  }

  Cluster cluster_;
  std::string domain_ = ".db.test";
};

TEST_F(NameServer, ClientLeavesAddressOfServerThatIsNoMember) {
  ASSERT_TRUE(cluster_.start({"--host-whitelist", "two.test"}));
  const std::string port = std::to_string(cluster_[0].http_port().number());
  const std::string peer_port = std::to_string(cluster_[0].peer_port().number());
  const Process outsider(
      {"--id", "outsider", "--dir", cluster_.path_of("outsider"), "--listen", "127.0.0.2",
       "--http-port", port, "--port", peer_port, "--peers", "127.0.0.2:" + peer_port,
       "--bootstrap-expect", "3", "--host-whitelist", "two.test"},
      cluster_.path_of("outsider.log"));
  ASSERT_TRUE(eventually([&] {
    return anchorctl_at("127.0.0.2:" + port, {"count", "--timeout", "1s"}).starts_with("5 ");
  }));
  const std::string result =
      anchorctl_at("two.test:" + port, {"put", "a", "1", "--timeout", "30s"});
  EXPECT_TRUE(result.starts_with("0 ")) << result;
}

TEST_F(NameServer, ClientIsToldThatServerDoesNotKnowTheName) {
  ASSERT_TRUE(cluster_.start());
  const std::string result =
      anchorctl_at(named(cluster_[0], cluster_[0].http_port()), {"get", "a"});
  EXPECT_TRUE(result.contains("add the name to --host-whitelist")) << result;
}

TEST_F(NameServer, RestartedServerRejoinsAlthoughLookupsAreSlow) {
  ASSERT_NO_FATAL_FAILURE(start_all());
  Node& follower = cluster_.follower();
  follower.kill();
  answer_after(kSlow);
  start(follower);
  EXPECT_TRUE(cluster_.wait_until_ready());
  EXPECT_TRUE(follower.output().contains("(DNS): the name server has not answered yet"))
      << follower.output();
  // No endpoint's share of the timeout is enough for a lookup.
  EXPECT_TRUE(anchorctl({"put", "a", "1", "--timeout", "8s"}).starts_with("0 "));
}

TEST_F(NameServer, ServersKeepLastAddressesAndStopWhileItIsSilent) {
  ASSERT_NO_FATAL_FAILURE(start_all());
  Node& follower = cluster_.follower();
  for (const int delay : {kFails, kSilent}) {
    answer_after(delay);
    follower.kill();
    // Only the restarted server has a name server that works.
    follower.preload("name_server", "NAME_SERVER_FILE=");
    follower.start({"--advertise", named(follower, follower.peer_port())});
    ASSERT_TRUE(cluster_.wait_until_ready());
    EXPECT_EQ(follower.put("/kv/a", "1")->status, 200);
  }
  for (const auto& node : cluster_.nodes()) EXPECT_EQ(node->terminate(), Ended{.exit_code = 0});
}

// anchorctl must begin its lookup within its short timeout.
using NameServerAlone = NameServer;

TEST_F(NameServerAlone, AnchorctlEndsAndBlamesDns) {
  for (const int delay : {kFails, kSilent}) {
    answer_after(delay);
    for (std::vector<std::string> words :
         std::vector<std::vector<std::string>>{{"get", "a"},
                                               {"status"},
                                               {"events"},
                                               {"bench", "put"},
                                               {"snapshot", "save", cluster_.path_of("saved")}}) {
      words.insert(words.end(), {"--timeout", "100ms"});
      const std::string result = anchorctl(words);
      EXPECT_FALSE(result.starts_with("0 ") || result.starts_with("-1 ")) << result;
      EXPECT_TRUE(result.contains("cannot resolve n1.db.test (DNS)")) << words[0] << ": " << result;
      EXPECT_FALSE(result.contains("is a node running")) << words[0] << ": " << result;
    }
  }
}

TEST_F(NameServer, FinalDotDoesNotMatterToCertificates) {
  domain_ += ".";
  const TestAuthority authority("test CA");
  for (const auto& node : cluster_.nodes()) {
    authority.certify(*node);
    const std::string host = node->id() + (node->id() == "n1" ? ".db.test." : ".db.test");
    const auto issued = io::issue_certificate(
        {io::CertificateRequest::Kind::kServer, node->id(), {host, "127.0.0.1"}}, authority.own());
    write_certified_key(node->data_directory(), issued.value());
    start(*node, tls_options(*node));
  }
  ASSERT_TRUE(cluster_.wait_until_ready());
  const std::string health =
      anchorctl({"cluster", "health", "--tls-ca", cluster_[0].data_directory() + ".ca"});
  EXPECT_TRUE(health.starts_with("0 HEALTHY")) << health;
}

}  // namespace
}  // namespace anchor::cluster::name_server_test
