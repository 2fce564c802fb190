#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/net/host_port.h"

namespace anchor::io {

// An address as etcd writes it: "http://host:port" or "https://host:port".
struct Url {
  std::string text;  // as it was given
  bool tls = false;
  HostPort address{};
};

Result<Url> parse_url(std::string_view text);
// Parses 1 to 16 URLs, and keeps their order.
Result<std::vector<Url>> parse_urls(const std::vector<std::string>& texts);
// Does the same for a list with commas.
Result<std::vector<Url>> parse_url_list(std::string_view list);

std::vector<std::string> texts_of(const std::vector<Url>& urls);
// Returns the one address to connect to for a server with these URLs. It does not depend on their
// order. A wildcard stands for the loopback address. Requires: there is a URL.
std::string dialled_address_of(const std::vector<Url>& urls);

}  // namespace anchor::io
