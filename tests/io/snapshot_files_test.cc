#include "io/storage/disk_snapshot_files.h"

#include <gtest/gtest.h>

#include <array>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "core/base/random.h"
#include "core/storage/snapshot_directory.h"
#include "core/storage/snapshot_receive.h"
#include "tests/core/storage/snapshots.h"
#include "tests/io/temporary_directory.h"

namespace anchor::io::snapshot_files_test {
namespace {

using Names = std::vector<std::string>;

class SnapshotFilesTest : public testing::Test {
 protected:
  SnapshotFiles open() {
    auto files = SnapshotFiles::open(temporary_.path());
    EXPECT_TRUE(files) << files.error().message;
    return *std::move(files);
  }
  std::string path_of(const std::string& name) const {
    return temporary_.path_of("snapshots/" + name);
  }

  TemporaryDirectory temporary_;
};

TEST_F(SnapshotFilesTest, CreatesItsDirectoryOrUsesExistingOne) {
  EXPECT_EQ(open().list(), Names{});
  EXPECT_TRUE(std::filesystem::is_directory(temporary_.path_of("snapshots")));
  EXPECT_EQ(open().list(), Names{});
}

TEST_F(SnapshotFilesTest, ErrorNamesDirectoryThatCannotBeCreated) {
  const auto refused = SnapshotFiles::open(temporary_.path_of("missing"));
  ASSERT_FALSE(refused);
  EXPECT_NE(refused.error().message.find(temporary_.path_of("missing/snapshots")),
            std::string::npos);
}

TEST_F(SnapshotFilesTest, ReadsAppendedData) {
  SnapshotFiles files = open();
  ASSERT_TRUE(files.create("b"));
  ASSERT_TRUE(files.append("b", as_bytes("some ")));
  ASSERT_TRUE(files.create("a"));
  ASSERT_TRUE(files.append("b", as_bytes("text")));
  ASSERT_TRUE(files.append("a", as_bytes("other")));
  ASSERT_TRUE(files.sync("a"));
  ASSERT_TRUE(files.sync("b"));
  EXPECT_EQ(files.size_bytes("b"), 9U);
  EXPECT_EQ(files.read("b", 0, 100)->text(), "some text");
  EXPECT_EQ(files.read("b", 5, 2)->text(), "te");
  EXPECT_EQ(files.read("b", 9, 100)->text(), "");
  EXPECT_EQ(files.read("a", 0, 100)->text(), "other");
}

// Not in memory, where the kernel may refuse O_DIRECT or ignore the alignment.
TEST(SnapshotFilesOnDisk, ReadsAnyPartOfLargeFile) {
  const TemporaryDirectory temporary(std::filesystem::temp_directory_path());
  SnapshotFiles files = SnapshotFiles::open(temporary.path()).value();
  ASSERT_TRUE(files.create("a"));
  Random random(1);
  std::string whole;
  while (whole.size() < 4 << 20) {
    std::string part(random.below(random.one_in(8) ? 1'500'000 : 100'000), '\0');
    for (char& each : part) each = static_cast<char>(random.below(256));
    ASSERT_TRUE(files.append("a", as_bytes(part)));
    whole += part;
    if (random.one_in(2)) continue;
    const std::size_t offset = random.below(whole.size() + 1);
    const std::size_t size = random.below(1 << 20);
    ASSERT_TRUE(files.read("a", offset, size)->text() == whole.substr(offset, size));
  }
  ASSERT_TRUE(files.sync("a"));
  EXPECT_TRUE(read_file(temporary.path_of("snapshots/a")).value().value().text() == whole);
  std::string in_pieces;
  for (std::size_t at = 0; at <= whole.size(); at += 1 << 20) {
    in_pieces += files.read("a", at, 1 << 20)->text();
  }
  EXPECT_TRUE(in_pieces == whole);
}

// The snapshots at the entries 1 and 3 are large, and the one at entry 2 is to be kept.
class PrunedSnapshots : public SnapshotFilesTest {
 protected:
  static constexpr std::uint64_t kBytes = 20 << 20;

  PrunedSnapshots() {
    for (const char* name : {"1-1.snap", "2-1.snap", "3-1.snap"}) {
      const std::ofstream created(path_of(name));
      std::filesystem::resize_file(path_of(name), kBytes);
    }
  }
  // Returns the number of steps in which space was freed.
  int prune() {
    const std::array keep{raft::LogPosition{raft::Index(2), raft::Term(1)}};
    std::vector<RemovedFile> removed = files_.prune(keep).value();
    int steps = 0;
    for (RemovedFile& file : removed) {
      while (file.step()) ++steps;
    }
    EXPECT_EQ(files_.list(), (Names{"2-1.snap", "3-1.snap"}));
    EXPECT_EQ(files_.size_bytes("3-1.snap"), kBytes);
    return steps;
  }

  SnapshotFiles files_ = open();
};

TEST_F(PrunedSnapshots, AreFreedInSteps) {
  EXPECT_EQ(prune(), 2);
}

TEST_F(PrunedSnapshots, StayWholeForReader) {
  const File reader = File::open(path_of("1-1.snap"), O_RDONLY).value();
  EXPECT_EQ(prune(), 0);
  EXPECT_EQ(reader.size_bytes(), kBytes);
}

TEST_F(PrunedSnapshots, StayWholeUnderAnotherName) {
  std::filesystem::create_hard_link(path_of("1-1.snap"), temporary_.path_of("backup"));
  EXPECT_EQ(prune(), 0);
  EXPECT_EQ(std::filesystem::file_size(temporary_.path_of("backup")), kBytes);
}

TEST_F(PrunedSnapshots, UnfinishedOneIsFreedAtOnceIfTheNextNeedsItsSpace) {
  std::filesystem::rename(path_of("3-1.snap"), path_of("3-1.snap.new"));
  EXPECT_TRUE(files_.remove_unfinished(volume_of(temporary_.path())->free).value().empty());
  EXPECT_EQ(files_.list(), (Names{"1-1.snap", "2-1.snap"}));
}

TEST_F(SnapshotFilesTest, CreateReplacesExistingFile) {
  SnapshotFiles files = open();
  for (const std::string_view text : {"a longer text", "text"}) {
    ASSERT_TRUE(files.create("a"));
    ASSERT_TRUE(files.append("a", as_bytes(text)));
    EXPECT_EQ(files.read("a", 0, 100)->text(), text);
  }
}

TEST_F(SnapshotFilesTest, RenamesOverExistingFileAndRemovesFile) {
  SnapshotFiles files = open();
  for (const std::string_view name : {"a", "b", "c"}) {
    ASSERT_TRUE(files.create(name));
    ASSERT_TRUE(files.append(name, as_bytes(name)));
  }
  ASSERT_TRUE(files.rename("a", "b"));
  ASSERT_TRUE(files.remove("c"));
  ASSERT_TRUE(files.sync_directory());
  EXPECT_EQ(files.list(), Names{"b"});
  EXPECT_EQ(files.read("b", 0, 100)->text(), "a");
}

TEST_F(SnapshotFilesTest, ListsOnlyFilesAndInOrder) {
  SnapshotFiles files = open();
  for (const std::string name : {"9-1.snap", "10-1.snap", "notes"}) std::ofstream{path_of(name)};
  std::filesystem::create_directory(path_of("directory"));
  EXPECT_EQ(files.list(), (Names{"10-1.snap", "9-1.snap", "notes"}));
}

TEST_F(SnapshotFilesTest, ErrorsNameThePath) {
  SnapshotFiles files = open();
  std::filesystem::create_directory(path_of("directory"));
  const auto expect_path = [&](const auto& result, const std::string& name) {
    ASSERT_FALSE(result);
    EXPECT_NE(result.error().message.find(path_of(name)), std::string::npos)
        << result.error().message;
  };
  expect_path(files.create("directory"), "directory");
  expect_path(files.rename("missing", "a"), "missing");
  expect_path(files.remove("missing"), "missing");
  expect_path(files.read("missing", 0, 1), "missing");
  expect_path(files.size_bytes("missing"), "missing");
}

// Transfers a snapshot from one directory to another.
TEST_F(SnapshotFilesTest, SavesSendsAndRecoversSnapshots) {
  SnapshotFiles files = open();
  const kv::Store store = storage::store_of(20, 50'000);
  const storage::SnapshotFile file = storage::save(files, storage::meta_at(9, 2), store);
  EXPECT_EQ(files.list(), Names{"9-2.snap"});

  const TemporaryDirectory other;
  auto received_files = SnapshotFiles::open(other.path());
  ASSERT_TRUE(received_files);
  storage::SnapshotReceive receive(*received_files, storage::kClusterId, file);
  while (!receive.complete()) {
    const auto piece =
        storage::read_snapshot(files, file.position, receive.received_bytes(), 99'999);
    ASSERT_TRUE(piece && *piece);
    ASSERT_EQ(receive.write(receive.received_bytes(), (*piece)->view()), true);
  }
  auto step = receive.step();
  while (step && !*step) step = receive.step();
  ASSERT_TRUE(step) << step.error().message;
  ASSERT_TRUE(std::holds_alternative<storage::Snapshot>(**step));

  for (SnapshotFiles* directory : {&files, &*received_files}) {
    const auto recovered = storage::recover_snapshots(*directory, storage::kClusterId);
    ASSERT_TRUE(recovered) << recovered.error().message;
    ASSERT_TRUE(recovered->newest);
    EXPECT_EQ(recovered->newest->file, file);
    EXPECT_EQ(recovered->newest->store.digest(), store.digest());
  }
}

}  // namespace
}  // namespace anchor::io::snapshot_files_test
