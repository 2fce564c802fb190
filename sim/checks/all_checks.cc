#include "sim/checks/all_checks.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/kv/commands/command.h"
#include "core/raft/waits.h"
#include "sim/checks/clock_checks.h"
#include "sim/checks/first_start_checks.h"
#include "sim/checks/vote_checks.h"
#include "sim/world/first_disks.h"
#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

// An empty log says nothing about the snapshot that it continues.
void check_lost_snapshot_would_show(const Node& node) {
  const DiskImage& image = node.disk->image();
  check(image.commit_index >= image.base, "lost-snapshot-shows", node.id.name());
}

// `end` is where the node's log ended when it was told of the stop.
void check_stop_ends_no_lease(const Node& node, raft::LogPosition end, const Output& output) {
  if (!node.leads() || !output.persist || output.persist->rewrites_log) return;
  const raft::Term term = node.replica->raft().term();
  for (const raft::Entry& entry : output.persist->entries) {
    const auto* encoded = std::get_if<raft::Command>(&entry.payload);
    if (encoded == nullptr || entry.term != term) continue;
    if (raft::at_least_as_up_to_date(end, {entry.index, entry.term})) continue;
    const auto command = kv::command_to_apply(encoded->payload, term.value());
    const bool expires = command && (std::holds_alternative<kv::ExpireLeases>(command->body) ||
                                     std::holds_alternative<kv::ExpireSessions>(command->body));
    check(!expires, "stop-ends-no-lease", node.id.name());
  }
}

}  // namespace

bool can_be_repaired(const Node& node) {
  const DiskImage& image = node.disk->image();
  const auto second = storage::read_hard_state_file(image.hard_state_file);
  const auto allows = [&](const codec::StableState& state) {
    const auto is_other_voter = [&](const raft::Member& member) {
      return member.id != node.id && state.notes.members->is_voter(member.id);
    };
    return state.notes.kept() && std::ranges::any_of(state.notes.members->members, is_other_voter);
  };
  // A crash may have come between the writes of the two copies.
  return allows(image.stable) &&
         (!second || second->state.self != image.stable.self || allows(second->state));
}

AllChecks::AllChecks(const World& world)
    : world_(world),
      setup_(world.setup()),
      images_(world.nodes().size()),
      checker_(images_, setup_.background.drift_ppm <= setup_.raft.max_clock_drift_ppm
                            ? std::optional(setup_.raft.max_clock_drift_ppm)
                            : std::nullopt),
      history_(checker_, setup_.background.drift_ppm, setup_.waits_for_harm),
      lines_(images_.size()) {
  constexpr std::uint64_t kSample = 2;
  setup_.damaged_states = setup_.clock_jumps = false;
  if (setup_.seed % kSample == 1) {
    keys_.emplace().exclude(kv::KeyRange::of_prefix("lock/"));
    if (setup_.restored_keys != 0) keys_->exclude(kv::KeyRange::of_prefix("k"));
  }
  access_.emplace(checker_, kv::Store());
}

void AllChecks::start() {
  kv::Store first;
  if (setup_.restored_keys != 0) {
    Model old;
    for (const kv::Command& command : Backup::commands(setup_)) {
      const Bytes bytes = kv::encode_command(command);
      old.apply(&bytes, raft::Term(1));
    }
    checker_.restore(Backup::kPosition, founders_of(setup_),
                     old.restored(Backup::kPosition.index, Backup::kGap));
    first = Backup::restored(setup_);
  }
  if (world_.setup().damaged_states) verdicts_.emplace(checker_, first);
  access_.emplace(checker_, std::move(first));
}

void AllChecks::finish() {
  for (const Node& node : world_.nodes()) {
    if (node.up())
      check(node.replica->store().digest() == node.replica->store().recomputed_digest(),
            "digest-recomputed", node.id.name());
  }
  access_->finish();
  if (keys_) searched_ = keys_->check_all();
}

void AllChecks::performing(const Action& action, RequestId /*first*/) {
  if (std::holds_alternative<JumpClock>(action)) {
    setup_.clock_jumps = true;
    checker_.stop_timing();
    if (!leases_promised(setup_)) history_.stop_checking_lease_reads();
  } else if (std::holds_alternative<Damage>(action)) {
    setup_.damaged_states = true;
    checker_.stop_timing();
    if (keys_) searched_ = std::exchange(keys_, std::nullopt)->check_all();
  }
}

// --- Processes ----------------------------------------------------------------------------------

