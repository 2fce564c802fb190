#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "tests/cli/fake_node.h"
#include "tests/cli/run_cli.h"

namespace anchor::cli::cluster_test {
namespace {

using Json = nlohmann::json;

// Returns a server; `more` is added to its status.
FakeNode::Server node(const std::string& id, Json peers, bool ready = true,
                      const Json& more = Json::object()) {
  Json status{{"node_id", id},       {"role", id == "n1" ? "Leader" : "Follower"},
              {"term", 4},           {"commit_index", 12},
              {"applied_index", 11}, {"leader_id", "n1"},
              {"peers", peers},      {"revision", 10},
              {"version", "0.1.0"},  {"cluster_id", "00000000000000ff"},
              {"digest", "d1"}};
  status.update(more);
  if (peers.empty()) peers = {{{"id", id}, {"http_address", ""}}};
  const Json members{{"members", peers}, {"change", nullptr}};
  return {[=](const io::HttpRequest& request) {
    if (request.target == "/status") return response(200, status.dump());
    if (request.target == "/members") return response(200, members.dump());
    return ready ? response(200, "[+]leader ok\n")
                 : response(503, "[+]loop ok\n[-]leader no leader is known\n");
  }};
}

Json peer(const std::string& id, const std::string& http_address) {
  return {{"id", id}, {"address", "x"}, {"http_address", http_address}};
}

TEST(Status, FindsNodesThroughTheirPeers) {
  FakeNode second(node("n2", Json::array()));
  FakeNode first(node("n1", {peer("n1", ""), peer("n2", second.endpoint())}));
  const CliResult result = run_cli({"status", "--endpoints", first.endpoint()});
  EXPECT_EQ(result.code, ExitCode::kOk) << result.error;
  const auto width = first.endpoint().size();
  EXPECT_EQ(result.out, "NODE  ENDPOINT" + std::string(width - 8, ' ') +
                            "  ROLE      READY  TERM  COMMIT  APPLIED  REVISION  LEADER  VERSION\n"
                            "n1    " +
                            first.endpoint() +
                            "  Leader    yes       4      12       11        10  n1      0.1.0\n"
                            "n2    " +
                            second.endpoint() +
                            "  Follower  yes       4      12       11        10  n1      0.1.0\n");
}

TEST(Status, ShowsCommitOfEachServerThatReportsOne) {
  FakeNode released(node("n2", Json::array()));
  FakeNode first(node("n1", {peer("n1", ""), peer("n2", released.endpoint())}, true,
                      {{"version", "0.4.0"}, {"build_commit", "1a2b3c4d5e6f"}}));
  const std::string table = run_cli({"status", "--endpoints", first.endpoint()}).out;
  EXPECT_TRUE(table.contains("  0.4.0+1a2b3c4\n")) << table;
  EXPECT_TRUE(table.ends_with("  0.1.0\n")) << table;
}

TEST(Status, OmitsColumnsThatDoNotFitTerminal) {
  FakeNode first(node("n1", Json::array()));
  const auto header = [&](std::size_t columns) {
    std::istringstream in;
    std::ostringstream out;
    Console console{.in = in, .out = out, .error = out, .columns = columns};
    run({"status", "--endpoints", first.endpoint()}, {}, console);
    return out.str().substr(0, out.str().find('\n'));
  };
  EXPECT_TRUE(header(0).ends_with("  REVISION  LEADER  VERSION"));
  EXPECT_TRUE(header(200).ends_with("  REVISION  LEADER  VERSION"));
  EXPECT_TRUE(header(80).ends_with("  COMMIT  APPLIED  REVISION  LEADER")) << header(80);
  EXPECT_TRUE(header(40).ends_with("  READY  APPLIED  REVISION  LEADER"));
}

TEST(Status, ShowsBothSizesIfTheyDifferAndNotesNearQuota) {
  FakeNode first(node("n1", Json::array(), true,
                      {{"store_bytes", 95 << 20},
                       {"stored_bytes", 19 << 20},
                       {"quota_bytes", 100 << 20},
                       {"memory_holds_bytes", 500 << 20}}));
  const CliResult result = run_cli({"status", "--endpoints", first.endpoint()});
  EXPECT_EQ(result.code, ExitCode::kOk);
  EXPECT_TRUE(result.out.contains("  SIZE  STORED\n")) << result.out;
  EXPECT_TRUE(result.out.ends_with("  95 MiB  19 MiB\n")) << result.out;
  EXPECT_TRUE(result.error.contains("quota_bytes=500MiB")) << result.error;
}

TEST(Status, ShowsNodeOnceIfItHasTwoEndpointNames) {
  FakeNode first(node("n1", Json::array()));
  const std::string port = first.endpoint().substr(first.endpoint().find(':'));
  const auto result =
      run_cli({"status", "-o", "json", "--endpoints", first.endpoint() + ",127.1" + port});
  EXPECT_EQ(Json::parse(result.out).size(), 1U);
}

TEST(Status, ShowsUnreachableNodesAndExitsNine) {
  const std::string dead = dead_endpoint();
  FakeNode first(node("n1", {peer("n2", dead), peer("n3", "")}));
  const CliResult result =
      run_cli({"status", "-o", "json", "--endpoints", first.endpoint() + "," + dead});
  EXPECT_EQ(result.code, ExitCode::kUnhealthy);
  const Json nodes = Json::parse(result.out);
  ASSERT_EQ(nodes.size(), 3U);
  EXPECT_EQ(nodes[0]["node_id"], "n1");
  EXPECT_EQ(nodes[0]["reachable"], true);
  EXPECT_EQ(nodes[0]["commit_index"], 12);
  EXPECT_EQ(nodes[1]["node_id"], "n2");
  EXPECT_EQ(nodes[1]["endpoint"], dead);
  EXPECT_EQ(nodes[1]["reachable"], false);
  EXPECT_EQ(nodes[2]["problem"], "its address is not known");
}

TEST(Status, NamesUnreachableNodeOnceIfAskedAsLocalhost) {
  const std::string dead = dead_endpoint();
  const std::string port = dead.substr(dead.find(':'));
  FakeNode alive(node("n1", {peer("n1", ""), peer("n2", "127.0.0.1" + port)}));
  const CliResult result =
      run_cli({"cluster", "health", "--endpoints", alive.endpoint() + ",localhost" + port});
  EXPECT_TRUE(result.out.ends_with("\nn1  ready\nn2  not ready\n")) << result.out;
}

TEST(Status, ExitsNineIfANodeIsNotReady) {
  FakeNode first(node("n1", Json::array(), false));
  const CliResult result = run_cli({"status", "--endpoints", first.endpoint()});
  EXPECT_EQ(result.code, ExitCode::kUnhealthy);
  EXPECT_EQ(result.error, "anchorctl: n1: no leader is known\n");
}

TEST(Status, ExitsSixIfNoNodeAnswers) {
  FakeNode foreign(FakeNode::Server{[](const io::HttpRequest&) { return response(200, "hello"); }});
  EXPECT_EQ(run_cli({"status", "--endpoints", dead_endpoint()}).code, ExitCode::kUnreachable);
  EXPECT_EQ(run_cli({"status", "--endpoints", foreign.endpoint()}).code, ExitCode::kUnreachable);
}

CliResult health(const std::string& endpoints) {
  return run_cli({"cluster", "health", "--endpoints", endpoints});
}

TEST(ClusterHealth, BeginsWithVerdictAndNextStep) {
  const std::string dead = dead_endpoint();
  FakeNode second(node("n2", Json::array()));
  FakeNode first(node("n1", {peer("n1", ""), peer("n2", second.endpoint()), peer("n3", dead)}));
  const CliResult result = health(first.endpoint() + "," + second.endpoint() + "," + dead);
  EXPECT_EQ(result.code, ExitCode::kUnhealthy);
  EXPECT_EQ(result.out,
            "DEGRADED: n3 does not answer; one more failure stops writes\n"
            "next: start n3 with its data directory\n"
            "n1  ready\n"
            "n2  ready\n"
            "n3  not ready\n");
  EXPECT_EQ(result.error, "anchorctl: n3: Connection refused\n");
}

// Returns the health while the voters change from n1, n2 to n1, n3, and only n1 answers.
CliResult health_of_survivor(const Json& more_of_members) {
  const std::string second = dead_endpoint();
  const std::string third = dead_endpoint();
  const Json peers{peer("n1", ""), peer("n2", second), peer("n3", third)};
  Json members{{"members", peers}, {"change", nullptr}};
  members.update(more_of_members);
  const Json status{
      {"node_id", "n1"},
      {"role", "Candidate"},
      {"term", 4},
      {"peers", peers},
      {"no_leader", {{"reason", "..."}, {"missing_votes", Json::array({"n2", "n3"})}}}};
  FakeNode survivor(FakeNode::Server{[=](const io::HttpRequest& request) {
    if (request.target == "/readyz") return response(503, "[-]leader no leader is known\n");
    return response(200, request.target == "/status" ? status.dump() : members.dump());
  }});
  return health(survivor.endpoint());
}

TEST(ClusterHealth, NamesBothMissingMajoritiesDuringVoterChange) {
  const CliResult result =
      health_of_survivor({{"old_voters", {"n1", "n2"}}, {"new_voters", {"n1", "n3"}}});
  EXPECT_EQ(result.code, ExitCode::kUnhealthy);
  EXPECT_EQ(result.out,
            "NO QUORUM: n2 does not answer; 1 of 2 old voters answers, writes need 2\n"
            "next: start n2 with its data directory; do not delete any data\n"
            "also: n3 does not answer; 1 of 2 new voters answers, writes need 2\n"
            "next: start n3 with its data directory; do not delete any data\n"
            "n1  not ready\nn2  not ready\nn3  not ready\n");
}

// Older servers do not report the old and the new voters.
TEST(ClusterHealth, CountsAllVotersIfServersDoNotReportTwoSets) {
  EXPECT_TRUE(health_of_survivor(Json::object())
                  .out.starts_with("NO QUORUM: n2 and n3 do not answer; 1 of 3 voters answers, "
                                   "writes need 2\n"));
}

TEST(ClusterHealth, PrintsVerdictInJson) {
  FakeNode alone(node("n1", Json::array()));
  const CliResult result =
      run_cli({"cluster", "health", "-o", "json", "--endpoints", alone.endpoint()});
  EXPECT_EQ(result.code, ExitCode::kOk);
  EXPECT_EQ(Json::parse(result.out),
            Json::array({{{"node_id", "n1"},
                          {"endpoint", alone.endpoint()},
                          {"ready", true},
                          {"health", "HEALTHY"},
                          {"verdict",
                           "HEALTHY: n1 leads, and is the only voter: if it fails, "
                           "writes stop"},
                          {"next", ""}}}));
}

TEST(ClusterHealth, AsksUnnamedMembersAndPrintsTheirEndpoints) {
  FakeNode second(node("n2", Json::array(), false));
  FakeNode first(node("n1", Json::array({peer("n1", ""), peer("n2", second.endpoint())})));
  const CliResult result = health(first.endpoint());
  EXPECT_EQ(result.code, ExitCode::kUnhealthy);
  EXPECT_EQ(result.out,
            "DEGRADED: n2 is not ready: no leader is known\n"
            "next: see what 'anchorctl events' says about n2\n"
            "n1  ready\n"
            "n2  not ready\n");
  EXPECT_EQ(result.error, "note: --endpoints does not name all members; also asked: n2 at " +
                              second.endpoint() + "\nanchorctl: n2: no leader is known\n");
}

TEST(ClusterHealth, ReportsDiskThatIsNearlyFull) {
  FakeNode full(node("n1", Json::array(), true, {{"short_of_disk", true}}));
  const CliResult result = health(full.endpoint());
  EXPECT_EQ(result.code, ExitCode::kOk);
  EXPECT_EQ(result.out,
            "DEGRADED: the disk of n1 is nearly full; only deletes are accepted\n"
            "next: free disk space there, or delete keys; no server needs a restart\n"
            "n1  ready, its disk is nearly full\n");
}

TEST(ClusterHealth, ReportsServerOfAnotherCluster) {
  FakeNode ours(node("n1", Json::array()));
  FakeNode other(node("n1", Json::array(), true, {{"cluster_id", "00000000000000ee"}}));
  const CliResult result = health(ours.endpoint() + "," + other.endpoint());
  EXPECT_EQ(result.code, ExitCode::kUnhealthy);
  EXPECT_TRUE(
      result.out.starts_with("DEGRADED: " + other.endpoint() + " belongs to another cluster\n"))
      << result.out;
  EXPECT_TRUE(result.error.contains("it belongs to another cluster, 00000000000000ee"));
}

TEST(ClusterHealth, ExitsNineIfNoServerAnswers) {
  const std::string dead = dead_endpoint();
  const CliResult result = health(dead);
  EXPECT_EQ(result.code, ExitCode::kUnhealthy);
  EXPECT_TRUE(result.out.starts_with("UNREACHABLE: no server answers: Connection refused\n"));
  EXPECT_TRUE(result.out.ends_with("\n" + dead + "  not ready\n"));
}

// In its own status, a removed server is a learner.
TEST(Status, ShowsARemovedServerAsRemoved) {
  FakeNode removed(FakeNode::Server{[](const io::HttpRequest& request) {
    if (request.target == "/status") {
      return response(200, R"({"node_id":"n2","role":"Learner","peers":[]})");
    }
    return response(503, "[-]leader no leader is known\n[-]member removed\n");
  }});
  const CliResult table = run_cli({"status", "--endpoints", removed.endpoint()});
  EXPECT_EQ(table.code, ExitCode::kUnhealthy);
  EXPECT_TRUE(table.out.contains("  Removed  no ")) << table.out;
  EXPECT_FALSE(table.out.contains("Learner"));
  EXPECT_EQ(table.error, "anchorctl: n2: member removed\n");
  const auto json =
      Json::parse(run_cli({"status", "-o", "json", "--endpoints", removed.endpoint()}).out);
  EXPECT_EQ(json[0]["role"], "Removed");
}

TEST(ClusterDigest, FailsIfNodesWereNotCompared) {
  const std::string dead = dead_endpoint();
  FakeNode first(node("n1", Json::array({peer("n2", dead)})));
  const CliResult result = run_cli({"cluster", "digest", "--endpoints", first.endpoint()});
  EXPECT_EQ(result.code, ExitCode::kFailed);
  EXPECT_EQ(result.out, "NODE  APPLIED  DIGEST\nn1         11  d1\n");
  EXPECT_TRUE(result.error.starts_with("anchorctl: n2 was not compared: Connection refused; "));
  EXPECT_EQ(run_cli({"cluster", "digest", "--endpoints", dead}).code, ExitCode::kUnreachable);
}

TEST(ClusterDigest, LeavesOutServerOfAnotherCluster) {
  FakeNode ours(node("n1", Json::array()));
  FakeNode other(
      node("n1", Json::array(), true, {{"cluster_id", "00000000000000ee"}, {"digest", "d2"}}));
  const CliResult result = run_cli({"cluster", "digest", "--allow-partial", "--endpoints",
                                    ours.endpoint() + "," + other.endpoint()});
  EXPECT_EQ(result.code, ExitCode::kOk);
  EXPECT_EQ(result.out, "NODE  APPLIED  DIGEST\nn1         11  d1\n");
  EXPECT_TRUE(result.error.contains("another cluster")) << result.error;
}

TEST(ClusterDigest, ExitsNineIfStatesDiffer) {
  FakeNode second(node("n2", Json::array()));
  FakeNode first(node("n1", Json::array({peer("n2", second.endpoint())})));
  EXPECT_EQ(run_cli({"cluster", "digest", "--endpoints", first.endpoint()}).out,
            "NODE  APPLIED  DIGEST\nn1         11  d1\nn2         11  d1\n");
  FakeNode other(node("n3", Json::array({peer("n1", first.endpoint())}), true, {{"digest", "d2"}}));
  EXPECT_EQ(run_cli({"cluster", "digest", "--endpoints", other.endpoint()}).code,
            ExitCode::kUnhealthy);
}

}  // namespace
}  // namespace anchor::cli::cluster_test
