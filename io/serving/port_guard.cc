#include "io/serving/port_guard.h"

#include <algorithm>

#include "core/base/text.h"
#include "io/serving/protocol_stack.h"

namespace anchor::io {
namespace {

// Takes "host", "host:port" or "[ipv6]:port".
std::string bare_host_in(std::string_view authority) {
  if (authority.starts_with('[')) return lower_case(authority.substr(1, authority.find(']') - 1));
  return lower_case(authority.substr(0, authority.find(':')));
}

}  // namespace

bool PortGuard::admit(const HttpRequest& request, std::uint64_t connection) {
  return objection_to(request) || handler_.admit(request, connection);
}

void PortGuard::handle(const HttpRequest& request, HttpTicket ticket) {
  const std::optional<HttpRefusal> refusal = objection_to(request);
  if (!refusal) return handler_.handle(request, ticket);
  // In the form of the request's API, the refusal could lose its status and its text.
  rules_.respond(ticket, handler_.refuse(*refusal, nullptr));
}

std::optional<HttpRefusal> PortGuard::objection_to(const HttpRequest& request) const {
  if (peer_.entrance.port == HttpPort::kMetrics) {
    const bool guarded =
        rules_.metrics == MetricsGuard::kEverything ||
        (rules_.metrics == MetricsGuard::kMetrics && request.target.starts_with("/metrics"));
    if (!guarded || peer_.entrance.never_tls || peer_.certificate) return std::nullopt;
    return HttpRefusal{
        401, "unauthenticated",
        "this port requires a client certificate, but the client has presented none"};
  }
  if (!rules_.closed_gateway.empty() && request.target.starts_with(rules_.closed_gateway))
    return HttpRefusal{404, "not_found", "etcd's JSON API is switched off here: use gRPC"};
  if (rules_.plain_hosts.empty() || peer_.uses_tls ||
      std::ranges::count(rules_.plain_hosts, bare_host_in(request.host)) > 0) {
    return std::nullopt;
  }
  return HttpRefusal{421, "bad_request",
                     "this server answers no plain requests for the host " +
                         in_quotes(request.host) + ": use a name of --host-whitelist, or TLS"};
}

}  // namespace anchor::io
