#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "io/http/http_connection.h"

namespace anchor::io {

// What a client needs a certificate for on a port of HttpPort::kMetrics that uses TLS.
enum class MetricsGuard : std::uint8_t { kNothing, kMetrics, kEverything };

// The hosts that a plain request may name. A stranger can serve a web page under a name of their
// own, and then point that name to this server (DNS rebinding). Ports of HttpPort::kMetrics are
// exempt.
struct HostRule {
  enum class Scope : std::uint8_t {
    kOff,
    // In these two, probes and metrics are exempt, and so are hosts that no stranger can own.
    kLoopbackWithoutUsers,
    kAllConnections,
    // Every request must name a listed host, as in etcd.
    kAllRequests,
  };
  Scope scope = Scope::kOff;
  // In lower case, and without brackets or a final dot.
  std::vector<std::string> listed{};
};

// The rules for HTTP/1 that depend only on the port, the connection and the path.
struct PortRules {
  HostRule hosts{};
  // Access control is on. A stranger's page has no credentials.
  bool needs_users = false;
  // If not empty, the prefix of the paths of etcd's JSON API, which is switched off.
  std::string closed_gateway{};
  MetricsGuard metrics = MetricsGuard::kNothing;
  // Answers a refused request.
  std::function<void(HttpTicket, HttpResponse&&)> respond{};
};

// Stands between an HTTP/1 connection and its handler, and refuses the requests that break the
// rules. Has only the functions that HttpConnection calls.
class PortGuard final : public HttpHandler {
 public:
  // All references must outlive this object.
  PortGuard(const PortRules& rules, const HttpPeer& peer, HttpHandler& handler)
      : rules_(rules), peer_(peer), handler_(handler) {}

  bool admit(const HttpRequest& request, std::uint64_t connection) override;
  void handle(const HttpRequest& request, HttpTicket ticket) override;

  HttpResponse refuse(const HttpRefusal& refusal, const HttpRequest* partial) override {
    return handler_.refuse(refusal, partial);
  }
  void abandoned(HttpTicket ticket) override { handler_.abandoned(ticket); }
  HttpOverlap overlap_of(const HttpRequest& request) override {
    return handler_.overlap_of(request);
  }
  std::string header_lines_for(const HttpRequest& request) override {
    return handler_.header_lines_for(request);
  }
  bool answers_when_full(const HttpRequest& request) override {
    return handler_.answers_when_full(request);
  }
  std::size_t kind_of(const HttpRequest& request) override { return handler_.kind_of(request); }

 private:
  std::optional<HttpRefusal> objection_to(const HttpRequest& request) const;
  bool accepts_host(const HttpRequest& request) const;

  const PortRules& rules_;
  const HttpPeer& peer_;
  HttpHandler& handler_;
};

}  // namespace anchor::io
