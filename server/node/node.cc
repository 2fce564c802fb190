#include "server/node/node.h"

#include <algorithm>

#include "core/replica/deadlines.h"
#include "io/storage/damaged_directory.h"
#include "server/process/system.h"

namespace anchor::server {
namespace {

Replica::Options seeded(Replica::Options options) {
  options.seed = fresh_seed();
  return options;
}

}  // namespace

Node::Node(uv_loop_t* loop, const Options& options, io::DataDirectory& directory,
           io::OpenedLogStore opened, io::PeerTransport& transport, MemoryWatch& memory, Log& log,
           const Handlers& handlers)
    : options_(options),
      handlers_(handlers),
      log_(log),
      store_(std::move(opened.store)),
      replica_(seeded(options.replica), std::move(opened.recovered), std::move(opened.state)),
      leader_known_at_(boottime_now()),
      compression_(loop, replica_.store(), [this](Input input) { take(std::move(input)); }),
      memory_(replica_, memory),
      clock_(replica_, log),
      files_(loop, directory, *store_, replica_, log,
             {.input = [this](Input input) { take(std::move(input)); },
              .disk_failed = handlers.disk_failed,
              .snapshot_obstacle = [this] { return snapshots_.obstacle(); }}),
      disk_(loop, {.commit = [this](auto batches) { return commit(batches); },
                   .on_durable =
                       [this](raft::WriteId id) {
                         disk_watch_.follow();
                         peers_.durable(id);
                         inputs_.emplace_back(std::in_place_type<Persisted>, id);
                       },
                   .on_failure = handlers.disk_failed}),
      log_reader_(loop, *store_, [this](EntriesRead read) { take(std::move(read)); }),
      snapshots_(
          loop, opened.snapshots.only_within(directory),
          {.disk_reserve_bytes = io::fitting_reserve(options.directory, options.disk_reserve_bytes),
           .scrub_interval = options.scrub_interval},
          replica_, log, snapshot_handlers()),
      disk_watch_(loop, options_.directory, options_.disk_reserve_bytes, disk_watch_handlers()),
      scrub_(loop, options.disk_scrub_interval, raft(), *store_, snapshots_.files(),
             std::bind_front(&Node::mend, this)),
      help_(loop, raft(), *store_, snapshots_.files(),
            [this](Input input) { take(std::move(input)); }),
      shrinker_(loop, *store_, replica_, snapshots_.rests(), log,
                [this](Input input) { take(std::move(input)); }),
      removals_(loop),
      peers_(replica_, transport, options.advertise),
      deadline_timer_(loop, [this] { due_ = true; }),
      tick_timer_(loop, [this] { tick(); }) {
  tick_timer_.start(Standstills::kTick, Standstills::kTick);
  snapshots_.free_later(std::move(opened.unfinished));
  if (!raft().state().hard_state.log_end_unknown) remove_damaged_files();
}

NodeSnapshots::Handlers Node::snapshot_handlers() {
  return {
      .input = [this](Input input) { take(std::move(input)); },
      .send = [this](const raft::Message& message) { peers_.send(message); },
      .disk_room = [this]() -> const io::DiskRoomFound& { return disk_room(); },
      .make_room = [this] { return disk_watch_.make_room(); },
      .write = [this](std::uint64_t bytes, const auto& work) { disk_watch_.write(bytes, work); },
      .begun =
          [this] {
            memory_.save_begun();
            disk_watch_.follow();
          },
      .saved = [this] { meters_.snapshot_saved(boottime_now()); },
      .disk_failed =
          [this](const Error& error) {
            // The keeper of the files may not have looked yet.
            const io::FilePlace folder(files_.directory().path_of("snapshots/."));
            if (error.kind != Error::Kind::kMissing && !files_.are_missing() && !folder.is_lost())
              handlers_.disk_failed(error);
          },
      .memory_damaged = handlers_.memory_damaged};
}

io::DiskWatch::Handlers Node::disk_watch_handlers() {
  return {.next_snapshot = [this] { return snapshots_.next(); },
          .changed =
              [this](const io::DiskRoomFound& found) {
                take(DiskRoom{found.short_of_disk});
                log_.report(found, options_.directory);
              },
          .has_directory = [this] { return files_.directory().is_at_its_path(); }};
}

// --- Inputs -------------------------------------------------------------------------------------

void Node::take_message(raft::Message&& message) {
  const auto* append = std::get_if<raft::AppendEntries>(&message.body);
  if (append != nullptr && !append->entries.empty() && snapshots_.writing() &&
      memory_.save_remedy() == SaveMemory::Remedy::kDropEntries) {
    return;
  }
  const auto* vote = std::get_if<raft::RequestVote>(&message.body);
  if (vote != nullptr && vote->transfer) leader_changes_.note_handover(vote->campaign_term);
  inputs_.emplace_back(std::in_place_type<PeerMessage>, std::move(message));
}

void Node::take_removal(const io::PeerHello& peer, raft::Index configuration_index) {
  const raft::State& state = raft().state();
  peers_.told_removed(peer.peer.id);
  inputs_.emplace_back(PeerMessage{{.from = peer.peer,
                                    .from_boot = peer.boot,
                                    .to = state.self,
                                    .term = {},
                                    .body = raft::NotMember{configuration_index}}});
}

bool Node::take_cluster_replaced() {
  if (!raft().yields_to_successor()) return false;
  // Goes first, so that a waiting message from a leader cannot change the decision.
  inputs_.emplace(inputs_.begin(), ClusterReplaced{});
  return true;
}

void Node::catch_up(std::function<void(bool)> done) {
  submit(Read{.of = std::string()}, Caller::server(),
         [done = std::move(done)](const Outcome& read) {
           done(std::holds_alternative<ReadDone>(read));
         });
}

// --- Steps --------------------------------------------------------------------------------------

void Node::turn() {
  if (closing_ || (!has_inputs() && !due_)) return;
  // Read the clock after the last input has arrived.
  const Instant now = boottime_now();
  requests_.release_gathered(now);
  if (due_ || !inputs_.empty()) step(now);
  arm_timer(now);
}

void Node::step(Instant now) {
  due_ = false;
  requests_.begin_step();
  follow_memory();
  if (const auto wall = clock_.input_for(now)) inputs_.emplace(inputs_.begin(), *wall);
  if (is_watched_ != replica_.is_watched()) inputs_.emplace(inputs_.begin(), Watched{is_watched_});
  stepping_.swap(inputs_);
  const bool had_leader = raft().leader().has_value();
  Output output = replica_.step(now, stepping_);
  stepping_.clear();
  if (raft().is_leader() && raft::room_of_log(raft().state()) != raft::LogRoom::kAmple) {
    requests_.note_log_too_long(now);
  }
  if (had_leader || raft().leader()) leader_known_at_ = now;
  const Instant ended = boottime_now();
  meters_.stepped(replica_, output, now, ended);
  leader_changes_.follow(raft(), output.events, now);
  if (replica_.sliced_work() > 0) requests_.costs().measured(replica_.sliced_work(), ended - now);
  peers_.follow_configuration(now);
  files_.follow_replica();
  carry_out(std::move(output), now);
}

void Node::follow_memory() {
  if (snapshots_.writing() && memory_.save_remedy() == SaveMemory::Remedy::kGiveUp) {
    snapshots_.abandon_save();
  }
  const MemoryRoom before = memory_.update();
  const MemoryRoom room = memory_.room();
  if (room == before) return;
  inputs_.emplace(inputs_.begin(), room);
  if (room == MemoryRoom::kShort || before == MemoryRoom::kShort) {
    log_.report(room, memory_.watch().resident_bytes(), memory_.watch().budget().limit_bytes());
  }
}

void Node::carry_out(Output output, Instant now) {
  if (output.persist) disk_.write(std::move(*output.persist));
  peers_.carry_out(output);
  for (raft::LogRead& read : output.log_reads) log_reader_.read(std::move(read));
  // Until a snapshot is saved, the log grows and the values that are overwritten stay in memory.
  snapshots_.hurry(memory_.room() != MemoryRoom::kAmple || raft().state().shortage.of_disk() ||
                   raft::log_is_nearly_scarce(raft().state()) || files_.are_missing());
  snapshots_.carry_out(output);
  if (output.compression_job) compression_.run(*std::move(output.compression_job));
  for (const raft::Event& event : output.events) follow(event);
  if (output.replies.empty()) return;
  handlers_.leader_for_answers(leader());
  for (Reply& reply : output.replies) requests_.answer(reply, now);
}

// Runs on the disk's thread.
Result<void> Node::commit(std::span<const raft::PersistBatch> batches) {
  std::uint64_t bytes = 0;
  for (const raft::PersistBatch& batch : batches) {
    for (const raft::Entry& entry : batch.entries) bytes += raft::entry_bytes(entry);
  }
  Result<void> committed;
  disk_watch_.write(bytes, [&] { committed = files_.commit(batches); });
  return committed;
}

void Node::follow(const raft::Event& event) {
  log_.report(event, raft(), standstills_);
  if (std::holds_alternative<raft::LogEndKnown>(event)) remove_damaged_files();
  if (const auto* damaged = std::get_if<raft::LogDamaged>(&event))
    handlers_.damage_found("entry " + std::to_string(damaged->index.value()) + " is unreadable");
}

void Node::mend(const io::DiskScrub::Finding& finding, bool first_of_pass) {
  take(finding.damage);
  if (finding.vanished) return;
  log_.report_damage(finding.text);
  if (first_of_pass) handlers_.damage_found(finding.text);
}

bool Node::mends() const {
  const raft::State& state = raft().state();
  const auto is_damaged = [&](const raft::SnapshotFile& file) {
    return state.snapshots.is_damaged(file.position.index);
  };
  return state.trust.contradicted() || state.mending.rewrite_due() ||
         state.mending.unreadable() > state.log.base().index ||
         std::ranges::any_of(state.snapshots.all(), is_damaged);
}

// Deleting gigabytes may take seconds.
void Node::remove_damaged_files() {
  auto removed = std::make_shared<Result<void>>();
  removals_.run(
      [this, removed] {
        if (files_.directory().is_at_its_path())
          *removed = io::remove_damaged_files(options_.directory);
      },
      [this, removed] {
        if (!*removed) log_.report(removed->error());
      });
}

// Starts the timer with the time that remains, since libuv uses CLOCK_MONOTONIC and the core
// CLOCK_BOOTTIME. If the timer fires early, the next step starts it again.
void Node::arm_timer(Instant now) {
  const auto deadline = earlier(replica_.deadline(), requests_.gatherer().deadline());
  deadline ? deadline_timer_.start_from_now(*deadline - now) : deadline_timer_.stop();
}

void Node::tick() {
  const Instant now = boottime_now();
  standstills_.tick(now, tick_timer_.due_in());
  // The removal of this server was logged when it happened.
  if (!removed()) log_.report_no_leader(no_leader(), raft());
  clock_.tick();
  for (raft::ServerId& peer : peers_.take_growing_messages(now))
    take(PeerMessageGrows{std::move(peer)});
  snapshots_.retry_postponed();
  if (!files_.are_missing()) shrinker_.tick(now);
}

void Node::close(std::function<void()> closed) {
  // Sends nothing: for the other servers, this process has ended before this step.
  const Input stopping = Stopping();
  Output last = replica_.step(boottime_now(), std::span(&stopping, 1));
  if (last.persist) disk_.write(std::move(*last.persist));
  closing_ = true;
  deadline_timer_.stop();
  tick_timer_.stop();
  // The last write may wait for files that have vanished.
  const auto close_disk = [this](const std::function<void()>& done) {
    snapshots_.close([this, done] { files_.close([this, done] { disk_.close(done); }); });
  };
  io::close_parts({close_disk, [this](auto done) { log_reader_.close(std::move(done)); },
                   [this](auto done) { scrub_.close(std::move(done)); },
                   [this](auto done) { compression_.close(std::move(done)); },
                   [this](auto done) { help_.close(std::move(done)); },
                   [this](auto done) { shrinker_.close(std::move(done)); },
                   [this](auto done) { removals_.stop(std::move(done)); },
                   [this](auto done) { disk_watch_.close(std::move(done)); }},
                  std::move(closed));
}

// --- The replica's state ------------------------------------------------------------------------

std::optional<LeaderInfo> Node::leader() const {
  const auto known = raft().leader();
  return known ? address_of(known->peer.id) : std::nullopt;
}

std::optional<LeaderInfo> Node::address_of(const raft::ServerId& id) const {
  const raft::Member* member = raft().configuration().find(id);
  if (member == nullptr) return std::nullopt;
  return LeaderInfo{.id = id.name(), .http_address = member->http_address};
}

// Entries that are not applied yet may have data.
bool Node::held_data() const {
  const kv::Store& store = replica_.store();
  return replica_.applied_index() < raft().log().last().index ||
         store.revision() > kv::Revision(1) || store.leases().size() > 0 ||
         store.sessions().size() > 0 || store.access().version() > 0;
}

std::optional<raft::NoLeader> Node::no_leader() const {
  const bool lasts = boottime_now() - leader_known_at_ >= options_.replica.leader_wait;
  if (raft().leader() || !lasts) return std::nullopt;
  return raft::explain_no_leader(raft());
}

}  // namespace anchor::server
