#include "io/etcd/etcd_snapshot.h"

#include <openssl/evp.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <protozero/pbf_writer.hpp>
#include <utility>
#include <vector>

#include "core/base/assert.h"
#include "core/kv/tables/numbered_table.h"
#include "io/etcd/bolt_writer.h"
#include "io/etcd/etcd_rights.h"
#include "io/tls/secrets.h"

namespace anchor::io {
namespace {

using BoltRecord = BoltWriter::Record;
using BoltBucket = BoltWriter::Bucket;

std::string big_endian(std::uint64_t number) {
  std::string bytes;
  for (int shift = 56; shift >= 0; shift -= 8) bytes.push_back(static_cast<char>(number >> shift));
  return bytes;
}

// `place` tells apart the changes of one revision.
std::string revision_key(kv::Revision revision, std::uint64_t place = 0) {
  return big_endian(revision.value()) + "_" + big_endian(place);
}

// Returns etcd's message KeyValue, up to the bytes of the value, which is the last field.
std::string key_value_head(const kv::Item& item) {
  std::string message;
  protozero::pbf_writer to(message);
  to.add_bytes(kEtcdKey, item.key().data(), item.key().size());
  to.add_uint64(kEtcdCreated, item.create_revision().value());
  to.add_uint64(kEtcdModified, item.mod_revision().value());
  to.add_uint64(kEtcdKeyVersion, item.version());
  if (item.lease() != kv::LeaseId()) to.add_int64(kEtcdLease, kv::etcd_id_of(item.lease()));
  message.push_back(kEtcdValue << 3 | static_cast<int>(protozero::pbf_wire_type::length_delimited));
  protozero::write_varint(std::back_inserter(message), item.value_size());
  return message;
}

// etcd's tools take a file's revision from its last record. So if no key has the newest revision,
// the key that was deleted last gets a tombstone with it. Without a history, an unused key does.
std::optional<BoltRecord> last_tombstone(const kv::Store& store,
                                         const std::vector<const kv::Item*>& items) {
  if (store.revision() <= (items.empty() ? kv::Revision(1) : items.back()->mod_revision()))
    return std::nullopt;
  const kv::History& history = store.history();
  const bool has_deleted = history.size() > 0 && !history[history.size() - 1].after;
  std::string key(has_deleted ? history[history.size() - 1].key() : "anchor-revision");
  while (store.tree().find(key) != nullptr) key += '_';
  BoltRecord record{revision_key(store.revision(), items.size()) + "t", {}};
  protozero::pbf_writer(record.value).add_bytes(kEtcdKey, key);
  return record;
}

// Requires: `store` outlives the result.
BoltBucket key_bucket(const kv::Store& store) {
  const auto items = std::make_shared<std::vector<const kv::Item*>>();
  items->reserve(store.tree().size());
  for (auto at = store.tree().begin(); at.valid(); at.next()) items->push_back(at.item().get());
  std::ranges::stable_sort(*items, {}, &kv::Item::mod_revision);
  const auto tombstone = last_tombstone(store, *items);
  const auto record = [items, tombstone](std::size_t i) -> BoltRecord {
    if (i == items->size()) return *tombstone;
    const kv::Item& item = *(*items)[i];
    return {revision_key(item.mod_revision(), i),
            key_value_head(item).append(item.copy_of_value())};
  };
  const auto size_bytes = [items, tombstone, key_bytes = revision_key({}).size()](std::size_t i) {
    if (i == items->size()) return tombstone->key.size() + tombstone->value.size();
    return key_bytes + key_value_head(*(*items)[i]).size() + (*items)[i]->value_size();
  };
  return {"key", items->size() + (tombstone ? 1 : 0), record, size_bytes};
}

void add_lease_buckets(const kv::Leases& leases, std::vector<BoltBucket>& buckets) {
  std::vector<BoltRecord> for_etcd;
  std::vector<BoltRecord> for_anchor;
  for (auto at = leases.table().tree().begin(); at.valid(); at.next()) {
    const kv::Lease lease = *kv::Leases::lease_of(*at.item());
    const std::int64_t id = kv::etcd_id_of(lease.id);
    protozero::pbf_writer to(for_etcd.emplace_back(big_endian(id)).value);
    to.add_int64(kEtcdLeaseId, id);
    to.add_int64(kEtcdTtlSeconds, std::chrono::ceil<std::chrono::seconds>(lease.ttl).count());
    for_anchor.emplace_back(
        std::string(at.item()->key()),
        big_endian(lease.owner.value()).append(as_text(at.item()->stored_value())));
  }
  buckets.push_back(BoltWriter::bucket_of("lease", std::move(for_etcd)));
  buckets.push_back(BoltWriter::bucket_of(std::string(kAnchorLeasesBucket), std::move(for_anchor)));
}

// A user without a bcrypt hash gets an empty one. No password matches it, and root can replace it.
BoltRecord user_record(const kv::Access& access, const kv::User& user) {
  BoltRecord record{user.name, {}};
  protozero::pbf_writer to(record.value);
  to.add_bytes(kEtcdUserName, user.name);
  if (user.password && is_bcrypt_hash(user.password->hash))
    to.add_bytes(kEtcdPassword, user.password->hash);
  // etcd searches this list, so it must be sorted.
  std::vector<std::string> roles = user.roles;
  const auto root = std::ranges::lower_bound(roles, kv::kRootRole);
  if (access.grants(user, kv::Right::kRoot) && (root == roles.end() || *root != kv::kRootRole))
    roles.emplace(root, kv::kRootRole);
  for (const std::string& role : roles) to.add_string(kEtcdRoles, role);
  return record;
}

BoltRecord role_record(const kv::Role& role) {
  BoltRecord record{role.name, {}};
  protozero::pbf_writer to(record.value);
  to.add_bytes(kEtcdRoleName, role.name);
  for (const EtcdPermission& permission : etcd_permissions_of(role)) {
    protozero::pbf_writer inner(to, kEtcdPermissions);
    inner.add_enum(kEtcdType, permission.type);
    inner.add_bytes(kEtcdFirstKey, permission.key);
    if (!permission.range_end.empty()) inner.add_bytes(kEtcdRangeEnd, permission.range_end);
  }
  return record;
}

void add_access_buckets(const kv::Store& store, std::vector<BoltBucket>& buckets) {
  const kv::Access& access = store.access();
  std::vector<BoltRecord> users;
  for (const auto& [name, user] : access.users()) users.push_back(user_record(access, *user));
  std::vector<BoltRecord> roles;
  // In etcd, scripts add the role root before they use it.
  const bool has_root =
      access.has_added_root_role() || (!users.empty() && !store.settings().follows_etcd());
  for (const auto& [name, role] : access.roles()) {
    if (name != kv::kRootRole || has_root) roles.push_back(role_record(*role));
  }
  buckets.push_back(BoltWriter::bucket_of("authUsers", std::move(users)));
  buckets.push_back(BoltWriter::bucket_of("authRoles", std::move(roles)));
  buckets.push_back(BoltWriter::bucket_of(
      "auth", {{"authEnabled", std::string(1, access.enabled() ? '\1' : '\0')},
               {"authRevision", big_endian(access.version() + 1)}}));
}

std::string whole_snapshot(const storage::SnapshotMeta& meta, kv::Store store) {
  storage::SnapshotWriter writer(meta, std::move(store));
  std::string bytes;
  while (const std::optional<Bytes> frame = writer.next()) bytes += frame->text();
  return bytes;
}

// Returns the dictionary for kAnchorRetiredDictionaryKey; null if there is none.
kv::SharedDictionary dictionary_of_unexpanded(const kv::Store& store) {
  const kv::Compression& compression = store.compression();
  const auto has_retired_items = [&](const kv::Compression::Held& held) {
    return held.items > 0 && compression.is_retired(held.dictionary->number());
  };
  if (std::ranges::none_of(compression.held(), has_retired_items)) return nullptr;
  std::map<std::uint64_t, std::uint64_t> saved_bytes;  // by the dictionary's number
  for (auto at = store.tree().begin(); at.valid(); at.next()) {
    const kv::Item& item = *at.item();
    if (item.is_compressed() &&
        (!store.settings().compresses() || compression.excludes(item.key())))
      saved_bytes[item.dictionary()->number()] += item.saved_bytes();
  }
  const auto most =
      std::ranges::max_element(saved_bytes, {}, [](auto each) { return each.second; });
  return most == saved_bytes.end() ? nullptr : compression.find(most->first);
}

BoltBucket anchor_bucket(const storage::SnapshotMeta& meta, kv::Store store) {
  const kv::LeaseId next_lease = store.leases().next_id();
  const kv::SharedDictionary retired = dictionary_of_unexpanded(store);
  store.drop_keys();
  store.skip_ahead(0);
  store.raise_to_lowest_level();
  std::vector<BoltRecord> records{
      {std::string(kAnchorNextLeaseKey), big_endian(next_lease.value())},
      {anchor_state_key(store.settings().feature_level), whole_snapshot(meta, store)}};
  if (retired) {
    records.push_back(
        {std::string(kAnchorRetiredDictionaryKey), std::string(retired->bytes().text())});
  }
  return BoltWriter::bucket_of(std::string(kAnchorBucket), std::move(records));
}

std::vector<BoltBucket> etcd_buckets_of(const storage::SnapshotMeta& meta, const kv::Store& store) {
  std::vector<BoltRecord> facts{
      {"consistent_index", big_endian(meta.position.index.value())},
      {"term", big_endian(meta.position.term.value())},
      // etcd 3.6 knows a file of 3.5 by this key and `term`. A restore replaces the members.
      {"confState", R"({"auto_leave":false})"}};
  // etcd continues after the compacted revision, even if no record has it.
  for (const char* name : {"scheduledCompactRev", "finishedCompactRev"})
    facts.push_back({name, revision_key(store.revision())});
  std::vector buckets{key_bucket(store), BoltWriter::bucket_of("meta", std::move(facts)),
                      anchor_bucket(meta, store)};
  add_lease_buckets(store.leases(), buckets);
  add_access_buckets(store, buckets);
  for (const char* name : {"alarm", "cluster", "members", "members_removed"})
    buckets.push_back({name});
  return buckets;
}

}  // namespace

std::string anchor_state_key(std::uint64_t level) {
  return level < kv::kLowestLevel ? "state" : "state" + std::to_string(level);
}

struct EtcdSnapshotWriter::Parts {
  Parts(const storage::SnapshotMeta& meta, kv::Store state)
      : store(std::move(state)), database(etcd_buckets_of(meta, store)) {}

