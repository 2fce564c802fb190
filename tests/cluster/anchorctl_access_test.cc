#include <gtest/gtest.h>

#include <cstdlib>
#include <memory>
#include <string>
#include <vector>

#include "tests/cli/run_cli.h"
#include "tests/cluster/harness/test_cluster.h"
#include "tests/cluster/harness/window.h"

// anchorctl with real servers that use TLS and access control.
namespace anchor::cluster::anchorctl_access_test {
namespace {

using cli::ExitCode;
using Words = std::vector<std::string>;

// No anchorctl that this test program starts may read the developer's configuration file.
[[maybe_unused]] const int kWithoutConfiguration = ::setenv("XDG_CONFIG_HOME", "/dev/null", 1);

class AnchorctlAccess : public testing::Test {
 protected:
  // Starts the servers with TLS. Commands name only the first one.
  void start(std::size_t size = 1, const Words& more = {}) {
    cluster_ = std::make_unique<Cluster>(size);
    environment_ = {{"ANCHOR_ENDPOINTS", address()}, {"ANCHOR_TLS_CA", path("ca.crt")}};
    ok({"cert", "ca", "--dir", path("")});
    for (const auto& node : cluster_->nodes()) {
      ok({"cert", "server", node->id(), "--host", "127.0.0.1", "--dir", path("")});
      Words options = size > 1 ? cluster_->founding_options() : Words();
      options.insert(options.end(),
                     {"--tls-ca", path("ca.crt"), "--tls-cert", path(node->id() + ".crt"),
                      "--tls-key", path(node->id() + ".key"), "--tls-client-auth", "request"});
      options.insert(options.end(), more.begin(), more.end());
      node->start(options);
    }
    ASSERT_TRUE(eventually([&] { return run({"status"}).code == ExitCode::kOk; }));
  }
  // Switches access control on. Commands then run as root, unless they have the flag `shop_`.
  void enable() {
    environment_["ANCHOR_TOKEN"] = ok({"user", "add", "root", "--role", "root"});
    ok({"role", "set", "app", "--read", "app/", "--write", "app/", "--read", "web/", "--write",
        "web/", "--write", "lock/app/"});
    shop_ = "--token=" + ok({"user", "add", "shop", "--role", "app", "-o", "raw"});
    ok({"auth", "enable"});
  }

  std::string address() const { return (*cluster_)[0].http_address(); }
  std::string path(const std::string& name) const { return cluster_->path_of(name); }
  cli::CliResult run(const Words& words, const std::string& input = "") const {
    return cli::run_cli(words, input, environment_);
  }
  // Returns the output of a command that must succeed.
  std::string ok(const Words& words, const std::string& input = "") const {
    const cli::CliResult result = run(words, input);
    EXPECT_EQ(result.code, ExitCode::kOk) << testing::PrintToString(words) << result.error;
    return result.out;
  }
  void expect_failure(const Words& words, ExitCode code, const std::string& text) const {
    const cli::CliResult result = run(words);
    EXPECT_EQ(result.code, code) << testing::PrintToString(words) << result.error;
    EXPECT_TRUE(result.error.contains(text)) << result.error;
  }
  // Starts a process as the user shop.
  std::unique_ptr<Process> spawn(Words words, const std::string& output) const {
    words.insert(words.begin(), {"--endpoints", address(), "--tls-ca", path("ca.crt"), shop_});
    return std::make_unique<Process>(words, path(output),
                                     Surroundings{.program = program_path("anchorctl")});
  }

