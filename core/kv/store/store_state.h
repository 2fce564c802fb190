#pragma once

#include <algorithm>
#include <cstdint>
#include <expected>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/kv/commands/command.h"
#include "core/kv/keys/history.h"
#include "core/kv/keys/range_view.h"
#include "core/kv/keys/tree.h"
#include "core/kv/tables/compression.h"
#include "core/kv/tables/leases.h"
#include "core/kv/tables/sessions.h"
#include "core/kv/types/item.h"
#include "core/kv/types/key_range.h"
#include "core/kv/types/kv_types.h"
#include "core/kv/types/limits.h"
#include "core/kv/types/settings.h"
#include "core/kv/types/work.h"
#include "core/kv/users/quotas.h"

namespace anchor::kv {

// The requested state is too old to be read.
struct Compacted {
  Revision oldest;  // the oldest revision that can be read
};

// The digest of the state at a point of the log.
struct DigestCheck {
  std::uint64_t number = 0;  // zero: no check yet
  std::uint64_t digest = 0;

  friend bool operator==(const DigestCheck&, const DigestCheck&) = default;
};

// The bytes that a write replaces, and the bytes that it stores instead.
struct Growth {
  std::uint64_t before = 0;
  std::uint64_t after = 0;
};

// The replicated state: keys with revisions as in etcd, their history, leases, sessions, settings,
// users, roles, logins, quotas and dictionaries. Store adds the commands, which change keys only
// through a Writing.
class StoreState {
 public:
  // Returns null if the key does not exist.
  ItemRef find(std::string_view key) const;
  std::size_t count(const KeyRange& range) const { return count_keys(tree_, range); }
  // The key, or the range, at a past revision. Requires: at <= revision().
  std::expected<ItemRef, Compacted> find(std::string_view key, Revision at) const;
  std::expected<RangeView, Compacted> view(KeyRange range, Revision at) const;
  RangeView view(KeyRange range) const { return {tree_, std::move(range), revision_}; }
  // Returns the number of changes that a read at this revision examines; zero if it cannot be read.
  std::size_t changes_to_read(Revision at) const {
    return at >= oldest_readable() && at < revision_ ? history_.distance_to_tree(at) : 0;
  }

  Revision revision() const { return revision_; }
  // The revision of the last Compact command; zero if there was none.
  Revision compaction() const { return compaction_; }
  Revision oldest_readable() const { return std::max(history_.compacted(), compaction_); }
  const Tree& tree() const { return tree_; }
  const History& history() const { return history_; }
  const Leases& leases() const { return leases_; }
  const Sessions& sessions() const { return sessions_; }
  const Access& access() const { return access_; }
  const Logins& logins() const { return logins_; }
  const Quotas& quotas() const { return quotas_; }
  const Settings& settings() const { return settings_; }
  const Compression& compression() const { return compression_; }
  // The bytes that the quota limits: keys, values, leases and sessions with their overhead.
  std::uint64_t size_bytes() const {
    return item_bytes_ + leases_.size_bytes() + sessions_.size_bytes();
  }
  // Returns the same size with values as they are stored, and with the dictionaries.
  std::uint64_t stored_bytes() const {
    return size_bytes() - compression_.saved_bytes() + compression_.dictionary_bytes();
  }
  // Returns the approximate size of a snapshot of this store, by which disk and memory are planned.
  std::uint64_t snapshot_bytes() const {
    return plain_snapshot_bytes() - size_bytes() - history_.saved_bytes() + stored_bytes();
  }
  // Returns that size without compression. Unlike the other, it tells nothing about the values.
  std::uint64_t plain_snapshot_bytes() const {
    constexpr std::uint64_t kBeside = 128;  // for each change, beyond its size in the history
    constexpr std::uint64_t kBesideUndo = 72;
    const std::uint64_t history = settings_.has(Capability::kUndoHistory)
                                      ? history_.undo_bytes() + kBesideUndo * history_.size()
                                      : history_.size_bytes() + kBeside * history_.size();
    return size_bytes() + history + logins_.table().size_bytes();
  }

  // The last recorded digest, to be compared with other servers'
  // (core/replica/upkeep/digest_agreement.h).
  const DigestCheck& digest_check() const { return digest_check_; }

