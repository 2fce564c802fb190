#include "core/replica/replica.h"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "core/kv/store/entry_note.h"
#include "core/raft/blockage.h"
#include "core/raft/inspect/invariants.h"
#include "core/raft/transfer.h"
#include "core/replica/command_decoder.h"

namespace anchor {
namespace {

// Takes less than a millisecond (kv::History::release).
constexpr std::size_t kReleasedPerStep = 512;

// Returns the cost of a command besides its entry: the size of its result and the keys that it
// deleted. A small command may read or delete much.
std::uint64_t cost_of(const kv::CommandResult& result) {
  if (const auto* range = std::get_if<kv::RangeDeleted>(&result)) {
    return range->deleted * kv::kItemBytes;
  }
  if (const auto* revoked = std::get_if<kv::LeaseRevoked>(&result)) {
    return revoked->deleted * kv::kItemBytes;
  }
  if (const auto* revoked = std::get_if<kv::LeasesRevoked>(&result)) {
    return (revoked->count + revoked->deleted) * kv::kItemBytes;
  }
  if (const auto* expired = std::get_if<kv::LeasesExpired>(&result)) {
    return (expired->count + expired->deleted) * kv::kItemBytes;
  }
  // The tables of users are copied, and the rights of all who wait for locks are checked.
  constexpr std::uint64_t kAccessBytes = 64 << 10;
  return std::holds_alternative<kv::AccessChanged>(result) ? kAccessBytes
                                                           : kv::result_bytes(result);
}

// Counts a command's work towards the next snapshot, like an entry of its own. A start repeats that
// work, and a short log of long commands would take hours.
void count_work(SnapshotSchedule& snapshots, std::uint64_t work) {
  constexpr std::uint64_t kLittleWork = 4096;
  if (work >= kLittleWork) snapshots.applied(work / 4);
}

}  // namespace

Replica::Replica(Options options, raft::Recovered recovered, kv::Store store)
    : features_(recovered),
      state_(std::move(options), std::move(recovered), std::move(store)),
      requests_(state_.options.seed),
      leases_(state_.options),
      sessions_(state_.options.raft.max_clock_drift_ppm),
      digests_(state_.options.digest_interval, 10 * state_.options.raft.election_timeout),
      snapshots_(state_) {
  if (state_.raft.state().trust.no_majority()) report_no_majority(state_);
}

Output Replica::step(Instant now, std::span<const Input> inputs) {
  std::optional<raft::StepInvariants> invariants;
  if (state_.options.check_invariants) invariants.emplace(state_.raft);

  // A leader takes a step for each heartbeat.
  if (const auto* leader = std::get_if<raft::Leader>(&state_.raft.role())) {
    state_.pauses.follow_paths(raft::forwards_held_up_since(state_.raft.state(), *leader), now);
    state_.pauses.step(state_.now, now, 2 * state_.options.raft.heartbeat_interval,
                       state_.leader_wait());
  }
  state_.now = now;
  own_transactions_.clear();
  unseen_.begin(state_.store);
  state_.raft.begin_step(now);
  state_.raft.release_entries(state_.applied_index);
  commands_.begin_step(state_);
  reads_.begin_step(state_);
  for (const Input& input : inputs) {
    std::visit([&](const auto& kind) { take(kind); }, input);
  }
  advance();
  // The first pass may leave reads, lease queries or lock requests ready to be sent. A second pass
  // sends them without waiting for the next step.
  if (reads_.ready_to_ask() || leases_.ready_to_confirm() || requests_.has_lock_requests()) {
    advance();
  }
  reads_.serve_deferred(state_, requests_);
  answer(administration_.step_ended(state_.raft));
  requests_.expire(state_);
  leader_contact_.forget_answered(requests_);
  reads_.forget_answered(requests_);
  follow_waiters();

  state_.store.release_memory(kReleasedPerStep);
  state_.unused_stores.release(kReleasedPerStep);
  features_.note_state(state_);
  note_copy(state_);
  snapshots_.set_limits(state_);
  Output output{state_.raft.finish_step(), requests_.take_replies(), snapshots_.take_due(state_),
                compression_.take_job()};
  if (output.persist) features_.add_to(*output.persist, state_.raft.state());
  std::ranges::move(std::exchange(state_.events, {}), std::back_inserter(output.events));
  if (invariants) {
    check_invariants(state_.raft);
    requests_.check_invariants();
    received_forwards_.check_invariants();
    invariants->check(state_.raft, output);
  }
  return output;
}

void Replica::advance() {
  for (const ClientRequest& request : requests_.take_lock_requests()) take(request);
  update_leader();
  hand_over_requests();
  sessions_.expire(state_);
  leases_.expire(state_);
  history_compaction_.advance(state_);
  compression_.advance(state_);
  digests_.propose(state_);
  reads_.ask_leader(state_, requests_);
  leases_.confirm_leadership(state_);
  state_.policy.advance(state_.raft);
  apply_committed();
  if (state_.awaits_raise()) advance_raise();
  serve_reads();
  requests_.advance_locks(state_);
  update_leader();
  // Proposals whose entries were cut from the log go to the next leader.
  hand_over_requests();
}

void Replica::advance_raise() {
  lowest_level_.raise(state_);
  if (data_age() && leader_contact_.takes_requests(state_) && lowest_level_.asks_to_lead(state_))
    leader_contact_.ask_for_leadership(state_);
}

std::optional<Instant> Replica::deadline() const {
  const raft::Raft& raft = state_.raft;
  const bool applies = state_.applied_index < raft.commit_index() && !raft.state().needs_snapshot();
  std::optional<Instant> due = raft.deadline();
  if (applies || state_.store.has_unused_memory()) due = earlier(due, state_.now);
  if (!state_.unused_stores.empty()) due = earlier(due, state_.now);
  // A request that has timed out may have held up others.
  if (requests_.has_queued() && leader_contact_.takes_requests(state_) &&
      std::ranges::any_of(kLanes, [&](Lane lane) { return requests_.has_due(state_, lane); }))
    due = earlier(due, state_.now);
  due = earlier(due, requests_.deadline(state_));
  due = earlier(due, received_forwards_.deadline(state_));
  due = earlier(due, reads_.deadline(state_));
  due = earlier(due, leases_.deadline(state_));
  due = earlier(due, sessions_.deadline(state_));
  due = earlier(due, compression_.deadline(state_));
  return earlier(due, digests_.deadline(state_));
}

// --- Inputs -------------------------------------------------------------------------------------

void Replica::take(const PeerMessage& input) {
  const raft::Message& message = input.message;
  raft::Raft& raft = state_.raft;
  if (const auto* request = std::get_if<raft::ForwardRequest>(&message.body)) {
    if (!raft.accepts(message)) return;
    if (request->withdraws) leases_.withdraw({message.from, message.from_boot, request->sequence});
    const auto received = received_forwards_.receive(state_, message, *request);
    if (received) propose(received->origin, *received);
  } else if (const auto* reply = std::get_if<raft::ForwardReply>(&message.body)) {
    if (raft.accepts(message)) leader_contact_.receive(state_, requests_, message, *reply);
  } else if (const auto* report = std::get_if<raft::DigestReport>(&message.body)) {
    if (raft.accepts(message)) digests_.receive(state_, message, *report);
  } else {
    if (raft::is_transfer_vote_request(raft.state(), raft.role(), message) &&
        raft.accepts(message)) {
      received_forwards_.return_all(state_);
    }
    const bool served = serves();
    state_.policy.receive(raft, message);
    const auto* part = std::get_if<raft::InstallSnapshot>(&message.body);
    if (part != nullptr && raft.state().snapshots.receiving() == part->file)
      make_room_for(part->file);
    update_trust(served);
  }
}

// Drops the keys if the snapshot that this server is receiving would not fit beside them.
void Replica::make_room_for(const raft::SnapshotFile& file) {
  // Records of small items take several times their size in memory, so such a file tells little.
  // The new state is then taken to be at least as large as this one.
  const std::uint64_t own_bytes = state_.store.snapshot_bytes();
  const bool has_records = state_.store.settings().has(kv::Capability::kCompression);
  const std::uint64_t new_bytes = std::max(file.size_bytes, has_records ? own_bytes : 0);
  const bool fits = own_bytes + new_bytes <= state_.options.two_states_bytes;
  // A wrong state may be replaced by a snapshot at its own index.
  const bool replaces = file.position.index > state_.applied_index ||
                        (state_.raft.state().needs_snapshot() &&
                         file.position.index >= state_.raft.state().needed_snapshot_index());
  if (fits || !replaces || state_.store.tree().empty() || state_.raft.is_leader()) return;
  kv::Store rest = state_.store;
  rest.drop_keys();
  replace_state(std::move(rest));
  state_.raft.state_dropped(std::min(state_.applied_index.next(), file.position.index));
}

void Replica::replace_state(kv::Store store) {
  commands_.cancel(state_);
  reads_.state_replaced();
  state_.replace_store(std::move(store));
  unseen_.begin(state_.store);
}

void Replica::take(MemoryRoom input) {
  state_.memory_room = input;
  state_.raft.set_short_of_memory(input == MemoryRoom::kShort);
}

void Replica::take(const ClientRequest& input) {
  const bool accepted = requests_.add(state_, input, leader_contact_.leader_answers(state_));
  const auto* read = std::get_if<Read>(&input.body);
  if (!accepted || read == nullptr) return;
  reads_.add(input.id, rights_known() ? read->consistency : Consistency::kLinearizable);
}

void Replica::take(const PeerUnreachable& input) {
  state_.raft.peer_unreachable(input.peer);
  leader_contact_.connection_lost(state_, input.peer);
}

void Replica::take(const Watched& input) {
  is_watched_ = input.by_any;
  follow_waiters();
}

// Other requests learn what they need from the leader's answer.
void Replica::follow_waiters() {
  state_.raft.set_awaits_commits(is_watched_ || requests_.has_lock_waiters());
}

void Replica::take(const ClusterReplaced& /*input*/) {
  const bool served = serves();
  state_.raft.cluster_replaced();
  update_trust(served);
}

void Replica::take(const Stopping& /*input*/) {
  state_.stopping = true;
  state_.raft.store_commit_index();
}

void Replica::take(const SnapshotSaved& input) {
  snapshots_.saved(state_.now);
  state_.raft.snapshot_saved(input.file);
}

void Replica::take(const SnapshotWritten& input) {
  state_.raft.snapshot_written(input.file, input.received_bytes, input.offset);
}

void Replica::take(const SnapshotReceived& input) {
  const bool served = serves();
  // Even if it is not needed any more, its file stays, and the next start would load it.
  state_.copied_index = std::max(state_.copied_index, input.file.position.index);
  if (!state_.raft.install_snapshot(input.file, input.configuration)) return;
  state_.raft.set_no_majority(false);  // only a server with a majority's state sends snapshots
  replace_state(input.store);
  state_.applied_index = input.file.position.index;
  update_trust(served);
  snapshots_.installed(state_.store);
  history_compaction_.installed();
  requests_.advance_locks(state_);
  answer(proposals_.replaced(state_.applied_index));
  answer(administration_.replaced(state_.applied_index));
}

// --- Proposals ----------------------------------------------------------------------------------

void Replica::update_leader() {
  if (!leader_contact_.update(state_, requests_)) return;
  requests_.leader_changed();
  state_.pauses = {};
  // The last entry of a new leader is its own.
  state_.unapplied.begin(
      state_.raft.is_leader() ? state_.raft.log().last().index.previous() : raft::Index(),
      state_.applied_index);
  if (!state_.raft.is_leader()) {
    digests_.end();
    compression_.end();
    sessions_.end();
    return answer(leases_.end());
  }
  // From the start of its term the leader records which requests it has accepted.
  received_forwards_.begin(state_.raft.term());
  sessions_.begin(state_.store.sessions(), state_.now);
  leases_.begin(state_);
  digests_.begin(state_.now);
  propose_first_settings(state_);
  compression_.begin(state_);
}

// Sends waiting requests to the leader, or appends them if this server leads.
void Replica::hand_over_requests() {
  leader_contact_.withdraw_unwanted(state_, requests_);
  received_forwards_.expire(state_);
  for (bool more = requests_.has_queued() || received_forwards_.has_queued(); more;) {
    more = std::ranges::any_of(kLanes, [&](Lane lane) { return hand_over_queued(lane); });
  }
  while (leader_contact_.takes_requests(state_)) {
    auto unsent = requests_.take_unsent(state_);
    if (!unsent) return;
    hand_over(*std::move(unsent));
  }
}

// Takes the next request that has waited for this lane. Returns false if none is due.
bool Replica::hand_over_queued(Lane lane) {
  const bool own = requests_.has_due(state_, lane) && leader_contact_.takes_requests(state_);
  const std::size_t others = received_forwards_.servers_due(state_, lane);
  if (!own && others == 0) return false;
  std::int64_t& lead = own_lead_[lane];
  if (own && (others == 0 || lead < 0)) {
    if (auto next = requests_.take_due(lane, state_.now)) {
      lead += static_cast<std::int64_t>(next->cost.work);
      hand_over(*std::move(next));
    }
  } else {
    const auto next = received_forwards_.take_due(lane);
    lead -= static_cast<std::int64_t>(next.cost.work / others);
    propose(next.origin, next);
  }
  if (!own || others == 0) lead = 0;
  return true;
}

void Replica::hand_over(ClientRequests::Unsent&& request) {
  if (state_.raft.is_leader()) return propose(request.id, request);
  leader_contact_.forward(state_, requests_, std::move(request));
}

// Requires: this server is the leader and does not transfer leadership.
void Replica::propose(const Proposer& proposer, const LeaderRequest& request) {
  const raft::Proposal& proposal = request.proposal;
  const Caller& caller = request.caller;
  std::optional<Outcome> outcome;
  if (const auto* admin = std::get_if<raft::AdminRequest>(&proposal)) {
    outcome = refuse_administrator(state_, caller);
    auto done = outcome ? std::nullopt : administration_.begin(state_, proposer, *admin);
    if (done) outcome = AdminDone{*std::move(done)};
  } else if (!serves()) {
    outcome = NotApplied{Refusal::kOverloaded};
  } else if (const auto* query = std::get_if<raft::Query>(&proposal)) {
    outcome = leases_.add_query(state_, proposer, *query, caller);
  } else {
    const Bytes& command = std::get<raft::Command>(proposal).payload;
    outcome = proposals_.append(state_, sessions_, proposer, command, request.lane, request.cost);
  }
  if (outcome) answer(proposer, std::move(outcome));
}

// --- Applying the log ---------------------------------------------------------------------------

void Replica::apply_committed() {
  std::uint64_t bytes = 0;
  CommandDecoder decoder(state_);
  while (state_.applied_index < state_.raft.commit_index() && bytes < state_.options.apply_bytes &&
         !state_.raft.state().needs_snapshot()) {
    if (!commands_.has_work_left()) break;
    const raft::Entry& entry = state_.raft.log().at(state_.applied_index.next());
    const std::optional<kv::Command> command = decoder.next(entry);
    if (command) kv::note_command(*command, state_.store.access());
    if (command && unseen_.are_threatened_by(command->body, state_.store)) break;
    if (command) history_compaction_.applying(*command, state_.store);
    auto result = command ? commands_.apply(state_, *command) : std::nullopt;
    if (command && !result) break;
    ++state_.applied_index;
    bytes += raft::entry_bytes(entry);
    snapshots_.applied(raft::entry_bytes(entry));
    if (command) {
      count_work(snapshots_, commands_.last_work());
      applied(*command, *result);
      bytes += cost_of(*result);
    } else if (std::holds_alternative<raft::Command>(entry.payload)) {
      result = kv::InvalidCommand{};
    }
    while (auto settled = proposals_.applied(state_, entry, result)) {
      answer(settled->proposer, std::move(settled->outcome));
    }
    answer(administration_.applied(entry));
  }
  state_.unapplied.applied(state_.applied_index, state_.now);
  state_.raft.set_applies_late(apply_delay_.is_late(state_.raft.state(), state_.applied_index));
  kv::end_entry_note(state_.applies_slices);
  digests_.send_report(state_);
}

void Replica::applied(const kv::Command& command, const kv::CommandResult& result) {
  leases_.applied(state_, command, result);
  sessions_.applied(state_, command, result);
  if (command.origin.process == state_.process() && serves() && !kv::fits_reply(result)) {
    requests_.answer(RequestId(command.origin.request), WriteApplied{result}, state_.now);
  }
  if (std::holds_alternative<kv::AccessChanged>(result)) requests_.rights_changed(state_);
  if (const auto* judged = std::get_if<kv::DigestJudged>(&result)) {
    const bool served = serves();
    apply_verdict(state_, *judged);
    update_trust(served);
  } else {
    digests_.applied(result);
  }
  const auto* done = std::get_if<kv::TransactionDone>(&result);
  if (done != nullptr && command.origin.process == state_.process() && serves())
    own_transactions_.push_back({RequestId(command.origin.request), done->revision});
}

// Call after a change that may affect serves(). `served` is its value before the change.
void Replica::update_trust(bool served) {
  if (served == serves()) return;
  if (served) return requests_.refuse_waiting(state_.now);
  state_.events.push_back(raft::StateTrusted{state_.raft.term(), state_.applied_index});
  if (!state_.raft.is_leader()) return;
  // Clients could neither use sessions nor renew leases meanwhile.
  sessions_.begin(state_.store.sessions(), state_.now);
  leases_.begin(state_);
}

// --- Answers ------------------------------------------------------------------------------------

void Replica::serve_reads() {
  std::vector<raft::ConfirmedRead> confirmed = state_.raft.take_confirmed_reads();
  // No correct leader answers a request that was never made.
  std::erase_if(confirmed,
                [&](const auto& each) { return each.context > state_.last_read_context; });
  reads_.serve_confirmed(state_, requests_, confirmed);
  answer(leases_.take_answers(state_, requests_, confirmed));
  reads_.serve_stale(state_, requests_);
}

// Without an outcome the request was certainly not applied: the next leader gets it.
void Replica::answer(const Proposer& proposer, std::optional<Outcome>&& outcome) {
  if (const auto* origin = std::get_if<ForwardedFrom>(&proposer)) {
    reply_to_forward(state_, *origin, outcome);
  } else if (outcome) {
    requests_.answer(std::get<RequestId>(proposer), *std::move(outcome), state_.now);
  } else {
    requests_.await_leader(state_, std::get<RequestId>(proposer));
  }
}

void Replica::answer(std::vector<Settled> settled) {
  for (auto& [proposer, outcome] : settled) answer(proposer, std::move(outcome));
}

}  // namespace anchor
