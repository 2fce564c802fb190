#include "core/raft/raft.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/raft/blockage.h"
#include "core/raft/election.h"
#include "core/raft/heartbeats.h"
#include "core/raft/leader_lease.h"
#include "core/raft/membership.h"
#include "core/raft/reads.h"
#include "core/raft/replication.h"
#include "core/raft/transfer.h"
#include "core/raft/types/configuration.h"
#include "core/raft/waits.h"

namespace anchor::raft {
namespace {

// How often a leader updates the member records. Each update costs one more write on every member.
constexpr Duration kMemberRecordsInterval = 1s;

std::string milliseconds(Duration duration) {
  return std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(duration).count()) +
         " ms";
}

}  // namespace

// --- Inputs --------------------------------------------------------------------------------------

Raft::Raft(Options options, std::uint64_t seed, Recovered recovered)
    : state_(options, seed, std::move(recovered)) {}

void Raft::begin_step(Instant now) {
  ANCHOR_ASSERT(now >= state_.now);
  state_.now = now;
  auto* follower = std::get_if<Follower>(&role_);
  if (follower == nullptr || follower->election_deadline) return;
  // A sole voter need not wait for a leader that cannot exist.
  const auto self = [&](const ServerId& id) { return id == state_.self.id; };
  const bool alone = is_quorum(state_.configuration(), self);
  restore_promise(state_);
  follower->heard = follower->reached = now;
  follower->election_deadline =
      campaign_due(state_, alone ? Duration() : state_.random_election_timeout());
}

bool Raft::accepts(const Message& message) const {
  if (message.to != state_.self || message.from.id == state_.self.id) return false;
  if (!well_formed(message, state_.term())) return false;
  const Member* sender = state_.configuration().find(message.from.id);
  return sender == nullptr || message.from.incarnation >= sender->incarnation;
}

bool Raft::accepts_from_member(const Message& message) const {
  return !state_.trust.replaced() && accepts(message) && configuration().has(message.from);
}

// Returns whether to ignore the message because its sender was removed, and tells the sender so. A
// removed leader is still followed while it transfers its leadership.
bool Raft::answer_outsider(const Message& message) {
  const std::optional<Index> left_out = state_.removal_index(message.from);
  if (!left_out) return false;
  const auto* follower = std::get_if<Follower>(&role_);
  if (follower != nullptr && follower->leader == message.from) return false;
  state_.send(message.from, NotMember{*left_out});
  return true;
}

void Raft::receive(const Message& message) {
  if (state_.trust.replaced()) return;
  if (message.to != state_.self || message.from.id == state_.self.id) return;
  if (const auto* notice = std::get_if<NotMember>(&message.body)) {
    const bool later = notice->configuration_index.value() > state_.self.incarnation.value();
    const bool known = state_.configuration().find(message.from.id) != nullptr;
    if (later && known && accepts(message)) be_removed(notice->configuration_index);
    return;
  }
  if (answer_outsider(message) || !accepts(message)) return;
  // Only removed servers get an answer (above). The query does not count as contact with a
  // follower, because it does not show that this server's messages reach the sender.
  if (std::holds_alternative<MembershipQuery>(message.body)) return;
  if (std::holds_alternative<Ping>(message.body)) return;  // see answer_ping()
  if (const auto* pong = std::get_if<Pong>(&message.body))
    return handle_pong(state_, role_, message, *pong);
  // This comes before the term rule: a candidate must not depose a leader that is alive
  // (dissertation 4.2.3), and a pre-vote changes no server's state (9.6).
  if (const auto* request = std::get_if<RequestVote>(&message.body)) {
    return handle_request_vote(state_, role_, message, *request);
  }
  if (message.term > state_.term()) {
    become_follower(state_, role_, message.term, std::nullopt,
                    "heard of term " + std::to_string(message.term.value()) + " from " +
                        message.from.id.name());
  }
  if (const auto* reply = std::get_if<VoteReply>(&message.body)) {
    return handle_vote_reply(state_, role_, message, *reply);
  }
  if (message.term < state_.term()) return on_stale(message);
  if (const auto* request = std::get_if<AppendEntries>(&message.body)) {
    Follower* follower = follower_of(message, request->timeout);
    if (follower != nullptr) handle_append_entries(state_, *follower, *request);
    return;
  }
  if (const auto* heartbeat = std::get_if<Heartbeat>(&message.body)) {
    Follower* follower = follower_of(message, heartbeat->timeout);
    if (follower != nullptr) handle_heartbeat(state_, *follower, *heartbeat);
    return;
  }
  if (const auto* request = std::get_if<InstallSnapshot>(&message.body)) {
    const Follower* follower = follower_of(message, std::nullopt);
    if (follower != nullptr) handle_install_snapshot(state_, *follower, *request);
    return;
  }
  if (const auto* reply = std::get_if<ReadIndexReply>(&message.body)) {
    return on_read_index_reply(message, *reply);
  }
  if (const auto* request = std::get_if<TimeoutNow>(&message.body))
    return on_timeout_now(message, *request);
  if (auto* leader = std::get_if<Leader>(&role_)) on_follower_message(message, *leader);
}

