#include "io/storage/disk_scrub.h"

#include <gtest/gtest.h>

#include <fstream>
#include <string>

#include "tests/io/temporary_directory.h"

namespace anchor::io::disk_scrub_test {
namespace {

using raft::Index;

// A log that takes many steps to read, with small and large records.
class LongLog : public testing::Test {
 protected:
  static constexpr std::uint64_t kEntries = 3000;

  static std::string text_of(std::uint64_t index) { return "<" + std::to_string(index) + ">"; }
  void append(std::uint64_t count) {
    raft::PersistBatch batch{.id = {}};
    for (; count > 0; --count) {
      const std::string padding(++last_ % 7 == 0 ? 9000 : 100, '.');
      batch.entries.push_back(
          {Index(last_), raft::Term(1), raft::Command{Bytes::copy_of(text_of(last_) + padding)}});
    }
    opened_.store->commit(std::span(&batch, 1)).value();
  }
  void flip(std::uint64_t index) const {
    const std::string path = directory_.path_of("raft.db");
    const auto at = read_file(path).value().value().text().find(text_of(index) + "...");
    std::fstream(path).seekp(static_cast<std::streamoff>(at)).put('?');
  }
  void SetUp() override { append(kEntries); }

  TemporaryDirectory temporary_;
  DataDirectory directory_ = DataDirectory::open(temporary_.path()).value();
  const codec::StableState state_{
      raft::ClusterId(7), {raft::ServerId("n1"), {}}, {}, {raft::Term(1), {}}};
  OpenedLogStore opened_ = LogStore::create(directory_, state_, {}).value();
  DiskScrub scrub_{
      *opened_.store, opened_.snapshots, {state_.cluster_id, Index(100), Index(kEntries), {}}};
  std::uint64_t last_ = 0;
};

TEST_F(LongLog, ScrubFindsEachDamagedRecordThatIsNeeded) {
  for (const std::uint64_t index : {99, 100, 700, 1501, 3000}) flip(index);
  std::vector<std::uint64_t> found;
  while (!scrub_.done()) {
    if (const auto finding = scrub_.step()) found.push_back(finding->damage.index.value());
  }
  EXPECT_EQ(found, (std::vector<std::uint64_t>{100, 700, 1501, 3000}));
}

TEST_F(LongLog, ScrubEndsAlthoughLogGrowsFaster) {
  for (int steps = 0; !scrub_.done(); ++steps) {
    ASSERT_LT(steps, 100);
    EXPECT_FALSE(scrub_.step());
    append(300);
  }
  EXPECT_GT(scrub_.read_bytes(), (kEntries - 100) / 7 * 9000);
}

}  // namespace
}  // namespace anchor::io::disk_scrub_test
