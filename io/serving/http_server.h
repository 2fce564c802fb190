#pragma once

#include <uv.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"
#include "io/http/http_connection.h"
#include "io/http/http_message.h"
#include "io/http/http_output.h"
#include "io/loop/loop_handles.h"
#include "io/loop/uv_support.h"
#include "io/net/tcp_listener.h"
#include "io/serving/connection_turns.h"
#include "io/serving/protocol_stack.h"
#include "io/tls/tls_engine.h"

namespace anchor::io {

// Takes the answers to requests.
class HttpResponder {
 public:
  virtual ~HttpResponder() = default;
  // Answers a request. The answer is dropped if the connection is gone.
  virtual void respond(HttpTicket ticket, HttpResponse&& response) = 0;
  // Continues a paused answer in parts: call when its next part is ready. No effect if the
  // connection is closed, or if earlier answers are still to be sent.
  virtual void resume(HttpTicket ticket) = 0;
};

// An HTTP server over TCP on a libuv loop. Everything happens on the loop's thread. All answers of
// a turn of the loop leave in one write per connection. A connection that begins with the preface
// of HTTP/2 carries gRPC calls.
//
// The class has many fields because it also holds the buffers and budgets that all connections
// share in a turn, so that a request allocates nothing.
class HttpServer final : public HttpResponder {
 public:
  // `loop` and `handler` must outlive the server.
  HttpServer(uv_loop_t* loop, const HttpServerOptions& options, HttpHandler& handler);
  // Requires: closed.
  ~HttpServer() override;
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  // Starts to listen; port 0 picks a free port. Requires: not listening yet.
  Result<void> listen(const std::string& host, std::uint16_t port);
  // Returns the port that the server listens on; zero before listen().
  std::uint16_t port() const { return port_; }
  // Serves a socket that was accepted elsewhere, as the connection with this unique id. Use either
  // this function or listen().
  void adopt(int socket, std::uint64_t id, HttpEntrance entrance = {});

  // Sets how new connections use TLS. Those whose certificates it revokes end within a second.
  void set_tls(TlsPolicy policy) { shared_.tls = std::move(policy); }
  void set_metrics_guard(MetricsGuard guard) { shared_.rules.metrics = guard; }
  void set_needs_users(bool needs) { shared_.rules.needs_users = needs; }

  // While this is false, gRPC connections are drained, and new ones are closed before the first
  // frame. Clients then use their other servers; after a refused call they would keep this one.
  void set_serves_grpc(bool serves);

  // Tells whose connection this is. Until then, it is its host's.
  void set_client(std::uint64_t connection, std::uint64_t client);
  // Call from HttpHandler::admit(). Returns whether the connection's time is up. If so, do not
  // admit the request: it is offered again in the connection's turn.
  bool defers_request(std::uint64_t connection);
  // Continues with a request that the handler has not admitted. Calls the handler.
  void proceed(std::uint64_t connection);
  // Continues with the messages that wait because of HttpHandler::admit_message().
  void proceed_messages(std::uint64_t connection);
  void respond(HttpTicket ticket, HttpResponse&& response) override;
  void resume(HttpTicket ticket) override;
  // These two functions have no effect unless the ticket is of an open gRPC call. Like respond()
  // and resume() for such a call, they never call the handler or destroy the parts of an answer.
  //
  // Call when the handler has dealt with the oldest `count` messages of a stream.
  void messages_taken(HttpTicket ticket, std::size_t count);
  // Replaces the status that is sent when the body of the answer ends.
  void set_status(HttpTicket ticket, GrpcStatus status);
  // Returns whether the request's connection is open and the client's machine still responds. Check
  // this before you send an answer that must not be lost.
  bool reaches(HttpTicket ticket) const;
  // Writes the output for which there is time now, and not later in this turn of the loop. May call
  // the handler, with requests that had to wait for room.
  void flush();

  // Shutdown takes three steps, so that clients that do not know of it lose no request. After this
  // call each connection ends with the answer to its next request, and gRPC clients are told to
  // start their next calls elsewhere; the server still listens.
  void begin_drain();
  // Accepts no more connections. Connected clients may still send their request.
  void stop_listening();
  // Closes idle connections, waits until the others have ended, then calls `drained`.
  void drain(std::function<void()> drained);
  // Aborts all connections. Calls `closed` when the loop holds no handle of the server.
  void close(std::function<void()> closed);

