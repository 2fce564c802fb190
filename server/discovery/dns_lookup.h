#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/net/host_port.h"

// Lookups with the system's resolver. They block, and may run on any thread.
namespace anchor::server {

// Returns the targets of a name's SRV records, at least one. Ignores priorities and weights.
Result<std::vector<io::HostPort>> look_up_srv(const std::string& name);

// Returns the IPv4 and IPv6 addresses of a host, at least one.
Result<std::vector<std::string>> look_up_host(const std::string& host);

}  // namespace anchor::server
