#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <memory>
#include <string>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "core/kv/types/capabilities.h"
#include "tests/cluster/harness/data_sample.h"
#include "tests/cluster/harness/file_damage.h"
#include "tests/cluster/harness/lost_commit.h"
#include "tests/cluster/harness/process.h"
#include "tests/cluster/harness/steady_clients.h"
#include "tests/cluster/harness/test_cluster.h"
#include "tests/cluster/harness/test_users.h"
#include "tests/paths.h"

// Tests that a released server and this one work together (docs/reference/data-format.md).
// ANCHOR_RELEASED is the path of the released program. If ANCHOR_KEEP_DATA is set, the data of the
// released server is copied to that directory.

namespace anchor::compat {
namespace {

using cluster::Cluster;
using cluster::Ended;
using cluster::Node;
using cluster::SteadyClients;

constexpr int kNewestLevel = kv::kFeatureLevel;

std::string released_program() {
  const char* path = std::getenv("ANCHOR_RELEASED");
  return path == nullptr ? "" : path;
}

// Starts a released server, and returns the newest feature level that it knows.
int ask_released_level() {
  const Cluster alone(1);
  alone[0].set_program(released_program());
  alone[0].start();
  EXPECT_TRUE(alone.wait_until_ready()) << alone[0].output();
  int level = kNewestLevel;
  while (level > 1 && request_level(alone[0], level).status == 400) --level;
  EXPECT_TRUE(level == 1 || request_level(alone[0], level).status == 200);
  return level;
}

int released_level() {
  static const int level = ask_released_level();
  return level;
}

const std::vector<std::string> kSampleOptions{"--disk-reserve", "0", "--max-txn-ops", "1000"};

// Adds entries that change no key. With --snapshot-bytes 64KiB, the server then cuts its log.
void fill_log(const Node& node) {
  const nlohmann::json never_run{{"op", "put"}, {"key", "a"}, {"value", std::string(20'000, 'v')}};
  const nlohmann::json transaction{{"failure", {never_run}}};
  for (int i = 0; i < 40; ++i) expect_ok(node.client(), "POST /txn", transaction.dump());
}

class ReleasedPeers : public testing::TestWithParam<int> {};

TEST_P(ReleasedPeers, WriteInDamagedLastCommitSurvives) {
  Cluster cluster;
  for (const auto& node : cluster.nodes()) node->set_program(released_program());
  ASSERT_TRUE(cluster.start());
  const cluster::LostCommit lost(cluster, "<acknowledged>");
  lost.damaged.set_program(program_path("anchor"));
  lost.start(GetParam());
  ASSERT_TRUE(cluster.wait_until_ready()) << lost.damaged.output();
  EXPECT_EQ(lost.damaged.get("/kv/last").value().body, "<acknowledged>");
}

INSTANTIATE_TEST_SUITE_P(Each, ReleasedPeers, testing::Range(0, 6));

nlohmann::json settings_of(const Node& node) {
  return expect_ok(node.client(), "GET /settings");
}

void expect_raise_without_compression(const Node& node) {
  EXPECT_TRUE(cluster::eventually([&] { return settings_of(node).at("feature_level") == 6; }));
  EXPECT_EQ(settings_of(node).at("compression"), 0);
}

void expect_no_failure_and_no_loss(const Cluster& cluster, SteadyClients& clients) {
  clients.stop();
  EXPECT_EQ(clients.failures(), std::vector<std::string>());
  EXPECT_TRUE(cluster.wait_until_equal());
  for (const auto& node : cluster.nodes()) clients.expect_all_on(*node);
}

class RollingUpgrade : public testing::TestWithParam<int> {
 protected:
  // Restarts the server with another program, as an operator does.
  static void replace_program(const Cluster& cluster, Node& node, const std::string& program,
                              const SteadyClients& clients) {
    EXPECT_EQ(node.terminate(), Ended{.exit_code = 0});
    node.set_program(program);
    node.start({"--feature-level", std::to_string(GetParam()), "--peers", cluster.peers(),
                "--bootstrap-expect", "3"});
    ASSERT_TRUE(cluster.wait_until_ready()) << node.output();
    ASSERT_TRUE(clients.wait_for_acknowledged(500));
  }
};

TEST_P(RollingUpgrade, AndDowngradeFailNoRequest) {
  const std::string built = program_path("anchor");
  Cluster cluster;
  for (const auto& node : cluster.nodes()) node->set_program(released_program());
  ASSERT_TRUE(cluster.start({"--feature-level", std::to_string(GetParam())}));
  SteadyClients clients(cluster);
  ASSERT_TRUE(clients.wait_for_acknowledged(500));

  // Upgrades the leader last.
  Node& leader = cluster.leader();
  for (Node* node : cluster.others(leader)) {
    ASSERT_NO_FATAL_FAILURE(replace_program(cluster, *node, built, clients));
  }
  ASSERT_NO_FATAL_FAILURE(replace_program(cluster, leader, built, clients));
  if (GetParam() < 6) expect_raise_without_compression(leader);
  EXPECT_EQ(settings_of(leader).at("feature_level"), std::max(GetParam(), 6));
  // Downgrades one server, which then follows and leads newer servers. Its directory has a record.
  ASSERT_TRUE(cluster::eventually([&] {
    std::error_code missing;
    return !std::filesystem::is_empty(leader.data_directory() + "/record", missing) && !missing;
  }));
  ASSERT_NO_FATAL_FAILURE(replace_program(cluster, leader, released_program(), clients));
  const nlohmann::json to_released{{"to", leader.id()}};
  EXPECT_EQ(post_json(leader.client(), "/transfer", to_released)->status, 200);
  ASSERT_TRUE(clients.wait_for_acknowledged(500));
  ASSERT_NO_FATAL_FAILURE(replace_program(cluster, leader, built, clients));
  raise_feature_level(leader, kNewestLevel);
  expect_ok(leader.client(), "PUT /settings", R"({"compression": 1})");
  write_compressed_sample(leader);
  ASSERT_TRUE(clients.wait_for_acknowledged(500));
  ASSERT_NO_FATAL_FAILURE(replace_program(cluster, leader, built, clients));

  expect_no_failure_and_no_loss(cluster, clients);
}

INSTANTIATE_TEST_SUITE_P(FromLevel, RollingUpgrade, testing::Values(4, 6, 7),
                         testing::PrintToStringParamName());

// The new server does not ask for the leadership while a voter is down.
TEST(Compatibility, FollowerOfLowLevelInstallsSnapshotAndForwardsWritesUntilItLeads) {
  Cluster cluster(5);
  for (const auto& node : cluster.nodes()) node->set_program(released_program());
  ASSERT_TRUE(cluster.start({"--feature-level", "4", "--snapshot-bytes", "64KiB"}));
  Node& leader = cluster.leader();
  Node& upgraded = *cluster.others(leader)[0];
  Node& down = *cluster.others(leader)[1];
  for (Node* node : {&upgraded, &down}) ASSERT_EQ(node->terminate(), Ended{.exit_code = 0});
  // A leader keeps its log for followers that have answered recently.
  std::this_thread::sleep_for(std::chrono::seconds(3));
  fill_log(leader);
  upgraded.set_program(program_path("anchor"));
  upgraded.start();
  ASSERT_TRUE(cluster.wait_until_ready()) << upgraded.output();
  EXPECT_TRUE(upgraded.logs("installed the snapshot")) << upgraded.output();
  const nlohmann::json written = write_data_sample(leader.client());
  expect_ok(upgraded.client(), "PUT /kv/forwarded", "1");
  EXPECT_EQ(settings_of(upgraded).at("feature_level"), 4);
  for (const char* request :
       {"GET /backup", "GET /backup/log?from=1", "POST /snapshot", "POST /purge"}) {
    const cluster::HttpAnswer answer = answer_to(upgraded.client(), request);
    EXPECT_EQ(verdict(answer), "503 not_ready") << request;
    EXPECT_TRUE(answer.body.contains("feature level 6")) << request << ": " << answer.body;
  }

  SteadyClients clients(cluster);
  down.start();
  expect_raise_without_compression(leader);
  ASSERT_TRUE(clients.wait_for_acknowledged(500));
  expect_no_failure_and_no_loss(cluster, clients);
  EXPECT_EQ(down.get("/kv/forwarded").value().body, "1");
  expect_lock_is_held(upgraded.client(), written);
}

// Tests each version as the leader, which handles requests of the other version and sends it the
// log.
TEST(Compatibility, AllServersOfMixedClusterReturnSameData) {
  for (const bool released_leads : {false, true}) {
    SCOPED_TRACE(released_leads);
    Cluster cluster;
    cluster[released_leads ? 0 : 1].set_program(released_program());
    cluster[2].set_program(released_program());
    ASSERT_TRUE(cluster.start());
    const nlohmann::json to_first{{"to", cluster[0].id()}};
    EXPECT_EQ(post_json(cluster[0].client(), "/transfer", to_first)->status, 200);
    ASSERT_TRUE(cluster::eventually([&] { return &cluster.leader() == &cluster[0]; }));
    EXPECT_TRUE(cluster::eventually([&] {
      return cluster[released_leads ? 1 : 0].status()->at("diagnosis").at("health") == "HEALTHY";
    }));
    const nlohmann::json written = write_data_sample(cluster[1].client());
    const nlohmann::json found = read_data_sample(cluster[0].client(), written);
    for (const std::size_t other : {1, 2}) {
      const nlohmann::json told = read_data_sample(cluster[other].client(), written);
      EXPECT_EQ(cluster::without_new_fields(told, found), cluster::without_new_fields(found, told));
    }
    EXPECT_TRUE(cluster.wait_until_equal());
    expect_lock_is_held(cluster[2].client(), written);
  }
}

TEST(Compatibility, ServerJoinsByItselfAndInstallsLowestSnapshotOfOtherVersion) {
  for (const bool released_sends : {false, true}) {
    SCOPED_TRACE(released_sends);
    Cluster cluster(2);
    cluster[released_sends ? 0 : 1].set_program(released_program());
    cluster[0].start({"--snapshot-bytes", "64KiB", "--feature-level", released_sends ? "1" : "6"});
    ASSERT_TRUE(cluster.wait_until_ready()) << cluster[0].output();
    const nlohmann::json written = write_data_sample(cluster[0].client());
    fill_log(cluster[0]);
    cluster[1].start({"--peers", cluster[0].peer_address()});
    ASSERT_TRUE(cluster.wait_until_ready()) << cluster[1].output();
    EXPECT_TRUE(cluster[1].logs("installed the snapshot")) << cluster[1].output();
    EXPECT_TRUE(cluster.wait_until_equal());
    expect_lock_is_held(cluster[1].client(), written);
  }
}

// The follower gets users and the commands of the release's newest level, in the log or in a
// snapshot.
TEST(Compatibility, NewMemberGetsNewestDataOfOtherVersion) {
  for (const auto& [released_sends, in_snapshot] :
       {std::pair(false, false), {false, true}, {true, false}, {true, true}}) {
    SCOPED_TRACE(testing::Message() << "released: " << released_sends << " cut: " << in_snapshot);
    Cluster cluster(2);
    Node& sender = cluster[0];
    Node& receiver = cluster[1];
    (released_sends ? sender : receiver).set_program(released_program());
    std::vector<std::string> options = kSampleOptions;
    if (!released_sends) std::ranges::copy(cluster::kAtLowestLevel, std::back_inserter(options));
    if (in_snapshot) options.insert(options.end(), {"--snapshot-bytes", "64KiB"});
    sender.start(options);
    ASSERT_TRUE(cluster.wait_until_ready()) << sender.output();
    const nlohmann::json written = write_newest_sample(sender, released_level());
    if (in_snapshot) fill_log(sender);

    const nlohmann::json member{{"id", receiver.id()}, {"address", receiver.peer_address()}};
    expect_ok(sender.client(), "POST /join", member.dump());
    receiver.access() = sender.access();
    receiver.start({"--peers", sender.peer_address()});
    ASSERT_TRUE(cluster.wait_until_ready()) << receiver.output();
    ASSERT_TRUE(cluster.wait_until_equal());
    EXPECT_EQ(receiver.output().contains("installed the snapshot"), in_snapshot);
    const nlohmann::json sent = read_newest_sample(sender, written);
    const nlohmann::json got = read_newest_sample(receiver, written);
    EXPECT_EQ(cluster::without_new_fields(got, sent), cluster::without_new_fields(sent, got));
    expect_lock_is_held(receiver.client(), written);
  }
}

TEST(Compatibility, OpensDataDirectoryOfReleasedServer) {
  Cluster cluster(1);
  Node& node = cluster[0];
  node.set_program(released_program());
  // A directory whose log was cut has one more record.
  node.start({"--disk-reserve", "0", "--snapshot-bytes", "64KiB"});
  ASSERT_TRUE(cluster.wait_until_ready()) << node.output();
  fill_log(node);
  ASSERT_EQ(node.terminate(), Ended{.exit_code = 0});
  node.start(kSampleOptions);
  ASSERT_TRUE(cluster.wait_until_ready()) << node.output();
  const nlohmann::json written = write_newest_sample(node, released_level());
  const nlohmann::json found = read_newest_sample(node, written);
  // A planned stop would leave no write-ahead file.
  node.kill();
  if (const char* kept = std::getenv("ANCHOR_KEEP_DATA")) {
    std::filesystem::copy(node.data_directory(), std::string(kept) + "/data",
                          std::filesystem::copy_options::recursive);
    std::ofstream(std::string(kept) + "/sample.json")
        << nlohmann::json{{"written", written}, {"found", found}}.dump();
  }

  node.set_program(program_path("anchor"));
  node.start();
  ASSERT_TRUE(cluster.wait_until_ready()) << node.output();
  expect_sample(node, written, found);

  raise_feature_level(node, kNewestLevel);
  const nlohmann::json raised = read_newest_sample(node, written);
  node.kill();
  node.start();
  ASSERT_TRUE(cluster.wait_until_ready()) << node.output();
  EXPECT_EQ(read_newest_sample(node, written), raised);
  expect_lock_is_held(node.client(), written);
}

// --- The released anchorctl ---------------------------------------------------------------------

// A server of this version at the newest level of the release, with compressed values.
class ReleasedAnchorctl : public testing::Test {
 protected:
  void SetUp() override {
    if (!std::filesystem::exists(program_)) GTEST_SKIP() << "needs " << program_;
    ASSERT_TRUE(cluster_.start({"--feature-level", std::to_string(released_level())}));
    write_compressed_sample(cluster_[0]);
  }

  std::unique_ptr<cluster::Process> start(const std::vector<std::string>& arguments,
                                          const std::string& output_path) const {
    std::filesystem::remove(output_path);
    return std::make_unique<cluster::Process>(
        arguments, output_path,
        cluster::Surroundings{.program = program_,
                              .environment = {"ANCHOR_ENDPOINTS=" + cluster_[0].http_address()}});
  }
  std::string output() const { return cluster::contents_of_file(output_path_); }
  std::string run(const std::vector<std::string>& arguments) const {
    EXPECT_EQ(start(arguments, output_path_)->wait(), Ended{.exit_code = 0}) << output();
    return output();
  }
  // Returns whether the backup comes to have the server's keys.
  bool backup_catches_up(const std::string& url) const {
    const std::string keys = run({"export"});
    return cluster::eventually([&] {
      const auto ended = start({"-q", "export", "--from", url}, output_path_)->wait();
      return ended == Ended{.exit_code = 0} && output() == keys;
    });
  }

  const std::string program_ =
      std::filesystem::path(released_program()).replace_filename("anchorctl");
  Cluster cluster_{1};
  const std::string output_path_ = cluster_.path_of("anchorctl.log");
};

TEST_F(ReleasedAnchorctl, SavesAndRestoresAllValues) {
  const std::string keys = run({"export"});
  ASSERT_TRUE(keys.contains("the same in every object"));
  const std::string file = cluster_.path_of("saved");
  run({"snapshot", "save", file});
  const auto saved = nlohmann::json::parse(run({"snapshot", "inspect", file, "-o", "json"}));
  EXPECT_EQ(saved.at("settings").at("feature_level"), released_level());
  const std::string restored = cluster_.path_of("restored");
  run({"snapshot", "restore", file, "--dir", restored, "--id", "r", "--advertise", "127.0.0.1:1"});
  EXPECT_EQ(run({"-q", "export", "--from", restored}), keys);
}

TEST_F(ReleasedAnchorctl, ReadsSnapshotForEtcd) {
  const std::string file = cluster_.path_of("etcd.db");
  cluster::Process exporter(
      {"export", "--format", "etcd", "-o", file, "--endpoints", cluster_[0].http_address()},
      output_path_, cluster::Surroundings{.program = program_path("anchorctl")});
  ASSERT_EQ(exporter.wait(), Ended{.exit_code = 0}) << output();
  const std::string keys = run({"export"});
  EXPECT_EQ(run({"-q", "export", "--from", file}), keys);
}

TEST_F(ReleasedAnchorctl, AgentStoresAllValuesAndSaysWhenItIsTooOld) {
  const std::string url = cluster_.path_of("backup");
  const std::string log = cluster_.path_of("agent.log");
  const auto agent = start({"backup", "run", "--to", url}, log);
  const auto logged = [&] { return cluster::contents_of_file(log); };
  ASSERT_TRUE(backup_catches_up(url)) << logged() << output();
  // The agent gets these values in log entries.
  write_compressed_sample(cluster_[0]);
  expect_ok(cluster_[0].client(), "PUT /kv/last", "1");
  EXPECT_TRUE(backup_catches_up(url)) << logged() << output();
  if (released_level() == kNewestLevel) return;
  raise_feature_level(cluster_[0], kNewestLevel);
  EXPECT_TRUE(cluster::eventually([&] { return logged().contains("upgrade anchorctl"); }))
      << logged();
}

// --- Feature levels -----------------------------------------------------------------------------

class FeatureLevel : public testing::TestWithParam<int> {
 protected:
  // Starts n1 with this version, as a cluster of its own.
  void SetUp() override {
    built_.start(cluster::kAtLowestLevel);
    ASSERT_TRUE(cluster_.wait_until_ready());
    released_.set_program(released_program());
  }

  void expect_level_rises_only_after_upgrade() {
    released_.start({"--peers", built_.peer_address()});
    ASSERT_TRUE(cluster_.wait_until_ready()) << released_.output();
    const cluster::HttpAnswer refused = request_level(built_, GetParam());
    EXPECT_EQ(verdict(refused), "409 feature_level");
    EXPECT_TRUE(refused.body.contains("n2 (older version)")) << refused.body;
    EXPECT_EQ(request_level(released_, GetParam()).status, 400);
    EXPECT_TRUE(cluster_.wait_until_equal());

    ASSERT_EQ(released_.terminate(), Ended{.exit_code = 0});
    released_.set_program(program_path("anchor"));
    released_.start();
    ASSERT_TRUE(cluster_.wait_until_ready());
    enable_access_control(cluster_);
    raise_feature_level(built_, GetParam());
    EXPECT_TRUE(cluster_.wait_until_equal());
  }

  Cluster cluster_{2};
  Node& built_ = cluster_[0];
  Node& released_ = cluster_[1];
};

TEST_P(FeatureLevel, IsNotRaisedWhileVoterRunsReleasedVersion) {
  expect_level_rises_only_after_upgrade();
}

TEST_P(FeatureLevel, IsNotRaisedWhileLearnerRunsReleasedVersion) {
  const nlohmann::json learner{
      {"id", released_.id()}, {"address", released_.peer_address()}, {"learner", true}};
  expect_ok(built_.client(), "POST /join", learner.dump());
  expect_level_rises_only_after_upgrade();
  EXPECT_EQ(released_.status()->at("role"), "Learner");
}

TEST_P(FeatureLevel, ReleasedServerRefusesDirectoryAfterRaise) {
  raise_feature_level(built_, GetParam());
  expect_ok(built_.client(), "PUT /kv/a", "1");
  built_.kill();
  const std::size_t logged = built_.output().size();
  built_.set_program(released_program());
  built_.start();
  EXPECT_GT(built_.wait().value().exit_code, 0);
  EXPECT_TRUE(built_.output().substr(logged).contains("format")) << built_.output();

  built_.set_program(program_path("anchor"));
  built_.start();
  ASSERT_TRUE(cluster_.wait_until_ready()) << built_.output();
  EXPECT_EQ(built_.get("/kv/a")->body, "1");
}

TEST_P(FeatureLevel, ReleasedServerCannotJoinAfterRaise) {
  raise_feature_level(built_, GetParam());
  released_.start({"--peers", built_.peer_address()});
  for (const auto& node : cluster_.nodes()) {
    EXPECT_TRUE(node->logs("the server 'n2' knows only level")) << node->output();
  }
  EXPECT_TRUE(released_.logs("--feature-level")) << released_.output();
  EXPECT_FALSE(released_.is_ready());
  EXPECT_EQ(expect_ok(built_.client(), "GET /members").at("members").size(), 1U);
}

// There are cases only for the levels that the release lacks.
INSTANTIATE_TEST_SUITE_P(Each, FeatureLevel, testing::Range(released_level() + 1, kNewestLevel + 1),
                         testing::PrintToStringParamName());
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(FeatureLevel);

// --- Releases before 0.5.0 ----------------------------------------------------------------------

TEST(TooOldRelease, IsRefusedAsJoinerAndMemberUntilAllServersAreUpgraded) {
  const std::string way = "upgrade it to 0.5.0 first, or stop all servers";
  Cluster joined(2);
  joined[0].start(cluster::kAtLowestLevel);
  joined[1].set_program(released_program());
  joined[1].start({"--peers", joined[0].peer_address()});
  for (const auto& node : joined.nodes()) EXPECT_TRUE(node->logs(way)) << node->output();

  Cluster cluster;
  for (const auto& node : cluster.nodes()) node->set_program(released_program());
  ASSERT_TRUE(cluster.start());
  expect_ok(cluster[0].client(), "PUT /kv/a", "1");
  for (const auto& node : cluster.nodes()) node->set_program(program_path("anchor"));
  cluster[0].kill();
  cluster[0].start();
  for (const auto& node : cluster.nodes()) EXPECT_TRUE(node->logs(way)) << node->output();
  EXPECT_FALSE(cluster[0].is_ready());
  for (const auto& node : cluster.nodes()) node->kill();
  ASSERT_TRUE(cluster.start());
  EXPECT_EQ(cluster[0].get("/kv/a").value().body, "1");
}

}  // namespace
}  // namespace anchor::compat

int main(int argc, char** argv) {
  if (!std::filesystem::is_regular_file(anchor::compat::released_program())) {
    std::cerr << "ANCHOR_RELEASED is not the path of a program; use ./dev check compat\n";
    return 2;
  }
  // A static program names no dynamic loader, and so loads no library.
  std::string start(4096, '\0');
  std::ifstream(anchor::compat::released_program()).read(start.data(), 4096);
  if (!start.contains("/ld-")) anchor::cluster::test_clock::follow_machine();
  testing::InitGoogleTest(&argc, argv);
  return RUN_ALL_TESTS();
}
