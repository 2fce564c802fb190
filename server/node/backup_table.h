#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/diagnosis/health/status.h"

namespace anchor::server {

inline constexpr std::size_t kBackupTargetBytes = 512;
// Maximum targets that are not retired. Reports to different servers at one time may exceed it.
inline constexpr std::size_t kMostBackupTargets = 16;
inline constexpr std::uint64_t kLongestBackupIntervalMs = std::uint64_t{366} * 86'400'000;

bool is_backup_target(std::string_view text);

// What an agent says about its backup.
struct BackupReport {
  std::string target{};
  // The age of the oldest write that the backup may lack; nullopt if nothing can be restored.
  std::optional<std::uint64_t> age_ms{};
  std::uint64_t interval_ms = 0;
};

// The continuous backups of a cluster, one row for each target (docs/internals/decisions/0042).
// This class has no clock and does no I/O. Times are milliseconds since 1970 on the clock of the
// server that owns the table. Stamps only order the changes of a row, and are equal on all servers.
class BackupTable {
 public:
  // Beyond this number, the oldest rows of retired targets are dropped.
  static constexpr std::size_t kMostRows = 64;

  // The last report or retirement.
  struct Change {
    std::uint64_t stamp = 0;
    std::uint64_t at_ms = 0;
    std::uint64_t interval_ms = 0;
    bool restorable = false;
    bool retired = false;
    friend bool operator==(const Change&, const Change&) = default;
  };
  // The time from which the age counts. It has a stamp of its own, so that a report without an age
  // cannot reset it, even on a server that has not heard of the target.
  struct Origin {
    std::uint64_t stamp = 0;
    std::uint64_t at_ms = 0;
    friend bool operator==(const Origin&, const Origin&) = default;
  };
  struct Row {
    Change change{};
    Origin origin{};
    friend bool operator==(const Row&, const Row&) = default;
  };
  using Rows = std::map<std::string, Row, std::less<>>;

  BackupTable() = default;
  explicit BackupTable(Rows rows);

  // Returns false, and changes nothing, if the target would exceed kMostBackupTargets.
  bool report(const BackupReport& report, std::uint64_t now_ms);
  // Requires: `target` is one of targets().
  void retire(const std::string& target, std::uint64_t now_ms);
  // Takes what is newer in `other`. Up to kMostRows, neither the order of merges nor their
  // repetition affects the result. Returns whether a stamp has changed.
  bool merge(const BackupTable& other);
  // Returns the table for a clock that shows `to_ms` when this table's clock shows `from_ms`.
  BackupTable on_other_clock(std::uint64_t from_ms, std::uint64_t to_ms) const;

  const Rows& rows() const { return rows_; }
  // These three leave out retired targets.
  std::vector<std::string> targets() const;
  std::vector<monitor::Backup> backups(std::uint64_t now_ms) const;
  // Returns the only target that a user can mean; nullopt if there is none, or several. The name
  // may differ in a query and in slashes at its end. An empty name fits every target.
  std::optional<std::string> find(std::string_view name) const;

 private:
  void drop_excess();

  Rows rows_;
};

// A table as it is stored, or sent to another server.
struct DatedBackupTable {
  std::uint64_t cluster_id = 0;
  std::uint64_t now_ms = 0;  // on the table's clock
  BackupTable table{};
};
std::string encode_backup_table(const DatedBackupTable& dated);
// Returns nullopt if the text is malformed. Ignores unknown fields.
std::optional<DatedBackupTable> decode_backup_table(std::string_view text);

}  // namespace anchor::server
