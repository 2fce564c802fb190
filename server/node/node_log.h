#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "core/raft/inspect/no_leader.h"
#include "core/raft/raft.h"
#include "core/raft/types/step.h"
#include "core/replica/replica_io.h"
#include "io/storage/disk_reserve.h"
#include "server/process/log_events.h"
#include "server/process/server_log.h"
#include "server/process/standstills.h"

namespace anchor::server {

// Adds the field `event` to the fields of a log line, if its subject is in log_events.h.
void add_log_event(Fields& fields, const raft::Event& event);
void add_log_event(Fields& fields, const io::DiskRoomFound& found);

// Logs what happens to a member. Operators learn from it why there was an election, and what they
// should do.
class NodeLog {
 public:
  explicit NodeLog(Log& log) : log_(log) {}

  // Logs an event of the member's replica.
  void report(const raft::Event& event, const raft::Raft& raft, const Standstills& standstills);
  // Logs why there is no leader: once a minute, and when the reason changes. Call with nullopt
  // while there is one.
  void report_no_leader(const std::optional<raft::NoLeader>& why, const raft::Raft& raft);
  // Logs that the disk of the data directory is nearly full, or no longer.
  void report(const io::DiskRoomFound& found, const std::string& directory);
  // Call when a shortage of memory begins or ends.
  void report_damage(const std::string& what);
  void report(const Error& error) { log_.warn(error.message); }
  void report(MemoryRoom room, std::uint64_t used_bytes, std::uint64_t limit_bytes);

 private:
  static LogLimit campaign_limit();

  Log& log_;
  LogLimit campaigns_ = campaign_limit();
  std::string campaign_reason_;  // why elections began; empty while there is a leader
  bool hands_over_ = false;      // this server transfers its leadership
  // What the log has said about a missing leader in the current minute.
  struct NoLeaderLines {
    Instant due{};  // the end of that minute
    std::string reason{};
    int lines = 0;
    bool is_ordinary = false;  // the first minute of a new member, which has never had a leader
  } no_leader_;
};

}  // namespace anchor::server