void AllChecks::booted(const Node& node, const codec::StableState& stored) {
  const raft::State& state = node.replica->raft().state();
  const DiskImage& image = node.disk->image();
  raft::HardState expected = stored.hard_state;
  // A start may add this note, and a disk holds it only together with the others.
  expected.may_be_copy =
      state.hard_state.may_be_copy || (expected.may_be_copy && stored.notes.kept());
  const bool same_state =
      state.hard_state == expected || state.hard_state.term > stored.hard_state.term;
  check(state.hard_state.longest_promise == stored.hard_state.longest_promise && same_state &&
            state.boot == stored.boot.next() && state.log.last().index == image.last(),
        "recovers-what-was-stored", node.id.name());
  check(state.commit_index == image.commit_index && state.commit_index <= checker_.commit_index(),
        "recovers-commit-index", node.id.name());
  check_lost_snapshot_would_show(node);
  if (node.is_copy) return;
  images_[node.number] = &image;
  checker_.booted(node.number, *node.replica);
  if (verdicts_) verdicts_->booted(node);
  if (!setup_.damaged_states) access_->booted(node.number, *node.replica, image.features);
}

void AllChecks::stopped(const Node& node) {
  if (node.is_copy) return;
  std::multiset<std::string>& lines = lines_[node.number];
  forsaken_.insert(lines.begin(), lines.end());
  lines.clear();
  ends_at_stop_.erase(node.number);
  etcd_layers_.erase(node.number);
}

void AllChecks::wiping(const Node& node) {
  images_[node.number] = nullptr;
  images_.push_back(&wiped_.emplace_back(node.disk->image()));
  checker_.wiped(node.number);
}

void AllChecks::repaired(const Node& node, const repair::Outcome& outcome) {
  const DiskImage& image = node.disk->image();
  if (const auto* mended = std::get_if<repair::Mended>(&outcome)) {
    const std::optional<raft::Index> doubted_end = node.disk->doubted_end();
    if (doubted_end) images_.push_back(&wiped_.emplace_back(image));
    for (const auto& [index, record] : mended->mends.records) {
      // Later entries may be new to the node. The checks of its log cover them.
      if (doubted_end && index > *doubted_end) break;
      const auto fetched = codec::decode_log_record(kClusterId, index, record);
      if (fetched && index <= image.base && fetched->term == checker_.committed_at(index).term)
        continue;
      check(index <= mended->mends.discarded || (fetched && image.entry_at(index) == *fetched),
            "repairs-with-own-entries",
            node.id.name() + " puts another entry at index " + std::to_string(index.value()));
    }
    return;
  }
  const auto second = storage::read_hard_state_file(image.hard_state_file);
  if (const auto* shortened = std::get_if<repair::Shortened>(&outcome)) {
    const raft::HardState& kept = shortened->state.hard_state;
    check(second && kept.term >= second->state.hard_state.term &&
              (kept.term > second->state.hard_state.term || !second->state.hard_state.vote ||
               kept.vote == second->state.hard_state.vote),
          "repair-keeps-vote", node.id.name());
    checker_.gives_up_log(node.number);
    images_.push_back(&wiped_.emplace_back(image));
    return;
  }
  check(!can_be_repaired(node), "repairs-what-it-can",
        node.id.name() + " refuses to start: " + std::get<repair::Refused>(outcome).reason);
}

void AllChecks::stepping(const Node& node, const std::vector<Input>& inputs) {
  served_before_step_ = node.replica->serves();
  const auto is_stop = [](const Input& input) { return std::holds_alternative<Stopping>(input); };
  if (std::ranges::any_of(inputs, is_stop))
    ends_at_stop_.try_emplace(node.number, node.replica->raft().log().last());
}

// A leader takes no writes during a transfer. The next fault would mostly hide one without an end.
void AllChecks::check_transfer(const Node& node, const Output& output) {
  const raft::Raft& raft = node.replica->raft();
  Instant& began = transfers_began_[node.number];
  for (const raft::Event& event : output.events) {
    if (std::holds_alternative<raft::TransferStarted>(event)) began = raft.state().now;
  }
  if (!raft.paused()) {
    began = Instant::max();
    return;
  }
  const raft::Leader& leader = *raft.leading();
  const Instant deadline = leader.hold ? leader.hold->deadline : leader.transfer->deadline;
  // A hold has no event.
  if (leader.hold) began = std::min(began, raft.state().now);
  // The target's disk gets time for catching up, and then for its vote.
  const Duration longest = std::max(raft.state().options.election_timeout, raft::kLongestTimeout) +
                           2 * raft::kLongestDiskWait;
  if (raft.state().now >= deadline || deadline - began > longest)
    violated(ExitCode::kLiveness, "transfer-ends",
             node.id.name() + " transfers leadership for too long");
}

// Checks that a server that distrusts its state answers no reads.
void AllChecks::check_silence(const Node& node, const Output& output) const {
  const raft::State& state = node.replica->raft().state();
  const bool shortened = state.hard_state.log_end_unknown;
  check(!shortened || !node.replica->serves(), "answers-though-distrusted", node.id.name());
  const bool trusts = node.replica->serves() || state.state_is_dropped() || shortened;
  check(trusts || setup_.damaged_states, "distrusts-itself", node.id.name());
  if (served_before_step_ || node.replica->serves()) return;
  for (const Reply& reply : output.replies) {
    const bool reads = std::holds_alternative<ReadDone>(reply.outcome) ||
                       std::holds_alternative<RangeRead>(reply.outcome);
    check(!reads, "answers-though-distrusted", node.id.name());
  }
}

