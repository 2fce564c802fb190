#pragma once

#include <uv.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "io/net/tcp_listener.h"
#include "io/serving/http_server.h"
#include "server/clients/client_loop.h"
#include "server/requests/responder.h"

namespace anchor::server {

// The HTTP port as the main loop sees it. Accepts connections, assigns each to a ClientLoop, and
// passes answers to that loop (docs/internals/decisions/0029-io-threads-serve-the-clients.md). Call
// every function but crowded() on the main loop.
class ClientPort final : public Responder {
 public:
  struct Options {
    // Zero: the only ClientLoop runs on the main loop.
    std::size_t io_threads = 0;
    // The limits apply to all threads together. The callbacks run on the main loop.
    io::HttpServerOptions http{};
    WebOrigins web_origins{};
    // Requests whose answer takes this long to begin are logged. Zero: none are.
    Duration slow_request{};
  };

  // `loop` and `handler` must outlive this object.
  ClientPort(uv_loop_t* loop, const Options& options, ClientHandler& handler);
  // Requires: closed, and the loop has ended.
  ~ClientPort() override;

  // Call one of these once for each address. The second is for a Unix socket.
  Result<void> listen(const std::string& host, std::uint16_t port, io::HttpEntrance entrance = {});
  Result<void> listen_at(const std::string& path, io::HttpEntrance entrance);
  // Requires: the last of those calls was listen(), and has succeeded.
  std::uint16_t last_port() const { return listeners_.back()->port(); }
  // Sets how new connections use TLS.
  void set_tls(const io::TlsPolicy& policy);
  void set_metrics_guard(io::MetricsGuard guard);
  // These two are as in io::HttpServer.
  void set_serves_grpc(bool serves);
  void set_needs_users(bool needs);
  // Makes the port refuse requests that are meant for another cluster.
  void set_cluster_id(raft::ClusterId id) { context_.cluster_id = id; }
  std::size_t connection_count() const { return group_.served_count; }
  std::size_t most_connections() const { return options_.connection_count; }
  // Returns up to `limit` hosts that have plain connections.
  std::set<std::string> plain_hosts(std::size_t limit) const;
  // Calls `read` with the statistics of all requests. The I/O threads may have to wait meanwhile.
  void read_times(const std::function<void(const RequestTimes&)>& read);
  RequestTimes::Period take_request_period();
  const io::GrpcCounts& grpc_counts() const { return grpc_counts_; }

  // Answers ClientHandler::authenticate().
  void admit(std::uint64_t connection, Admission&& admission);
  // Makes each connection authenticate its next request again.
  void expire_admissions() { ++context_.admission_epoch; }

  // Responder:
  const io::HttpPeer* peer_of(std::uint64_t connection) const override;
  bool crowded(const Caller& caller) const override;
  void respond(io::HttpTicket ticket, io::HttpResponse&& response) override;
  void respond_with(io::HttpTicket ticket, Render&& render) override;
  void respond(io::HttpTicket ticket, io::HttpResponse&& head, io::HttpSections&& body) override;
  void resume(io::HttpTicket ticket) override;
  void message_taken(io::HttpTicket ticket) override;
  void set_status(io::HttpTicket ticket, io::GrpcStatus status) override;

  // Answers with an outcome, which is rendered on the connection's thread.
  void answer(io::HttpTicket ticket, Outcome&& outcome, AnswerOptions&& options);
  // Sets the leader that later calls of answer() name in errors.
  void set_leader(const std::optional<LeaderInfo>& leader);
  // Lets the I/O threads compress values by these rules.
  void set_compression(const kv::Compression& compression);
  // Sends the output of a turn of the loop. May call the handler.
  void flush();
  // Returns whether flush() has left work for the next turn.
  bool has_parts_due() const;

  // The steps of a shutdown, as in io::HttpServer. close() also ends the threads.
  void begin_drain();
  void stop_listening();
  void drain(std::function<void()> drained);
  void close(std::function<void()> closed);

 private:
  // A ClientLoop, and the means to reach it.
  struct Lane;
  using ShutdownStep = void (io::HttpServer::*)(std::function<void()>);

  Lane& lane_of(std::uint64_t connection) const { return *lanes_[connection % lanes_.size()]; }
  std::uint64_t client_of(std::uint64_t connection) const;
  io::TcpListener::Handlers listener_handlers(io::HttpEntrance entrance);
  Result<void> keep(Result<std::unique_ptr<io::TcpListener>> listener);
  void assign(int socket, io::HttpEntrance entrance);
  bool has_room() const;
  // Begins `step` in every lane, and calls `done` when all have completed it.
  void in_all_lanes(ShutdownStep step, std::function<void()> done);

  uv_loop_t* loop_;
  io::HttpServerGroup group_;
  io::GrpcCounts grpc_counts_{request_kinds().size()};
  io::HttpServerOptions options_;
  ClientContext context_;
  std::vector<std::unique_ptr<Lane>> lanes_;
  io::HandleCount listener_handles_;
  std::vector<std::unique_ptr<io::TcpListener>> listeners_;
  std::uint64_t accepted_count_ = 0;
  std::optional<LeaderInfo> leader_;
  // As the I/O threads know them.
  kv::SharedDictionary dictionary_;
  kv::Compression::Rules compression_rules_;
  bool allows_plain_ = true;
  bool serves_grpc_ = true;
  bool needs_users_ = false;
};

}  // namespace anchor::server
