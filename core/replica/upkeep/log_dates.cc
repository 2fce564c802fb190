#include "core/replica/upkeep/log_dates.h"

#include <algorithm>

#include "core/kv/commands/command.h"

namespace anchor {

std::expected<raft::LogPosition, raft::ProposalRefused> LogDates::propose(raft::Raft& raft,
                                                                          RaftPolicy& policy,
                                                                          const Bytes& command,
                                                                          Instant now) {
  const auto& clock = policy.wall_clocks().reading();
  if (!clock) return policy.propose(raft, command);
  const auto time_s = static_cast<std::uint32_t>(
      std::clamp<std::int64_t>((clock->offset + (now - Instant())) / 1s, 1, UINT32_MAX));
  if (time_s == time_s_ && raft.term() == term_) return policy.propose(raft, command);
  const auto position = policy.propose(raft, kv::with_time(command, time_s));
  if (position) {
    term_ = position->term;
    time_s_ = time_s;
  }
  return position;
}

}  // namespace anchor
