#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "core/replica/replica_io.h"
#include "core/replica/replica_state.h"

namespace anchor {

// Decides on the leader when a dictionary is trained, when stored values are compressed again, and
// when a dictionary is dropped. The work runs outside the replica, as one CompressionJob at a time,
// and each command is applied before the next job begins.
class CompressionUpkeep {
 public:
  // Call when this server becomes the leader, and when it is no longer the leader.
  void begin(const ReplicaState& replica);
  void end() { leading_.reset(); }

  // Proposes the job's command, if this server still leads.
  void job_done(ReplicaState& replica, const CompressionJobDone& done);
  // Does what is due. Call in every step.
  void advance(ReplicaState& replica);
  // Returns the job that must begin for that; nullopt if there is none.
  std::optional<CompressionJob> take_job() { return std::exchange(job_, std::nullopt); }
  std::optional<Instant> deadline(const ReplicaState& replica) const;

 private:
  enum class Task : std::uint8_t { kTrain, kRecompress, kDrop };
  struct Due {
    Task task;
    Instant at;
  };
  struct Leading {
    // The last command, and the end of the pause after it.
    raft::Index awaited{};
    Instant pause_ends{};
    // The rules when they were last seen to change, and the time of that.
    kv::Compression::Rules rules{};
    Instant rules_changed{};
    // By History::appended_bytes(): when the next training is due, and the distance to the one
    // after it.
    std::uint64_t training_due = 0;
    std::uint64_t training_interval = 0;
    // The next key of the pass over all values; nullopt between passes.
    std::optional<std::string> pass_from{};
    // Of the compression, when the last pass began that was allowed to expand values.
    std::optional<std::uint64_t> passed_digest{};
    bool awaits_job = false;
  };

  void follow_rules(const ReplicaState& replica);
  bool repeats_pass(const ReplicaState& replica) const;
  std::optional<Due> due(const ReplicaState& replica) const;
  bool propose(ReplicaState& replica, const kv::Command& command);

  std::optional<Leading> leading_;
  // The job that runs. It may be from an earlier term.
  std::optional<Task> running_;
  std::optional<CompressionJob> job_;
};

}  // namespace anchor
