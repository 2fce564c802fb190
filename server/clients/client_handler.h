#pragma once

#include <cstdint>
#include <string>

#include "core/base/caller.h"
#include "core/base/hash.h"
#include "io/http/http_connection.h"
#include "server/access/audit_log.h"
#include "server/requests/responder.h"
#include "server/routes/audited_requests.h"
#include "server/routes/routes.h"

namespace anchor::server {

// A client is its user, or without one the name in its certificate, or else its host.
struct ClientName {
  UserId user{};
  std::string certificate{};
  std::string host{};

  static ClientName of(const io::HttpPeer& peer) {
    return {.certificate = peer.certificate ? peer.certificate->common_name : "",
            .host = peer.host()};
  }

  // Returns the number for Sender::client.
  std::uint64_t number() const {
    if (user != UserId()) return user.value();
    return certificate.empty() ? hash_bytes(as_bytes(host)) : hash_bytes(as_bytes(certificate), 1);
  }
};

// The work for clients that needs the server's state. Every function is called on the main loop.
class ClientHandler {
 public:
  virtual ~ClientHandler() = default;

  // Must lead to one call of ClientPort::admit(), now or later, unless the connection closes.
  virtual void authenticate(AdmissionRequest&& request) = 0;
  // Precedes handle() for an administrative request, which `what` describes.
  virtual void audit(std::uint64_t connection, const Caller& caller, const AuditText& what,
                     Audited subject) = 0;
  // Must lead to one answer under the call's ticket, now or later.
  virtual void handle(ParsedRequest&& request, const ClientCall& call) = 0;

  // After handle() for a gRPC stream: its next message, and the end of its messages.
  virtual void stream_message(io::HttpTicket ticket, etcd::Decoded&& message) = 0;
  virtual void stream_ended(io::HttpTicket ticket) = 0;
  // A connection has so many streams that its client must open another.
  virtual void streams_exhausted(std::uint64_t connection) = 0;

  // The client of an unanswered request has left, or has closed its own side if it `may_listen`.
  virtual void call_abandoned(io::HttpTicket ticket, bool may_listen) = 0;
  virtual void carried(const ClientName& client, const io::HttpTraffic& traffic) = 0;
  // A lock was acquired with this lease, but its client cannot be reached.
  virtual void lock_undelivered(kv::LeaseId lease) = 0;
  // A client was told that its write has failed, although the replica had a result for it.
  virtual void write_failed() = 0;
  // A request took at least ClientPort::Options::slow_request.
  virtual void answered_slowly(const io::HttpAnswered& request, Duration took, UserId user) = 0;
};

}  // namespace anchor::server
