#include "core/discovery/peer_search.h"

#include "core/raft/types/successor.h"

namespace anchor {

bool PeerSearch::step(Instant now, bool leader_known) {
  if (leader_known) {
    due_.reset();
    return false;
  }
  if (due_ && now < *due_) return false;
  const bool waited = due_.has_value();
  due_ = now + random_.between(options_.patience, 2 * options_.patience);
  return waited;
}

std::optional<PeerSearch::Found> PeerSearch::replied(const std::string& address,
                                                     const FoundingReply& reply) const {
  const auto* answer = std::get_if<OutcomeAnswer>(&reply);
  if (answer == nullptr || answer->cluster_id != options_.cluster_id) return std::nullopt;
  if (answer->outcome != ProposalOutcome::kCommitted || answer->from == options_.self) {
    return std::nullopt;
  }
  return Found(answer->from, address);
}

bool PeerSearch::is_from_successor(const FoundingReply& reply) const {
  const auto* member = std::get_if<AlreadyMember>(&reply);
  return member != nullptr && is_successor(member->cluster_id, options_.cluster_id);
}

}  // namespace anchor
