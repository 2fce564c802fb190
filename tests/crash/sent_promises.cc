#include "tests/crash/sent_promises.h"

#include <algorithm>
#include <variant>

namespace anchor::crash {

void Promises::add(const SentMessage& sent) {
  if (const auto* message = std::get_if<raft::Message>(&sent.content)) {
    add_message(servers_[sent.server], *message);
  } else {
    add_reply(servers_[sent.server], std::get<FoundingReply>(sent.content));
  }
}

void Promises::add_message(Server& sender, const raft::Message& message) {
  const std::uint64_t term = message.term.value();
  sender.is_member = true;
  sender.boot = std::max(sender.boot, message.from_boot.value());
  sender.term = std::max(sender.term, term);
  const auto vote = [&](raft::Term campaign, const raft::Peer& candidate) {
    vote_count_ += sender.vote_in_term.emplace(campaign.value(), candidate.id.name()).second;
  };
  const auto show = [&](raft::LogPosition position) {
    log_of_leader_[term][position.index.value()] = position.term.value();
  };
  if (const auto* request = std::get_if<raft::RequestVote>(&message.body)) {
    if (!request->pre_vote) vote(request->campaign_term, message.from);
  } else if (const auto* reply = std::get_if<raft::VoteReply>(&message.body)) {
    if (!reply->pre_vote && reply->granted) vote(reply->campaign_term, message.to);
  } else if (const auto* append = std::get_if<raft::AppendEntries>(&message.body)) {
    show(append->previous);
    for (const raft::Entry& entry : append->entries) show({entry.index, entry.term});
  } else if (const auto* install = std::get_if<raft::InstallSnapshot>(&message.body)) {
    show(install->file.position);
  } else if (const auto* accepted = std::get_if<raft::AppendAccepted>(&message.body)) {
    std::uint64_t& highest = sender.acknowledged_in_term[term];
    acknowledgement_count_ += accepted->match_index.value() > highest;
    highest = std::max(highest, accepted->match_index.value());
  }
}

void Promises::add_reply(Server& sender, const FoundingReply& reply) {
  if (std::holds_alternative<AlreadyMember>(reply)) sender.is_member = true;
  if (const auto* accepted = std::get_if<ProposalAccepted>(&reply))
    sender.accepted = accepted->cluster_id;
  const auto* answer = std::get_if<OutcomeAnswer>(&reply);
  if (answer == nullptr) return;
  if (answer->outcome == ProposalOutcome::kCommitted) sender.is_member = true;
  for (Server& server : servers_) {
    if (answer->outcome == ProposalOutcome::kAborted && server.accepted == answer->cluster_id)
      server.accepted.reset();
  }
}

Result<void> Promises::check(std::size_t server, const RecoveredImage& image) const {
  const Server& promised = servers_[server];
  if (!image.is_member) {
    if (promised.is_member) return failure("the server was a member, but the image holds none");
    if (promised.accepted && !image.has_founding_proposal)
      return failure("the server accepted a bootstrap, but the image lacks the proposal");
    return {};
  }
  Result<void> kept = check_hard_state(promised, image.recovered, "the recovered state");
  if (kept) kept = check_hard_state(promised, image.copy, "the file hardstate");
  for (const auto& [term, index] : promised.acknowledged_in_term) {
    if (kept) kept = check_entries(term, index, image);
  }
  return kept;
}

// A vote may be forgotten once a later term is stored.
Result<void> Promises::check_hard_state(const Server& server, const StoredVote& stored,
                                        const std::string& copy) {
  using std::to_string;
  if (stored.boot < server.boot) {
    return failure("the server sent boot " + to_string(server.boot) + ", but " + copy +
                   " has boot " + to_string(stored.boot));
  }
  if (stored.term < server.term) {
    return failure("the server sent term " + to_string(server.term) + ", but " + copy +
                   " has term " + to_string(stored.term));
  }
  const auto vote = server.vote_in_term.find(stored.term);
  if (vote == server.vote_in_term.end() || vote->second == stored.vote) return {};
  return failure("the server voted for " + vote->second + " in term " + to_string(stored.term) +
                 ", but " + copy + " lacks that vote");
}

// Checks the acknowledgement of the entries up to `index` to the leader of `term`. It has ceased to
// bind from the first index at which a later leader has shown another entry. By Raft's log
// matching, the last entry that is still promised stands for all before it.
Result<void> Promises::check_entries(std::uint64_t term, std::uint64_t index,
                                     const RecoveredImage& image) const {
  for (auto later = log_of_leader_.upper_bound(term); later != log_of_leader_.end(); ++later) {
    for (const auto& [at, shown] : later->second) {
      if (at > index) break;
      if (entry_term(term, at).value_or(shown) != shown) index = at - 1;
    }
  }
  if (index < image.base) return {};
  const std::string promise =
      "the server acknowledged entry " + std::to_string(index) + " in term " + std::to_string(term);
  if (index > image.last_index())
    return failure(promise + ", but the log ends at " + std::to_string(image.last_index()));
  const std::uint64_t stored = image.terms[index - image.base];
  if (entry_term(term, index).value_or(stored) == stored) return {};
  return failure(promise + ", but the log has another entry there, of term " +
                 std::to_string(stored));
}

// Returns the term of an entry in a leader's log; nullopt if that leader has not shown it.
std::optional<std::uint64_t> Promises::entry_term(std::uint64_t leader_term,
                                                  std::uint64_t index) const {
  const auto log = log_of_leader_.find(leader_term);
  if (log == log_of_leader_.end()) return std::nullopt;
  const auto entry = log->second.find(index);
  if (entry == log->second.end()) return std::nullopt;
  return entry->second;
}

}  // namespace anchor::crash
