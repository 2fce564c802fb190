#pragma once

#include <cstdint>
#include <expected>

#include "core/base/bytes.h"
#include "core/base/time.h"
#include "core/replica/policy/raft_policy.h"

namespace anchor {

// Puts the cluster's time into a leader's first command of each second. So every command was
// proposed in the second that it or the last dated command before it names.
class LogDates {
 public:
  // Proposes the command, with the time if that is due.
  std::expected<raft::LogPosition, raft::ProposalRefused> propose(raft::Raft& raft,
                                                                  RaftPolicy& policy,
                                                                  const Bytes& command,
                                                                  Instant now);

 private:
  // The last dated command. A later leader may have replaced one of an earlier term.
  raft::Term term_;
  std::uint32_t time_s_ = 0;
};

}  // namespace anchor
