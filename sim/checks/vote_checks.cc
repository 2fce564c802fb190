#include "sim/checks/vote_checks.h"

#include <algorithm>
#include <string>
#include <variant>

#include "core/codec/message_codec.h"
#include "core/raft/leader_lease.h"
#include "sim/world/message_kind.h"
#include "sim/world/violation.h"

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
    const auto is_refusal = [](const Input& input) {
      return std::holds_alternative<PeerRefused>(input);
    };
    const bool had_reason = has_event<raft::LostLeadership>(output) ||
                            has_event<raft::LogEndKnown>(output) ||
                            std::ranges::any_of(inputs, is_refusal);
    if (!excuses.note(Excuses::kAmbiguousStep, had_reason)) check_refusal(voter, inputs, message);
  });
}

void ElectionChecks::booted(const Node& node, const codec::StableState& /*stored*/) {
  if (!node.is_copy) ballots_[node.number] = {};
}

void ElectionChecks::stepped(const Node& node, const std::vector<Input>& inputs,
                             const Output& output) {
  if (node.is_copy) return;
  const raft::State& state = node.replica->raft().state();
  for (const Input& input : inputs) {
    const auto* received = std::get_if<PeerMessage>(&input);
    if (received != nullptr && received->message.to == state.self) hear(node, received->message);
  }
  if (node.leads() && has_event<raft::BecameLeader>(output)) check_winner(node);
  check(!state.hard_state.log_end_unknown || !has_event<raft::CampaignStarted>(output),
        "votes-without-its-log",
        [&] { return node.id.name() + " campaigns, although it has given up its log"; });
}

// A follower may not have the entry yet that has added its leader, and so that leader's address.
void ElectionChecks::passed(const Passage& passage) {
  if (passage.fate != Fate::kNoAddress || passage.from.is_copy) return;
  const raft::Raft& raft = passage.from.replica->raft();
  const raft::Peer to = codec::decode_message(kClusterId, passage.frame).value().to;
  const auto said = passage.from.said.find(to);
  if (said == passage.from.said.end() || said->second != passage.to.address) return;
  const auto leader = raft.leader();
  check_timely(!leader || leader->peer != to || raft.state().removal_index(to),
               "leader-is-answered",
               [&] { return passage.from.id.name() + " does not answer " + to.id.name(); });
}

void ElectionChecks::hear(const Node& node, const raft::Message& message) {
  const auto* reply = std::get_if<raft::VoteReply>(&message.body);
  if (reply != nullptr && reply->granted && !reply->pre_vote) {
    Ballots& ballots = ballots_[node.number];
    if (message.term > ballots.term) ballots = {message.term};
    if (message.term == ballots.term) ballots.voters.insert(message.from);
  }
  const raft::Raft& raft = node.replica->raft();
  if (!raft.is_leader() || message.term <= raft.term()) return;
  using enum MessageKind;
  const bool tells_term =
      std::ranges::contains(std::array{kAppend, kHeartbeat, kAccept, kReject}, kind_of(message));
  check(!tells_term || !raft.configuration().has(message.from), "later-term-deposes",
        node.id.name() + " still leads, although " + message.from.id.name() + " is in term " +
            std::to_string(message.term.value()));
}

void ElectionChecks::check_winner(const Node& node) const {
  const raft::Raft& raft = node.replica->raft();
  const Ballots& ballots = ballots_[node.number];
  const auto has_voted = [&](const raft::ServerId& id) {
    return id == node.id || (ballots.term == raft.term() &&
                             ballots.voters.contains(raft.configuration().find(id)->peer()));
  };
  check(raft::is_quorum(raft.configuration(), has_voted), "elected-by-quorum",
        node.id.name() + " leads in term " + std::to_string(raft.term().value()));
}

}  // namespace anchor::sim
