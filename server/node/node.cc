#include "server/node/node.h"

#include <algorithm>
#include <map>
#include <utility>

#include "core/replica/deadlines.h"
#include "io/loop/uv_support.h"
#include "io/net/server_name.h"
#include "server/process/system.h"

namespace anchor::server {
namespace {

// Returns the answer to a server that asks to join.
std::variant<raft::AdminAnswer, NotNow> as_join_answer(const Outcome& outcome) {
  if (const auto* done = std::get_if<AdminDone>(&outcome)) return done->answer;
  const auto* refused = std::get_if<NotApplied>(&outcome);
  if (refused == nullptr) return NotNow{"the leader was lost before it answered"};
  return NotNow{refused->reason == Refusal::kNoLeader ? "the cluster has no leader"
                                                      : "the cluster is overloaded"};
}

// Minimum time for which a removed member is still sent messages.
constexpr Duration kRemovedMemberGrace = 1s;

// Checks what another server says about itself: all members would store and use its addresses.
Result<void> check_addresses(const raft::AdminRequest& request) {
  const auto check = [](const auto& asks) {
    auto sound = io::check_dialled_address(asks.address);
    return sound ? io::check_dialled_address(asks.http_address) : sound;
  };
  const auto* add = std::get_if<raft::AddServer>(&request);
  if (add == nullptr) return check(std::get<raft::MoveServer>(request));
  auto sound = io::check_server_id(add->id.name());
  return sound ? check(*add) : sound;
}

Replica::Options seeded(Replica::Options options) {
  options.seed = fresh_seed();
  return options;
}

}  // namespace

Node::Node(uv_loop_t* loop, const Options& options, io::OpenedLogStore opened,
           io::PeerTransport& transport, ClientPort& http, MemoryWatch& memory, Log& log,
           const Handlers& handlers)
    : options_(options),
      handlers_(handlers),
      transport_(transport),
      http_(http),
      memory_(memory),
      log_(log),
      leader_known_at_(boottime_now()),
      store_(std::move(opened.store)),
      replica_(seeded(options.replica), std::move(opened.recovered), std::move(opened.state)),
      meters_(replica_),
      watches_(replica_.store(), http),
      disk_(loop, {.commit = [this](auto batches) { return store_->commit(batches); },
                   .on_durable = [this](raft::WriteId id) { durable(id); },
                   .on_failure = handlers.disk_failed}),
      log_reader_(loop, *store_,
                  [this](EntriesRead read) { inputs_.emplace_back(std::move(read)); }),
      snapshots_(
          loop, opened.snapshots,
          io::fitting_reserve(options.directory, options.disk_reserve_bytes), replica_, http, log,
          {.input = [this](Input input) { inputs_.push_back(std::move(input)); },
           .send = [this](const raft::Message& message) { send(message); },
           .disk_room = [this]() -> const io::DiskRoomFound& { return disk_watch_->latest(); },
           .begun = [this] { save_memory_.begun(memory_.resident_bytes()); },
           .saved = [this] { meters_.snapshot_saved(boottime_now()); },
           .disk_failed = handlers.disk_failed,
           .memory_damaged = handlers.memory_damaged}),
      peers_(kRemovedMemberGrace + 2 * options.replica.raft.election_timeout) {
  ANCHOR_ASSERT(uv_timer_init(loop, &timer_) == 0);
  timer_.data = this;
  ANCHOR_ASSERT(uv_timer_init(loop, &scrub_timer_) == 0);
  scrub_timer_.data = this;
  uv_timer_start(
      &scrub_timer_,
      [](uv_timer_t* timer) {
        auto* node = static_cast<Node*>(timer->data);
        node->snapshots_.scrub();
      },
      ceil_ms(options.scrub_interval), ceil_ms(options.scrub_interval));
  ANCHOR_ASSERT(uv_timer_init(loop, &tick_timer_) == 0);
  tick_timer_.data = this;
  uv_timer_start(
      &tick_timer_,
      [](uv_timer_t* timer) {
        auto* node = static_cast<Node*>(timer->data);
        node->watches_.send_heartbeats();
        // The removal of this server was logged when it happened.
        if (!node->removed()) node->node_log_.report_no_leader(node->no_leader(), node->raft());
        node->snapshots_.retry_postponed();
      },
      ceil_ms(WatchStreams::kTick), ceil_ms(WatchStreams::kTick));
  disk_watch_.emplace(
      loop, options_.directory, options_.disk_reserve_bytes,
      io::DiskWatch::Handlers{.needed_bytes = [this] { return replica_.store().snapshot_bytes(); },
                              .writing = [this] { return snapshots_.writing(); },
                              .changed = [this](const io::DiskRoomFound& found) { take(found); }});
  const raft::State& state = raft().state();
  raft::ServerStart start = state.start;
  start.feature_level = kv::kFeatureLevel;
  transport_.join_cluster(state.cluster_id, start, options_.advertise);
  follow_configuration(boottime_now());
}

Node::~Node() {
  ANCHOR_ASSERT(open_parts_ == 0);
}

std::optional<LeaderInfo> Node::leader() const {
  const auto known = raft().leader();
  return known ? address_of(known->peer.id) : std::nullopt;
}

std::optional<LeaderInfo> Node::address_of(const raft::ServerId& id) const {
  const raft::Member* member = raft().configuration().find(id);
  if (member == nullptr) return std::nullopt;
  return LeaderInfo{.id = id.name(), .http_address = member->http_address};
}

// --- Inputs -------------------------------------------------------------------------------------

Instant Node::request_deadline() {
  if (!request_deadline_) request_deadline_ = boottime_now() + options_.request_timeout;
  return *request_deadline_;
}

void Node::take(raft::Message message) {
  const auto* append = std::get_if<raft::AppendEntries>(&message.body);
  if (append != nullptr && !append->entries.empty() &&
      save_remedy() == SaveMemory::Remedy::kDropEntries) {
    return;
  }
  inputs_.emplace_back(std::in_place_type<PeerMessage>, std::move(message));
}

void Node::take(ReplicaRequest&& request, io::HttpTicket ticket, const Caller& caller) {
  if (request.redirect_target && !raft().is_leader()) {
    const bool uses_tls = http_.peer_of(ticket.connection)->uses_tls;
    return http_.respond(ticket, render_redirect(request, leader(), uses_tls));
  }
  const RequestId id(++last_request_);
  Instant deadline = request_deadline();
  const auto* acquire = std::get_if<AcquireLock>(&request.body);
  if (acquire != nullptr) {
    deadline += acquire->wait;
    locking_.emplace(ticket, id);
  }
  if (request.answer.writes) ++pending_writes_;
  auto* command = std::get_if<kv::Command>(&request.body);
  waiting_.insert(id.value(), {.ticket = ticket,
                               .caller = caller,
                               .answer = std::move(request.answer),
                               .locks = acquire != nullptr,
                               .gathered = command != nullptr});
  if (command != nullptr) return gatherer_.add({id, deadline, std::move(*command), caller});
  inputs_.emplace_back(
      std::in_place_type<ClientRequest>, id, deadline,
      std::visit([](auto& body) { return RequestBody(std::move(body)); }, request.body), caller);
}

void Node::abandon(io::HttpTicket ticket) {
  const auto locking = locking_.find(ticket);
  if (locking != locking_.end()) inputs_.emplace_back(ClientGone{locking->second});
}

void Node::end_waits() {
  watches_.end();
  snapshots_.requests().end();
  waits_ended_ = true;
  for (const auto& [ticket, id] : locking_) inputs_.emplace_back(ClientGone{id});
}

// A watch without a start revision begins after the revision that a read finds now. A watch that
// seems forbidden reads first too, since the right may be new.
void Node::take(const WatchRequest& request, io::HttpTicket ticket, const Caller& caller) {
  if (request.from && !access().check(caller, kv::Right::kRead, request.keys.range())) {
    return watches_.open(request, *request.from, ticket, caller);
  }
  const RequestId id(++last_request_);
  const AnswerOptions answer{.error_style = request.error_style};
  waiting_.insert(id.value(),
                  Waiting{ticket, caller, answer, std::make_unique<WatchRequest>(request)});
  inputs_.emplace_back(std::in_place_type<ClientRequest>, id, request_deadline(),
                       RequestBody(Read{.of = request.keys.range()}), caller);
}

// Reads first: then this server has everything that was acknowledged before, on any server. Without
// a quorum the read fails, and the snapshot has what this server knows.
void Node::take(const SnapshotRequest& request, io::HttpTicket ticket, const Caller& caller) {
  submit(Read{.of = std::string()}, Caller::server(),
         [this, request, ticket, caller](const Outcome& /*read*/) {
           const auto denied = access().check(caller, request.right());
           if (!denied) return snapshots_.requests().take(request, ticket, caller);
           http_.respond(
               ticket, render_error(handlers_.denied(ticket, caller, *denied), ErrorStyle::kJson));
         });
}

void Node::submit(RequestBody body, const Caller& caller, AdminCallback answered) {
  const RequestId id(++last_request_);
  const bool writes = std::holds_alternative<kv::Command>(body);
  submitted_.insert(id.value(), {std::move(answered), writes});
  if (writes) {
    ++pending_writes_;
    return gatherer_.add({id, request_deadline(), std::move(body), caller});
  }
  inputs_.emplace_back(std::in_place_type<ClientRequest>, id, request_deadline(), std::move(body),
                       caller);
}

void Node::catch_up(std::function<void(bool)> done) {
  submit(Read{.of = std::string()}, Caller::server(),
         [done = std::move(done)](const Outcome& read) {
           done(std::holds_alternative<ReadDone>(read));
         });
}

void Node::take(JoinRequest request, std::function<void(JoinReply)> answered) {
  const raft::State& state = raft().state();
  const auto not_now = [&](const std::string& reason) {
    answered({state.cluster_id, NotNow{state.self.id.name() + " " + reason}});
  };
  // The id and the incarnation of another cluster's member mean nothing here.
  const bool any = request.cluster_id == raft::ClusterId() &&
                   std::holds_alternative<raft::AddServer>(request.request);
  if (!any && request.cluster_id != state.cluster_id) return not_now("belongs to another cluster");
  if (const auto sound = check_addresses(request.request); !sound) {
    return not_now("does not accept this address: " + sound.error().message);
  }
  if (removed()) return not_now("was removed from its cluster");
  submit(std::move(request.request), Caller::server(),
         [this, cluster_id = state.cluster_id,
          answered = std::move(answered)](const Outcome& outcome) {
           answered({cluster_id, as_join_answer(outcome), access().enabled() || !rights_known()});
         });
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

std::optional<io::PeerRefusal> Node::refuse(const io::PeerHello& hello) const {
  const std::string& id = hello.peer.id.name();
  if (was_removed(hello)) {
    const raft::Index index = *raft().state().removal_index(hello.peer);
    return io::PeerRefusal{id + " was removed from the cluster", index};
  }
  const raft::Member* known = raft().configuration().find(hello.peer.id);
  if (known != nullptr && hello.peer.incarnation < known->incarnation) {
    return io::PeerRefusal{id + " has since joined the cluster again, as a new member"};
  }
  if (auto refusal = raft().refuses(hello.start())) {
    return io::PeerRefusal{std::move(refusal->reason), std::nullopt, refusal->kind};
  }
  // This server may have to connect to the address. Older versions do not send it.
  if (!hello.address.empty() && !io::check_dialled_address(hello.address)) {
    return io::PeerRefusal{id + " advertises an address to which other servers cannot connect"};
  }
  return std::nullopt;
}

bool Node::take_cluster_replaced() {
  if (!raft().yields_to_successor()) return false;
  // Goes first, so that a waiting message from a leader cannot change the decision.
  inputs_.emplace(inputs_.begin(), ClusterReplaced{});
  return true;
}

void Node::take_found(const raft::ServerId& member, const std::string& address) {
  if (transport_.connected(member)) return;
  if (peers_.found(raft(), member, address)) transport_.set_peers(peers_.addresses());
}

// Returns whether the sender was removed. A removed leader is still heard, since it hands over.
bool Node::was_removed(const io::PeerHello& hello) const {
  const auto known = raft().leader();
  return !(known && known->peer == hello.peer) && raft().state().removal_index(hello.peer);
}

// --- Steps --------------------------------------------------------------------------------------

void Node::turn() {
  if (closing_ || (!has_inputs() && !due_)) return;
  // Read the clock after the last input has arrived.
  const Instant now = boottime_now();
  gatherer_.release(now, inputs_);
  if (due_ || !inputs_.empty()) step(now);
  arm_timer(now);
}

void Node::step(Instant now) {
  due_ = false;
  request_deadline_.reset();
  follow_memory();
  stepping_.swap(inputs_);
  const bool had_leader = raft().leader().has_value();
  Output output = replica_.step(now, stepping_);
  stepping_.clear();
  if (raft().is_leader() && raft::room_of_log(raft().state()) != raft::LogRoom::kAmple) {
    write_trouble_.note(WriteTrouble::kLogTooLong, now);
  }
  if (had_leader || raft().leader()) leader_known_at_ = now;
  meters_.stepped(replica_, output, now, boottime_now());
  // Update the peers first, since the output may have messages for a new member.
  follow_configuration(now);
  carry_out(std::move(output));
  snapshots_.requests().turn();
  // A state that may be wrong is not shown to clients.
  if (replica_.serves()) {
    watches_.send_changes(now);
  } else {
    watches_.end();
  }
}

void Node::follow_memory() {
  const auto& receiving = raft().state().receiving;
  memory_.expect(std::max(store().snapshot_bytes(), receiving ? receiving->size_bytes : 0),
                 settings().quota_bytes, store().tree().size());
  if (save_remedy() == SaveMemory::Remedy::kGiveUp) snapshots_.abandon_save();
  const MemoryRoom room = memory_.room();
  const MemoryRoom before = std::exchange(memory_room_, room);
  if (room == before) return;
  inputs_.emplace(inputs_.begin(), room);
  if (room == MemoryRoom::kShort || before == MemoryRoom::kShort) {
    node_log_.report(room, memory_.resident_bytes(), memory_.budget().limit_bytes());
  }
}

SaveMemory::Remedy Node::save_remedy() const {
  if (memory_room_ != MemoryRoom::kShort || !snapshots_.writing()) return SaveMemory::Remedy::kNone;
  return save_memory_.remedy(memory_.budget(), {.resident_bytes = memory_.resident_bytes(),
                                                .memory_room = memory_room_,
                                                .log_room = raft::room_of_log(raft().state()),
                                                .leads = raft().is_leader()});
}

// Shortages of disk and memory are reported as such.
void Node::note_write(const Outcome& outcome) {
  const Instant now = raft().state().now;
  const auto* refused = std::get_if<NotApplied>(&outcome);
  if (refused != nullptr && refused->reason == Refusal::kOverloaded) {
    write_trouble_.note(WriteTrouble::kOverloaded, now);
  }
  const auto* applied = std::get_if<WriteApplied>(&outcome);
  if (applied != nullptr && std::holds_alternative<kv::OverQuota>(applied->result)) {
    write_trouble_.note(WriteTrouble::kOverQuota, now);
  }
}

void Node::send(const raft::Message& message) {
  const std::string* said = transport_.address_said_by(message.to);
  if (peers_.reach(raft(), message.to, said, raft().state().now)) {
    transport_.set_peers(peers_.addresses());
  }
  transport_.send(message);
}

void Node::carry_out(Output output) {
  if (output.persist) {
    std::uint64_t bytes = 0;
    for (const raft::Entry& entry : output.persist->entries) bytes += raft::entry_bytes(entry);
    disk_watch_->writing(bytes);
    disk_.write(std::move(*output.persist));
  }
  for (const raft::Message& message : output.messages) send(message);
  if (!output.messages_after_persist.empty()) {
    const auto ready = deferred_.hold(std::move(output.messages_after_persist));
    for (const raft::Message& message : ready) send(message);
  }
  for (raft::LogRead& read : output.log_reads) log_reader_.read(std::move(read));
  // Until a snapshot is saved, the log grows and the values that are overwritten stay in memory.
  snapshots_.hurry(memory_room_ != MemoryRoom::kAmple || raft().state().short_of_disk ||
                   raft::log_is_nearly_scarce(raft().state()));
  snapshots_.carry_out(output);
  for (const raft::Event& event : output.events) node_log_.report(event, raft());
  if (output.replies.empty()) return;
  http_.set_leader(leader());
  for (Reply& reply : output.replies) answer(reply);
}

void Node::answer(Reply& reply) {
  if (Waiting* waiting = waiting_.find(reply.id.value())) {
    // An answer takes no new request, so waiting_ does not change during this call.
    answer(*waiting, std::move(reply.outcome));
    waiting_.erase(reply.id.value());
    return;
  }
  Submitted* found = submitted_.find(reply.id.value());
  ANCHOR_ASSERT(found != nullptr, "each request is answered once");
  // The callback may submit another request.
  const Submitted submitted = std::move(*found);
  submitted_.erase(reply.id.value());
  if (submitted.writes) {
    --pending_writes_;
    note_write(reply.outcome);
    gatherer_.answered();
    const auto& outcome = reply.outcome;
    failed_writes_ += std::holds_alternative<NotApplied>(outcome) ||
                      std::holds_alternative<OutcomeUnknown>(outcome);
  }
  submitted.answered(reply.outcome);
}

void Node::answer(Waiting& waiting, Outcome&& outcome) {
  if (waiting.writes()) {
    --pending_writes_;
    note_write(outcome);
  }
  if (waiting.gathered) gatherer_.answered();
  if (waiting.locks) locking_.erase(waiting.ticket);
  if (const kv::Denied* denied = denial_in(outcome)) {
    const ApiError error = handlers_.denied(waiting.ticket, waiting.caller, *denied);
    return http_.respond(waiting.ticket, render_error(error, waiting.answer.error_style));
  }
  const auto* lock = std::get_if<LockAnswer>(&outcome);
  const bool held = lock != nullptr && std::holds_alternative<LockBusy>(*lock);
  if (waits_ended_ && (held || waiting.watch)) {
    // The client should wait for the lock, or watch, on another server.
    return http_.respond(waiting.ticket, render_error(shutting_down(), waiting.answer.error_style));
  }
  const auto* read = std::get_if<RangeRead>(&outcome);
  if (waiting.watch && read != nullptr) {
    return watches_.open(*waiting.watch, waiting.watch->from.value_or(read->revision.next()),
                         waiting.ticket, waiting.caller);
  }
  http_.answer(waiting.ticket, std::move(outcome), std::move(waiting.answer));
}

void Node::end_lease(kv::LeaseId lease) {
  submit(kv::Command(kv::RevokeLease{lease}), Caller::server(), [](const Outcome&) {});
}

void Node::follow_configuration(Instant now) {
  transport_.require_feature_level(replica_.feature_level());
  const bool changed = peers_.follow(raft(), now);
  if (changed) transport_.set_peers(peers_.addresses());
  // A removed member still gets answers for a while, from which it may learn of its removal. Then
  // its connections are closed. When it reconnects, the refusal says that it was removed.
  const raft::Index committed = raft().log().configuration_at(raft().commit_index()).index;
  auto known = raft().leader();
  if (!changed && committed == ended_up_to_ && known == ended_under_) return;
  ended_up_to_ = committed;
  ended_under_ = std::move(known);
  transport_.end_connections([this](const io::PeerHello& hello) {
    return was_removed(hello) && !peers_.addresses().contains(hello.peer.id);
  });
}

void Node::durable(raft::WriteId id) {
  for (const raft::Message& message : deferred_.durable(id)) send(message);
  inputs_.emplace_back(std::in_place_type<Persisted>, id);
}

void Node::take(const io::DiskRoomFound& found) {
  inputs_.emplace_back(DiskRoom{found.short_of_disk});
  node_log_.report(found, options_.directory);
}

// Starts the timer with the time that remains, since libuv uses CLOCK_MONOTONIC and the core
// CLOCK_BOOTTIME. If the timer fires early, the next step starts it again.
void Node::arm_timer(Instant now) {
  const auto deadline =
      earlier(replica_.deadline(), earlier(gatherer_.deadline(), watches_.deadline()));
  if (!deadline) {
    uv_timer_stop(&timer_);
    return;
  }
  uv_update_time(timer_.loop);
  uv_timer_start(
      &timer_, [](uv_timer_t* timer) { static_cast<Node*>(timer->data)->due_ = true; },
      ceil_ms(*deadline - now), 0);
}

void Node::close(std::function<void()> closed) {
  // Sends nothing: for the other servers, this process has ended before this step.
  const Input stopping = Stopping();
  Output last = replica_.step(boottime_now(), std::span(&stopping, 1));
  if (last.persist) disk_.write(std::move(*last.persist));
  closing_ = true;
  closed_ = std::move(closed);
  const auto count = [this] { part_closed(); };
  disk_.close(count);
  log_reader_.close(count);
  disk_watch_->close(count);
  snapshots_.close(count);
  for (uv_timer_t* timer : {&timer_, &scrub_timer_, &tick_timer_}) {
    uv_close(io::as_uv_handle(*timer),
             [](uv_handle_t* handle) { static_cast<Node*>(handle->data)->part_closed(); });
  }
}

void Node::part_closed() {
  if (--open_parts_ > 0) return;
  // The callback may destroy the node.
  const auto call = std::move(closed_);
  call();
}

}  // namespace anchor::server
