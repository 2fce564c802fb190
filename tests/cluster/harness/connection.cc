#include "tests/cluster/harness/connection.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <utility>

#include "io/net/reserved_port.h"
#include "io/net/socket_address.h"
#include "io/storage/file.h"

namespace anchor::cluster {

const char* loopback_host() {
  static const char* const kHost = io::ReservedPort().host();
  return kHost;
}

std::string Endpoint::text() const {
  return io::to_text(io::HostPort{address, port});
}

Result<Connection> Connection::open(const Endpoint& endpoint, Duration patience) {
  const auto address = io::numeric_address({endpoint.address, endpoint.port});
  if (!address) return failure(endpoint.address + " is not an IP address");
  Connection connection(::socket(address->ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  // On Linux, this limits both connect(2) and send(2).
  const auto us = std::chrono::duration_cast<std::chrono::microseconds>(patience).count();
  const timeval longest{.tv_sec = us / 1'000'000, .tv_usec = us % 1'000'000};
  ::setsockopt(connection.socket_, SOL_SOCKET, SO_SNDTIMEO, &longest, sizeof(longest));
  if (::connect(connection.socket_, reinterpret_cast<const sockaddr*>(&*address),
                io::size_of(*address)) != 0) {
    return std::unexpected(io::system_error("connect", errno));
  }
  const int yes = 1;
  ::setsockopt(connection.socket_, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof(yes));
  return connection;
}

Connection::Connection(Connection&& other) noexcept
    : socket_(std::exchange(other.socket_, -1)), tls_(std::move(other.tls_)) {}

Connection& Connection::operator=(Connection&& other) noexcept {
  std::swap(socket_, other.socket_);
  std::swap(tls_, other.tls_);
  return *this;
}

Connection::~Connection() {
  if (socket_ >= 0) ::close(socket_);
}

Result<void> Connection::start_tls(const io::TlsContext& context, const std::string& host) {
  tls_ = std::make_unique<io::TlsEngine>(context, host);
  while (true) {
    if (auto sent = send(""); !sent || tls_->established()) return sent;
    const auto bytes = receive_from_socket(kPatience);
    if (!bytes) return std::unexpected(bytes.error());
    if (bytes->empty()) return failure("the connection was closed during the TLS handshake");
    std::string unasked;
    if (auto received = tls_->receive(*bytes, unasked); !received) return received;
  }
}

Result<void> Connection::send(std::string_view bytes) {
  if (!tls_) return send_to_socket(bytes);
  tls_->send(bytes);
  return send_to_socket(std::exchange(tls_->output(), {}));
}

Result<std::string> Connection::receive(Duration patience) {
  if (!tls_) return receive_from_socket(patience);
  std::string plain;
  while (plain.empty() && !tls_->input_ended()) {
    auto bytes = receive_from_socket(patience);
    if (!bytes || bytes->empty()) return bytes;
    const auto received = tls_->receive(*bytes, plain);
    if (!received) return std::unexpected(received.error());
  }
  return plain;
}

Result<void> Connection::send_to_socket(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t sent = ::send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent < 0) return std::unexpected(io::system_error("send", errno));
    bytes.remove_prefix(static_cast<std::size_t>(sent));
  }
  return {};
}

Result<std::string> Connection::receive_from_socket(Duration patience) {
  pollfd readable{.fd = socket_, .events = POLLIN, .revents = 0};
  const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(patience).count();
  if (::poll(&readable, 1, static_cast<int>(ms)) != 1) return failure("timed out");
  std::array<char, 1 << 16> buffer{};
  const ssize_t size = ::recv(socket_, buffer.data(), buffer.size(), 0);
  if (size < 0) return std::unexpected(io::system_error("receive", errno));
  return std::string(buffer.data(), static_cast<std::size_t>(size));
}

Result<std::string> Connection::receive_all() {
  std::string all;
  while (true) {
    pollfd readable{.fd = socket_, .events = POLLIN, .revents = 0};
    if (::poll(&readable, 1, 60'000) != 1) return failure("not closed; received: " + all);
    const auto some = receive();
    if (!some || some->empty()) return all;
    all += *some;
  }
}

void Connection::finish() {
  ::shutdown(socket_, SHUT_WR);
}

}  // namespace anchor::cluster
