#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace anchor::io {

struct HostPort {
  std::string host;  // an IPv6 address without its brackets
  std::uint16_t port = 0;

  friend bool operator==(const HostPort&, const HostPort&) = default;
};

// Parses an address in the form in which it is stored and sent: "host:port" or "[ipv6]:port", with
// a port from 1 to 65535. The host is any text without a colon outside of brackets: only the
// resolver knows whether it exists.
Result<HostPort> parse_host_port(std::string_view text);

// Returns the text that parse_host_port() parses.
std::string to_text(const HostPort& address);

// Parses an address as people write it on a command line, in an environment file or in a URL.
// Accepts white space and quotes around it, "http://" or "tcp://" before it, slashes after it, and
// upper case; the host of the result is in lower case. Store and send to_text() of the result, not
// `text`.
Result<HostPort> parse_written_address(std::string_view text);

// Parses such addresses, separated by commas, with an optional comma at the end. Returns each
// address once, in the order of the list, and at least one: an empty list or part is an error.
Result<std::vector<HostPort>> parse_written_addresses(std::string_view list);

// Parses a host that may have a port, for options that name a host to listen on: "::1", "[::1]",
// "localhost", "0.0.0.0:9001". The port of the result is 0 if the text has none.
Result<HostPort> parse_written_host(std::string_view text);

// Returns whether `host` is 0.0.0.0 or ::, in any spelling: an address to listen on at every
// interface, to which no other host can connect.
bool is_wildcard(const std::string& host);

// Returns whether two endpoints are equal as text; localhost equals 127.0.0.1. Other names are not
// resolved.
bool same_endpoint(std::string_view a, std::string_view b);

}  // namespace anchor::io
