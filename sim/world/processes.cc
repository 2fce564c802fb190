#include "sim/world/processes.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/raft/snapshot.h"
#include "sim/world/compressor.h"
#include "sim/world/violation.h"

namespace anchor::sim {
namespace {

std::vector<Input> take_inputs(Node& node, bool singly) {
  constexpr std::size_t kCrowd = 64;
  if (!singly || node.inputs.size() < 2 || node.inputs.size() > kCrowd)
    return std::exchange(node.inputs, {});
  std::vector<Input> first;
  first.push_back(std::move(node.inputs.front()));
  node.inputs.erase(node.inputs.begin());
  return first;
}

}  // namespace

Processes::Processes(WorldState& state, Transport& transport, RequestDesk& desk)
    : state_(state),
      transport_(transport),
      desk_(desk),
      disks_(state, transport),
      addresses_(state, desk),
      repairs_(state, std::bind_front(&Processes::boot, this)) {
  state.take_turn = [this](Node& node) { take_turn(node); };
  state.start = [this](Node& node) { start(node); };
  state.refused_as_outdated = std::bind_front(&Processes::take_refusal, this);
  state.reached = [this](Node& node, CrashMoment moment) {
    if (!is_doomed(node, moment)) return;
    state_.count(FaultCounts::kCrashesBetweenWrites);
    meet_doom(node);
  };
}

// --- Starting and ending ------------------------------------------------------------------------

void Processes::start(Node& node) {
  if (node.has_process() || !node.disk) return;
  node.started_with_force = node.options.forces && !node.is_copy;
  // A server that joins has noted the flag while its directory was empty.
  if (node.disk->image().stable.boot == raft::Boot()) {
    node.disk->set_forced(node.started_with_force);
    node.has_yielded = false;
  }
  const Decay doubt{Decay::Part::kTornCommit};
  if (node.disk->is_unconfirmed() && node.disk->can_rot(doubt))
    node.disk->rot(doubt, node.disk->image());
  boot(node, std::nullopt);
}

void Processes::boot(Node& node, const std::optional<repair::Mends>& mends) {
  start::Options options{.self = {node.id, node.address, {}},
                         .id_given = true,
                         .dir = node.id.name(),
                         .force_new_cluster = node.started_with_force};
  for (const Node& other : state_.nodes) options.peers.push_back(other.address);
  start::Contents contents{
      .has_database = true, .has_hard_state = true, .was_forced = node.disk->was_forced()};
  if (node.has_yielded) contents.yielded.emplace();
  Result<storage::RecoveredMember> loaded = failure("not loaded");
  Result<storage::Salvaged> salvaged = failure("not loaded");
  start::Plan plan = start::plan_start(contents, options);
  while (const auto* needed = std::get_if<start::Load>(&plan.next)) {
    if (*needed == start::Load::kSalvaged) {
      check(!contents.was_forced, "force-is-needed", node.id.name() + " obeys a leftover flag");
      salvaged = node.disk->salvage();
      if (salvaged) contents.salvaged = start::summary_of(*salvaged);
      if (!salvaged) contents.salvaged = salvaged.error();
    } else {
      loaded = node.disk->load(state_.setup.raft.tail_bytes, mends);
      if (loaded) contents.member = start::summary_of(loaded->raft);
      if (!loaded) contents.member = repairs_.examine(node, loaded.error());
    }
    plan = start::plan_start(contents, options);
  }
  for (const start::Step step : plan.steps) {
    if (step == start::Step::kNoteForce) node.disk->set_forced(true);
    if (step == start::Step::kForgetForce) node.disk->set_forced(false);
    // As io::DamagedDirectory::allow_writes() does.
    if (step == start::Step::kBeginRepair)
      ANCHOR_ASSERT(node.disk->snapshots().files().sync_directory().has_value());
  }
  if (std::holds_alternative<start::Force>(plan.next))
    return forced_starts_.begin(node, *std::move(salvaged), options);
  if (std::holds_alternative<start::AskForRepair>(plan.next)) return repairs_.step(node);
  if (node.repair) return repairs_.finish(node);
  if (const auto* refusal = std::get_if<start::Refuse>(&plan.next)) {
    check(!loaded, "recovers-what-was-stored", refusal->why.message);
    if (!node.has_yielded) state_.count(FaultCounts::kForcesRefused);
    return state_.note(node, "refuses to start: " + refusal->why.message);
  }
  const codec::StableState stored = node.disk->image().stable;
  node.disk->count_start(*loaded, mends);
  if (mends && node.disk->dropped() > raft::Index()) state_.count(FaultCounts::kCommitsLost);
  run_replica(node, *std::move(loaded), stored);
}

void Processes::run_replica(Node& node, storage::RecoveredMember recovered,
                            const codec::StableState& stored) {
  const Setup& setup = state_.setup;
  const DiskImage& image = node.disk->image();
  state_.note(node, "starts, boot " + std::to_string(recovered.raft.boot.value()));
  check(!node.has_yielded, "old-cluster-yields", node.id.name() + " starts after it has yielded");
  node.split = {};
  node.meets_since.clear();
  damage(node, recovered.store);
  recovered.raft.start_number = ++starts_;
  Replica::Options& options = node.replica_options =
      replica_options(with_limits(setup, node.options.limits),
                      node.options.election_timeout.value_or(setup.raft.election_timeout),
                      state_.choices.draw(Stream::kSetup, node.number));
  options.raft.leader_priority = static_cast<std::uint32_t>(node.options.leader_priority);
  node.replica.emplace(options, std::move(recovered.raft), std::move(recovered.store));
  const raft::Raft& raft = node.replica->raft();
  raft::ServerStart hello = raft.state().start;
  // An old version cannot open a newer directory.
  hello.feature_level =
      std::max({node.options.feature_level, image.features.level, kv::kOldestPeerLevel});
  node.start = std::make_shared<const raft::ServerStart>(std::move(hello));
  node.accepted.clear();
  node.said.clear();
  state_.tell(&Witness::booted, node, stored);
  state_.count(FaultCounts::kEntriesReplayed,
               node.replica->applied_index() - raft.state().snapshot_index());
  if (node.room != Room::kAmple) report_room(node);
  node.inputs.emplace_back(WallClock{});
  node.peers = PeerBook(Node::kFarewell);
  node.peers.follow(raft, state_.now());
  node.search.emplace(PeerSearch::Options{.cluster_id = kClusterId,
                                          .self = node.id,
                                          .seed = starts_,
                                          .patience = 2 * setup.raft.election_timeout});
  state_.wake(node, state_.now());
  if (node.is_copy) return;
  addresses_.tend(node);
  // Applying the log takes no simulated time, so the clients would never meet this state.
  if (node.replica->applied_index() < image.features.access_index)
    desk_.submit(node, {.body = Read{"k0", Consistency::kStale}});
}

// A member knows that the node has dropped a commit that it had acknowledged. A supervisor starts
// the process again, which doubts the end of its log once more.
void Processes::take_refusal(Node& node, const raft::Peer& refusing) {
  state_.in_process(node, state_.setup.background.delay_most, [this, &node, refusing] {
    if (!node.replica->raft().must_stop(refusing)) return state_.give(node, RefusedAsOutdated{});
    state_.note(node, "learns that it had acknowledged the commit that it has dropped");
    stop(node);
    node.disk->set_unconfirmed(true);
    ANCHOR_ASSERT(repair::store_known_loss(node.disk->snapshots().files(), kClusterId, *node.start)
                      .has_value());
    start(node);
  });
}

void Processes::damage(Node& node, kv::Store& store) {
  SnapshotDisk& snapshots = node.disk->snapshots();
  node.damaged = !damaged_snapshots_.empty() &&
                 damaged_snapshots_.contains({snapshots.newest().index, snapshots.digest()});
  const auto damage = std::exchange(node.starts_damaged, std::nullopt);
  if (!damage) return;
  const std::uint64_t sound = store.digest();
  kv::Command command = damage->of_sessions
                            ? kv::Command(kv::OpenSession{})
                            : kv::Command(kv::Put{"damaged", Bytes(), kv::Always{}});
  if (store.access().enabled()) command.caller = Caller::server();
  store.apply(command);
  // A full store refuses both commands.
  node.damaged = node.damaged || store.digest() != sound;
}

void Processes::crash(Node& node, const Crash& crash) {
  node.doom = crash;
  if (crash.moment != CrashMoment::kNow && node.up()) return;
  state_.count(FaultCounts::kCrashes);
  meet_doom(node);
}

bool Processes::is_doomed(Node& node, CrashMoment moment) {
  return node.doom && node.doom->moment == moment && node.doom->skips-- == 0;
}

void Processes::meet_doom(Node& node) {
  const Crash crash = *node.doom;
  stop(node, crash);
  state_.start_after(crash.down, node);
}

void Processes::stop(Node& node, const Crash& how) {
  if (!node.has_process()) return;
  state_.note(node, how.power_lost ? "loses power" : node.stopping ? "exits" : "crashes");
  const bool was_up = node.up();
  if (was_up && node.replica->has_stored_leaders_commits()) node.disk->set_unconfirmed(false);
  node.repair.reset();
  node.forcing.reset();
  node.disk->crash(how.surviving, how.power_lost, [&](std::uint64_t bound) {
    return state_.choices.below(bound, Stream::kDiskAtCrash, node.number);
  });
  if (how.power_lost) {
    node.clock.restart(state_.now(),
                       state_.choices.between(0s, kLatestClockStart, Stream::kSetup, node.number));
  }
  for (Node& other : state_.nodes) {
    if (how.power_lost || !was_up || !other.up() || other.number == node.number) continue;
    transport_.disconnect(node, other);
    if (node.is_copy || !state_.network.connected(node.number, other.number)) continue;
    // The end of the connection follows the messages that are on their way.
    state_.in_process(other, state_.setup.background.delay_most, [this, &node, &other] {
      if (!node.up()) state_.give(other, PeerUnreachable{node.id});
    });
    transport_.refuse_later(other, node, [this, &node, &other] {
      if (node.has_process()) return false;
      // A message that was still on its way has counted as a new connection.
      transport_.disconnect(node, other);
      return true;
    });
  }
  node.doom.reset();
  node.snapshot_work = false;
  node.slowed_until = {};
  node.memory = {};
  node.replica.reset();
  node.paused = false;
  node.stopping = false;
  node.has_led = false;
  node.inputs.clear();
  node.persisted.reset();
  node.wake.reset();
  node.deferred.clear();
  node.watches = Watches(Node::kChangesLookedAt);
  node.has_etcd_watches = false;
  ++node.process_number;
  node.restart_is_planned = false;
  desk_.drop_all(node);
  state_.tell(&Witness::stopped, node);
}

void Processes::rot(Node& node, const Rot& rot) {
  state_.count(FaultCounts::kRots);
  if (!rot.running) stop(node);
  const auto other = std::ranges::find_if(
      state_.nodes, [&](const Node& each) { return each.disk && each.number != node.number; });
  node.disk->rot(rot.decay, other->disk->image());
  state_.note(node, "has its disk damaged");
  rot.running ? repairs_.scrub_later(node) : state_.start_after(rot.down, node);
}

void Processes::resume(Node& node) {
  if (!std::exchange(node.paused, false)) return;
  state_.note(node, "resumes");
  node.wake.reset();
  state_.wake(node, state_.now());
}

void Processes::set_room(Node& node, Room room) {
  if (std::exchange(node.room, room) == room) return;
  state_.note(node, room == Room::kAmple         ? "has free disk space and memory again"
                    : room == Room::kShortOfDisk ? "has little disk space left"
                    : room == Room::kTightMemory ? "has tight memory"
                                                 : "has little memory left");
  if (node.up()) report_room(node);
}

void Processes::report_room(Node& node) {
  state_.give(node, DiskRoom{node.room == Room::kShortOfDisk});
  state_.give(node, node.room == Room::kShortOfMemory ? MemoryRoom::kShort
                    : node.room == Room::kTightMemory ? MemoryRoom::kTight
                                                      : node.memory.room());
}

// --- Steps --------------------------------------------------------------------------------------

void Processes::take_turn(Node& node) {
  const Instant now = state_.now();
  Timeline& timeline = state_.timeline;
  timeline.count_event();
  ++steps_;
  if (node.persisted) {
    const raft::WriteId durable = *std::exchange(node.persisted, std::nullopt);
    transport_.send(node, node.deferred.durable(durable));
    node.inputs.emplace_back(Persisted{durable});
  }
  Replica& replica = *node.replica;
  // The wall clock is read for the step. Even correct ones differ a little.
  for (Input& input : node.inputs) {
    if (auto* wall = std::get_if<WallClock>(&input))
      wall->since_epoch = unix_time_at(now) + static_cast<int>(node.number) * 700ms +
                          node.wall_clock_error.value_or(Duration());
  }
  std::vector<Input> inputs = take_inputs(node, state_.setup.background.single_inputs);
  check_busy(node, inputs.empty());
  const bool is_watched = node.watches.size() > 0 || node.has_etcd_watches;
  if (is_watched != replica.is_watched()) inputs.emplace(inputs.begin(), Watched{is_watched});
  state_.tell(&Witness::stepping, node, inputs);
  Output output = replica.step(node.clock.at(now), inputs);
  follow_events(node, output);
  if (state_.setup.damaged_states) follow_damage(node, inputs, output);
  const raft::Raft& raft = replica.raft();
  node.peers.follow(raft, now);
  // A step may refuse a write, and then cut the log.
  const bool was_short = std::ranges::any_of(output.events, [](const raft::Event& event) {
    const auto* changed = std::get_if<raft::LogRoomChanged>(&event);
    return changed != nullptr && changed->room != raft::LogRoom::kAmple;
  });
  if (was_short || (raft.is_leader() && raft::room_of_log(raft.state()) != raft::LogRoom::kAmple))
    writes_slowed_ = now;
  state_.tell(&Witness::stepped, node, inputs, output);

  timeline.note(static_cast<std::uint64_t>(now.time_since_epoch().count()) ^ node.number << 56);
  timeline.note(raft.term().value() ^ raft.commit_index().value() << 32 ^
                raft.log().last().index.value() << 16);
  timeline.note(replica.store().digest() ^ replica.applied_index().value());
  carry_out(node, std::move(output));
  if (!node.up()) return;
  node.wake.reset();
  if (state_.setup.background.single_inputs && !node.inputs.empty()) state_.wake(node, now);
  const std::uint64_t memory_bytes = state_.setup.memory_bytes;
  if (memory_bytes > 0 && node.memory.follow(replica.store(), memory_bytes, now)) {
    if (node.memory.room() == MemoryRoom::kShort) state_.count(FaultCounts::kMemoryShortages);
    report_room(node);
  }
  const auto deadline = replica.deadline();
  if (!deadline) return;
  Instant next = node.clock.when(*deadline, now);
  if (const Duration most = state_.setup.background.slice_most;
      next <= now && most != Duration{} && state_.calms == 0)
    next = now + state_.choices.between(0us, most, Stream::kSlices, node.number);
  state_.wake(node, next);
}

// Checks that steps without new inputs come to an end. A step may leave work to the next one, but a
// process that always does so would run in an endless loop.
void Processes::check_busy(Node& node, bool idle) {
  constexpr std::uint32_t kMost = 100'000;
  const bool again = idle && std::exchange(node.stepped, state_.now()) == state_.now();
  node.idle_steps = again ? node.idle_steps + 1 : 0;
  if (node.idle_steps < kMost) return;
  violated(ExitCode::kLiveness, "due-for-ever", node.id.name() + " never runs out of work");
}

void Processes::follow_events(Node& node, const Output& output) {
  for (const raft::Event& event : output.events) {
    if (std::holds_alternative<raft::BecameLeader>(event)) {
      ++elections_;
      node.has_led = true;
    }
    if (std::holds_alternative<raft::StateDropped>(event))
      state_.count(FaultCounts::kStatesDropped);
    if (std::holds_alternative<raft::ConfigurationAppended>(event) && node.leads())
      members_changed_ = state_.now();
    if (std::holds_alternative<raft::SnapshotInstalled>(event)) {
      ++node.snapshots_installed;
      if (members_changed_ > node.snapshot_begun)
        state_.count(FaultCounts::kSnapshotsAcrossChanges);
    }
  }
}

// A snapshot passes its state on, right or wrong.
void Processes::follow_damage(Node& node, const std::vector<Input>& inputs, const Output& output) {
  for (const raft::Event& event : output.events) {
    const auto* installed = std::get_if<raft::SnapshotInstalled>(&event);
    if (installed == nullptr) continue;
    for (const Input& input : inputs) {
      const auto* received = std::get_if<SnapshotReceived>(&input);
      if (received == nullptr || received->file.position != installed->position) continue;
      node.damaged =
          damaged_snapshots_.contains({installed->position.index, received->store.digest()});
    }
  }
  if (const auto& save = output.snapshot_save; save && node.damaged)
    damaged_snapshots_.emplace(save->position.index, save->store.digest());
}

void Processes::run_job(Node& node, const CompressionJob& job) {
  const Duration delay = state_.choices.between(0us, state_.setup.background.job_most,
                                                Stream::kCompression, node.number);
  state_.in_process(node, delay,
                    [this, &node, done = carry_out_job(job)] { state_.give(node, done); });
}

void Processes::carry_out(Node& node, Output output) {
  const bool doomed = is_doomed(node, CrashMoment::kInStep) ||
                      (!output.events.empty() && is_doomed(node, CrashMoment::kInChange)) ||
                      (output.persist && is_doomed(node, CrashMoment::kInWrite));
  const std::uint64_t parts = doomed ? node.doom->parts : Crash::kParts;
  if (parts > 0 && output.persist) disks_.write(node, std::move(*output.persist));
  if (parts > 1) {
    transport_.send(node, output.messages);
    transport_.send(node, node.deferred.hold(std::move(output.messages_after_persist)));
    for (const raft::LogRead& read : output.log_reads) disks_.read(node, read);
    disks_.work_on_snapshots(node, output);
    if (output.compression_job) run_job(node, *output.compression_job);
  }
  if (parts > 2) {
    for (const Reply& reply : output.replies) desk_.answer(node, reply);
  }
  if (!doomed) return;
  state_.count(FaultCounts::kCrashesInStep);
  meet_doom(node);
}

}  // namespace anchor::sim
