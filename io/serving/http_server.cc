#include "io/serving/http_server.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <ctime>
#include <utility>

#include "core/base/assert.h"
#include "core/base/hash.h"
#include "io/net/socket_address.h"
#include "io/net/tcp_liveness.h"

namespace anchor::io {
namespace {

constexpr Duration kSweepInterval = 500ms;
// Each connection is checked for a vanished client once in this many sweeps.
constexpr std::uint64_t kSweepsPerCheck = 4;

// Returns the time for which this thread has run.
Duration processor_time() {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return std::chrono::floor<Duration>(std::chrono::seconds(used.tv_sec) +
                                      std::chrono::nanoseconds(used.tv_nsec));
}

}  // namespace

// Exists until libuv has closed its handle. It has many fields because it is a plain record of a
// socket, and of its places in the server's queues.
struct HttpServer::Connection : ProtocolStack {
  Connection(HttpServer& owner, std::uint64_t connection_id)
      : ProtocolStack(connection_id, owner.shared_, owner.now()), server(owner) {}

  bool needs_turn() const { return request_waits || input_waits || output_waits || part_due(); }

  // Tries once to send the last bytes of TLS, which are an alert.
  void send_alert() {
    const uv_buf_t buffer =
        uv_buf_init(tls->output().data(), static_cast<unsigned>(tls->output().size()));
    if (buffer.len > 0) uv_try_write(as_uv_stream(tcp), &buffer, 1);
    tls->output().clear();
  }

