#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>

#include "tests/cluster/harness/test_cluster.h"

// Debian's Prometheus and promtool, which `./dev test --all` installs, read the metrics of real
// servers.
namespace anchor::cluster::prometheus_test {
namespace {

constexpr const char* kPrometheus = "/usr/bin/prometheus";

class ForPrometheus : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(std::filesystem::exists(kPrometheus))
        << "prometheus is not installed; ./dev test installs it";
    ASSERT_TRUE(cluster_.start());
    ASSERT_EQ(cluster_.leader().put("/kv/a", "1")->status, 200);
  }

  Cluster cluster_;
};

TEST_F(ForPrometheus, PromtoolAcceptsMetrics) {
  const std::string metrics = cluster_.path_of("metrics");
  const std::string found = cluster_.path_of("found");
  for (const auto& node : cluster_.nodes()) {
    std::ofstream(metrics) << node->get("/metrics")->body;
    const std::string command = "promtool check metrics < " + metrics + " > " + found + " 2>&1";
    EXPECT_EQ(std::system(command.c_str()), 0);
    std::string objection;
    std::getline(std::ifstream(found), objection);
    EXPECT_EQ(objection, "");
  }
}

TEST_F(ForPrometheus, PrometheusScrapesServers) {
  const io::ReservedPort port;
  const std::string address = "127.0.0.1:" + std::to_string(port.number());
  const std::string configuration = cluster_.path_of("prometheus.yml");
  std::ofstream(configuration) << "global: {scrape_interval: 1s}\n"
                               << "scrape_configs:\n"
                               << "  - job_name: anchor\n"
                               << "    static_configs: [{targets: ['" << cluster_[0].http_address()
                               << "', '" << cluster_[1].http_address() << "', '"
                               << cluster_[2].http_address() << "']}]\n";
  const std::string log = cluster_.path_of("prometheus.log");
  const Process prometheus(
      {"--config.file=" + configuration, "--storage.tsdb.path=" + cluster_.path_of("prometheus"),
       "--web.listen-address=" + address},
      log, {.program = kPrometheus});
  HttpClient client(port.number());
  const auto asked = [&](const std::string& query) {
    const auto answer = client.get("/api/v1/query?query=" + query);
    if (!answer || answer->status != 200) return std::string();
    const auto result = nlohmann::json::parse(answer->body).at("data").at("result");
    return result.empty() ? "" : result.at(0).at("value").at(1).get<std::string>();
  };
  EXPECT_TRUE(eventually([&] { return asked("sum(up)") == "3"; }));
  EXPECT_TRUE(eventually([&] { return asked("sum(anchor_is_leader)") == "1"; }));
  EXPECT_TRUE(eventually([&] { return asked("min(anchor_keys)") == "1"; }));
  EXPECT_TRUE(
      eventually([&] { return asked("count(anchor_step_duration_seconds_count)") == "3"; }));
}

}  // namespace
}  // namespace anchor::cluster::prometheus_test
