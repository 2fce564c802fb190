#pragma once

// etcd's plain routes: /version, /health, /livez and /readyz.

#include <string>
#include <vector>

#include "io/http/http_message.h"
#include "server/node/node_status.h"

namespace anchor::etcd {

struct Probe {
  std::string path{};
  std::vector<std::string> excluded{};  // checks, or for /health alarms
  bool verbose = false;
  bool serializable = false;
  // /health of --etcd-port without etcd's parameters, which reports anchor's own checks.
  bool as_readiness = false;
};

// Returns whether the request is a probe that gets etcd's answer. On anchor's own ports it does
// only if anchor's answer would be an error in the request.
bool is_probe(const io::HttpRequest& request);
Probe parse_probe(const io::HttpRequest& request);

// `node` is null while the server is not in a cluster.
io::HttpResponse render_probe(const Probe& probe, const std::vector<server::HealthCheck>& checks,
                              const server::Node* node);
io::HttpResponse render_version();

// Returns whether the alarm NOSPACE is raised.
bool out_of_space(const server::Node& node);

}  // namespace anchor::etcd
