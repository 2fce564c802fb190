#include "io/peer/peer_reception.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <variant>

#include "core/base/assert.h"
#include "core/base/text.h"
#include "core/codec/format_versions.h"
#include "core/codec/founding_codec.h"
#include "core/codec/joining_codec.h"
#include "core/codec/message_codec.h"
#include "core/codec/standing_codec.h"
#include "core/kv/types/capabilities.h"
#include "core/wire/flat_message.h"
#include "io/peer/peer_wire.h"

namespace anchor::io {
PeerReception& PeerReception::Owner::get() {
  if (reception == nullptr || reception->ended_) {
    throw kj::Exception(kj::Exception::Type::DISCONNECTED, __FILE__, __LINE__,
                        kj::str("the connection has ended"));
  }
  return *reception;
}

// Capabilities have no virtual destructor: kj::Own destroys them by their own type.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wnon-virtual-dtor"

// A server whose waiting calls end when the caller cancels them or its connection breaks. The
// schema cannot say this, because Cap'n Proto 0.9 lacks the annotation.
template <typename Interface>
class CancellableServer : public Interface::Server {
 public:
  capnp::Capability::Server::DispatchCallResult dispatchCall(
      std::uint64_t interface, std::uint16_t method,
      capnp::CallContext<capnp::AnyPointer, capnp::AnyPointer> context) override {
    auto result = Interface::Server::dispatchCall(interface, method, context);
#if CAPNP_VERSION_MAJOR >= 1
    result.allowCancellation = true;
#else
    context.allowCancellation();
#endif
    return result;
  }
};

// Takes the messages of a server whose handshake was accepted.
class PeerReception::Peer final : public CancellableServer<proto::Peer> {
 public:
  explicit Peer(kj::Own<Owner> owner) : owner_(kj::mv(owner)) {}

  kj::Promise<void> deliver(DeliverContext context) override {
    PeerReception& reception = owner_->get();
    try {
      const auto call = context.getParams();
      reception.take_in(call.getFrames());
      if (call.getMayWait()) return await_replies(reception, context);
    } catch (const kj::Exception& exception) {
      reception.cut_off("a malformed call: " + wire::describe_exception(exception));
    }
    return kj::READY_NOW;
  }

  kj::Promise<void> report(ReportContext context) override {
    const PeerContext& shared = owner_->get().context_;
    if (shared.reporter == nullptr || shared.closing) return kj::READY_NOW;
    const auto asked = context.getParams();
    const PeerReport own =
        shared.reporter->own_report({asked.getFromEvent(), asked.getPasswordsDigest()});
    auto results = context.getResults();
    results.setStatus(own.status);
    results.setMembers(own.members);
    results.setReadiness(own.readiness);
    results.setClients(own.clients);
    results.setBackups(own.backups);
    results.setEvents(own.events);
    results.setPasswords(wire::as_data(own.passwords));
    return kj::READY_NOW;
  }

  kj::Promise<void> record(RecordContext context) override {
    const PeerContext& shared = owner_->get().context_;
    if (shared.records == nullptr || shared.closing) return kj::READY_NOW;
    const auto asked = context.getParams();
    const RecordPart part =
        shared.records->own_part({asked.getFromMs(), asked.getUntilMs(), asked.getOffset()});
    auto results = context.getResults();
    results.setState(std::to_underlying(part.state));
    results.setBytes(wire::as_data(part.bytes));
    return kj::READY_NOW;
  }

 private:
  kj::Promise<void> await_replies(PeerReception& reception, DeliverContext context) {
    context.releaseParams();
    auto pair = kj::newPromiseAndFulfiller<void>();
    // While all replies go with other calls, these would use up the room for waiting calls.
    constexpr std::size_t kMostWaiting = 16;
    if (reception.waiting_calls_.size() == kMostWaiting) {
      for (auto& call : std::exchange(reception.waiting_calls_, {})) call->fulfill();
    }
    reception.waiting_calls_.push_back(kj::mv(pair.fulfiller));
    return pair.promise.then(
        [context, owner = kj::addRef(*owner_), began_ns = uv_hrtime()]() mutable {
          const std::vector<Bytes> replies = std::exchange(owner->get().replies_, {});
          auto results = context.getResults(size_with(replies));
          write_frames(results.initReplies(static_cast<unsigned>(replies.size())), replies);
          results.setWaitedUs((uv_hrtime() - began_ns) / 1000);
        });
  }

