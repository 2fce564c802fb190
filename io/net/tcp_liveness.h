#pragma once

#include <uv.h>

namespace anchor::io {

// How a server notices clients that have lost power or their network, and so never close their
// connections: within 15 to 20 seconds.
//
// TCP_USER_TIMEOUT would do the same with less code, but it also ends the connection of a client
// that is alive and reads nothing for that long.

// Makes the kernel probe the other side while nothing is sent, and end the connection if it is
// silent.
void probe_when_idle(const uv_tcp_t& connection);

// Returns whether the other side has reset the connection, or has left data unacknowledged for too
// long. The kernel does not probe while data is unacknowledged, and would retransmit it for 15
// minutes.
bool has_lost_peer(const uv_tcp_t& connection);

// Returns whether the other side has closed its side, also if the end has not been read yet: a
// server does not read while requests wait for others.
bool has_ended(const uv_tcp_t& connection);

// Returns whether the other side answered the last probe, or is not due to answer one. It is false
// some ten seconds before the connection ends.
bool hears_peer(const uv_tcp_t& connection);

}  // namespace anchor::io
