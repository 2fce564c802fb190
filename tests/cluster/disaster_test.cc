#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <regex>
#include <set>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "tests/cli/run_cli.h"
#include "tests/cluster/harness/test_cluster.h"

// Every mixture of disasters that three servers can meet, with the options of install.md. An
// operator follows the printed advice to the letter, and never edits those options.
namespace anchor::cluster::disaster_test {
namespace {

namespace fs = std::filesystem;

// Each letter is the fate of one server: it Keeps running, is Intact after a restart, Down, Wiped,
// Restored from an older backup, or has Moved to other ports.
std::vector<std::string> all_disasters() {
  const std::string fates = "KIDWRM";
  std::vector<std::string> all;
  for (std::size_t a = 0; a < fates.size(); ++a) {
    for (std::size_t b = a; b < fates.size(); ++b) {
      for (std::size_t c = b; c < fates.size(); ++c) {
        std::string disaster{fates[a], fates[b], fates[c]};
        // The first endpoint matters, so each fate takes that place in some mixtures.
        std::ranges::rotate(disaster,
                            disaster.begin() + static_cast<std::ptrdiff_t>(all.size() % 3));
        all.push_back(disaster);
      }
    }
  }
  return all;
}

class Disaster : public testing::TestWithParam<std::string> {
 protected:
  cli::CliResult run(std::vector<std::string> words) const {
    std::string endpoints;
    for (const Node* node : servers_) endpoints += "," + node->http_address();
    words.insert(words.end(), {"--endpoints", endpoints.substr(1)});
    return cli::run_cli(words, "");
  }
  void start(Node& node) const {
    std::string peers;
    for (const Node* each : servers_) peers += "," + each->peer_address();
    if (!node.runs()) node.start({"--bootstrap-expect", "3", "--peers", peers.substr(1)});
  }
  void stop_all() const {
    for (Node* node : servers_) {
      if (node->runs()) node->kill();
    }
  }
  static void move_aside(const Node& node) {
    fs::rename(node.data_directory(), node.data_directory() + ".old");
  }

  void strike() {
    for (const auto& node : cluster_.nodes()) servers_.push_back(node.get());
    ASSERT_TRUE(cluster_.start());
    ASSERT_EQ(run({"put", "key", "backed-up"}).code, cli::ExitCode::kOk);
    ASSERT_EQ(run({"snapshot", "save", cluster_.path_of("backup")}).code, cli::ExitCode::kOk);
    ASSERT_EQ(run({"put", "key", "newest"}).code, cli::ExitCode::kOk);
    ASSERT_TRUE(cluster_.wait_until_equal());
    for (std::size_t i = 0; i < servers_.size(); ++i) {
      if (GetParam()[i] != 'K') cluster_[i].kill();
    }
    for (std::size_t i = 0; i < servers_.size(); ++i) {
      Node& node = cluster_[i];
      const char fate = GetParam()[i];
      if (fate == 'W' || fate == 'R') node.wipe();
      if (fate == 'M')
        servers_[i] =
            moved_.emplace_back(std::make_unique<Node>(node.id(), node.data_directory())).get();
      if (fate != 'R') continue;
      const auto restored = run({"snapshot", "restore", cluster_.path_of("backup"), "--dir",
                                 node.data_directory(), "--id", node.id(), "--advertise",
                                 node.peer_address(), "--http-advertise", node.http_address()});
      ASSERT_EQ(restored.code, cli::ExitCode::kOk) << restored.error;
    }
    for (std::size_t i = 0; i < servers_.size(); ++i) {
      if (GetParam()[i] != 'D') start(*servers_[i]);
    }
  }

  // Returns the servers whose ids stand in the text.
  std::vector<Node*> named_in(const std::string& text) const {
    std::vector<Node*> named;
    for (Node* node : servers_) {
      if (std::regex_search(text, std::regex("\\b" + node->id() + "\\b"))) named.push_back(node);
    }
    return named;
  }

  void recover(const std::vector<Node*>& survivors) const {
    stop_all();
    const std::string kept = survivors.at(0)->data_directory();
    const auto recovered = run({"recover", kept, "--keep", kept, "--yes"});
    ASSERT_EQ(recovered.code, cli::ExitCode::kOk) << recovered.error;
    for (const Node* node : servers_) move_aside(*node);
    fs::rename(kept + ".recovered", kept);
    for (Node* node : servers_) start(*node);
  }

