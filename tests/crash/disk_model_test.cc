#include "tests/crash/disk_model.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

namespace anchor::crash::disk_model_test {
namespace {

using enum Operation;
using Outcomes = std::set<std::string>;

class CrashDisk : public testing::Test {
 protected:
  void create(std::string_view path, std::uint64_t inode, std::string_view contents) {
    disk_.apply({kCreate, path, inode});
    disk_.apply({kSyncedWrite, path, inode, 0, contents});
    disk_.apply({kSyncEnd});
  }
  void sync_directory(std::string_view path) {
    disk_.apply({kSyncDirectory, path});
    disk_.apply({kSyncEnd});
  }
  void create_durably(std::string_view path, std::uint64_t inode, std::string_view contents) {
    create(path, inode, contents);
    sync_directory(parent_of(path));
  }

  // Returns the files of all possible images, as "PATH=CONTENTS;". Only the first byte of each
  // `step` bytes is shown.
  Outcomes outcomes(std::size_t step = 1) const {
    Outcomes all;
    Random random(1);
    for (std::size_t i = 0; i < 3000; ++i) {
      const Image image = disk_.image(static_cast<Loss>(i % kLossNames.size()), random);
      std::string text;
      for (const auto& [path, file] : image.files) {
        if (file.is_directory) continue;
        const std::string contents = file.contents();
        text += path + "=";
        for (std::size_t at = 0; at < contents.size(); at += step) text += contents[at];
        text += ";";
      }
      all.insert(text);
    }
    return all;
  }

  DiskModel disk_{"removed"};
};

TEST_F(CrashDisk, UnsyncedWritesSurviveInAnyCombination) {
  create_durably("f", 1, "ab");
  disk_.apply({kWrite, "f", 1, 0, "A"});
  disk_.apply({kWrite, "f", 1, 1, "B"});
  EXPECT_EQ(outcomes(), (Outcomes{"f=ab;", "f=Ab;", "f=aB;", "f=AB;"}));
}

TEST_F(CrashDisk, WriteTearsOnlyBetweenSectors) {
  const std::string before(2 * kSectorBytes, 'o');
  const std::string after(2 * kSectorBytes, 'n');
  create_durably("f", 1, before);
  disk_.apply({kWrite, "f", 1, 0, after});
  EXPECT_EQ(outcomes(kSectorBytes / 2), (Outcomes{"f=oooo;", "f=nnoo;", "f=oonn;", "f=nnnn;"}));
}

TEST_F(CrashDisk, SyncCoversOnlyEarlierWritesAndOnlyWhenItEnds) {
  create_durably("f", 1, "ab");
  disk_.apply({kWrite, "f", 1, 0, "A"});
  disk_.apply({kSyncFile, "f", 1});
  disk_.apply({.operation = kWrite, .inode = 1, .offset = 1, .data = "B", .thread = 2});
  EXPECT_EQ(outcomes().size(), 4U);
  disk_.apply({kSyncEnd});
  EXPECT_EQ(outcomes(), (Outcomes{"f=Ab;", "f=AB;"}));
}

TEST_F(CrashDisk, SyncedWriteCoversOnlyItself) {
  create_durably("f", 1, "ab");
  disk_.apply({kWrite, "f", 1, 0, "AB"});
  disk_.apply({kSyncedWrite, "f", 1, 1, "S"});
  disk_.apply({kSyncEnd});
  EXPECT_EQ(outcomes(), (Outcomes{"f=aS;", "f=AS;"}));
}

TEST_F(CrashDisk, RemovedSyncHasNoEffect) {
  create_durably("f", 1, "ab");
  disk_.apply({kResize, "f", 1, 1});
  disk_.apply({kSyncFile, "f", 1});
  disk_.apply({.operation = kSyncEnd, .site = "removed"});
  EXPECT_EQ(outcomes(), (Outcomes{"f=ab;", "f=a;"}));
}

TEST_F(CrashDisk, NameNeedsSyncOfEachDirectoryAboveIt) {
  disk_.apply({kMakeDirectory, "d"});
  create_durably("d/f", 1, "a");
  EXPECT_EQ(outcomes(), (Outcomes{"", "d/f=a;"}));
  sync_directory("");
  EXPECT_EQ(outcomes(), (Outcomes{"d/f=a;"}));
}

TEST_F(CrashDisk, RenameReplacesAtomically) {
  create_durably("f", 1, "old");
  create("t", 2, "new");
  disk_.apply({.operation = kRename, .path = "t", .data = "f"});
  EXPECT_EQ(outcomes(), (Outcomes{"f=old;", "f=old;t=new;", "f=new;"}));
  sync_directory("");
  EXPECT_EQ(outcomes(), (Outcomes{"f=new;"}));
}

TEST_F(CrashDisk, RenameBetweenDirectoriesNeedsSyncsOfBoth) {
  disk_.apply({kMakeDirectory, "d"});
  create_durably("f", 1, "a");
  disk_.apply({.operation = kRename, .path = "f", .data = "d/f"});
  EXPECT_EQ(outcomes(), (Outcomes{"f=a;", "d/f=a;"}));
  sync_directory("d");
  EXPECT_EQ(outcomes(), (Outcomes{"d/f=a;f=a;", "d/f=a;"}));
  sync_directory("");
  EXPECT_EQ(outcomes(), (Outcomes{"d/f=a;"}));
}

}  // namespace
}  // namespace anchor::crash::disk_model_test
