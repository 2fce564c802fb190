#pragma once

#include <uv.h>

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/time.h"
#include "io/loop/work_lane.h"
#include "io/storage/data_directory.h"
#include "server/node/backup_table.h"
#include "server/process/metrics.h"
#include "server/process/server_log.h"

namespace anchor::server {

// This server's BackupTable, with its clock and its file. A file that cannot be read or written
// causes only a warning, since the other servers and the agent's next report have the same facts.
class KnownBackups {
 public:
  // Reads the file. `loop`, `directory` and `log` must outlive this object.
  KnownBackups(uv_loop_t* loop, const io::DataDirectory& directory, std::uint64_t cluster_id,
               Log& log);

  std::uint64_t cluster_id() const { return cluster_id_; }
  const BackupTable& table() const { return table_; }
  std::vector<monitor::Backup> backups() const;
  void collect(Metrics& metrics) const;

  // As in BackupTable.
  bool report(const BackupReport& report);
  void retire(const std::string& target);

  // Returns the table for another server's merge(); an empty text if it has no rows.
  std::string encode() const;
  // Ignores a text that is malformed, or from another cluster.
  void merge(std::string_view text);

  // Begins to write the file on another thread, if that is due. Call several times a second.
  void save_if_due();
  // Writes unsaved changes, then calls `closed`.
  void close(std::function<void()> closed);

 private:
  void load();
  void save(std::function<void()> done);

  const io::DataDirectory& directory_;
  const std::uint64_t cluster_id_;
  Log& log_;
  BackupTable table_;
  io::WorkLane writer_;
  bool unsaved_ = false;
  bool failing_ = false;
  bool closing_ = false;
  // The time and the targets of the last attempt to write the file.
  Instant saved_at_;
  std::vector<std::string> saved_targets_;
};

}  // namespace anchor::server