  const kv::Store store;
  BoltWriter database;
  std::string pages;  // not returned yet
  std::uint64_t remaining_bytes = database.size_bytes();
  // Null after the last piece.
  std::unique_ptr<EVP_MD_CTX, decltype(&EVP_MD_CTX_free)> hash{EVP_MD_CTX_new(), EVP_MD_CTX_free};
};

EtcdSnapshotWriter::EtcdSnapshotWriter(const storage::SnapshotMeta& meta, kv::Store store)
    : parts_(std::make_unique<Parts>(meta, std::move(store))) {
  const int begun = EVP_DigestInit(parts_->hash.get(), EVP_sha256());
  ANCHOR_ASSERT(begun == 1, "OpenSSL provides no SHA-256");
}

EtcdSnapshotWriter::~EtcdSnapshotWriter() = default;

std::uint64_t EtcdSnapshotWriter::remaining_bytes() const {
  return parts_->remaining_bytes;
}

std::string EtcdSnapshotWriter::next() {
  constexpr std::size_t kPieceBytes = 256 << 10;
  while (parts_->pages.size() < kPieceBytes && parts_->database.append_next(parts_->pages)) {
  }
  // A leaf with large values may exceed the size of a message that gRPC's clients accept.
  std::string piece = parts_->pages.substr(0, kPieceBytes);
  parts_->pages.erase(0, kPieceBytes);
  parts_->remaining_bytes -= piece.size();
  if (!piece.empty()) {
    EVP_DigestUpdate(parts_->hash.get(), piece.data(), piece.size());
  } else if (const auto hash = std::move(parts_->hash)) {
    piece.resize(EVP_MD_CTX_get_size(hash.get()));
    EVP_DigestFinal(hash.get(), reinterpret_cast<unsigned char*>(piece.data()), nullptr);
  }
  return piece;
}

}  // namespace anchor::io
