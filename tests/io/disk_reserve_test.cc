#include "io/storage/disk_reserve.h"

#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "core/storage/snapshot_directory.h"
#include "tests/io/small_disk.h"
#include "tests/io/temporary_directory.h"

namespace anchor::io::disk_reserve_test {
namespace {

constexpr std::uint64_t kReserve = 4 << 20;

// A reserve on a file system of 16 MiB.
class Reserve : public testing::Test {
 protected:
  void SetUp() override {
    if (!disk_.mounted()) GTEST_SKIP() << "cannot mount a file system; needs root";
  }
  // Fills the disk with another file until `bytes` are available.
  void leave(std::uint64_t bytes) const {
    std::filesystem::remove(path_of("others"));
    const std::uint64_t free = std::filesystem::space(directory_.path()).available;
    ASSERT_GE(free, bytes);
    std::ofstream(path_of("others")) << std::string(free - bytes, 'x');
  }
  std::string path_of(const std::string& name) const { return directory_.path_of(name); }
  bool kept() const { return std::filesystem::exists(path_of("reserve")); }

  TemporaryDirectory directory_;
  SmallDisk disk_{directory_.path(), "16m"};
};

TEST_F(Reserve, IsCreatedWhenDiskHasEnoughSpace) {
  DiskReserve reserve(directory_.path(), kReserve);
  EXPECT_FALSE(reserve.look().short_of_disk);
  struct stat file{};
  ASSERT_EQ(::stat(path_of("reserve").c_str(), &file), 0);
  EXPECT_GE(static_cast<std::uint64_t>(file.st_blocks) * 512, kReserve);
  leave(kReserve);
  EXPECT_FALSE(reserve.look().short_of_disk);
}

TEST_F(Reserve, IsReleasedForStartOnlyIfThatNeedsTheSpace) {
  ASSERT_FALSE(DiskReserve(directory_.path(), kReserve).look().short_of_disk);
  leave(kReserve / 2);
  make_room_for_start(directory_.path());
  EXPECT_TRUE(kept());
  make_room_for_start(directory_.path(), kReserve / 2);
  EXPECT_FALSE(kept());
}

TEST_F(Reserve, IsReleasedWhenDiskIsNearlyFull) {
  DiskReserve reserve(directory_.path(), kReserve);
  reserve.look();
  leave(kReserve / 8);
  EXPECT_TRUE(reserve.look().short_of_disk);
  EXPECT_FALSE(kept());
  // The released space is available now, but that is not enough to reserve it again.
  const DiskRoomFound found = reserve.look();
  EXPECT_TRUE(found.short_of_disk);
  EXPECT_GE(found.free_bytes, kReserve);
}

TEST_F(Reserve, IsRestoredWhenDiskHasEnoughSpaceAgain) {
  DiskReserve reserve(directory_.path(), kReserve);
  reserve.look();
  leave(0);
  ASSERT_TRUE(reserve.look().short_of_disk);
  leave(kReserve * 5 / 4);
  EXPECT_TRUE(reserve.look().short_of_disk);
  leave(2 * kReserve);
  EXPECT_FALSE(reserve.look().short_of_disk);
  EXPECT_TRUE(kept());
}

TEST_F(Reserve, IsReusedAfterRestart) {
  DiskReserve(directory_.path(), kReserve / 2).look();
  leave(kReserve / 4);
  DiskReserve reserve(directory_.path(), kReserve / 2);
  EXPECT_FALSE(reserve.look().short_of_disk);
  // A reserve of another size cannot be reused.
  DiskReserve another(directory_.path(), kReserve);
  EXPECT_TRUE(another.look().short_of_disk);
  EXPECT_FALSE(kept());
}

// A volume of 16 MiB, and the default reserve of 256 MiB.
TEST_F(Reserve, IsAtMostQuarterOfVolume) {
  DiskReserve reserve(directory_.path(), 256 << 20);
  EXPECT_EQ(reserve.bytes(), 4U << 20);
  EXPECT_FALSE(reserve.look().short_of_disk);
  EXPECT_TRUE(kept());
}

TEST_F(Reserve, DoesNotCountAsSpaceForNeededBytes) {
  DiskReserve reserve(directory_.path(), kReserve);
  EXPECT_FALSE(reserve.look({kReserve}).short_of_disk);
  leave(kReserve);
  EXPECT_FALSE(reserve.look({kReserve / 2}).short_of_disk);
  EXPECT_TRUE(reserve.look({kReserve}).short_of_disk);
}

TEST_F(Reserve, LeavesRoomForUnwrittenPartOfSnapshot) {
  const raft::LogPosition position{raft::Index(7), raft::Term(2)};
  const NextSnapshot snapshot{kReserve, position};
  const auto is_short_with = [&](const std::string& file, std::uint64_t bytes) {
    std::filesystem::remove(path_of("others"));
    std::filesystem::remove_all(path_of("snapshots"));
    DiskReserve reserve(directory_.path(), kReserve);
    EXPECT_FALSE(reserve.look().short_of_disk);
    std::filesystem::create_directory(path_of("snapshots"));
    std::ofstream(path_of("snapshots/" + file)) << std::string(bytes, 'x');
    leave(kReserve * 3 / 4);
    return reserve.look(snapshot).short_of_disk;
  };
  // The save has no file yet, and will replace a damaged one.
  EXPECT_TRUE(is_short_with(storage::snapshot_name(position), kReserve));
  EXPECT_TRUE(is_short_with(storage::unfinished_snapshot_name(position), kReserve / 4));
  EXPECT_FALSE(is_short_with(storage::unfinished_snapshot_name(position), kReserve * 3 / 4));
}

TEST_F(Reserve, IsNotRestoredInPlaceOfSnapshot) {
  const NextSnapshot snapshot{kReserve, raft::LogPosition{raft::Index(7), raft::Term(2)}};
  DiskReserve reserve(directory_.path(), kReserve);
  leave(2 * kReserve);
  EXPECT_TRUE(reserve.look(snapshot).short_of_disk);
  EXPECT_FALSE(kept());
  leave(3 * kReserve);
  EXPECT_FALSE(reserve.look(snapshot).short_of_disk);
}

// DiskWatch checks the disk for a loop.
TEST_F(Reserve, WatchReportsChanges) {
  EventLoop loop;
  std::vector<bool> seen;
  {
    DiskWatch watch(
        loop.get(), directory_.path(), kReserve,
        {.next_snapshot = [] { return NextSnapshot(); },
         .changed = [&](const DiskRoomFound& found) { seen.push_back(found.short_of_disk); }});
    EXPECT_TRUE(seen.empty());
    leave(kReserve);
    watch.write(kReserve / 8, [&] { EXPECT_TRUE(kept()); });
    watch.write(kReserve, [&] {
      EXPECT_FALSE(kept());
      // The next check finds room for the file, but not beside this write.
      watch.write(kReserve / 8, [&] { EXPECT_FALSE(kept()); });
    });
    watch.follow();
    EXPECT_TRUE(watch.latest().short_of_disk);
    leave(2 * kReserve);
    while (seen.size() < 2) uv_run(loop.get(), UV_RUN_ONCE);  // checks periodically
    EXPECT_FALSE(watch.latest().short_of_disk);
    bool closed = false;
    watch.close([&] { closed = true; });
    loop.run();
    EXPECT_TRUE(closed);
  }
  EXPECT_EQ(seen, (std::vector<bool>{true, false}));
}

TEST_F(Reserve, WatchGivesSnapshotTheReserveButNotTheSpaceOfRunningWrites) {
  EventLoop loop;
  {
    NextSnapshot next;
    DiskWatch watch(
        loop.get(), directory_.path(), kReserve,
        {.next_snapshot = [&] { return next; }, .changed = [](const DiskRoomFound&) {}});
    leave(kReserve);
    next.bytes = kReserve;
    watch.follow();
    EXPECT_TRUE(kept());
    const DiskRoomFound room = watch.make_room();
    EXPECT_FALSE(kept());
    EXPECT_TRUE(room.short_of_disk);
    EXPECT_EQ(room.free_bytes, 2 * kReserve);
    watch.write(kReserve, [&] { EXPECT_EQ(watch.make_room().free_bytes, kReserve); });
    watch.close([] {});
    loop.run();
  }
}

TEST_F(Reserve, OfZeroBytesNeverReportsShortage) {
  DiskReserve reserve(directory_.path(), 0);
  leave(0);
  EXPECT_FALSE(reserve.look().short_of_disk);
  EXPECT_FALSE(kept());
}

TEST(DiskReserve, ReportsProblemIfDirectoryIsMissing) {
  DiskReserve reserve("/no/such/directory", kReserve);
  const DiskRoomFound found = reserve.look();
  EXPECT_TRUE(found.short_of_disk);
  EXPECT_FALSE(found.problem.empty());
}

}  // namespace
}  // namespace anchor::io::disk_reserve_test
