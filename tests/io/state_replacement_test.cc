#include "io/storage/state_replacement.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <set>

#include "tests/io/temporary_directory.h"

namespace anchor::io {
namespace {

class StateReplacementTest : public testing::Test {
 protected:
  static void write_files(const std::filesystem::path& folder, const std::string& text) {
    create_directories(folder / "snapshots");
    for (const char* name : {"raft.db", "hardstate"}) std::ofstream(folder / name) << text;
    std::ofstream(folder / "snapshots" / text) << text;
  }
  // Returns each file with its text.
  std::set<std::string> files() const {
    std::set<std::string> found;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(path_)) {
      std::string text;
      if (entry.is_regular_file() && std::ifstream(entry.path()) >> text)
        found.insert(entry.path().lexically_relative(path_).string() + " " + text);
    }
    return found;
  }

  TemporaryDirectory temporary_;
  const std::filesystem::path path_ = temporary_.path_of("data");
  const DataDirectory directory_ = *DataDirectory::open(path_);
  const std::set<std::string> replaced_{"before-recovery-1/hardstate old",
                                        "before-recovery-1/raft.db old",
                                        "before-recovery-1/snapshots/old old",
                                        "hardstate new",
                                        "raft.db new",
                                        "snapshots/new new"};
};

TEST_F(StateReplacementTest, KeepsOldFilesInFolder) {
  write_files(path_, "old");
  const auto kept = replace_state(directory_, [](const std::string& path) {
    write_files(path, "new");
    return Result<void>();
  });
  EXPECT_EQ(kept, (path_ / "before-recovery-1").string());
  EXPECT_EQ(files(), replaced_);
}

TEST_F(StateReplacementTest, NewFilesGetSpaceOfReserve) {
  ASSERT_TRUE(directory_.write_file_durably("reserve", {}));
  EXPECT_TRUE(replace_state(directory_, [this](const std::string& path) {
    EXPECT_FALSE(has_entry(directory_.path(), "reserve"));
    write_files(path, "new");
    return Result<void>();
  }));
}

TEST_F(StateReplacementTest, FailureOrEarlyCrashLeavesOldFiles) {
  write_files(path_, "old");
  const std::set<std::string> before = files();
  EXPECT_FALSE(replace_state(directory_, [](const std::string& path) -> Result<void> {
    write_files(path, "new");
    return failure("the disk is full");
  }));
  EXPECT_EQ(files(), before);
  write_files(path_ / "replacement.tmp", "new");
  EXPECT_TRUE(finish_replacement(directory_));
  EXPECT_EQ(files(), before);
}

TEST_F(StateReplacementTest, CrashAfterAnyRenameIsFinished) {
  const std::vector<std::pair<const char*, const char*>> renames{
      {"raft.db", "replacement/old/raft.db"},     {"hardstate", "replacement/old/hardstate"},
      {"snapshots", "replacement/old/snapshots"}, {"replacement/old", "before-recovery-1"},
      {"replacement/raft.db", "raft.db"},         {"replacement/snapshots", "snapshots"},
      {"replacement/hardstate", "hardstate"}};
  for (std::size_t count = 0; count <= renames.size(); ++count) {
    for (const char* name : {"before-recovery-1", "snapshots"}) remove_all(path_ / name);
    write_files(path_, "old");
    write_files(path_ / "replacement", "new");
    create_directory(path_ / "replacement" / "old");
    for (std::size_t i = 0; i < count; ++i)
      rename(path_ / renames[i].first, path_ / renames[i].second);
    EXPECT_TRUE(finish_replacement(directory_));
    EXPECT_EQ(files(), replaced_) << count;
  }
}

}  // namespace
}  // namespace anchor::io
