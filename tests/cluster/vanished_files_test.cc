#include <fcntl.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "core/storage/snapshot_codec.h"
#include "io/storage/file.h"
#include "tests/cli/run_cli.h"
#include "tests/cluster/harness/file_damage.h"
#include "tests/cluster/harness/test_cluster.h"
#include "tests/cluster/harness/test_users.h"

namespace anchor::cluster::vanished_files_test {
namespace {

namespace fs = std::filesystem;

// A single server whose log is cut, so that its memory is the only other copy of a file.
class VanishedFiles : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.start({"--snapshot-bytes", "100KiB"}));
    expect_ok(node_.client(), "PUT /kv/old", old_value_);
    ASSERT_TRUE(node_.logs("the log begins after")) << node_.output();
    expect_ok(node_.client(), "PUT /kv/new", "first");
  }
  // The server is paused, so that it writes nothing between two parts of the change.
  void change_files(const auto& change) {
    read_ = node_.output().size();
    node_.pause();
    change();
    node_.resume();
  }
  void put_file_in_place_of(const std::string& path) {
    change_files([&] {
      fs::remove_all(path);
      std::ofstream(path).put('x');
    });
    ASSERT_TRUE(node_.logs("cannot write the vanished files", read_)) << node_.output();
  }
  void expect_after_restart(const std::string& new_value) {
    if (node_.runs()) node_.kill();
    ASSERT_TRUE(cluster_.start()) << node_.output();
    EXPECT_TRUE(node_.get("/kv/old").value().body == old_value_);
    EXPECT_EQ(node_.get("/kv/new").value().body, new_value);
    EXPECT_FALSE(node_.output().contains("disk_damaged")) << node_.output();
  }
  void expect_write_to_survive(const std::string& value) {
    ASSERT_TRUE(eventually([&] { return node_.put("/kv/new", value).value().status == 200; }))
        << node_.output();
    expect_after_restart(value);
  }
  void expect_backup() {
    storage::SnapshotReader reader;
    ASSERT_TRUE(reader.take(as_bytes(node_.get("/backup").value().body)));
    EXPECT_EQ(reader.finish().value().store.tree().size(), 2U);
  }

  const FastForward fast_;
  Cluster cluster_{1};
  Node& node_ = cluster_[0];
  const std::string directory_ = node_.data_directory();
  const std::string old_value_ = std::string(300'000, 'o');
  std::size_t read_ = 0;
};

TEST_F(VanishedFiles, AcknowledgedWriteSurvivesEachDeletionAndMove) {
  int moves = 0;
  for (const std::string name :
       {"/raft.wal", "/raft.db", "/hardstate", "/snapshots", "/LOCK", ""}) {
    SCOPED_TRACE(name);
    change_files([&] { fs::remove_all(directory_ + name); });
    ASSERT_NO_FATAL_FAILURE(expect_write_to_survive("deleted " + name));
    fs::rename(directory_ + name, cluster_.path_of("moved" + std::to_string(++moves)));
    ASSERT_NO_FATAL_FAILURE(expect_write_to_survive("moved " + name));
  }
}

TEST_F(VanishedFiles, MovedDirectoryIsRefusedButCanBeRead) {
  Node moved("n1", cluster_.path_of("moved"));
  change_files([&] { fs::rename(directory_, moved.data_directory()); });
  ASSERT_TRUE(eventually([&] { return node_.put("/kv/new", "second").value().status == 200; }));
  node_.kill();
  moved.start();
  EXPECT_EQ(moved.wait(), Ended{.exit_code = 11});
  EXPECT_TRUE(moved.output().contains("went on in " + directory_)) << moved.output();
  const cli::CliResult recovered = cli::run_cli({"recover", moved.data_directory()});
  EXPECT_EQ(recovered.code, cli::ExitCode::kOk) << recovered.error;
  EXPECT_TRUE(recovered.out.contains("lacks the later writes")) << recovered.out;
  fs::remove(moved.data_directory() + "/outdated");
  moved.start();
  ASSERT_TRUE(eventually([&] { return moved.is_ready(); })) << moved.output();
  EXPECT_TRUE(moved.get("/kv/old").value().body == old_value_);
}

