#include "io/import/etcd_holdings.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include "core/base/text.h"
#include "io/import/etcd_database.h"
#include "io/import/etcd_membership.h"
#include "io/import/protobuf.h"
#include "io/import/takeover_mark.h"

namespace anchor::io {
namespace {

// The parts of a database that show whether it has the effect of an entry.
struct EtcdTables {
  EtcdMembers members{};
  std::set<std::uint64_t> leases{};
  std::set<std::uint64_t> corrupt_members{};

  static Result<EtcdTables> read(const Bolt& database) {
    constexpr std::uint64_t kCorruptAlarm = 2;
    EtcdTables tables;
    Result<void> read = database.for_each("members", [&](auto, auto record) -> Result<void> {
      auto member = TRY(parse_etcd_member(record));
      tables.members[member.id] = member;
      return {};
    });
    const auto add_lease = [&](std::string_view id, std::string_view) -> Result<void> {
      tables.leases.insert(big_endian_number(id));
      return {};
    };
    const auto add_alarm = [&](std::string_view key, std::string_view) -> Result<void> {
      const auto alarm = TRY(read_protobuf(key));
      if (alarm.numbers[2] == kCorruptAlarm) tables.corrupt_members.insert(alarm.numbers[1]);
      return {};
    };
    if (read) read = database.for_each("lease", add_lease);
    if (read) read = database.for_each("alarm", add_alarm);
    if (!read) return std::unexpected(read.error());
    return tables;
  }

  // Requires: no later entry has undone the entry.
  bool has_effect_of(const EtcdEntry& entry) const {
    using enum EtcdEntry::Kind;
    if (entry.kind == kWrite) return false;
    if (!entry.changes_members()) return leases.contains(entry.subject) == (entry.kind == kGrant);
    const auto stored = members.find(entry.subject);
    if (entry.kind == kRemoveMember) return stored == members.end();
    const auto wanted = parse_etcd_member(entry.member);
    if (stored == members.end() || !wanted) return false;
    if (entry.kind == kUpdateMember) return stored->second.urls.peer == wanted->urls.peer;
    return wanted->is_learner || !stored->second.is_learner;
  }
};

// Returns the index up to which the database has the effects of all entries. etcd 3.4 does not move
// its consistent index for leases without keys, or for members.
std::uint64_t applied_index_of(const EtcdLog& log, const EtcdTables& tables,
                               std::uint64_t consistent_index) {
  using enum EtcdEntry::Kind;
  std::uint64_t applied = std::max(consistent_index, log.commit_index());
  // The later entries that may undo an earlier one.
  std::set<std::pair<EtcdEntry::Kind, std::uint64_t>> later;
  for (const EtcdEntry& entry : std::views::reverse(log.entries())) {
    if (entry.index <= consistent_index) break;
    const auto follows = [&](EtcdEntry::Kind kind) {
      return later.contains({kind, entry.subject});
    };
    const bool undone =
        entry.changes_members()
            ? follows(kRemoveMember) || (entry.kind == kUpdateMember && follows(kUpdateMember))
            : entry.kind == kGrant && follows(kRevoke);
    if (!undone && !tables.has_effect_of(entry)) applied = std::min(applied, entry.index - 1);
    later.emplace(entry.kind, entry.subject);
  }
  return applied;
}

// Takes all entries up to `known` for writes of any kind.
EtcdLogEnd end_of_log(const EtcdLog& log, std::uint64_t known) {
  // The holdings must fit into a small message.
  constexpr std::size_t kMostRevocations = 4096;
  EtcdLogEnd end{log.commit_index(), std::max(log.last_index(), known), known};
  for (const EtcdEntry& entry : log.entries()) {
    if (entry.index <= known || entry.changes_members()) continue;
    end.revocations.push_back(entry.index);
    if (entry.kind == EtcdEntry::Kind::kRevoke && end.revocations.size() <= kMostRevocations)
      continue;
    end.last_other_write = entry.index;
    end.revocations.clear();
  }
  return end;
}

// Returns the last files of the log that have consecutive numbers, in their order.
Result<std::vector<std::string>> etcd_log_files(const std::filesystem::path& folder) {
  std::map<std::uint64_t, std::string> paths;
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder, error), end; !error && at != end;
       at.increment(error)) {
    const std::string name = at->path().filename();
    std::uint64_t number = 0;
    if (name.ends_with(".wal") && name != kTakeoverMarkFile &&
        std::from_chars(name.data(), name.data() + name.size(), number, 16).ptr == name.data() + 16)
      paths[number] = at->path();
  }
  if (error && error != std::errc::no_such_file_or_directory)
    return std::unexpected(system_error("cannot list " + folder.string(), error.value()));
  if (paths.empty())
    return failure(folder.string() + " has no log; if etcd had --wal-dir, move its files there");
  std::vector<std::string> files;
  for (const auto& [number, path] : paths) {
    if (!paths.contains(number - 1)) files.clear();
    files.push_back(path);
  }
  return files;
}