  std::unique_ptr<Cluster> cluster_;
  cli::Environment environment_;
  std::string shop_;
};

TEST_F(AnchorctlAccess, RightsOnPrefixesSufficeForKeysLeasesAndLocks) {
  ASSERT_NO_FATAL_FAILURE(start());
  enable();
  ok({shop_, "put", "app/a", "1", "--lease",
      std::to_string(std::stoull(ok({shop_, "lease", "grant", "1m"})))});
  ok({shop_, "cas", "app/a", "1", "2"});
  const auto lock = spawn(
      {"lock", "app/job", "--pass-credentials", "--", program_path("anchorctl"), "get", "app/a"},
      "lock");
  EXPECT_EQ(lock->wait(), Ended{.exit_code = 0});
  EXPECT_EQ(file_text(path("lock")), "2\n");
  EXPECT_FALSE((*cluster_)[0].output().contains("access_refused"));

  ok({shop_, "import", "-"}, "key,value\napp/b,1\nweb/" + std::string(300, 'c') + ",2\n");
  EXPECT_EQ(ok({shop_, "count", "web/"}), "1\n");
  ok({"put", "app/leased", "1", "--ttl", "10m"});
  const cli::CliResult exported = run({shop_, "export", "app/", "--allow-partial"});
  EXPECT_TRUE(exported.out.contains("app/leased"));
  EXPECT_TRUE(exported.error.contains("belongs to another user")) << exported.error;
  expect_failure({shop_, "put", "other", "1"}, ExitCode::kDenied, "other");
  expect_failure({shop_, "top", "--once"}, ExitCode::kDenied, "monitor");
  expect_failure({"--token=", "put", "app/a", "1"}, ExitCode::kDenied, "ANCHOR_TOKEN");
}

TEST_F(AnchorctlAccess, OperatorReachesAllMembersOverTls) {
  ASSERT_NO_FATAL_FAILURE(start(3));
  enable();
  EXPECT_FALSE(ok({"cluster", "health"}).contains("plain"));
  EXPECT_TRUE(ok({"top", "--once", "-o", "json"}).contains(R"("voters_up":3)"));
  ok({"snapshot", "save", path("backup")});
  EXPECT_EQ(ok({"completion", "bash", "--", "user", "show", "s"}), "shop\t\n");
  EXPECT_EQ(ok({"completion", "bash", "--", "user", "set", "shop", "--role", "app,r"}),
            "app,root\t\n");
  ok({"bench", "get", "--keys", "10", "--value-bytes", "100000", "--clients", "4", "--connections",
      "2", "--warmup", "0s", "--duration", "1s"});

  Node& stopped = (*cluster_)[2];
  stopped.kill();
  expect_failure({shop_, "recover", "--keep", stopped.data_directory(), "--yes"}, ExitCode::kDenied,
                 "cannot check");
  environment_.clear();
  expect_failure({"recover", "--keep", stopped.data_directory(), "--yes"}, ExitCode::kFailed,
                 "uses TLS");
}

TEST_F(AnchorctlAccess, ReplacesKeptSessionOfAnotherUser) {
  ASSERT_NO_FATAL_FAILURE(start());
  enable();
  ok({"cert", "client", "deploy", "--dir", path("")});
  const Words put{"--token=",
                  "--tls-cert",
                  path("deploy.crt"),
                  "--tls-key",
                  path("deploy.key"),
                  "--debug",
                  "put",
                  "app/a",
                  "1"};
  // The second user has the name and the certificate of the first, but not its sessions.
  for (int i = 0; i < 2; ++i) {
    ok({"user", "add", "deploy", "--role", "app", "--no-token"});
    ok(put);
    EXPECT_FALSE(run({shop_, "--debug", "put", "app/b", "1"}).error.contains(": 403"));
    EXPECT_TRUE(eventually([&] { return !run(put).error.contains("/session"); }));
    ok({"user", "remove", "deploy"});
  }
}

TEST_F(AnchorctlAccess, LongCommandsHideTheirTokenAndEndWhenItIsRevoked) {
  ASSERT_NO_FATAL_FAILURE(start());
  enable();
  ok({"user", "set", "shop", "--role", "root"});
  ok({"put", "a", "1"});
  const std::string lease = std::to_string(std::stoull(ok({shop_, "lease", "grant", "3s"})));
  std::vector<std::unique_ptr<Process>> processes;
  for (const Words& words :
       std::vector<Words>{{"lease", "keepalive", lease, "--forever"},
                          {"watch", "a", "--rev", "1"},
                          {"events", "-f"},
                          {"top"},
                          {"lock", "a", "--ttl", "3s", "--", "sh", "-c", "echo held; sleep 600"}}) {
    const auto& process = processes.emplace_back(spawn(words, words[0]));
    ASSERT_TRUE(eventually([&] { return !file_text(path(words[0])).empty(); }));
    EXPECT_TRUE(
        file_text("/proc/" + std::to_string(process->pid()) + "/cmdline").contains("--token=***"));
  }
  ok({"user", "remove", "shop"});
  for (const auto& process : processes) EXPECT_EQ(process->wait(), Ended{.exit_code = 8});
}

TEST_F(AnchorctlAccess, TopAsksForThePasswordAndPassesItToItsCommands) {
  ASSERT_NO_FATAL_FAILURE(start());
  enable();
  ok({"role", "set", "ops", "--monitor"});
  ok({"user", "add", "anna", "--role", "ops,app", "--password-file", "-"}, "sesame\n");
  const Window window(program_path("anchorctl") + " top --user anna --endpoints " + address() +
                      " --tls-ca " + path("ca.crt") + "; echo ended; sleep 600");
  ASSERT_TRUE(window.shows("password of anna:"));
  window.type("sesame");
  window.press("Enter");
  ASSERT_TRUE(window.shows("no permission to read these keys")) << window.text();
  window.type(":auth status");
  window.press("Enter");
  EXPECT_TRUE(window.shows("anna")) << window.text();
  ok({"user", "set", "anna", "--role", "app"});
  ASSERT_TRUE(window.shows("hint:")) << window.text();
  EXPECT_FALSE(window.text().contains("sesame"));
}

TEST_F(AnchorctlAccess, TlsMistakesAreNamedAndCountAsNotApplied) {
  ASSERT_NO_FATAL_FAILURE(start());
  ok({"cert", "ca", "--dir", path("other")});
  ok({"cert", "client", "u", "--dir", path("other")});
  Cluster plain(1);
  ASSERT_TRUE(plain.start());
  const std::string by_name = "localhost" + address().substr(address().find(':'));
  for (const Words& verb :
       std::vector<Words>{{"user", "add", "u"}, {"status"}, {"bench", "put", "--clients", "1"}}) {
    const auto expect = [&](Words flags, const std::string& text) {
      flags.insert(flags.end(), verb.begin(), verb.end());
      expect_failure(flags, ExitCode::kUnreachable, text);
    };
    expect({"--endpoints", "http://" + address()}, "use https://");
    expect({"--endpoints", plain[0].http_address()}, "without TLS");
    expect({"--endpoints", by_name}, "certificate");
    expect({"--tls-ca", path("other/ca.crt")}, "--tls-ca");
    expect({"--tls-cert", path("other/u.crt"), "--tls-key", path("other/u.key")}, "--tls-cert");
  }
  expect_failure({"status", "--tls-ca", path("ca.key")}, ExitCode::kLocalFile, "no certificate");
}

TEST_F(AnchorctlAccess, HealthListsPlainConnections) {
  ASSERT_NO_FATAL_FAILURE(start(1, {"--tls-transition"}));
  EXPECT_TRUE(ok({"cluster", "health"}).contains("plain: n1 has no plain connections"));
  EXPECT_TRUE(ok({"cluster", "health", "--endpoints", "http://" + address()})
                  .contains("plain: n1 has plain connections with client 127.0.0.1"));
}

}  // namespace
}  // namespace anchor::cluster::anchorctl_access_test
