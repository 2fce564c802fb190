#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "core/kv/store/store.h"
#include "core/storage/snapshot_codec.h"

namespace anchor::io {

// Field numbers of etcd's messages KeyValue, Lease, User, Role and Permission.
enum EtcdKeyField {
  kEtcdKey = 1,
  kEtcdCreated,
  kEtcdModified,
  kEtcdKeyVersion,
  kEtcdValue,
  kEtcdLease
};
enum EtcdLeaseField { kEtcdLeaseId = 1, kEtcdTtlSeconds };
enum EtcdUserField { kEtcdUserName = 1, kEtcdPassword, kEtcdRoles, kEtcdOptions };
enum EtcdRoleField { kEtcdRoleName = 1, kEtcdPermissions };
enum EtcdPermissionField { kEtcdType = 1, kEtcdFirstKey, kEtcdRangeEnd };

// The buckets with what etcd has no place for (docs/reference/data-format.md). etcd ignores them.
inline constexpr std::string_view kAnchorBucket = "anchor";
inline constexpr std::string_view kAnchorLeasesBucket = "anchorLeases";
// The keys in the first. This one has a snapshot of anchor at that level, without keys and leases.
// Files of 0.4.0 and 0.5.0 also have the keys of lower levels.
std::string anchor_state_key(std::uint64_t level);
inline constexpr std::string_view kAnchorNextLeaseKey = "nextLease";
// Present if values that should be plain are still compressed: the dictionary that saves the most
// on them. The memory may not hold them without it.
inline constexpr std::string_view kAnchorRetiredDictionaryKey = "retiredDictionary";

// Writes a state as a snapshot of etcd: a bbolt database, followed by its SHA-256. The history is
// left out. Any thread may use it.
class EtcdSnapshotWriter {
 public:
  // Sorts the keys by revision, which takes time, and eight bytes for each.
  EtcdSnapshotWriter(const storage::SnapshotMeta& meta, kv::Store store);
  ~EtcdSnapshotWriter();

  // Returns the size of the database that next() has not returned yet.
  std::uint64_t remaining_bytes() const;
  // Returns the next piece, of at most 256 KiB. The last is the hash alone; then the result is
  // empty.
  std::string next();

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace anchor::io
