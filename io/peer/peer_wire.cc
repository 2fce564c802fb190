#include "io/peer/peer_wire.h"

#include <string_view>

#include "core/base/text.h"
#include "core/codec/format_versions.h"
#include "core/wire/flat_message.h"
#include "io/net/host_port.h"
#include "io/net/pinned_address.h"
#include "io/peer/tcp_dialer.h"

namespace anchor::io {
namespace {

// Maximum size of what RPC adds to a call or an answer.
constexpr std::size_t kEnvelopeBytes = 64 << 10;
constexpr int kNestingLimit = 16;
// A frame of this size is not copied into its message, but becomes a segment of it.
constexpr std::size_t kLargeFrameBytes = 64 << 10;

kj::Promise<kj::Own<KjStream>> dial_named(PeerContext& context, const std::string& address,
                                          const std::function<void()>& tls_answered) {
  const auto refused = [&context, address] { context.refused(address); };
  auto to_resolved = [&context, address, refused](const std::vector<sockaddr_storage>& resolved) {
    return dial_tcp(context.port, context.open_handles, address, resolved, refused);
  };
  const auto urls = context.schemes ? context.schemes->urls_of(address) : std::vector<Url>();
  auto connected =
      urls.empty() ? resolve_later(context.port, context.names, address).then(kj::mv(to_resolved))
                   : dial_urls(context.port, context.names, context.open_handles, urls, refused);
  return connected.then([tls_answered](kj::Own<KjStream>&& stream) {
    stream->on_tls_answer(tls_answered);
    return kj::mv(stream);
  });
}

kj::Promise<kj::Own<KjStream>> dial_plain(PeerContext& context, const std::string& address,
                                          const std::function<void()>& tls_answered) {
  return dial_named(context, address, tls_answered)
      .then([&context, address](kj::Own<KjStream>&& stream) {
        stream->connect_plain([&context, address] {
          if (context.schemes) context.schemes->set_answers_with_tls(address, true);
        });
        return kj::mv(stream);
      });
}

kj::Exception dial_failure(const char* why) {
  return kj::Exception(kj::Exception::Type::DISCONNECTED, __FILE__, __LINE__, kj::str(why));
}

// Continues after the server has closed the connection without an answer to the TLS handshake.
kj::Promise<kj::Own<KjStream>> dial_plain_if_allowed(PeerContext& context,
                                                     const std::string& address,
                                                     const std::function<void()>& tls_answered) {
  if (!context.schemes) {
    if (context.tls.allows_plain) return dial_plain(context, address, tls_answered);
    return dial_failure(
        "no answer to the TLS handshake: is that a server's --port? While some servers have no "
        "TLS, the others need --tls-transition");
  }
  context.schemes->set_answers_with_tls(address, false);
  if (!context.schemes->requires_tls(address)) return dial_plain(context, address, tls_answered);
  // The connection was accepted, so a server is there.
  if (tls_answered) tls_answered();
  return dial_failure(
      "no answer to the TLS handshake, although the peer URL is https: start that server with an "
      "https URL in --listen-peer-urls, or change its URL with 'etcdctl member update'. If this "
      "server has missed the update of its own URL, start it once with http");
}

kj::Promise<kj::Own<KjStream>> dial_tls(PeerContext& context, const std::string& address,
                                        const std::function<void()>& tls_answered) {
  return dial_named(context, address, tls_answered)
      .then([&context, address, tls_answered](kj::Own<KjStream>&& stream) {
        const std::string host = parse_host_port(named_address(address))->host;
        auto handshake = stream->connect_tls(*context.tls.for_dialling(), host);
        return handshake.then([&context, address, tls_answered, stream = kj::mv(stream)](
                                  bool answered) mutable -> kj::Promise<kj::Own<KjStream>> {
          if (!answered) return dial_plain_if_allowed(context, address, tls_answered);
          const Certificate* certificate = stream->certificate();
          context.has_dialled_without_usages |=
              names_no_server(*stream) && !certificate->has_usages;
          return kj::mv(stream);
        });
      });
}

}  // namespace

capnp::ReaderOptions rpc_limits(const PeerTransportOptions& options) {
  capnp::ReaderOptions limits;
  // The frames of a call have at most frame_bytes together. Their list has one word for each, which
  // is less than the frame itself.
  limits.traversalLimitInWords = (2 * options.frame_bytes + kEnvelopeBytes) / sizeof(capnp::word);
  limits.nestingLimit = kNestingLimit;
  return limits;
}

void write_frames(capnp::List<capnp::Data>::Builder list, const std::vector<Bytes>& frames) {
  for (unsigned i = 0; i < list.size(); ++i) {
    const capnp::Data::Reader frame = wire::as_data(frames[i].view());
    if (frame.size() < kLargeFrameBytes) {
      list.set(i, frame);
    } else {
      list.adopt(i, capnp::Orphanage::getForMessageContaining(list).referenceExternalData(frame));
    }
  }
}

capnp::MessageSize size_with(const std::vector<Bytes>& frames) {
  capnp::MessageSize size{16, 0};
  for (const Bytes& frame : frames)
    size.wordCount +=
        (frame.size() < kLargeFrameBytes ? frame.size() / sizeof(capnp::word) : 0) + 4;
  return size;
}

void write_hello(const PeerMembership& membership, proto::Hello::Builder hello) {
  hello.setProtocolVersion(codec::kPeerProtocol);
  hello.setClusterId(membership.cluster_id.value());
  hello.setServerId(membership.self().id.name().c_str());
  hello.setIncarnation(membership.self().incarnation.value());
  hello.setBoot(membership.start.boot.value());
  hello.setAddress(membership.address.c_str());
  hello.setStartNumber(membership.start.number);
  hello.setStartTerm(membership.start.term.value());
  hello.setFeatureLevel(membership.start.feature_level);
  hello.setRequiresTls(membership.requires_tls);
  hello.setStartIndex(membership.start.last_index.value());
  hello.setLogEndUnknown(membership.start.log_end_unknown);
  // Version 0.5.0 reads these two.
  hello.setMakesReports(true);
  hello.setTakesHeartbeats(true);
}

PeerHello read_hello(proto::Hello::Reader hello) {
  return {.protocol_version = hello.getProtocolVersion(),
          .cluster_id = raft::ClusterId(hello.getClusterId()),
          .peer = {raft::ServerId(std::string(wire::as_text(hello.getServerId()))),
                   raft::Incarnation(hello.getIncarnation())},
          .boot = raft::Boot(hello.getBoot()),
          .address = std::string(wire::as_text(hello.getAddress())),
          .start_number = hello.getStartNumber(),
          .start_term = raft::Term(hello.getStartTerm()),
          .start_index = raft::Index(hello.getStartIndex()),
          .feature_level = hello.getFeatureLevel(),
          .requires_tls = hello.getRequiresTls(),
          .log_end_unknown = hello.getLogEndUnknown()};
}

proto::StartRefusal as_proto(raft::StartRefusal::Kind kind) {
  return kind == raft::StartRefusal::Kind::kOutdated ? proto::StartRefusal::OUTDATED
                                                     : proto::StartRefusal::DUPLICATE;
}

std::optional<raft::StartRefusal::Kind> read_start_refusal(proto::StartRefusal refusal) {
  if (refusal == proto::StartRefusal::OUTDATED) return raft::StartRefusal::Kind::kOutdated;
  if (refusal == proto::StartRefusal::DUPLICATE) return raft::StartRefusal::Kind::kDuplicate;
  return std::nullopt;
}

std::string describe(const kj::Exception& exception, const PeerContext& context,
                     const std::string& address) {
  std::string text = wire::describe_exception(exception);
  const std::string dns =
      context.names.trouble(parse_host_port(dialled_address(address)).value_or(HostPort()).host);
  return dns.empty() || text.contains(dns) ? text : text + "; " + dns;
}

kj::Exception shut_port_failure() {
  return dial_failure("this server's peer port is closed; its status says why");
}

kj::Promise<kj::Own<KjStream>> dial_peer(PeerContext& context, const std::string& address,
                                         const std::function<void()>& tls_answered) {
  const std::optional<PeerSchemes>& schemes = context.schemes;
  const bool required = schemes && schemes->requires_tls(address);
  if (context.tls.for_dialling() && (!schemes || required || schemes->answers_with_tls(address)))
    return dial_tls(context, address, tls_answered);
  if (!required || schemes->ignores_https()) return dial_plain(context, address, tls_answered);
  constexpr const char* kUncertified =
      "the peer URL is https, but this server has no usable certificates for peers: give it "
      "--peer-cert-file, --peer-key-file and --peer-trusted-ca-file, or --peer-auto-tls";
  if (!tls_answered) return dial_failure(kUncertified);
  // Connects only to learn whether a server is there.
  return dial_named(context, address, {})
      .then([tls_answered](kj::Own<KjStream>&&) -> kj::Promise<kj::Own<KjStream>> {
        tls_answered();
        return dial_failure(kUncertified);
      });
}

bool names_no_server(const KjStream& stream) {
  return stream.certificate() != nullptr && !stream.certificate()->server_id;
}

std::string certificate_mismatch(const KjStream& stream, const raft::ServerId& id,
                                 const std::string& address) {
  if (stream.tls() == nullptr || !stream.tls()->verifies()) return {};
  const std::string certified =
      stream.tls()->certificate().value_or(Certificate()).server_id.value_or("");
  if (certified != id.name() && !names_no_server(stream)) {
    return "TLS: the certificate is for the server " + in_quotes(certified) + ", not for " +
           in_quotes(id.name());
  }
  const Result<HostPort> parsed = parse_host_port(address);
  if (address.empty() || (parsed && stream.tls()->certificate_covers(parsed->host))) return {};
  return "TLS: the certificate of " + id.name() + " is for another host than its " +
         (certified.empty() ? "recorded" : "advertised") + " address " + in_quotes(address);
}

std::optional<std::string> recorded_address(const PeerContext& context, const KjStream& stream,
                                            const raft::ServerId& id) {
  const std::vector<std::string> addresses = context.handler.recorded_addresses(id);
  for (const std::string& address : addresses) {
    if (certificate_mismatch(stream, id, address).empty()) return address;
  }
  return addresses.empty() ? std::nullopt : std::optional(addresses.front());
}

std::string level_mismatch(const PeerContext& context, const raft::ServerId& id,
                           std::uint64_t level) {
  if (level >= context.required_level) return {};
  if (level < kv::kOldestPeerLevel) return "the server " + in_quotes(id.name()) + " " + kIsTooOld;
  return "the cluster uses feature level " + std::to_string(context.required_level) +
         ", but the server " + in_quotes(id.name()) + " knows only level " + std::to_string(level) +
         ": upgrade that server. For servers that cannot be upgraded, create a cluster with "
         "--feature-level " +
         std::to_string(level);
}

GateConnection::GateConnection(kj::Own<KjStream> stream, const PeerTransportOptions& options)
    : stream_(kj::mv(stream)),
      network_(*stream_, capnp::rpc::twoparty::Side::CLIENT, rpc_limits(options)),
      system_(capnp::makeRpcClient(network_)) {
  stream_->limit_input(kBytesBeforeHandshake);
}

GateConnection::~GateConnection() noexcept(false) {
  // The other side should only see the connection end, and get no RPC message about it.
  stream_->mute();
}

void GateConnection::handshake_done() {
  stream_->lift_input_limit();
  // RPC follows each answer with a Finish of 40 bytes, which only frees memory at the other side.
  // It can wait for the next call, and every call is larger than this.
  stream_->hold_writes_below(64);
}

proto::Gate::Client GateConnection::gate() {
  capnp::MallocMessageBuilder message(8);
  auto server = message.initRoot<capnp::rpc::twoparty::VatId>();
  server.setSide(capnp::rpc::twoparty::Side::SERVER);
  return system_.bootstrap(server).castAs<proto::Gate>();
}

}  // namespace anchor::io
