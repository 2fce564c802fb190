#include "server/clients/client_port.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "io/serving/http_part_relay.h"
#include "io/serving/http_part_release.h"

namespace anchor::server {

struct ClientPort::Lane {
  explicit Lane(ClientPort& port)
      : side(port.loop_, port.context_.threaded),
        clients(side, port.options_, port.context_),
        parts(side, clients.http()) {}

  // Call a member function of the ClientLoop, or of its HTTP server, on the lane's thread.
  template <typename Member, typename... Arguments>
  void call(Member member, Arguments&&... arguments) {
    side.from_main().call(member, &clients, std::forward<Arguments>(arguments)...);
  }
  template <typename Member, typename... Arguments>
  void call_http(Member member, Arguments&&... arguments) {
    side.from_main().call(member, &clients.http(), std::forward<Arguments>(arguments)...);
  }

  io::SideLoop side;
  ClientLoop clients;
  io::HttpPartRelay parts;
};

ClientPort::ClientPort(uv_loop_t* loop, const Options& options, ClientHandler& handler)
    : loop_(loop),
      group_{.server_count = std::max<std::size_t>(options.io_threads, 1)},
      options_(options.http),
      context_{.threaded = options.io_threads > 0,
               .web_origins = options.web_origins,
               .slow_request = options.slow_request,
               .handler = handler} {
  options_.group = &group_;
  options_.grpc_counts = &grpc_counts_;
  while (lanes_.size() < group_.server_count) {
    lanes_.push_back(std::make_unique<Lane>(*this));
    lanes_.back()->side.start("io-" + std::to_string(lanes_.size()));
  }
}

ClientPort::~ClientPort() = default;

// --- Connections --------------------------------------------------------------------------------

Result<void> ClientPort::listen(const std::string& host, std::uint16_t port,
                                io::HttpEntrance entrance) {
  return keep(
      io::TcpListener::listen(loop_, listener_handles_, host, port, listener_handlers(entrance)));
}

Result<void> ClientPort::listen_at(const std::string& path, io::HttpEntrance entrance) {
  return keep(
      io::TcpListener::listen_at(loop_, listener_handles_, path, listener_handlers(entrance)));
}

io::TcpListener::Handlers ClientPort::listener_handlers(io::HttpEntrance entrance) {
  const auto failed = [this](const Error& error) {
    if (options_.accept_failed) options_.accept_failed(error);
  };
  return {.failed = failed,
          .accepted = [this, entrance](int socket) { assign(socket, entrance); },
          .has_room = [this] { return has_room(); }};
}

Result<void> ClientPort::keep(Result<std::unique_ptr<io::TcpListener>> listener) {
  if (!listener) return std::unexpected(listener.error());
  listeners_.push_back(std::move(*listener));
  return {};
}

void ClientPort::assign(int socket, io::HttpEntrance entrance) {
  const std::uint64_t connection = ++accepted_count_;
  lane_of(connection).call_http(&io::HttpServer::adopt, socket, connection, entrance);
}

// Sockets on their way to a busy thread must not use up the descriptors of peers and the disk.
bool ClientPort::has_room() const {
  constexpr std::size_t kSpareSockets = 8;
  const std::size_t kept = options_.connection_count + lanes_.size() * options_.surplus_count();
  return accepted_count_ - group_.closed_count < kept + kSpareSockets;
}

void ClientPort::set_tls(const io::TlsPolicy& policy) {
  allows_plain_ = policy.allows_plain;
  for (const auto& lane : lanes_) lane->call_http(&io::HttpServer::set_tls, policy);
}

void ClientPort::set_metrics_guard(io::MetricsGuard guard) {
  for (const auto& lane : lanes_) lane->call_http(&io::HttpServer::set_metrics_guard, guard);
}

void ClientPort::set_serves_grpc(bool serves) {
  if (std::exchange(serves_grpc_, serves) == serves) return;
  for (const auto& lane : lanes_) lane->call_http(&io::HttpServer::set_serves_grpc, serves);
}

void ClientPort::set_needs_users(bool needs) {
  if (std::exchange(needs_users_, needs) == needs) return;
  for (const auto& lane : lanes_) lane->call_http(&io::HttpServer::set_needs_users, needs);
}

const io::HttpPeer* ClientPort::peer_of(std::uint64_t connection) const {
  const auto found = context_.peers.find(connection);
  return found == context_.peers.end() ? nullptr : &found->second;
}

std::uint64_t ClientPort::client_of(std::uint64_t connection) const {
  const io::HttpPeer* peer = peer_of(connection);
  return peer != nullptr ? peer->client : 0;
}

bool ClientPort::crowded(const Caller& caller) const {
  return group_.is_crowded_for(caller.sender.client, options_.held_bytes);
}

std::set<std::string> ClientPort::plain_hosts(std::size_t limit) const {
  std::set<std::string> hosts;
  for (const auto& [connection, peer] : context_.peers) {
    if (!allows_plain_ || hosts.size() == limit) break;
    if (!peer.uses_tls && !peer.entrance.never_tls) hosts.insert(peer.host());
  }
  return hosts;
}

void ClientPort::read_times(const std::function<void(const RequestTimes&)>& read) {
  const auto lock = context_.lock_times();
  read(context_.times);
}

RequestTimes::Period ClientPort::take_request_period() {
  const auto lock = context_.lock_times();
  return context_.times.take_period();
}

// --- Answers ------------------------------------------------------------------------------------

void ClientPort::admit(std::uint64_t connection, Admission&& admission) {
  lane_of(connection).call(&ClientLoop::take_admission, connection, std::move(admission));
}

void ClientPort::respond(io::HttpTicket ticket, io::HttpResponse&& response) {
  Lane& lane = lane_of(ticket.connection);
  if (context_.threaded && std::holds_alternative<io::HttpParts>(response.body)) {
    return lane.parts.respond(ticket, std::move(response), client_of(ticket.connection));
  }
  lane.call_http(&io::HttpServer::respond, ticket, std::move(response));
}

void ClientPort::respond_with(io::HttpTicket ticket, Render&& render) {
  lane_of(ticket.connection).call(&ClientLoop::respond_with, ticket, std::move(render));
}

void ClientPort::respond(io::HttpTicket ticket, io::HttpResponse&& head, io::HttpSections&& body) {
  Lane& lane = lane_of(ticket.connection);
  if (context_.threaded)
    return lane.parts.respond(ticket, std::move(head), std::move(body),
                              client_of(ticket.connection));
  head.body = io::parts_of([loop = loop_, body = std::move(body)]() mutable {
    std::optional<io::HttpSection> section = body();
    if (section && section->holds_much) {
      section->parts = io::released_on_worker(loop, std::move(section->parts));
    }
    return section;
  });
  lane.clients.http().respond(ticket, std::move(head));
}

void ClientPort::resume(io::HttpTicket ticket) {
  Lane& lane = lane_of(ticket.connection);
  if (context_.threaded) return lane.parts.resume(ticket);
  lane.clients.http().resume(ticket);
}

void ClientPort::message_taken(io::HttpTicket ticket) {
  lane_of(ticket.connection).call_http(&io::HttpServer::messages_taken, ticket, std::size_t{1});
}

void ClientPort::set_status(io::HttpTicket ticket, io::GrpcStatus status) {
  lane_of(ticket.connection).call_http(&io::HttpServer::set_status, ticket, std::move(status));
}

void ClientPort::answer(io::HttpTicket ticket, Outcome&& outcome, AnswerOptions&& options) {
  Lane& lane = lane_of(ticket.connection);
  lane.call(&ClientLoop::answer, ticket, std::move(outcome), std::move(options));
}

void ClientPort::set_leader(const std::optional<LeaderInfo>& leader) {
  if (leader == leader_) return;
  leader_ = leader;
  for (const auto& lane : lanes_) lane->call(&ClientLoop::set_leader, leader);
}

void ClientPort::set_compression(const kv::Compression& compression) {
  if (!context_.threaded ||
      (compression.current() == dictionary_ && compression.rules() == compression_rules_))
    return;
  dictionary_ = compression.current();
  compression_rules_ = compression.rules();
  for (const auto& lane : lanes_) lane->call(&ClientLoop::set_compression, compression);
}

void ClientPort::flush() {
  if (!context_.threaded) return lanes_.front()->clients.http().flush();
  for (const auto& lane : lanes_) {
    // This function runs twice in a turn: before and after the loop waits.
    lane->parts.make_parts(options_.turn_bytes / 2 / lanes_.size());
    lane->side.from_main().flush();
  }
}

bool ClientPort::has_parts_due() const {
  return std::ranges::any_of(lanes_, [](const auto& lane) { return lane->parts.has_parts_due(); });
}

// --- Shutdown -----------------------------------------------------------------------------------

void ClientPort::begin_drain() {
  for (const auto& lane : lanes_) lane->call_http(&io::HttpServer::begin_drain);
}

void ClientPort::stop_listening() {
  for (const auto& listener : listeners_) listener->accept_waiting();
  listeners_.clear();
}

void ClientPort::drain(std::function<void()> drained) {
  stop_listening();
  in_all_lanes(&io::HttpServer::drain, std::move(drained));
}

void ClientPort::close(std::function<void()> closed) {
  listeners_.clear();
  in_all_lanes(&io::HttpServer::close, [this, closed = std::move(closed)] {
    for (const auto& lane : lanes_) lane->side.stop();
    listener_handles_.when_none_left(closed);
  });
}

void ClientPort::in_all_lanes(ShutdownStep step, std::function<void()> done) {
  std::vector<io::ClosePart> parts;
  parts.reserve(lanes_.size());
  for (const auto& lane : lanes_) {
    parts.emplace_back([&lane = *lane, step](const std::function<void()>& completed) {
      lane.call_http(step, [&to_main = lane.side.to_main(), completed] {
        to_main.call(completed);
        // A closed server does not flush the channel.
        to_main.flush();
      });
    });
  }
  io::close_parts(parts, std::move(done));
}

}  // namespace anchor::server
