#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cli/backup/catalog.h"
#include "cli/backup/log_cursor.h"
#include "core/kv/store/store.h"
#include "core/storage/snapshot_codec.h"

namespace anchor::cli::backup {

// Checks that the object holds what its name says. Needs little memory, since it builds no store.
Result<storage::SnapshotSummary> scan_snapshot(const Archive& archive, raft::ClusterId cluster_id,
                                               const SnapshotObject& snapshot);

// A place in a cluster's past. If all fields are empty, it is the newest one.
struct Point {
  std::optional<std::uint64_t> revision{};
  std::optional<std::uint64_t> time_ms{};  // after the writes that are known to be earlier
  std::optional<std::uint64_t> index{};
  bool is_relative = false;  // the time was counted back from this machine's clock
};

inline constexpr const char* kUnknownCommands =
    "the log has commands that this version cannot decode; use a newer anchorctl";

// Who has made a change.
struct Author {
  enum class Kind : std::uint8_t { kUser, kAnonymous, kLeaseExpiry, kServer };
  Kind kind = Kind::kAnonymous;
  std::string user{};
};

// Applies a span's log to one of its snapshots, with the store that servers use.
class Replay {
 public:
  // Takes the changes of some keys. An error ends advance().
  struct Observer {
    kv::KeyRange keys;
    std::function<Result<void>(const kv::Change&, Interval, const Author&)> take;
  };

  // Loads the snapshot, which must be one of the span's.
  static Result<Replay> begin(std::shared_ptr<const Archive> archive, raft::ClusterId cluster_id,
                              const Span& span, const SnapshotObject& snapshot);

  // Applies entries up to the point, or to the span's end if that comes first. Fails if an object
  // is damaged, or if the state differs from the one that the cluster had agreed on.
  //
  // If a clock was set back, the log may pass a time more than once. The replay then includes the
  // command with the latest time before the point.
  Result<void> advance(const Point& point, const Observer* observer = nullptr);
  // Applies the entries before the next revision. They may change users, rights and settings. After
  // an error, it has applied those that could be read.
  Result<void> finish_revision();

  // The position is that of the last applied entry.
  const storage::SnapshotMeta& meta() const { return meta_; }
  raft::ClusterId cluster_id() const { return meta_.cluster_id; }
  const kv::Store& store() const { return store_; }
  kv::Store take_store() && { return std::move(store_); }
  std::uint64_t index() const { return meta_.position.index.value(); }
  // Returns when the store's revision was written.
  Interval time() const { return time_; }
  // Returns the number of the cluster's digests that were compared.
  std::uint64_t agreed_digests() const { return agreed_digests_; }
  // Returns the revision at the last of these digests; zero before the first.
  std::uint64_t agreed_revision() const { return agreed_revision_; }
  const ClockSigns& clock_signs() const { return log_.signs(); }
  // Returns whether access control was on at any moment of the replay.
  bool had_access_control() const { return had_access_control_; }
  // Returns the number of commands that this version cannot decode. Servers skip such, too.
  std::uint64_t unknown_commands() const { return unknown_commands_; }
  // Returns the snapshot that the replay began with.
  const SnapshotObject& origin() const { return origin_; }
  // Returns whether advance() has failed because the log does not fit that snapshot.
  bool has_wrong_data() const { return has_wrong_data_; }

 private:
  Replay(std::shared_ptr<const Archive> archive, storage::Snapshot loaded, const Span& span,
         SnapshotObject origin);

  // Returns an error if the command's compressed values do not expand in the present state.
  Result<void> check(const kv::Command& command);
  Result<void> apply(const kv::Command& command, Interval time, const Observer* observer);

  std::shared_ptr<const Archive> archive_;
  storage::SnapshotMeta meta_;
  kv::Store store_;
  SnapshotObject origin_;
  bool has_wrong_data_ = false;
  Interval time_;
  std::uint64_t agreed_digests_ = 0;
  std::uint64_t checked_revision_ = 0;  // at the last digest, on which no verdict may have followed
  std::uint64_t agreed_revision_ = 0;
  bool had_access_control_;
  std::uint64_t unknown_commands_ = 0;
  LogCursor log_;
};

}  // namespace anchor::cli::backup
