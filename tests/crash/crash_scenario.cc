#include "tests/crash/crash_scenario.h"

#include <sys/stat.h>

#include <algorithm>
#include <array>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <functional>
#include <iomanip>
#include <nlohmann/json.hpp>
#include <span>

#include "core/base/assert.h"
#include "tests/cluster/harness/saved_state.h"
#include "tests/cluster/harness/test_cluster.h"
#include "tests/crash/crash_clients.h"
#include "tests/crash/recording.h"
#include "tests/paths.h"

namespace anchor::crash {
namespace {

using cluster::eventually;
using cluster::Node;

// Begins a server's recording with operations that create its present files, durably.
void record_present_files(const std::filesystem::path& directory) {
  std::ofstream recording(directory.string() + std::string(kRecordingSuffix), std::ios::binary);
  const auto record = [&](Operation operation, const std::filesystem::path& file,
                          std::string_view data = {}) {
    struct stat status{};
    ANCHOR_ASSERT(::stat(file.c_str(), &status) == 0);
    std::string path = file.lexically_relative(directory.parent_path());
    if (path == ".") path.clear();
    const RecordHeader header{.operation = operation,
                              .inode = status.st_ino,
                              .path_bytes = static_cast<std::uint32_t>(path.size()),
                              .data_bytes = static_cast<std::uint32_t>(data.size())};
    recording << as_text(std::as_bytes(std::span(&header, 1))) << path << data;
  };
  std::vector<std::filesystem::path> files{directory};
  for (const auto& entry : std::filesystem::recursive_directory_iterator(directory))
    files.push_back(entry.path());
  for (const std::filesystem::path& file : files) {
    if (is_directory(file)) {
      record(Operation::kMakeDirectory, file);
    } else {
      record(Operation::kCreate, file);
      record(Operation::kSyncedWrite, file, file_text(file));
      record(Operation::kSyncEnd, file);
    }
    record(Operation::kSyncDirectory, file.parent_path());
    record(Operation::kSyncEnd, file.parent_path());
  }
}

// Each function that returns a bool returns false if the servers do not get there in time.
class Scenario {
 public:
  explicit Scenario(std::size_t server_count) : cluster_(server_count) {
    for (const auto& node : cluster_.nodes()) {
      node->preload("crash_recorder",
                    std::string(kDirectoryVariable) + "=" + node->data_directory());
    }
  }

  Result<void> run_cluster() {
    options_ = cluster_.founding_options();
    options_.insert(options_.end(), {"--feature-level", "6", "--snapshot-bytes", "256KiB"});
    return play(
        {{"bootstrap", [&] { return bootstrap(); }},
         {"first dictionary", [&] { return add_objects() && compress_with(1); }},
         {"snapshots at level 6", [&] { return load(240); }},
         {"elections at level 6", [&] { return elect(); }},
         {"interrupted install", [&] { return install("O_DSYNC raft.wal", true); }},
         // A snapshot that is due just then may replace the whole log first, so there are two
         // tries.
         {"truncation", [&] { return truncate(); }},
         {"truncation", [&] { return truncate(); }},
         {"next dictionary", [&] { return replace_dictionary(); }},
         {"purge", [&] { return succeeds(io::HttpMethod::kPost, "/purge", "") && load(10); }},
         {"stamping the sectors", [&] { return raise_level(8); }},
         {"snapshots at level 8", [&] { return load(240); }},
         {"elections at level 8", [&] { return elect(); }},
         {"restarts", [&] { return restart(); }},
         {"install at level 8",
          [&] { return enlarge_state() && install("O_DSYNC raft.wal", false); }},
         {"planned stop", [&] { return stop(); }}});
  }

  // Requires: there is one server.
  Result<void> run_upgrade(int format) {
    return play({{"conversion", [&] { return unpack_sample(format) && convert(); }},
                 {"raise to level 6", [&] { return rejoin(cluster_[0]) && write_keys("raised-"); }},
                 {"first snapshot", [&] { return save_snapshot() && write_keys("saved-"); }},
                 {"planned stop", [&] { return stop(); }}});
  }

  // Ends the servers that still run, and moves all files to a new directory.
  void move_files(const std::string& directory) {
    clients_.stop();
    notes_.close();
    for (const auto& node : cluster_.nodes()) node->kill();
    std::filesystem::rename(cluster_.path_of(""), directory);
  }

