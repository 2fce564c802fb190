#pragma once

#include <optional>
#include <string>
#include <vector>

#include "io/net/name_cache.h"

// The lookups of all clients in this process. libcurl's own would count towards each attempt to
// connect, and would outlast its timeout.
namespace anchor::cli {

io::NameCache& host_names();

// Returns the host of an endpoint ("host:port") if it needs a lookup.
std::optional<std::string> name_to_look_up(const std::string& endpoint);

// Begins to look up all endpoints, so that a slow name server takes its time only once.
void begin_lookups(const std::vector<std::string>& endpoints);

// Returns the entry for CURLOPT_RESOLVE that gives an endpoint these addresses.
std::string resolved_endpoint(const std::string& endpoint, const io::IpAddresses& addresses);

}  // namespace anchor::cli
