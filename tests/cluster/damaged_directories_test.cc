#include <gtest/gtest.h>

#include <filesystem>
#include <functional>
#include <iostream>
#include <map>
#include <string>
#include <vector>

#include "core/base/random.h"
#include "io/storage/lmdb.h"
#include "tests/cli/run_cli.h"
#include "tests/cluster/harness/file_damage.h"
#include "tests/cluster/harness/load.h"

// One server of three after another is stopped under load, damaged and started again.
namespace anchor::cluster::damaged_directories_test {
namespace {

namespace fs = std::filesystem;

struct Scene {
  std::string directory;
  std::string other;  // the directory of another server
  Random& random;

  std::string path(const std::string& name) const { return directory + "/" + name; }
  void flip_within(const std::string& file, std::uint64_t from, std::uint64_t bytes) const {
    flip_bit(file, 8 * from + random.below(8 * bytes));
  }
  void cut(const std::string& file) const {
    fs::resize_file(file, random.below(fs::file_size(file)));
  }
  void swap(const std::string& name) const {
    fs::copy(other + "/" + name, path(name), fs::copy_options::overwrite_existing);
  }
  std::string snapshot() const { return snapshots_in(directory).at(0); }
};

void flip_record(const Scene& scene) {
  const std::string bytes = contents_of_file(scene.path("raft.db"));
  std::string newest;
  for (auto at = bytes.find("c0-"); at != std::string::npos; at = bytes.find("c0-", at + 1)) {
    const std::string key = bytes.substr(at, bytes.find_first_not_of("0123456789", at + 3) - at);
    if (std::pair(key.size(), key) > std::pair(newest.size(), newest)) newest = key;
  }
  flip_in_text(scene.path("raft.db"), newest.empty() ? "state" : newest);
}

// Many pages are free, so every third one is hit: in its header or its offsets.
void flip_tree_pages(const Scene& scene) {
  const std::string file = scene.path("raft.db");
  for (std::uint64_t page = 2 + scene.random.below(3);
       page < fs::file_size(file) / io::lmdb_page_bytes(); page += 3)
    scene.flip_within(file, page * io::lmdb_page_bytes(), 24);
}

void flip_meta_pages(const Scene& scene, std::initializer_list<std::uint64_t> pages) {
  for (const std::uint64_t page : pages)
    scene.flip_within(scene.path("raft.db"), page * io::lmdb_page_bytes(), 152);
}

void flip_commit(const Scene& scene, std::size_t newest) {
  const std::vector<WrittenCommit> commits = commits_in(scene.path("raft.wal"));
  const WrittenCommit& commit = commits.at(scene.random.below(std::min(newest, commits.size())));
  scene.flip_within(scene.path("raft.wal"), commit.offset, commit.size_bytes);
}

struct Kind {
  std::string name;
  std::function<void(const Scene&)> damage;
  bool loses_hard_state = false;
};

std::vector<Kind> kinds() {
  std::vector<Kind> all{
      {"raft.db: a record", flip_record},
      {"raft.db: tree pages", flip_tree_pages},
      {"raft.db: one meta page", [](const Scene& s) { flip_meta_pages(s, {s.random.below(2)}); }},
      {"raft.db: both meta pages", [](const Scene& s) { flip_meta_pages(s, {0, 1}); }},
      {"raft.wal: a recent commit", [](const Scene& s) { flip_commit(s, 20); }},
      {"raft.wal: the last commit", [](const Scene& s) { flip_commit(s, 1); }},
      {"hardstate: a bit",
       [](const Scene& s) { s.flip_within(s.path("hardstate"), 4096 * s.random.below(3), 16); }},
      {"snapshot: a bit",
       [](const Scene& s) { s.flip_within(s.snapshot(), 0, fs::file_size(s.snapshot())); }},
      {"snapshot: cut short", [](const Scene& s) { s.cut(s.snapshot()); }},
      {"snapshots: all deleted", [](const Scene& s) { fs::remove_all(s.path("snapshots")); }}};
  for (const std::string name : {"raft.db", "raft.wal", "hardstate"}) {
    all.push_back({name + ": cut short", [name](const Scene& s) { s.cut(s.path(name)); }});
    all.push_back({name + ": another server's", [name](const Scene& s) { s.swap(name); }});
    all.push_back({name + ": deleted", [name](const Scene& s) { fs::remove(s.path(name)); }});
  }
  const auto lose_both = [](const Scene& s) {
    fs::remove(s.path("raft.db"));
    s.cut(s.path("hardstate"));
  };
  all.push_back({"raft.db and hardstate", lose_both, true});
  return all;
}

class DamagedDirectories : public testing::Test {
 protected:
  // Returns what the server has done about the damage.
  std::string restart_damaged(Node& victim, const Kind& kind) {
    // A planned stop would remove the write-ahead file.
    if (kind.name.starts_with("raft.wal") || random_.below(4) != 0) victim.kill();
    if (victim.runs()) victim.terminate();
    Node& other = *cluster_.others(victim).front();
    kind.damage({victim.data_directory(), other.data_directory(), random_});
    const std::size_t before = victim.output().size();
    victim.start(options_);
    std::optional<Ended> ended;
    EXPECT_TRUE(
        eventually([&] { return (ended = victim.process().wait(0s)) || victim.is_ready(); }));
    const std::string said = victim.output().substr(before);
    EXPECT_EQ(ended.has_value(), kind.loses_hard_state) << said;
    if (!ended) return said.contains("disk_damaged") ? "repaired" : "harmless";
    EXPECT_EQ(ended, Ended{.exit_code = 10});
    EXPECT_TRUE(said.contains("remove the member from its cluster, empty the data directory"))
        << said;
    replace(victim, other);
    return "refused";
  }

