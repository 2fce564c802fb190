#include "cli/data/etcd_database.h"

#include <algorithm>
#include <map>
#include <string>

#include "cli/data/protobuf.h"
#include "core/base/text.h"

namespace anchor::cli {
namespace {

// Field numbers of etcd's messages KeyValue and Lease.
enum EtcdKeyField {
  kEtcdKey = 1,
  kEtcdCreated,
  kEtcdModified,
  kEtcdVersion,
  kEtcdValue,
  kEtcdLease
};
enum EtcdLeaseField { kEtcdLeaseId = 1, kEtcdTtlSeconds };

// Collects the buckets of a database. The bucket "key" has one record for each change.
struct EtcdState {
  KeySet& keys;
  std::map<std::uint64_t, kv::LeaseId> leases{};
  std::map<std::string_view, std::string_view> newest{};  // the last record of each existing key

  Result<void> add_lease(std::string_view /*id*/, std::string_view record) {
    const auto lease = read_protobuf(record);
    if (!lease) return std::unexpected(lease.error());
    const std::uint64_t id = lease->numbers[kEtcdLeaseId];
    leases[id] =
        keys.lease(id, 1000 * std::min(lease->numbers[kEtcdTtlSeconds], UINT64_MAX / 1000));
    return {};
  }

  // A revision is two numbers with '_' between them. A final 't' marks a deletion.
  Result<void> add_change(std::string_view revision, std::string_view record) {
    const bool deletes = revision.size() == 18 && revision.back() == 't';
    if ((revision.size() != 17 && !deletes) || revision[8] != '_')
      return failure("a record is damaged: its key is not a revision");
    const auto change = read_protobuf(record);
    if (!change) return std::unexpected(change.error());
    keys.reach(kv::Revision(big_endian_number(revision)));
    if (deletes) {
      newest.erase(change->bytes[kEtcdKey]);
    } else {
      newest[change->bytes[kEtcdKey]] = record;
    }
    return {};
  }

  // A compaction may have removed the records of the newest revisions.
  Result<void> add_meta(std::string_view name, std::string_view value) const {
    if (name.ends_with("CompactRev")) keys.reach(kv::Revision(big_endian_number(value)));
    return {};
  }

  Result<void> add_key(const ProtobufFields& item) const {
    kv::Item::Fields fields{.create_revision = kv::Revision(item.numbers[kEtcdCreated]),
                            .mod_revision = kv::Revision(item.numbers[kEtcdModified]),
                            .version = item.numbers[kEtcdVersion]};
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

Result<void> note_what_stays(const Bolt& database, KeySet& keys) {
  std::string left = "the history of the keys, the members";
  for (const auto& [bucket, name] :
       {std::pair("authUsers", " user"), std::pair("authRoles", " role"),
        std::pair("alarm", " alarm")}) {
    std::uint64_t count = 0;
    auto read = database.for_each(bucket, [&](std::string_view, std::string_view) -> Result<void> {
      ++count;
      return {};
    });
    if (!read) return read;
    if (count > 0) left += ", " + grouped(count) + name + (count > 1 ? "s" : "");
  }
  keys.note("not imported from etcd: " + left);
  return database.for_each(
      "auth", [&](std::string_view name, std::string_view value) -> Result<void> {
        if (name == "authEnabled" && value == "\x01") {
          keys.note(
              "etcd had authentication switched on, but its users and rights do not protect these "
              "keys in anchor; create them with 'anchorctl role set' and 'user add'");
        }
        return {};
      });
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

Result<void> read_etcd(const Bolt& database, KeySet& keys) {
  EtcdState state{keys};
  Result<void> read = database.for_each("lease", std::bind_front(&EtcdState::add_lease, &state));
  if (read) read = database.for_each("key", std::bind_front(&EtcdState::add_change, &state));
  if (read) read = database.for_each("meta", std::bind_front(&EtcdState::add_meta, &state));
  for (const auto& [key, record] : state.newest) {
    if (read) read = state.add_key(*read_protobuf(record));
  }
  return read ? note_what_stays(database, keys) : read;
}

}  // namespace anchor::cli
