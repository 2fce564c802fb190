#include "core/replica/policy/raft_policy.h"

#include <algorithm>
#include <utility>

#include "core/kv/commands/command.h"

namespace anchor {

void RaftPolicy::receive(raft::Raft& raft, const raft::Message& message) {
  raft.receive(message);
  follow_leadership(raft);
  const auto* ping = std::get_if<raft::Ping>(&message.body);
  const auto* pong = std::get_if<raft::Pong>(&message.body);
  if (ping != nullptr && raft.accepts_from_member(message)) answer_ping(raft, message.from, *ping);
  if (pong != nullptr && raft.accepts_from_member(message))
    wall_clocks_.add(message.from.id, pong->unix_time, pong->echo, raft.state().now);
}

void RaftPolicy::persisted(raft::Raft& raft, raft::WriteId id) {
  raft.persisted(id);
  follow_leadership(raft);
}

std::expected<raft::LogPosition, raft::ProposalRefused> RaftPolicy::propose(raft::Raft& raft,
                                                                            Bytes command) {
  if (raft.is_leader() && !raft.paused() && !admission_.admit(raft, command.size()))
    return std::unexpected(raft::ProposalRefused::kOverloaded);
  return raft.propose(std::move(command));
}

std::expected<raft::LogPosition, raft::ProposalRefused> RaftPolicy::propose_dated(
    raft::Raft& raft, const Bytes& command) {
  const auto& clock = wall_clocks_.reading();
  if (!clock) return propose(raft, command);
  const Duration unix_time = clock->offset + raft.state().now.time_since_epoch();
  const auto time_s =
      static_cast<std::uint32_t>(std::clamp<std::int64_t>(unix_time / 1s, 1, UINT32_MAX));
  if (time_s == dated_time_s_ && raft.term() == dated_term_) return propose(raft, command);
  const auto position = propose(raft, kv::with_time(command, time_s));
  if (position) {
    dated_term_ = position->term;
    dated_time_s_ = time_s;
  }
  return position;
}

void RaftPolicy::advance(raft::Raft& raft) {
  const bool pinged = ping(raft);
  if (raft.is_leader()) {
    if (pinged) placement_.compare_with_voters(raft);
    admission_.notice_shortages(raft);
    raft.commit();
    placement_.advance(raft);
  }
  raft.advance();
  follow_leadership(raft);
}

void RaftPolicy::set_wall_clock(const raft::Raft& raft, Duration offset) {
  wall_clocks_.set_own(offset);
  wall_clocks_.follow(raft.state().self.id, raft.log().configuration(), raft.state().now);
}

void RaftPolicy::answer_ping(raft::Raft& raft, const raft::Peer& from,
                             const raft::Ping& ping) const {
  const auto offset = wall_clocks_.own();
  const Duration unix_time = offset ? *offset + raft.state().now.time_since_epoch() : Duration();
  raft.answer_ping(from, {.echo = ping.sent,
                          .fitness = placement_.own_fitness(raft.state()),
                          .unix_time = std::max(unix_time, Duration())});
}

// Sends the regular pings, or extra ones to ask for the time. Returns whether regular ones were
// due.
bool RaftPolicy::ping(raft::Raft& raft) {
  const raft::State& state = raft.state();
  wall_clocks_.follow(state.self.id, raft.log().configuration(), state.now);
  if (state.options.ping_interval == Duration()) return false;
  const bool needs_time = wall_clocks_.take_question_due(state.now);
  const bool pinged = raft.ping_if_due();
  if (needs_time && !pinged) raft.ping_now();
  return pinged;
}

void RaftPolicy::follow_leadership(raft::Raft& raft) {
  const raft::LeaderNews news = raft.take_leader_news();
  placement_.take(raft.state(), news);
  if (news.ended) admission_ = {};
  if (!raft.is_leader() || std::exchange(led_term_, raft.term()) == raft.term()) return;
  placement_.begin_term(raft);
  admission_.notice_shortages(raft);
}

}  // namespace anchor