  kj::Own<Owner> owner_;
};

// Serves every connection before its handshake.
class PeerReception::Gate final : public CancellableServer<proto::Gate> {
 public:
  explicit Gate(kj::Own<Owner> owner) : owner_(kj::mv(owner)) {}

  kj::Promise<void> handshake(HandshakeContext context) override {
    PeerReception& reception = open_reception();
    const auto call = context.getParams();
    const PeerHello hello = read_hello(call.getHello());
    const raft::ServerId receiver{std::string(wire::as_text(call.getReceiver()))};
    const auto refusal = call.getForHeartbeats() ? reception.welcome_for_heartbeats(hello)
                                                 : reception.welcome(hello, receiver);
    auto answer = context.getResults();
    if (refusal) {
      answer.setRefusal(refusal->reason.c_str());
      answer.setReplaced(refusal->replaced);
      if (!refusal->removed_at && !refusal->start) return kj::READY_NOW;
      if (refusal->removed_at) answer.setRemovedAt(refusal->removed_at->value());
      answer.setLacksOnlyEntries(refusal->lacks_only_entries);
      if (refusal->start) answer.setStart(as_proto(*refusal->start));
      write_hello(*reception.context_.membership, answer.initWelcome());
      return kj::READY_NOW;
    }
    write_hello(*reception.context_.membership, answer.initWelcome());
    answer.setPeer(kj::heap<Peer>(kj::addRef(*owner_)));
    return kj::READY_NOW;
  }

  kj::Promise<void> found(FoundContext context) override {
    PeerReception& reception = open_reception();
    const Bytes message = Bytes::copy_of(wire::as_view(context.getParams().getMessage()));
    const std::string refusal = reception.check_founder(message);
    const Bytes reply = refusal.empty() ? reception.context_.handler.on_founding_message(message)
                                        : codec::encode_founding_reply(FoundingRefused{refusal});
    context.getResults().setReply(wire::as_data(reply.view()));
    return kj::READY_NOW;
  }

  kj::Promise<void> standing(StandingContext context) override {
    const Standing standing = owner_->get().context_.handler.standing();
    // A shut port tells strangers of no other server.
    const auto* member = std::get_if<MemberStanding>(&standing);
    if (member != nullptr && member->members.members.size() > 1) open_reception();
    const Bytes encoded = codec::encode_standing(standing);
    context.getResults().setStanding(wire::as_data(encoded.view()));
    return kj::READY_NOW;
  }

  kj::Promise<void> join(JoinContext context) override {
    PeerReception& reception = open_reception();
    const Bytes request = Bytes::copy_of(wire::as_view(context.getParams().getRequest()));
    if (const std::string refusal = reception.check_joiner(request); !refusal.empty()) {
      const Bytes reply = codec::encode_join_reply({{}, NotNow{refusal}});
      context.getResults().setReply(wire::as_data(reply.view()));
      return kj::READY_NOW;
    }
    return answer_later(
        context,
        [&](const auto& reply) { reception.context_.handler.on_join_message(request, reply); },
        &proto::Gate::JoinResults::Builder::setReply);
  }

  kj::Promise<void> repair(RepairContext context) override {
    PeerReception& reception = open_reception();
    const auto question =
        repair::decode_question(Bytes::copy_of(wire::as_view(context.getParams().getQuestion())));
    const std::string refusal =
        question ? reception.check_claim(question->from.id, "", kv::kFeatureLevel)
                 : question.error().message;
    if (refusal.empty() && !reception.sender_) {
      reception.was_asked_ = true;
      reception.stream_->limit_input(kBytesBeforeHandshake);
      context.getResults().setStaysOpen(true);
    }
    const auto ask = [&](const auto& reply) {
      if (!refusal.empty()) return reply(repair::encode_answer({.refusal = refusal}));
      reception.context_.handler.on_repair_question(
          *question,
          [reply](const repair::Answer& answer) { reply(repair::encode_answer(answer)); });
    };
    return answer_later(context, ask, &proto::Gate::RepairResults::Builder::setAnswer);
  }

