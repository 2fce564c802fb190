#include "io/storage/lmdb_check.h"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/random.h"
#include "io/storage/lmdb.h"
#include "tests/io/temporary_directory.h"
#include "tests/paths.h"

namespace anchor::io::lmdb_check_test {
namespace {

const std::size_t kPageBytes = lmdb_page_bytes();

std::string number_key(std::uint64_t number) {
  std::string key(8, '\0');
  for (std::size_t i = 0; i < 8; ++i) key[i] = static_cast<char>(number >> (56 - 8 * i));
  return key;
}

Result<Lmdb> open_file(const std::string& path, Lmdb::Mode mode) {
  return Lmdb::open(path, mode, {"logs", "stable"});
}

// Makes the changes of a Raft log: each transaction appends entries, some of them large, and
// sometimes removes entries from the end or from the beginning.
struct Log {
  std::uint64_t first = 1;
  std::uint64_t end = 1;

  Result<void> change(Random& random, const LmdbTransaction& transaction) {
    LmdbBucket logs = transaction.bucket("logs");
    const std::string state(random.below(100), 's');
    Result<void> done = transaction.bucket("stable").put(as_bytes("state"), as_bytes(state));
    if (random.one_in(5)) {
      for (std::uint64_t count = random.below(end - first + 1); done && count > 0; --count) {
        if (!logs.erase(as_bytes(number_key(--end)))) done = failure("cannot erase");
      }
    }
    if (random.one_in(10)) {
      for (std::uint64_t count = random.below(end - first + 1); done && count > 0; --count) {
        if (!logs.erase(as_bytes(number_key(first++)))) done = failure("cannot erase");
      }
    }
    for (std::uint64_t count = random.below(40); done && count > 0; --count) {
      const std::uint64_t bound = random.one_in(30) ? 20000 : 200;
      const std::string value(random.below(bound), 'v');
      done = logs.append(as_bytes(number_key(end++)), as_bytes(value));
    }
    return done;
  }
};

void write_file(const std::string& path, Random& random, int transaction_count) {
  auto lmdb = open_file(path, Lmdb::Mode::kCreate);
  ASSERT_TRUE(lmdb) << lmdb.error().message;
  Log log;
  for (int i = 0; i < transaction_count; ++i) {
    const auto updated = lmdb->update(
        [&](const LmdbTransaction& transaction) { return log.change(random, transaction); });
    ASSERT_TRUE(updated) << updated.error().message;
  }
}

// Reads everything, writes, and repeats both. Errors are accepted, crashes are not.
void exercise(const std::string& path) {
  auto lmdb = open_file(path, Lmdb::Mode::kOpen);
  if (!lmdb) return;
  const auto walk = [&](const LmdbTransaction& transaction) -> Result<void> {
    std::size_t sum = 0;
    for (const char* bucket : {"logs", "stable"}) {
      auto cursor = transaction.bucket(bucket).cursor();
      if (!cursor) return std::unexpected(cursor.error());
      for (auto item = cursor->first(); item && *item; item = cursor->next()) {
        for (const std::byte byte : (*item)->value) sum += std::to_integer<std::size_t>(byte);
      }
    }
    return sum == 1 ? failure("not a likely sum") : Result<void>();
  };
  Random random(1);
  for (int round = 0; round < 2; ++round) {
    if (!lmdb->view(walk)) return;
    const auto updated = lmdb->update([&](const LmdbTransaction& transaction) -> Result<void> {
      LmdbBucket logs = transaction.bucket("logs");
      auto cursor = logs.cursor();
      if (!cursor) return std::unexpected(cursor.error());
      for (int i = 0; i < 30; ++i) {
        const auto last = cursor->last();
        if (!last || !*last) break;
        if (auto erased = cursor->erase(); !erased) return erased;
      }
      Log log{.first = 1 << 20, .end = 1 << 20};
      return log.change(random, transaction);
    });
    if (!updated) return;
  }
}

// Exercises each of these versions of a file in a child process, because LMDB may crash. Returns
// the index of the version that made it crash; nullopt if none did.
std::optional<std::size_t> deadly_version(const std::vector<std::string>& versions) {
  const TemporaryDirectory temporary;
  const pid_t child = ::fork();
  if (child == 0) {
    for (std::size_t i = 0; i < versions.size(); ++i) {
      const std::string path = temporary.path_of(std::to_string(i));
      overwrite_file(path, versions[i]);
      exercise(path);
      std::filesystem::remove(path);
    }
    ::_exit(0);
  }
  int status = 0;
  ::waitpid(child, &status, 0);
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0) return std::nullopt;
  for (std::size_t i = 0; i < versions.size(); ++i) {
    if (std::filesystem::exists(temporary.path_of(std::to_string(i)))) return i;
  }
  return 0;  // it crashed before it wrote the first version
}

TEST(LmdbCheck, AcceptsMissingAndEmptyFiles) {
  const TemporaryDirectory temporary;
  EXPECT_EQ(check_lmdb_file(temporary.path_of("raft.db")).value().transaction, 0U);
  overwrite_file(temporary.path_of("raft.db"), "");
  EXPECT_EQ(check_lmdb_file(temporary.path_of("raft.db")).value().transaction, 0U);
}

TEST(LmdbCheck, DoesNotReportUnreadableFileAsDamaged) {
  const TemporaryDirectory temporary;
  const std::string path = temporary.path_of("raft.db");
  const auto error = [&] { return std::get<Error>(check_lmdb_file(path).error()).message; };
  // Even root cannot open a symbolic link to itself.
  std::filesystem::create_symlink("raft.db", path);
  EXPECT_EQ(error(), "cannot open " + path + ": Too many levels of symbolic links");
  std::filesystem::remove(path);
  // A directory can be opened but not read.
  std::filesystem::create_directory(path);
  EXPECT_EQ(error(), "cannot read " + path + ": Is a directory");
}

TEST(LmdbCheck, AcceptsAllFilesThatLmdbWrites) {
  for (std::uint64_t seed = 1; seed <= 3; ++seed) {
    const TemporaryDirectory temporary;
    const std::string path = temporary.path_of("raft.db");
    Random random(seed);
    auto lmdb = open_file(path, Lmdb::Mode::kCreate);
    ASSERT_TRUE(lmdb) << lmdb.error().message;
    EXPECT_EQ(check_lmdb_file(path).value().transaction, 1U);
    Log log;
    for (std::uint64_t transaction = 2; transaction <= 150; ++transaction) {
      ASSERT_TRUE(lmdb->update([&](const LmdbTransaction& t) { return log.change(random, t); }));
      const auto checked = check_lmdb_file(path);
      ASSERT_TRUE(checked) << "seed " << seed;
      EXPECT_EQ(checked->transaction, transaction);
      EXPECT_FALSE(checked->failed_commit);
    }
  }
}

TEST(LmdbCheck, RefusesTruncatedFile) {
  const TemporaryDirectory temporary;
  const std::string path = temporary.path_of("raft.db");
  Random random(4);
  ASSERT_NO_FATAL_FAILURE(write_file(path, random, 20));
  const std::string whole = file_text(path);
  for (std::size_t size = 1; size < 2 * kPageBytes; size += 97) {
    overwrite_file(path, whole.substr(0, size));
    EXPECT_FALSE(check_lmdb_file(path)) << size;
  }
}

// The part of a meta page that changes with each transaction.
struct MetaBytes {
  explicit MetaBytes(std::uint64_t transaction) : offset(transaction % 2 * kPageBytes + 32) {}
  static constexpr std::size_t kSize = 120;
  static constexpr std::size_t kNumbers = 104;  // last page, transaction
  std::size_t offset;
};

// Returns all keys and values that LMDB reads from the file, or its error.
std::string items_of(const std::string& path) {
  auto lmdb = open_file(path, Lmdb::Mode::kOpen);
  if (!lmdb) return lmdb.error().message;
  std::string items;
  const auto viewed = lmdb->view([&](const LmdbTransaction& transaction) -> Result<void> {
    for (const char* bucket : {"logs", "stable"}) {
      auto cursor = transaction.bucket(bucket).cursor();
      if (!cursor) return std::unexpected(cursor.error());
      for (auto item = cursor->first(); item && *item; item = cursor->next()) {
        items.append(as_text((*item)->key)).append(as_text((*item)->value));
      }
    }
    return {};
  });
  return viewed ? items : viewed.error().message;
}

// Stops the write of a meta page after any number of bytes, and also the write with which LMDB then
// restores the old page. Each time the transaction must be complete or absent.
TEST(LmdbCheck, CompletesMetaPageAfterFailedWrite) {
  const TemporaryDirectory temporary;
  const std::string path = temporary.path_of("raft.db");
  Random random(5);
  // 257 differs in two bytes from 255, the number that the same meta page had before.
  constexpr std::uint64_t kTransaction = 257;
  ASSERT_NO_FATAL_FAILURE(write_file(path, random, kTransaction - 2));
  const std::string before = file_text(path);
  const std::string items_before = items_of(path);
  {
    auto lmdb = open_file(path, Lmdb::Mode::kOpen);
    ASSERT_TRUE(lmdb->update([&](const LmdbTransaction& transaction) {
      return transaction.bucket("logs").append(as_bytes("\xff"), as_bytes(std::string(9000, 'n')));
    }));
  }
  const std::string after = file_text(path);
  const std::string items_after = items_of(path);
  ASSERT_EQ(check_lmdb_file(path)->transaction, kTransaction);

  const MetaBytes meta(kTransaction);
  const std::string old_meta = before.substr(meta.offset, meta.kSize);
  const std::string new_meta = after.substr(meta.offset, meta.kSize);
  const std::string taken_back = new_meta.substr(0, meta.kNumbers) + old_meta.substr(meta.kNumbers);
  int completed = 0;
  for (std::size_t written = 0; written <= meta.kSize; written += written == 112 ? 1 : 7) {
    for (std::size_t rewritten = 0; rewritten <= meta.kSize; rewritten += 8) {
      std::string torn = old_meta;
      torn.replace(0, written, new_meta, 0, written);
      torn.replace(0, rewritten, taken_back, 0, rewritten);
      std::string contents = after;
      overwrite_file(path, contents.replace(meta.offset, meta.kSize, torn));
      SCOPED_TRACE(std::to_string(written) + " bytes, then " + std::to_string(rewritten));
      const auto checked = check_lmdb_file(path);
      ASSERT_TRUE(checked) << std::get<LmdbDamage>(checked.error()).message;
      EXPECT_EQ(checked->failed_commit, torn != old_meta && torn != new_meta);
      const bool there = checked->transaction == kTransaction;
      EXPECT_TRUE(there || checked->transaction == kTransaction - 1);
      ASSERT_EQ(items_of(path), there ? items_after : items_before);
      completed += there ? 1 : 0;
    }
  }
  EXPECT_GT(completed, 0);
}

TEST(LmdbCheck, RefusesDamageInNewestTransaction) {
  const TemporaryDirectory temporary;
  const std::string path = temporary.path_of("raft.db");
  Random random(8);
  constexpr std::uint64_t kTransaction = 23;
  ASSERT_NO_FATAL_FAILURE(write_file(path, random, kTransaction - 1));
  const std::string whole = file_text(path);
  for (const std::size_t offset : {48, 96}) {  // the numbers of the two root pages
    std::string damaged = whole;
    damaged[MetaBytes(kTransaction).offset + offset] ^= 1;
    overwrite_file(path, damaged);
    EXPECT_FALSE(check_lmdb_file(path)) << offset;
  }
}

TEST(LmdbCheck, RefusesMetaPageWhoseWriteWasLost) {
  const TemporaryDirectory temporary;
  const std::string path = temporary.path_of("raft.db");
  Random random(9);
  ASSERT_NO_FATAL_FAILURE(write_file(path, random, 20));
  const std::string before = file_text(path);
  {
    auto lmdb = open_file(path, Lmdb::Mode::kOpen);
    Log log{.first = 1 << 20, .end = 1 << 20};
    for (int i = 0; i < 2; ++i) {
      ASSERT_TRUE(lmdb->update([&](const LmdbTransaction& t) { return log.change(random, t); }));
    }
  }
  const MetaBytes lost(22);
  std::string contents = file_text(path);
  contents.replace(lost.offset, lost.kSize, before, lost.offset, lost.kSize);
  overwrite_file(path, contents);
  EXPECT_FALSE(check_lmdb_file(path));
}

TEST(LmdbCheck, FlippedBitIsRefusedOrHarmless) {
  const TemporaryDirectory temporary;
  const std::string path = temporary.path_of("raft.db");
  Random random(6);
  ASSERT_NO_FATAL_FAILURE(write_file(path, random, 25));
  const std::string whole = file_text(path);
  std::vector<std::string> accepted;
  std::vector<std::size_t> flipped_bits;
  for (int i = 0; i < 400; ++i) {
    // Prefers the meta pages, which are the first two, and the headers of pages.
    const std::size_t page_count = random.one_in(4) ? 2 : whole.size() / kPageBytes;
    const std::size_t page = random.below(page_count);
    const std::size_t offset = random.below(random.one_in(4) ? kPageBytes : 160);
    const std::size_t bit = random.below(8);
    std::string damaged = whole;
    damaged[page * kPageBytes + offset] ^= static_cast<char>(1 << bit);
    overwrite_file(path, damaged);
    if (!check_lmdb_file(path)) continue;
    accepted.push_back(file_text(path));
    flipped_bits.push_back(8 * (page * kPageBytes + offset) + bit);
  }
  EXPECT_LT(accepted.size(), 360u);
  const std::optional<std::size_t> deadly = deadly_version(accepted);
  EXPECT_FALSE(deadly) << "bit " << flipped_bits[*deadly];
}

// With a wrong header, LMDB would free the pages of other values, and then overwrite them.
TEST(LmdbCheck, DamagedHeaderOfLargeRecordHarmsNoOtherRecord) {
  const std::string value(10'000, 'v');
  const auto append = [&](const LmdbTransaction& transaction, std::uint64_t number) {
    return transaction.bucket("logs").append(as_bytes(number_key(number)), as_bytes(value));
  };
  // Erases the first of three records, appends more, and returns the items.
  const auto items_after = [&](std::size_t damaged_byte, char bits) {
    const TemporaryDirectory temporary;
    const std::string path = temporary.path_of("raft.db");
    EXPECT_TRUE(open_file(path, Lmdb::Mode::kCreate)->update([&](const LmdbTransaction& to) {
      return append(to, 1) && append(to, 2) ? append(to, 3) : failure("cannot append");
    }));
    std::string contents = file_text(path);
    char& damaged = contents[contents.find(value) - 16 + damaged_byte];
    damaged = static_cast<char>(damaged ^ bits);
    overwrite_file(path, contents);
    EXPECT_TRUE(check_lmdb_file(path));
    {
      Lmdb lmdb = open_file(path, Lmdb::Mode::kOpen).value();
      EXPECT_TRUE(lmdb.update([](const LmdbTransaction& from) {
        LmdbCursor cursor = from.bucket("logs").cursor().value();
        return cursor.first() ? cursor.erase() : failure("no record");
      }));
      for (std::uint64_t number = 4; number < 10; ++number) {
        EXPECT_TRUE(lmdb.update([&](const LmdbTransaction& to) { return append(to, number); }));
      }
    }
    EXPECT_TRUE(check_lmdb_file(path));
    return items_of(path);
  };
  const std::string sound = items_after(0, 0);
  for (std::size_t byte = 0; byte < 16; ++byte) {
    for (const char bits : {'\x04', '\x10'}) EXPECT_TRUE(items_after(byte, bits) == sound) << byte;
  }
}

TEST(LmdbCheck, MisplacedPageIsRefusedOrHarmless) {
  const TemporaryDirectory temporary;
  const std::string path = temporary.path_of("raft.db");
  Random random(7);
  ASSERT_NO_FATAL_FAILURE(write_file(path, random, 25));
  const std::string whole = file_text(path);
  const std::size_t page_count = whole.size() / kPageBytes;
  std::vector<std::string> accepted;
  for (int i = 0; i < 200; ++i) {
    const std::size_t from = random.below(page_count);
    const std::size_t to = random.below(page_count);
    std::string damaged = whole;
    damaged.replace(to * kPageBytes, kPageBytes, whole.substr(from * kPageBytes, kPageBytes));
    overwrite_file(path, damaged);
    if (check_lmdb_file(path)) accepted.push_back(file_text(path));
  }
  EXPECT_LT(accepted.size(), 180u);
  EXPECT_FALSE(deadly_version(accepted));
}

}  // namespace
}  // namespace anchor::io::lmdb_check_test
