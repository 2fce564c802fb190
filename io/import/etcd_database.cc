#include "io/import/etcd_database.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "core/base/text.h"
#include "io/etcd/etcd_rights.h"
#include "io/etcd/etcd_snapshot.h"
#include "io/import/protobuf.h"
#include "io/tls/secrets.h"

namespace anchor::io {
namespace {

// Collects the buckets of a database. The bucket "key" has one record for each change.
struct EtcdState {
  KeySet& keys;
  std::map<std::uint64_t, kv::LeaseId> leases{};
  std::map<std::string_view, std::string_view> newest{};  // the last record of each existing key

  Result<void> add_lease(std::string_view /*id*/, std::string_view record) {
    const auto lease = TRY(read_protobuf(record));
    const std::uint64_t id = lease.numbers[kEtcdLeaseId];
    leases[id] =
        keys.etcd_lease(static_cast<std::int64_t>(id),
                        1000 * std::min(lease.numbers[kEtcdTtlSeconds], UINT64_MAX / 1000));
    return {};
  }

  // A revision is two numbers with '_' between them. A final 't' marks a deletion.
  Result<void> add_change(std::string_view revision, std::string_view record) {
    const bool deletes = revision.size() == 18 && revision.back() == 't';
    if ((revision.size() != 17 && !deletes) || revision[8] != '_')
      return failure("a record is damaged: its key is not a revision");
    const auto change = TRY(read_protobuf(record));
    keys.reach(kv::Revision(big_endian_number(revision)));
    // A restore with --bump-revision leaves a record that has only its revision.
    if (record.empty()) return {};
    if (deletes) {
      newest.erase(change.bytes[kEtcdKey]);
    } else {
      newest[change.bytes[kEtcdKey]] = record;
    }
    return {};
  }

  // A compaction may have removed the records of the newest revisions.
  Result<void> add_meta(std::string_view name, std::string_view value) const {
    if (name.ends_with("CompactRev")) keys.reach(kv::Revision(big_endian_number(value)));
    return {};
  }

  // Samples by size, since the large values decide whether the data fits.
  void begin_compression() const {
    constexpr std::size_t kLeastBytes = 8 << 20;
    constexpr std::size_t kSamples = 2000;
    constexpr std::size_t kMostOfValue = 32 << 10;
    std::uint64_t total = 0;
    for (const auto& [key, record] : newest) total += record.size();
    if (total < kLeastBytes) return;
    std::map<std::uint64_t, std::string_view> drawn;
    for (const auto& [key, record] : newest) {
      drawn.emplace(hash_bytes(as_bytes(key)) / record.size(), record);
      if (drawn.size() > kSamples) drawn.erase(std::prev(drawn.end()));
    }
    std::map<std::string_view, std::string_view> samples;
    std::size_t bytes = 0;
    for (auto at = drawn.begin(); at != drawn.end() && bytes < kLeastBytes; ++at) {
      const ProtobufFields item = *read_protobuf(at->second);
      bytes +=
          (samples[item.bytes[kEtcdKey]] = item.bytes[kEtcdValue].substr(0, kMostOfValue)).size();
    }
    keys.begin_compression(samples);
  }

