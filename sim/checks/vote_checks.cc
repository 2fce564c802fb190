#include "sim/checks/vote_checks.h"

#include <algorithm>
#include <string>
#include <variant>

#include "core/raft/leader_lease.h"
#include "sim/world/violation.h"
#include "sim/world/witness.h"

namespace anchor::sim {
namespace {

// Returns whether the candidate was elected meanwhile and said so in the same step. The voter's
// promise may then be to another leader than when the voter refused.
bool led_meanwhile(std::span<const Input> inputs, const raft::Peer& candidate) {
  return std::ranges::any_of(inputs, [&](const Input& input) {
    const auto* received = std::get_if<PeerMessage>(&input);
    return received != nullptr && received->message.from == candidate &&
           (std::holds_alternative<raft::AppendEntries>(received->message.body) ||
            std::holds_alternative<raft::Heartbeat>(received->message.body) ||
            std::holds_alternative<raft::InstallSnapshot>(received->message.body));
  });
}

// Judges by the voter's state after the step. Other inputs of the step can only have added reasons,
// unless the voter led before.
bool has_reason(const raft::Raft& voter, const raft::Peer& candidate,
                const raft::RequestVote& request, bool led) {
  const raft::State& state = voter.state();
  if (!raft::at_least_as_up_to_date(request.last, state.log.last())) return true;
  if (state.hard_state.log_end_unknown) return true;
  const bool promised =
      led ? state.now < state.promise.until : raft::promised_to_another(state, candidate);
  const bool waits = voter.is_leader() || promised;
  if (waits && !request.transfer) return true;
  if (request.pre_vote) return request.campaign_term <= voter.term();
  const auto& vote = state.hard_state.vote;
  return request.campaign_term != voter.term() || (vote && *vote != candidate);
}

void check_refusal(const Node& voter, std::span<const Input> inputs, const raft::Message& message) {
  const auto& reply = std::get<raft::VoteReply>(message.body);
  // A request that was sent twice may have had a different last entry each time.
  const bool reason = std::ranges::any_of(inputs, [&](const Input& input) {
    const auto* received = std::get_if<PeerMessage>(&input);
    if (received == nullptr || received->message.from != message.to) return false;
    const auto* request = std::get_if<raft::RequestVote>(&received->message.body);
    return request != nullptr && request->campaign_term == reply.campaign_term &&
           request->pre_vote == reply.pre_vote &&
           has_reason(voter.replica->raft(), message.to, *request,
                      led_meanwhile(inputs, message.to));
  });
  check(reason, "refuses-vote-for-a-reason",
        voter.id.name() + " refuses " + message.to.id.name() + " in term " +
            std::to_string(reply.campaign_term.value()));
}

}  // namespace

void check_refusals(const Node& voter, std::span<const Input> inputs, const Output& output,
                    Excuses& excuses) {
  for_each_message(output, [&](const raft::Message& message) {
    const auto* reply = std::get_if<raft::VoteReply>(&message.body);
    if (reply == nullptr || reply->granted) return;
    // The voter may have had a reason earlier in the step.
    const bool had_reason =
        has_event<raft::LostLeadership>(output) || has_event<raft::LogEndKnown>(output);
    if (!excuses.note(Excuses::kAmbiguousStep, had_reason)) check_refusal(voter, inputs, message);
  });
}

}  // namespace anchor::sim
