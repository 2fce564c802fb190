#include "io/storage/smaller_copy.h"

#include <algorithm>
#include <filesystem>

#include "io/storage/log_database.h"

namespace anchor::io {
namespace {

// Appends the items of `from` to `to`, beginning at the key `first`.
Result<void> copy_bucket(const LmdbBucket& from, ByteView first, LmdbBucket to) {
  LmdbCursor cursor = TRY(from.cursor());
  Result<std::optional<LmdbItem>> item = first.empty() ? cursor.first() : cursor.seek(first);
  for (; item && *item; item = cursor.next()) {
    TRY(to.append((*item)->key, (*item)->value));
  }
  if (!item) return std::unexpected(item.error());
  return {};
}

// Returns whether the records from `first` on can be read and have at most `bytes` in total.
bool records_fit(const LmdbBucket& logs, raft::Index first, std::uint64_t bytes) {
  Result<LmdbCursor> cursor = logs.cursor();
  if (!cursor) return false;
  Result<std::optional<LmdbItem>> item = cursor->seek(db::to_big_endian(first.value()));
  for (; item && *item; item = cursor->next()) {
    if ((*item)->value.size() > bytes) return false;
    bytes -= (*item)->value.size();
  }
  return item.has_value();
}

}  // namespace

Result<SmallerCopy> SmallerCopy::begin(const std::string& directory, raft::Index cut) {
  TRY(db::remove_new_database(directory));
  Lmdb copy = TRY(db::open_database(directory, db::kNewDatabaseFile, Lmdb::Mode::kCreate));
  File file = TRY(File::open(directory + "/" + std::string(db::kNewDatabaseFile), O_RDONLY));
  return SmallerCopy(std::move(copy), std::move(file), cut);
}

bool SmallerCopy::pays_at_once(const std::string& directory, const Lmdb& database,
                               raft::Index cut) {
  constexpr std::uint64_t kSmallestFileBytes = 1 << 20;
  // Later batches wait for the copy.
  constexpr std::uint64_t kLargestCopyBytes = 256 << 20;
  std::error_code error;
  const std::uint64_t file_bytes =
      file_size(std::filesystem::path(directory) / kDatabaseFile, error);
  const Result<VolumeBytes> volume = volume_of(directory);
  if (error || !volume || file_bytes < kSmallestFileBytes) return false;
  // A record takes up to twice its size in the file.
  const std::uint64_t limit = std::min({file_bytes / 3, volume->free / 3, kLargestCopyBytes});
  bool fits = false;
  const Result<void> viewed = database.view([&](const LmdbTransaction& from) -> Result<void> {
    fits = records_fit(from.bucket(db::kLogs), cut.next(), limit);
    return {};
  });
  return viewed && fits;
}

Result<bool> SmallerCopy::add_part(const Lmdb& database, raft::Index committed) {
  constexpr std::uint64_t kCopiedAtOnce = 4 << 20;
  const auto records = TRY(db::read_records(database, copied_.next(), committed, kCopiedAtOnce));
  if (records.empty()) return false;
  std::uint64_t bytes = 0;
  Result<void> done = copy_.needs_larger_map() ? copy_.fit_map() : Result<void>();
  const auto append = [&](const LmdbTransaction& to) -> Result<void> {
    for (const auto& [index, value] : records) {
      bytes += value.size();
      TRY(to.bucket(db::kLogs).append(db::to_big_endian(index.value()), value.view()));
    }
    return {};
  };
  if (done) done = copy_.update(append);
  if (!done) return std::unexpected(done.error());
  copied_ = records.back().index;
  return bytes >= kCopiedAtOnce;
}

Result<void> SmallerCopy::finish(const Lmdb& database) {
  Result<void> copied = database.view([&](const LmdbTransaction& from) {
    return copy_.update([&](const LmdbTransaction& to) {
      const db::NumberBytes first = db::to_big_endian(copied_.next().value());
      const Result<void> done = copy_bucket(from.bucket(db::kStable), {}, to.bucket(db::kStable));
      return done ? copy_bucket(from.bucket(db::kLogs), first, to.bucket(db::kLogs)) : done;
    });
  });
  copy_.close();
  return copied;
}

}  // namespace anchor::io
