#include "io/serving/port_guard.h"

#include <algorithm>
#include <string_view>

#include "core/base/text.h"
#include "io/serving/protocol_stack.h"

namespace anchor::io {
namespace {

// Takes "host", "host:port" or "[ipv6]:port".
std::string bare_host_in(std::string_view authority) {
  if (authority.starts_with('[')) return lower_case(authority.substr(1, authority.find(']') - 1));
  std::string_view host = authority.substr(0, authority.find(':'));
  if (host.ends_with('.')) host.remove_suffix(1);
  return lower_case(host);
}

// Browsers look up none of these in the public DNS.
bool is_beyond_strangers(std::string_view host) {
  const bool is_address = host.contains(':') || host.find_first_not_of("0123456789.") == host.npos;
  return is_address || !host.contains('.') || host.ends_with(".localhost");
}

bool is_probe_or_metrics(std::string_view target) {
  const std::string_view path = target.substr(0, target.find('?'));
  return path == "/livez" || path == "/readyz" || path == "/health" || path == "/metrics" ||
         path.starts_with("/livez/") || path.starts_with("/readyz/");
}

bool comes_over_loopback(const HttpPeer& peer) {
  return peer.address.starts_with("127.") || peer.address.starts_with("[::1]");
}

}  // namespace

bool PortGuard::admit(const HttpRequest& request, std::uint64_t connection) {
  return objection_to(request) || handler_.admit(request, connection);
}

void PortGuard::handle(const HttpRequest& request, HttpTicket ticket) {
  const std::optional<HttpRefusal> refusal = objection_to(request);
  if (!refusal) return handler_.handle(request, ticket);
  // In the form of etcd's API, the refusal could lose its status and its text. Clients of anchor's
  // own API may ask for JSON.
  const bool keeps_form = refusal->status == 421 && !request.target.starts_with("/v3") &&
                          request.target != "/version" && !is_probe_or_metrics(request.target);
  rules_.respond(ticket, handler_.refuse(*refusal, keeps_form ? &request : nullptr));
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
  if (accepts_host(request)) return std::nullopt;
  return HttpRefusal{
      421, "bad_request",
      "this server answers no plain requests for the host " + in_quotes(request.host) +
          ": use TLS, or add the name to --host-whitelist. With etcd's command line, that list "
          "must also have the hosts of all other clients and probes"};
}

bool PortGuard::accepts_host(const HttpRequest& request) const {
  using enum HostRule::Scope;
  const HostRule& rule = rules_.hosts;
  if (rule.scope == kOff || peer_.uses_tls) return true;
  if (rule.scope == kLoopbackWithoutUsers && (rules_.needs_users || !comes_over_loopback(peer_)))
    return true;
  const std::string host = bare_host_in(request.host);
  if (rule.scope != kAllRequests &&
      (is_beyond_strangers(host) || is_probe_or_metrics(request.target)))
    return true;
  return std::ranges::count(rule.listed, host) > 0;
}

}  // namespace anchor::io
