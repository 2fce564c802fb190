#include "sim/cluster.h"

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "core/base/hash.h"
#include "core/raft/configuration.h"
#include "core/raft/snapshot.h"
#include "sim/clock_checks.h"
#include "sim/violation.h"
#include "sim/vote_checks.h"

namespace anchor::sim {
namespace {

raft::ServerId id_of(std::size_t number) {
  return raft::ServerId("n" + std::to_string(number + 1));
}

raft::Configuration configuration_of(std::size_t nodes) {
  std::vector<raft::Member> founders;
  for (std::size_t number = 0; number < nodes; ++number) {
    founders.push_back({.id = id_of(number),
                        .incarnation = {},
                        .address = id_of(number).name() + ":9001",
                        .http_address = http_address_of(id_of(number))});
  }
  return raft::founding_configuration(std::move(founders));
}

// Returns an initial member's disk after bootstrap.
Disk founded(raft::ClusterId cluster, std::size_t number,
             const raft::Configuration& configuration) {
  const codec::StableState stable{.cluster_id = cluster,
                                  .self = {.id = id_of(number), .incarnation = {}},
                                  .boot = {},
                                  .hard_state = {.term = raft::Term(1), .vote = {}}};
  raft::Entry entry{.index = raft::Index(1), .term = raft::Term(1), .payload = {}};
  entry.payload = std::make_shared<const raft::Configuration>(configuration);
  return Disk(stable, {std::move(entry)});
}

}  // namespace

Node::Node(std::size_t its_number, DriftingClock its_clock)
    : number(its_number), id(id_of(its_number)), clock(its_clock), address(id.name() + ":9001") {}

Cluster::Cluster(const Mix& mix, Choices& choices, FaultCounts& faults, Trace trace)
    : mix_(mix),
      choices_(choices),
      faults_(faults),
      trace_(std::move(trace)),
      images_(mix.nodes + mix.spares),
      copy_(0, DriftingClock({}, 0)),
      network_(mix.nodes + mix.spares, mix.faults, choices, faults),
      checker_(images_, states_sound(mix) && clocks_sound(mix)
                            ? std::optional(mix.raft.max_clock_drift_ppm)
                            : std::nullopt),
      history_(checker_, mix.faults.drift_ppm) {
  const raft::Configuration configuration = configuration_of(mix.nodes);
  if (has_access_control(mix) || (mix.etcd_level_from && states_sound(mix)))
    access_.emplace(checker_);
  nodes_.reserve(images_.size());
  for (std::size_t number = 0; number < images_.size(); ++number) {
    const Duration offset = draw_clock_offset(choices, number);
    const std::int32_t drift_ppm = draw_drift_ppm(mix.faults, choices, number);
    nodes_.emplace_back(number, DriftingClock(offset, drift_ppm));
    if (number < mix.nodes) give_disk(nodes_.back(), founded(kClusterId, number, configuration));
  }
  for (std::size_t number = 0; number < mix.nodes; ++number) restart(number);
}

void Cluster::give_disk(Node& node, Disk disk) {
  node.disk.emplace(std::move(disk));
  images_[node.number] = &node.disk->image();
}

void Cluster::run_until(Instant end) {
  while (!queue_.empty() && queue_.next_time() <= end) {
    auto [at, event] = queue_.take();
    now_ = at;
    checker_.set_time(now_);
    std::visit([&](const auto& kind) { happen(kind); }, event);
    check_rest();
  }
  now_ = end;
}

void Cluster::after(Duration delay, std::function<void()> action) {
  queue_.schedule(now_ + delay, Alarm{[this, action = std::move(action)] {
                    ++events_;
                    note(static_cast<std::uint64_t>(now_.time_since_epoch().count()));
                    action();
                  }});
}

// --- The process --------------------------------------------------------------------------------

void Cluster::wake(Node& node, Instant at) {
  if (node.wake && *node.wake <= at) return;
  node.wake = at;
  queue_.schedule(at, Turn{slot_of(node), ++node.wake_ordinal});
}

// Wakes the node soon. Inputs that arrive until then form one batch, as in a turn of a busy loop.
void Cluster::wake_within_turn(Node& node) {
  constexpr Duration kTurnMost = 60us;
  wake(node, now_ + choices_.between(0us, kTurnMost, Stream::kTurn, node.number));
}

void Cluster::give(Node& node, Input input) {
  node.inputs.push_back(std::move(input));
  wake_within_turn(node);
}

void Cluster::happen(const Turn& turn) {
  Node& node = at(turn.node);
  if (turn.ordinal != node.wake_ordinal || !node.wake) return;
  node.wake.reset();
  if (!node.up() || node.paused) return;
  ++events_;
  if (node.persisted) {
    const raft::WriteId durable = *std::exchange(node.persisted, std::nullopt);
    send(node, node.deferred.durable(durable));
    node.inputs.push_back(Persisted{durable});
  }
  step(node);
}

// Checks that steps without new inputs come to an end. A step may leave work to the next one, but a
// process that always does so would run in an endless loop.
void Cluster::check_busy(Node& node, bool idle) {
  constexpr std::uint32_t kMost = 100'000;
  const bool again = idle && std::exchange(node.stepped, now_) == now_;
  node.idle_steps = again ? node.idle_steps + 1 : 0;
  if (node.idle_steps < kMost) return;
  violated(ExitCode::kLiveness, "due-for-ever", node.id.name() + " never runs out of work");
}

// Checks that the cluster comes to rest. Servers that answer each message immediately with another
// never do, though no step is idle.
void Cluster::check_rest() {
  constexpr Duration kPeriod = 1s;
  constexpr std::uint64_t kMost = 500'000;  // several times what the busiest seeds need
  if (now_ >= period_end_) {
    period_end_ = now_ + kPeriod;
    events_before_period_ = events_;
  }
  if (events_ - events_before_period_ < kMost) return;
  violated(ExitCode::kLiveness, "comes-to-rest", "more than 500,000 events in one second");
}

// Checks that a server that distrusts its state answers no reads.
void Cluster::check_silence(const Node& node, bool served, const Output& output) const {
  const bool trusts = node.replica->serves() || node.replica->raft().state().state_is_dropped();
  if (states_sound(mix_)) check(trusts, "distrusts-itself", node.id.name());
  if (served || node.replica->serves()) return;
  for (const Reply& reply : output.replies) {
    const bool reads = std::holds_alternative<ReadDone>(reply.outcome) ||
                       std::holds_alternative<RangeRead>(reply.outcome);
    check(!reads, "answers-though-distrusted", node.id.name());
  }
}

void Cluster::step(Node& node) {
  ++steps_;
  Replica& replica = *node.replica;
  const std::vector<Input> inputs = std::exchange(node.inputs, {});
  check_busy(node, inputs.empty());
  const bool served = replica.serves();
  Output output = replica.step(node.clock.at(now_), inputs);
  if (!is_copy(node)) check_silence(node, served, output);
  if (std::ranges::any_of(output.events, [](const raft::Event& event) {
        return std::holds_alternative<raft::SnapshotInstalled>(event);
      })) {
    node.damaged = false;
  }
  node.peers.follow(replica.raft(), now_);
  const raft::Raft& raft = replica.raft();
  const bool room = raft::room_of_log(raft.state()) == raft::LogRoom::kAmple;
  if (raft.is_leader() && !room) writes_slowed_ = now_;
  if (!is_copy(node)) {
    checker_.stepped(node.number, replica, output, node.damaged);
    check_clocks(nodes_, node, output, checker_, mix_, now_);
    check_refusals(node, inputs, output);
    if (access_) access_->stepped(node.number, replica, inputs, output);
  }

  note(static_cast<std::uint64_t>(now_.time_since_epoch().count()) ^ node.number << 56);
  note(replica.raft().term().value() ^ replica.raft().commit_index().value() << 32 ^
       replica.raft().log().last().index.value() << 16);
  note(replica.store().digest() ^ replica.applied_index().value());
  carry_out(node, std::move(output));
  if (!node.up()) return;
  node.wake.reset();
  if (const auto deadline = replica.deadline()) wake(node, node.clock.when(*deadline, now_));
}

void Cluster::carry_out(Node& node, Output output) {
  for (const raft::Event& event : output.events) {
    if (std::holds_alternative<raft::BecameLeader>(event)) ++elections_;
    if (std::holds_alternative<raft::SnapshotInstalled>(event)) ++node.snapshots_installed;
    if (std::holds_alternative<raft::StateDropped>(event)) ++faults_.states_dropped;
    if (trace_) {
      trace(node,
            "term " + std::to_string(raft::term_of(event).value()) + ": " + raft::describe(event));
    }
  }
  constexpr std::uint64_t kPoints = 4;
  const std::uint64_t crash_at =
      spared(node) || is_copy(node)
          ? kPoints
          : draw_crash_point(mix_.faults, !output.events.empty(), kPoints, choices_, node.number);
  if (crash_point(node, 0, crash_at)) return;
  if (output.persist) {
    node.disk->submit(std::move(*output.persist));
    start_disk(node);
  }
  if (crash_point(node, 1, crash_at)) return;
  send(node, output.messages);
  send(node, node.deferred.hold(std::move(output.messages_after_persist)));
  for (const raft::LogRead& read : output.log_reads) {
    queue_.schedule(now_ + disk_latency(node, Stream::kLongLog),
                    LogReadDone{slot_of(node), node.process_number, read});
  }
  work_on_snapshots(node, output);
  if (crash_point(node, 2, crash_at)) return;
  for (const Reply& reply : output.replies) answer(node, reply);
  crash_point(node, 3, crash_at);
}

bool Cluster::crash_point(Node& node, std::uint64_t point, std::uint64_t chosen) {
  if (point != chosen) return false;
  ++faults_.crashes_in_step;
  crash(node.number);
  if (crashed_) crashed_(node.number);
  return true;
}

// --- Faults -------------------------------------------------------------------------------------

void Cluster::crash(std::size_t number) {
  stop(nodes_[number]);
}

void Cluster::stop(Node& node) {
  if (!node.up()) return;
  trace(node, "crashes");
  const auto choose = [&](std::uint64_t bound) {
    return choices_.below(bound, Stream::kDiskAtCrash, node.number);
  };
  const auto surviving = static_cast<Surviving>(choose(3));
  const bool power_lost = choose(2) == 0 && !is_copy(node);
  node.disk->crash(surviving, power_lost, choose);
  if (power_lost) node.clock.restart(now_, draw_clock_offset(choices_, node.number));
  if (!power_lost) {
    for (Node& other : nodes_) {
      if (other.up() && other.number != node.number) disconnect(node, other);
    }
  }
  node.snapshot_work = false;
  node.replica.reset();
  node.paused = false;
  node.inputs.clear();
  node.persisted.reset();
  node.wake.reset();
  node.deferred.clear();
  node.watches = Watches(Node::kChangesLookedAt);
  ++node.process_number;
  forsaken_.merge(std::set(node.lines.begin(), node.lines.end()));
  node.lines.clear();
  for (const auto& [id, operation] : std::exchange(node.requests, {})) {
    if (answer_) answer_(operation, nullptr);
  }
  for (const auto& [id, callback] : std::exchange(node.admin_requests, {})) callback(nullptr);
}

void Cluster::restart(std::size_t number) {
  start(nodes_[number]);
}

void Cluster::start(Node& node) {
  if (node.up() || !node.disk) return;
  const codec::StableState stored = node.disk->image().stable;
  storage::RecoveredMember recovered = node.disk->boot(mix_.raft.tail_bytes);
  trace(node, "starts, boot " + std::to_string(recovered.raft.boot.value()));
  start_damaged(node, recovered.store);
  recovered.raft.start_number = ++starts_;
  node.replica.emplace(draw_replica_options(mix_, choices_, node.number), std::move(recovered.raft),
                       std::move(recovered.store));
  node.start = std::make_shared<const raft::ServerStart>(draw_start(node));
  node.accepted.clear();
  const raft::State& state = node.replica->raft().state();
  const DiskImage& image = node.disk->image();
  const bool same_state =
      state.hard_state == stored.hard_state || state.hard_state.term > stored.hard_state.term;
  check(state.hard_state.longest_promise == stored.hard_state.longest_promise && same_state &&
            state.boot == stored.boot.next() && state.log.last().index == image.last(),
        "recovers-what-was-stored", node.id.name());
  check(state.commit_index == std::max(image.snapshot.index, image.commit_index) &&
            state.commit_index <= checker_.commit_index(),
        "recovers-commit-index", node.id.name());
  if (!is_copy(node)) checker_.booted(node.number, *node.replica);
  if (!is_copy(node) && access_) access_->booted(node.number, *node.replica, image.features);
  faults_.entries_replayed += node.replica->applied_index() - state.snapshot_index();
  if (node.room != Room::kAmple) report_room(node);
  node.peers = PeerBook(Node::kFarewell);
  node.said.clear();
  node.peers.follow(node.replica->raft(), now_);
  node.search.emplace(PeerSearch::Options{.cluster_id = kClusterId,
                                          .self = node.id,
                                          .seed = starts_,
                                          .patience = 2 * mix_.raft.election_timeout});
  if (!is_copy(node)) tend(node);
  // Applying the log takes no simulated time, so the clients would never meet this state.
  if (!is_copy(node) && node.replica->applied_index() < image.features.access_index) {
    submit(node.number, Read{"k0", Consistency::kStale});
  }
  wake(node, now_);
}

// An old version differs only in the level that it reports. It cannot open a newer directory.
raft::ServerStart Cluster::draw_start(const Node& node) {
  raft::ServerStart start = node.replica->raft().state().start;
  if (now_ < Instant(mix_.old_versions_until) && choices_.below(3, Stream::kAccess) == 0) {
    const std::uint64_t level = 1 + choices_.below(kv::kFeatureLevel - 1, Stream::kAccess);
    start.feature_level = std::max(level, node.disk->image().features.level);
  } else {
    start.feature_level = kv::kFeatureLevel;
  }
  return start;
}

void Cluster::upgrade(std::size_t number) {
  Node& node = nodes_[number];
  if (!node.up() || node.paused || node.start->feature_level == kv::kFeatureLevel) return;
  if (now_ < Instant(mix_.old_versions_until)) return;
  trace(node, "is upgraded");
  stop(node);
  start(node);
}

// The damage changes either the store's revision or only the ID of the next session.
void Cluster::start_damaged(Node& node, kv::Store& store) {
  const raft::Index index = node.disk->image().snapshot.index;
  node.damaged = node.damaged && !checker_.is_state(index, node.disk->snapshots().digest());
  if (!std::exchange(node.starts_damaged, false)) return;
  node.damaged = true;
  if (choices_.below(2, Stream::kFault) == 0) {
    store.apply(kv::Put{"damaged", Bytes(), kv::Always{}});
  } else {
    store.apply(kv::OpenSession{});
  }
}

// Also true while a node still needs a correct state: if the leader were damaged meanwhile, the
// node would get the leader's damaged state.
bool Cluster::any_damaged() const {
  return std::ranges::any_of(nodes_, [](const Node& node) {
    if (node.damaged || node.starts_damaged || (node.up() && !node.replica->serves())) return true;
    const DiskImage& image = node.disk->image();
    return image.stable.hard_state.distrusted > image.snapshot.index;
  });
}

std::optional<std::size_t> Cluster::leader(const std::vector<bool>* among) const {
  std::optional<std::size_t> found;
  raft::Term latest;
  for (const Node& node : nodes_) {
    if (among != nullptr && !(*among)[node.number]) continue;
    if (!node.up() || !node.replica->raft().is_leader()) continue;
    const raft::Term term = node.replica->raft().term();
    if (found && term <= latest) continue;
    found = node.number;
    latest = term;
  }
  return found;
}

void Cluster::join(std::size_t number, const raft::Configuration& members) {
  Node& node = nodes_[number];
  ANCHOR_ASSERT(!node.disk && members.find(node.id) != nullptr);
  node.address = members.find(node.id)->address;
  give_disk(node, Disk({.cluster_id = kClusterId,
                        .self = members.find(node.id)->peer(),
                        .boot = {},
                        .hard_state = {}},
                       members));
  trace(node, "joins");
  restart(number);
}

void Cluster::wipe(std::size_t number) {
  Node& node = nodes_[number];
  crash(number);
  trace(node, "is wiped");
  images_[number] = nullptr;
  node.disk.reset();
  checker_.wiped(number);
}

void Cluster::pause(std::size_t number) {
  trace(nodes_[number], "pauses");
  nodes_[number].paused = true;
}

void Cluster::resume(std::size_t number) {
  Node& node = nodes_[number];
  if (!std::exchange(node.paused, false) || !node.up()) return;
  trace(node, "resumes");
  node.wake.reset();
  wake(node, now_);
}

void Cluster::set_room(std::size_t number, Room room) {
  Node& node = nodes_[number];
  if (std::exchange(node.room, room) == room) return;
  trace(node, room == Room::kAmple         ? "has free disk space and memory again"
              : room == Room::kShortOfDisk ? "has little disk space left"
                                           : "has little memory left");
  if (node.up()) report_room(node);
}

void Cluster::report_room(Node& node) {
  give(node, DiskRoom{node.room == Room::kShortOfDisk});
  give(node, node.room == Room::kShortOfMemory ? MemoryRoom::kShort : MemoryRoom::kAmple);
}

void Cluster::jump_clock(std::size_t number, Duration forward) {
  Node& node = nodes_[number];
  trace(node, "clock jumps " + std::to_string(forward.count()) + " us");
  node.clock.jump(now_, forward);
  if (!node.up()) return;
  // Timers run on another clock and are late at worst: the node notices the jump at its next turn.
  wake(node, now_ + choices_.between(0us, 10ms, Stream::kTurn, number));
}

void Cluster::trace(const Node& node, std::string_view what) {
  if (trace_) trace_(now_, node.id.name() + " " + std::string(what));
}

}  // namespace anchor::sim