TEST_F(VanishedFiles, FilesThatMoveTogetherAreMarked) {
  const fs::path other = cluster_.path_of("other");
  fs::create_directory(other);
  change_files([&] {
    for (const char* name : {"raft.db", "raft.wal", "hardstate", "snapshots"})
      fs::rename(fs::path(directory_) / name, other / name);
  });
  expect_write_to_survive("second");
  EXPECT_EQ(contents_of_file(other / "outdated"), directory_ + "\n");
}

TEST_F(VanishedFiles, MarkThatIsMovedBackWithTheOldFilesIsRemoved) {
  const fs::path moved = cluster_.path_of("moved");
  change_files([&] { fs::rename(directory_, moved); });
  ASSERT_TRUE(eventually([&] { return node_.put("/kv/new", "second").value().status == 200; }));
  change_files([&] {
    for (const char* name : {"raft.db", "raft.wal", "hardstate", "outdated"})
      fs::rename(moved / name, fs::path(directory_) / name);
  });
  expect_write_to_survive("third");
}

TEST_F(VanishedFiles, StartKeepsSnapshotsThatAreAllThatIsLeft) {
  node_.kill();
  for (const char* name : {"raft.db", "raft.wal", "hardstate"})
    fs::remove(fs::path(directory_) / name);
  node_.start();
  EXPECT_EQ(node_.wait(), Ended{.exit_code = 10});
  EXPECT_TRUE(node_.output().contains("snapshot restore")) << node_.output();
  EXPECT_FALSE(fs::is_empty(directory_ + "/snapshots"));
}

TEST_F(VanishedFiles, MovedDirectoryIsNotMarkedWhileItIsTheOnlyCompleteOne) {
  node_.process().limit_file_size(old_value_.size() - 1);
  change_files([&] { fs::rename(directory_, directory_ + ".moved"); });
  ASSERT_TRUE(node_.logs("File too large", read_)) << node_.output();
  EXPECT_FALSE(fs::exists(directory_ + ".moved/outdated"));
}

TEST_F(VanishedFiles, MarkThatCannotBeWrittenOnlyWarns) {
  fs::create_directory(directory_ + "/outdated");
  change_files([&] { fs::rename(directory_, directory_ + ".moved"); });
  EXPECT_TRUE(node_.logs("cannot be marked")) << node_.output();
  expect_write_to_survive("second");
}

TEST_F(VanishedFiles, IdleServerWritesItsDirectoryAgain) {
  change_files([&] { fs::remove_all(directory_); });
  ASSERT_TRUE(node_.logs("are written again")) << node_.output();
  EXPECT_TRUE(eventually([&] { return fs::exists(directory_ + "/reserve"); }));
  expect_after_restart("first");
}

TEST_F(VanishedFiles, StoppingServerWritesItsDirectoryAgain) {
  change_files([&] { fs::remove_all(directory_); });
  EXPECT_EQ(node_.terminate(), Ended{.exit_code = 0}) << node_.output();
  expect_after_restart("first");
}

TEST_F(VanishedFiles, ServerThatCannotWriteGivesBackupAndAcknowledgesNothing) {
  for (const std::string& path : {directory_ + "/snapshots", directory_}) {
    put_file_in_place_of(path);
    EXPECT_NE(node_.put("/kv/new", "not durable").value().status, 200);
    EXPECT_TRUE(node_.get("/readyz").value().body.contains("has vanished"));
    expect_backup();
    fs::remove(path);
    expect_write_to_survive(path);
  }
}

