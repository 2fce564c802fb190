#include "io/storage/obsolete_records.h"

#include <utility>

#include "core/storage/recovery.h"
#include "io/storage/log_database.h"

namespace anchor::io {

Result<void> ObsoleteRecords::add_all(const LmdbTransaction& transaction, raft::Index index) {
  add(index);
  // Records after the snapshot were not committed, so they are few.
  return db::truncate(transaction.bucket(db::kLogs), index.next());
}

Result<void> ObsoleteRecords::remove_some(const LmdbTransaction& transaction, Appended appended) {
  if (stored_ < last_) {
    const Bytes record = storage::encode_commit_index(cluster_id_, last_);
    Result<void> done =
        transaction.bucket(db::kStable).put(as_bytes(db::kDiscardedKey), record.view());
    if (!done) return done;
    stored_ = last_;
  }
  if (removed_ == last_) return {};
  // LMDB reads the first page of each large record that it removes, often from the disk. So their
  // removal is spread over most of the time until the next snapshot. Each step also rewrites a few
  // pages of the tree, so not every transaction makes one.
  constexpr std::size_t kLargeBytes = 2 << 10;
  constexpr std::uint64_t kStepBytes = 1 << 20;
  owed_.count += appended.count;
  owed_.bytes += appended.bytes;
  if (appended.bytes > appended.count * kLargeBytes && owed_.bytes < kStepBytes) return {};
  const Appended owed = std::exchange(owed_, {});
  const std::size_t most_records = 512 + 2 * owed.count;
  const std::uint64_t most_bytes = (16 << 10) + owed.bytes / 4 * 5;

  Result<LmdbCursor> cursor = transaction.bucket(db::kLogs).cursor();
  if (!cursor) return std::unexpected(cursor.error());
  const db::NumberBytes end = db::to_big_endian(last_.value());
  std::uint64_t bytes = 0;
  for (std::size_t count = 0; count < most_records && bytes < most_bytes; ++count) {
    const Result<std::optional<LmdbItem>> first = count == 0 ? cursor->first() : cursor->next();
    if (!first) return std::unexpected(first.error());
    if (!*first || as_text((*first)->key) > as_text(end)) {
      removed_ = last_;
      return {};
    }
    if ((*first)->value.size() >= kLargeBytes) {
      bytes += (*first)->value.size();
      // With each first page, the kernel maps at least 64 KiB around it.
      constexpr std::uint64_t kMappedRecords = 256;
      if (++large_removed_ % kMappedRecords == 0) transaction.release_pages();
    }
    if (Result<void> erased = cursor->erase(); !erased) return erased;
  }
  return {};
}

}  // namespace anchor::io
