#include "io/storage/member_loading.h"

#include <future>
#include <memory>
#include <utility>
#include <variant>

#include "core/storage/hard_state_file.h"
#include "io/storage/data_directory.h"
#include "io/storage/disk_snapshot_files.h"
#include "io/storage/log_database.h"

namespace anchor::io {
namespace {

AwaitJob run_job_on_thread(std::move_only_function<void()> job) {
  return [ended = std::async(std::move(job))]() mutable { ended.get(); };
}

}  // namespace

Result<LoadedMember> load_member(const std::string& directory, const LogStoreOpening& opening) {
  const Lmdb database = TRY(db::open_database(directory, kDatabaseFile, Lmdb::Mode::kRead));
  storage::StoredMember stored = TRY(db::read_member(directory, database));
  const raft::Index discarded = stored.discarded_index;
  auto replayed = TRY(db::read_write_ahead(
      directory, database, stored, opening.mends ? db::CutRecords::kRead : db::CutRecords::kSkip));
  if (opening.doubts_torn_commit && repair::doubts_last_commit(stored)) {
    return storage::refusal(stored.damaged_commit ? storage::kLastCommitDamaged
                                                  : "the last commit in raft.wal is incomplete",
                            Error::Kind::kTornCommit);
  }
  stored.expected_id = opening.expected_id;
  const raft::Index skipped = stored.discarded_index;
  if (opening.mends) repair::add_mends(stored, *opening.mends);
  SnapshotFiles snapshots = SnapshotFiles::for_reading(directory);
  auto member = TRY(storage::recover(
      stored, snapshots, {.tail_bytes = kLogTailBytes, .start_job = run_job_on_thread}));
  return LoadedMember{std::move(member), std::move(replayed), discarded, skipped,
                      opening.mends.value_or(repair::Mends())};
}

Result<LmdbFileFound> check_database(const std::string& directory, LmdbMetaPages meta_pages) {
  const auto database = check_lmdb_file(directory + "/" + std::string(kDatabaseFile), meta_pages);
  if (database) return *database;
  const auto* damage = std::get_if<LmdbDamage>(&database.error());
  if (damage != nullptr) return storage::refusal(damage->message);
  // The file may be intact and readable later, so this is not reported as damage.
  return std::unexpected(std::get<Error>(database.error()));
}

Result<std::optional<LoadedMember>> load_if_member(const std::string& directory,
                                                   const LmdbFileFound& database,
                                                   const LogStoreOpening& opening) {
  if (database.transaction > 0) return load_member(directory, opening);
  const auto file = TRY(read_file(directory + "/" + std::string(kHardStateFile)));
  if (!file) return std::nullopt;
  // The creation was interrupted, before this member sent anything.
  const Result<storage::HardStateFile> state = storage::read_hard_state_file(*file);
  if (state && state->state.boot == raft::Boot()) return std::nullopt;
  return storage::refusal(directory + "/" + std::string(kDatabaseFile) +
                          " is missing or empty, but hardstate shows that this directory "
                          "belongs to a member");
}

Result<storage::StoredMember> read_stored_member(const std::string& directory,
                                                 const std::string& database_path) {
  Lmdb opened = TRY(db::open_database({}, database_path, Lmdb::Mode::kRead));
  const auto database = std::make_shared<const Lmdb>(std::move(opened));
  Result<storage::StoredMember> stored = db::read_member(directory, *database);
  if (!stored) return stored;
  TRY(db::read_write_ahead(directory, *database, *stored));
  // Keeps the database open for as long as the records can be read.
  stored->records = [database, records = std::move(stored->records)](const auto& take) {
    return records(take);
  };
  return stored;
}

}  // namespace anchor::io