TEST_F(VanishedFiles, SnapshotThatCannotBeSavedIsReportedWithItsCause) {
  node_.process().limit_file_size(old_value_.size() - 1);
  change_files([&] { fs::remove_all(directory_ + "/snapshots"); });
  ASSERT_TRUE(node_.logs("cannot write the vanished files", read_)) << node_.output();
  EXPECT_TRUE(node_.get("/readyz").value().body.contains("File too large")) << node_.output();
  expect_backup();
}

TEST_F(VanishedFiles, StopWithoutFilesSaysThatWritesMayBeLost) {
  put_file_in_place_of(directory_);
  EXPECT_EQ(node_.terminate(), Ended{.exit_code = 10});
  EXPECT_TRUE(node_.output().contains("may be lost")) << node_.output();
}

TEST_F(VanishedFiles, DeletedLockAdmitsNoSecondServer) {
  Node second("n1", directory_);
  change_files([&] {
    fs::remove(directory_ + "/LOCK");
    second.start();
    EXPECT_EQ(second.wait(), Ended{.exit_code = 1});
  });
  EXPECT_TRUE(eventually([&] { return fs::exists(directory_ + "/LOCK"); }));
}

TEST_F(VanishedFiles, DirectoryOfAnotherServerStaysUntouched) {
  Node other("other", cluster_.path_of("other"));
  other.start();
  ASSERT_TRUE(eventually([&] { return other.is_ready(); }));
  other.terminate();
  const std::string database = contents_of_file(other.database_path());
  change_files([&] {
    fs::remove_all(directory_);
    fs::rename(other.data_directory(), directory_);
  });
  ASSERT_TRUE(node_.logs("is now another directory")) << node_.output();
  expect_backup();
  EXPECT_TRUE(contents_of_file(node_.database_path()) == database);
  EXPECT_TRUE(snapshots_in(directory_).empty());
  fs::rename(directory_, other.data_directory());
  expect_write_to_survive("back");
}

TEST_F(VanishedFiles, FileInPlaceOfDatabaseIsKept) {
  change_files([&] {
    fs::remove(node_.database_path());
    std::ofstream(node_.database_path()) << "other";
  });
  expect_write_to_survive("second");
  EXPECT_EQ(contents_of_file(node_.database_path() + ".foreign-1"), "other");
}

TEST_F(VanishedFiles, PathThatCannotBeFollowedCountsAsVanished) {
  change_files([&] {
    fs::remove_all(directory_);
    fs::create_symlink(directory_, directory_);
  });
  // Work on snapshots may meet the link first.
  EXPECT_EQ(io::File::open(directory_, O_RDONLY).error().kind, Error::Kind::kMissing);
  ASSERT_TRUE(node_.logs("cannot write the vanished files", read_)) << node_.output();
  fs::remove(directory_);
  expect_write_to_survive("second");
}

// A link stands in for a change of the mounts, which needs privileges.
TEST_F(VanishedFiles, NothingIsWrittenToAnotherVolume) {
  const std::string volume = directory_.starts_with("/dev/shm") ? "/var/tmp" : "/dev/shm";
  std::string elsewhere = volume + "/anchor-test-XXXXXX";
  if (::mkdtemp(elsewhere.data()) == nullptr) GTEST_SKIP() << "needs a second volume";
  change_files([&] {
    fs::rename(directory_, directory_ + ".away");
    fs::create_directory_symlink(elsewhere, directory_);
  });
  EXPECT_TRUE(node_.logs("restore the mounts")) << node_.output();
  EXPECT_EQ(fs::remove_all(elsewhere), 1U);
  change_files([&] {
    fs::remove(directory_);
    fs::rename(directory_ + ".away", directory_);
  });
  expect_write_to_survive("back");
}

TEST_F(VanishedFiles, RecoverRefusesDirectoryWithoutAnyEntry) {
  node_.terminate();
  fs::remove_all(directory_ + "/snapshots");
  const cli::CliResult result = cli::run_cli({"recover", directory_});
  EXPECT_TRUE(result.error.contains("no directory is usable")) << result.out;
}

}  // namespace
}  // namespace anchor::cluster::vanished_files_test