// Returns null if the message is not from this term's leader. Follows the sender if none is known.
// `timeout` is the one that the message asks for. A message that was overtaken asks for an older
// one, so it cannot end a wait earlier.
Follower* Raft::follower_of(const Message& message, std::optional<Duration> timeout) {
  if (std::holds_alternative<Leader>(role_)) return nullptr;
  auto* follower = std::get_if<Follower>(&role_);
  if (follower == nullptr || !follower->leader) {
    become_follower(state_, role_, state_.term(), message.from, "");
    follower = std::get_if<Follower>(&role_);
    follower->leader_boot = message.from_boot;
  }
  if (follower->leader != message.from || follower->leader_boot != message.from_boot) {
    return nullptr;
  }
  follower->heard = state_.now;
  follower->early_campaign.reset();
  promise_to(state_, message.from);
  if (timeout) state_.timeout = bounded_timeout(state_.options, *timeout);
  follower->election_deadline =
      std::max(campaign_due(state_, follower->patience), *follower->election_deadline);
  return follower;
}

void Raft::on_read_index_reply(const Message& message, const ReadIndexReply& reply) {
  if (reply.requester_boot != state_.boot) return;
  state_.confirmed_reads.push_back({reply.context, reply.read_index, reply.by_lease});
  // The read index is also a commit index. Using it now saves the reads a wait for AppendEntries.
  const auto* follower = std::get_if<Follower>(&role_);
  if (follower != nullptr && follower->leader == message.from) {
    learn_commit_index(state_, *follower, reply.read_index);
  }
}

void Raft::on_timeout_now(const Message& message, const TimeoutNow& request) {
  const auto* follower = std::get_if<Follower>(&role_);
  if (follower == nullptr || follower->leader != message.from || !state_.is_voter()) return;
  if (!state_.may_campaign()) return;
  start_election(state_, role_, true, message.from.id.name() + " transfers leadership");
  std::get<Candidate>(role_).chosen = request.chosen;
}

// A removed server may not get the entry that removes it: leaders replicate to members only.
void Raft::be_removed(Index configuration_index) {
  if (is_leader() || std::exchange(state_.removed, true)) return;
  state_.output.events.push_back(Removed{state_.term(), configuration_index});
  become_follower(state_, role_, state_.term(), std::nullopt, "");
}

void Raft::on_stale(const Message& message) {
  // A deposed leader learns from the term of the answer that it no longer leads; others need no
  // answer. The hint must still be correct, because the sender may have been re-elected by the time
  // the answer arrives.
  const auto* request = std::get_if<AppendEntries>(&message.body);
  if (request == nullptr) return;
  state_.send(message.from, AppendRejected{.previous_index = request->previous.index,
                                           .hint = state_.log.possible_agreement(request->previous),
                                           .round = {}});
}