 private:
  Result<void> play(const std::vector<std::pair<std::string, std::function<bool()>>>& phases) {
    for (const auto& [name, run] : phases) {
      notes_ << "phase " << recording_time() << " " << name << "\n";
      if (!run()) return failure("the scenario is stuck in the phase '" + name + "'");
    }
    for (const std::string& line : clients_.acknowledged()) notes_ << line << "\n";
    return {};
  }

  // Gives the server the directory of a release, and notes the keys that it must keep.
  bool unpack_sample(int format) {
    const std::string archive =
        source_path("tests/data_formats/" + std::to_string(format) + ".tar.gz");
    const std::string unpack = "tar --extract --gzip --no-same-owner --file '" + archive +
                               "' --directory '" + cluster_.path_of("") + "'";
    if (std::system(unpack.c_str()) != 0) return false;
    Node& node = cluster_[0];
    std::filesystem::rename(cluster_.path_of("data"), node.data_directory());
    record_present_files(node.data_directory());
    const auto sample = nlohmann::json::parse(file_text(cluster_.path_of("sample.json")));
    node.access().authorization = sample.at("written").value("root", "");
    for (const nlohmann::json& item : sample.at("found").at("now").at("kvs")) {
      if (item.contains("encoding") || item.contains("key_encoding")) continue;
      notes_ << "had " << std::quoted(item.at("key").get<std::string>()) << " "
             << std::quoted(item.at("value").get<std::string>()) << "\n";
    }
    return true;
  }

  // Kills the server at each step of its first start.
  bool convert() const {
    return std::ranges::all_of(
        std::array{"write raft.db", "O_DSYNC raft.db", "write hardstate", "create raft.wal"},
        [&](const char* operation) { return start_until(cluster_[0], operation); });
  }

  bool write_keys(const std::string& prefix) {
    cluster::HttpClient server = cluster_[0].client();
    for (int i = 0; i < 3; ++i) {
      if (!eventually([&] { return clients_.write(server, prefix + std::to_string(i), 100); }))
        return false;
    }
    return true;
  }

  bool save_snapshot() const {
    return eventually([&] { return takes_snapshot(cluster_[0]); });
  }

  // Kills two servers between a change and its sync, so that the next process must make it durable.
  // The first server depends on the syncs of its only process.
  bool bootstrap() {
    Node& founder = cluster_[1];
    Node& last = cluster_[2];
    request_kill(founder, "rename founding.tmp");
    founder.start(options_);
    cluster_[0].start(options_);
    if (!start_until(last, "mkdir " + last.id())) return false;
    request_kill(last, "rename raft.db.new");
    last.start(options_);
    if (!was_killed(founder)) return false;
    founder.start(options_);
    if (!was_killed(last) || !rejoin(last)) return false;
    clients_.start();
    return true;
  }

  // Makes snapshots so large that they are written and sent in several blocks.
  bool enlarge_state() {
    cluster::HttpClient server = cluster_[0].client();
    return eventually([&] { return clients_.write(server, "random-large", 540 << 10); });
  }

  // Writes enough data for a first dictionary.
  bool add_objects() {
    cluster::HttpClient server = cluster_[0].client();
    for (int i = 0; i < 16; ++i) {
      const std::string key = "object-" + std::to_string(i);
      if (!eventually([&] { return clients_.write(server, key, 64 << 10); })) return false;
    }
    return true;
  }

  // Waits until stored values were compressed again, with this dictionary or a later one.
  bool compress_with(std::uint64_t number) const {
    return cluster::compression_becomes(cluster_.leader(), [&](const kv::Compression& state) {
      return state.current() && state.current()->number() >= number &&
             state.held().back().items >= 16;
    });
  }

  // A follower is killed while the leader expands the values, and returns while it trains again.
  bool replace_dictionary() {
    Node& follower = cluster_.follower();
    return succeeds(io::HttpMethod::kPut, "/settings", R"({"compression": 0})") &&
           kill_after(follower, "O_DSYNC raft.wal") &&
           succeeds(io::HttpMethod::kPut, "/settings", R"({"compression": 1})") &&
           rejoin(follower) && compress_with(2);
  }

  bool load(std::size_t write_count) {
    const std::size_t wanted = clients_.acknowledged().size() + write_count;
    return eventually([&] { return clients_.acknowledged().size() >= wanted; });
  }

  bool transfer_leadership() const { return succeeds(io::HttpMethod::kPost, "/transfer", ""); }
  bool elect() { return transfer_leadership() && load(5) && transfer_leadership() && load(5); }

