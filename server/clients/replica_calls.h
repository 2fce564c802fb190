#pragma once

#include <functional>
#include <map>

#include "server/api/backup_routes.h"
#include "server/api/compression_routes.h"
#include "server/api/load_routes.h"
#include "server/api/replica_request.h"
#include "server/api/watch_streams.h"
#include "server/clients/client_port.h"
#include "server/node/node.h"
#include "server/requests/answer_queue.h"

namespace anchor::server {

// Passes the requests of anchor's own API to the node, and their outcomes to the clients.
class ReplicaCalls {
 public:
  // All references must outlive all calls.
  ReplicaCalls(uv_loop_t* loop, Node& node, ClientPort& http, WatchStreams& watches,
               SnapshotRequests& snapshots, LogRequests& entries, PurgeRequests& purges, Deny deny)
      : node_(node),
        http_(http),
        watches_(watches),
        snapshots_(snapshots),
        entries_(entries),
        purges_(purges),
        deny_(std::move(deny)),
        usages_(loop, kWaitingUsages) {}

  // Each of these functions leads to one answer under the call's ticket.
  void take(ReplicaRequest&& request, const ClientCall& call);
  void take(const WatchRequest& request, const ClientCall& call);
  void take(const SnapshotRequest& request, const ClientCall& call);
  void take(const LogRequest& request, const ClientCall& call);
  void take(PurgeRequest request, const ClientCall& call);
  void take(CompressionRequest request, const ClientCall& call);
  void take(const QuotasRequest& request, const ClientCall& call);
  void take(const kv::UsageQuery& request, const ClientCall& call);
  void take(const raft::AdminRequest& request, const ClientCall& call);

  // Calls `then` when this server has all acknowledged writes, if the caller has the right in that
  // state. Otherwise answers with the error.
  void when_current(const ClientCall& call, kv::Right right, std::function<void()> then);

  // Call when the client of any call has left (ClientGone).
  void abandon(io::HttpTicket ticket, bool may_listen);
  // Revokes the lease of a lock, so that the next client in the queue gets it. If that fails, the
  // lease expires by itself.
  void end_lease(kv::LeaseId lease);
  // Ends all watches and all waits for locks and snapshots: clients should use another server.
  void end_waits();
  // Drops unfinished answers. The loop must then run until it is idle.
  void stop() { usages_.stop(); }

 private:
  // Each keeps a state in memory.
  static constexpr std::size_t kWaitingUsages = 16;

  void count_usage(const kv::UsageQuery& request, const ClientCall& call);
  // Answers and returns true if the caller lacks a right, or if the client `waits`, for a lock or
  // for events, on a server that shuts down.
  bool refuses(io::HttpTicket ticket, const Caller& caller, const Outcome& outcome,
               ErrorStyle style, bool waits);

  Node& node_;
  ClientPort& http_;
  WatchStreams& watches_;
  SnapshotRequests& snapshots_;
  LogRequests& entries_;
  PurgeRequests& purges_;
  const Deny deny_;
  AnswerQueue usages_;
  // Requests that may wait for a lock.
  std::map<io::HttpTicket, RequestId> locking_;
  bool waits_ended_ = false;
};

}  // namespace anchor::server