void Raft::on_follower_message(const Message& message, Leader& leader) {
  Progress* found = leader.follower(message.from.id);
  if (found == nullptr || message.from != found->peer || message.from_boot < found->boot) return;
  Progress& progress = *found;
  if (const auto* request = std::get_if<ReadIndexRequest>(&message.body)) {
    return add_read_request(leader.reads, {ReadRequester{message.from, message.from_boot},
                                           request->context, request->lease});
  }
  if (message.from_boot > progress.boot) {
    progress.restarted(message.from_boot);
    const ServerStart* process = state_.member_records.connected(message.from);
    progress.health.being_repaired = process != nullptr && process->log_end_unknown;
  }
  progress.heard(state_.now);
  if (const auto* reply = std::get_if<HeartbeatReply>(&message.body)) {
    if (reply->receiving) progress.timing.data_heard = state_.now;
    return hear_round(state_, leader, progress, reply->round, reply->promise, reply->sent);
  }
  progress.timing.data_heard = state_.now;
  const auto heard_round = [&](const auto& reply) {
    hear_round(state_, leader, progress, reply.round, reply.promise, reply.sent);
    progress.rounds.appended =
        std::max(progress.rounds.appended, std::min(reply.round, progress.rounds.asked));
  };
  if (const auto* accepted = std::get_if<AppendAccepted>(&message.body)) {
    heard_round(*accepted);
    if (accepted->match_index <= state_.log.last().index) {
      handle_append_accepted(state_, progress, *accepted);
    }
  } else if (const auto* rejected = std::get_if<AppendRejected>(&message.body)) {
    heard_round(*rejected);
    handle_append_rejected(state_, progress, *rejected);
  } else if (const auto* received = std::get_if<SnapshotAccepted>(&message.body)) {
    handle_snapshot_accepted(state_, progress, *received);
  }
}

void Raft::persisted(WriteId id) {
  const bool was_durable = state_.writes.hard_state_durable();
  state_.writes.persisted(id, state_.now);
  state_.log.persisted(id);
  auto* follower = std::get_if<Follower>(&role_);
  if (follower != nullptr && !was_durable && state_.writes.hard_state_durable())
    await_election(state_, *follower);
  count_own_vote(state_, role_);
}

void Raft::peer_unreachable(const ServerId& peer) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return;
  if (Progress* progress = leader->follower(peer)) progress->connection_lost();
}

void Raft::peer_refused(const ServerId& peer) {
  auto* follower = std::get_if<Follower>(&role_);
  if (follower != nullptr && follower->leader && follower->leader->id == peer)
    suspect_leader(state_, *follower);
}

Leader& Raft::as_leader() {
  ANCHOR_ASSERT(is_leader());
  return std::get<Leader>(role_);
}

std::expected<LogPosition, ProposalRefused> Raft::propose(Bytes command) {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return std::unexpected(ProposalRefused::kNotLeader);
  if (leader->paused()) return std::unexpected(ProposalRefused::kTransferring);
  return append_as_leader(state_, *leader, Command{std::move(command)});
}

std::expected<std::optional<LogPosition>, AdminRefused> Raft::change_members(
    const AdminRequest& request) {
  return raft::change_members(state_, as_leader(), request);
}

void Raft::transfer_leadership(const ServerId& target, bool chosen, const std::string& reason) {
  Leader& leader = as_leader();
  if (leader.transfer && leader.transfer->target == target) {
    leader.transfer->chosen |= chosen;
    return;
  }
  const Progress* to = leader.follower(target);
  ANCHOR_ASSERT(to != nullptr);
  start_transfer(state_, leader, *to, chosen, reason);
}

void Raft::hold_proposals(Hold hold) {
  ANCHOR_ASSERT(!paused());
  as_leader().hold = std::move(hold);
}

void Raft::request_read_index(std::uint64_t context, bool lease) {
  const std::optional<KnownLeader> known = leader();
  ANCHOR_ASSERT(known.has_value());
  ANCHOR_ASSERT(context >= read_context_);
  read_context_ = context;
  if (auto* self = std::get_if<Leader>(&role_)) {
    add_read_request(self->reads, {std::nullopt, context, lease});
  } else {
    state_.send(known->peer, ReadIndexRequest{context, lease});
  }
}

