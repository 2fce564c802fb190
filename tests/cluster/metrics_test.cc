#include <gtest/gtest.h>

#include <algorithm>
#include <charconv>
#include <fstream>
#include <iterator>
#include <map>
#include <nlohmann/json.hpp>
#include <regex>
#include <set>
#include <string>
#include <string_view>

#include "tests/cluster/harness/test_certificates.h"
#include "tests/cluster/harness/test_cluster.h"
#include "tests/paths.h"

// GET /metrics: each metric changes with what it measures.
namespace anchor::cluster::metrics_test {
namespace {

using io::HttpMethod;

// The metrics of a server at one time.
class Scrape {
 public:
  explicit Scrape(const Node& node) : text_(node.get("/metrics").value().body) {}

  const std::string& text() const { return text_; }
  // Returns the value of a metric, named without "anchor_" and with its labels; zero if there is
  // none.
  double operator[](std::string_view name) const {
    const std::string begin = "\nanchor_" + std::string(name) + " ";
    const std::size_t found = text_.find(begin);
    double value = 0;
    if (found == text_.npos) return value;
    std::from_chars(text_.data() + found + begin.size(), text_.data() + text_.size(), value);
    return value;
  }

 private:
  std::string text_;
};

class MetricsOfACluster : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(cluster_.start({"--digest-interval", "100ms"})); }
  static void put(const Node& node, std::string_view target, std::string value = "1") {
    ASSERT_EQ(node.put(target, std::move(value))->status, 200) << target;
  }
  static bool becomes(const Node& node, std::string_view name, const auto& wanted) {
    return eventually([&] { return wanted(Scrape(node)[name]); });
  }

  Cluster cluster_;
};

TEST_F(MetricsOfACluster, ReportLeaderAndItsChanges) {
  Node& next = cluster_.follower();
  std::map<std::string, double> changes;
  for (const auto& node : cluster_.nodes()) {
    const Scrape scrape(*node);
    EXPECT_EQ(scrape["has_leader"], 1);
    EXPECT_EQ(scrape["is_leader"], node.get() == &cluster_.leader() ? 1 : 0);
    EXPECT_EQ(scrape["term"], node->status()->at("term").get<double>());
    changes[node->id()] = scrape["leader_changes_total"];
    EXPECT_GE(changes[node->id()], 1);
  }
  ASSERT_EQ(post_json(next.client(), "/transfer", {{"to", next.id()}})->status, 200);
  ASSERT_EQ(cluster_.leader().id(), next.id());
  for (const auto& node : cluster_.nodes()) {
    const Scrape scrape(*node);
    EXPECT_EQ(scrape["leader_changes_total"], changes[node->id()] + 1);
    EXPECT_EQ(scrape["is_leader"], node.get() == &next ? 1 : 0);
  }
  for (Node* other : cluster_.others(next)) other->kill();
  EXPECT_TRUE(becomes(next, "has_leader", [](double has) { return has == 0; }));
}

TEST_F(MetricsOfACluster, ReportMembersAndFailedChecks) {
  const Node& node = cluster_.follower();
  for (Node* other : cluster_.others(node)) other->kill();
  EXPECT_TRUE(becomes(node, R"(check_failed{check="leader"})", [](double is) { return is == 1; }));
  const Scrape scrape(node);
  EXPECT_TRUE(scrape.text().contains("anchor_check_failed{check=\"state\"} 0\n"));
  EXPECT_EQ(scrape["members"], 3);
}

TEST_F(MetricsOfACluster, CountCommittedAndAppliedEntries) {
  const Node& node = cluster_.leader();
  const Scrape before(node);
  for (int i = 0; i < 5; ++i) put(node, "/kv/a");
  // One disk commit can store several entries, and the other servers may have stored them before
  // this server has.
  const std::string commits = "disk_commit_duration_seconds_count";
  EXPECT_TRUE(becomes(node, commits, [&](double count) { return count > before[commits]; }));
  const Scrape after(node);
  for (const char* name :
       {"proposals_committed_total", "proposals_applied_total", "commit_index", "applied_index",
        "log_bytes", "step_duration_seconds_count", "loop_lag_seconds_count"}) {
    EXPECT_GE(after[name], before[name] + 5) << name;
  }
  EXPECT_GT(after["step_duration_seconds_sum"], before["step_duration_seconds_sum"]);
  EXPECT_GT(after["disk_commit_duration_seconds_sum"], before["disk_commit_duration_seconds_sum"]);
}

TEST_F(MetricsOfACluster, CountPendingAndFailedWrites) {
  const FastForward fast;
  const Node& leader = cluster_.leader();
  for (Node* other : cluster_.others(leader)) other->pause();
  HttpClient client = leader.client();
  ASSERT_TRUE(client.send(HttpMethod::kPut, "/kv/a", {.body = "1"}));
  EXPECT_TRUE(becomes(leader, "proposals_pending", [](double count) { return count == 1; }));
  ASSERT_GE(client.receive()->status, 500);
  const Scrape scrape(leader);
  EXPECT_EQ(scrape["proposals_pending"], 0);
  EXPECT_EQ(scrape["proposals_failed_total"], 1);
}

TEST_F(MetricsOfACluster, ReportLagAndRoundTripsOfEachPeer) {
  const Node& leader = cluster_.leader();
  Node& behind = cluster_.follower();
  const std::string peer = "{peer=\"" + behind.id() + "\"}";
  const double sent = Scrape(leader)["peer_round_trip_seconds_count" + peer];
  EXPECT_GT(sent, 0);
  behind.pause();
  put(leader, "/kv/a");
  EXPECT_GT(Scrape(leader)["peer_match_lag_entries" + peer], 0);
  behind.resume();
  EXPECT_TRUE(
      becomes(leader, "peer_match_lag_entries" + peer, [](double lag) { return lag == 0; }));
  EXPECT_TRUE(becomes(leader, "peer_round_trip_seconds_count" + peer,
                      [sent](double count) { return count > sent; }));
  // Only the leader knows the lag.
  EXPECT_FALSE(Scrape(behind).text().contains("anchor_peer_match_lag_entries{"));
}