  std::size_t connection_count() const { return connections_.size(); }

 private:
  struct Connection;

  Instant now() const { return loop_time(loop_); }
  // The precise time of the same clock. The loop's time stands still during a turn, and an answer
  // often takes less than that.
  static Instant exact_now() { return Instant(Duration(uv_hrtime() / 1000)); }
  // Returns null if the connection is closed or being closed.
  Connection* find(HttpTicket ticket) const;
  // Returns the precise time of the first input since the last flush().
  Instant arrival_time();
  // Counts one more served connection, and returns their number; nullopt at the limit.
  std::optional<std::size_t> take_place();
  void take_as_surplus(Connection& connection);
  void end_surplus(Connection& connection);
  unsigned read_size() const;
  // Returns how many bytes libuv may read from the connection now.
  unsigned share_of_turn(Connection& connection);
  void received(Connection& connection, ssize_t size_or_error);
  void follow_reading(Connection& connection);
  void write(Connection& connection);
  // Continues the write in flight. Returns false if the socket has failed.
  bool send(Connection& connection);
  void await_turn(Connection& connection);
  void serve_round();
  // These three functions return the number of bytes that they have read or made.
  std::size_t serve_slice(Connection& connection);
  std::size_t read_waiting(Connection& connection);
  std::size_t make_part(Connection& connection);
  void after_progress(Connection& connection);
  void mark_dirty(Connection& connection);
  // Call after every change of what the connection holds.
  void count_held(Connection& connection);
  void set_held(Connection& connection, std::size_t bytes);
  std::size_t held_by_group() const { return group_.held_bytes + held_bytes_ - published_bytes_; }
  void publish_held();
  void report_answers();
  void make_room();
  void close_connection(Connection& connection);
  void sweep();
  // Ends the connection gently if its client's certificate is about to expire, and abruptly if
  // that is revoked.
  void mind_certificate(Connection& connection, std::chrono::system_clock::time_point wall);
  void report_drained();
  template <typename Handle>
  void close_handle(Handle& handle);

  uv_loop_t* loop_;
  const HttpServerOptions options_;
  HttpHandler& handler_;
  HttpServerGroup own_group_;  // used if the options name no group
  HttpServerGroup& group_;
  ProtocolStack::Shared shared_{options_, handler_};

  HandleCount open_handles_;
  std::unique_ptr<TcpListener> listener_;
  // Run before and after the loop waits, so that the answers made in between leave.
  uv_prepare_t prepare_{};
  uv_check_t check_{};
  // Active while connections wait for their turn, so that the loop does not wait.
  uv_idle_t more_turns_{};
  std::optional<Timer> sweep_timer_;  // until close(), since the loop may end before this object
  std::uint64_t sweep_count_ = 0;
  bool closing_ = false;
  std::uint16_t port_ = 0;

  std::unordered_map<std::uint64_t, std::unique_ptr<Connection>> connections_;
  std::uint64_t last_id_ = 0;
  std::deque<Connection*> surplus_{};  // open connections beyond the limit, oldest first
  std::size_t held_bytes_ = 0;         // the sum over the connections
  std::size_t published_bytes_ = 0;    // held_bytes_ as the group has counted it
  std::optional<Instant> arrival_time_;
  std::vector<HttpAnswered> answered_;  // not reported to the handler yet
  std::vector<Connection*> dirty_;
  ConnectionTurns turns_{options_.turn_time, options_.turn_bytes};
  bool takes_next_request_ = false;  // even if the time is up
  bool flushing_ = false;

  // One buffer serves all connections: libuv asks for a buffer and fills it in one go.
  static constexpr unsigned kReadBufferBytes = 64 << 10;
  std::uint64_t turn_ = 1;
  std::array<char, kReadBufferBytes> read_buffer_;
  std::vector<uv_buf_t> buffers_;

  std::function<void()> drained_;
};

}  // namespace anchor::io
