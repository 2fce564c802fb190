#include "sim/world/etcd_servers.h"

#include <functional>
#include <map>
#include <set>
#include <utility>

namespace anchor::sim {
namespace {

bool serves_etcd(const Node& node) {
  const Replica& replica = *node.replica;
  return replica.serves() && replica.rights_known() && !replica.raft().state().removed;
}

bool is_of_etcd(const RequestBody& body) {
  if (const auto* read = std::get_if<Read>(&body)) return read->consistency != Consistency::kLease;
  const auto* command = std::get_if<kv::Command>(&body);
  return command != nullptr ? !command->session : std::holds_alternative<kv::LeaseQuery>(body);
}

bool writes_native_lock(const EtcdMethod& method) {
  if (const auto* lock = std::get_if<EtcdLock>(&method)) return lock->name.starts_with("lock/");
  const auto* request = std::get_if<EtcdRequest>(&method);
  const auto* command = request != nullptr ? std::get_if<kv::Command>(&request->body) : nullptr;
  const auto has_such_key = [](const auto& body) {
    if constexpr (requires { body.key; }) return Locks::name_of(body.key).has_value();
    return false;
  };
  return command != nullptr && std::visit(has_such_key, command->body);
}

template <typename Done>
std::optional<kv::Revision> header_of(etcd::Backend& backend, const Done& done) {
  using Successes =
      std::variant<ReadDone, RangeRead, LeasesRead, LeaseQueryDone, kv::PutDone, kv::DeleteDone,
                   kv::RangeDeleted, kv::TransactionDone, kv::LeaseGranted, kv::LeaseRevoked,
                   kv::CompactionDone, kv::LoggedIn>;
  if constexpr (std::same_as<Done, WriteApplied>) {
    return std::visit([&](const auto& result) { return header_of(backend, result); }, done.result);
  } else if constexpr (std::is_constructible_v<Successes, Done>) {
    return backend.revision_for(done);
  }
  return std::nullopt;
}

}  // namespace

class EtcdServers::Layer {
 public:
  Layer(WorldState& state, RequestDesk& desk, Node& node)
      : state_(state), desk_(desk), node_(node) {
    tick_later();
  }

  bool has(std::uint64_t client) const {
    return calls_.contains(client) || streams_.contains(client);
  }
  bool has_watch_stream(std::uint64_t client) const {
    return streams_.contains(client) && streams_.at(client).watches;
  }

  void perform(const EtcdCall& call) {
    tell({call.client, EtcdEvent::Called{call.method, call.caller}});
    std::visit([&](const auto& method) { begin(call, method); }, call.method);
  }
  void answered(RequestId id, const Outcome& outcome) {
    if (auto request = requests_.extract(id))
      answers_.emplace_back(std::move(request.mapped()), outcome);
  }
  void stepped() {
    turn_is_due_ = true;
    state_.in_process(node_, 0us, [this] { turn(); });
  }

 private:
  // Like a connection, it asks for the next response only after a response or a wake-up.
  struct OpenStream {
    std::uint64_t number = 0;
    Duration every{};
    bool awake = false;
    std::unique_ptr<etcd::WatchSession> watches{};
    std::unique_ptr<etcd::Observer> observer{};
  };

  static etcd::Queues::CallId call_id(std::uint64_t client) {
    return {EtcdLimits::connection_of(client), client};
  }
  Instant now() const { return node_.clock.at(state_.now()); }
  void tell(const EtcdEvent& event) {
    state_.timeline.note(event.client << 8 | event.what.index());
    state_.tell(&Witness::etcd_event, node_, event);
  }

  RequestId submit(RequestBody&& body, const Caller& caller, etcd::Backend::Answered&& answered) {
    const RequestId id = desk_.next_id();
    // A follower reads before it submits a client's request for a lease.
    if (for_client_ && std::holds_alternative<Read>(body)) {
      answered = [this, next = std::move(answered)](Outcome&& outcome) mutable {
        for_client_ = true;
        next(std::move(outcome));
        for_client_ = false;
      };
    }
    if (!std::exchange(for_client_, false)) tell({.what = EtcdEvent::Submitting{id}});
    requests_.emplace(id, std::move(answered));
    desk_.submit(node_, {.body = std::move(body), .caller = caller, .timeout = 1s});
    return id;
  }

  // --- Calls ---