Result<EtcdHoldings> read_etcd_holdings(const std::filesystem::path& folder, const Bolt& database,
                                        EtcdLog& log) {
  const auto files = TRY(etcd_log_files(folder / "wal"));
  for (const std::string& path : files) {
    const auto file = TRY(MappedFile::open(path));
    if (const auto added = log.add_file(file.bytes()); !added) return error_at(path, added.error());
  }
  const auto base = log.base();
  if (!base) return error_at(folder / "wal", base.error());
  const std::string path =
      folder / "snap" / (hex16(base->term) + "-" + hex16(base->index) + ".snap");
  const auto file = MappedFile::open(path);
  std::error_code unknown;
  // The file is not needed before the first snapshot, and later versions may do without it.
  if (!file && base->roles && !std::filesystem::exists(path, unknown))
    return holdings_of(database, log, {*base->roles, {}});
  if (!file) return std::unexpected(file.error());
  const auto snapshot = read_etcd_snapshot_file(file->bytes());
  if (!snapshot) return error_at(path, snapshot.error());
  return holdings_of(database, log, *snapshot);
}

}  // namespace

Result<std::uint64_t> consistent_index_of(const Bolt& database) {
  std::uint64_t index = 0;
  TRY(database.for_each("meta", [&index](auto name, auto value) -> Result<void> {
    if (name == "consistent_index") index = big_endian_number(value);
    return {};
  }));
  return index;
}

Result<EtcdHoldings> holdings_of(const Bolt& database, const EtcdLog& log,
                                 const EtcdSnapshotFile& snapshot) {
  const auto tables = EtcdTables::read(database);
  const auto consistent = tables ? consistent_index_of(database) : std::unexpected(tables.error());
  const auto base = TRY(consistent ? log.base() : std::unexpected(consistent.error()));
  EtcdHoldings holdings{.cluster = log.cluster(), .member = log.member()};
  if (log.is_restored()) {
    // The database's own index may be that of the cluster which has saved the snapshot.
    holdings.consistent_index = holdings.applied_index = base.index;
  } else if (tables->corrupt_members.contains(log.member())) {
    return failure("etcd has raised the alarm CORRUPT for this member");
  } else {
    holdings.consistent_index = holdings.applied_index = *consistent;
    // A follower may have stopped before it installed the leader's database.
    if (base.index > *consistent) holdings.last_write = base.index;
    if (base.index <= *consistent)
      holdings.applied_index = applied_index_of(log, *tables, *consistent);
    for (const EtcdEntry& entry : log.entries()) {
      std::uint64_t& last =
          entry.changes_members() ? holdings.last_member_change : holdings.last_write;
      if (entry.index > *consistent) last = std::max(last, entry.index);
    }
  }
  holdings.log_end = end_of_log(log, std::max(holdings.applied_index, base.index));
  holdings.members = TRY(etcd_members_at(holdings.applied_index, snapshot, log, tables->members));
  return holdings;
}

Result<EtcdMemberData> read_etcd_member(const std::filesystem::path& folder) {
  const std::string path = folder / "snap" / "db";
  auto file = TRY(MappedFile::open(path));
  const auto database = Bolt::open(file.bytes());
  const auto index = database ? consistent_index_of(*database) : std::unexpected(database.error());
  if (!index) return error_at(path, index.error());
  EtcdLog log(*index);
  auto holdings = TRY(read_etcd_holdings(folder, *database, log));
  KeySet keys(KeySet::Renaming{});
  keys.allow_compression();
  const Result<void> read = read_etcd(
      *database, keys, log.is_restored() ? EtcdOrigin::kRestoredDirectory : EtcdOrigin::kDirectory);
  if (!read) return error_at(path, read.error());
  if (!keys.access()) return error_at(path, keys.access().error());
  // Every member tries this, so that a failure comes before the first mark. The digest covers the
  // settings, so all versions must use the same ones.
  constexpr kv::Settings kComparedSettings{.feature_level = 6};
  const auto store = keys.to_store_with_exactly(kComparedSettings);
  if (!store) return error_at(path, store.error());
  // Each voter trains its own dictionary, or none. All then get the source's.
  if (log.is_restored()) holdings.restored_digest = store->digest_before_compression();
  holdings.size = {store->size_bytes(), store->stored_bytes()};
  return EtcdMemberData{std::move(file), std::move(holdings), std::move(keys)};
}

}  // namespace anchor::io
