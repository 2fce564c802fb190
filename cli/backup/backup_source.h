#pragma once

#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/backup/backup_replay.h"
#include "cli/command/allowance.h"
#include "cli/command/arguments.h"
#include "cli/command/output.h"

namespace anchor::cli::backup {

// Parses a time as parse_typed_time() does.
Result<Point> parse_time_point(std::string_view text);
// Parses a revision or such a time.
Result<Point> parse_point(std::string_view text);

// The flags with which a verb reads a backup.
struct SourceFlags {
  std::optional<std::string> url{};
  std::vector<std::string> key_files{};
  std::optional<raft::ClusterId> cluster_id{};
  Allowance stale = Allowance::stale();
  Allowance partial = Allowance::partial();

  // Declares --key-file and --cluster, and returns --from.
  Argument declare_place(Arguments& arguments, const char* from_kind, const char* from_help);
  // Also declares --allow-stale and --allow-partial, for a verb that reads the data.
  Argument declare(Arguments& arguments, const char* from_kind, const char* from_help);
  // Returns an error if a flag or one of the points needs a backup.
  Result<void> check_without_backup(const std::vector<Point>& points) const;
  // The same, unless --from is given.
  Result<void> check(const std::vector<Point>& points) const {
    return url ? Result<void>() : check_without_backup(points);
  }
};

// Returns whether --from names a backup, and not a snapshot file or a data directory.
bool names_backup(const std::string& url);

using SpansOfClusters = std::map<raft::ClusterId, std::vector<Span>>;

// Up to when a cluster's backup has all writes.
struct Age {
  std::uint64_t complete_ms = 0;  // zero if nothing can be restored
  Duration age{};
  // A restored cluster has taken its place, so it no longer grows.
  bool is_replaced = false;
  // By how much `complete_ms` lies in the future of this machine's clock.
  std::uint64_t ahead_ms = 0;

  // Returns "complete up to TIME, 5m 03s ago".
  std::string text() const;
};

// The backups at a URL.
class Source {
 public:
  // A backup that has not grown for this long probably has no working agent.
  static constexpr Duration kOldAge = std::chrono::hours(2);

  // Fails if there is none. Says how old the backup is. If `wanted` is a time that a working agent
  // is about to reach, waits for that. Requires: `flags.url` is set. `context` must outlive the
  // source.
  static std::expected<Source, Failure> open(const SourceFlags& flags, const Context& context,
                                             const Point& wanted = {});
  // Neither waits nor says anything. If the store cannot be reached, the code is kUnreachable.
  static std::expected<Source, Failure> open_silently(const SourceFlags& flags,
                                                      const Context& context);

  const std::shared_ptr<const Archive>& archive() const { return archive_; }
  // Returns the catalog of --cluster, or else those of all clusters. The last has the newest data.
  std::vector<Catalog>& catalogs() { return catalogs_; }
  const std::vector<Catalog>& catalogs() const { return catalogs_; }
  // Returns the highest revision of any cluster, whatever --cluster says.
  std::uint64_t highest_revision() const { return highest_revision_; }
  // Requires: the catalog is one of this source's.
  Age age_of(const Catalog& catalog) const;
  // Warns if the backup is older than `limit`, and should have grown, or if a wrong clock hides
  // its age. Returns whether it has warned.
  bool warn_if_older(const Catalog& catalog, Duration limit) const;

  struct Place {
    const Catalog* catalog;
    Span span;
  };
  // Leaves only this cluster, if its backup has the point.
  void prefer(raft::ClusterId cluster_id, const Point& point);
  // Returns the span with the point. For a time in a gap, that is the span before it. Fails if
  // several clusters have the point, unless each has replaced the one before it by a restore.
  std::expected<Place, Failure> find(const Point& point) const;
  // Loads the span's last sound snapshot before the point.
  std::expected<Replay, Failure> begin(const Place& place, const Point& point) const;
  // Returns the state at the point; for a revision, that of its last moment. Continues `earlier` if
  // that is possible. Makes all checks below.
  std::expected<Replay, Failure> replay_to(const Point& point,
                                           std::optional<Replay> earlier = {}) const;
  // Returns whether access control is on at the end of the cluster's backup. Needs as much memory
  // as a replay.
  std::expected<bool, Failure> ends_with_access_control(raft::ClusterId cluster_id) const;

  // These checks fail unless a flag accepts their finding, of which they then warn.
  //
  // Checks by the objects' names that the place has all writes before the point, and that no wrong
  // clock makes a time select another revision than the user means.
  std::expected<void, Failure> check_point(const Place& place, const Point& point) const;
  // Checks that the replay has skipped no command and, if a time was given, the times in its log.
  std::expected<void, Failure> check_replay(const Replay& replay, bool has_time) const;
  // Takes a description of changes that the backup lacks.
  std::expected<void, Failure> accept_gap(const std::string& cause) const;

 private:
  Source(SourceFlags flags, const Context& context)
      : flags_(std::move(flags)), context_(&context) {}
  // Returns the time by which a working agent keeps the backup behind the present.
  Duration usual_lag() const;
  // Returns whether a working agent has stored the writes before this time meanwhile.
  bool await_agent(std::uint64_t time_ms) const;
  // Begins again with an earlier snapshot if one turns out to have wrong data. With
  // `may_end_early`, --allow-stale accepts the state before a damaged part of the log.
  std::expected<Replay, Failure> advance_within(Place place, const Point& point,
                                                std::optional<Replay> earlier,
                                                bool may_end_early) const;
  // Adds the cause if a missing object has expired since the source was opened.
  Failure explained(const Error& error, const Place& place, std::string hint = {}) const;
  // Describes the writes before the point that the place lacks or may lack; empty if it has all.
  std::string lack_at(const Place& place, const Point& point) const;
  std::expected<void, Failure> check_clocks(const Catalog& catalog, const Point& point) const;
  std::expected<void, Failure> accept_wrong_clock(const std::string& cause) const;

  SourceFlags flags_;
  const Context* context_;
  mutable bool has_warned_of_clock_ = false;
  std::shared_ptr<const Archive> archive_;
  std::vector<Catalog> catalogs_;
  SpansOfClusters spans_;  // of the catalogs, as they were opened
  std::uint64_t highest_revision_ = 0;
};

// Returns the failure for a backup that cannot be read or written.
inline Failure backup_failure(const Error& error) {
  return {ExitCode::kLocalFile, error.message};
}

// Returns "revision 7 of cluster ID (written 2026-03-01T14:30:05Z)".
std::string describe_state(const Replay& replay);

}  // namespace anchor::cli::backup
