#pragma once

#include <string>

#include "io/net/host_port.h"

// A pinned address, "name@10.0.0.7:9001", selects one of several servers behind a DNS name. The
// connection goes to the IP address, and the server's certificate must be valid for the name.
// Pinned addresses are neither stored nor sent.
namespace anchor::io {

std::string pinned_address(const HostPort& name, const std::string& ip);

// Returns the "host:port" to connect to. An address that is not pinned stays as it is.
std::string dialled_address(const std::string& address);

// Returns the "host:port" with the host that a certificate must name. An address that is not pinned
// stays as it is.
std::string named_address(const std::string& address);

}  // namespace anchor::io
