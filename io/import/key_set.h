#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/kv/store/store.h"
#include "core/storage/snapshot_codec.h"
#include "io/compression/value_compressor.h"

namespace anchor::io {

// The keys that an import has read. All sources are read completely before anything is written, so
// that a damaged file changes nothing.
class KeySet {
 public:
  // How keys are renamed: `strip` is removed from their start, then `prefix` is put before them.
  // Keys that do not start with `strip` are skipped.
  struct Renaming {
    std::string strip{};
    std::string prefix{};
  };
  // The fields of a key whose source has no revisions: those after a cluster's first write.
  static constexpr kv::Item::Fields kNewKey{kv::Revision(2), kv::Revision(2), 1};

  // The cluster of anchor that has written a snapshot in etcd's format.
  struct Origin {
    storage::SnapshotMeta meta;
    kv::Settings settings;
    kv::SessionId next_session;
    std::vector<std::string> excluded{};  // from compression
    // See kAnchorRetiredDictionaryKey. At most kv::Compression::kDictionaryBytes.
    std::optional<std::string> retired_dictionary{};
    kv::QuotaList quotas{};
  };

  explicit KeySet(Renaming renaming) : renaming_(std::move(renaming)) {}

  // Adds a key, or replaces it. Returns an error if anchor cannot store it.
  Result<void> add(std::string_view key, std::string_view value,
                   const kv::Item::Fields& fields = kNewKey);
  // Returns the id in this set for a lease of the current source. Limits the TTL to anchor's range.
  kv::LeaseId lease(std::uint64_t source_id, std::uint64_t ttl_ms);
  // Does the same, but the lease keeps its id in etcd's API if that is possible.
  kv::LeaseId etcd_lease(std::int64_t etcd_id, std::uint64_t ttl_ms);
  // Takes leases as a store has them. Returns false if the set cannot keep them like that.
  bool take_leases(kv::Leases leases);
  // Takes the source's users and roles, or why they do not fit. Only a new cluster gets them.
  void set_access(Result<kv::Access> access) {
    if (!without_users_) access_ = std::move(access);
  }
  // Call before reading: leaves out users and roles, and who owns a lease.
  void leave_out_users() { without_users_ = true; }
  // Returns whether a source was a whole database, which has a revision even without keys.
  bool has_database() const { return has_database_; }
  void set_has_database() { has_database_ = true; }
  void set_origin(Origin origin);
  // Call before reading, if the keys are only for to_store(). The values of a cluster that has held
  // them compressed are then compressed again, since their plain size may exceed the memory.
  void allow_compression() { allows_compression_ = true; }
  bool may_compress() const;
  // Call before adding keys, at most once. Trains a dictionary on the samples. Values that should
  // be plain get the origin's retired dictionary if it has one, and later leave it as far as the
  // memory allows. Requires: may_compress().
  void begin_compression(const std::map<std::string_view, std::string_view>& samples);
  // Call before each source: its lease ids are unrelated to those of earlier sources.
  void begin_source() { source_leases_.clear(); }
  // Records that the source had reached this revision.
  void reach(kv::Revision revision) { revision_ = std::max(revision_, revision); }
  // Skips this many ids of leases and sessions, which clients of the origin may have got since.
  void skip_ids(std::uint64_t count);
  // Records an assumption that the user should know of. Repeated texts are counted.
  void note(const std::string& text);
  // Does the same for a reason why the keys are incomplete or stale, and adds it to gaps().
  void note_gap(const std::string& text) {
    note(text);
    gaps_.insert(text);
  }

  const kv::Tree& keys() const { return keys_; }
  const kv::Leases& leases() const { return leases_; }
  const Result<kv::Access>& access() const { return access_; }
  const std::optional<Origin>& origin() const { return origin_; }
  std::vector<std::string> notes() const;
  const std::set<std::string>& gaps() const { return gaps_; }
  // Names the users who could compact in etcd, but cannot in anchor. Requires: access() is valid.
  std::optional<std::string> note_on_compact() const;
  static constexpr const char* kCompactAdvice =
      "give it to those that compact, such as Kubernetes: see 'anchorctl role set --help'";
  // Returns the state of a new cluster with these keys, leases and users. If that raises the
  // origin's level from below kv::kLowestLevel, compression is off, as after
  // kv::raise_to_lowest_level(). Requires: the level is the origin's, or at least kv::kLowestLevel.
  Result<kv::Store> to_store(kv::Settings settings = {.feature_level = kv::kFeatureLevel}) const;
  // Does the same, but changes no setting.
  Result<kv::Store> to_store_with_exactly(const kv::Settings& settings) const;

 private:
  Result<void> restore_compression(kv::Store::Restorer& restorer) const;
  Duration limited_ttl(std::uint64_t ttl_ms);
  Result<void> check_access() const;

  Renaming renaming_;
  bool has_database_ = false;
  bool without_users_ = false;
  bool allows_compression_ = false;
  kv::Compression compression_;  // the rules and the dictionaries, without counts
  std::shared_ptr<ValueCompressor> compressor_;
  std::shared_ptr<ValueCompressor> retired_compressor_;
  Result<kv::Access> access_;
  std::optional<Origin> origin_;
  kv::Tree keys_;
  kv::Leases leases_;
  std::map<std::uint64_t, kv::LeaseId> source_leases_;
  kv::Revision revision_{1};
  std::vector<std::pair<std::string, std::uint64_t>> notes_;
  std::set<std::string> gaps_;
};

// Returns the error with its place in front, such as the name of a file or "line 3".
inline std::unexpected<Error> error_at(const std::string& place, const Error& error) {
  return failure(place + ": " + error.message);
}

}  // namespace anchor::io
