#include "io/storage/log_database.h"

#include <algorithm>
#include <functional>
#include <future>
#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "core/codec/format_versions.h"
#include "core/storage/hard_state_file.h"

namespace anchor::io::db {
namespace {

namespace fs = std::filesystem;

std::unexpected<Error> unsupported_format(std::uint64_t number) {
  return failure("raft.db has the unsupported format version " + std::to_string(number) +
                 "; this server supports versions up to " + std::to_string(kv::kFeatureLevel));
}

// Fails if this version does not know the format. Prefers the notes, which have a checksum.
Result<raft::FeatureNote> read_features(const LmdbTransaction& transaction,
                                        const codec::DatabaseNotes& notes) {
  if (notes.features.level > kv::kFeatureLevel) return unsupported_format(notes.features.level);
  if (notes.kept()) return notes.features;
  const std::optional<ByteView> version =
      TRY(transaction.bucket(kStable).get(as_bytes(kFormatVersionKey)));
  if (!version || version->size() != sizeof(NumberBytes)) {
    return storage::refusal("the format version is missing");
  }
  const std::uint64_t number = from_big_endian(*version);
  if (number < codec::kFirstDirectoryFormat || number > kv::kFeatureLevel)
    return unsupported_format(number);
  const std::optional<ByteView> index =
      TRY(transaction.bucket(kStable).get(as_bytes(kAccessControlKey)));
  if (!index) return raft::FeatureNote{number};
  if (index->size() != sizeof(NumberBytes))
    return storage::refusal("the note on access control is damaged");
  return raft::FeatureNote{number, raft::Index(from_big_endian(*index))};
}

// Reads the records after `after` in parts, so that only two parts are in memory. Another thread
// reads the next part meanwhile: from the disk, that takes longer than applying it.
storage::ReadRecords records_after(const Lmdb& database, raft::Index after) {
  return [&database, after](const storage::TakeRecord& take) -> Result<void> {
    constexpr std::uint64_t kPartBytes = 4 << 20;
    constexpr raft::Index kLast(UINT64_MAX);
    const auto read_after = [&](raft::Index done) {
      return std::async(read_records, std::cref(database), done.next(), kLast, kPartBytes);
    };
    raft::Index done = after;
    for (auto next = read_after(done); next.valid();) {
      const auto records = TRY(next.get());
      if (records.empty()) break;
      const bool ascends = std::exchange(done, records.back().index) < records.back().index;
      if (ascends && done != kLast) next = read_after(done);
      for (const storage::StoredRecord& record : records) {
        TRY(take(record));
      }
      if (!ascends) return storage::refusal("the log's keys are out of order");
    }
    return {};
  };
}

// Returns the state in the database, or else in the second copy; an empty one if both are lost.
codec::StableState any_state_of(const storage::StoredMember& stored) {
  if (auto state = codec::decode_stable_state(stored.stable_state.value_or(Bytes()))) return *state;
  const auto file = storage::read_hard_state_file(stored.hard_state_file.value_or(Bytes()));
  return file ? file->state : codec::StableState{};
}

}  // namespace

NumberBytes to_big_endian(std::uint64_t number) {
  NumberBytes bytes{};
  for (std::size_t i = 0; i < bytes.size(); ++i) bytes[i] = std::byte(number >> (56 - 8 * i));
  return bytes;
}

std::uint64_t from_big_endian(ByteView bytes) {
  std::uint64_t number = 0;
  for (const std::byte byte : bytes) number = number << 8 | std::to_integer<std::uint64_t>(byte);
  return number;
}

Result<Lmdb> open_database(const fs::path& directory, std::string_view name, Lmdb::Mode mode) {
  return Lmdb::open(directory / name, mode, {std::string(kLogs), std::string(kStable)});
}

Result<void> write_new_database(const fs::path& directory, const codec::StableState& state,
                                const Lmdb::Body& fill) {
  TRY(remove_new_database(directory));
  Lmdb database = TRY(open_database(directory, kNewDatabaseFile, Lmdb::Mode::kCreate));
  return database.update([&](const LmdbTransaction& transaction) -> Result<void> {
    TRY(put_stable_state(transaction, state));
    return fill(transaction);
  });
}

Result<void> install_new_database(const fs::path& directory) {
  const Result<void> renamed =
      rename_durably(directory / kNewDatabaseFile, directory / kDatabaseFile);
  return renamed ? remove_new_database(directory) : renamed;
}

Result<void> remove_new_database(const fs::path& directory) {
  for (const std::string_view name : {kNewDatabaseFile, kNewDatabaseLockFile}) {
    std::error_code error;
    fs::remove(directory / name, error);
    if (error)
      return std::unexpected(
          system_error("cannot remove " + (directory / name).string(), error.value()));
  }
  return {};
}

Result<void> write_whole_copy(const fs::path& directory, const File& database) {
  TRY(remove_new_database(directory));
  const std::uint64_t bytes = database.size_bytes().value_or(0);
  if (const auto volume = volume_of(directory); volume && volume->free < bytes)
    return failure("raft.db needs " + std::to_string(bytes) + " bytes of free disk space");
  const Result<File> copy = File::open(directory / kNewDatabaseFile, O_WRONLY | O_CREAT | O_EXCL);
  return copy ? copy_durably(database, *copy) : std::unexpected(copy.error());
}

Result<std::vector<storage::StoredRecord>> read_records(const Lmdb& database, raft::Index first,
                                                        raft::Index last, std::uint64_t max_bytes) {
  std::vector<storage::StoredRecord> records;
  const Result<void> viewed = database.view([&](const LmdbTransaction& from) -> Result<void> {
    LmdbCursor cursor = TRY(from.bucket(kLogs).cursor());
    // From the very first key, if possible, so that a key that is too short is noticed.
    auto item =
        first <= raft::Index(1) ? cursor.first() : cursor.seek(to_big_endian(first.value()));
    std::vector<std::pair<raft::Index, ByteView>> found;
    std::size_t bytes = 0;
    for (; item && *item && bytes < max_bytes; item = cursor.next()) {
      if ((*item)->key.size() != sizeof(NumberBytes)) {
        return storage::refusal("a key of the log is not an index");
      }
      const raft::Index index(from_big_endian((*item)->key));
      if (index > last) break;
      found.emplace_back(index, (*item)->value);
      bytes += (*item)->value.size();
    }
    if (!item) return std::unexpected(item.error());
    const auto values = std::views::values(found);
    database.prefetch({values.begin(), values.end()});
    // In one buffer: the allocator would reuse many small ones for the store's items, and these
    // would then be scattered over the memory of several threads.
    Buffer buffer(bytes);
    std::byte* end = buffer.data();
    for (const auto& [index, value] : found) end = std::copy_n(value.data(), value.size(), end);
    const Bytes all = std::move(buffer).freeze();
    for (std::size_t at = 0; const auto& [index, value] : found) {
      records.push_back({index, all.slice(at, value.size())});
      at += value.size();
    }
    return {};
  });
  if (!viewed) return std::unexpected(viewed.error());
  return records;
}

std::vector<raft::Entry> decode_records(raft::ClusterId cluster_id, raft::Index first,
                                        std::span<const storage::StoredRecord> records) {
  std::vector<raft::Entry> entries;
  for (const storage::StoredRecord& record : records) {
    auto entry = codec::decode_log_record(cluster_id, first + entries.size(), record.bytes);
    if (!entry) break;
    entries.push_back(*std::move(entry));
  }
  return entries;
}

Result<storage::StoredMember> read_member(const fs::path& directory, const Lmdb& database) {
  storage::StoredMember stored;
  stored.hard_state_file = TRY(read_file(directory / kHardStateFile));
  const Result<void> viewed = database.view([&](const LmdbTransaction& transaction) {
    std::optional<Bytes> contradicted;
    std::optional<Bytes> discarded;
    for (const auto& [key, value] :
         {std::pair(kStateKey, &stored.stable_state), std::pair(kMembershipKey, &stored.membership),
          std::pair(kCommitIndexKey, &stored.commit_index),
          std::pair(kContradictedKey, &contradicted), std::pair(kDiscardedKey, &discarded),
          std::pair(kMemberRecordsKey, &stored.member_records)}) {
      const Result<std::optional<ByteView>> found = transaction.bucket(kStable).get(as_bytes(key));
      if (!found) return Result<void>(std::unexpected(found.error()));
      if (*found) *value = Bytes::copy_of(**found);
    }
    stored.contradicted = contradicted.has_value();
    const codec::StableState state = any_state_of(stored);
    // If the index is damaged, recovery verifies all records.
    stored.discarded_index =
        storage::decode_commit_index(state.cluster_id, discarded.value_or(Bytes()))
            .value_or(raft::Index());
    const Result<raft::FeatureNote> features = read_features(transaction, state.notes);
    if (!features) return Result<void>(std::unexpected(features.error()));
    stored.features = *features;
    return Result<void>();
  });
  if (!viewed) return std::unexpected(viewed.error());
  stored.records = records_after(database, stored.discarded_index);
  return stored;
}

Result<std::optional<WriteAheadFile::Move>> read_write_ahead(const fs::path& directory,
                                                             const Lmdb& database,
                                                             storage::StoredMember& stored,
                                                             CutRecords cut) {
  std::optional<wal::Note> note = wal::Note();
  const Result<void> viewed = database.view([&](const LmdbTransaction& from) -> Result<void> {
    const auto found = TRY(from.bucket(kStable).get(as_bytes(kWriteAheadKey)));
    if (found) note = wal::decode_note(*found);
    return {};
  });
  if (!viewed) return std::unexpected(viewed.error());
  Result<wal::Contents> contents =
      note ? WriteAheadFile::read(directory, *note)
           : wal::Contents{.damage = "the note on raft.wal in raft.db is damaged"};
  if (!contents) return std::unexpected(contents.error());
  stored.write_ahead_damage = contents->damage;
  stored.only_gaps = contents->only_gaps;
  stored.last_commit_torn =
      contents->last_commit_torn || has_entry(directory, kUnconfirmedCommitFile);
  stored.damaged_commit = contents->damaged_commit;
  if (!note || note->file_bytes == 0) return std::nullopt;

  const wal::Changes changes = wal::changes_of(contents->items);
  std::vector<storage::StoredRecord> newest;
  if (cut == CutRecords::kSkip && changes.compact_to > stored.discarded_index &&
      kv::level_has(stored.features.level, kv::Capability::kLongLog)) {
    stored.discarded_index = changes.compact_to;
    stored.records = records_after(database, stored.discarded_index);
  }
  for (const wal::Item& record : changes.records) {
    if (record.index > stored.discarded_index)
      newest.push_back({record.index, Bytes::copy_of(record.bytes)});
  }
  stored.records = [older = std::move(stored.records),
                    newer = storage::records_in_memory(std::move(newest))](const auto& take) {
    const Result<void> taken = older(take);
    return taken ? newer(take) : taken;
  };
  if (changes.commit_index) stored.commit_index = Bytes::copy_of(*changes.commit_index);
  if (changes.member_records) stored.member_records = Bytes::copy_of(*changes.member_records);
  return WriteAheadFile::Move{std::move(contents->items), note->retired()};
}

Result<void> put_stable_state(const LmdbTransaction& transaction, const codec::StableState& state) {
  const raft::FeatureNote& features = state.notes.features;
  ANCHOR_ASSERT(features.level >= kv::kLowestLevel);
  LmdbBucket stable = transaction.bucket(kStable);
  TRY(stable.put(as_bytes(kFormatVersionKey), to_big_endian(features.level)));
  TRY(stable.put(as_bytes(kAccessControlKey), to_big_endian(features.access_index.value())));
  return stable.put(as_bytes(kStateKey), codec::encode_stable_state(state).view());
}

Result<void> put_contradicted(const LmdbTransaction& transaction, const raft::PersistBatch& batch) {
  if (!batch.contradicted) return {};
  LmdbBucket stable = transaction.bucket(kStable);
  if (*batch.contradicted) return stable.put(as_bytes(kContradictedKey), as_bytes(""));
  const Result<bool> erased = stable.erase(as_bytes(kContradictedKey));
  if (!erased) return std::unexpected(erased.error());
  return {};
}

Result<void> put_commit_index(const LmdbTransaction& transaction, raft::ClusterId cluster_id,
                              raft::Index index) {
  const Bytes record = storage::encode_commit_index(cluster_id, index);
  return transaction.bucket(kStable).put(as_bytes(kCommitIndexKey), record.view());
}

Result<void> put_member_records(const LmdbTransaction& transaction, raft::ClusterId cluster_id,
                                std::span<const raft::PersistBatch> batches) {
  for (auto batch = batches.rbegin(); batch != batches.rend(); ++batch) {
    if (!batch->member_records) continue;
    const Bytes record = codec::encode_member_records(cluster_id, *batch->member_records);
    return transaction.bucket(kStable).put(as_bytes(kMemberRecordsKey), record.view());
  }
  return {};
}

Result<void> append_entries(const LmdbBucket& logs, raft::ClusterId cluster_id,
                            std::span<const raft::Entry> entries) {
  LmdbCursor cursor = TRY(logs.cursor());
  for (const raft::Entry& entry : entries) {
    TRY(cursor.append(to_big_endian(entry.index.value()),
                      codec::encode_log_record(cluster_id, entry).view()));
  }
  return {};
}

Result<void> put_changes(const LmdbTransaction& transaction, const wal::Changes& changes,
                         const wal::Note& note) {
  LmdbCursor cursor = TRY(transaction.bucket(kLogs).cursor());
  for (const wal::Item& record : changes.records) {
    TRY(cursor.append(to_big_endian(record.index.value()), record.bytes));
  }
  LmdbBucket stable = transaction.bucket(kStable);
  Result<void> done = stable.put(as_bytes(kWriteAheadKey), wal::encode_note(note).view());
  if (done && changes.commit_index)
    done = stable.put(as_bytes(kCommitIndexKey), *changes.commit_index);
  if (done && changes.member_records)
    done = stable.put(as_bytes(kMemberRecordsKey), *changes.member_records);
  return done;
}

Result<void> replace_records(const LmdbBucket& logs, const std::map<raft::Index, Bytes>& records) {
  LmdbCursor cursor = TRY(logs.cursor());
  for (const auto& [index, bytes] : records) {
    const NumberBytes key = to_big_endian(index.value());
    const std::optional<LmdbItem> old = TRY(cursor.seek(key));
    // Only a cursor may erase these values (lmdb_overflow.h).
    Result<void> done = old && as_text(old->key) == as_text(key) ? cursor.erase() : Result<void>();
    if (done) done = LmdbBucket(logs).put(key, bytes.view());
    if (!done) return done;
  }
  return {};
}

Result<void> truncate(const LmdbBucket& logs, raft::Index from) {
  LmdbCursor cursor = TRY(logs.cursor());
  const NumberBytes first = to_big_endian(from.value());
  while (true) {
    const std::optional<LmdbItem> last = TRY(cursor.last());
    if (!last || as_text(last->key) < as_text(first)) return {};
    TRY(cursor.erase());
  }
}

Result<void> ObsoleteRecords::add_all(const LmdbTransaction& transaction, raft::Index index) {
  add(index);
  // Records after the snapshot were not committed, so they are few.
  return truncate(transaction.bucket(kLogs), index.next());
}

Result<void> ObsoleteRecords::remove_some(const LmdbTransaction& transaction, Appended appended) {
  if (stored_ < last_) {
    const Bytes record = storage::encode_commit_index(cluster_id_, last_);
    TRY(transaction.bucket(kStable).put(as_bytes(kDiscardedKey), record.view()));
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

  LmdbCursor cursor = TRY(transaction.bucket(kLogs).cursor());
  const NumberBytes end = to_big_endian(last_.value());
  std::uint64_t bytes = 0;
  for (std::size_t count = 0; count < most_records && bytes < most_bytes; ++count) {
    const Result<std::optional<LmdbItem>> first = count == 0 ? cursor.first() : cursor.next();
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
    TRY(cursor.erase());
  }
  return {};
}

}  // namespace anchor::io::db
