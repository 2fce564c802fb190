#include "io/storage/log_store.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <functional>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/assert.h"
#include "core/storage/recovery.h"
#include "io/storage/lmdb_check.h"

namespace anchor::io {
namespace {

static_assert(wal::kLargestFileBytes <= storage::kTornBytesMost);

// Returns the last index of a log that ends at `last`, after the entries are appended.
raft::Index last_index_after(raft::Index last, std::span<const raft::Entry> entries) {
  for (const raft::Entry& entry : entries) {
    ANCHOR_ASSERT(entry.index == last.next());
    last = entry.index;
  }
  return last;
}

db::ObsoleteRecords::Appended appended_by(std::span<const raft::PersistBatch> batches) {
  db::ObsoleteRecords::Appended appended;
  for (const raft::PersistBatch& batch : batches) {
    appended.count += batch.entries.size();
    for (const raft::Entry& entry : batch.entries) appended.bytes += raft::entry_bytes(entry);
  }
  return appended;
}

// Returns whether a commit to the database costs less than writing the entries twice. It needs a
// second sync and about ten pages of the tree, and the records of small entries cost more time
// than their bytes: they are cheaper on the write-ahead file's thread.
bool skips_write_ahead(const db::ObsoleteRecords::Appended& appended) {
  constexpr std::uint64_t kLeastBytes = 64 << 10;
  constexpr std::uint64_t kLeastEntryBytes = 2 << 10;
  return appended.bytes >= std::max(kLeastBytes, appended.count * kLeastEntryBytes);
}

// Returns whether a commit took much longer than its bytes explain.
bool shows_slow_syncs(std::chrono::nanoseconds time, std::uint64_t bytes) {
  constexpr std::uint64_t kSlowBytesPerMillisecond = 20 << 10;
  return time > 50ms + std::chrono::milliseconds(bytes / kSlowBytesPerMillisecond);
}

// Returns whether the batch may make the store create, rename or remove a file.
bool uses_paths(const raft::PersistBatch& batch) {
  return batch.shrink || batch.compact_to || batch.features || batch.renews_small_files ||
         batch.rewrites_log;
}

// Returns whether write_missing_files() can finish the work on files that this error has stopped.
bool can_be_repeated(const Error& error) {
  return error.kind == Error::Kind::kMissing || error.error_number == EMFILE ||
         error.error_number == ENFILE;
}

// The note's level is also the directory's format, and no format below kLowestLevel is written. The
// state may still have a lower level, as it has whenever a raise is in the log but not applied.
raft::FeatureNote in_writable_format(raft::FeatureNote note) {
  note.level = std::max(note.level, kv::kLowestLevel);
  return note;
}

// Stores what a start has found out, together with its new boot.
Result<void> put_recovered(const LmdbTransaction& transaction,
                           const storage::RecoveredMember& member, const repair::Mends& mends,
                           db::ObsoleteRecords& obsolete) {
  const codec::StableState stable = storage::stable_state_of(member.raft);
  Result<void> done = db::replace_records(transaction.bucket(db::kLogs), mends.records);
  if (done && mends.discarded > raft::Index()) {
    obsolete.add(mends.discarded);
    done = obsolete.remove_some(transaction, {});
  }
  if (done && member.records_obsolete) done = obsolete.add_all(transaction, member.raft.base.index);
  if (done && member.records_obsolete) done = obsolete.remove_some(transaction, {});
  if (done && member.raft.commit_index > raft::Index())
    done = db::put_commit_index(transaction, stable.cluster_id, member.raft.commit_index);
  return done ? db::put_stable_state(transaction, stable) : done;
}

// Creates a member's files, and opens them. The complete database is renamed into place last: if it
// exists, everything else does too.
Result<OpenedLogStore> make_member(const DataDirectory& directory, codec::StableState initial,
                                   const raft::FeatureNote& features, const Lmdb::Body& fill) {
  ANCHOR_ASSERT(initial.boot == raft::Boot());
  initial.notes.features = in_writable_format(features);
  TRY(directory.write_file_durably(kHardStateFile, storage::new_hard_state_file(initial).view()));
  TRY(WriteAheadFile::remove(directory.path()));
  TRY(db::write_new_database(directory.path(), initial, fill));
  TRY(db::install_new_database(directory.path()));
  LoadedMember loaded = TRY(load_member(directory.path(), {}));
  return LogStore::count_start(directory, std::move(loaded));
}

}  // namespace

LogStore::LogStore(std::string directory, Lmdb database, File database_file, HardStateCopy copy,
                   db::ObsoleteRecords obsolete, const raft::Recovered& recovered)
    : directory_(std::move(directory)),
      cluster_id_(recovered.cluster_id),
      database_(std::move(database)),
      database_file_(std::move(database_file)),
      copy_(std::move(copy)),
      stable_(storage::stable_state_of(recovered)),
      last_index_(recovered.last_index()),
      obsolete_(obsolete),
      cut_(std::max(obsolete.last(), recovered.base.index)),
      committed_(recovered.commit_index) {}

LogStore::~LogStore() {
  if (!broken_ && find_missing().empty()) static_cast<void>(retire_write_ahead_file());
}

Result<std::optional<OpenedLogStore>> LogStore::open(const DataDirectory& directory,
                                                     const LogStoreOpening& opening) {
  const LmdbFileFound database = TRY(check_database(directory.path(), LmdbMetaPages::kRewrite));
  auto loaded = TRY(load_if_member(directory.path(), database, opening));
  if (!loaded) return std::nullopt;
  OpenedLogStore opened = TRY(count_start(directory, *std::move(loaded)));
  return opened;
}

Result<OpenedLogStore> LogStore::count_start(const DataDirectory& directory, LoadedMember loaded) {
  storage::RecoveredMember& member = loaded.recovered;
  Lmdb database = TRY(db::open_database(directory.path(), kDatabaseFile, Lmdb::Mode::kOpen));
  SnapshotFiles snapshots = TRY(SnapshotFiles::open(directory.path()));
  std::vector<RemovedFile> unfinished =
      TRY(snapshots.remove_unfinished(member.store.snapshot_bytes()));

  // The previous process may have stopped in shrink().
  TRY(db::remove_new_database(directory.path()));

  // Counts this start in both copies before other servers learn of it. The same transaction
  // converts an older format, whose files are all valid in the newer one.
  member.raft.features = in_writable_format(member.raft.features);
  const codec::StableState stable = storage::stable_state_of(member.raft);
  db::ObsoleteRecords obsolete(stable.cluster_id, loaded.discarded_index);
  const Result<void> counted =
      database.update([&](const LmdbTransaction& transaction) -> Result<void> {
        // The file's last commit may never have been synced. This makes it durable.
        if (const auto& move = loaded.write_ahead) {
          Result<void> done =
              db::put_changes(transaction, wal::changes_of(move->items), move->note);
          if (done && loaded.skipped_index > loaded.discarded_index) {
            obsolete.add(loaded.skipped_index);
            done = obsolete.remove_some(transaction, {});
          }
          if (!done) return done;
        }
        return put_recovered(transaction, member, loaded.mends, obsolete);
      });
  if (!counted) return std::unexpected(counted.error());
  HardStateCopy copy = TRY(HardStateCopy::open(directory.path(), stable));

  File file = TRY(File::open(directory.path_of(kDatabaseFile), O_RDONLY));
  std::unique_ptr<LogStore> store(new LogStore(directory.path(), std::move(database),
                                               std::move(file), std::move(copy), obsolete,
                                               member.raft));
  Result<void> renewed = WriteAheadFile::remove(directory.path());
  if (renewed) renewed = repair::remove_fetched(snapshots);
  if (renewed) renewed = store->fit_write_ahead_file();
  if (!renewed) return std::unexpected(renewed.error());
  store->note_places();
  return OpenedLogStore{std::move(store),
                        std::move(member.raft),
                        std::move(member.store),
                        std::move(snapshots),
                        std::move(member.damaged_snapshots),
                        std::move(member.copy_damage),
                        std::move(unfinished)};
}

Result<OpenedLogStore> LogStore::create(const DataDirectory& directory,
                                        const codec::StableState& initial,
                                        std::span<const raft::Entry> entries,
                                        const raft::FeatureNote& features) {
  return make_member(directory, initial, features, [&](const LmdbTransaction& transaction) {
    return db::append_entries(transaction.bucket(db::kLogs), initial.cluster_id, entries);
  });
}

Result<OpenedLogStore> LogStore::create_joiner(const DataDirectory& directory,
                                               const codec::StableState& initial,
                                               const raft::Configuration& members,
                                               const raft::FeatureNote& features) {
  ANCHOR_ASSERT(members.has(initial.self) && initial.hard_state == raft::HardState());
  return make_member(directory, initial, features, [&](const LmdbTransaction& transaction) {
    const Bytes record = codec::encode_membership(initial.cluster_id, members);
    return transaction.bucket(db::kStable).put(as_bytes(db::kMembershipKey), record.view());
  });
}

Result<void> LogStore::commit(std::span<const raft::PersistBatch> batches) {
  const std::lock_guard lock(commit_mutex_);
  if (broken_) return std::unexpected(*broken_);
  ANCHOR_ASSERT(!interrupted_);
  if (std::ranges::none_of(batches, uses_paths)) return break_on_error(write(batches));

  // The paths may lead to another server's files by now.
  const bool in_place = find_missing().empty();
  const Result<void> vanished = failure("a file has vanished", Error::Kind::kMissing);
  const bool rewrites = std::ranges::any_of(batches, &raft::PersistBatch::rewrites_log);
  Result<void> done = rewrites && !in_place ? vanished : write_log(batches);
  if (done) {
    done = in_place ? tend_files(batches) : vanished;
  } else if (rewrites) {
    postponed_.assign(batches.begin(), batches.end());
  }
  note_places();
  if (done || broken_ || !can_be_repeated(done.error())) return break_on_error(done);
  interrupted_ = true;
  return {};
}

// Can be repeated if the rewriting has failed.
Result<void> LogStore::write_log(std::span<const raft::PersistBatch> batches) {
  const auto rewriting = std::find_if(batches.rbegin(), batches.rend(),
                                      std::mem_fn(&raft::PersistBatch::rewrites_log));
  const auto replaced = static_cast<std::size_t>(batches.rend() - rewriting);
  Result<void> done = replaced > 0 ? rewrite(batches.first(replaced)) : Result<void>();
  if (done && replaced < batches.size()) done = break_on_error(write(batches.subspan(replaced)));
  return done;
}

Result<void> LogStore::tend_files(std::span<const raft::PersistBatch> batches) {
  Result<void> done;
  if (std::ranges::any_of(batches, &raft::PersistBatch::shrink))
    done = shrink(std::ranges::any_of(
        batches, [](const auto& each) { return each.shrink && each.compact_to; }));
  if (done && std::ranges::any_of(batches, &raft::PersistBatch::renews_small_files))
    done = renew_small_files();
  return done ? fit_write_ahead_file() : done;
}

// For writes to the files in use, which must never be retried (File::sync).
Result<void> LogStore::break_on_error(Result<void> result) {
  if (!result) broken_ = result.error();
  return result;
}

std::vector<raft::Entry> LogStore::read_entries(raft::Index first, raft::Index last) const {
  std::shared_lock lock(map_mutex_);
  if (!database_.is_open()) return {};
  const auto records = db::read_records(database_, first, last, UINT64_MAX);
  lock.unlock();
  return records ? db::decode_records(cluster_id_, first, *records) : std::vector<raft::Entry>();
}

std::string LogStore::check_small_files() const {
  const std::lock_guard lock(commit_mutex_);
  if (broken_) return {};
  std::string damage = HardStateCopy::check(directory_, stable_);
  if (damage.empty() && write_ahead_) damage = write_ahead_->check();
  return find_missing().empty() ? damage : "";
}

std::string LogStore::scan_database(LmdbScan& scan) const {
  const std::string path = database_path();
  const std::shared_lock lock(map_mutex_);
  if (!database_.is_open()) return {};
  const Result<void> viewed = database_.view([&](const LmdbTransaction&) -> Result<void> {
    const auto scanned = scan_lmdb_file(path, scan);
    if (scanned) return {};
    return failure(std::visit([](const auto& each) { return each.message; }, scanned.error()));
  });
  return viewed || !has_database() ? "" : viewed.error().message;
}

Result<void> LogStore::update(const Lmdb::Body& body) {
  if (database_.needs_larger_map()) {
    const std::lock_guard lock(map_mutex_);
    if (Result<void> fitted = database_.fit_map(); !fitted) {
      database_.close();  // LMDB may have lost its map
      return fitted;
    }
  }
  Result<void> updated = database_.update(body);
  database_bytes_.store(database_.used_bytes(), std::memory_order_relaxed);
  return updated;
}

Result<void> LogStore::write(std::span<const raft::PersistBatch> batches) {
  const db::ObsoleteRecords::Appended appended = appended_by(batches);
  const auto began = std::chrono::steady_clock::now();
  Result<void> written =
      write_ahead_ ? write_ahead_or_not(batches, syncs_slowly_ || !skips_write_ahead(appended))
                   : write_to_database(batches, std::nullopt);
  syncs_slowly_ = shows_slow_syncs(std::chrono::steady_clock::now() - began, appended.bytes);
  for (const raft::PersistBatch& batch : batches) {
    if (batch.compact_to) cut_ = std::max(cut_.load(), *batch.compact_to);
    if (written && batch.commit_index)
      committed_.store(*batch.commit_index, std::memory_order_release);
  }
  return written;
}

Result<void> LogStore::write_ahead_or_not(std::span<const raft::PersistBatch> batches, bool ahead) {
  const Result<bool> taken = ahead ? write_ahead_->commit(cluster_id_, batches) : false;
  if (!taken) return std::unexpected(taken.error());
  if (!*taken) {
    WriteAheadFile::Move move = TRY(write_ahead_->drain());
    return write_to_database(batches, std::move(move));
  }
  for (const raft::PersistBatch& batch : batches) {
    ANCHOR_ASSERT(batch.compact_to.value_or(last_index_) <= last_index_);
    last_index_ = last_index_after(last_index_, batch.entries);
    ANCHOR_ASSERT(batch.commit_index.value_or(last_index_) <= last_index_);
  }
  return {};
}

Result<void> LogStore::write_to_database(std::span<const raft::PersistBatch> batches,
                                         const std::optional<WriteAheadFile::Move>& move) {
  codec::StableState stable = stable_;
  for (const raft::PersistBatch& batch : batches) stable.update(batch);
  ANCHOR_ASSERT(!storage::more_recent(stable_, stable));
  const Result<void> committed = update([&](const LmdbTransaction& transaction) -> Result<void> {
    if (move) {
      TRY(put_move(transaction, *move));
    }
    for (const raft::PersistBatch& batch : batches) {
      TRY(write_batch(transaction, batch));
      TRY(db::put_contradicted(transaction, batch));
    }
    TRY(db::put_member_records(transaction, cluster_id_, batches));
    TRY(obsolete_.remove_some(transaction, appended_by(batches)));
    TRY(put_commit_index(transaction, batches));
    if (stable == stable_) return {};
    return db::put_stable_state(transaction, stable);
  });
  if (!committed || stable == stable_) return committed;

  // The copy is always written after the database, so the older of the two missed a write.
  TRY(copy_.write(stable));
  stable_ = std::move(stable);
  return {};
}

// Uses the transaction of the entries, so that the disk never has a commit index without its entry.
Result<void> LogStore::put_commit_index(const LmdbTransaction& transaction,
                                        std::span<const raft::PersistBatch> batches) const {
  std::optional<raft::Index> newest;
  for (const raft::PersistBatch& batch : batches) newest = std::max(newest, batch.commit_index);
  if (!newest) return {};
  ANCHOR_ASSERT(*newest <= last_index_);
  return db::put_commit_index(transaction, cluster_id_, *newest);
}

Result<void> LogStore::write_batch(const LmdbTransaction& transaction,
                                   const raft::PersistBatch& batch) {
  const LmdbBucket logs = transaction.bucket(db::kLogs);
  if (batch.truncate_from && *batch.truncate_from <= last_index_) {
    TRY(db::truncate(logs, *batch.truncate_from));
    last_index_ = batch.truncate_from->previous();
  }
  if (batch.compact_to) obsolete_.add(*batch.compact_to);
  if (batch.resets_log) {
    last_index_ = obsolete_.last();
    TRY(obsolete_.add_all(transaction, last_index_));
  }
  ANCHOR_ASSERT(last_index_ >= obsolete_.last());
  last_index_ = last_index_after(last_index_, batch.entries);
  return db::append_entries(logs, cluster_id_, batch.entries);
}

// Replaces the database by one with the last batch, which includes all earlier ones. Does not read
// the old file.
Result<void> LogStore::rewrite(std::span<const raft::PersistBatch> batches) {
  const raft::PersistBatch& whole = batches.back();
  codec::StableState stable = stable_;
  for (const raft::PersistBatch& batch : batches) stable.update(batch);
  wal::Note note;
  if (write_ahead_) {
    const Result<WriteAheadFile::Move> last = write_ahead_->drain();
    if (!last) return break_on_error(std::unexpected(last.error()));
    note = last->note.retired();
  }
  obsolete_ = db::ObsoleteRecords(cluster_id_, {});
  cut_ = last_index_ = whole.compact_to.value();
  Result<void> done = db::write_new_database(directory_, stable, [&](const auto& transaction) {
    Result<void> put = db::put_changes(transaction, {}, note);
    if (put) put = write_batch(transaction, whole);
    if (put) put = db::put_member_records(transaction, cluster_id_, batches);
    if (put) put = obsolete_.remove_some(transaction, {});
    return put ? put_commit_index(transaction, batches) : put;
  });
  if (done) done = use_new_database();
  if (done) done = break_on_error(copy_.write(stable));
  if (done) done = WriteAheadFile::remove(directory_);
  if (!done) return done;
  stable_ = std::move(stable);
  write_ahead_.reset();
  return {};
}

Result<void> LogStore::use_new_database() {
  File file = TRY(File::open(directory_ + "/" + std::string(db::kNewDatabaseFile), O_RDONLY));
  const std::lock_guard lock(map_mutex_);
  TRY(db::install_new_database(directory_));
  database_.close();
  database_file_ = std::move(file);
  Result<Lmdb> reopened = db::open_database(directory_, kDatabaseFile, Lmdb::Mode::kOpen);
  if (database_place().is_lost())
    return failure(database_path() + " has vanished", Error::Kind::kMissing);
  if (!reopened) return std::unexpected(reopened.error());
  database_ = *std::move(reopened);
  database_bytes_ = database_.used_bytes();
  return {};
}

// The memory has all that these files hold.
Result<void> LogStore::renew_small_files() {
  copy_ = TRY(HardStateCopy::create(directory_, stable_));
  return retire_write_ahead_file();
}

Result<void> LogStore::put_move(const LmdbTransaction& transaction,
                                const WriteAheadFile::Move& move) {
  const wal::Changes changes = wal::changes_of(move.items);
  obsolete_.add(changes.compact_to);
  Result<void> done = db::put_changes(transaction, changes, move.note);
  if (!done || move.items.empty()) return done;
  // Deletes as if the move were full of small records, also if it has only a few.
  constexpr std::size_t kSmallRecords = wal::kLargestFileBytes / 2 / 256;
  return obsolete_.remove_some(
      transaction, {std::max(changes.records.size(), kSmallRecords), move.items.size()});
}

Result<void> LogStore::store_move(const WriteAheadFile::Move& move) {
  Result<void> stored =
      update([&](const LmdbTransaction& transaction) { return put_move(transaction, move); });
  if (stored) database_.release_pages();
  return stored;
}

// Creates, replaces or removes the write-ahead file if its size is far from what suits the disk, or
// its layout is that of another format. The format number is durable by now, so versions that would
// ignore or misread the file refuse the directory.
Result<void> LogStore::fit_write_ahead_file() {
  const std::uint64_t format = stable_.notes.features.level;
  const wal::Layout layout = kv::level_has(format, kv::Capability::kStampedSectors)
                                 ? wal::Layout::kStamped
                                 : wal::Layout::kPlain;
  const Result<VolumeBytes> volume = volume_of(directory_);
  const std::size_t present = write_ahead_ ? write_ahead_->size_bytes() : 0;
  // Commits work with a file of any size, and without one.
  const std::size_t fitting = volume ? WriteAheadFile::fitting_bytes(*volume) : present;
  const bool converts = write_ahead_ && write_ahead_->layout() != layout;
  if (!converts && fitting <= 2 * present && present <= 2 * fitting) return {};
  if (Result<void> done = retire_write_ahead_file(); !done || fitting == 0) return done;
  auto file = TRY(WriteAheadFile::create(
      directory_, fitting, layout,
      [this](const WriteAheadFile::Move& move) { return store_move(move); }));
  const Result<WriteAheadFile::Move> first = file->drain();
  if (!first) return std::unexpected(first.error());
  TRY(break_on_error(store_move(*first)));
  write_ahead_ = std::move(file);
  return {};
}

// Moves all items into the database, and closes the file.
Result<void> LogStore::empty_write_ahead_file() {
  if (!write_ahead_) return {};
  Result<WriteAheadFile::Move> last = std::exchange(write_ahead_, nullptr)->drain();
  if (!last) return break_on_error(std::unexpected(last.error()));
  last->note = last->note.retired();
  return break_on_error(store_move(*last));
}

Result<void> LogStore::retire_write_ahead_file() {
  const Result<void> emptied = empty_write_ahead_file();
  return emptied ? WriteAheadFile::remove(directory_) : emptied;
}

// --- Shrinking ----------------------------------------------------------------------------------

Result<SmallerCopy> LogStore::begin_copy() const {
  const std::lock_guard lock(commit_mutex_);
  if (broken_ || !find_missing().empty()) return failure("a file has vanished or failed");
  return SmallerCopy::begin(directory_, cut_);
}

Result<bool> LogStore::continue_copy(SmallerCopy& copy) const {
  const std::shared_lock lock(map_mutex_);
  if (!database_.is_open() || copy.is_lost() || copy.cut() != cut_.load()) return false;
  return copy.add_part(database_, committed_.load(std::memory_order_acquire));
}

// The next start removes a file that stays.
void LogStore::abandon_copy(const SmallerCopy& copy) const {
  const std::lock_guard lock(commit_mutex_);
  if (!copy.is_lost()) static_cast<void>(db::remove_new_database(directory_));
}

std::future<LogStore::ShrinkResult> LogStore::offer_copy(SmallerCopy copy, bool purges) {
  const std::lock_guard lock(commit_mutex_);
  return offered_.emplace(std::move(copy), purges).result.get_future();
}

Result<void> LogStore::shrink(bool cuts) {
  if (std::optional<OfferedCopy> offered = std::exchange(offered_, std::nullopt)) {
    if (!offered->copy.is_lost() && offered->copy.cut() == cut_.load())
      return shrink_to(*std::move(offered));
    offered->result.set_value(std::nullopt);
    // Only a full disk, which asks with each cut, is worth making the commits wait.
    if (!cuts) return db::remove_new_database(directory_);
  }
  if (!SmallerCopy::pays_at_once(directory_, database_, cut_))
    return db::remove_new_database(directory_);
  Result<SmallerCopy> copy = SmallerCopy::begin(directory_, cut_);
  return copy ? shrink_to({*std::move(copy)}) : db::remove_new_database(directory_);
}

// The batch has emptied the write-ahead file. Both databases then hold all committed batches, so a
// crash may leave either one. A copy that fails is no failure of the log.
Result<void> LogStore::shrink_to(OfferedCopy offered) {
  if (const Result<void> copied = offered.copy.finish(database_); !copied) {
    offered.result.set_value(std::unexpected(copied.error()));
    return db::remove_new_database(directory_);
  }
  Shrunk shrunk{RemovedFile::hold(database_path())};
  Result<void> done = use_new_database();
  const bool keeps_old = !done && has_database();
  if (done && offered.purges) done = retire_write_ahead_file();
  offered.result.set_value(done ? ShrinkResult(std::move(shrunk)) : std::unexpected(done.error()));
  return keeps_old ? db::remove_new_database(directory_) : done;
}

// --- Files that vanish --------------------------------------------------------------------------

std::string LogStore::database_path() const {
  return directory_ + "/" + std::string(kDatabaseFile);
}

FilePlace LogStore::database_place() const {
  return {database_file_, database_path()};
}

bool LogStore::has_database() const {
  return database_.is_open() && !database_place().is_lost();
}

void LogStore::note_places() {
  places_ = {database_place(), FilePlace(copy_.file())};
  if (write_ahead_) places_.emplace_back(write_ahead_->file());
}

std::string LogStore::find_missing() const {
  const auto lost = std::ranges::find_if(places_, &FilePlace::is_lost);
  if (lost != places_.end()) return lost->path();
  return interrupted_ ? database_path() : "";
}

std::string LogStore::missing_file() const {
  const std::lock_guard lock(commit_mutex_);
  return find_missing();
}

Result<void> LogStore::write_missing_files() {
  const std::lock_guard lock(commit_mutex_);
  if (!broken_ && find_missing().empty()) return {};
  const Result<void> done = broken_ ? Result<void>() : renew_files();
  if (broken_) return failure(broken_->message, Error::Kind::kSystem);
  note_places();
  interrupted_ = !done;
  if (done) return {};
  // The unfinished file may be what fills the disk.
  static_cast<void>(db::remove_new_database(directory_));
  return failure(done.error().message, Error::Kind::kMissing);
}

// The hard state comes first: after a crash it shows that the directory is a member's, which then
// repairs itself.
Result<void> LogStore::renew_files() {
  for (const FilePlace& place : places_) {
    TRY(place.move_stranger_aside());
  }
  copy_ = TRY(HardStateCopy::create(directory_, stable_));
  // A write to the database that fails ends the process, whose memory may have the last copy.
  constexpr std::uint64_t kRoom = 2 * wal::kLargestFileBytes;
  if (const auto volume = volume_of(directory_); write_ahead_ && volume && volume->free < kRoom) {
    // An operator may have moved the log back.
    const bool has_log =
        postponed_.empty() && has_database() && !FilePlace(write_ahead_->file()).is_lost();
    if (has_log) return {};
    return failure("the log needs " + std::to_string(kRoom) + " bytes of free disk space");
  }
  Result<void> done = write_log(postponed_);
  if (!done) return done;
  postponed_.clear();
  // A closed database was being replaced, so the write-ahead file has nothing that it lacks.
  if (database_.is_open()) done = empty_write_ahead_file();
  if (done && !has_database()) {
    done = db::write_whole_copy(directory_, database_file_);
    if (done) done = use_new_database();
  }
  if (done) done = retire_write_ahead_file();
  return done ? fit_write_ahead_file() : done;
}

}  // namespace anchor::io