  void begin(const EtcdCall& call, EtcdRequest request, bool proclaims = false) {
    if (auto* read = std::get_if<Read>(&request.body)) {
      const auto at_revision = read->at_revision;
      *read = backend_.read_of(read->of, read->consistency == Consistency::kStale);
      read->at_revision = at_revision;
    }
    calls_.insert(call.client);
    for_client_ = true;
    backend_.call(
        std::move(request.body), call.caller,
        [this, client = call.client, proclaims](const Outcome& outcome) {
          calls_.erase(client);
          const auto header = [this](const auto& done) { return header_of(backend_, done); };
          tell({client, EtcdEvent::Answered{outcome, std::visit(header, outcome), proclaims}});
        });
  }

  void begin(const EtcdCall& call, const EtcdLead& lead) {
    begin(call,
          EtcdRequest{kv::Command(lead.value ? etcd::proclamation(lead.leader, *lead.value)
                                             : etcd::resignation(lead.leader))},
          lead.value.has_value());
  }

  void begin(const EtcdCall& call, const EtcdLock& lock) {
    etcd::Queues::Entry entry{lock.name, lock.lease, lock.value, call.caller, lock.needs_leader};
    if (lock.timeout) entry.deadline = now() + *lock.timeout;
    calls_.insert(call.client);
    queues_.enter(call_id(call.client), std::move(entry),
                  [this, client = call.client](etcd::Queues::Answer answer) {
                    ANCHOR_ASSERT(calls_.erase(client) == 1, "each call is answered once");
                    if (auto* acquired = std::get_if<etcd::Queues::Acquired>(&answer))
                      acquired->revision = backend_.revision_for(*acquired);
                    tell({client, std::move(answer)});
                  });
  }

  void begin(const EtcdCall& call, const EtcdObserve& observe) {
    OpenStream& stream = stream_of(call);
    stream.observer = std::make_unique<etcd::Observer>(
        backend_, pump_, etcd::Observer::Wanted{observe.name, call.caller, limits_.queues.keys},
        [this, client = call.client] { wake(client); });
  }

  void begin(const EtcdCall& call, const etcd::WatchCommand& command) {
    OpenStream& stream = stream_of(call);
    if (!stream.watches) {
      etcd::WatchSession::Handlers handlers{
          .wake = [this, client = call.client] { wake(client); },
          .served = [this, client = call.client] { tell({client, EtcdEvent::Served{}}); }};
      stream.watches =
          std::make_unique<etcd::WatchSession>(sessions_, call.caller, std::move(handlers));
    }
    stream.watches->take(command);
  }

  void begin(const EtcdCall& call, EtcdLeave /*leave*/) {
    streams_.contains(call.client) ? close(call.client) : queues_.abandon(call_id(call.client));
  }

  // --- Streams ---

  OpenStream& stream_of(const EtcdCall& call) {
    return streams_.try_emplace(call.client, OpenStream{++last_stream_, call.every}).first->second;
  }
  void close(std::uint64_t client) {
    streams_.erase(client);
    tell({client, EtcdEvent::Closed{}});
  }

  void wake(std::uint64_t client) {
    OpenStream& stream = streams_.at(client);
    if (std::exchange(stream.awake, true)) return;
    const Duration delay = node_.paused ? EtcdLimits::kTick : stream.every;
    state_.in_process(node_, delay, [this, client, number = stream.number] {
      const auto found = streams_.find(client);
      if (found == streams_.end() || found->second.number != number) return;
      found->second.awake = false;
      if (node_.paused || turn_is_due_ || send(client, found->second)) wake(client);
      search_later();
    });
  }

  // Returns whether more may follow.
  bool send(std::uint64_t client, OpenStream& stream) {
    if (stream.watches) {
      const auto response = stream.watches->next();
      if (response) tell({client, *response});
      return response.has_value();
    }
    const auto response = stream.observer->next();
    if (!response) return false;
    tell({client, *response});
    if (std::holds_alternative<kv::ItemRef>(*response)) return true;
    close(client);
    return false;
  }

  // --- Turns ---

  void turn() {
    turn_is_due_ = false;
    for (auto& [answered, outcome] : std::exchange(answers_, {})) answered(std::move(outcome));
    if (!serves_etcd(node_)) {
      while (!streams_.empty()) close(streams_.begin()->first);
      queues_.dismiss(false);
      backend_.forget_told_revision();
      tell({.what = EtcdEvent::Unavailable{}});
    }
    sessions_.turn(now());
    pump_.turn();
    queues_.turn();
    node_.has_etcd_watches = pump_.size() > 0;
    if (pump_.has_work()) return search_later();
    for (const auto& [client, stream] : streams_) {
      if (!stream.awake) tell({client, EtcdEvent::Drained{}});
    }
  }

