#include "io/storage/write_ahead_file.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <mutex>
#include <random>
#include <semaphore>
#include <string>
#include <vector>

#include "core/base/crc32c.h"
#include "core/codec/record_codec.h"
#include "core/storage/recovery.h"
#include "tests/io/temporary_directory.h"

// A small write-ahead file in front of a database in memory.
namespace anchor::io::write_ahead_file_test {
namespace {

constexpr raft::ClusterId kCluster(77);
constexpr std::size_t kBlock = wal::kBlockBytes;
constexpr std::size_t kHalfBlocks = 8;

// Returns the last index of a log that ends at `last`, after the items are appended.
std::uint64_t replay(std::uint64_t last, ByteView items) {
  const wal::Changes changes = wal::changes_of(items);
  for (const wal::Item& record : changes.records) {
    EXPECT_TRUE(
        codec::decode_log_record(kCluster, raft::Index(++last), Bytes::copy_of(record.bytes)));
  }
  return last;
}

struct Database {
  wal::Note note;
  std::uint64_t last = 0;

  // Returns the last index after a start with this file; nullopt if the start is refused.
  std::optional<std::uint64_t> recover(const std::string& file) const {
    const wal::Contents contents = wal::read_contents(note, as_bytes(file));
    if (!contents.damage.empty()) return std::nullopt;
    return replay(last, contents.items);
  }
};

class WriteAhead : public testing::TestWithParam<wal::Layout> {
 protected:
  WriteAhead() {
    create([this](const WriteAheadFile::Move& move) { return store(move); });
  }

  void create(WriteAheadFile::Store mover) {
    file_.reset();
    EXPECT_TRUE(WriteAheadFile::remove(temporary_.path()));
    file_ = WriteAheadFile::create(temporary_.path(), 2 * kHalfBlocks * kBlock, GetParam(),
                                   std::move(mover))
                .value();
    drain();
  }
  Result<void> store(const WriteAheadFile::Move& move) {
    const std::lock_guard lock(mutex_);
    databases_.push_back({move.note, replay(databases_.back().last, move.items)});
    return {};
  }
  void drain() { EXPECT_TRUE(store(file_->drain().value())); }
  // Commits two entries: `value`, and a small one.
  Result<bool> commit(const std::string& value) {
    raft::PersistBatch batch;
    for (const Bytes& bytes : {Bytes::copy_of(value), Bytes::copy_of("small")})
      batch.entries.push_back({raft::Index(++last_), raft::Term(1), raft::Command{bytes}});
    return file_->commit(kCluster, std::span(&batch, 1));
  }
  void commit_blocks(std::size_t count) {
    for (; count > 0; --count) ASSERT_TRUE(commit("value").value());
  }
  std::string contents() const {
    return std::string(read_file(temporary_.path_of("raft.wal")).value()->text());
  }

