#include "io/net/tcp_liveness.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cstdint>

namespace anchor::io {
namespace {

// In seconds. A connection ends 5 + 3 * 4 seconds after the other side was last heard.
constexpr int kIdleBeforeProbe = 5;
constexpr int kProbeInterval = 4;
constexpr int kProbeCount = 3;
// Probes are acknowledged every 5 seconds, so at least 10 of these have passed since data was sent.
constexpr std::uint32_t kLostMs = 15'000;
// A probe has been unanswered for more than a second.
constexpr std::uint32_t kSilentMs = 6'500;

// Returns -1 if the connection is closed.
int socket_of(const uv_tcp_t& connection) {
  uv_os_fd_t descriptor = -1;
  uv_fileno(reinterpret_cast<const uv_handle_t*>(&connection), &descriptor);
  return descriptor;
}

tcp_info info_of(const uv_tcp_t& connection) {
  tcp_info info{};
  socklen_t size = sizeof(info);
  ::getsockopt(socket_of(connection), IPPROTO_TCP, TCP_INFO, &info, &size);
  return info;
}

}  // namespace

// None of these can fail on a TCP socket.
void probe_when_idle(const uv_tcp_t& connection) {
  const int socket = socket_of(connection);
  const int on = 1;
  ::setsockopt(socket, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
  ::setsockopt(socket, IPPROTO_TCP, TCP_KEEPIDLE, &kIdleBeforeProbe, sizeof(int));
  ::setsockopt(socket, IPPROTO_TCP, TCP_KEEPINTVL, &kProbeInterval, sizeof(int));
  ::setsockopt(socket, IPPROTO_TCP, TCP_KEEPCNT, &kProbeCount, sizeof(int));
}

bool has_lost_peer(const uv_tcp_t& connection) {
  const tcp_info info = info_of(connection);
  return info.tcpi_state == TCP_CLOSE ||
         (info.tcpi_unacked > 0 && info.tcpi_last_ack_recv >= kLostMs);
}

bool has_ended(const uv_tcp_t& connection) {
  return info_of(connection).tcpi_state == TCP_CLOSE_WAIT;
}

bool hears_peer(const uv_tcp_t& connection) {
  const tcp_info info = info_of(connection);
  return info.tcpi_state != TCP_CLOSE && info.tcpi_last_ack_recv < kSilentMs;
}

}  // namespace anchor::io
