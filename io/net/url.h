#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/net/host_port.h"

namespace anchor::io {

class NameCache;

// An address as etcd writes it: "http://host:port" or "https://host:port", or a Unix socket,
// "unix://path" or "unixs://path". The port may be zero. It is zero for a socket, unless that
// is a peer's and its path has the form HOST:PORT: as in etcd, only those are dialled.
struct Url {
  std::string text;  // as it was given, but with the scheme in lower case
  bool tls = false;
  HostPort address{};
  std::string socket_path{};  // empty unless this is a Unix socket
};

enum class UrlsFor : std::uint8_t { kPeers, kClients };

Result<Url> parse_url(std::string_view text, UrlsFor use = UrlsFor::kPeers);
// Parses 1 to 16 URLs, and keeps their order.
Result<std::vector<Url>> parse_urls(const std::vector<std::string>& texts,
                                    UrlsFor use = UrlsFor::kPeers);
// Does the same for a list with commas.
Result<std::vector<Url>> parse_url_list(std::string_view list, UrlsFor use = UrlsFor::kPeers);

std::vector<std::string> texts_of(const std::vector<Url>& urls);
// Returns whether the URL's host is a loopback address or a wildcard.
bool is_local(const Url& url);
// Returns the address by which a server with these URLs is known. It does not depend on their
// order. A wildcard stands for the loopback address. If no URL has a port, the address has port 1,
// since the cluster records one for each member. Requires: there is a URL.
std::string dialled_address_of(const std::vector<Url>& urls);

// Returns whether two texts HOST:PORT differ at most in the spelling of an IP address.
bool same_address(std::string_view a, std::string_view b);
// Returns whether two URLs have the same scheme and port, and their hosts have a common IP address.
// Blocks while it looks up names.
Result<bool> resolve_alike(const Url& a, const Url& b);
// Does the same for two texts HOST:PORT, but returns false while a name is being looked up.
bool resolve_alike(std::string_view a, std::string_view b, NameCache& names);

}  // namespace anchor::io
