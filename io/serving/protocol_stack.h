#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/grpc/grpc_connection.h"
#include "io/http/http_connection.h"
#include "io/http/http_output.h"
#include "io/serving/http_server_options.h"
#include "io/serving/port_guard.h"
#include "io/tls/tls_engine.h"

namespace anchor::io {

// The port on which a connection was accepted.
struct HttpEntrance {
  HttpPort port = HttpPort::kUsual;
  bool never_tls = false;  // whatever set_tls() says
};

// The other side of a connection.
struct HttpPeer {
  std::string address{};  // "host:port"
  bool uses_tls = false;
  std::optional<Certificate> certificate{};  // verified when it was first presented
  HttpEntrance entrance{};
  std::uint64_t client = 0;  // see HttpServer::set_client()

  std::string host() const { return address.substr(0, address.rfind(':')); }
};

// The protocols of one connection, without its socket: TLS or none, and HTTP/1.1 or gRPC. The first
// bytes decide.
class ProtocolStack {
 public:
  // What the connections of a server have in common.
  struct Shared {
    const HttpServerOptions& options;
    HttpHandler& handler;
    PortRules rules{};
    TlsPolicy tls{};
    bool draining = false;
    bool serves_grpc = true;
    std::string common_lines{};
    // Buffers that are used within one call.
    std::string decrypted{};
    std::vector<ByteView> pieces{};
  };

  // `shared` must outlive this object.
  ProtocolStack(std::uint64_t connection, Shared& shared, Instant now)
      : id(connection),
        guard(shared.rules, peer, shared.handler),
        http(connection, shared.options.limits, shared.common_lines, guard, now),
        shared_(shared) {}

  // Takes bytes from the socket. Returns false if TLS has failed; it may then have an alert to
  // send.
  bool receive(Instant now, std::string_view bytes);
  bool has_output() const {
    return (grpc ? grpc->has_output() : http.has_output()) || (tls && !tls->output().empty());
  }
  // Moves the bytes for the socket to `output`. Returns false if TLS has failed.
  bool take_output(Instant now, HttpOutput& output);

  // Calls the function with the object that serves the connection's protocol.
  template <typename Function>
  auto with_protocol(const Function& function) {
    return grpc ? function(*grpc) : function(http);
  }
  bool awaits_handshake() const {
    return tls ? !tls->established() : !received_any_ && !allows_plain();
  }
  // Also returns true before the first byte on a port where TLS is optional.
  bool may_be_in_handshake() const {
    return awaits_handshake() ||
           (!received_any_ && shared_.tls.context && !peer.entrance.never_tls);
  }
  bool reads() const { return grpc ? grpc->reads() : http.reads(); }
  bool part_due() const { return grpc ? grpc->part_due() : http.part_due(); }
  bool broken() const { return turned_away_ || (grpc ? grpc->broken() : http.broken()); }
  std::size_t protocol_bytes() const { return grpc ? grpc->held_bytes() : http.held_bytes(); }

  const std::uint64_t id;
  HttpPeer peer;
  PortGuard guard;
  HttpConnection http;
  std::unique_ptr<GrpcConnection> grpc;  // replaces `http` after the preface of HTTP/2
  std::unique_ptr<TlsEngine> tls;        // null for a plain connection
  // The connection is beyond the server's limit, or has one of its last places.
  bool surplus = false;
  bool scarce = false;

 private:
  bool allows_plain() const { return peer.entrance.never_tls || shared_.tls.allows_plain; }
  void detect_tls(Instant now, std::string_view bytes);
  bool decrypt(std::string_view bytes);
  void report_tls(const std::string& reason) const;
  void detect_grpc(Instant now, std::string_view bytes);

  Shared& shared_;
  // What has yet to arrive of the preface; empty once the protocol is known.
  std::string_view preface_rest_ = kHttp2PrefaceLine;
  bool received_any_ = false;
  bool turned_away_ = false;
};

}  // namespace anchor::io
