#include "io/net/socket_address.h"

#include <netinet/in.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstring>

#include "core/base/text.h"

namespace anchor::io {
namespace {

const sockaddr_in& as_ipv4(const sockaddr_storage& address) {
  return reinterpret_cast<const sockaddr_in&>(address);
}

const sockaddr_in6& as_ipv6(const sockaddr_storage& address) {
  return reinterpret_cast<const sockaddr_in6&>(address);
}

std::uint16_t port_of(const sockaddr_storage& address) {
  return ntohs(address.ss_family == AF_INET6 ? as_ipv6(address).sin6_port
                                             : as_ipv4(address).sin_port);
}

// Turns an address such as ::ffff:10.0.0.1 into that of IPv4, and returns any other unchanged.
sockaddr_storage unmapped(const sockaddr_storage& address) {
  const in6_addr& host = as_ipv6(address).sin6_addr;
  if (address.ss_family != AF_INET6 || !IN6_IS_ADDR_V4MAPPED(&host)) return address;
  sockaddr_in ipv4{};
  ipv4.sin_family = AF_INET;
  ipv4.sin_port = as_ipv6(address).sin6_port;
  ipv4.sin_addr.s_addr = host.s6_addr32[3];
  sockaddr_storage result{};
  std::memcpy(&result, &ipv4, sizeof(ipv4));
  return result;
}

}  // namespace

Result<std::vector<sockaddr_storage>> resolve_all_now(uv_loop_t* loop, const HostPort& address) {
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  uv_getaddrinfo_t lookup;
  const std::string port = std::to_string(address.port);
  // Without a callback, uv_getaddrinfo blocks.
  const int error =
      uv_getaddrinfo(loop, &lookup, nullptr, address.host.c_str(), port.c_str(), &hints);
  if (error != 0) return failure(uv_strerror(error));
  std::vector<sockaddr_storage> found;
  for (const addrinfo* each = lookup.addrinfo; each != nullptr; each = each->ai_next) {
    sockaddr_storage next{};
    std::memcpy(&next, each->ai_addr, each->ai_addrlen);
    const auto same = [&](const sockaddr_storage& other) {
      return to_text(other) == to_text(next);
    };
    if (std::ranges::none_of(found, same)) found.push_back(next);
  }
  uv_freeaddrinfo(lookup.addrinfo);
  return found;
}

std::optional<sockaddr_storage> numeric_address(const HostPort& address) {
  sockaddr_storage numeric{};
  const std::string& host = address.host;
  if (uv_ip4_addr(host.c_str(), address.port, reinterpret_cast<sockaddr_in*>(&numeric)) == 0)
    return numeric;
  auto& ipv6 = reinterpret_cast<sockaddr_in6&>(numeric);
  if (uv_ip6_addr(host.c_str(), address.port, &ipv6) != 0) return std::nullopt;
  // libuv takes a zone only for the name of an interface, not for its number.
  if (const std::size_t zone = host.find('%'); zone != std::string::npos && ipv6.sin6_scope_id == 0)
    ipv6.sin6_scope_id =
        static_cast<std::uint32_t>(parse_number(host.substr(zone + 1), 1, UINT32_MAX).value_or(0));
  return numeric;
}

bool supports_ipv6() {
  const int socket = ::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (socket >= 0) ::close(socket);
  return socket >= 0;
}

socklen_t size_of(const sockaddr_storage& address) {
  return address.ss_family == AF_INET6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
}

void set_port(sockaddr_storage& address, std::uint16_t port) {
  // The port is at the same offset in IPv4 and IPv6 addresses.
  reinterpret_cast<sockaddr_in&>(address).sin_port = htons(port);
}

std::uint16_t local_port(int socket) {
  sockaddr_storage address{};
  socklen_t size = sizeof(address);
  ::getsockname(socket, reinterpret_cast<sockaddr*>(&address), &size);
  return port_of(address);
}

std::string to_text(const sockaddr_storage& address) {
  std::array<char, INET6_ADDRSTRLEN> host{};
  if (address.ss_family == AF_INET6) {
    uv_ip6_name(&as_ipv6(address), host.data(), host.size());
  } else {
    uv_ip4_name(&as_ipv4(address), host.data(), host.size());
  }
  return to_text(HostPort{host.data(), port_of(address)});
}

std::string peer_address(const uv_tcp_t& tcp) {
  sockaddr_storage address{};
  int size = sizeof(address);
  if (uv_tcp_getpeername(&tcp, reinterpret_cast<sockaddr*>(&address), &size) != 0) {
    return "a closed connection";
  }
  return address.ss_family == AF_UNIX ? "unix-socket" : to_text(unmapped(address));
}

}  // namespace anchor::io
