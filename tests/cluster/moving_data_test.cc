// Restore, recover, export and import with real servers.

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <future>
#include <map>

#include "io/storage/file.h"
#include "io/storage/offline_directory.h"
#include "tests/cli/run_cli.h"
#include "tests/cluster/harness/membership_changes.h"

namespace anchor::cluster::moving_data_test {
namespace {

namespace fs = std::filesystem;
using cli::ExitCode;
using Words = std::vector<std::string>;

constexpr std::uint64_t kGap = 1'000'000'000;

std::map<std::string, std::string> files_in(const std::string& directory) {
  std::map<std::string, std::string> files;
  for (const auto& entry : fs::recursive_directory_iterator(directory)) {
    files[entry.path()] = entry.is_directory() ? "" : io::read_file(entry.path())->value().text();
  }
  return files;
}

std::string numbered_keys(int count, const std::string& value) {
  std::string csv = "key,value\n";
  for (int i = 0; i < count; ++i) csv += "k" + std::to_string(100'000 + i) + "," + value + "\n";
  return csv;
}

class MovingData : public Membership {
 protected:
  MovingData() : Membership(5) {}

  static cli::CliResult run(const Node& node, Words words, const std::string& input = "") {
    words.insert(words.end(), {"--endpoints", node.http_address(), "--timeout", "60s"});
    return cli::run_cli(words, input);
  }
  // Runs a command that must succeed, and returns its output.
  static std::string output(const Node& node, const Words& words, const std::string& input = "") {
    const cli::CliResult result = run(node, words, input);
    EXPECT_EQ(result.code, ExitCode::kOk) << result.error;
    return result.out;
  }
  static nlohmann::json json(const Node& node, Words words, const std::string& input = "") {
    words.insert(words.end(), {"-o", "json"});
    return nlohmann::json::parse(output(node, words, input));
  }
  static cli::CliResult restore(const Node& node, const std::string& backup) {
    return run(node,
               {"snapshot", "restore", "-", "--dir", node.data_directory(), "--id", node.id(),
                "--advertise", node.peer_address(), "--http-advertise", node.http_address()},
               backup);
  }
  static std::uint64_t new_id(const Node& node, const std::string& target) {
    return nlohmann::json::parse(node.request(io::HttpMethod::kPost, target)->body).at("id");
  }

  Node& first_ = cluster_[0];
  Node& second_ = cluster_[1];
};

TEST_F(MovingData, RestoreKeepsKeysAndSkipsNumbersThatClientsMayHaveSeen) {
  grow(1);
  const std::uint64_t lease = new_id(first_, "/lease?ttl=1h");
  const std::uint64_t session = new_id(first_, "/session");
  for (const char* target : {"/kv/a", "/kv/a", "/kv/leased?lease=1"})
    ASSERT_EQ(first_.put(target, "1")->status, 200);
  const auto before = nlohmann::json::parse(first_.get("/kv/?prefix=")->body);
  fs::create_directories(second_.data_directory() + "/lost+found");
  ASSERT_EQ(restore(second_, first_.get("/backup")->body).code, ExitCode::kOk);
  second_.start();
  Node& joined = cluster_[2];
  joined.start({"--peers", second_.peer_address()});
  ASSERT_TRUE(has_voters(second_, 2) && becomes_ready(joined));

  const auto after = nlohmann::json::parse(joined.get("/kv/?prefix=")->body);
  EXPECT_EQ(after.at("kvs"), before.at("kvs"));
  EXPECT_EQ(after.at("revision"), before.at("revision").get<std::uint64_t>() + kGap);
  EXPECT_NE(joined.status()->at("cluster_id"), first_.status()->at("cluster_id"));
  EXPECT_EQ(joined.get("/kv/a?revision=3")->status, 410);
  EXPECT_TRUE(joined.get("/watch?key=a&from=9")->body.contains("event: resync"));
  EXPECT_EQ(joined.request(io::HttpMethod::kDelete, "/session/1")->status, 410);
  EXPECT_EQ(new_id(joined, "/lease/1/keepalive"), lease);
  EXPECT_EQ(new_id(joined, "/lease?ttl=1h"), lease + 1 + kGap);
  EXPECT_EQ(new_id(joined, "/session"), session + 1 + kGap);
}

TEST_F(MovingData, RestoreWritesNothingIfFileIsDamagedOrDirectoryIsNotEmpty) {
  grow(1);
  const std::string backup = first_.get("/backup")->body;
  first_.terminate();
  const auto before = files_in(cluster_.path_of(""));
  std::string flipped = backup;
  flipped[flipped.size() / 2] ^= 1;
  for (const std::string& file : {flipped, backup.substr(0, backup.size() - 1), std::string()}) {
    EXPECT_EQ(restore(second_, file).code, ExitCode::kLocalFile);
  }
  EXPECT_TRUE(restore(first_, backup).error.contains("is not empty"));
  EXPECT_TRUE(files_in(cluster_.path_of("")) == before);
}

TEST_F(MovingData, OldMemberFindsSuccessorAtItsPeers) {
  grow(2);
  Node& restored = cluster_[2];
  ASSERT_EQ(restore(restored, first_.get("/backup")->body).code, ExitCode::kOk);
  first_.kill();
  second_.kill();
  restored.start();
  second_.start({"--peers", restored.peer_address()});
  ASSERT_TRUE(
      fast_forward_until([&] { return second_.output().contains("cluster was replaced"); }));
  EXPECT_EQ(second_.get("/kv/?prefix=&consistency=stale")->status, 503);
}

TEST_F(MovingData, FiveServersRecoverFromTwoAndLostOnesDoNoHarm) {
  ASSERT_TRUE(cluster_.start());
  output(first_, {"import", "-"}, numbered_keys(300, "early"));
  ASSERT_TRUE(cluster_.wait_until_equal());
  const std::string behind = second_.data_directory();
  const std::string newest = first_.data_directory();
  EXPECT_TRUE(run(first_, {"recover", behind}).error.contains("in use"));
  second_.kill();
  output(first_, {"put", "late", "1"});
  EXPECT_TRUE(
      run(second_, {"recover", "--keep", behind, "--yes"}).error.contains("knows the leader"));
  const std::string keys = output(first_, {"export"});
  for (Node* node : cluster_.others(second_)) node->kill();

  const auto untouched = files_in(newest);
  const auto report = json(first_, {"recover", behind, newest});
  EXPECT_EQ(report.at("recommended"), newest);
  EXPECT_TRUE(report.at("directories")[0].at("loses").get<std::string>().contains(newest));
  EXPECT_EQ(run(first_, {"recover", "--keep", newest}).code, ExitCode::kUsage);
  output(first_, {"recover", behind, newest, "--keep", newest + "/", "--yes"});
  EXPECT_TRUE(files_in(newest) == untouched);
  first_.wipe();
  fs::rename(behind, behind + ".old");
  fs::rename(newest + ".recovered", newest);
  grow(2);
  EXPECT_EQ(output(second_, {"export"}), keys);
  EXPECT_TRUE(run(first_, {"recover", "--keep", behind + ".old", "--yes"})
                  .error.contains("already runs a cluster"));
  EXPECT_EQ(run(first_, {"recover", behind + ".old", cluster_.path_of("")}).code,
            ExitCode::kLocalFile);

  // The three lost servers are a majority of the old cluster. Only a server that has joined the new
  // cluster can tell them.
  first_.kill();
  const auto elections = [](const Node& node) {
    return count_of(node.output(), "starts an election");
  };
  std::map<Node*, std::size_t> lost;
  for (int i = 2; i < 5; ++i) lost[&cluster_[i]] = elections(cluster_[i]);
  for (const auto& [node, before] : lost) node->start(cluster_.founding_options());
  for (const auto& [node, before] : lost) {
    EXPECT_EQ(node->wait(), Ended{.exit_code = 11}) << node->output();
    EXPECT_EQ(elections(*node), before);
  }
  first_.start();
  EXPECT_EQ(output(second_, {"export"}), keys);
}

TEST_F(MovingData, RecoverKeepsEntriesThatWereNotCommitted) {
  const FastForward fast;
  grow(2);
  second_.kill();
  ASSERT_EQ(first_.put("/kv/undecided", "1")->status, 504);
  first_.kill();
  const std::string directory = first_.data_directory();
  EXPECT_TRUE(
      output(first_, {"recover", "--keep", directory, "--yes"}).contains("\"not applied\""));
  EXPECT_TRUE(output(first_, {"export", "--from", directory + ".recovered"}).contains("undecided"));
}

TEST_F(MovingData, RecoverUsesLogUpToDamagedEntry) {
  grow(1);
  for (const std::string key : {"before", "damaged-entry", "later"})
    ASSERT_EQ(first_.put("/kv/" + key, "1")->status, 200);
  first_.terminate();
  std::string database(io::read_file(first_.database_path())->value().text());
  while (database.contains("damaged-entry")) database[database.find("damaged-entry")] = '?';
  std::ofstream(first_.database_path()) << database;
  const std::string directory = first_.data_directory();
  EXPECT_EQ(run(first_, {"export", "--from", directory}).code, ExitCode::kLocalFile);
  EXPECT_TRUE(output(first_, {"recover", directory}).contains("entries 6 to 7 of " + directory));
  EXPECT_TRUE(output(first_, {"recover", "--keep", directory, "--yes", "--allow-partial"})
                  .contains("of the log is damaged"));
  EXPECT_EQ(output(first_, {"export", "--from", directory + ".recovered", "--format", "csv"}),
            "key,value\nbefore,1\n");
}

TEST_F(MovingData, ExportLeavesDirectoryUnchangedAfterFailedCommit) {
  first_.start(kAtLowestLevel);
  ASSERT_TRUE(becomes_ready(first_));
  ASSERT_EQ(first_.put("/kv/before", "1")->status, 200);
  // A new level is committed to raft.db directly.
  first_.disk().fail_next_commit({"raft.db"});
  static_cast<void>(first_.put("/settings", R"({"feature_level": 7})"));
  ASSERT_EQ(first_.wait(), Ended{.exit_code = 10});
  std::ofstream(first_.data_directory() + "/snapshots/received.part") << "unfinished";
  const auto before = files_in(first_.data_directory());
  EXPECT_TRUE(output(first_, {"export", "--from", first_.data_directory()}).contains("before"));
  EXPECT_EQ(
      run(first_, {"export", "--from", first_.data_directory(), "-o", first_.database_path()}).code,
      ExitCode::kUsage);
  EXPECT_TRUE(files_in(first_.data_directory()) == before);
}

TEST_F(MovingData, ImportWritesOnlyKeysThatDiffer) {
  grow(1);
  const std::string file = numbered_keys(3000, "v");
  EXPECT_EQ(run(first_, {"import", "-"}, file + "\"damaged").code, ExitCode::kLocalFile);
  EXPECT_EQ(output(first_, {"import", "-"}, file), "3,000 created, 0 changed, 0 unchanged\n");
  output(first_, {"import", "-", "--prefix", "k100005/"}, file);
  output(first_, {"put", "k100007", "newer"});
  output(first_, {"del", "k102999"});
  EXPECT_EQ(output(first_, {"import", "-", "--dry-run"}, file),
            "change k100007\ncreate k102999\n1 created, 1 changed, 2,998 unchanged (dry run: "
            "nothing was written)\n");
  EXPECT_EQ(output(first_, {"import", "-", "--if-absent"}, file),
            "1 created, 0 changed, 2,999 unchanged\n");
  EXPECT_EQ(output(first_, {"import", "-"}, file), "0 created, 1 changed, 2,999 unchanged\n");
  const auto revision = first_.status()->at("revision");
  output(first_, {"import", "-"}, file);
  EXPECT_EQ(first_.status()->at("revision"), revision);
}

TEST_F(MovingData, ConcurrentImportsIfAbsentCreateEachKeyOnce) {
  grow(1);
  const auto created = [&](const std::string& value) -> int {
    return json(first_, {"import", "-", "--if-absent"}, numbered_keys(20'000, value)).at("created");
  };
  auto other = std::async(std::launch::async, created, "b");
  const int own = created("a");
  EXPECT_EQ(own + other.get(), 20'000);
  EXPECT_EQ(count_of(output(first_, {"export", "--format", "csv"}), ",a\n"), std::size_t(own));
}

TEST_F(MovingData, ImportWritesEachKeyOnceIfLeaderIsKilled) {
  grow(3);
  Node& killed = leader();
  const Node& asked = &killed == &first_ ? second_ : first_;
  auto import = std::async(std::launch::async, [&] {
    return output(asked, {"import", "-"}, numbered_keys(100'000, "v"));
  });
  ASSERT_TRUE(eventually([&] { return killed.status()->at("revision") > 20; }));
  killed.kill();
  EXPECT_EQ(import.get(), "100,000 created, 0 changed, 0 unchanged\n");
  EXPECT_EQ(count_of(output(asked, {"ls", "-o", "json"}), "\"version\":1,"), 100'000U);
}

TEST_F(MovingData, ExportAndImportKeepLeasesAndLargestKeysAndValues) {
  grow(1);
  second_.start();
  new_id(first_, "/lease?ttl=1h");
  for (const char* target : {"/kv/a?lease=1", "/kv/a/b?lease=1"})
    ASSERT_EQ(first_.put(target, "")->status, 200);
  for (const char byte : {'\1', '\2', '\xff'})
    output(first_, {"put", std::string(4096, byte), "-"}, std::string(1 << 20, byte));
  const std::string keys = output(first_, {"export"});
  EXPECT_TRUE(output(first_, {"export", "--from", "-"}, first_.get("/backup")->body) == keys);
  ASSERT_TRUE(becomes_ready(second_));
  output(second_, {"import", "-"}, keys);
  EXPECT_TRUE(output(second_, {"export"}) == keys);
  EXPECT_EQ(json(second_, {"import", "-"}, keys).at("unchanged"), 5);

  const std::string path = cluster_.path_of("exported");
  EXPECT_EQ(run(first_, {"export", "--format", "csv", "-o", path}).code, ExitCode::kFailed);
  EXPECT_FALSE(fs::exists(path));
  output(first_, {"export", "--format", "dir", "-o", path});
  // Files have no leases.
  EXPECT_EQ(output(second_, {"import", path}), "0 created, 2 changed, 3 unchanged\n");
}

TEST_F(MovingData, ExportAndImportKeepWhatOnlyClientsOfEtcdWrite) {
  const kv::LeaseId lease(UINT64_MAX);
  const std::string id = std::to_string(lease.value());
  const std::string large(kv::kLargeValueBytes, '\1');
  kv::Store store;
  store.apply(kv::ChangeSettings{{{"feature_level", kv::kLowestLevel}}});
  store.apply(kv::GrantLease{std::chrono::hours(1), lease});
  const raft::Member member{.id = raft::ServerId(first_.id()),
                            .incarnation = {},
                            .address = first_.peer_address(),
                            .http_address = first_.http_address()};
  ASSERT_TRUE(io::write_data_directory(first_.data_directory(), raft::ClusterId(1), member, store));
  first_.start();
  second_.start();
  ASSERT_TRUE(becomes_ready(first_) && becomes_ready(second_));
  for (const char* key : {"a", "c"}) output(first_, {"put", key, "small", "--lease", id});
  output(first_, {"put", "b", "-", "--large", "--lease", id}, large);
  output(first_, {"lease", "keepalive", id});

  const std::string keys = output(first_, {"export"});
  EXPECT_TRUE(keys.contains("\"lease\":" + id + ",\"ttl_ms\":3600000"));
  EXPECT_EQ(json(second_, {"import", "-", "--if-absent"}, keys).at("created"), 3);
  EXPECT_EQ(json(second_, {"import", "-"}, keys).at("unchanged"), 3);
  EXPECT_TRUE(second_.get("/kv/b")->body == large);
  EXPECT_EQ(json(second_, {"lease", "revoke", "1"}).at("deleted"), 3);
  EXPECT_EQ(json(first_, {"lease", "revoke", id}).at("deleted"), 3);

  Node& third = cluster_[2];
  Words into{"import",
             "-",
             "--into",
             third.data_directory(),
             "--id",
             third.id(),
             "--advertise",
             third.peer_address(),
             "--http-advertise",
             third.http_address()};
  Words older = into;
  older.insert(older.end(), {"--feature-level", "3"});
  EXPECT_EQ(run(third, older, keys).code, ExitCode::kUsage);
  EXPECT_TRUE(run(third, into, keys).error.contains("anyone who reaches it can read"));
  third.start();
  ASSERT_TRUE(becomes_ready(third));
  EXPECT_EQ(json(third, {"settings"}).at("feature_level"), 8);
  EXPECT_TRUE(third.get("/kv/b")->body == large);
}

TEST_F(MovingData, ImportReplacesLeaseWithAnotherTtl) {
  grow(1);
  const auto changed = [&](const std::string& ttl_ms) {
    return json(first_, {"import", "-"},
                R"({"key":"a","value":"","lease":9,"ttl_ms":)" + ttl_ms + "}")
        .at("changed");
  };
  EXPECT_EQ(changed("600000"), 0);
  EXPECT_EQ(changed("600000"), 0);
  EXPECT_EQ(changed("900000"), 1);
}

}  // namespace
}  // namespace anchor::cluster::moving_data_test
