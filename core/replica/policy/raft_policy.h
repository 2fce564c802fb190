#pragma once

#include <cstdint>
#include <expected>

#include "core/raft/raft.h"
#include "core/replica/policy/placement.h"
#include "core/replica/policy/wall_clocks.h"
#include "core/replica/policy/write_admission.h"

namespace anchor {

// What a server decides beside consensus: who should lead, which writes a leader takes, and what
// time it is. These parts read a Raft and call its public methods, so they cannot break its safety.
//
// This class gives the order in which they act. Call its methods in place of Raft's methods of the
// same names, so that the parts learn of each change of the leadership immediately.
class RaftPolicy {
 public:
  void receive(raft::Raft& raft, const raft::Message& message);
  void persisted(raft::Raft& raft, raft::WriteId id);
  std::expected<raft::LogPosition, raft::ProposalRefused> propose(raft::Raft& raft, Bytes command);
  // The same, but puts the cluster's time into a leader's first command of each second. So every
  // command was proposed in the second that it or the last dated command before it names.
  std::expected<raft::LogPosition, raft::ProposalRefused> propose_dated(raft::Raft& raft,
                                                                        const Bytes& command);
  // Includes Raft::ping_if_due() and Raft::commit().
  void advance(raft::Raft& raft);

  // `offset` is the Unix time of this server's wall clock, minus the Instant.
  void set_wall_clock(const raft::Raft& raft, Duration offset);

  Placement& placement() { return placement_; }
  const Placement& placement() const { return placement_; }
  const WriteAdmission& admission() const { return admission_; }
  const WallClocks& wall_clocks() const { return wall_clocks_; }

 private:
  void answer_ping(raft::Raft& raft, const raft::Peer& from, const raft::Ping& ping) const;
  bool ping(raft::Raft& raft);
  void follow_leadership(raft::Raft& raft);

  Placement placement_;
  WriteAdmission admission_;
  WallClocks wall_clocks_;
  // The last term in which this server has led.
  raft::Term led_term_;
  // Of the last dated command. A later leader may have replaced one of an earlier term.
  raft::Term dated_term_;
  std::uint32_t dated_time_s_ = 0;
};

}  // namespace anchor
