#pragma once

#include <cstdint>
#include <functional>

#include "core/base/caller.h"
#include "io/http/http_sections.h"
#include "io/serving/http_server.h"
#include "server/node/node_compression.h"
#include "server/requests/api_errors.h"

namespace anchor::server {

// All that comes with a parsed request from the thread of its connection.
struct ClientCall {
  io::HttpTicket ticket;  // for the answer
  Caller caller;
  PreparedValues values;
};

// Logs that a caller lacks a right, and returns the error for it.
using Deny = std::function<ApiError(io::HttpTicket, const Caller&, const kv::Denied&)>;

// The connections of clients, as the code that answers requests sees them. Call every function but
// crowded() on the main loop.
class Responder : public io::HttpResponder {
 public:
  using Render = std::move_only_function<io::HttpResponse()>;

  // Returns the client of a connection; null if the connection is closed.
  virtual const io::HttpPeer* peer_of(std::uint64_t connection) const = 0;
  // Returns whether clients read their answers too slowly, and the caller is one of them. If so, do
  // not make large answers for it.
  virtual bool crowded(const Caller& caller) const = 0;

  // The parts of such a response are made on the main loop.
  using io::HttpResponder::respond;
  // The response is rendered on the connection's thread, and so are its parts.
  virtual void respond_with(io::HttpTicket ticket, Render&& render) = 0;
  // The main loop chooses the sections of the body, and the connection's thread makes their parts.
  virtual void respond(io::HttpTicket ticket, io::HttpResponse&& head, io::HttpSections&& body) = 0;
  // For gRPC streams, as in io::HttpServer.
  virtual void message_taken(io::HttpTicket ticket) = 0;
  virtual void set_status(io::HttpTicket ticket, io::GrpcStatus status) = 0;
};

}  // namespace anchor::server
