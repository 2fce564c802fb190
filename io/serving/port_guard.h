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

// The rules for HTTP/1 that depend only on the port, the connection and the path.
struct PortRules {
  // If not empty, a plain request must name one of these hosts, in lower case and without brackets.
  // That stops DNS rebinding. Ports of HttpPort::kMetrics are exempt.
  std::vector<std::string> plain_hosts{};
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

  const PortRules& rules_;
  const HttpPeer& peer_;
  HttpHandler& handler_;
};

}  // namespace anchor::io
