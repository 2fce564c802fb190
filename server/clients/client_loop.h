#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <unordered_map>

#include "io/loop/side_loop.h"
#include "io/serving/http_server.h"
#include "server/clients/client_handler.h"
#include "server/clients/request_compressor.h"
#include "server/requests/request_parts.h"
#include "server/requests/responder.h"
#include "server/routes/request_times.h"

namespace anchor::server {

// All that the client loops share with the main loop and with each other.
struct ClientContext {
  std::unique_lock<std::mutex> lock_times() {
    return threaded ? std::unique_lock(times_mutex) : std::unique_lock<std::mutex>();
  }

  const bool threaded;
  const WebOrigins web_origins;
  const Duration slow_request;  // zero: no request counts as slow
  // An admission may be reused until the main loop changes this number.
  std::atomic<std::uint64_t> admission_epoch = 1;
  std::atomic<raft::ClusterId> cluster_id{};  // zero until this server is in a cluster
  RequestTimes times{};                       // use with lock_times()
  std::mutex times_mutex{};

  // Used only on the main loop.
  ClientHandler& handler;
  std::unordered_map<std::uint64_t, io::HttpPeer> peers{};  // by connection
};

// Serves the client connections of one event loop: parses their requests, passes them to the main
// loop, and renders their outcomes. Every function runs on that event loop.
class ClientLoop final : public io::HttpHandler {
 public:
  // Both references must outlive this object. The callbacks in `options` run on the main loop.
  ClientLoop(io::SideLoop& side, const io::HttpServerOptions& options, ClientContext& context);

  io::HttpServer& http() { return http_; }
  // Continues with the request that waits for this admission.
  void take_admission(std::uint64_t connection, Admission&& admission);
  void answer(io::HttpTicket ticket, const Outcome& outcome, const AnswerOptions& options);
  void respond_with(io::HttpTicket ticket, Responder::Render&& render) {
    respond(ticket, render());
  }
  void set_leader(const std::optional<LeaderInfo>& leader) { leader_ = leader; }
  void set_compression(const kv::Compression& compression) { compressor_.follow(compression); }

 private:
  // An admission that also holds for later requests of its connection with the same credentials.
  struct Pass {
    std::uint64_t epoch = 0;
    std::optional<std::string> authorization{};
    Caller caller{};

    bool fits(const io::HttpRequest& request) const;
  };
  struct Client {
    Pass pass{};
    std::uint64_t asked_in_epoch = 0;  // when the last admission was requested
    ClientName name{};                 // of the last request
    std::uint64_t number = 0;          // of that name
    bool uses_grpc = false;
  };

  // A request, or a message of a stream, that is to enter the window.
  struct Entrant {
    std::uint64_t connection = 0;
    std::size_t cost = 0;
    bool is_message = false;
  };

  // io::HttpHandler:
  void connected(std::uint64_t connection, const io::HttpPeer& peer) override;
  void disconnected(std::uint64_t connection) override;
  bool admit(const io::HttpRequest& request, std::uint64_t connection) override;
  void handle(const io::HttpRequest& request, io::HttpTicket ticket) override;
  void abandoned(io::HttpTicket ticket) override;
  bool streams_input(const io::HttpRequest& request) override {
    return etcd::is_stream(*etcd_method_of(request));
  }
  bool admit_message(std::uint64_t connection, std::size_t bytes) override;
  void message(io::HttpTicket ticket, std::size_t kind, Bytes message) override {
    side_.to_main().call(
        &ClientHandler::stream_message, &context_.handler, ticket,
        etcd::decode_request(etcd_method_of_kind(kind), etcd::Form::kGrpc, message));
  }
  void messages_ended(io::HttpTicket ticket) override {
    side_.to_main().call(&ClientHandler::stream_ended, &context_.handler, ticket);
  }
  void streams_exhausted(std::uint64_t connection) override {
    side_.to_main().call(&ClientHandler::streams_exhausted, &context_.handler, connection);
  }
  io::HttpResponse refuse(const io::HttpRefusal& refusal, const io::HttpRequest* partial) override;
  io::HttpOverlap overlap_of(const io::HttpRequest& request) override {
    return server::overlap_of(request);
  }
  std::string header_lines_for(const io::HttpRequest& request) override {
    return context_.web_origins.header_lines_for(request) +
           cluster_line_for(request, context_.cluster_id);
  }
  bool answers_when_full(const io::HttpRequest& request) override {
    return is_answered_when_full(request);
  }
  std::size_t kind_of(const io::HttpRequest& request) override { return server::kind_of(request); }
  void answered(std::span<const io::HttpAnswered> answers, Instant now) override;
  void carried(std::uint64_t connection, const io::HttpTraffic& traffic) override;
  void flushed() override;

  // Sends a response that was rendered here, and that any thread may destroy.
  void respond(io::HttpTicket ticket, io::HttpResponse&& response);
  void set_user(std::uint64_t connection, Client& client, UserId user);
  void request_admission(const io::HttpRequest& request, std::uint64_t connection);
  // Counts a request against the window. Returns false if it must wait for room.
  bool enter_window(const io::HttpRequest& request, std::uint64_t connection);
  bool enter_window(const Entrant& entrant);
  void leave_window(std::size_t bytes);

  io::SideLoop& side_;
  ClientContext& context_;
  io::HttpServer http_;
  std::unordered_map<std::uint64_t, Client> clients_;
  // By client, until the next flush.
  std::unordered_map<std::uint64_t, std::pair<ClientName, io::HttpTraffic>> traffic_;
  std::optional<LeaderInfo> leader_;
  RequestCompressor compressor_;
  // The admission of the request that is being taken, until handle().
  std::optional<Admission> admission_;
  bool requesting_admission_ = false;

  // The window limits the bytes of requests and messages for which the main loop has not sent a
  // receipt. That bounds both the channel and the main loop's work in one turn.
  const std::size_t window_bytes_;
  std::size_t bytes_in_window_ = 0;
  std::size_t bytes_for_next_receipt_ = 0;
  FairQueue<std::pair<std::uint64_t, Entrant>> awaiting_window_;  // with the client's number
};

}  // namespace anchor::server
