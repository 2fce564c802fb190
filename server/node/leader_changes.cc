#include "server/node/leader_changes.h"

#include <utility>
#include <variant>

namespace anchor::server {

void LeaderChanges::follow(const raft::Raft& raft, std::span<const raft::Event> events,
                           Instant now) {
  const auto* follower = std::get_if<raft::Follower>(&raft.role());
  const bool follows = follower != nullptr && follower->leader;
  const auto heard = std::exchange(heard_, follows ? std::optional(follower->heard) : std::nullopt);
  if (events.empty() && raft.term() == last_.term) return;
  for (const raft::Event& event : events) {
    if (const auto* started = std::get_if<raft::TransferStarted>(&event))
      handover_term_ = started->term.next();
    if (std::holds_alternative<raft::TransferFailed>(event)) handover_term_ = {};
  }
  const auto* candidate = std::get_if<raft::Candidate>(&raft.role());
  if (candidate != nullptr) handover_term_ = candidate->transfer ? raft.term() : raft::Term();
  const auto leader = raft.leader();
  const Change change{.time = now,
                      .term = raft.term(),
                      .leader = leader ? leader->peer.id.name() : "",
                      .campaigns = candidate != nullptr,
                      .handed_over = handover_term_ != raft::Term() &&
                                     handover_term_ == raft.term() &&
                                     // The loss of the new leader is not part of the handover.
                                     (raft.term() != last_.term || last_.leader.empty()),
                      .silence = heard && !leader ? now - *heard : Duration()};
  if (change.term == last_.term && change.leader == last_.leader &&
      change.campaigns == last_.campaigns)
    return;
  if (!change.handed_over && handover_term_ == change.term) handover_term_ = {};
  last_ = change;
  untaken_.push_back(change);
}

}  // namespace anchor::server
