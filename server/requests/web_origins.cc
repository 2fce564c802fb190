#include "server/requests/web_origins.h"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <algorithm>
#include <utility>

#include "core/base/text.h"
#include "io/net/host_port.h"
#include "server/options/origin_list.h"
#include "server/options/written_text.h"

namespace anchor::server {
namespace {

using io::HttpMethod;

// Headers of answers that a page may read, besides those that every page may read.
constexpr std::string_view kExposedHeaders =
    "Anchor-Age-Ms, Anchor-Cluster-Id, Anchor-Compacted-Revision, Anchor-Create-Revision, "
    "Anchor-Deleted, Anchor-Digest, Anchor-Lease, Anchor-Revision, Anchor-Version, ETag, "
    "Retry-After, X-Applied-Index, X-Raft-Leader";
constexpr std::string_view kPreflightSeconds = "600";

// Returns the host in "host", "host:port" or "[ipv6]:port".
std::string_view without_port(std::string_view host) {
  const std::size_t end = host.starts_with('[') ? host.find(']') + 1 : host.find(':');
  return host.substr(0, end);
}

bool is_address(std::string_view host) {
  in_addr ipv4{};
  return host.starts_with('[') || ::inet_pton(AF_INET, std::string(host).c_str(), &ipv4) == 1;
}

template <typename Visit>
bool any_origin(const io::HttpRequest& request, Visit visit) {
  return std::ranges::any_of(request.headers, [&](const io::HttpHeader& header) {
    return io::equals_ignoring_case(header.name, "Origin") && visit(header.value);
  });
}

}  // namespace

std::optional<ApiError> WebOrigins::refuse(const io::HttpRequest& request) const {
  if (request.method == HttpMethod::kGet || request.method == HttpMethod::kHead) {
    return std::nullopt;
  }
  std::string_view refused;
  const bool refuses = any_origin(request, [&](std::string_view origin) {
    refused = origin;
    return !allows(origin) && !is_own(normal_origin(origin), request.host);
  });
  if (!refuses) return std::nullopt;
  const std::string shown = in_quotes(refused);
  // Any page can have the origin "null": in a sandbox, from a file, or behind a redirect.
  const std::string remedy = normal_origin(refused).empty()
                                 ? "serve the page from an origin that --cors-origin can name"
                                 : "to allow them, start the server with --cors-origin";
  return origin_not_allowed(
      "web pages from " + shown +
      " may not send this request; it was not applied. If they are yours: " + remedy);
}

std::optional<io::HttpResponse> WebOrigins::answer_preflight(const io::HttpRequest& request) const {
  // Only preflights have this header. A page cannot set it.
  if (request.method != HttpMethod::kOther || !request.header("Access-Control-Request-Method") ||
      !any_origin(request, [&](std::string_view origin) { return allows(origin); })) {
    return std::nullopt;
  }
  io::HttpResponse response{.status = 204};
  response.add_header("Access-Control-Allow-Methods", "GET, HEAD, PUT, POST, DELETE");
  if (const auto headers = request.header("Access-Control-Request-Headers")) {
    response.add_header("Access-Control-Allow-Headers", *headers);
  }
  response.add_header("Access-Control-Max-Age", kPreflightSeconds);
  return response;
}

std::string WebOrigins::header_lines_for(const io::HttpRequest& request) const {
  if (allowed_.empty()) return {};
  // Answers differ by the Origin header, even if it is missing, so caches must keep them apart.
  io::HttpResponse lines;
  lines.add_header("Vary", "Origin");
  const auto origin = request.header("Origin");
  if (origin && allows(*origin)) {
    lines.add_header("Access-Control-Allow-Origin", *origin);
    lines.add_header("Access-Control-Expose-Headers", kExposedHeaders);
  }
  return std::move(lines.header_lines);
}

bool WebOrigins::allows(std::string_view origin) const {
  return std::ranges::contains(allowed_, normal_origin(origin));
}

// Returns whether the page comes from the host to which the browser sends the request. A name in
// the public DNS does not prove that: its owner can serve a page, and then let the name point to
// this server ("DNS rebinding"). Addresses and names without a dot, such as localhost, are safe.
bool WebOrigins::is_own(const std::string& origin, std::string_view host) const {
  const std::string scheme = origin.substr(0, origin.find("://") + 3);
  if (origin.empty() || host.empty() || normal_origin(scheme + std::string(host)) != origin) {
    return false;
  }
  const std::string_view name = without_port(host);
  return !name.contains('.') || is_address(name) || io::equals_ignoring_case(name, own_host_);
}

}  // namespace anchor::server