  TemporaryDirectory temporary_;
  std::mutex mutex_;
  std::vector<Database> databases_{1};  // after each move
  std::uint64_t last_ = 0;
  std::mt19937 random_{29};
  std::unique_ptr<WriteAheadFile> file_;
};

class PlainWriteAhead : public WriteAhead {};
class StampedWriteAhead : public WriteAhead {
 protected:
  wal::Contents read(const std::string& file) const {
    return wal::read_contents(databases_.back().note, as_bytes(file));
  }
  // Commits two blocks over those of earlier commits. Returns their offset.
  std::size_t commit_over_old_ones(std::string& before) {
    commit_blocks(2 * kHalfBlocks + 1);
    drain();
    before = contents();
    EXPECT_TRUE(commit(std::string(kBlock + 700, 'v')).value());
    const std::string after = contents();
    return static_cast<std::size_t>(std::ranges::mismatch(before, after).in1 - before.begin()) /
           kBlock * kBlock;
  }
};

// Returns what a crash may leave of a write: each block is old, new, partly new, or destroyed.
std::vector<std::string> torn_files(const std::string& before, const std::string& after,
                                    std::mt19937& random) {
  std::vector<std::string> files{before};
  for (std::size_t at = 0; at < before.size(); at += kBlock) {
    const std::string block = after.substr(at, kBlock);
    if (block == before.substr(at, kBlock)) continue;
    const std::size_t count = files.size();
    for (std::size_t i = 0; i < count; ++i) {
      for (const auto& part : {block, block.substr(0, random() % kBlock), std::string(kBlock, '?')})
        files.push_back(std::string(files[i]).replace(at, part.size(), part));
    }
  }
  return files;
}

TEST_P(WriteAhead, EndOfLogIsKnownOnlyIfRecordsFollowDamageOfTheSameTime) {
  const auto read = [&](std::size_t damaged_byte) {
    std::string file = contents();
    file.at(damaged_byte) ^= 1;
    return wal::read_contents(databases_.at(1).note, as_bytes(file));
  };
  commit_blocks(3);
  EXPECT_TRUE(read(2 * kBlock + 130).only_gaps);
  // A stamped commit survives damage to its first 104 bytes.
  const std::size_t first = GetParam() == wal::Layout::kPlain ? 0 : 104;
  for (std::size_t byte = first; byte < first + 64; ++byte) {
    const wal::Contents last = read(3 * kBlock + byte);
    EXPECT_TRUE(last.last_commit_torn && last.damage.empty()) << byte;
  }
  EXPECT_FALSE(read(5 * kBlock).last_commit_torn);
  // The first database is now older than all commits in the file.
  commit_blocks(4 * kHalfBlocks);
  drain();
  EXPECT_NE(read(kBlock - 1).damage, "");
  EXPECT_FALSE(read(kBlock - 1).only_gaps);
}

TEST_P(WriteAhead, TornCommitIsCompleteOrAbsent) {
  // The file and the log's end after each commit, by its number.
  std::vector<std::pair<std::string, std::uint64_t>> states{{contents(), 0}};
  for (int i = 1; i <= 100; ++i) {
    if (i % 13 == 0) {
      drain();
    } else {
      ASSERT_TRUE(commit(std::string(random_() % (3 * kBlock), static_cast<char>(i))).value());
    }
    states.emplace_back(contents(), last_);
  }
  file_.reset();
  ASSERT_GT(databases_.size(), 20U);
  auto database = databases_.begin() + 1;
  for (std::size_t number = 1; number < states.size(); ++number) {
    if (database + 1 != databases_.end() && database[1].note.first_commit < number) ++database;
    const auto& [before, acknowledged] = states[number - 1];
    const auto& [after, written] = states[number];
    ASSERT_EQ(database->recover(after), written) << number;
    for (const std::string& torn : torn_files(before, after, random_)) {
      ASSERT_FALSE(wal::read_contents(database->note, as_bytes(torn)).damaged_commit) << number;
      const auto last = database->recover(torn);
      ASSERT_TRUE(last == acknowledged || last == written) << number;
    }
  }
}

TEST_P(WriteAhead, CommitsContinueDuringMoveButKeepHalfThatWasNotMoved) {
  std::binary_semaphore finish(0);
  create([&](const WriteAheadFile::Move&) -> Result<void> {
    finish.acquire();
    return failure("the move has failed");
  });
  commit_blocks(2 * kHalfBlocks - 1);
  const std::uint64_t acknowledged = last_;
  finish.release();
  EXPECT_FALSE(commit("value"));
  file_.reset();
  EXPECT_EQ(databases_.back().recover(contents()), acknowledged);
}

TEST_P(PlainWriteAhead, RefusesDamageBeforeLastCommit) {
  const Database database = databases_.back();
  constexpr std::size_t kCommits = kHalfBlocks + 2;
  commit_blocks(kCommits);
  const std::string file = contents();
  for (std::size_t at = 0; at < kCommits * kBlock; at += kBlock) {
    EXPECT_FALSE(database.recover(std::string(file).replace(at, kBlock, kBlock, '\0'))) << at;
    const std::size_t last_used = file.find_last_not_of('\0', at + kBlock - 1);
    for (std::size_t byte = at; byte <= last_used; ++byte) {
      std::string flipped = file;
      flipped[byte] ^= static_cast<char>(1 << random_() % 8);
      ASSERT_FALSE(database.recover(flipped)) << byte;
    }
  }
}

TEST_P(WriteAhead, RefusesTruncatedFile) {
  commit_blocks(3);
  const std::string file = contents();
  for (std::size_t size = 0; size < file.size(); size += kBlock / 2)
    EXPECT_FALSE(databases_.back().recover(file.substr(0, size))) << size;
}

TEST_P(WriteAhead, RefusesOlderFileAndOlderDatabase) {
  commit_blocks(1);
  const std::string old_file = contents();
  const Database old_database = databases_.back();
  drain();
  EXPECT_FALSE(databases_.back().recover(old_file));
  for (std::size_t i = 0; i < 3 * kHalfBlocks; ++i) {
    commit_blocks(1);
    EXPECT_FALSE(old_database.recover(contents())) << i;
    EXPECT_FALSE(Database().recover(contents())) << i;
  }
}

TEST_P(WriteAhead, RefusesAnotherFile) {
  const Database other = databases_.back();
  create([](const WriteAheadFile::Move&) { return Result<void>(); });
  commit_blocks(1);
  EXPECT_FALSE(other.recover(contents()));
}

TEST_P(WriteAhead, IgnoresNewFileAndRetiredFile) {
  EXPECT_EQ(Database().recover(contents()), 0U);
  commit_blocks(3);
  EXPECT_EQ(Database{databases_.back().note.retired()}.recover(contents()), 0U);
}

TEST_P(PlainWriteAhead, IgnoresValuesThatLookLikeCommits) {
  const Database database = databases_.back();
  ASSERT_TRUE(commit(std::string(kBlock / 2, 'v')).value());
  const std::size_t value_at = contents().find(std::string(kBlock / 2, 'v')) % kBlock;
  // The first has the right offset, and the second the right id.
  std::vector<std::byte> forged(2 * kBlock);
  wal::encode_commit(GetParam(), {database.note.file_id + 1, 9, 3 * kBlock},
                     std::span(forged).first(kBlock));
  wal::encode_commit(GetParam(), {database.note.file_id, 9, kBlock},
                     std::span(forged).last(kBlock));
  ASSERT_TRUE(commit(std::string(kBlock - value_at, 'v').append(as_text(forged))).value());
  ASSERT_EQ(contents().find(as_text(forged)), 3 * kBlock);
  EXPECT_EQ(database.recover(contents()), last_);
}

TEST_P(WriteAhead, LeavesOversizedCommitToDatabase) {
  const std::string before = contents();
  EXPECT_FALSE(commit(std::string(kHalfBlocks * kBlock, 'v')).value());
  EXPECT_EQ(contents(), before);
}

TEST_P(StampedWriteAhead, FlippedBitInLastCommitIsHarmlessOrKnownDamage) {
  std::string before;
  const std::size_t offset = commit_over_old_ones(before);
  const std::string file = contents();
  const raft::LogPosition end{raft::Index(last_), raft::Term(1)};
  std::size_t damaging = 0;
  for (std::size_t byte = offset; byte < offset + 2 * kBlock; ++byte) {
    std::string flipped = file;
    flipped[byte] ^= static_cast<char>(1 << random_() % 8);
    const wal::Contents found = read(flipped);
    ASSERT_EQ(found.damage, "") << byte;
    if (found.last_commit_torn) {
      ASSERT_EQ(found.damaged_commit, end) << byte;
      ++damaging;
    } else {
      ASSERT_EQ(databases_.back().recover(flipped), last_) << byte;
      ASSERT_TRUE(found.blemished) << byte;
    }
  }
  EXPECT_EQ(damaging, read(file).items.size());
}

TEST_P(StampedWriteAhead, DamagedStampsAndHeadersDoNotMakeCommitLookTorn) {
  std::string before;
  const std::size_t offset = commit_over_old_ones(before);
  std::string file = contents();
  file[offset + 200] ^= 1;
  for (std::size_t at = offset; at < offset + 2 * kBlock; at += wal::kSectorBytes) {
    for (const std::size_t byte : {at + random_() % 8, at + wal::kSectorBytes - 1 - random_() % 8})
      file[byte] = static_cast<char>(~file[byte]);
  }
  file[offset + 20] ^= 1;
  EXPECT_EQ(read(file).damaged_commit.value().index.value(), last_);
  file[offset + 70] ^= 1;
  EXPECT_EQ(read(file).damaged_commit, storage::kUnknownCommitEnd);
}

TEST_P(StampedWriteAhead, OldZeroedHalfWrittenOrGarbledSectorMeansTorn) {
  constexpr std::size_t kSector = wal::kSectorBytes;
  std::string before;
  const std::size_t offset = commit_over_old_ones(before);
  const std::string file = contents();
  for (std::size_t at = offset; at < offset + 2 * kBlock; at += kSector) {
    const std::string old = before.substr(at, kSector);
    const std::string written = file.substr(at, kSector);
    std::vector<std::string> sectors{old, std::string(kSector, '\0'), old};
    for (char& byte : sectors.back()) byte = static_cast<char>(random_());
    for (std::size_t border = 1; border < kSector; ++border) {
      sectors.push_back(written.substr(0, border) + old.substr(border));
      sectors.push_back(old.substr(0, border) + written.substr(border));
    }
    for (const std::string& sector : sectors) {
      const wal::Contents found = read(std::string(file).replace(at, kSector, sector));
      ASSERT_TRUE(found.damage.empty() && !found.damaged_commit) << at;
      ASSERT_TRUE(found.last_commit_torn || replay(databases_.back().last, found.items) == last_);
    }
  }
}

TEST_P(StampedWriteAhead, CommitWithLostSectorWasWholeIfAnotherHasBegun) {
  commit_blocks(3);
  std::string file = contents();
  for (const std::size_t at : {2 * kBlock, 3 * kBlock})
    file.replace(at, wal::kSectorBytes, wal::kSectorBytes, '\0');
  EXPECT_EQ(read(file).damaged_commit, storage::kUnknownCommitEnd);
}

TEST_P(StampedWriteAhead, RefusesDamageBeforeLastCommit) {
  commit_blocks(3);
  std::string file = contents();
  file[2 * kBlock + 130] ^= 1;
  EXPECT_EQ(read(file).damage, "raft.wal is damaged in commit 2");
}

INSTANTIATE_TEST_SUITE_P(Each, WriteAhead,
                         testing::Values(wal::Layout::kPlain, wal::Layout::kStamped));
INSTANTIATE_TEST_SUITE_P(Each, PlainWriteAhead, testing::Values(wal::Layout::kPlain));
INSTANTIATE_TEST_SUITE_P(Each, StampedWriteAhead, testing::Values(wal::Layout::kStamped));

TEST(WriteAheadFormat, BytesOfBothLayoutsAreFixed) {
  const auto checksum = [](wal::Layout layout) {
    const std::string items(5000, 'i');
    std::vector<std::byte> blocks(wal::commit_bytes(layout, items.size()));
    wal::encode_commit(layout, {1, 2, kBlock, as_bytes(items), {raft::Index(3), raft::Term(4)}},
                       blocks);
    return crc32c(blocks);
  };
  EXPECT_EQ(checksum(wal::Layout::kPlain), 0xe9e04141U);
  EXPECT_EQ(checksum(wal::Layout::kStamped), 0x825985e9U);
}

TEST(WriteAheadNote, DetectsEveryFlippedBit) {
  const std::string note(wal::encode_note({1, 2, 3}).text());
  EXPECT_EQ(wal::decode_note(as_bytes(note)).value().first_commit, 3U);
  for (std::size_t bit = 0; bit < 8 * note.size(); ++bit) {
    std::string flipped = note;
    flipped[bit / 8] ^= static_cast<char>(1 << bit % 8);
    EXPECT_FALSE(wal::decode_note(as_bytes(flipped))) << bit;
  }
}

}  // namespace
}  // namespace anchor::io::write_ahead_file_test
