#include "io/http/http_request_line.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>

namespace anchor::io {
namespace {

HttpMethod method_of(std::string_view name) {
  constexpr std::array kMethods = {HttpMethod::kGet, HttpMethod::kHead, HttpMethod::kPut,
                                   HttpMethod::kPost, HttpMethod::kDelete};
  for (const HttpMethod method : kMethods) {
    if (name == method_name(method)) return method;
  }
  return HttpMethod::kOther;
}

// Letters, digits and some other characters, as a table: each request is checked with it.
class Characters {
 public:
  explicit constexpr Characters(std::string_view others) {
    for (char c = 'a'; c <= 'z'; ++c) has_[c] = has_[c - 'a' + 'A'] = true;
    for (char c = '0'; c <= '9'; ++c) has_[c] = true;
    for (const char c : others) has_[c] = true;
  }
  bool include(std::string_view text) const {
    return std::ranges::all_of(text, [this](unsigned char c) { return has_[c]; });
  }

 private:
  std::array<bool, 256> has_{};
};

// Visible ASCII without the four characters "#<>, which RFC 3986 allows in no target. A '#' would
// begin a fragment, which clients do not send; another server might cut it off where anchor does
// not.
constexpr Characters kTargetCharacters("!$%&'()*+,-./:;=?@[\\]^_`{|}~");
constexpr Characters kHostCharacters("-._~%!$&'()*+,;=:[]");

std::unexpected<HttpRefusal> bad(std::string_view message) {
  return std::unexpected(HttpRefusal{400, "bad_request", std::string(message)});
}

struct TargetParts {
  std::string_view host;
  std::string_view path;
};

// Splits "http://host/path". Returns nullopt if `url` is not such a URL or names no host.
std::optional<TargetParts> split_url(std::string_view url) {
  const std::size_t scheme_end = url.find("://");
  const std::string_view scheme = url.substr(0, scheme_end);
  if (scheme_end == std::string_view::npos ||
      !(equals_ignoring_case(scheme, "http") || equals_ignoring_case(scheme, "https"))) {
    return std::nullopt;
  }
  const std::string_view rest = url.substr(scheme_end + 3);
  const std::size_t host_end = std::min(rest.find_first_of("/?"), rest.size());
  const std::string_view host = rest.substr(0, host_end);
  if (host.empty() || !valid_host(host)) return std::nullopt;
  // A URL without a path means "/": here, the last slash of "://". A query can be ignored, because
  // there is nothing at the root.
  const bool has_path = rest.substr(host_end).starts_with('/');
  return TargetParts{host, has_path ? rest.substr(host_end) : url.substr(scheme_end + 2, 1)};
}

}  // namespace

bool valid_host(std::string_view host) {
  return kHostCharacters.include(host);
}

std::expected<HttpRequestLine, HttpRefusal> parse_request_line(std::string_view line) {
  const std::size_t method_end = line.find(' ');
  if (method_end == std::string_view::npos || method_end == 0) return bad("malformed request line");
  const std::string_view rest = line.substr(method_end + 1);
  const std::size_t target_end = rest.find(' ');
  if (target_end == std::string_view::npos) return bad("the request line has no HTTP version");

  const std::string_view target = rest.substr(0, target_end);
  const std::string_view version = rest.substr(target_end + 1);
  // After a CONNECT, the bytes are not HTTP, whatever its headers say of a body (RFC 9110, 9.3.6).
  if (line.starts_with("CONNECT ")) return bad("this server is not a proxy");
  if (version != "HTTP/1.1" && version != "HTTP/1.0") {
    return bad("the protocol is neither HTTP/1.1 nor HTTP/1.0");
  }
  if (target.contains('#')) return bad("the target has a fragment");
  if (!kTargetCharacters.include(target)) {
    return bad("the target has a character that must be percent-encoded");
  }
  std::optional<TargetParts> parts;
  if (target.starts_with('/') || (target == "*" && line.starts_with("OPTIONS "))) {
    parts = TargetParts{.host = {}, .path = target};
  } else {
    parts = split_url(target);
  }
  if (!parts) return bad("the target must be a path, beginning with '/', or an http URL");
  return HttpRequestLine{.method = method_of(line.substr(0, method_end)),
                         .target = parts->path,
                         .host = parts->host,
                         .version_1_0 = version == "HTTP/1.0"};
}

}  // namespace anchor::io
