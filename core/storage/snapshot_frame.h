#pragma once

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <variant>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/kv/store/store_restorer.h"
#include "core/kv/types/item.h"
#include "core/kv/types/kv_types.h"
#include "core/raft/types/raft_types.h"

namespace anchor::storage {

// A snapshot file is a sequence of frames (frame.h) of proto/snapshot.capnp: the header, then
// blocks with the rules of compression, the dictionaries, the items in the order of their keys, the
// changes, the leases, the sessions, the users and roles, the logins, the compaction and the
// quotas, then the footer.

struct SnapshotHeader {
  // The configuration in force at the snapshot's position, not null, and the index of its entry.
  raft::Index configuration_index;
  raft::SharedConfiguration configuration;
  kv::Store::Restorer::Begin state;
  std::uint64_t item_count = 0;
};

struct SnapshotCompression {
  kv::Compression::Rules rules;
};
struct SnapshotDictionary {
  std::uint64_t number = 0;
  Bytes bytes;
};
// See item_records.h.
struct SnapshotItemRecords {
  Bytes records;
};
struct SnapshotUndoRecords {
  Bytes records;
};

// Formats before 6 have these three in place of the four above. They are only read.
struct SnapshotItems {
  std::vector<kv::ItemRef> items{};
};
struct SnapshotChanges {  // formats 3 and 4
  std::vector<kv::Change> changes{};
};
struct SnapshotUndos {  // format 5
  std::vector<kv::Undo> undos{};
};
template <typename Content>
concept OlderSnapshotContent =
    std::same_as<Content, SnapshotItems> || std::same_as<Content, SnapshotChanges> ||
    std::same_as<Content, SnapshotUndos>;

struct SnapshotLeases {
  std::vector<kv::ItemRef> leases{};
};
struct SnapshotSessions {
  std::vector<kv::ItemRef> sessions{};
};

struct SnapshotAccess {
  std::vector<kv::ItemRef> records{};  // kv::Access::records()
};
struct SnapshotLogins {
  std::vector<kv::ItemRef> logins{};
};
// Absent if no client has ever requested a compaction.
struct SnapshotCompaction {
  kv::Revision revision;
};
// Absent if there are no quotas.
struct SnapshotQuotas {
  kv::QuotaList quotas{};
};
using SnapshotContent =
    std::variant<SnapshotCompression, SnapshotDictionary, SnapshotItems, SnapshotItemRecords,
                 SnapshotChanges, SnapshotUndos, SnapshotUndoRecords, SnapshotLeases,
                 SnapshotSessions, SnapshotAccess, SnapshotLogins, SnapshotCompaction,
                 SnapshotQuotas>;
struct SnapshotBlock {
  std::uint64_t ordinal = 0;  // starts at zero
  SnapshotContent content{SnapshotCompaction()};
};

struct SnapshotFooter {
  std::uint64_t block_count = 0;
  std::uint64_t item_count = 0;
  std::uint64_t digest = 0;    // of the store
  std::uint64_t checksum = 0;  // of the file; see SnapshotFile
};

using SnapshotPart = std::variant<SnapshotHeader, SnapshotBlock, SnapshotFooter>;

struct SnapshotFrame {
  raft::ClusterId cluster_id;
  raft::LogPosition position;
  SnapshotPart part;
};

// A block is closed when its contents reach this size.
inline constexpr std::size_t kSnapshotBlockBytes = 64 << 10;
// The same for a block of records. It has enough large values to hash them together.
inline constexpr std::size_t kSnapshotRecordBytes = 256 << 10;
// Maximum size of a frame: an almost full block, the largest element that can be added to it, and
// the fixed parts. The largest are a change with two items and a session with its answer.
inline constexpr std::size_t kSnapshotFrameBytes = kSnapshotBlockBytes + (4 << 20);
static_assert(kSnapshotFrameBytes >
                  kSnapshotBlockBytes + (64 << 10) + 2 * (kv::kKeyBytes + kv::kLargeValueBytes) &&
              kSnapshotFrameBytes > kSnapshotBlockBytes + (64 << 10) + kv::kAnswerBytes);
static_assert(kSnapshotFrameBytes > kSnapshotRecordBytes + (64 << 10) + kv::kLargeValueBytes);
// All quotas are in one block. Each takes this many bytes at most, beside its prefix or name.
inline constexpr std::size_t kSnapshotQuotaBytes = 48;
static_assert(kSnapshotFrameBytes >
              (64 << 10) +
                  kv::Quotas::kPrefixesMost * (kSnapshotQuotaBytes + kv::Quotas::kPrefixBytes) +
                  kv::kMaxUsers * (kSnapshotQuotaBytes + kv::kMaxEtcdNameBytes));
// The exact size of a footer's frame.
inline constexpr std::size_t kSnapshotFooterBytes = 88;

// Requires: the frame has no OlderSnapshotContent.
Bytes encode_snapshot_frame(const SnapshotFrame& frame);
// Accepts untrusted input. Returns an error also for a header of another format version.
Result<SnapshotFrame> decode_snapshot_frame(const Bytes& frame);

}  // namespace anchor::storage
