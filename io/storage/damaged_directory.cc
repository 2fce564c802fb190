#include "io/storage/damaged_directory.h"

#include <sys/stat.h>

#include <cerrno>
#include <filesystem>
#include <functional>
#include <utility>

#include "io/storage/disk_reserve.h"
#include "io/storage/log_database.h"

namespace anchor::io {
namespace {

// Moves the file into the folder, under a name that no earlier repair has taken.
Result<void> move_aside(const std::filesystem::path& file, const std::filesystem::path& folder) {
  std::error_code unknown;
  if (!exists(file, unknown) && !unknown) return {};
  std::filesystem::path to = folder / file.filename();
  if (exists(to, unknown)) to = unused_path(to.string() + ".", 2);
  return rename_durably(file, to);
}

Result<void> make_given_up_folder(const DataDirectory& directory) {
  const std::string folder = directory.path_of(kGivenUpFolder);
  if (::mkdir(folder.c_str(), kDirectoryMode) != 0 && errno != EEXIST)
    return std::unexpected(system_error("cannot create the directory " + folder, errno));
  return sync_directory(directory.path());
}

// After a crash at any moment, the next start finds the damage again, or the new database.
Result<void> give_up_log(const DataDirectory& directory, const codec::StableState& state) {
  // Comes first, because the database may hold the only intact copy.
  TRY(HardStateCopy::create(directory.path(), state));
  const std::string folder = directory.path_of(kGivenUpFolder);
  Result<void> done = make_given_up_folder(directory);
  if (done) done = move_aside(directory.path_of(kDatabaseFile), folder);
  if (done) done = move_aside(directory.path_of(wal::kFileName), folder);
  if (!done) return done;
  done = db::write_new_database(directory.path(), state, [&](const LmdbTransaction& transaction) {
    const Bytes members = codec::encode_membership(state.cluster_id, *state.notes.members);
    return transaction.bucket(db::kStable).put(as_bytes(db::kMembershipKey), members.view());
  });
  return done ? db::install_new_database(directory.path()) : done;
}

// Returns the database, or why it is damaged. An error says nothing about its contents.
Result<std::variant<Lmdb, std::string>> open_if_intact(const std::string& path) {
  const auto checked = check_lmdb_file(path, LmdbMetaPages::kLeave);
  if (!checked) {
    if (const auto* damage = std::get_if<LmdbDamage>(&checked.error())) return damage->message;
    return std::unexpected(std::get<Error>(checked.error()));
  }
  if (checked->transaction == 0) return path + " is missing or empty";
  Result<Lmdb> database = db::open_database({}, path, Lmdb::Mode::kRead);
  if (database) return *std::move(database);
  const bool lacks_bucket = Lmdb::open(path, Lmdb::Mode::kRead, {}).has_value();
  if (lacks_bucket) return database.error().message;
  return std::unexpected(database.error());
}

}  // namespace

Result<std::unique_ptr<DamagedDirectory>> DamagedDirectory::open(const std::string& path,
                                                                 const raft::ServerId& expected_id,
                                                                 Duration grace,
                                                                 std::string_view given_up) {
  std::unique_ptr<DamagedDirectory> opened(new DamagedDirectory(path));
  storage::StoredMember stored = TRY(opened->read(path));
  stored.expected_id = expected_id;
  repair::Damage damage = TRY(repair::examine(stored, opened->snapshots_));
  damage.gives_up_commit = given_up == damage.commit_name();
  opened->repair_.emplace(std::move(damage), opened->snapshots_, grace);
  return opened;
}

Result<void> DamagedDirectory::allow_writes() {
  snapshots_ = TRY(SnapshotFiles::open(path_));
  // A killed process may have renamed a file without syncing, and the repair relies on that file.
  return snapshots_.sync_directory();
}

Result<storage::StoredMember> DamagedDirectory::read(const std::string& path) {
  auto opened = TRY(open_if_intact(path + "/" + std::string(kDatabaseFile)));
  if (const auto* damage = std::get_if<std::string>(&opened)) {
    auto file = TRY(read_file(path + "/" + std::string(kHardStateFile)));
    return storage::StoredMember{
        .stable_state = {}, .hard_state_file = std::move(file), .database_damage = *damage};
  }
  database_ = std::get<Lmdb>(std::move(opened));
  Result<storage::StoredMember> stored = db::read_member(path, *database_);
  if (!stored) return stored;
  auto move = TRY(db::read_write_ahead(path, *database_, *stored));
  if (move) write_ahead_ = std::move(move->items);
  return stored;
}

repair::Answer DamagedDirectory::answer(const repair::Question& question) {
  return repair::answer(repair_->damage().holdings, question,
                        std::bind_front(&DamagedDirectory::read_entries, this), snapshots_);
}

std::vector<raft::Entry> DamagedDirectory::read_entries(raft::Index first, raft::Index last) const {
  if (!database_) return {};
  auto records = db::read_records(*database_, first, last, repair::kAnswerBytes);
  if (!records) return {};
  const wal::Changes newest = wal::changes_of(write_ahead_);
  for (const wal::Item& record : newest.records) {
    if (record.index >= first && record.index <= last)
      records->push_back({record.index, Bytes::copy_of(record.bytes)});
  }
  return db::decode_records(repair_->damage().state.cluster_id, first, *records);
}

Result<OpenedLogStore> DamagedDirectory::finish(const DataDirectory& directory) {
  database_.reset();
  LogStoreOpening opening{.expected_id = repair_->damage().state.self.id};
  const repair::Outcome& outcome = repair_->outcome().value();
  if (const auto* shortened = std::get_if<repair::Shortened>(&outcome)) {
    TRY(give_up_log(directory, shortened->state));
  } else {
    const auto& [mends, doubt] = std::get<repair::Mended>(outcome);
    opening.mends = mends;
    std::uint64_t bytes = 0;
    for (const auto& [index, record] : mends.records) bytes += record.size();
    make_room_for_start(path_, bytes);
    // A single server's next start must report the commit if this one fails before it does.
    if (doubt && (doubt->timed_out || repair_->damage().alone())) {
      TRY(directory.write_file_durably(kUnconfirmedCommitFile, {}));
    }
  }
  auto opened = TRY(LogStore::open(directory, opening));
  if (!opened) return failure(directory.path() + " holds no member's state");
  give_up_damaged_snapshots(directory, *opened);
  return *std::move(opened);
}

void give_up_damaged_snapshots(const DataDirectory& directory, const OpenedLogStore& opened) {
  // A contradicted server's disk may hold the only copy of acknowledged writes.
  if (opened.damaged_snapshots.empty() || opened.recovered.contradicted) return;
  // A file that stays does no other harm, so errors are ignored.
  if (!make_given_up_folder(directory)) return;
  for (const storage::DamagedSnapshot& file : opened.damaged_snapshots) {
    static_cast<void>(
        move_aside(directory.path_of("snapshots/" + file.name), directory.path_of(kGivenUpFolder)));
  }
}

Result<void> remove_damaged_files(const std::string& directory) {
  const std::string folder = directory + "/" + std::string(kGivenUpFolder);
  std::error_code error;
  std::filesystem::remove_all(folder, error);
  if (error) return std::unexpected(system_error("cannot remove " + folder, error.value()));
  return {};
}

}  // namespace anchor::io