  HttpServer& server;
  uv_tcp_t tcp{};
  uv_write_t write_request{};
  uv_shutdown_t shutdown_request{};
  const Instant accepted = server.now();
  HttpOutput writing;             // empty unless a write is in flight
  std::size_t written_bytes = 0;  // of that output
  std::size_t held_bytes = 0;     // as counted by the server
  HttpTraffic traffic;
  std::uint64_t read_in_turn = 0;  // the last turn of the loop in which libuv has read
  Duration last_slice{};
  bool has_read = false;
  bool awaits_turn = false;
  bool request_waits = false;
  bool input_waits = false;
  bool output_waits = false;
  bool awaits_room = false;  // in the socket
  bool dirty = false;
  bool reading = false;
  bool input_ended = false;
  bool shut_down = false;
  bool closing = false;
};

HttpServer::HttpServer(uv_loop_t* loop, const HttpServerOptions& options, HttpHandler& handler)
    : loop_(loop),
      options_(options),
      handler_(handler),
      group_(options.group != nullptr ? *options.group : own_group_) {
  prepare_.data = check_.data = more_turns_.data = this;
  uv_prepare_init(loop_, &prepare_);
  uv_prepare_start(&prepare_,
                   [](uv_prepare_t* prepare) { static_cast<HttpServer*>(prepare->data)->flush(); });
  uv_check_init(loop_, &check_);
  uv_check_start(&check_, [](uv_check_t* check) {
    auto& server = *static_cast<HttpServer*>(check->data);
    ++server.turn_;
    server.serve_round();
    server.flush();
  });
  uv_idle_init(loop_, &more_turns_);
  sweep_timer_.emplace(loop_, [this] { sweep(); }).start(kSweepInterval, kSweepInterval);
  shared_.rules = {.hosts = options_.hosts,
                   .closed_gateway = options_.closed_gateway,
                   .respond = std::bind_front(&HttpServer::respond, this)};
  shared_.common_lines = date_line();
}

HttpServer::~HttpServer() {
  ANCHOR_ASSERT(closing_ && open_handles_.none());
}

Result<void> HttpServer::listen(const std::string& host, std::uint16_t port) {
  ANCHOR_ASSERT(!listener_ && !closing_);
  const auto failed = [this](const Error& error) {
    if (options_.accept_failed) options_.accept_failed(error);
  };
  listener_ = TRY(TcpListener::listen(
      loop_, open_handles_, host, port,
      {.failed = failed, .accepted = [this](int socket) { adopt(socket, ++last_id_); }}));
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
  connection.peer.client = hash_bytes(as_bytes(connection.peer.host()));
  // The last places are for one request each, so that clients take turns.
  connection.scarce =
      !served || *served > options_.connection_count - options_.connection_count / 64;
  if (connection.scarce) connection.http.limit_to_one_request();
  connection.peer.entrance = entrance;
  connection.http.set_port(entrance.port);
  if (shared_.draining) connection.http.drain(now());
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
    if (connection->part_due()) await_turn(*connection);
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
  takes_next_request_ = true;
  waiting->with_protocol([&](auto& protocol) { protocol.proceed(arrival_time()); });
  takes_next_request_ = false;
  after_progress(*waiting);
}

void HttpServer::proceed_messages(std::uint64_t connection) {
  Connection* waiting = find({connection});
  if (waiting == nullptr || !waiting->grpc) return;
  waiting->grpc->proceed_messages(arrival_time());
  after_progress(*waiting);
}

void HttpServer::resume(HttpTicket ticket) {
  Connection* connection = find(ticket);
  if (connection == nullptr) return;
  if (connection->grpc) {
    connection->grpc->resume(ticket.sequence);
    if (connection->part_due()) await_turn(*connection);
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
  turns_.pause();
  // By index, because dirty_ grows if a waiting request is answered during this loop.
  for (std::size_t i = 0; i < dirty_.size(); ++i) {
    Connection& connection = *dirty_[i];
    connection.dirty = false;
    connection.output_waits = !turns_.has_time(exact_now());
    connection.output_waits ? await_turn(connection) : write(connection);
  }
  report_answers();
  turns_.pause();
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
  report_answers();
  if (connection.grpc && !connection.closing) connection.grpc->take_waiting(now());
  if (connection.closing) return;
  if (connection.writing.empty()) {
    if (!connection.grpc && connection.http.part_due()) return await_turn(connection);
    if (!connection.has_output()) {
      if (!connection.grpc) connection.http.take_waiting(now());
      return after_progress(connection);
    }
    if (!connection.take_output(now(), connection.writing)) return close_connection(connection);
    connection.traffic.sent_bytes += connection.writing.size_bytes();
  }
  if (!connection.awaits_room && !send(connection)) return close_connection(connection);
  after_progress(connection);
}

bool HttpServer::send(Connection& connection) {
  uv_stream_t* stream = as_uv_stream(connection.tcp);
  const auto has_rest = [&] {
    connection.writing.collect(connection.written_bytes, shared_.pieces);
    to_uv_buffers(shared_.pieces, buffers_);
    return !buffers_.empty();
  };
  const int written =
      has_rest() ? uv_try_write(stream, buffers_.data(), static_cast<unsigned>(buffers_.size()))
                 : 0;
  if (written < 0 && written != UV_EAGAIN) return false;
  connection.written_bytes += static_cast<std::size_t>(std::max(written, 0));
  if (!has_rest()) {
    connection.writing.clear();
    connection.written_bytes = 0;
    connection.with_protocol([&](auto& protocol) { protocol.written(now()); });
    return true;
  }
  // libuv would write to all sockets with room at once. It gets only a little, to report that room.
  constexpr std::size_t kLittle = 4 << 10;
  buffers_.front().len = std::min(buffers_.front().len, kLittle);
  connection.written_bytes += buffers_.front().len;
  connection.awaits_room = true;
  connection.write_request.data = &connection;
  return uv_write(&connection.write_request, stream, buffers_.data(), 1,
                  [](uv_write_t* request, int status) {
                    auto& sent = *static_cast<Connection*>(request->data);
                    sent.awaits_room = false;
                    status == 0 ? sent.server.mark_dirty(sent) : sent.server.close_connection(sent);
                  }) == 0;
}

// --- Turns --------------------------------------------------------------------------------------

bool HttpServer::defers_request(std::uint64_t connection) {
  if (std::exchange(takes_next_request_, false) || turns_.has_time(exact_now())) return false;
  Connection& deferred = *connections_.at(connection);
  deferred.request_waits = true;
  await_turn(deferred);
  return true;
}

void HttpServer::await_turn(Connection& connection) {
  if (connection.closing || std::exchange(connection.awaits_turn, true)) return;
  const Sender sender{connection.peer.client, connection.id};
  if (connection.may_be_in_handshake() && connection.peer.entrance.port != HttpPort::kMetrics) {
    turns_.wait_for_handshake(sender, connection.has_read, exact_now());
  } else {
    turns_.wait(sender, connection.last_slice);
  }
  uv_idle_start(&more_turns_, [](uv_idle_t*) {});
}

void HttpServer::serve_round() {
  if (turns_.empty()) return;
  turns_.begin_round(exact_now(), processor_time());
  while (const auto id = turns_.begin_slice()) {
    Connection* connection = find({*id});
    if (connection == nullptr) continue;
    const std::size_t bytes = serve_slice(*connection);
    connection->last_slice = turns_.end_slice(exact_now(), processor_time(), bytes);
    connection->awaits_turn = false;
    if (connection->needs_turn()) await_turn(*connection);
  }
  if (turns_.empty()) uv_idle_stop(&more_turns_);
}

std::size_t HttpServer::serve_slice(Connection& connection) {
  std::size_t bytes = 0;
  if (std::exchange(connection.request_waits, false)) proceed(connection.id);
  // Further input would only pile up behind a waiting request.
  if (connection.input_waits && !connection.request_waits) bytes += read_waiting(connection);
  if (connection.part_due() && !connection.closing) bytes += make_part(connection);
  // Parts that follow each other leave in one write.
  if (std::exchange(connection.output_waits, false) || !connection.part_due()) write(connection);
  return bytes;
}

std::size_t HttpServer::read_waiting(Connection& connection) {
  connection.input_waits = false;
  uv_os_fd_t socket = -1;
  if (!connection.reads() || connection.input_ended ||
      uv_fileno(as_uv_handle(connection.tcp), &socket) != 0)
    return 0;
  const ssize_t size = ::read(socket, read_buffer_.data(), read_size());
  const int error = size == 0 ? UV_EOF : errno == EAGAIN || errno == EINTR ? 0 : -errno;
  connection.input_waits = size == read_size();
  received(connection, size > 0 ? size : error);
  return static_cast<std::size_t>(std::max<ssize_t>(size, 0));
}

std::size_t HttpServer::make_part(Connection& connection) {
  const std::size_t before = connection.protocol_bytes();
  connection.with_protocol([](auto& protocol) { protocol.make_part(); });
  const std::size_t after = connection.protocol_bytes();
  after_progress(connection);
  return std::max(kPartCost, after - std::min(before, after));
}

// --- Sockets ------------------------------------------------------------------------------------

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
  if (part_due) await_turn(connection);
  const bool writes = connection.has_output() && connection.writing.empty();
  if (connection.grpc ? writes || connection.grpc->has_waiting() : writes && !part_due) {
    mark_dirty(connection);
  }

  follow_reading(connection);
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

void HttpServer::follow_reading(Connection& connection) {
  const bool reads = connection.reads() && !connection.input_ended && !connection.input_waits;
  if (reads && !connection.reading) {
    uv_read_start(
        as_uv_stream(connection.tcp),
        [](uv_handle_t* handle, std::size_t, uv_buf_t* buffer) {
          auto& reader = *static_cast<Connection*>(handle->data);
          *buffer =
              uv_buf_init(reader.server.read_buffer_.data(), reader.server.share_of_turn(reader));
        },
        [](uv_stream_t* stream, ssize_t size_or_error, const uv_buf_t*) {
          auto& read_from = *static_cast<Connection*>(stream->data);
          read_from.server.received(read_from, size_or_error);
        });
  } else if (!reads && connection.reading) {
    uv_read_stop(as_uv_stream(connection.tcp));
  }
  connection.reading = reads;
}

// All connections get the same share, but at least enough to make a read worthwhile.
unsigned HttpServer::read_size() const {
  constexpr std::size_t kLeast = 4 << 10;
  const std::size_t share = options_.turn_bytes / connections_.size();
  return static_cast<unsigned>(std::clamp<std::size_t>(share, kLeast, kReadBufferBytes));
}

unsigned HttpServer::share_of_turn(Connection& connection) {
  const bool is_first = std::exchange(connection.read_in_turn, turn_) != turn_;
  return is_first && !connection.request_waits && turns_.has_time(exact_now()) ? read_size() : 0;
}

void HttpServer::received(Connection& connection, ssize_t size_or_error) {
  if (connection.closing) return;
  if (size_or_error == UV_ENOBUFS) {
    connection.input_waits = true;
    await_turn(connection);
  } else if (size_or_error == UV_EOF) {
    connection.input_ended = true;
    connection.with_protocol([](auto& protocol) { protocol.end_of_input(); });
  } else if (size_or_error < 0) {
    return close_connection(connection);
  } else if (size_or_error > 0) {
    const std::string_view bytes(read_buffer_.data(), static_cast<std::size_t>(size_or_error));
    connection.traffic.received_bytes += bytes.size();
    // A client that has closed its side after its first message can never complete the handshake.
    if (!std::exchange(connection.has_read, true) && begins_tls(bytes.front()) &&
        has_ended(connection.tcp))
      return close_connection(connection);
    if (connection.surplus && take_place()) end_surplus(connection);
    // Input after the last answer is read only to be discarded.
    if (!connection.shut_down && !connection.receive(arrival_time(), bytes)) {
      connection.send_alert();
      return close_connection(connection);
    }
  }
  after_progress(connection);
}

void HttpServer::sweep() {
  shared_.common_lines = date_line();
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
    // A client is not late while the server makes it wait.
    const bool is_excused =
        connection->input_waits && !connection->shut_down && !connection->awaits_room;
    if ((!is_excused && (stalls || connection->with_protocol(expires))) ||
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
  if (shared_.tls.context && shared_.tls.context->revokes(*connection.peer.certificate))
    return close_connection(connection);
  // In finer units, the year 9999 would overflow.
  const auto left =
      connection.peer.certificate->expires - std::chrono::floor<std::chrono::seconds>(wall);
  if (left > kCertificateMargin || left > now() - connection.accepted) return;
  if (connection.grpc) return connection.grpc->announce_leaving(now());
  connection.http.limit_to_one_request();
  if (left <= Duration::zero() && connection.http.idle()) close_connection(connection);
}

void HttpServer::set_serves_grpc(bool serves) {
  if (std::exchange(shared_.serves_grpc, serves) == serves || serves) return;
  for (auto& [id, connection] : connections_) {
    if (connection->closing || !connection->grpc) continue;
    connection->grpc->drain(now());
    after_progress(*connection);
  }
}

void HttpServer::begin_drain() {
  shared_.draining = true;
  for (auto& [id, connection] : connections_) {
    if (connection->closing) continue;
    connection->with_protocol([&](auto& protocol) { protocol.drain(now()); });
    after_progress(*connection);
  }
}

void HttpServer::stop_listening() {
  if (!shared_.draining) begin_drain();
  if (listener_) listener_->accept_waiting();
  listener_.reset();
}

void HttpServer::drain(std::function<void()> drained) {
  stop_listening();
  drained_ = std::move(drained);
  for (auto& [id, connection] : connections_) {
    if (!connection->grpc && connection->http.idle() && !connection->input_waits)
      close_connection(*connection);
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
  close_handle(more_turns_);
  sweep_timer_.reset();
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

}  // namespace anchor::io
