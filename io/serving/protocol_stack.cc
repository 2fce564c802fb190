#include "io/serving/protocol_stack.h"

#include <utility>

namespace anchor::io {

// Until the bytes show the protocol, `http` takes them and keeps time.
bool ProtocolStack::receive(Instant now, std::string_view bytes) {
  if (!std::exchange(received_any_, true)) detect_tls(now, bytes);
  if (tls && !decrypt(bytes)) return false;
  if (tls) bytes = shared_.decrypted;
  if (bytes.empty()) return true;
  if (!preface_rest_.empty()) detect_grpc(now, bytes);
  if (!turned_away_) with_protocol([&](auto& protocol) { protocol.receive(now, bytes); });
  return true;
}

bool ProtocolStack::take_output(Instant now, HttpOutput& output) {
  with_protocol([&](auto& protocol) { protocol.take_output(now, output); });
  if (!tls) return true;
  output.collect(0, shared_.pieces);
  for (const ByteView piece : shared_.pieces) tls->send(as_text(piece));
  output.clear();
  output.swap_text(tls->output());
  return !tls->failed();
}

void ProtocolStack::detect_tls(Instant now, std::string_view bytes) {
  const char first = bytes.front();
  if (begins_tls(first) && shared_.tls.context && !peer.entrance.never_tls) {
    tls = std::make_unique<TlsEngine>(*shared_.tls.context);
    peer.uses_tls = true;
  } else if (begins_tls(first)) {
    report_tls(
        "TLS handshake on a plain HTTP port: use http://, or start this server with --tls-cert");
  } else if (!allows_plain()) {
    report_tls("plain request to an HTTP port that requires TLS");
    if (bytes.starts_with(kHttp2PrefaceLine)) detect_grpc(now, bytes);
    preface_rest_ = {};
    with_protocol([](auto& protocol) {
      protocol.reject({400, "tls_required", "this port uses TLS: use https://"});
    });
  }
  if (!tls) shared_.handler.connected(id, peer);
}

bool ProtocolStack::decrypt(std::string_view bytes) {
  const bool shakes_hands = !tls->established();
  shared_.decrypted.clear();
  if (const Result<void> received = tls->receive(bytes, shared_.decrypted); !received) {
    report_tls("TLS: " + received.error().message);
    return false;
  }
  // A client that does not read could make TLS produce alerts without end.
  if (tls->output().size() > shared_.options.limits.output_bytes) return false;
  if (shakes_hands && tls->established()) {
    peer.certificate = tls->certificate();
    shared_.handler.connected(id, peer);
  }
  return true;
}

void ProtocolStack::report_tls(const std::string& reason) const {
  if (shared_.options.tls_refused) shared_.options.tls_refused(peer.address, reason);
}

void ProtocolStack::detect_grpc(Instant now, std::string_view bytes) {
  const std::string_view rest = std::exchange(preface_rest_, {});
  if (rest.starts_with(bytes)) preface_rest_ = rest.substr(bytes.size());
  if (!bytes.starts_with(rest) || http.has_output() || http.finished()) return;
  turned_away_ = !shared_.serves_grpc;
  if (turned_away_) return;
  grpc = std::make_unique<GrpcConnection>(id, shared_.options.limits, shared_.handler, now);
  grpc->set_surplus(surplus);
  grpc->set_port(peer.entrance.port);
  grpc->set_counts(shared_.options.grpc_counts);
  if (scarce) grpc->limit_to_one_request();
  if (shared_.draining) grpc->drain(now);
  grpc->receive(now, kHttp2PrefaceLine.substr(0, kHttp2PrefaceLine.size() - rest.size()));
}

}  // namespace anchor::io
