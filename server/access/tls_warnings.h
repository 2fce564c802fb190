#pragma once

#include <vector>

#include "io/diagnosis/health/status.h"
#include "io/peer/peer_transport.h"
#include "server/options/options.h"

// What protects less than the operator of a server with TLS may expect.
namespace anchor::server {

std::vector<monitor::Warning> tls_warnings(const Options& options);
std::vector<monitor::Warning> tls_warnings(const io::PeerTransport& transport);

}  // namespace anchor::server