  Result<void> add_key(const ProtobufFields& item) const {
    kv::Item::Fields fields{.create_revision = kv::Revision(item.numbers[kEtcdCreated]),
                            .mod_revision = kv::Revision(item.numbers[kEtcdModified]),
                            .version = item.numbers[kEtcdKeyVersion]};
    if (const std::uint64_t lease = item.numbers[kEtcdLease]; lease != 0) {
      if (leases.contains(lease)) {
        fields.lease = leases.at(lease);
      } else {
        keys.note("the lease of a key is missing in the database; the key will not expire");
      }
    }
    return keys.add(item.bytes[kEtcdKey], item.bytes[kEtcdValue], fields);
  }
};

using BucketRecords = std::map<std::string_view, std::string_view>;

Result<BucketRecords> records_of(const Bolt& database, std::string_view bucket) {
  BucketRecords records;
  TRY(database.for_each(bucket, [&](auto key, auto value) -> Result<void> {
    records.emplace(key, value);
    return {};
  }));
  return records;
}

// Reads the leases with their owners, exact TTLs and serials.
Result<void> read_anchor_leases(const Bolt& database, kv::LeaseId next, EtcdState& state) {
  kv::Leases leases;
  leases.restore_next_id(next);
  std::map<std::uint64_t, kv::LeaseId> ids;
  const auto restore = [&](std::string_view key, std::string_view value) -> Result<void> {
    const kv::Ownership ownership{UserId(big_endian_number(value))};
    value.remove_prefix(std::min(value.size(), kv::kNumberBytes));
    if (key.size() != kv::kNumberBytes || value.size() > kv::kKeyBytes ||
        !leases.restore(kv::Item::create(key, as_bytes(value), ownership.fields()))) {
      return failure("a lease is damaged");
    }
    const kv::LeaseId id(big_endian_number(key));
    ids[static_cast<std::uint64_t>(kv::etcd_id_of(id))] = id;
    return {};
  };
  Result<void> read = database.for_each(kAnchorLeasesBucket, restore);
  if (read && state.keys.take_leases(std::move(leases))) state.leases = std::move(ids);
  return read;
}

// Returns whether an etcd has run on a database in which anchor has stored this state. A restore
// sets the members and the index too, but only a running etcd stores the cluster's version.
Result<bool> has_etcd_run(const Bolt& database, const storage::Snapshot& state, EtcdOrigin origin) {
  const bool restored = origin == EtcdOrigin::kRestoredDirectory;
  const auto added = records_of(database, restored ? "cluster" : "members");
  auto facts = records_of(database, restored ? "auth" : "meta");
  if (!added || !facts) return std::unexpected((added ? facts : added).error());
  if (!added->empty()) return true;
  return restored
             ? big_endian_number((*facts)["authRevision"]) > state.store.access().version() + 1
             : big_endian_number((*facts)["consistent_index"]) != state.meta.position.index.value();
}

// Reads what anchor has added to a file of its own. etcd keeps these buckets but does not update
// them, so they count only until an etcd has run.
Result<void> read_anchor_part(const Bolt& database, EtcdOrigin origin, EtcdState& state) {
  auto own = TRY(records_of(database, kAnchorBucket));
  if (own.empty()) return {};
  storage::SnapshotReader reader;
  std::uint64_t level = kv::kFeatureLevel;
  while (level >= kv::kLowestLevel && !own.contains(anchor_state_key(level))) --level;
  const auto stored = own.find(anchor_state_key(level));
  if (stored == own.end()) return failure("anchor's part lacks the settings and users");
  const Result<void> taken = reader.take(as_bytes(stored->second));
  const auto snapshot = taken ? reader.finish() : std::unexpected(taken.error());
  if (!snapshot) return failure("anchor's part cannot be read: " + snapshot.error().message);
  const bool outdated = TRY(has_etcd_run(database, *snapshot, origin));
  if (outdated) {
    state.keys.note(
        "etcd has used this database since anchor wrote it, so only etcd's users count: anchor's "
        "tokens, other permissions and settings are not restored");
    return {};
  }
  std::optional<std::string> retired;
  if (const auto found = own.find(kAnchorRetiredDictionaryKey); found != own.end()) {
    if (found->second.size() > kv::Compression::kDictionaryBytes)
      return failure("anchor's part has a dictionary that is too large");
    retired = found->second;
  }
  state.keys.set_origin({snapshot->meta, snapshot->store.settings(),
                         snapshot->store.sessions().next_id(),
                         snapshot->store.compression().rules().excluded, std::move(retired),
                         snapshot->store.quotas().list(snapshot->store.access())});
  state.keys.set_access(snapshot->store.access());
  const kv::LeaseId next(big_endian_number(own[kAnchorNextLeaseKey]));
  if (next == kv::LeaseId()) return failure("anchor's part lacks the id of the next lease");
  return read_anchor_leases(database, next, state);
}

Result<void> change_access(kv::Access& access, const kv::ChangeAccess& change) {
  const auto changed = access.apply(change);
  return changed ? Result<void>() : failure(changed.error().message);
}

Result<void> add_etcd_role(kv::Access& access, std::string_view name, std::string_view record,
                           bool as_etcd) {
  kv::Role role{std::string(name)};
  // That role has all rights, whatever its record says.
  if (name == kv::kRootRole) {
    if (!as_etcd) return {};
    role.rights = {kv::Right::kRoot};
  }
  const auto add_permission = [&role](std::string_view message) -> Result<void> {
    const auto fields = TRY(read_protobuf(message));
    const std::uint64_t type = fields.numbers[kEtcdType];
    if (type > EtcdPermission::kReadWrite) return failure("a permission has an unknown type");
    const kv::GrantKeys grant = EtcdPermission{static_cast<EtcdPermission::Type>(type),
                                               std::string(fields.bytes[kEtcdFirstKey]),
                                               std::string(fields.bytes[kEtcdRangeEnd])}
                                    .granted_to({});
    if (grant.reads && !grant.keys.empty()) role.read.push_back(grant.keys);
    if (grant.writes && !grant.keys.empty()) role.write.push_back(grant.keys);
    return {};
  };
  const auto read = read_protobuf(record, add_permission, kEtcdPermissions);
  return read ? change_access(access, {kv::SetRole{std::move(role)}, as_etcd})
              : std::unexpected(read.error());
}

Result<void> add_etcd_user(kv::Access& access, std::string_view name, std::string_view record,
                           bool as_etcd) {
  kv::AddUser user{std::string(name)};
  const auto add_role = [&user](std::string_view role) -> Result<void> {
    user.roles.emplace_back(role);
    return {};
  };
  const auto fields = TRY(read_protobuf(record, add_role, kEtcdRoles));
  const auto options = TRY(read_protobuf(fields.bytes[kEtcdOptions]));
  // With the option no_password, etcd stores a password but refuses it.
  if (options.numbers[1] == 0) user.password_hash = fields.bytes[kEtcdPassword];
  if (!user.password_hash.empty() && !is_bcrypt_hash(user.password_hash))
    return failure("its password is not a bcrypt hash with a cost of at most 14");
  return change_access(access, {std::move(user), as_etcd});
}

// A takeover keeps what only etcd's rules allow (kv::ChangeAccess::as_etcd).
Result<kv::Access> users_in(const Bolt& database, bool as_etcd) {
  kv::Access access;
  const auto add_all = [&](const char* bucket, const std::string& kind, auto add) {
    return database.for_each(bucket, [&](std::string_view name, std::string_view record) {
      Result<void> added = add(access, name, record, as_etcd);
      if (!added) {
        added = failure("etcd's " + kind + " " + in_quotes(name) +
                        " does not fit (docs/reference/limits.md): " + added.error().message);
      }
      return added;
    });
  };
  const auto switch_on = [&](std::string_view name, std::string_view value) -> Result<void> {
    if (name != "authEnabled" || value != "\x01") return {};
    const auto is_root = [&](const auto& each) {
      return access.grants(*each.second, kv::Right::kRoot);
    };
    if (std::ranges::any_of(access.users(), is_root))
      return change_access(access, {kv::SwitchAccess{true}});
    return failure("etcd has authentication switched on, but no user with the role root");
  };
  Result<void> read = add_all("authRoles", "role", add_etcd_role);
  if (read) read = add_all("authUsers", "user", add_etcd_user);
  if (read) read = database.for_each("auth", switch_on);
  if (!read) return std::unexpected(read.error());
  return access;
}

}  // namespace

Result<void> verify_etcd_file(std::string_view bytes, KeySet& keys) {
  constexpr std::size_t kHashBytes = 32;
  const std::size_t beyond_pages = bytes.size() % 512;
  if (beyond_pages == 0) {
    keys.note(
        "this is a member's database, which has no checksum, and lacks the newest writes if that "
        "member had crashed or was behind");
    return {};
  }
  if (beyond_pages != kHashBytes) return failure("the snapshot is truncated");
  if (bytes.ends_with(sha256_releasing_pages(bytes.substr(0, bytes.size() - kHashBytes))))
    return {};
  return failure("the snapshot is damaged: its SHA-256 hash does not match");
}

Result<void> read_etcd(const Bolt& database, KeySet& keys, EtcdOrigin origin) {
  EtcdState state{keys};
  keys.set_has_database();
  Result<void> read = read_anchor_part(database, origin, state);
  if (read && state.leases.empty())
    read = database.for_each("lease", std::bind_front(&EtcdState::add_lease, &state));
  if (read) read = database.for_each("key", std::bind_front(&EtcdState::add_change, &state));
  if (read) read = database.for_each("meta", std::bind_front(&EtcdState::add_meta, &state));
  if (read && keys.may_compress()) state.begin_compression();
  for (const auto& [key, record] : state.newest) {
    if (read) read = state.add_key(*read_protobuf(record));
  }
  if (!read || keys.origin()) return read;
  keys.set_access(origin == EtcdOrigin::kFile ? read_etcd_users(database)
                                              : users_in(database, /*as_etcd=*/true));
  if (origin == EtcdOrigin::kFile)
    keys.note("not imported from etcd: the history of the keys, the members, alarms");
  return {};
}

Result<kv::Access> read_etcd_users(const Bolt& database) {
  return users_in(database, /*as_etcd=*/false);
}

}  // namespace anchor::io