 private:
  // Like Owner::get(), but ends the connection first if the port is shut.
  PeerReception& open_reception() {
    if (PeerReception& reception = owner_->get(); reception.context_.is_shut) reception.end();
    return owner_->get();
  }

  // Calls `ask` with a function that takes the answer, which `set` then puts into the results. That
  // may take an election. If the connection breaks meanwhile, the call is cancelled.
  template <typename Context, typename Ask, typename Set>
  kj::Promise<void> answer_later(Context context, const Ask& ask, Set set) {
    PeerReception& reception = owner_->get();
    if (std::exchange(reception.awaits_answer_, true)) {
      reception.cut_off("a second request to join or repair before the first one was answered");
      return kj::READY_NOW;
    }
    auto pair = kj::newPromiseAndFulfiller<Bytes>();
    auto fulfiller = std::make_shared<kj::Own<kj::PromiseFulfiller<Bytes>>>(kj::mv(pair.fulfiller));
    ask([fulfiller](Bytes reply) { (*fulfiller)->fulfill(std::move(reply)); });
    return pair.promise.then([context, set, owner = kj::addRef(*owner_)](Bytes&& reply) mutable {
      if (owner->reception != nullptr) owner->reception->awaits_answer_ = false;
      (context.getResults().*set)(wire::as_data(reply.view()));
    });
  }

