#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "core/codec/frame.h"
#include "core/kv/keys/tree.h"
#include "core/kv/store/store.h"
#include "core/raft/types/raft_types.h"
#include "core/storage/snapshot_frame.h"

namespace anchor::storage {

// Encoding and decoding of snapshot files.

// Identifies the state that a snapshot holds.
struct SnapshotMeta {
  raft::ClusterId cluster_id;
  raft::LogPosition position;  // the last entry that the state includes
  // The configuration in force at `position`, not null, and the index of its entry.
  raft::Index configuration_index;
  raft::SharedConfiguration configuration;
};

// The checksum covers the state's digest and the headers of all frames before the footer, which
// hold each frame's length and CRC32C.
using raft::SnapshotFile;

struct Snapshot {
  SnapshotMeta meta;
  kv::Store store;
  SnapshotFile file;
};

// Returns an error if the store's level is below kv::kLowestLevel, whose formats are only read.
Result<void> check_level_for_snapshot(const kv::Store& store);

// Encodes a snapshot file one frame at a time. Equal meta and state give the same bytes on every
// server. Each item is released when it is written, so a value that is overwritten meanwhile stays
// in memory only until then.
class SnapshotWriter {
 public:
  // The store is passed as a cheap copy, so later writes do not affect the snapshot. Requires: its
  // level is at least kv::kLowestLevel.
  SnapshotWriter(SnapshotMeta meta, kv::Store store);

  // Returns the next frame of the file; nullopt after the footer.
  std::optional<Bytes> next();

  // Requires: next() has returned the footer.
  const SnapshotFile& file() const;

 private:
  enum class Part : std::uint8_t { kHeader, kBlocks, kEnd };

  Bytes header();
  void take_contents();
  // Returns nullopt if all blocks are written.
  std::optional<Bytes> block();
  // Return the next block with keys, and with changes. Require: there is one.
  SnapshotContent keys();
  SnapshotContent changes();
  Bytes footer();
  Bytes encode(SnapshotPart part);

  SnapshotMeta meta_;
  std::optional<kv::Store> store_;  // until the first block is written
  kv::Compression compression_;
  std::uint64_t digest_;
  std::uint64_t item_count_;
  // What is still to be written.
  bool rules_written_ = false;
  std::size_t dictionary_ = 0;
  std::deque<kv::ItemRef> items_;
  std::deque<kv::Change> changes_;
  std::deque<kv::ItemRef> leases_;
  std::deque<kv::ItemRef> sessions_;
  std::deque<kv::ItemRef> access_;
  std::deque<kv::ItemRef> logins_;
  kv::Revision unwritten_compaction_;
  kv::QuotaList quotas_;
  Part part_ = Part::kHeader;
  std::uint64_t block_count_ = 0;
  std::uint64_t frames_hash_ = 0;
  SnapshotFile file_;
};

// Decodes a snapshot file from pieces of any size. The pieces may be untrusted.
class SnapshotReader {
 public:
  // An error says what is wrong with the file, and is final.
  Result<void> take(ByteView bytes);

  // Returns the snapshot, or an error if the file is incomplete. The caller must check the cluster
  // and the position. Call once.
  Result<Snapshot> finish();
  // Returns null until the header was read.
  const SnapshotMeta* meta() const {
    if (snapshot_) return &snapshot_->meta;
    return begun_ ? &begun_->meta : nullptr;
  }

 private:
  // The header's contents, and the store that is being restored.
  struct Begun {
    SnapshotMeta meta;
    std::uint64_t item_count;
    kv::Store::Restorer restorer;
  };

  Result<void> gather(ByteView bytes);
  Result<void> take_frame(const Bytes& bytes);
  Result<void> take_part(const SnapshotFrame& frame, const SnapshotHeader& header);
  Result<void> take_part(SnapshotBlock& block);
  Result<void> take_content(SnapshotCompression& block);
  Result<void> take_content(const SnapshotDictionary& block);
  Result<void> take_content(const SnapshotItemRecords& block);
  Result<void> take_content(const SnapshotUndoRecords& block);
  Result<void> take_content(SnapshotItems& block);
  Result<void> take_content(SnapshotChanges& block);
  Result<void> take_content(SnapshotUndos& block);
  Result<void> take_content(SnapshotLeases& block);
  Result<void> take_content(SnapshotSessions& block);
  Result<void> take_content(SnapshotAccess& block);
  Result<void> take_content(SnapshotLogins& block);
  Result<void> take_content(const SnapshotCompaction& block);
  Result<void> take_content(SnapshotQuotas& block);
  Result<void> take_part(const SnapshotFooter& footer);

  codec::FrameGatherer frames_{kSnapshotFrameBytes};
  std::optional<Begun> begun_;
  std::uint64_t size_bytes_ = 0;
  std::uint64_t block_count_ = 0;
  std::size_t content_ = 0;  // the kind of the last block
  std::uint64_t item_count_ = 0;
  std::uint64_t frames_hash_ = 0;
  // Set when the footer was read.
  std::optional<Snapshot> snapshot_;
  std::optional<Error> error_;
};

// The description of a snapshot that its own file contains.
struct SnapshotSummary {
  raft::ClusterId cluster_id;
  SnapshotFile file;
  kv::Revision revision;
  std::uint64_t item_count = 0;
  std::uint64_t digest = 0;  // of the state
};

// Verifies that a snapshot file is undamaged, using only the memory of its largest frame. Does not
// verify that a store can hold the contents.
class SnapshotScan {
 public:
  // As in SnapshotReader.
  Result<void> take(ByteView bytes);
  Result<SnapshotSummary> finish() const;
  // Returns the cluster, the position and the revision; null until the header was read.
  const SnapshotSummary* header() const { return begun_ ? &summary_ : nullptr; }

 private:
  Result<void> take_frame(const Bytes& bytes);
  Result<void> take_part(const SnapshotHeader& header);
  Result<void> take_part(const SnapshotBlock& block);
  Result<void> take_part(const SnapshotFooter& footer);

  codec::FrameGatherer frames_{kSnapshotFrameBytes};
  bool begun_ = false;
  bool ended_ = false;
  SnapshotSummary summary_;
  std::uint64_t block_count_ = 0;
  std::uint64_t frames_hash_ = 0;
};

// Returns the identity of the file that ends with `footer`, its last kSnapshotFooterBytes. Returns
// an error if that is not a footer, or has another cluster or position. Does not verify the rest of
// the file.
Result<SnapshotFile> read_snapshot_footer(raft::ClusterId cluster_id, raft::LogPosition position,
                                          std::uint64_t size_bytes, const Bytes& footer);

}  // namespace anchor::storage