std::optional<Index> Raft::read_index_without_round(const ReadRequester& requester) const {
  ANCHOR_ASSERT(is_leader());
  return raft::read_index_without_round(state_, *leading(), requester);
}

std::optional<Freshness> Raft::freshness() const {
  if (const auto* leader = std::get_if<Leader>(&role_)) return raft::freshness(state_, *leader);
  const auto* follower = std::get_if<Follower>(&role_);
  return follower == nullptr ? std::nullopt : follower->fresh;
}

std::optional<KnownLeader> Raft::leader() const {
  if (is_leader()) return KnownLeader{state_.self, state_.boot};
  const auto* follower = std::get_if<Follower>(&role_);
  if (follower == nullptr || !follower->leader) return std::nullopt;
  return KnownLeader{*follower->leader, follower->leader_boot};
}

// --- Time and output -----------------------------------------------------------------------------

void Raft::expire_deadlines() {
  if (auto* follower = std::get_if<Follower>(&role_)) {
    if (state_.now < *follower->election_deadline) return;
    const std::string silence = "no leader heard for " + milliseconds(state_.now - follower->heard);
    if (follower->leader) state_.output.events.push_back(LeaderLost{state_.term(), silence});
    follower->leader.reset();
    state_.timeout = measured_timeout(state_);
    follower->election_deadline = campaign_due(state_, state_.random_election_timeout());
    if (state_.removed || disk_delays_campaign(state_, *follower) ||
        blockage_delays_campaign(state_, *follower))
      return;
    if (state_.may_campaign()) return start_pre_vote(state_, role_, silence);
    for (const Member& member : state_.configuration().members) {
      if (member.id != state_.self.id) state_.send(member.peer(), MembershipQuery{});
    }
  } else if (auto* candidate = std::get_if<Candidate>(&role_)) {
    if (!candidate->election_deadline || state_.now < *candidate->election_deadline) return;
    start_pre_vote(state_, role_,
                   candidate->pre_vote ? "too few votes in the last pre-vote" : "too few votes");
  } else {
    expire_leader(std::get<Leader>(role_));
  }
}

void Raft::expire_leader(Leader& leader) {
  if (state_.now >= quorum_lost(state_, leader)) {
    const Duration silence = state_.now - quorum_heard(state_, leader);
    return become_follower(state_, role_, state_.term(), std::nullopt,
                           "no quorum heard for " + milliseconds(silence));
  }
  if (state_.now < leader.heartbeat_due) return;
  notice_stuck_followers(state_, leader);
  if (yields_to_blockage(state_, leader)) {
    return become_follower(state_, role_, state_.term(), std::nullopt,
                           "a quorum answers heartbeats, but large messages do not get through");
  }
  leader.heartbeat_due = state_.now + state_.options.heartbeat_interval;
  measure_followers(state_, leader);
  const Round before = leader.round;
  ask_for_reads(state_, leader, true);
  if (leader.round == before) begin_round(state_, leader);
}

void Raft::commit() {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return;
  advance_commit_index(state_, *leader);
  advance_membership(state_, *leader);
}

void Raft::advance() {
  if (auto* leader = std::get_if<Leader>(&role_)) hand_over(*leader);
  if (const auto* follower = std::get_if<Follower>(&role_)) reach_log_end(state_, *follower);
  campaign_early(state_, role_);
  expire_deadlines();
  if (auto* leader = std::get_if<Leader>(&role_)) {
    answer_confirmed_reads(state_, *leader);
    ask_all_if_late(state_, *leader);
    answer_without_round(state_, *leader);
    answer_by_lease(state_, *leader);
    ask_for_reads(state_, *leader, false);
    answer_confirmed_reads(state_, *leader);  // a sole voter confirms its own round
  }
  if (const auto left_out = state_.removal_index(state_.self)) be_removed(*left_out);
}

