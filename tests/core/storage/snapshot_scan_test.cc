#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "core/storage/snapshot_codec.h"
#include "tests/core/storage/snapshots.h"

// SnapshotScan verifies the file of a snapshot without building its store.
namespace anchor::storage::snapshot_scan_test {
namespace {

Result<SnapshotSummary> scan(ByteView file, std::size_t piece_bytes = 100) {
  SnapshotScan scan;
  for (; !file.empty(); file = file.subspan(std::min(piece_bytes, file.size()))) {
    const auto taken = scan.take(file.first(std::min(piece_bytes, file.size())));
    if (!taken) return std::unexpected(taken.error());
  }
  return scan.finish();
}

TEST(SnapshotScan, ReturnsSummaryOfFile) {
  const kv::Store store = store_of(3);
  const auto found = scan(file_of(meta_at(9, 2), store).view());
  ASSERT_TRUE(found) << found.error().message;
  const auto read = read_file(file_of(meta_at(9, 2), store));
  EXPECT_EQ(found->cluster_id, kClusterId);
  EXPECT_EQ(found->file, read->file);
  EXPECT_EQ(found->revision, store.revision());
  EXPECT_EQ(found->item_count, 3U);
  EXPECT_EQ(found->digest, store.digest());
}

RC_GTEST_PROP(SnapshotScan, DetectsChangedByte, ()) {
  const Bytes file = file_of(meta_at(9, 2), store_of(4));
  std::string damaged(file.text());
  const std::size_t at = *rc::gen::inRange<std::size_t>(0, damaged.size());
  damaged[at] = static_cast<char>(damaged[at] ^ *rc::gen::inRange(1, 256));
  RC_ASSERT(!scan(as_bytes(damaged)));
}

TEST(SnapshotScan, DetectsMissingAndRepeatedFrames) {
  const std::vector<Bytes> frames = frames_of(meta_at(9, 2), store_of(3, kBlockValueBytes));
  ASSERT_GE(frames.size(), 5U);
  for (std::size_t i = 0; i < frames.size(); ++i) {
    std::vector<Bytes> fewer = frames;
    fewer.erase(fewer.begin() + static_cast<std::ptrdiff_t>(i));
    EXPECT_FALSE(scan(joined(fewer).view(), 4096)) << i;
    std::vector<Bytes> more = frames;
    more.insert(more.begin() + static_cast<std::ptrdiff_t>(i), frames[i]);
    EXPECT_FALSE(scan(joined(more).view(), 4096)) << i;
  }
  EXPECT_FALSE(scan({}));
}

}  // namespace
}  // namespace anchor::storage::snapshot_scan_test