  // Kills a follower after `commit`, and keeps it down until the others have cut what it lacks.
  bool install(const std::string& commit, bool interrupted) {
    Node& lagging = cluster_.follower();
    if (!kill_after(lagging, commit)) return false;
    // A leader keeps the log for a follower if it saves a snapshot soon after it has heard from
    // that follower, or soon after its election. So a new leader stays idle for an election
    // timeout, and has no snapshot under way.
    clients_.stop();
    for (const Node* node : cluster_.others(lagging)) {
      if (!eventually([&] { return takes_snapshot(*node); })) return false;
    }
    if (!transfer_leadership()) return false;
    cluster::test_clock::pass(400ms);
    clients_.start();
    if (!load(55)) return false;
    if (interrupted && !start_until(lagging, "rename received.part")) return false;
    return rejoin(lagging) && load(10);
  }

  bool raise_level(int level) {
    Node& follower = cluster_.follower();
    request_kill(follower, "create raft.wal");
    return succeeds(io::HttpMethod::kPut, "/settings",
                    R"({"feature_level": )" + std::to_string(level) + "}") &&
           was_killed(follower) && rejoin(follower) && load(10);
  }

  // The leader appends entries that no follower gets, and is paused while they elect another.
  bool truncate() {
    Node& leader = cluster_.leader();
    const std::vector<Node*> followers = cluster_.others(leader);
    for (Node* follower : followers) {
      if (!kill_after(*follower, "O_DSYNC raft.wal")) return false;
    }
    cluster::HttpClient server = leader.client();
    server.set_patience(100ms);
    clients_.write(server, "unreplicated", 100);
    leader.pause();
    for (Node* follower : followers) follower->start(options_);
    if (!cluster_.wait_until_ready() || !load(3)) return false;
    leader.resume();
    return cluster_.wait_until_ready() && load(10);
  }

  // Kills a follower in a commit, and then at each step of its recovery.
  bool restart() {
    Node& follower = cluster_.follower();
    if (!kill_after(follower, "O_DSYNC raft.wal")) return false;
    clients_.stop();
    for (const char* operation : {"write raft.db", "O_DSYNC raft.db", "write hardstate",
                                  "write hardstate", "remove raft.wal", "O_DSYNC raft.wal"}) {
      if (!start_until(follower, operation)) return false;
    }
    clients_.start();
    return rejoin(follower) && load(10);
  }

  bool stop() {
    clients_.stop();
    for (const auto& node : cluster_.nodes()) node->process().signal(SIGTERM);
    return std::ranges::all_of(cluster_.nodes(), [](const auto& node) {
      return node->wait() == cluster::Ended{.exit_code = 0};
    });
  }

  bool succeeds(io::HttpMethod method, std::string_view target, const std::string& body) const {
    return eventually([&] {
      const auto answer = cluster_.leader().request(method, target, {.body = body});
      return answer && answer->status == 200;
    });
  }

  // Returns false while another snapshot is under way.
  static bool takes_snapshot(const Node& node) {
    const auto answer = node.request(io::HttpMethod::kPost, "/snapshot", {});
    return answer && answer->status == 200;
  }

  bool rejoin(Node& node) const {
    node.start(options_);
    return cluster_.wait_until_ready();
  }

  // `operation` is a request as kKillSuffix describes it.
  static void request_kill(const Node& node, const std::string& operation) {
    std::ofstream(node.data_directory() + std::string(kKillSuffix)) << operation;
  }
  static bool was_killed(Node& node) { return node.wait() == cluster::Ended{.signal = SIGKILL}; }
  static bool kill_after(Node& node, const std::string& operation) {
    request_kill(node, operation);
    return was_killed(node);
  }
  bool start_until(Node& node, const std::string& operation) const {
    request_kill(node, operation);
    node.start(options_);
    return was_killed(node);
  }

  cluster::Cluster cluster_;
  std::ofstream notes_{cluster_.path_of(std::string(kNotesFile))};
  std::vector<std::string> options_;
  Clients clients_{cluster_};
};

}  // namespace

Result<void> record_scenario(const std::string& directory, std::optional<int> sample_format) {
  Scenario scenario(sample_format ? 1 : kServers.size());
  Result<void> played =
      sample_format ? scenario.run_upgrade(*sample_format) : scenario.run_cluster();
  scenario.move_files(directory);
  return played;
}

}  // namespace anchor::crash