TEST_F(MetricsOfACluster, CountRequestsByRouteAndNeverByKey) {
  const Node& node = cluster_.follower();
  for (int i = 0; i < 3; ++i) put(node, "/kv/secret" + std::to_string(i));
  ASSERT_EQ(node.get("/kv/absent")->status, 404);
  ASSERT_EQ(node.get("/nowhere")->status, 404);
  ASSERT_EQ(node.get("/kv/a?b")->status, 400);
  const Scrape scrape(node);
  EXPECT_EQ(scrape["http_requests_total{method=\"PUT\",route=\"/kv/{key}\",code=\"200\"}"], 3);
  EXPECT_EQ(scrape["http_requests_total{method=\"GET\",route=\"/kv/{key}\",code=\"404\"}"], 1);
  EXPECT_EQ(scrape["http_requests_total{method=\"GET\",route=\"/kv/{key}\",code=\"400\"}"], 1);
  EXPECT_EQ(scrape["http_requests_total{method=\"GET\",route=\"other\",code=\"404\"}"], 1);
  const std::string put_kind = "{method=\"PUT\",route=\"/kv/{key}\"}";
  EXPECT_EQ(scrape["http_request_duration_seconds_count" + put_kind], 3);
  EXPECT_GT(scrape["http_request_duration_seconds_sum" + put_kind], 0);
  EXPECT_FALSE(scrape.text().contains("secret"));
}

TEST_F(MetricsOfACluster, ReportStoreContents) {
  const Node& node = cluster_.leader();
  const Scrape before(node);
  put(node, "/kv/a", std::string(1000, 'v'));
  put(node, "/kv/b?ttl=1h");
  ASSERT_EQ(node.request(HttpMethod::kPost, "/session")->status, 200);
  ASSERT_EQ(node.put("/settings", R"({"quota_bytes": 1000000})")->status, 200);
  HttpClient watcher = node.client();
  ASSERT_TRUE(watcher.send(HttpMethod::kGet, "/watch?key=a&from=1"));
  EXPECT_TRUE(becomes(node, "watchers", [](double count) { return count == 1; }));
  const Scrape after(node);
  EXPECT_EQ(before["keys"], 0);
  EXPECT_EQ(after["keys"], 2);
  EXPECT_EQ(after["leases"], 1);
  EXPECT_EQ(after["sessions"], 1);
  EXPECT_GT(after["db_bytes"], before["db_bytes"] + 1000);
  EXPECT_EQ(after["quota_bytes"], 1'000'000);
  EXPECT_GT(after["disk_free_bytes"], 0);
}

TEST_F(MetricsOfACluster, CountSnapshotsAndDigestChecks) {
  const Node& node = cluster_.follower();
  put(node, "/kv/a");
  const double snapshots = Scrape(node)["snapshot_duration_seconds_count"];
  ASSERT_EQ(node.request(HttpMethod::kPost, "/snapshot")->status, 200);
  EXPECT_EQ(Scrape(node)["snapshot_duration_seconds_count"], snapshots + 1);
  EXPECT_TRUE(becomes(node, "digest_checks_total", [](double count) { return count >= 1; }));
  EXPECT_EQ(Scrape(node)["digest_mismatches_total"], 0);
}

// docs/reference/metrics.md has a row for each metric: `name`, kind, labels, meaning.
TEST_F(MetricsOfACluster, MatchTheirDocumentation) {
  // Only a leader with TLS and a backup has samples of all metrics.
  Node& node = cluster_.follower();
  node.kill();
  TestAuthority("test CA").certify(node);
  node.start(tls_options(node, {"--tls-transition"}));
  ASSERT_TRUE(eventually([&] {
    const auto answer = post_json(node.client(), "/transfer", {{"to", node.id()}});
    return answer && answer->status == 200;
  }));
  put(node, "/kv/a");
  ASSERT_EQ(node.post("/backup/report", {{"target", "a"}, {"interval_ms", 1}})->status, 200);
  const std::string text = "\n" + Scrape(node).text();
  std::set<std::string> rows;
  const std::regex described("\n# HELP (\\S+) (.*)\n# TYPE \\S+ (\\S+)\n");
  for (std::sregex_iterator found(text.begin(), text.end(), described), end; found != end;
       ++found) {
    const std::string name = (*found)[1];
    std::smatch sample;
    const std::regex labelled("\n" + name + "(?:_count)?\\{([^\n]*)\\} ");
    std::string labels;
    if (std::regex_search(text, sample, labelled)) {
      labels = std::regex_replace(sample[1].str(), std::regex("=\"[^\"]*\",?"), " ");
      labels = std::regex_replace(labels.substr(0, labels.size() - 1), std::regex(" "), ", ");
    }
    rows.insert("| `" + name + "` | " + (*found)[3].str() + " | " + labels + " | " +
                (*found)[2].str() + " |");
  }
  std::ifstream file(source_path("docs/reference/metrics.md"));
  std::set<std::string> documented;
  for (std::string line; std::getline(file, line);) {
    const bool metric = line.starts_with("| `anchor_") && std::ranges::count(line, '|') == 5;
    if (metric) documented.insert(line);
  }
  EXPECT_EQ(rows, documented);
}

}  // namespace
}  // namespace anchor::cluster::metrics_test
