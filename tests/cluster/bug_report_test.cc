#include <gtest/gtest.h>

#include <iterator>
#include <sstream>
#include <string>
#include <vector>

#include "cli/files/unpacked_input.h"
#include "tests/cli/run_cli.h"
#include "tests/cluster/harness/test_certificates.h"
#include "tests/cluster/harness/test_users.h"

namespace anchor::cluster::bug_report_test {
namespace {

using nlohmann::json;
using Words = std::vector<std::string>;

// Three servers with TLS and access control. Every secret that a test can choose has "planted".
class BugReportOfCluster : public testing::Test {
 protected:
  void SetUp() override {
    for (const char* id : {"n1", "n2", "n3"}) authority_.certify(cluster_.add(id));
    for (const auto& node : cluster_.nodes()) {
      Words options = cluster_.founding_options();
      options.insert(options.end(), {"--tls-client-auth", "request", "--slow-request", "1us",
                                     "--cors-origin", "https://planted.example", "--log-files",
                                     cluster_.path_of(node->id() + ".planted")});
      node->start(tls_options(*node, options));
    }
    ASSERT_TRUE(cluster_.wait_until_ready());
    root_ = token_of(enable_access_control(cluster_));
  }

  static std::string token_of(const TestUser& user) {
    return user.bearer.substr(user.bearer.find(' ') + 1);
  }
  cli::CliResult report(Words words, const std::string& token) const {
    words.insert(words.begin(), "report");
    return cli::run_cli(words, "",
                        {{"ANCHOR_ENDPOINTS", cluster_[0].http_address()},
                         {"ANCHOR_TLS_CA", cluster_[0].data_directory() + ".ca"},
                         {"ANCHOR_TOKEN", token}});
  }
  // Writes the file, checks that it gives as many incidents as its sources, and unpacks it.
  std::string bug_report(Words sources = {}) const {
    const std::string path = cluster_.path_of("bug.jsonl.gz");
    sources.insert(sources.end(),
                   {"--bug-report", path, "--allow-partial", "-o", "json", "--timeout", "60s"});
    const cli::CliResult written = report(sources, root_);
    const cli::CliResult read = report({path, "-o", "json"}, root_);
    EXPECT_EQ(read.code, cli::ExitCode::kOk) << written.error << read.error;
    EXPECT_EQ(json::parse(read.out).at("incidents").size(),
              json::parse(written.out).at("incidents").size());
    std::istringstream bytes(file_text(path));
    cli::UnpackedInput input(bytes);
    return {std::istreambuf_iterator<char>(&input), {}};
  }

  void plant_secrets(const Node& node, const TestUser& user) const {
    expect_ok(node.client_as(user.bearer), "PUT /kv/planted-prefix/planted-key", "planted-value");
    EXPECT_EQ(verdict(node.client_as(user.bearer), "GET /kv/planted-other"), kForbidden);
    verdict(node.client_as(basic("planted-user", "planted-guess")), "GET /planted-route");
    verdict({node.http_port().number(),
             {client_context(authority_.pem(), authority_.client("planted-certificate")), ""}},
            "GET /kv/planted-key");
    expect_ok(node.client(), "POST /backup/report",
              R"({"target": "s3://planted-bucket/a", "age_ms": 9000000, "interval_ms": 3000})");
  }

  const io::TemporaryDirectory directory_;
  const TestAuthority authority_{"planted CA"};
  Cluster cluster_{directory_.path() + "/planted-path"};
  std::string root_;
};

TEST_F(BugReportOfCluster, HasNoPlantedSecret) {
  const TestUser user =
      add_user(cluster_[0], "planted-user", R"({"write": [{"prefix": "planted-prefix/"}]})");
  expect_ok(cluster_[0].client(), "PUT /auth/users/planted-user",
            R"({"password": "planted-password"})");
  wait_until_applied(cluster_);
  for (const auto& node : cluster_.nodes()) plant_secrets(*node, user);
  EXPECT_EQ(report({"--timeout", "60s"}, token_of(user)).code, cli::ExitCode::kDenied);
  const auto expect_no_secret = [&](const std::string& text) {
    for (const std::string& secret : Words{"planted", "127.0.", root_, token_of(user)})
      EXPECT_FALSE(text.contains(secret)) << text.substr(text.find(secret), 200);
  };

  test_clock::pass(2s);
  std::string text;
  const Words parts{R"("type":"record","member":"n3")",
                    R"("user":"client-)",
                    R"("busiest")",
                    R"("cors-origin":true)",
                    "access_refused",
                    "anchor_term",
                    R"("backups")"};
  ASSERT_TRUE(eventually([&] {
    text = bug_report();
    return std::ranges::all_of(parts, [&](const std::string& part) { return text.contains(part); });
  })) << text;
  expect_no_secret(text);

  // Without a quorum, and then from the directories.
  cluster_[1].kill();
  cluster_[2].kill();
  text = bug_report();
  EXPECT_TRUE(text.contains(R"("member":"n2","why":"unreachable")")) << text;
  expect_no_secret(text);
  cluster_[0].kill();
  expect_no_secret(bug_report({cluster_[0].data_directory(), cluster_[1].data_directory(),
                               cluster_.path_of("planted-absent")}));
}

}  // namespace
}  // namespace anchor::cluster::bug_report_test