// A leader whose own removal is committed stays only until it has asked a successor to campaign
// (dissertation 4.2.2).
void Raft::hand_over(Leader& leader) {
  advance_transfer(state_, leader);
  const bool awaits_successor = leader.transfer ? !leader.transfer->asked : leader.paused();
  if (removal_committed(state_) && !awaits_successor) {
    become_follower(state_, role_, state_.term(), std::nullopt,
                    "no longer a member of the cluster");
  }
}

Output Raft::finish_step() {
  if (auto* leader = std::get_if<Leader>(&role_)) {
    state_.trust.led_by(state_.self);
    record_members(*leader);
    replicate(state_, *leader);
  }
  if (state_.shortage.shrink_due()) state_.snapshots.request_compaction();
  compact(state_, role_);

  PersistBatch batch{.id = state_.writes.next()};
  // The log comes first: the others depend on whether the batch rewrites or compacts it.
  rewrite_damaged_log(batch);
  bool anything = state_.log.take_unwritten(batch);
  anything |= state_.mending.take_unwritten(batch);
  anything |= state_.shortage.take_unwritten(batch);
  anything |= state_.trust.take_unwritten(batch);
  anything |= state_.member_records.take_unwritten(batch);
  if (anything) state_.writes.request();
  if (state_.writes.finish(batch, state_.hard_state, state_.commit_index, state_.now)) {
    state_.output.persist = std::move(batch);
  }
  return std::exchange(state_.output, {});
}

std::optional<Instant> Raft::deadline() const {
  const auto due = [&](std::optional<Instant> role) {
    for (const auto other : {state_.writes.commit_index_due(), state_.measurements.ping_due()}) {
      if (other) role = std::min(role.value_or(*other), *other);
    }
    return role;
  };
  if (const auto* follower = std::get_if<Follower>(&role_))
    return due(follower->early_campaign
                   ? std::min(follower->early_campaign, follower->election_deadline)
                   : follower->election_deadline);
  const auto* candidate = std::get_if<Candidate>(&role_);
  return due(candidate != nullptr ? candidate->election_deadline
                                  : leader_deadline(state_, std::get<Leader>(role_)));
}

// --- Upkeep -------------------------------------------------------------------------------------

void Raft::cluster_replaced() {
  if (!yields_to_successor()) return;
  state_.trust.mark_replaced();
  become_follower(state_, role_, state_.term(), std::nullopt, "");
}

void Raft::peer_is_damaged(const ServerId& peer, bool certainly) {
  if (certainly) state_.vote_answers.note_damage(peer, state_.now);
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return;
  if (Progress* progress = leader->follower(peer)) progress->health.being_repaired = true;
}

// A contradicted server's disk may hold the only copy of acknowledged writes, so it is not mended.
void Raft::mend(const DiskDamage& damage, Index applied) {
  if (!state_.trust.contradicted())
    state_.mending.begin(damage, applied, state_.log, state_.snapshots);
}

void Raft::rewrite_damaged_log(PersistBatch& batch) {
  if (state_.trust.contradicted() || !state_.mending.can_rewrite(state_.log, state_.snapshots))
    return;
  cut_log(state_, role_, state_.log.released_index());
  state_.mending.rewrite(state_.log, state_.snapshots, batch);
  // Followers for which the log was kept no longer hold back its compaction.
  compact(state_, role_);
}

void Raft::record_members(Leader& leader) {
  const bool alone = configuration().members.size() == 1;
  if (state_.start.number == 0 || alone || state_.now < leader.member_records_due) return;
  leader.member_records_due = state_.now + kMemberRecordsInterval;
  const MemberRecord own{.peer = state_.self,
                         .boot = state_.boot,
                         .start_number = state_.start.number,
                         .term = term(),
                         .index = std::min(state_.log.durable_index(), state_.commit_index)};
  state_.member_records.record(configuration(), own, leader.followers, state_.commit_index);
}

}  // namespace anchor::raft
