#include "io/net/tcp_listener.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <expected>
#include <utility>

#include "io/net/socket_address.h"
#include "io/net/unix_socket.h"

namespace anchor::io {
namespace {

constexpr int kBacklog = 1024;
constexpr std::uint64_t kPauseMs = 100;

// Returns the socket, or libuv's error. Unless it `listens`, the socket is only bound.
int listen_on(const sockaddr_storage& address, bool listens) {
  const int socket = ::socket(address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (socket < 0) return -errno;
  const int on = 1;
  const int off = 0;
  // "::" means all addresses, including those of IPv4, whatever the system's default is.
  const bool both = address.ss_family != AF_INET6 ||
                    ::setsockopt(socket, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof(off)) == 0;
  // A port is free even if its last connections are still in TIME_WAIT.
  if (both && ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) == 0 &&
      ::bind(socket, reinterpret_cast<const sockaddr*>(&address), size_of(address)) == 0 &&
      (!listens || ::listen(socket, kBacklog) == 0)) {
    return socket;
  }
  const int error = -errno;
  ::close(socket);
  return error;
}

// Returns sockets that listen at these addresses, all on one port, or libuv's error. Addresses that
// this host does not have are skipped, unless none is left: many hosts have a name for the IPv6
// loopback without having IPv6.
std::expected<std::vector<int>, int> listen_on_all(std::vector<sockaddr_storage> addresses,
                                                   std::uint16_t port, bool listens = true) {
  std::vector<int> sockets;
  int missing = UV_EADDRNOTAVAIL;
  for (sockaddr_storage& address : addresses) {
    set_port(address, port);
    const int socket = listen_on(address, listens);
    if (socket >= 0) {
      sockets.push_back(socket);
      port = local_port(socket);
    } else if (socket == UV_EADDRNOTAVAIL || socket == UV_EAFNOSUPPORT) {
      missing = socket;
    } else {
      for (const int opened : sockets) ::close(opened);
      return std::unexpected(socket);
    }
  }
  if (sockets.empty()) return std::unexpected(missing);
  return sockets;
}

}  // namespace

Result<std::unique_ptr<TcpListener>> TcpListener::listen(uv_loop_t* loop, HandleCount& open_handles,
                                                         const std::string& host,
                                                         std::uint16_t port, Handlers handlers) {
  const HostPort where{host, port};
  const std::string problem = "cannot listen on " + to_text(where);
  auto addresses = resolve_all_now(loop, where);
  if (!addresses) return failure(problem + ": " + addresses.error().message);
  const auto sockets = listen_on_all(std::move(*addresses), port);
  if (!sockets) return failure(describe_uv_error(problem, sockets.error()));
  return std::unique_ptr<TcpListener>(
      new TcpListener(loop, open_handles, *sockets, std::move(handlers)));
}

Result<std::unique_ptr<TcpListener>> TcpListener::listen_at(uv_loop_t* loop,
                                                            HandleCount& open_handles,
                                                            const std::string& path,
                                                            Handlers handlers) {
  const int socket = TRY(listen_at_path(path, kBacklog));
  std::unique_ptr<TcpListener> listener(
      new TcpListener(loop, open_handles, {socket}, std::move(handlers)));
  listener->path_ = path;
  return listener;
}

Result<void> TcpListener::check(uv_loop_t* loop, const std::string& host, std::uint16_t port) {
  const HostPort where{host, port};
  const std::string problem = "cannot listen on " + to_text(where);
  auto addresses = resolve_all_now(loop, where);
  if (!addresses) return failure(problem + ": " + addresses.error().message);
  const auto sockets = listen_on_all(std::move(*addresses), port, /*listens=*/false);
  if (!sockets && sockets.error() != UV_EADDRINUSE)
    return failure(describe_uv_error(problem, sockets.error()));
  for (const int socket : sockets.value_or(std::vector<int>())) ::close(socket);
  return {};
}

TcpListener::TcpListener(uv_loop_t* loop, HandleCount& open_handles,
                         const std::vector<int>& sockets, Handlers handlers)
    : handlers_(std::move(handlers)), pause_(new Handle<uv_timer_t>{open_handles, this}) {
  uv_timer_init(loop, &pause_->handle);
  pause_->handle.data = pause_.get();
  open_handles.add();
  for (const int socket : sockets) {
    HandlePointer<uv_poll_t> poll(new Handle<uv_poll_t>{open_handles, this});
    uv_poll_init(loop, &poll->handle, socket);
    poll->handle.data = poll.get();
    open_handles.add();
    sockets_.push_back({socket, std::move(poll)});
  }
  start();
}

TcpListener::~TcpListener() {
  if (!path_.empty()) ::unlink(path_.c_str());
  for (Socket& socket : sockets_) {
    socket.poll.reset();
    ::close(socket.descriptor);
  }
}

void TcpListener::start() {
  for (const Socket& socket : sockets_) {
    uv_poll_start(&socket.poll->handle, UV_READABLE, [](uv_poll_t* poll, int, int) {
      // A stream of new connections must not keep the loop from its other work.
      constexpr std::size_t kPerTurn = 256;
      static_cast<Handle<uv_poll_t>*>(poll->data)->listener->accept_waiting(kPerTurn);
    });
  }
}

void TcpListener::pause(std::uint64_t milliseconds) {
  for (const Socket& socket : sockets_) uv_poll_stop(&socket.poll->handle);
  uv_timer_start(
      &pause_->handle,
      [](uv_timer_t* timer) { static_cast<Handle<uv_timer_t>*>(timer->data)->listener->start(); },
      milliseconds, /*repeat=*/0);
}

void TcpListener::accept_waiting(std::size_t most) {
  for (const Socket& socket : sockets_) {
    const int error = accept_from(socket.descriptor, most);
    if (error == 0) continue;
    pause(kPauseMs);
    return handlers_.failed(Error{describe_uv_error("cannot accept a connection", error)});
  }
}

int TcpListener::accept_from(int socket, std::size_t most) {
  while (!handlers_.has_room || handlers_.has_room()) {
    const int connection = ::accept4(socket, nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (connection >= 0) {
      hand_on(connection);
      if (--most == 0) return 0;
    } else if (errno != EINTR && errno != ECONNABORTED) {
      return errno == EAGAIN ? 0 : -errno;
    }
  }
  pause(1);
  return 0;
}

void TcpListener::hand_on(int connection) {
  if (handlers_.accepted) return handlers_.accepted(connection);
  bool taken = false;
  handlers_.waiting([&](uv_tcp_t& tcp) {
    const int error = uv_tcp_open(&tcp, connection);
    taken = error == 0;
    return error;
  });
  if (!taken) ::close(connection);
}

std::uint16_t TcpListener::port() const {
  return local_port(sockets_.front().descriptor);
}

}  // namespace anchor::io
