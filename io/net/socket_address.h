#pragma once

#include <sys/socket.h>
#include <uv.h>

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/net/host_port.h"

namespace anchor::io {

// Returns all addresses of a host, at least one, without duplicates; port 0 stays 0. Blocks during
// the lookup, so it is for programs that have nothing else to do yet.
Result<std::vector<sockaddr_storage>> resolve_all_now(uv_loop_t* loop, const HostPort& address);

// Returns the address if the host is an IP address; nullopt if it is a name, which needs a lookup.
std::optional<sockaddr_storage> numeric_address(const HostPort& address);

// Returns whether this process can open sockets for IPv6.
bool supports_ipv6();

// Returns the size to pass to calls that take an address and its size.
socklen_t size_of(const sockaddr_storage& address);

void set_port(sockaddr_storage& address, std::uint16_t port);

// Returns the port that a socket is bound to.
std::uint16_t local_port(int socket);

// Returns a text such as "127.0.0.1:80" or "[::1]:80".
std::string to_text(const sockaddr_storage& address);

// Returns such a text for the other side of a connection, or says that the connection is closed.
// A client with IPv4 has the same text on a socket for both families.
std::string peer_address(const uv_tcp_t& tcp);

}  // namespace anchor::io
