#include "io/net/host_port.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <algorithm>

#include "core/base/text.h"

namespace anchor::io {
namespace {

std::string quoted(std::string_view text) {
  return "'" + std::string(text) + "'";
}

bool is_ipv6(const std::string& host) {
  in6_addr address{};
  return ::inet_pton(AF_INET6, host.substr(0, host.find('%')).c_str(), &address) == 1;
}

// Returns the host in lower case, except for an interface's name at the end of an IPv6 address.
std::string lower_case_host(std::string_view host) {
  const std::size_t zone = std::min(host.find('%'), host.size());
  return lower_case(host.substr(0, zone)) + std::string(host.substr(zone));
}

// Returns whether each character may be part of a host's name or address, also beyond ASCII.
bool sound_host(std::string_view host) {
  return std::ranges::all_of(host, [](unsigned char c) {
    return c > 0x20 && c != 0x7f && !std::string_view("/?#@\\\"'<>[]{}()|^`$&;,=*!").contains(c);
  });
}

// Returns the address without quotes, scheme and slashes.
Result<std::string_view> without_url(std::string_view text) {
  std::string_view address = unquoted(text);
  if (const std::size_t end = address.find("://"); end != std::string_view::npos) {
    const std::string scheme = lower_case(address.substr(0, end));
    if (scheme == "https") return failure("https is not supported by this version");
    if (scheme != "http" && scheme != "tcp") {
      return failure(quoted(text) + " is not HOST:PORT: the scheme must be http");
    }
    address.remove_prefix(end + 3);
  }
  while (address.ends_with('/')) address.remove_suffix(1);
  return address;
}

// Returns the cause if `address` lacks a port or the brackets of IPv6; else an empty text.
std::string hint(const std::string& address) {
  if (is_ipv6(address)) return ": an IPv6 address needs brackets and a port, as in [::1]:9001";
  const bool bracketed = address.starts_with('[') && address.ends_with(']');
  const bool host_alone = !address.empty() && !address.contains(':') && sound_host(address);
  return bracketed || host_alone ? ": the port is missing" : "";
}

}  // namespace

Result<HostPort> parse_host_port(std::string_view text) {
  const std::size_t colon = text.rfind(':');
  std::string_view host = text.substr(0, colon);
  const bool bracketed = host.starts_with('[') && host.ends_with(']');
  if (bracketed) host = host.substr(1, host.size() - 2);
  // Without brackets, the end of an IPv6 address is unknown.
  const bool ambiguous = !bracketed && host.contains(':');
  if (colon != std::string_view::npos && !host.empty() && !ambiguous) {
    if (const auto port = parse_number(text.substr(colon + 1), 1, 65535)) {
      return HostPort{std::string(host), static_cast<std::uint16_t>(*port)};
    }
  }
  return failure(quoted(text) + " is not HOST:PORT");
}

std::string to_text(const HostPort& address) {
  const std::string port = ":" + std::to_string(address.port);
  if (address.host.contains(':')) return "[" + address.host + "]" + port;
  return address.host + port;
}

Result<HostPort> parse_written_address(std::string_view text) {
  const auto address = TRY(without_url(text));
  auto parsed = parse_host_port(address);
  if (!parsed || !sound_host(parsed->host)) {
    return failure(quoted(trimmed(text)) + " is not HOST:PORT" + hint(std::string(address)));
  }
  parsed->host = lower_case_host(parsed->host);
  return parsed;
}

Result<std::vector<HostPort>> parse_written_addresses(std::string_view list) {
  list = unquoted(list);
  std::vector<HostPort> addresses;
  while (true) {
    const std::size_t comma = std::min(list.find(','), list.size());
    auto address = TRY(parse_written_address(list.substr(0, comma)));
    if (!std::ranges::contains(addresses, address)) {
      addresses.push_back(std::move(address));
    }
    list.remove_prefix(std::min(comma + 1, list.size()));
    if (trimmed(list).empty()) return addresses;
  }
}

Result<HostPort> parse_written_host(std::string_view text) {
  const auto address = TRY(without_url(text));
  std::string host(address);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  if (host.contains(':') && !is_ipv6(host)) return parse_written_address(text);
  if (host.empty() || !sound_host(host)) {
    return failure(quoted(trimmed(text)) + " is neither the name nor the address of a host");
  }
  return HostPort{lower_case_host(host), 0};
}

bool is_wildcard(const std::string& host) {
  in_addr ipv4{};
  if (::inet_aton(host.c_str(), &ipv4) != 0) return ipv4.s_addr == INADDR_ANY;
  in6_addr ipv6{};
  return ::inet_pton(AF_INET6, host.c_str(), &ipv6) == 1 && IN6_IS_ADDR_UNSPECIFIED(&ipv6) != 0;
}

bool same_endpoint(std::string_view a, std::string_view b) {
  const auto here = [](std::string_view endpoint) {
    for (const std::string_view name : {"localhost:", "127.0.0.1:"}) {
      if (endpoint.starts_with(name)) return endpoint.substr(name.size());
    }
    return std::string_view();
  };
  return a == b || (!here(a).empty() && here(a) == here(b));
}

}  // namespace anchor::io
