#include "io/serving/http_server.h"

#include <unistd.h>

#include <algorithm>
#include <utility>

#include "core/base/assert.h"
#include "io/grpc/grpc_connection.h"
#include "io/net/socket_address.h"
#include "io/net/tcp_liveness.h"

namespace anchor::io {
namespace {

constexpr std::uint64_t kSweepIntervalMs = 500;
// Each connection is checked for a vanished client once in this many sweeps.
constexpr std::uint64_t kSweepsPerCheck = 4;

}  // namespace

// Exists until libuv has closed its handle. It has many fields because it is a plain record of a
// socket, its TLS, its protocol, and its places in the server's queues.
struct HttpServer::Connection {
  Connection(HttpServer& owner, std::uint64_t connection_id)
      : server(owner),
        id(connection_id),
        http(connection_id, owner.options_.limits, owner.common_lines_, owner.handler_,
             owner.now()) {}

  // Returns how many more bytes may be read from this connection in this turn.
  unsigned share_of_turn() {
    if (std::exchange(turn, server.turn_) != server.turn_) share = server.share_of_turn();
    const bool may_shake_hands = !received_any || awaits_handshake();
    return may_shake_hands && server.handshakes_in_turn_ >= kHandshakesPerTurn ? 0 : share;
  }

  bool awaits_handshake() const {
    return tls ? !tls->established() : !received_any && !allows_plain();
  }
  bool allows_plain() const { return peer.entrance.never_tls || server.tls_.allows_plain; }
  bool has_output() const {
    return (grpc ? grpc->has_output() : http.has_output()) || (tls && !tls->output().empty());
  }

  // Calls the function with the object that serves the connection's protocol.
  template <typename Function>
  auto with_protocol(const Function& function) {
    return grpc ? function(*grpc) : function(http);
  }
  bool reads() const { return grpc ? grpc->reads() : http.reads(); }
  bool part_due() const { return grpc ? grpc->part_due() : http.part_due(); }
  bool broken() const { return turned_away || (grpc ? grpc->broken() : http.broken()); }
  std::size_t protocol_bytes() const { return grpc ? grpc->held_bytes() : http.held_bytes(); }

  // Takes plain or decrypted bytes. Until they show the protocol, `http` takes them and keeps time.
  void receive(Instant now, std::string_view bytes) {
    if (!preface_rest.empty()) detect_grpc(now, bytes);
    if (turned_away) return;
    with_protocol([&](auto& protocol) { protocol.receive(now, bytes); });
  }

  void detect_grpc(Instant now, std::string_view bytes) {
    const std::string_view rest = std::exchange(preface_rest, {});
    if (rest.starts_with(bytes)) preface_rest = rest.substr(bytes.size());
    if (!bytes.starts_with(rest) || http.has_output() || http.finished()) return;
    turned_away = !server.serves_grpc_;
    if (turned_away) return;
    grpc = std::make_unique<GrpcConnection>(id, server.options_.limits, server.handler_, now);
    grpc->set_surplus(surplus);
    grpc->set_port(peer.entrance.port);
    grpc->set_counts(server.options_.grpc_counts);
    if (scarce) grpc->limit_to_one_request();
    if (server.draining_) grpc->drain(now);
    grpc->receive(now, kHttp2PrefaceLine.substr(0, kHttp2PrefaceLine.size() - rest.size()));
  }

  // Tries once to send the last bytes of TLS, which are an alert.
  void send_alert() {
    const uv_buf_t buffer =
        uv_buf_init(tls->output().data(), static_cast<unsigned>(tls->output().size()));
    if (buffer.len > 0) uv_try_write(as_uv_stream(tcp), &buffer, 1);
    tls->output().clear();
  }