  kj::Own<Owner> owner_;
};

#pragma GCC diagnostic pop

PeerReception::PeerReception(PeerContext& context, kj::Own<KjStream> stream, const TlsPolicy& tls)
    : context_(context),
      stream_(kj::mv(stream)),
      address_(stream_->peer_name()),
      owner_(kj::refcounted<Owner>()),
      network_(*stream_, capnp::rpc::twoparty::Side::SERVER, rpc_limits(context.options)),
      system_(capnp::makeRpcServer(network_,
                                   proto::Gate::Client(kj::heap<Gate>(kj::addRef(*owner_))))) {
  owner_->reception = this;
  stream_->detect_tls(tls);
  stream_->limit_input(kBytesBeforeHandshake);
  auto pair = kj::newPromiseAndFulfiller<void>();
  end_ = kj::mv(pair.fulfiller);
  when_ended_ = kj::mv(pair.promise);
  context_.receptions.push_back(this);
}

PeerReception::~PeerReception() noexcept(false) {
  end();
  owner_->reception = nullptr;
  // The other side should only see the connection end, and get no RPC message about it.
  stream_->mute();
}

kj::Promise<void> PeerReception::until_ended() {
  auto broken = network_.when_disconnected().then([this] {
    if (!stream_->tls_problem().empty()) return cut_off(stream_->tls_problem());
    if (!stream_->ended_by_peer())
      cut_off(
          "received data of another protocol. If it is from an etcd: a cluster cannot mix etcd and "
          "anchor");
  });
  return when_ended_.exclusiveJoin(kj::mv(broken)).exclusiveJoin(await_handshake());
}

kj::Promise<void> PeerReception::await_handshake() {
  return context_.port.timer()
      .afterDelay(to_kj(context_.options.handshake_timeout))
      .then([this]() -> kj::Promise<void> {
        if (sender_) return kj::NEVER_DONE;
        if (was_asked_) return await_question();
        // A sender that waits for our answer is not late.
        if (awaits_answer_) return await_handshake();
        cut_off("the handshake timed out");
        return kj::READY_NOW;
      });
}

kj::Promise<void> PeerReception::await_question() {
  if (sender_) return kj::NEVER_DONE;
  if (!std::exchange(was_asked_, false) && !awaits_answer_) return kj::READY_NOW;
  return context_.port.timer().afterDelay(to_kj(context_.options.repair_timeout)).then([this] {
    return await_question();
  });
}

void PeerReception::cut_off(const std::string& reason) {
  if (ended_) return;
  end();
  context_.handler.on_cut_off(address_, reason);
}

void PeerReception::end() {
  if (ended_) return;
  ended_ = true;
  std::erase(context_.receptions, this);
  if (sender_ && !for_heartbeats_) {
    end_other_connections(sender_->peer.id, true);
    if (!context_.closing && stream_->timed_out()) context_.handler.on_timed_out(sender_->peer.id);
    if (!context_.closing) context_.handler.on_disconnected(*sender_);
  }
  end_->fulfill();
}

std::optional<PeerRefusal> PeerReception::welcome(const PeerHello& hello,
                                                  const raft::ServerId& receiver) {
  if (sender_) return PeerRefusal{"this connection has already completed its handshake"};
  if (auto refusal = objection(hello, receiver)) return refusal;
  // The server may have given up an earlier connection that seems intact here.
  end_other_connections(hello.peer.id, false);
  sender_ = hello;
  // This server may connect to that address, so the peer must not choose it.
  if (names_no_server(*stream_))
    sender_->address = recorded_address(context_, *stream_, hello.peer.id).value_or("");
  stream_->lift_input_limit();
  context_.welcomed(hello);
  context_.handler.on_connected(hello);
  return std::nullopt;
}

// The handler has judged this process when it made its first connection.
std::optional<PeerRefusal> PeerReception::welcome_for_heartbeats(const PeerHello& hello) {
  if (sender_) return PeerRefusal{"this connection has already completed its handshake"};
  std::string refusal = check_claim(hello.peer.id, hello.address, hello.feature_level);
  if (!refusal.empty()) return PeerRefusal{std::move(refusal)};
  const auto first = std::ranges::find_if(context_.receptions, [&](const PeerReception* each) {
    return each->sender_ && !each->for_heartbeats_ && each->sender_->is_of_same_process(hello);
  });
  if (first == context_.receptions.end())
    return PeerRefusal{"a connection for heartbeats needs a first connection"};
  const PeerHello sender = *(*first)->sender_;
  end_other_connections(hello.peer.id, true);
  sender_ = sender;
  for_heartbeats_ = true;
  stream_->lift_input_limit();
  return std::nullopt;
}

std::optional<PeerRefusal> PeerReception::objection(const PeerHello& hello,
                                                    const raft::ServerId& receiver) {
  if (hello.protocol_version != codec::kPeerProtocol) {
    return PeerRefusal{"unsupported protocol version " + std::to_string(hello.protocol_version) +
                       "; this server uses version " + std::to_string(codec::kPeerProtocol)};
  }
  if (hello.peer.id.empty()) return PeerRefusal{"the handshake has no server id"};
  // The handler must see a member of another cluster at any level, since one of the two clusters
  // may have to stop (split_watch.h). It refuses that member.
  const bool is_foreign =
      context_.membership && hello.cluster_id != context_.membership->cluster_id;
  std::string refusal = check_claim(hello.peer.id, hello.address,
                                    is_foreign ? kv::kFeatureLevel : hello.feature_level);
  if (!refusal.empty()) {
    auto removed = names_no_server(*stream_) ? context_.handler.on_unrecorded(hello) : std::nullopt;
    return removed.value_or(PeerRefusal{std::move(refusal)});
  }
  if (!context_.membership) return PeerRefusal{kNotInClusterYet};
  return context_.handler.refuse(hello, receiver);
}

std::string PeerReception::check_claim(const raft::ServerId& id, const std::string& address,
                                       std::uint64_t level) {
  if (!names_no_server(*stream_)) return check_address(id, address, level);
  if (const auto recorded = recorded_address(context_, *stream_, id))
    return check_address(id, *recorded, level);
  return refuse_claim("TLS: the certificate names no server, and no address is recorded for " +
                      in_quotes(id.name()) +
                      ". If it is a member and there is no leader, restart the receiver with it in "
                      "--initial-cluster; otherwise run 'etcdctl member add'");
}

std::string PeerReception::check_address(const raft::ServerId& id, const std::string& address,
                                         std::uint64_t level) {
  std::string refusal = certificate_mismatch(*stream_, id, address);
  if (refusal.empty()) refusal = level_mismatch(context_, id, level);
  return refusal.empty() ? refusal : refuse_claim(std::move(refusal));
}

std::string PeerReception::refuse_claim(std::string reason) {
  context_.handler.on_cut_off(address_, reason);
  return reason;
}

// The handler answers malformed messages. Founders report their feature level when they are
// members.
std::string PeerReception::check_founder(const Bytes& message) {
  // A member only answers that it is one. A server that was added without a name then asks to join.
  if (context_.membership && names_no_server(*stream_)) return {};
  const auto request = codec::decode_founding_request(message);
  if (!request || std::holds_alternative<OutcomeQuery>(*request)) return {};
  if (const auto* hello = std::get_if<FoundingHello>(&*request)) {
    return check_claim(hello->founder.id, hello->founder.address, context_.required_level);
  }
  return check_claim(std::get<FoundingProposal>(*request).coordinator(), "",
                     context_.required_level);
}

std::string PeerReception::check_joiner(const Bytes& message) {
  const auto join = codec::decode_join_request(message);
  if (!join) return {};
  if (const auto* add = std::get_if<raft::AddServer>(&join->request)) {
    // With that flag, the leader requires the address to be the recorded one.
    if (names_no_server(*stream_) && (!add->only_if_added || add->address.empty()))
      return refuse_claim("TLS: a server whose certificate lacks its id cannot add itself");
    return check_address(add->id, add->address, join->feature_level);
  }
  const auto& move = std::get<raft::MoveServer>(join->request);
  if (names_no_server(*stream_) && !move.keeps_address)
    return refuse_claim("TLS: a server whose certificate lacks its id cannot move itself");
  return check_claim(move.member.id, move.address, join->feature_level);
}

void PeerReception::end_other_connections(const raft::ServerId& sender, bool only_for_heartbeats) {
  const auto receptions = context_.receptions;
  for (PeerReception* other : receptions) {
    if (only_for_heartbeats && !other->for_heartbeats_) continue;
    if (other->sender_ && other->sender_->peer.id == sender) other->end();
  }
}

bool PeerReception::return_reply(const Bytes& frame) {
  constexpr std::size_t kRepliesPerCall = 64;
  // The sender may have cancelled calls.
  while (!waiting_calls_.empty() && !waiting_calls_.front()->isWaiting())
    waiting_calls_.pop_front();
  if (replies_.empty() ? waiting_calls_.empty() : replies_.size() == kRepliesPerCall) return false;
  replies_.push_back(frame);
  if (replies_.size() > 1) return true;
  // Of several calls the newest keeps waiting, because its entries may not be durable yet.
  do {
    waiting_calls_.front()->fulfill();
    waiting_calls_.pop_front();
  } while (waiting_calls_.size() > 1);
  return true;
}

bool PeerReception::take_growth() {
  // Fewer bytes may be a call without messages.
  constexpr std::uint64_t kLeastBytes = 1024;
  const std::uint64_t before = std::exchange(counted_bytes_, stream_->received_bytes());
  return !std::exchange(took_message_, false) && counted_bytes_ - before >= kLeastBytes;
}

void PeerReception::take_in(capnp::List<capnp::Data>::Reader frames) {
  took_message_ = true;
  const PeerMembership& us = *context_.membership;
  const auto traffic = context_.traffic.find(sender_->peer.id);
  for (const auto frame : frames) {
    if (traffic != context_.traffic.end()) traffic->second.received_bytes += frame.size();
    // The only copy: the entries of the message are slices of it.
    auto message = codec::decode_message(us.cluster_id, Bytes::copy_of(wire::as_view(frame)));
    if (!message) return cut_off("a malformed message: " + message.error().message);
    if (message->from != sender_->peer || message->from_boot != sender_->boot) {
      return cut_off("a message from another sender than the handshake named");
    }
    if (message->to.id != us.self().id) return cut_off("a message for another server");
    context_.handler.on_message(std::move(*message));
    if (ended_) return;
  }
}

}  // namespace anchor::io