  // Does what a refusal says.
  void replace(Node& victim, const Node& other) {
    victim.kill();
    EXPECT_TRUE(eventually([&] {
      cli::run_cli({"member", "remove", victim.id(), "--yes", "--endpoints", other.http_address()});
      return other.status().value().at("peers").size() == 2;
    }));
    victim.wipe();
    std::vector<std::string> joining = options_;
    joining.insert(joining.end(), {"--peers", other.peer_address()});
    victim.start(joining);
    EXPECT_TRUE(eventually([&] {
      const auto status = victim.status();
      return victim.is_ready() && status && status->at("role") == "Follower";
    }));
  }

  const FastForward fast_;
  Cluster cluster_;
  Random random_{disk_seed()};
  const std::vector<std::string> options_{"--snapshot-bytes", disk_rounds() > 0 ? "1MiB" : "64KiB"};
};

TEST_F(DamagedDirectories, AreRepairedOrRefusedAndLoseNoWrite) {
  ASSERT_TRUE(cluster_.start(options_));
  Load load(cluster_);
  const std::vector<Kind> all = kinds();
  std::map<std::string, std::map<std::string, int>> counts;
  for (std::size_t round = 0; round < std::max(disk_rounds(), all.size()) && !HasFailure();
       ++round) {
    const Kind& kind = all[round % all.size()];
    SCOPED_TRACE("round " + std::to_string(round) + ", " + kind.name);
    Node& victim = cluster_[random_.below(3)];
    ASSERT_TRUE(load.wait_for_acknowledged(100));
    ASSERT_TRUE(eventually([&] { return !snapshots_in(victim.data_directory()).empty(); }));
    ++counts[kind.name][restart_damaged(victim, kind)];
    ASSERT_TRUE(cluster_.wait_until_ready());
  }
  load.stop();
  EXPECT_EQ(load.surprises(), std::vector<std::string>());
  ASSERT_TRUE(cluster_.wait_until_equal());
  expect_what_was_told(cluster_[0], load);
  std::cout << "| damage | repaired | harmless | refused |\n";
  for (auto& [name, of] : counts) {
    std::cout << "| " << name << " | " << of["repaired"] << " | " << of["harmless"] << " | "
              << of["refused"] << " |\n";
  }
  std::cout << load.acknowledged_count() << " acknowledged writes kept\n";
}

}  // namespace
}  // namespace anchor::cluster::damaged_directories_test