  HttpServer& server;
  const std::uint64_t id;
  std::uint64_t turn = 0;
  unsigned share = 0;
  uv_tcp_t tcp{};
  uv_write_t write_request{};
  uv_shutdown_t shutdown_request{};
  HttpConnection http;
  std::unique_ptr<GrpcConnection> grpc;  // replaces `http` after the preface of HTTP/2
  // What has yet to arrive for that; empty once the protocol is known.
  std::string_view preface_rest = kHttp2PrefaceLine;
  const Instant accepted = server.now();
  HttpPeer peer;
  std::unique_ptr<TlsEngine> tls;  // null for a plain connection
  bool received_any = false;
  HttpOutput writing;                 // empty unless a write is in flight
  std::size_t held_bytes = 0;         // as counted by the server
  std::size_t part_cost = kPartCost;  // of the last part
  HttpTraffic traffic;
  bool dirty = false;
  bool awaits_part = false;
  bool reading = false;
  bool input_ended = false;
  bool shut_down = false;
  bool closing = false;
  bool surplus = false;
  bool scarce = false;
  bool turned_away = false;
};

HttpServer::HttpServer(uv_loop_t* loop, const HttpServerOptions& options, HttpHandler& handler)
    : loop_(loop),
      options_(options),
      handler_(handler),
      group_(options.group != nullptr ? *options.group : own_group_) {
  prepare_.data = check_.data = more_parts_.data = sweep_timer_.data = this;
  uv_prepare_init(loop_, &prepare_);
  uv_prepare_start(&prepare_,
                   [](uv_prepare_t* prepare) { static_cast<HttpServer*>(prepare->data)->flush(); });
  uv_check_init(loop_, &check_);
  uv_check_start(&check_, [](uv_check_t* check) {
    auto& server = *static_cast<HttpServer*>(check->data);
    ++server.turn_;
    server.handshakes_in_turn_ = 0;
    server.make_parts();
    server.flush();
  });
  uv_idle_init(loop_, &more_parts_);
  uv_timer_init(loop_, &sweep_timer_);
  uv_timer_start(
      &sweep_timer_, [](uv_timer_t* timer) { static_cast<HttpServer*>(timer->data)->sweep(); },
      kSweepIntervalMs, kSweepIntervalMs);
  common_lines_ = date_line();
}

HttpServer::~HttpServer() {
  ANCHOR_ASSERT(closing_ && open_handles_.none());
}

Result<void> HttpServer::listen(const std::string& host, std::uint16_t port) {
  ANCHOR_ASSERT(!listener_ && !closing_);
  const auto failed = [this](const Error& error) {
    if (options_.accept_failed) options_.accept_failed(error);
  };
  auto listener = TcpListener::listen(
      loop_, open_handles_, host, port,
      {.failed = failed, .accepted = [this](int socket) { adopt(socket, ++last_id_); }});
  if (!listener) return std::unexpected(listener.error());
  listener_ = std::move(*listener);
  port_ = listener_->port();
  return {};
}

void HttpServer::adopt(int socket, std::uint64_t id, HttpEntrance entrance) {
  Connection& connection = *(connections_[id] = std::make_unique<Connection>(*this, id));
  uv_tcp_init(loop_, &connection.tcp);
  open_handles_.add();
  connection.tcp.data = &connection;
  const std::optional<std::size_t> served = take_place();
  if (!served) take_as_surplus(connection);
  if (uv_tcp_open(&connection.tcp, socket) != 0) {
    ::close(socket);
    return close_connection(connection);
  }
  uv_tcp_nodelay(&connection.tcp, 1);
  probe_when_idle(connection.tcp);
  connection.peer.address = peer_address(connection.tcp);
  // The last places are for one request each, so that clients take turns.
  connection.scarce =
      !served || *served > options_.connection_count - options_.connection_count / 64;
  if (connection.scarce) connection.http.limit_to_one_request();
  connection.peer.entrance = entrance;
  connection.http.set_port(entrance.port);
  if (draining_) connection.http.drain(now());
  after_progress(connection);
}

std::optional<std::size_t> HttpServer::take_place() {
  std::size_t served = group_.served_count;
  while (served < options_.connection_count) {
    if (group_.served_count.compare_exchange_weak(served, served + 1)) return served + 1;
  }
  return std::nullopt;
}

void HttpServer::take_as_surplus(Connection& connection) {
  connection.surplus = true;
  connection.http.set_surplus(true);
  surplus_.push_back(&connection);
  if (surplus_.size() > options_.surplus_count()) close_connection(*surplus_.front());
  if (options_.full) options_.full();
}

void HttpServer::end_surplus(Connection& connection) {
  if (!std::exchange(connection.surplus, false)) return;
  std::erase(surplus_, &connection);
  connection.with_protocol([](auto& protocol) { protocol.set_surplus(false); });
}

HttpServer::Connection* HttpServer::find(HttpTicket ticket) const {
  const auto found = connections_.find(ticket.connection);
  return found == connections_.end() || found->second->closing ? nullptr : found->second.get();
}

bool HttpServer::reaches(HttpTicket ticket) const {
  const Connection* connection = find(ticket);
  return connection != nullptr && hears_peer(connection->tcp);
}

void HttpServer::respond(HttpTicket ticket, HttpResponse&& response) {
  Connection* connection = find(ticket);
  if (connection == nullptr) return;
  ++connection->traffic.answers;
  if (response.status == 429 || response.status == 503) ++connection->traffic.refusals;
  if (!connection->grpc) {
    answered_.push_back(connection->http.respond(ticket.sequence, std::move(response)));
    answered_.back().sequence = ticket.sequence;
  } else if (const auto call = connection->grpc->respond(ticket.sequence, std::move(response))) {
    answered_.emplace_back(*call).sequence = ticket.sequence;
    if (connection->part_due()) await_part(*connection);
  }
  count_held(*connection);
  mark_dirty(*connection);
}

void HttpServer::report_answers() {
  if (answered_.empty()) return;
  handler_.answered(answered_, exact_now());
  answered_.clear();
}

Instant HttpServer::arrival_time() {
  if (!arrival_time_) arrival_time_ = exact_now();
  return *arrival_time_;
}

void HttpServer::proceed(std::uint64_t connection) {
  Connection* waiting = find({connection});
  if (waiting == nullptr) return;
  waiting->with_protocol([&](auto& protocol) { protocol.proceed(arrival_time()); });
  after_progress(*waiting);
}

void HttpServer::resume(HttpTicket ticket) {
  Connection* connection = find(ticket);
  if (connection == nullptr) return;
  if (connection->grpc) {
    connection->grpc->resume(ticket.sequence);
    if (connection->part_due()) await_part(*connection);
    return;
  }
  connection->http.resume(ticket.sequence);
  after_progress(*connection);
}

void HttpServer::messages_taken(HttpTicket ticket, std::size_t count) {
  Connection* connection = find(ticket);
  if (connection == nullptr || !connection->grpc) return;
  connection->grpc->messages_taken(ticket.sequence, count);
  mark_dirty(*connection);
}

void HttpServer::set_status(HttpTicket ticket, GrpcStatus status) {
  Connection* connection = find(ticket);
  if (connection == nullptr || !connection->grpc) return;
  connection->grpc->set_status(ticket.sequence, std::move(status));
}

void HttpServer::set_client(std::uint64_t connection, std::uint64_t client) {
  Connection& found = *connections_.at(connection);
  if (found.traffic.answers > 0) handler_.carried(connection, std::exchange(found.traffic, {}));
  const std::size_t held = found.held_bytes;
  set_held(found, 0);
  found.peer.client = client;
  set_held(found, held);
}

void HttpServer::set_held(Connection& connection, std::size_t bytes) {
  // Rounded, because all threads write to the group's counters.
  constexpr std::size_t kUnit = 8 << 10;
  const std::size_t before = std::exchange(connection.held_bytes, bytes);
  held_bytes_ += bytes - before;
  if (bytes / kUnit == before / kUnit) return;
  group_.held_by_client[connection.peer.client % HttpServerGroup::kCounters] +=
      (bytes / kUnit - before / kUnit) * kUnit;
}

void HttpServer::count_held(Connection& connection) {
  set_held(connection, connection.protocol_bytes() + connection.writing.size_bytes());
  // Small changes wait for flush(), because all threads write to the group's counter.
  if (held_bytes_ >= published_bytes_ + kPartBytes) publish_held();
}

void HttpServer::publish_held() {
  if (held_bytes_ == published_bytes_) return;
  group_.held_bytes += held_bytes_ - std::exchange(published_bytes_, held_bytes_);
}

void HttpServer::mark_dirty(Connection& connection) {
  if (connection.dirty) return;
  connection.dirty = true;
  dirty_.push_back(&connection);
}

void HttpServer::flush() {
  if (flushing_) return;
  flushing_ = true;
  // By index, because dirty_ grows if a waiting request is answered during this loop.
  for (std::size_t i = 0; i < dirty_.size(); ++i) {
    Connection& connection = *dirty_[i];
    connection.dirty = false;
    report_answers();
    write(connection);
  }
  dirty_.clear();
  flushing_ = false;
  make_room();
  publish_held();
  arrival_time_.reset();
  handler_.flushed();
}

// Closes the connections that hold the most, unless this server holds less than its share.
void HttpServer::make_room() {
  const std::size_t limit = 2 * options_.held_bytes;
  while (held_bytes_ >= limit / group_.server_count && held_by_group() >= limit) {
    Connection* most = nullptr;
    for (const auto& [id, connection] : connections_) {
      if (connection->closing) continue;
      if (most == nullptr || connection->held_bytes > most->held_bytes) most = connection.get();
    }
    if (most == nullptr) return;
    set_held(*most, 0);
    close_connection(*most);
  }
}

void HttpServer::write(Connection& connection) {
  if (connection.grpc && !connection.closing) connection.grpc->take_waiting(now());
  if (connection.closing) return;
  if (!connection.writing.empty()) return after_progress(connection);
  if (!connection.grpc && connection.http.part_due()) return await_part(connection);
  if (connection.has_output()) {
    connection.with_protocol(
        [&](auto& protocol) { protocol.take_output(now(), connection.writing); });
    if (connection.tls) encrypt(connection);
    connection.traffic.sent_bytes += connection.writing.size_bytes();
    if (connection.closing) return;
    connection.writing.collect(0, pieces_);
    to_uv_buffers(pieces_, buffers_);
    uv_stream_t* stream = as_uv_stream(connection.tcp);
    int written = uv_try_write(stream, buffers_.data(), static_cast<unsigned>(buffers_.size()));
    if (written == UV_EAGAIN) written = 0;
    if (written < 0) return close_connection(connection);
    if (static_cast<std::size_t>(written) < connection.writing.size_bytes()) {
      connection.writing.collect(static_cast<std::size_t>(written), pieces_);
      to_uv_buffers(pieces_, buffers_);
      connection.write_request.data = &connection;
      const int error =
          uv_write(&connection.write_request, stream, buffers_.data(),
                   static_cast<unsigned>(buffers_.size()), [](uv_write_t* request, int status) {
                     auto& written_to = *static_cast<Connection*>(request->data);
                     written_to.server.write_done(written_to, status);
                   });
      return error != 0 ? close_connection(connection) : after_progress(connection);
    }
    connection.writing.clear();
    connection.with_protocol([&](auto& protocol) { protocol.written(now()); });
  } else if (!connection.grpc) {
    connection.http.take_waiting(now());
  }
  after_progress(connection);
}

void HttpServer::write_done(Connection& connection, int status) {
  connection.writing.clear();
  if (connection.closing) return;
  if (status != 0) return close_connection(connection);
  connection.with_protocol([&](auto& protocol) { protocol.written(now()); });
  after_progress(connection);
}

void HttpServer::await_part(Connection& connection) {
  if (std::exchange(connection.awaits_part, true)) return;
  awaiting_parts_.push({connection.peer.client, connection.id}, connection.part_cost,
                       connection.id);
  uv_idle_start(&more_parts_, [](uv_idle_t*) {});
}

void HttpServer::make_parts() {
  std::size_t made = 0;
  while (!awaiting_parts_.empty() && made < options_.turn_bytes) {
    Connection* next = find({awaiting_parts_.pop()});
    if (next == nullptr) continue;
    Connection& connection = *next;
    connection.awaits_part = false;
    const std::size_t before = connection.protocol_bytes();
    connection.with_protocol([](auto& protocol) { protocol.make_part(); });
    if (connection.broken()) {
      close_connection(connection);
      continue;
    }
    const std::size_t after = connection.protocol_bytes();
    connection.part_cost = std::max(kPartCost, after - std::min(before, after));
    made += connection.part_cost;
    after_progress(connection);
    // The next part is due only after a write. With one part in each turn, a large answer would
    // wait for the requests of all other connections again and again.
    if (awaiting_parts_.empty() && connection.part_cost >= kPartBytes / 2) flush();
  }
  if (awaiting_parts_.empty()) uv_idle_stop(&more_parts_);
}

// Does what the connection's new state requires.
void HttpServer::after_progress(Connection& connection) {
  if (connection.closing) return;
  if (connection.broken()) return close_connection(connection);
  // The end of TLS may arrive together with requests that must wait for their turn.
  if (connection.tls && connection.tls->input_ended() && connection.reads() &&
      !std::exchange(connection.input_ended, true)) {
    connection.with_protocol([](auto& protocol) { protocol.end_of_input(); });
  }
  count_held(connection);
  const bool part_due = connection.part_due();
  if (part_due) await_part(connection);
  const bool writes = connection.has_output() && connection.writing.empty();
  if (connection.grpc ? writes || connection.grpc->has_waiting() : writes && !part_due) {
    mark_dirty(connection);
  }

  const bool reads = connection.reads() && !connection.input_ended;
  if (reads && !connection.reading) {
    uv_read_start(
        as_uv_stream(connection.tcp),
        [](uv_handle_t* handle, std::size_t, uv_buf_t* buffer) {
          auto& reader = *static_cast<Connection*>(handle->data);
          *buffer = uv_buf_init(reader.server.read_buffer_.data(), reader.share_of_turn());
        },
        [](uv_stream_t* stream, ssize_t size_or_error, const uv_buf_t*) {
          auto& read_from = *static_cast<Connection*>(stream->data);
          read_from.server.received(read_from, size_or_error);
        });
  } else if (!reads && connection.reading) {
    uv_read_stop(as_uv_stream(connection.tcp));
  }
  connection.reading = reads;

  if (!connection.with_protocol([](auto& protocol) { return protocol.finished(); })) return;
  if (connection.tls && !connection.shut_down) {
    connection.tls->close();
    connection.send_alert();
  }
  if (connection.input_ended) return close_connection(connection);
  if (connection.shut_down) return;
  connection.shut_down = true;
  const int error = uv_shutdown(&connection.shutdown_request, as_uv_stream(connection.tcp),
                                [](uv_shutdown_t*, int) {});
  if (error != 0) close_connection(connection);
}

// All connections get the same share, but at least enough to make a read worthwhile.
unsigned HttpServer::share_of_turn() const {
  constexpr std::size_t kLeast = 4 << 10;
  const std::size_t share = options_.turn_bytes / connections_.size();
  return static_cast<unsigned>(std::clamp<std::size_t>(share, kLeast, kReadBufferBytes));
}

void HttpServer::received(Connection& connection, ssize_t size_or_error) {
  // If the connection's share is used up, the input is read in the next turn.
  if (size_or_error == 0 || size_or_error == UV_ENOBUFS || connection.closing) return;
  if (size_or_error == UV_EOF) {
    connection.input_ended = true;
    connection.with_protocol([](auto& protocol) { protocol.end_of_input(); });
  } else if (size_or_error < 0) {
    return close_connection(connection);
  } else {
    connection.share -= static_cast<unsigned>(size_or_error);
    connection.traffic.received_bytes += static_cast<std::size_t>(size_or_error);
    if (connection.surplus && take_place()) end_surplus(connection);
    const std::string_view bytes(read_buffer_.data(), static_cast<std::size_t>(size_or_error));
    if (!std::exchange(connection.received_any, true)) detect_tls(connection, bytes);
    if (connection.tls) {
      decrypt(connection, bytes);
    } else {
      connection.receive(arrival_time(), bytes);
    }
  }
  after_progress(connection);
}

void HttpServer::sweep() {
  common_lines_ = date_line();
  ++sweep_count_;
  const auto wall = std::chrono::system_clock::now();
  for (auto& [id, connection] : connections_) {
    handler_.carried(id, std::exchange(connection->traffic, {}));
    if (connection->peer.certificate && !connection->closing) mind_certificate(*connection, wall);
    if (connection->closing) continue;
    // Nothing is read from a client that has closed its side, so a reset is noticed only here.
    const bool checks = connection->input_ended || (id + sweep_count_) % kSweepsPerCheck == 0;
    const bool stalls = connection->awaits_handshake() &&
                        now() - connection->accepted >= options_.limits.head_timeout;
    const auto expires = [this](auto& protocol) { return protocol.expire(now()); };
    if (stalls || connection->with_protocol(expires) ||
        (checks && has_lost_peer(connection->tcp))) {
      close_connection(*connection);
    } else {
      const bool unread = checks && !connection->reads();
      if (unread && has_ended(connection->tcp)) {
        connection->with_protocol([](auto& protocol) { protocol.abandon(); });
      }
      after_progress(*connection);
    }
  }
}

// A client that comes back with the same certificate keeps its connection for half the time that is
// left. Answers that are being sent go on.
void HttpServer::mind_certificate(Connection& connection,
                                  std::chrono::system_clock::time_point wall) {
  // In finer units, the year 9999 would overflow.
  const auto left =
      connection.peer.certificate->expires - std::chrono::floor<std::chrono::seconds>(wall);
  if (left > kCertificateMargin || left > now() - connection.accepted) return;
  if (connection.grpc) return connection.grpc->announce_leaving(now());
  connection.http.limit_to_one_request();
  if (left <= Duration::zero() && connection.http.idle()) close_connection(connection);
}

void HttpServer::set_serves_grpc(bool serves) {
  if (std::exchange(serves_grpc_, serves) == serves || serves) return;
  for (auto& [id, connection] : connections_) {
    if (connection->closing || !connection->grpc) continue;
    connection->grpc->drain(now());
    after_progress(*connection);
  }
}

void HttpServer::begin_drain() {
  draining_ = true;
  for (auto& [id, connection] : connections_) {
    if (connection->closing) continue;
    connection->with_protocol([&](auto& protocol) { protocol.drain(now()); });
    after_progress(*connection);
  }
}

void HttpServer::stop_listening() {
  if (!draining_) begin_drain();
  if (listener_) listener_->accept_waiting();
  listener_.reset();
}

void HttpServer::drain(std::function<void()> drained) {
  stop_listening();
  drained_ = std::move(drained);
  for (auto& [id, connection] : connections_) {
    if (!connection->grpc && connection->http.idle()) close_connection(*connection);
  }
  report_drained();
}

void HttpServer::report_drained() {
  if (drained_ && connections_.empty()) std::exchange(drained_, nullptr)();
}

void HttpServer::close(std::function<void()> closed) {
  ANCHOR_ASSERT(!closing_);
  closing_ = true;
  listener_.reset();
  close_handle(prepare_);
  close_handle(check_);
  close_handle(more_parts_);
  close_handle(sweep_timer_);
  for (auto& [id, connection] : connections_) close_connection(*connection);
  open_handles_.when_none_left(std::move(closed));
}

void HttpServer::close_connection(Connection& connection) {
  if (connection.closing) return;
  connection.closing = true;
  if (!connection.surplus) --group_.served_count;
  ++group_.closed_count;
  end_surplus(connection);
  connection.with_protocol([](auto& protocol) { protocol.abandon(); });
  uv_close(as_uv_handle(connection.tcp), [](uv_handle_t* handle) {
    auto& gone = *static_cast<Connection*>(handle->data);
    HttpServer& server = gone.server;
    if (gone.dirty) std::erase(server.dirty_, &gone);
    server.set_held(gone, 0);
    server.handler_.carried(gone.id, gone.traffic);
    gone.grpc.reset();
    server.handler_.disconnected(gone.id);
    server.connections_.erase(gone.id);
    server.report_drained();
    // Must come last, because it may destroy the server.
    server.open_handles_.remove();
  });
}

template <typename Handle>
void HttpServer::close_handle(Handle& handle) {
  open_handles_.add();
  uv_close(as_uv_handle(handle), [](uv_handle_t* closed) {
    static_cast<HttpServer*>(closed->data)->open_handles_.remove();
  });
}

// --- TLS ----------------------------------------------------------------------------------------

void HttpServer::detect_tls(Connection& connection, std::string_view bytes) {
  const char first = bytes.front();
  if (begins_tls(first) && tls_.context && !connection.peer.entrance.never_tls) {
    connection.tls = std::make_unique<TlsEngine>(*tls_.context);
    connection.peer.uses_tls = true;
  } else if (begins_tls(first)) {
    report_tls(
        connection,
        "TLS handshake on a plain HTTP port: use http://, or start this server with --tls-cert");
  } else if (!connection.allows_plain()) {
    report_tls(connection, "plain request to an HTTP port that requires TLS");
    if (bytes.starts_with(kHttp2PrefaceLine)) connection.detect_grpc(arrival_time(), bytes);
    connection.preface_rest = {};
    connection.with_protocol([](auto& protocol) {
      protocol.reject({400, "tls_required", "this port uses TLS: use https://"});
    });
  }
  if (!connection.tls) handler_.connected(connection.id, connection.peer);
}

void HttpServer::decrypt(Connection& connection, std::string_view bytes) {
  // Input after the last answer is read only to be discarded.
  if (connection.shut_down) return;
  const bool shakes_hands = connection.awaits_handshake();
  handshakes_in_turn_ += shakes_hands ? 1 : 0;
  decrypted_.clear();
  if (const Result<void> received = connection.tls->receive(bytes, decrypted_); !received) {
    report_tls(connection, "TLS: " + received.error().message);
    connection.send_alert();
    return close_connection(connection);
  }
  // A client that does not read could make TLS produce alerts without end.
  if (connection.tls->output().size() > options_.limits.output_bytes)
    return close_connection(connection);
  if (shakes_hands && connection.tls->established()) {
    connection.peer.certificate = connection.tls->certificate();
    handler_.connected(connection.id, connection.peer);
  }
  if (!decrypted_.empty()) connection.receive(arrival_time(), decrypted_);
}

// Replaces the output that is about to be written by its encrypted form.
void HttpServer::encrypt(Connection& connection) {
  connection.writing.collect(0, pieces_);
  for (const ByteView piece : pieces_) connection.tls->send(as_text(piece));
  connection.writing.clear();
  connection.writing.swap_text(connection.tls->output());
  if (connection.tls->failed()) close_connection(connection);
}

void HttpServer::report_tls(const Connection& connection, const std::string& reason) const {
  if (options_.tls_refused) options_.tls_refused(connection.peer.address, reason);
}

}  // namespace anchor::io