  // Returns the digest of the whole state, which each write updates in O(change). Two stores with
  // the same digest are equal, except by chance or malice.
  std::uint64_t digest() const;
  // Computes the digest from the whole state, to verify digest().
  std::uint64_t recomputed_digest() const;

  // Returns whether the lease exists and accepts keys.
  bool takes_keys(LeaseId id) const;
  // Returns the key's lease if that was granted for it alone, and ends with it.
  std::optional<Lease> own_lease_of(std::string_view key) const;

  // Return whether the cluster's quota allows this growth.
  bool has_room(const Growth& growth) const;
  bool has_room_in_session(const SessionWrite& write, Growth growth) const;
  // Returns the value with its dictionary, which is null if it is plain or was dropped.
  StoredValue value_of(const Bytes& value, bool compressed, std::uint64_t known_hash = 0) const {
    if (!compressed) return {value.view(), nullptr, known_hash};
    return {value.view(), compression_.find(CompressedValue(value.view()).dictionary())};
  }
  // Does the same for a Put or a PutOperation.
  StoredValue value_of(const auto& put) const {
    return value_of(put.value, put.compressed, put.known_hash);
  }
  // Returns the stored size of the value that the put keeps; zero if it keeps none.
  std::size_t kept_bytes_of(const PutOperation& put) const;
  // Returns the plain size of the value that the key has after the put.
  std::size_t value_bytes_of(const PutOperation& put) const;
  static Growth growth_if_new(const Put& put);
  Growth growth_of(const Put& put) const;
  Growth growth_of(const std::vector<Operation>& operations) const;

 protected:
  // Applies the settings' limits to the history.
  void limit_history();

  Revision revision_{1};
  Tree tree_;
  // The sums of the items' hashes and of their sizes. The items' order does not matter.
  std::uint64_t item_hashes_ = 0;
  std::uint64_t item_bytes_ = 0;
  History history_{Revision(1)};
  Revision compaction_;
  Leases leases_;
  Sessions sessions_;
  Settings settings_;
  Access access_;
  Logins logins_;
  Quotas quotas_;
  Compression compression_;
  DigestCheck digest_check_;

 private:
  friend class Writing;
  friend class QuotaSetting;
  friend class StoreDisposal;

  // Returns the bytes counted for a key, including its attachment to a lease, and its own lease.
  std::uint64_t counted_bytes_of(std::string_view key) const;
  Growth growth_of(const PutOperation& put) const;
};

// A group of changes that take place at one revision. Keeps the history, the leases' keys, the
// sizes and the digest in step with the keys. Only for this folder: it checks neither rights nor
// quotas.
class Writing {
 public:
  explicit Writing(StoreState& store) : store_(store), revision_(store.revision_.next()) {}

  // Both return the previous item, or null. put() requires that the lease exists or is zero.
  ItemRef put(std::string_view key, StoredValue value, LeaseId lease);
  ItemRef erase(std::string_view key);
  // Appends the erased items to `previous`, unless that is null. Returns false if the work is
  // exhausted first; a call with the same arguments continues.
  bool erase_range(const KeyRange& range, Work& work, std::vector<ItemRef>* previous = nullptr);
  // These run a command and finish(). They return nullopt where erase_range() returns false.
  std::optional<CommandResult> run_slice(const DeleteRange& command, Work& work);
  std::optional<CommandResult> run_slice(const RevokeLease& command, Work& work);
  std::optional<CommandResult> run_slice(const RevokeLeasesOf& command, Work& work);
  std::optional<CommandResult> run_slice(const ExpireLeases& command, Work& work);

  std::uint64_t erased_keys() const { return erased_keys_; }
  // Returns the store's revision, which is new if anything was changed.
  Revision finish();

 private:
  // Deletes the lease and its keys. Returns false if the work is exhausted first.
  bool end_lease(LeaseId id, Work& work);
  void record(ItemRef before, ItemRef after);

  StoreState& store_;
  Revision revision_;
  bool changed_ = false;
  std::uint64_t erased_keys_ = 0;
  std::uint64_t ended_leases_ = 0;
  LeaseId next_lease_;  // at which a search of all leases continues
};

}  // namespace anchor::kv
