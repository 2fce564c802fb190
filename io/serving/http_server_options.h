#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>

#include "core/base/result.h"
#include "core/base/time.h"
#include "io/grpc/grpc_counts.h"
#include "io/http/http_message.h"
#include "io/serving/port_guard.h"

namespace anchor::io {

// The totals of HTTP servers on several threads that share their limits.
struct HttpServerGroup {
  const std::size_t server_count = 1;
  std::atomic<std::size_t> served_count = 0;    // open connections, without those beyond the limit
  std::atomic<std::uint64_t> closed_count = 0;  // connections that have ended
  std::atomic<std::size_t> held_bytes = 0;
  // Those of each client, rounded down for each connection. Clients may share a counter.
  static constexpr std::size_t kCounters = 512;
  std::array<std::atomic<std::size_t>, kCounters> held_by_client{};

  // Returns whether clients read their answers too slowly for this one to get a large answer. One
  // that holds little may use half of the room up to where connections are closed.
  bool is_crowded_for(std::uint64_t client, std::size_t limit) const {
    return held_bytes >= limit + (held_by_client[client % kCounters] < limit / 16 ? limit / 2 : 0);
  }
};

struct HttpServerOptions {
  HttpLimits limits{};
  // Maximum number of connections. Each further one gets a single request, which is answered 503
  // unless the handler answers it when full. Up to an eighth of this number of further connections
  // are open, and the oldest makes room for the next.
  std::size_t connection_count = 16384;
  // Connections are served as they come for this time, and then in turns for the same time
  // (ConnectionTurns). Other work of the loop, such as a leader's heartbeats, comes in between.
  Duration turn_time = 10ms;
  // Approximate number of bytes that are read, or made for answers, in each of these two phases.
  std::size_t turn_bytes = 1 << 20;
  // The server is crowded when requests and answers of all connections hold this many bytes. At
  // twice as many, it closes connections, beginning with those that hold the most.
  std::size_t held_bytes = 256 << 20;
  // Called when a connection could not be accepted. May be empty.
  std::function<void(const Error&)> accept_failed{};
  // Called when a connection was accepted beyond `connection_count`. May be empty.
  std::function<void()> full{};
  // Called when a connection is refused because of TLS, or its lack. May be empty.
  std::function<void(const std::string& address, const std::string& reason)> tls_refused{};
  // As in PortRules.
  HostRule hosts{};
  std::string closed_gateway{};
  // If set, `connection_count` and `held_bytes` limit this group, which must outlive the server.
  HttpServerGroup* group = nullptr;
  // If set, counts the gRPC calls, and must outlive the server.
  GrpcCounts* grpc_counts = nullptr;

  // Returns how many connections beyond `connection_count` one server keeps open.
  std::size_t surplus_count() const {
    return connection_count / 8 / (group != nullptr ? group->server_count : 1) + 1;
  }
};

}  // namespace anchor::io