  // Does what one line of advice says. Returns false if it says nothing that can be done now.
  bool follow(const std::string& line) const {
    std::smatch found;
    const auto says = [&](const char* pattern) {
      return std::regex_search(line, found, std::regex(pattern));
    };
    if (says("keep the data of (.*?), which.*anchorctl recover")) {
      recover(named_in(found[1]));
    } else if (says("member remove (\\w+)',? (then|and) start")) {
      Node& node = *named_in(found[1]).at(0);
      if (run({"member", "remove", node.id(), "--yes", "--timeout", "1s"}).code !=
          cli::ExitCode::kOk)
        return false;
      start(node);
    } else if (says("start (the other servers|.*) with (its|their|the) (data )?director")) {
      for (Node* node : found[1].str().starts_with("the") ? servers_ : named_in(found[1]))
        start(*node);
    } else if (says("cluster was replaced.*run 'mv \\S+/(\\w+) ")) {
      Node& node = *named_in(found[1]).at(0);
      if (node.runs()) node.kill();
      move_aside(node);
      start(node);
    } else {
      // A step that this operator does not know must at least be harmless.
      EXPECT_FALSE(says("\\b(rm|wipe|empty (its|the))\\b|[^t] delete")) << line;
      return false;
    }
    return true;
  }

  // Follows the last words of servers that have exited, or else the first step of the verdict.
  // Returns true when the cluster is healthy, or the operator must choose between two clusters.
  bool operate() {
    for (Node* node : servers_) {
      if (!node->runs() || !node->process().wait(0ms)) continue;
      EXPECT_EQ(node->wait(), Ended{.exit_code = 11}) << node->output();
      const std::string log = node->output();
      const std::string last = log.substr(log.rfind('\n', log.size() - 2) + 1);
      transcript_ += last;
      must_choose_ = last.contains("the first start of the new cluster") ||
                     last.contains("its old cluster still works");
      if (must_choose_) return true;
      follow(last);
    }
    const std::string health = run({"cluster", "health"}).out;
    EXPECT_FALSE(health.starts_with("ASKING")) << health;
    if (!transcript_.ends_with(health)) transcript_ += health;
    must_choose_ = health.contains("keep all directories") ||
                   health.contains("name only servers of one cluster");
    if (must_choose_ || health.starts_with("HEALTHY"))
      return must_choose_ || health.contains("3 of 3");
    std::istringstream lines(health);
    for (std::string line; std::getline(lines, line) && !follow(line);) {
    }
    std::this_thread::sleep_for(100ms);
    return false;
  }

  // Returns the values that the key has in any directory. Stops the servers.
  std::set<std::string> copies() const {
    stop_all();
    std::set<std::string> values;
    for (const auto& entry : fs::directory_iterator(cluster_.path_of(""))) {
      if (entry.is_directory())
        values.insert(
            run({"export", "--from", entry.path(), "--format", "csv", "--allow-stale"}).out);
    }
    return values;
  }

  Cluster cluster_;
  std::vector<std::unique_ptr<Node>> moved_;
  std::vector<Node*> servers_;
  std::string transcript_;
  bool must_choose_ = false;
};

TEST_P(Disaster, AdviceNeverDestroysBestCopy) {
  ASSERT_NO_FATAL_FAILURE(strike());
  ASSERT_TRUE(eventually([&] { return operate(); })) << transcript_;
  const bool newest_survived = GetParam().find_first_of("KIDM") != std::string::npos;
  const auto restored = std::ranges::count(GetParam(), 'R');
  if (must_choose_) {
    EXPECT_GT(restored + (newest_survived ? 1 : 0), 1) << transcript_;
  } else if (newest_survived || restored > 0) {
    // Who restores a backup has chosen it, unless the old cluster still has a quorum.
    const std::string value = run({"get", "key"}).out;
    EXPECT_TRUE(value == (restored > 0 ? "backed-up\n" : "newest\n")) << value << transcript_;
  }
  EXPECT_EQ(copies().contains("key,value\nkey,newest\n"), newest_survived) << transcript_;
}

INSTANTIATE_TEST_SUITE_P(OfThreeServers, Disaster, testing::ValuesIn(all_disasters()),
                         [](const auto& each) { return each.param; });

}  // namespace
}  // namespace anchor::cluster::disaster_test
