#include "cli/http/host_names.h"

#include <arpa/inet.h>

#include "io/net/host_port.h"

namespace anchor::cli {

io::NameCache& host_names() {
  // Never destroyed, since threads of the program may use it while the program exits.
  static auto* const kCache = new io::NameCache(10s);
  return *kCache;
}

std::optional<std::string> name_to_look_up(const std::string& endpoint) {
  const std::string host = io::parse_host_port(endpoint).value_or(io::HostPort()).host;
  in_addr ipv4{};
  const bool numeric = host.contains(':') || ::inet_pton(AF_INET, host.c_str(), &ipv4) == 1;
  // libcurl takes these names for the loopback, as RFC 6761 says.
  const bool local = host == "localhost" || host.ends_with(".localhost");
  return host.empty() || numeric || local ? std::nullopt : std::optional(host);
}

void begin_lookups(const std::vector<std::string>& endpoints) {
  for (const std::string& endpoint : endpoints) {
    if (const auto host = name_to_look_up(endpoint)) static_cast<void>(host_names().find(*host));
  }
}

std::string resolved_endpoint(const std::string& endpoint, const io::IpAddresses& addresses) {
  std::string entry = endpoint;
  for (const std::string& ip : addresses) {
    entry += entry.size() == endpoint.size() ? ":" : ",";
    entry += ip.contains(':') ? "[" + ip + "]" : ip;
  }
  return entry;
}

}  // namespace anchor::cli
