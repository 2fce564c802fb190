#include "io/peer/peer_transport.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/assert.h"
#include "core/codec/message_codec.h"
#include "core/codec/standing_codec.h"
#include "core/wire/flat_message.h"
#include "io/peer/peer_link.h"
#include "io/peer/peer_reception.h"
#include "io/peer/peer_wire.h"

namespace anchor::io {
namespace {

// Returns the reply to a message of the bootstrap protocol, which needs no handshake.
kj::Promise<Bytes> ask_to_found(GateConnection& connection, const Bytes& message) {
  auto request = connection.gate().foundRequest();
  request.setMessage(wire::as_data(message.view()));
  return request.send().then([](capnp::Response<proto::Gate::FoundResults>&& response) {
    return Bytes::copy_of(wire::as_view(response.getReply()));
  });
}

// Returns an error handler that yields `answer` if the other server's version lacks the method.
auto if_unimplemented(Bytes answer) {
  return [answer = std::move(answer)](kj::Exception&& reason) {
    if (reason.getType() != kj::Exception::Type::UNIMPLEMENTED)
      kj::throwFatalException(kj::mv(reason));
    return answer;
  };
}

// For the answer of a server that closes the connection of a damaged member. It has refused that
// member, or else it is too old.
Bytes as_refusal(const Bytes& answer) {
  const auto decoded = repair::decode_answer(answer);
  if (decoded && !decoded->refusal.empty()) return answer;
  return repair::encode_answer({.refusal = std::string("it ") + kIsTooOld});
}

// A server that is too old must not count as silent, since its cluster may work. It lacks the
// method, or does not report the end of etcd's log.
Result<Standing> read_standing(const Bytes& answer) {
  if (answer.empty()) return OtherStanding::kTooOld;
  auto standing = codec::decode_standing(answer);
  const auto* etcd = standing ? std::get_if<EtcdStanding>(&*standing) : nullptr;
  if (etcd != nullptr && !etcd->holdings.log_end) return OtherStanding::kTooOld;
  return standing;
}

kj::Promise<Bytes> ask_for_standing(GateConnection& connection, const Bytes& /*message*/) {
  return connection.gate().standingRequest().send().then(
      [](capnp::Response<proto::Gate::StandingResults>&& response) {
        return Bytes::copy_of(wire::as_view(response.getStanding()));
      },
      if_unimplemented({}));
}

kj::Promise<Bytes> ask_to_join(GateConnection& connection, const Bytes& message) {
  auto request = connection.gate().joinRequest();
  request.setRequest(wire::as_data(message.view()));
  return request.send().then([](capnp::Response<proto::Gate::JoinResults>&& response) {
    return Bytes::copy_of(wire::as_view(response.getReply()));
  });
}

}  // namespace

PeerTransport::PeerTransport(KjEventPort& port, const PeerTransportOptions& options,
                             PeerTransportHandler& handler)
    : Flushable(port), context_{port, options, handler, Random(options.seed)} {
  tasks_.emplace(static_cast<kj::TaskSet::ErrorHandler&>(*this));
  context_.welcomed = [this](const PeerHello& hello) {
    const auto link = links_.find(hello.peer.id);
    if (link != links_.end()) link->second->peer_has_connected(hello.boot);
  };
  context_.refused = [this](const std::string& address) {
    const auto link = std::ranges::find_if(
        links_, [&](const auto& each) { return each.second->address() == address; });
    if (link != links_.end() && !link->second->connected() && !context_.closing)
      context_.handler.on_connection_refused(link->first);
  };
}

PeerTransport::~PeerTransport() noexcept {
  ANCHOR_ASSERT(!tasks_ && context_.open_handles.none());
}

Result<void> PeerTransport::listen(const std::string& host, std::uint16_t port, bool never_tls) {
  return keep(TcpListener::listen(context_.port.loop(), context_.open_handles, host, port,
                                  listener_handlers(never_tls)),
              never_tls);
}

Result<void> PeerTransport::listen_at(const std::string& path, bool never_tls) {
  return keep(TcpListener::listen_at(context_.port.loop(), context_.open_handles, path,
                                     listener_handlers(never_tls)),
              never_tls);
}

TcpListener::Handlers PeerTransport::listener_handlers(bool never_tls) {
  return {.waiting = [this, never_tls](const TcpAccept& into) { accept(into, never_tls); },
          .failed = [this](const Error& error) { context_.handler.on_accept_failed(error); }};
}

Result<void> PeerTransport::keep(Result<std::unique_ptr<TcpListener>> listener, bool never_tls) {
  ANCHOR_ASSERT(!context_.closing);
  if (!listener) return std::unexpected(listener.error());
  listeners_.push_back(std::move(*listener));
  has_plain_listener_ |= never_tls;
  return {};
}

void PeerTransport::join_cluster(raft::ClusterId cluster_id, raft::ServerStart start,
                                 std::string address) {
  ANCHOR_ASSERT(!context_.membership);
  kept_.reset();
  context_.membership =
      PeerMembership{cluster_id, std::move(start), std::move(address), admits_only_certified()};
}

void PeerTransport::set_tls(TlsPolicy policy) {
  context_.tls = std::move(policy);
  const std::optional<TlsContext>& tls = context_.tls.for_dialling();
  if (!tls) return;
  for (const auto& [id, link] : links_) link->end_if_revoked(*tls);
  const auto receptions = context_.receptions;
  for (PeerReception* reception : receptions) {
    if (reception->certificate() != nullptr && tls->revokes(*reception->certificate()))
      reception->cut_off("TLS: the certificate is revoked");
  }
}

void PeerTransport::set_shut(bool is_shut) {
  context_.is_shut = is_shut;
  if (is_shut) end_connections([](const PeerHello& /*hello*/) { return true; });
}

bool PeerTransport::admits_only_certified() const {
  const TlsPolicy& tls = context_.tls;
  return !tls.allows_plain && !has_plain_listener_ && tls.context &&
         tls.context->requires_servers();
}

bool PeerTransport::requires_tls(const raft::Peer& member) const {
  if (member == context_.membership->self()) return admits_only_certified();
  return std::ranges::any_of(context_.receptions, [&](const PeerReception* reception) {
    const auto& sender = reception->sender();
    return sender && sender->peer == member && sender->requires_tls;
  });
}

std::set<std::string> PeerTransport::plain_peers() const {
  std::set<std::string> ids;
  for (const PeerReception* reception : context_.receptions) {
    if (reception->sender() && reception->plain()) ids.insert(reception->sender()->peer.id.name());
  }
  for (const auto& [id, link] : links_) {
    if (link->connected_without_tls()) ids.insert(id.name());
  }
  return ids;
}

std::vector<raft::ServerId> PeerTransport::unexpectedly_plain_peers() const {
  std::vector<raft::ServerId> ids;
  for (const auto& [id, link] : links_) {
    if (!context_.schemes || !link->connected_without_tls()) continue;
    if (uses_tls() || context_.schemes->requires_tls(link->address())) ids.push_back(id);
  }
  return ids;
}

std::vector<raft::ServerId> PeerTransport::peers_without_usages() const {
  std::vector<raft::ServerId> ids;
  for (const PeerReception* reception : context_.receptions) {
    const bool first = reception->sender() && !reception->for_heartbeats();
    const Certificate* certificate = first ? reception->certificate() : nullptr;
    if (certificate != nullptr && !certificate->has_usages && !certificate->server_id)
      ids.push_back(reception->sender()->peer.id);
  }
  std::ranges::sort(ids);
  return ids;
}

void PeerTransport::require_feature_level(std::uint64_t level) {
  level = std::max(level, kv::kOldestPeerLevel);
  if (std::exchange(context_.required_level, level) == level) return;
  end_connections([level](const PeerHello& hello) { return hello.feature_level < level; });
}

void PeerTransport::set_peers(const std::map<raft::ServerId, std::string>& addresses) {
  ANCHOR_ASSERT(context_.membership && !context_.closing);
  for (auto link = links_.begin(); link != links_.end();) {
    const auto wanted = addresses.find(link->first);
    if (wanted != addresses.end() && wanted->second == link->second->address()) {
      ++link;
      continue;
    }
    removed_links_.push_back(std::move(link->second));
    link = links_.erase(link);
    mark_dirty();
  }
  for (const auto& [id, address] : addresses) {
    if (id == context_.membership->self().id || links_.contains(id)) continue;
    links_.emplace(id, std::make_unique<PeerLink>(context_, id, address));
  }
}

void PeerTransport::send(const raft::Message& message) {
  ANCHOR_ASSERT(context_.membership && message.from == context_.membership->self() &&
                message.from_boot == context_.membership->start.boot);
  const auto link = links_.find(message.to.id);
  if (link == links_.end()) return;
  Bytes frame = codec::encode_message(context_.membership->cluster_id, message);
  ANCHOR_ASSERT(frame.size() <= context_.options.frame_bytes);
  link->second->send(std::move(frame), message.body);
}

bool PeerTransport::connected(const raft::ServerId& peer) const {
  const auto link = links_.find(peer);
  return link != links_.end() && link->second->connected();
}

const DurationHistogram* PeerTransport::round_trips(const raft::ServerId& peer) const {
  const auto link = links_.find(peer);
  return link == links_.end() ? nullptr : &link->second->round_trips();
}

std::optional<Instant> PeerTransport::unanswered_since(const raft::ServerId& peer) const {
  const auto link = links_.find(peer);
  return link == links_.end() ? std::nullopt : link->second->unanswered_since();
}

void PeerTransport::ask_for_report(const raft::ServerId& peer, const PeerQuestion& question) {
  if (connected(peer)) links_.at(peer)->ask_for_report(question);
}

bool PeerTransport::ask_for_record(const raft::ServerId& peer, const RecordQuestion& question) {
  if (!connected(peer)) return false;
  links_.at(peer)->ask_for_record(question);
  return true;
}

void PeerTransport::call_found(const std::string& address, Bytes message, Duration timeout,
                               std::function<void(Result<Bytes>)> answered) {
  call(address, std::move(message), timeout, std::move(answered), ask_to_found);
}

void PeerTransport::call_join(const std::string& address, Bytes message, Duration timeout,
                              std::function<void(Result<Bytes>)> answered) {
  call(address, std::move(message), timeout, std::move(answered), ask_to_join);
}

void PeerTransport::call_repair(const std::string& address, Bytes message, Duration timeout,
                                std::function<void(Result<Bytes>)> answered) {
  const auto ask = [this, address](GateConnection& connection, const Bytes& question) {
    connection.expect_large_answer();
    auto request = connection.gate().repairRequest();
    request.setQuestion(wire::as_data(question.view()));
    const auto take = [this, address, &connection](auto&& response) {
      Bytes answer = Bytes::copy_of(wire::as_view(response.getAnswer()));
      if (!response.getStaysOpen()) return as_refusal(answer);
      kept_ = KeptConnection{address, uv_now(context_.port.loop()), kj::addRef(connection)};
      return answer;
    };
    return request.send().then(kj::cp(take), if_unimplemented(as_refusal({})));
  };
  call(address, std::move(message), timeout, std::move(answered), ask);
}

kj::Own<GateConnection> PeerTransport::take_kept(const std::string& address) {
  constexpr std::uint64_t kMomentMs = 5000;
  auto kept = std::exchange(kept_, std::nullopt);
  const bool fits = kept && kept->address == address &&
                    uv_now(context_.port.loop()) - kept->answered_ms < kMomentMs &&
                    !kept->connection->stream().ended_by_peer();
  return fits ? kj::mv(kept->connection) : kj::Own<GateConnection>();
}

void PeerTransport::call_standing(const std::string& address, Duration timeout,
                                  std::function<void(Result<Standing>)> answered) {
  const auto decode = [answered = std::move(answered)](const Result<Bytes>& answer) {
    answered(answer.and_then(read_standing));
  };
  call(address, Bytes(), timeout, decode, ask_for_standing, /*while_shut=*/true);
}

template <typename Ask>
void PeerTransport::call(const std::string& address, Bytes message, Duration timeout,
                         std::function<void(Result<Bytes>)> answered, const Ask& ask,
                         bool while_shut) {
  ANCHOR_ASSERT(!context_.closing);
  // Exactly one of the two continuations is called, once.
  auto report = std::make_shared<std::function<void(Result<Bytes>)>>(
      [this, answered = std::move(answered)](Result<Bytes> result) {
        if (!context_.closing) answered(std::move(result));
      });
  auto tls_answered = std::make_shared<bool>();
  const auto ask_over = [ask = std::decay_t<Ask>(ask),
                         message = std::move(message)](kj::Own<GateConnection> connection) {
    auto reply = ask(*connection, message);
    return reply.attach(kj::mv(connection));
  };
  const auto dialled = [this, ask_over, tls_answered](kj::Own<KjStream>&& stream) {
    // Then TLS has worked, and the port is wrong.
    stream->on_http_answer([tls_answered] { *tls_answered = false; });
    return ask_over(kj::refcounted<GateConnection>(kj::mv(stream), context_.options));
  };
  auto answer = [&]() -> kj::Promise<Bytes> {
    if (context_.is_shut && !while_shut) return shut_port_failure();
    if (auto kept = take_kept(address); kept.get() != nullptr) return ask_over(kj::mv(kept));
    return dial_peer(context_, address, [tls_answered] { *tls_answered = true; })
        .then(kj::cp(dialled));
  }();
  tasks_->add(
      context_.port.timer()
          .timeoutAfter(to_kj(timeout), kj::mv(answer))
          .then([report](Bytes&& reply) { (*report)(std::move(reply)); },
                [this, report, address, tls_answered](kj::Exception&& reason) {
                  // The answer of another protocol is invalid in this one.
                  const bool foreign = reason.getType() == kj::Exception::Type::FAILED;
                  // In TLS 1.3 a server refuses a certificate after the handshake, and the
                  // reset of the connection may overtake its alert.
                  const bool by_tls =
                      *tls_answered && reason.getType() == kj::Exception::Type::DISCONNECTED;
                  (*report)(failure("no answer from " + address + ": " +
                                        describe(reason, context_, address) +
                                        (foreign ? "; is that a server's --port?" : ""),
                                    by_tls ? Error::Kind::kTlsFailed : Error::Kind::kOther));
                }));
}

const std::string* PeerTransport::address_said_by(const raft::Peer& peer) const {
  for (const PeerReception* reception : context_.receptions) {
    const auto& sender = reception->sender();
    if (sender && sender->peer == peer && !sender->address.empty()) return &sender->address;
  }
  return nullptr;
}

void PeerTransport::end_connections(const std::function<bool(const PeerHello&)>& unwelcome) {
  const auto receptions = context_.receptions;
  for (PeerReception* reception : receptions) {
    if (reception->sender() && unwelcome(*reception->sender())) reception->end();
  }
}

std::vector<raft::ServerId> PeerTransport::take_growing_messages() {
  std::vector<raft::ServerId> peers;
  for (PeerReception* reception : context_.receptions) {
    const auto& sender = reception->sender();
    if (sender && !reception->for_heartbeats() && reception->take_growth())
      peers.push_back(sender->peer.id);
  }
  return peers;
}

void PeerTransport::accept(const TcpAccept& into, bool never_tls) {
  UvSocketPointer socket = accept_socket(context_.port.loop(), into, context_.open_handles);
  if (!socket) return;
  if (context_.receptions.size() >= context_.options.connections && !make_room()) return;
  auto reception =
      kj::heap<PeerReception>(context_, kj::heap<KjStream>(context_.port, std::move(socket)),
                              never_tls ? TlsPolicy() : context_.tls);
  auto ended = reception->until_ended();
  tasks_->add(ended.attach(kj::mv(reception)));
}

// Closes the oldest connection without a handshake, so that such connections cannot keep the
// servers of the cluster out. Returns false if there is none.
bool PeerTransport::make_room() {
  for (PeerReception* reception : context_.receptions) {
    if (reception->sender()) continue;
    reception->cut_off("too many connections, and this one has not completed its handshake");
    return true;
  }
  return false;
}

void PeerTransport::close(std::function<void()> closed) {
  ANCHOR_ASSERT(!context_.closing);
  context_.closing = true;
  closed_ = std::move(closed);
  listeners_.clear();
  while (!context_.receptions.empty()) context_.receptions.back()->end();
  mark_dirty();
}

// Destroys removed links and, after close(), everything else. No promise runs here.
void PeerTransport::flush() {
  removed_links_.clear();
  if (!context_.closing) return;
  links_.clear();
  tasks_.reset();
  kept_.reset();
  context_.open_handles.when_none_left(std::move(closed_));
}

// A connection that failed has ended like any other, so there is nothing to do.
void PeerTransport::taskFailed(kj::Exception&&) {}

}  // namespace anchor::io
