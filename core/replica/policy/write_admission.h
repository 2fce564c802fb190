#pragma once

#include <cstdint>
#include <optional>

#include "core/raft/raft.h"

namespace anchor {

// Decides whether a leader takes another entry, given its followers, its log and the members' room.
// Raft is safe with any number of entries; these rules keep memory, disks and waits bounded. An
// object serves one term of leadership.
class WriteAdmission {
 public:
  // Returns whether a command of this size may be appended now. While the log's room is scarce,
  // each admitted command delays the next one. Requires: this server leads.
  bool admit(raft::Raft& raft, std::uint64_t bytes);
  // Returns until when this server delays writes; nullopt if it does not, or does not lead.
  std::optional<Instant> delayed_until(const raft::Raft& raft) const;

  // Updates the next two from the members' reports, with an event for each change. Requires: this
  // server leads.
  void notice_shortages(raft::Raft& raft);
  // Return whether the voters with room are not a quorum. Writes that need space are then refused.
  bool quorum_short_of_disk() const { return short_of_disk_; }
  bool quorum_short_of_memory() const { return short_of_memory_; }

 private:
  void note_log_room(raft::Raft& raft, raft::LogRoom room);

  // The log's room at the last proposal. While it is scarce, the next write waits for `write_due_`.
  raft::LogRoom log_room_{};
  Instant write_due_{};
  bool short_of_disk_ = false;
  bool short_of_memory_ = false;
};

}  // namespace anchor
