#include "sim/actors/etcd_clients.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "sim/world/unnamed_members.h"

namespace anchor::sim {
namespace {

// The clients have their numbers in this order.
constexpr std::uint64_t kStreamClients = 4;
constexpr std::uint64_t kObservingClients = 3;
constexpr std::uint64_t kLockingClients = 10;

}  // namespace

// Calls come in bursts, which race, and with pauses, in which the servers must come to rest.
void EtcdClients::start() {
  if (mix_.etcd_calls_every == Duration()) return;
  const Duration most = one_in(60) ? 700ms : one_in(2) ? 1ms : 4 * mix_.etcd_calls_every;
  driver_.after(choices_.between(0us, most, Stream::kEtcdClients), [this] {
    if (stopped_) return;
    act();
    start();
  });
}

void EtcdClients::act() {
  const std::uint64_t kind = draw(100);
  if (kind < 18) return lock();
  if (kind < 36) return use_queue();
  if (kind < 60) return use_stream();
  if (kind < 88) return use_store();
  if (kind < 91)
    return call(kStreamClients + draw(kObservingClients + kLockingClients), EtcdLeave{});
  if (kind < 93) return enter_as_library();
  if (kind < 94) return add_unnamed_member();
  const std::uint64_t client = kStreamClients + draw(kObservingClients);
  call(client, EtcdObserve{any_name()});
}

void EtcdClients::call(std::uint64_t client, EtcdMethod method, bool as_root) {
  constexpr std::array kReadTimes{100us, 100us, 3000us, 80'000us};
  if (one_in(2)) last_node_ = draw(driver_.size());
  if (const Node* node = driver_.world().etcd().node_of(client)) last_node_ = node->number;
  EtcdCall call{
      {last_node_}, client, std::move(method), as_root ? users_.root() : users_.caller_for(0)};
  if (client < kStreamClients + kObservingClients)
    call.every = kReadTimes.at(draw(kReadTimes.size()));
  driver_.perform(call);
}

void EtcdClients::request(RequestBody body, bool as_root) {
  call(++last_number_, EtcdRequest{std::move(body)}, as_root);
}

// --- Queues -------------------------------------------------------------------------------------

// One name is a prefix of the other. The workload's users may use both, and its clients do not.
std::string EtcdClients::any_name() {
  return one_in(3) ? "j1" : "j";
}

kv::LeaseId EtcdClients::any_lease() {
  const auto& leases = driver_.model().leases();
  if (leases.empty()) return kv::LeaseId(1);
  return std::next(leases.begin(), static_cast<std::ptrdiff_t>(draw(leases.size())))->first;
}

// Also grants the lease for the next time. An id that the client chooses survives shrinking.
kv::LeaseId EtcdClients::unused_lease() {
  const Model& model = driver_.model();
  request(kv::Command(kv::GrantLease{one_in(3) ? 2s : 30s, kv::LeaseId(1000 + last_number_)}));
  for (const auto& [id, lease] : model.leases()) {
    if (lease.of_key || lease.serial <= used_serial_) continue;
    used_serial_ = lease.serial;
    return id;
  }
  return any_lease();
}

void EtcdClients::lock() {
  if (!one_in(3)) last_lock_ = {any_name(), one_in(12) ? kv::LeaseId() : unused_lease()};
  EtcdLock lock = last_lock_;
  if (one_in(2)) lock.value = new_value();
  lock.needs_leader = one_in(4);
  if (one_in(3)) lock.timeout = 1ms * static_cast<int>(1 + draw(1000));
  const std::uint64_t client = kStreamClients + kObservingClients + draw(kLockingClients);
  call(client, lock);
  if (one_in(16)) return lose_answer_and_retry(lock);
  if (!one_in(5)) return;
  const Duration patience = choices_.between(0us, one_in(2) ? 2ms : 100ms, Stream::kEtcdClients);
  driver_.after(patience, [this, client] { call(client, EtcdLeave{}); });
}

// The first server later deletes the key that it may have put, which the retry may hold by then.
void EtcdClients::lose_answer_and_retry(const EtcdLock& lock) {
  keep_from_server(MessageKind::kForwardReply, 20ms);
  driver_.after(20ms, [this, lock] { call(++last_number_, lock); });
}

void EtcdClients::keep_from_server(MessageKind kind, Duration lasts) {
  driver_.perform(Intercept{.kind = kind, .to = Servers::of(last_node_), .lasts = lasts});
}

// etcd's client libraries write the keys themselves. These two are of the same age.
void EtcdClients::enter_as_library() {
  last_lock_ = {any_name(), unused_lease()};
  kv::Transaction both;
  const std::string key = kv::key_in_queue(last_lock_.name, kv::etcd_id_of(last_lock_.lease));
  for (const std::string& each : {key, one_in(2) ? key + "x" : last_lock_.name + "/-"})
    both.success.emplace_back(kv::PutOperation{each, new_value(), false, last_lock_.lease});
  request(kv::Command(both));
}

void EtcdClients::use_queue() {
  const std::string name = any_name();
  const auto queue =
      driver_.model().range(kv::KeyRange::of_prefix(name + "/"), driver_.checker().commit_index());
  if (queue.empty()) return;
  const auto age = [](const auto& each) { return each.second.create_revision; };
  const auto& [key, state] =
      one_in(5) ? queue[draw(queue.size())] : *std::ranges::min_element(queue, {}, age);
  const std::uint64_t kind = draw(10);
  if (kind < 3) return request(kv::Command(kv::Delete{key, kv::Always{}}));
  if (kind == 3) return request(kv::Command(kv::RevokeLease{state.lease}));
  if (kind == 4) last_lock_ = {name, state.lease};
  EtcdLead lead{{key, state.create_revision, one_in(2) ? state.lease : kv::LeaseId()}};
  if (one_in(8)) lead.leader.created = any_revision();
  if (kind >= 8) return call(++last_number_, lead);
  do {
    lead.value = new_value();
    call(++last_number_, lead);
  } while (one_in(3));
}

// --- Watches and keys ---------------------------------------------------------------------------

kv::Revision EtcdClients::any_revision() {
  const raft::Index committed = driver_.checker().commit_index();
  const Model& model = driver_.model();
  const std::uint64_t near =
      (one_in(5) ? model.compacted(committed) : model.revision(committed)).value() + 4;
  return kv::Revision(near - std::min(near - 1, draw(one_in(2) ? 6 : 40)));
}

kv::KeyRange EtcdClients::any_range() {
  const std::uint64_t kind = draw(6);
  if (kind < 2) return kv::KeyRange::of_prefix(kind == 0 ? "k" : "j");
  const std::string key = key_name(draw(mix_.keys + 1));
  if (kind < 4) return kv::KeyRange::of_key(key);
  if (one_in(4)) return {kind == 4 ? key : "", std::nullopt};
  return {kind == 4 ? key : "j1", std::max(key, key_name(draw(mix_.keys))) + "5"};
}

etcd::CreateWatch EtcdClients::any_watch() {
  etcd::CreateWatch create{.range = any_range(),
                           .name = one_in(2) ? 0 : static_cast<std::int64_t>(draw(6)),
                           .from = one_in(2) ? kv::Revision() : any_revision(),
                           .hides_puts = one_in(6),
                           .hides_deletes = one_in(6),
                           .previous = one_in(2),
                           .fragments = one_in(2),
                           .notifies_progress = one_in(2)};
  if (one_in(30)) create.range.end = create.range.start;
  if (one_in(200)) create.range = kv::KeyRange::of_key(std::string(kv::kKeyBytes + draw(2), 'k'));
  if (one_in(200)) create.range.end = std::string(kv::kKeyBytes + 1 + draw(2), 'k');
  return create;
}

void EtcdClients::use_stream() {
  const std::uint64_t client = draw(kStreamClients);
  const std::uint64_t kind = draw(20);
  if (kind < 7) return call(client, any_watch());
  if (kind < 11) return call(client, etcd::CancelWatch{static_cast<std::int64_t>(draw(6))});
  kind < 19 ? call(client, etcd::RequestProgress{}) : call(client, EtcdLeave{});
}

void EtcdClients::use_store() {
  const std::uint64_t kind = draw(30);
  if (kind < 8) {
    Read read{any_range(), kind < 6 ? Consistency::kStale : Consistency::kLinearizable};
    if (one_in(4)) {
      read.of = std::make_shared<const kv::Transaction>(
          kv::Transaction{{}, {kv::ViewOperation{any_range()}}, {}});
    } else if (one_in(4)) {
      read.at_revision = any_revision();
    }
    return request(read);
  }
  if (kind < 12) return request(kv::LeaseQuery{any_lease(), one_in(3)});
  if (kind < 14) return request(kv::Command(kv::Compact{any_revision()}), true);
  if (kind < 16) return request(kv::Command(kv::DeleteRange{kv::KeyRange::of_prefix("k")}));
  if (kind < 17)
    return request(kv::Command(kv::LogIn{std::string(kv::kTokenHashBytes, '\0'), 1, 2}));
  // The workload's small limits would refuse most calls.
  if (kind < 18)
    return request(
        kv::Command(kv::ChangeSettings{{{"lease_count", 1000}, {"quota_bytes", 1 << 30}}}), true);
  kv::Transaction puts;
  const std::uint64_t first = draw(mix_.keys);
  for (std::uint64_t left = kind < 24 ? 1 : 2 + draw(12); left > 0; --left)
    puts.success.emplace_back(kv::PutOperation{key_name(first + left - 1), new_value()});
  request(kv::Command(puts));
  // The server then knows of revisions that it has not applied.
  if (one_in(16))
    keep_from_server(MessageKind::kAppend, choices_.scaled(10ms, 300ms, Stream::kEtcdClients));
}

// The operator later starts the server at that address, or removes the member.
void EtcdClients::add_unnamed_member() {
  if (mix_.spares == 0) return;
  const raft::ServerId id = unnamed_id_of(draw(driver_.size()));
  driver_.perform(Request{.server = {last_node_},
                          .body = raft::AdminRequest(addition_of_unnamed(id, one_in(3))),
                          .caller = users_.root()});
}

}  // namespace anchor::sim
