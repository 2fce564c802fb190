#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <vector>

#include "sim/world/witness.h"

namespace anchor::sim {

// Checks that a leader does not waste the part of a snapshot that it has sent. It repeats no chunk
// without a sign of loss, and it keeps the log for a transfer that makes progress.
class SnapshotChecks final : public Witness {
 public:
  void stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) override;

 private:
  struct Transfer {
    raft::SnapshotFile file;
    raft::Boot boot;           // of the follower
    raft::Index kept_after{};  // the follower may have entries beyond the snapshot
    std::uint64_t sent_bytes = 0;
    bool may_have_lost = false;
    // Until then, the follower's last progress is too recent to take it for lost.
    Instant alive_until{};
  };
  using Transfers = std::map<raft::ServerId, Transfer>;  // by follower

  static void note_losses(const std::vector<Input>& inputs, Transfers& transfers);
  static void check_log(const Node& node, const std::vector<Input>& inputs,
                        const Transfers& transfers);
  static void follow_progress(const raft::Raft& leader, Transfers& transfers);
  static void check_chunks(const Node& node, const Output& output, Transfers& transfers);

  std::array<Transfers, kMostServers> transfers_;  // by leader
};

}  // namespace anchor::sim