  void search_later() {
    if (!pump_.has_work() || std::exchange(searches_, true)) return;
    state_.in_process(node_, 500us, [this] {
      searches_ = false;
      if (!node_.paused) turn();
    });
  }

  void tick_later() {
    state_.in_process(node_, EtcdLimits::kTick, [this] {
      tick_later();
      if (node_.paused) return;
      turn();
      if (!node_.replica->raft().leader()) queues_.dismiss(true);
      backend_.tick();
      queues_.tick(now());
      tell({.what = EtcdEvent::Ticked{pump_.has_work(), pump_.size()}});
    });
  }

  WorldState& state_;
  RequestDesk& desk_;
  Node& node_;
  const EtcdLimits limits_ = EtcdLimits::of_seed(state_.setup.seed);
  etcd::Backend backend_{*node_.replica, [this](RequestBody&& body, const Caller& caller,
                                                etcd::Backend::Answered&& answered) {
                           return submit(std::move(body), caller, std::move(answered));
                         }};
  WatchPump pump_{node_.replica->store(), limits_.pump};
  etcd::WatchSessions sessions_{backend_, pump_, limits_.watches};
  etcd::Queues queues_{backend_, pump_, limits_.queues};
  std::map<RequestId, etcd::Backend::Answered> requests_;
  std::vector<std::pair<etcd::Backend::Answered, Outcome>> answers_;  // of the last step
  std::set<std::uint64_t> calls_;
  std::map<std::uint64_t, OpenStream> streams_;
  std::uint64_t last_stream_ = 0;
  bool for_client_ = false;  // the next request is a client's own
  bool turn_is_due_ = false;
  bool searches_ = false;
};

EtcdServers::EtcdServers(WorldState& state, RequestDesk& desk) : state_(state), desk_(desk) {}
EtcdServers::~EtcdServers() = default;

const Node* EtcdServers::node_of(std::uint64_t client) const {
  for (std::size_t number = 0; number < layers_.size(); ++number) {
    if (layers_[number] && layers_[number]->has(client)) return &state_.nodes[number];
  }
  return nullptr;
}

std::string EtcdServers::obstacle_to(const EtcdCall& call) const {
  const Node& node = state_.nodes[call.server.number];
  if (state_.setup.damaged_states) return "etcd's calls cannot be checked in damaged states";
  if (!node.up() || node.paused || !serves_etcd(node))
    return node.id.name() + " serves no calls now";
  const auto* request = std::get_if<EtcdRequest>(&call.method);
  if (request != nullptr && !is_of_etcd(request->body)) return "etcd's API has no such request";
  const auto* lead = std::get_if<EtcdLead>(&call.method);
  if (lead != nullptr && lead->leader.created == kv::Revision()) return "a leader needs a revision";
  if (writes_native_lock(call.method)) return "the checks take this key for one of anchor's locks";
  const Node* busy_at = node_of(call.client);
  if (std::holds_alternative<EtcdLeave>(call.method))
    return busy_at == &node ? "" : "the client has no call at " + node.id.name();
  const bool continues = busy_at == &node && layer_of(node)->has_watch_stream(call.client) &&
                         std::holds_alternative<etcd::WatchCommand>(call.method);
  return busy_at == nullptr || continues ? ""
                                         : "the client has another call at " + busy_at->id.name();
}

void EtcdServers::perform(const EtcdCall& call) {
  if (layers_.empty()) state_.witnesses.push_back(this);
  layers_.resize(state_.nodes.size());
  std::unique_ptr<Layer>& layer = layers_[call.server.number];
  if (!layer) layer = std::make_unique<Layer>(state_, desk_, state_.nodes[call.server.number]);
  layer->perform(call);
}

EtcdServers::Layer* EtcdServers::layer_of(const Node& node) const {
  return node.is_copy ? nullptr : layers_[node.number].get();
}

void EtcdServers::stopped(const Node& node) {
  if (!node.is_copy) layers_[node.number].reset();
}

void EtcdServers::stepped(const Node& node, const std::vector<Input>& /*inputs*/,
                          const Output& /*output*/) {
  if (Layer* layer = layer_of(node)) layer->stepped();
}

void EtcdServers::answered(const Node& node, RequestId id, const Outcome* outcome) {
  if (Layer* layer = layer_of(node); layer != nullptr && outcome != nullptr)
    layer->answered(id, *outcome);
}

}  // namespace anchor::sim
