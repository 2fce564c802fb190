#include "core/raft/state.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"

namespace anchor::raft {

State::State(Options given, std::uint64_t seed, Recovered recovered)
    : options(given),
      cluster_id(recovered.cluster_id),
      self(std::move(recovered.self)),
      boot(recovered.boot),
      start{.peer = self,
            .boot = boot,
            .number = recovered.start_number,
            .term = recovered.hard_state.term,
            .last_index = recovered.last_index(),
            .log_end_unknown = recovered.hard_state.log_end_unknown},
      random(seed),
      hard_state(std::move(recovered.hard_state)),
      log(recovered.take_outline(), std::move(recovered.entries)),
      snapshots(std::move(recovered.snapshots)),
      commit_index(std::max(snapshots.last_index(), recovered.commit_index)),
      writes(commit_index),
      trust(recovered),
      member_records(std::move(recovered.member_records)) {
  ANCHOR_ASSERT(options.heartbeat_interval * 3 < options.election_timeout);
  ANCHOR_ASSERT(options.max_clock_drift_ppm < 1'000'000);
  ANCHOR_ASSERT(log.last().term <= hard_state.term);
  ANCHOR_ASSERT(log.configuration() != nullptr);
  ANCHOR_ASSERT(log.base().index <= snapshots.last_index());
  ANCHOR_ASSERT(commit_index >= log.released_index() && commit_index <= log.last().index);
}

void State::distrust_state(Index index) {
  if (index <= hard_state.distrusted) return;
  ANCHOR_ASSERT(index > snapshot_index());
  hard_state.distrusted = index;
  writes.hard_state_changed();
}

bool State::has_blocked_voter(Duration within) const {
  return std::ranges::any_of(configuration().members, [&](const Member& member) {
    return blocked_paths.is_blocked(member.id, now, within) && configuration().is_voter(member.id);
  });
}

bool State::may_campaign() const {
  return !removed && !trust.contradicted() && !trust.replaced() && !hard_state.log_end_unknown &&
         std::ranges::any_of(log.configurations_from(commit_index), [&](const auto& each) {
           const SharedConfiguration& possible = each.configuration;
           return possible != nullptr && possible->has(self) && possible->is_voter(self.id);
         });
}

std::optional<Index> State::removal_index(const Peer& peer) const {
  const Log::Configured& committed = log.configuration_at(commit_index);
  const bool admitted_later = peer.incarnation.value() >= committed.index.value();
  if (admitted_later || committed.configuration->has(peer)) return std::nullopt;
  return committed.index;
}

bool State::registered_at(const std::string& address, const std::string& http_address) const {
  return std::ranges::all_of(log.configurations_from(commit_index), [&](const auto& each) {
    const SharedConfiguration& possible = each.configuration;
    if (possible == nullptr) return true;
    const Member* member = possible->has(self) ? possible->find(self.id) : nullptr;
    return member != nullptr && member->address == address && member->http_address == http_address;
  });
}

void State::enter_term(Term entered) {
  ANCHOR_ASSERT(entered > term());
  hard_state.term = entered;
  hard_state.vote.reset();
  ++terms_without_leader;
  writes.hard_state_changed();
}

void State::vote_for(const Peer& candidate) {
  if (hard_state.vote == candidate) return;
  ANCHOR_ASSERT(!hard_state.vote);
  hard_state.vote = candidate;
  writes.hard_state_changed();
}

void State::send(const Peer& to, MessageBody body, WriteId after) {
  Message message{
      .from = self, .from_boot = boot, .to = to, .term = term(), .body = std::move(body)};
  after = std::max(after, writes.hard_state_write());
  if (after <= writes.durable()) {
    output.messages.push_back(std::move(message));
  } else {
    output.messages_after_persist.push_back({after, std::move(message)});
  }
}

void State::send_without_term(const Peer& to, MessageBody body) {
  output.messages.push_back(
      {.from = self, .from_boot = boot, .to = to, .term = {}, .body = std::move(body)});
}

void State::commit(Index index) {
  if (index <= commit_index) return;
  ANCHOR_ASSERT(index <= log.last().index);
  commit_index = index;
}

Duration State::random_election_timeout() {
  return random.between(options.election_timeout, 2 * options.election_timeout);
}

}  // namespace anchor::raft