void AllChecks::stepped(const Node& node, const std::vector<Input>& inputs, const Output& output) {
  if (node.is_copy) return;
  checker_.set_time(world_.now());
  check_silence(node, output);
  check_transfer(node, output);
  if (const auto end = ends_at_stop_.find(node.number); end != ends_at_stop_.end())
    check_stop_ends_no_lease(node, end->second, output);
  checker_.stepped(node.number, *node.replica, output, node.damaged);
  check_clocks(world_.nodes(), node, output, checker_, setup_, world_.now());
  excuses_.note(Excuses::kAfterClockJump, setup_.clock_jumps);
  check_refusals(node, inputs, output, excuses_);
  check_first_starts(world_.nodes(), checker_, output);
  if (verdicts_) verdicts_->stepped(node, inputs, output);
  check(!world_.clone_runs() || node.replica->raft().leader().has_value(), "clone-has-no-effect",
        [&] { return node.id.name() + " has lost its leader"; });
  if (!setup_.damaged_states) access_->stepped(node.number, *node.replica, inputs, output);
  if (queues_) queues_->follow_commits();
}

void AllChecks::writing(const Node& node, const raft::PersistBatch& batch) {
  check_lost_snapshot_would_show(node);
  if (!node.is_copy) checker_.writing(node.number, batch);
}

void AllChecks::sending(const Node& node, const raft::Message& message) {
  if (!node.is_copy) checker_.sending(node.number, message);
}

// --- Clients ------------------------------------------------------------------------------------

void AllChecks::requested(const Node& node, const ClientRequest& request) {
  checker_.set_time(world_.now());
  if (!setup_.damaged_states) access_->requested(request);
  if (keys_) keys_->requested(request);
  if (queues_) {
    const auto layer = etcd_layers_.find(node.number);
    queues_->requested(request, layer != etcd_layers_.end() && layer->second.requested(request));
  }
  if (const auto* lock = std::get_if<AcquireLock>(&request.body))
    lines_[node.number].insert(lock->name);
  std::visit(
      [&]<typename Body>(const Body& body) {
        if constexpr (!std::same_as<Body, raft::AdminRequest>)
          operations_.emplace(request.id, history_.call(body, request.caller));
      },
      request.body);
}

void AllChecks::answered(const Node& node, RequestId id, const Outcome* outcome) {
  const auto operation = operations_.extract(id);
  const auto* read = operation ? std::get_if<Read>(&history_.request(operation.mapped())) : nullptr;
  const bool may_be_old =
      read != nullptr && read->consistency == Consistency::kLease && !leases_promised(setup_);
  if (keys_) keys_->answered(id, may_be_old ? nullptr : outcome);
  if (operation.empty() || outcome == nullptr) return;
  const auto* lock = std::get_if<AcquireLock>(&history_.request(operation.mapped()));
  // A waiter that loses its right is answered before its entry is deleted.
  if (lock != nullptr && !std::holds_alternative<OutcomeUnknown>(*outcome) &&
      denial_in(*outcome) == nullptr) {
    lines_[node.number].erase(lines_[node.number].find(lock->name));
  }
  if (!excuses_.note(Excuses::kAfterWrongState, setup_.damaged_states))
    history_.returned(operation.mapped(), *outcome, world_.now());
  if (const auto layer = etcd_layers_.find(node.number); layer != etcd_layers_.end())
    layer->second.answered(id, *outcome);
}

void AllChecks::etcd_event(const Node& node, const EtcdEvent& event) {
  if (!queues_) queues_.emplace(checker_);
  const EtcdLimits limits = EtcdLimits::of_seed(setup_.seed);
  const auto layer = etcd_layers_.try_emplace(node.number, node, checker_, limits, *queues_).first;
  layer->second.take(event, world_.now());
}

std::string AllChecks::blocked_lock(const kv::Store& store, Servers nodes) const {
  std::set<std::string> forsaken = forsaken_;
  for (std::size_t node = 0; node < lines_.size(); ++node) {
    if (!nodes.has(node)) forsaken.insert(lines_[node].begin(), lines_[node].end());
  }
  return checker_.locks().blocked(store, forsaken);
}

void AllChecks::watch_read(const Node& node, const Watch& watch, const WatchRead& read) {
  if (setup_.damaged_states) return;
  access_->watched(node.number, watch.caller, watch.range,
                   std::holds_alternative<kv::Denied>(read));
  watches_.read(watch, read);
}

}  // namespace anchor::sim
