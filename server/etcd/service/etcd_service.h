#pragma once

#include <uv.h>

#include <functional>
#include <memory>
#include <vector>

#include "core/etcd/watch_pump.h"
#include "server/access/passwords.h"
#include "server/etcd/service/etcd_methods.h"
#include "server/node/node.h"
#include "server/options/etcd_limits.h"
#include "server/requests/responder.h"

namespace anchor::etcd {

// Serves etcd's v3 API (docs/use/etcd.md) on the main loop, by translating its calls into requests
// for the replica.
class Service {
 public:
  struct Handlers {
    // Returns the results of this process's health checks.
    std::function<std::vector<server::HealthCheck>()> health;
    // Logs that a caller lacks a right, and returns the error for it.
    server::Deny denied;
    // Logs that clients have reached a limit.
    std::function<void(const std::string&)> limit_reached;
    std::function<void(const std::string&)> warn;
  };

  // This object must outlive the answers that `http` holds, and `passwords` all calls.
  Service(uv_loop_t* loop, server::Responder& http, server::Passwords& passwords,
          const server::EtcdLimits& limits, Handlers handlers);
  ~Service();

  // Both must outlive all calls, and `pump` also the answers.
  void set_node(server::Node& node, WatchPump& pump);
  // Returns false while this server refuses all calls, for example because it is not a member.
  bool serves() const;
  // Answers a call, now or later.
  void handle(const Request& request, const server::ClientCall& from);
  // Take the next message of a gRPC stream, and the end of its messages.
  void take_message(io::HttpTicket ticket, Decoded message);
  void end_messages(io::HttpTicket ticket);
  // Call when the client of an unanswered call has left.
  void abandon(io::HttpTicket ticket);

  // Call in each turn of the loop, after the replica's step and before the pump's turn.
  void turn(Instant now);
  // Call after the pump's turn.
  void follow_pump();
  // Returns whether turn() has left work for the next turn.
  bool has_work() const;

  // Ends all streams and refuses new ones: their clients should use another server.
  void begin_drain();
  // Drops unfinished answers. Requires: the loop runs until it is idle before this object is
  // destroyed.
  void stop();

 private:
  // Keeps protobuf's headers out of the rest of the server.
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace anchor::etcd
