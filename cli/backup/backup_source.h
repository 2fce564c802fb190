#pragma once

#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "cli/backup/backup_replay.h"
#include "cli/command/arguments.h"
#include "cli/command/output.h"

namespace anchor::cli::backup {

// Parses a revision, or a time as parse_typed_time() does.
Result<Point> parse_point(std::string_view text);

// The flags with which a verb reads a backup.
struct SourceFlags {
  std::optional<std::string> url{};
  std::optional<std::string> key_file{};
  std::optional<raft::ClusterId> cluster_id{};

  // Declares --key-file and --cluster, and returns --from.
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

// The backups at a URL.
class Source {
 public:
  // Fails if there is none. Requires: `flags.url` is set. `context` must outlive the source.
  static std::expected<Source, Failure> open(const SourceFlags& flags, const Context& context);

  const std::shared_ptr<const Archive>& archive() const { return archive_; }
  // Returns the catalog of --cluster, or else those of all clusters. The last has the newest data.
  std::vector<Catalog>& catalogs() { return catalogs_; }
  const std::vector<Catalog>& catalogs() const { return catalogs_; }
  // Returns the highest revision of any cluster, whatever --cluster says.
  std::uint64_t highest_revision() const { return highest_revision_; }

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
  // Returns the state at the point. Continues `earlier` if that is possible.
  std::expected<Replay, Failure> replay_to(const Point& point,
                                           std::optional<Replay> earlier = {}) const;
  // Warns if the backup lacks writes before the point that the user may expect.
  void warn_of_missing_data(const Place& place, const Point& point) const;

 private:
  explicit Source(const Context& context) : context_(&context) {}
  // Begins again with an earlier snapshot if one turns out to have wrong data.
  std::expected<Replay, Failure> advance_within(Place place, const Point& point,
                                                std::optional<Replay> earlier) const;

  const Context* context_;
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
