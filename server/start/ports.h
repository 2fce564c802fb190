#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "io/net/host_port.h"
#include "io/serving/protocol_stack.h"
#include "server/options/options.h"

namespace anchor::server {

// An address on which the server listens.
struct ListenPort {
  const char* flag;
  io::HostPort address;
  std::optional<io::HttpEntrance> entrance{};  // nullopt: for peers
  bool plain_for_peers = false;
  std::string socket_path{};  // if not empty, replaces the address
};

std::vector<ListenPort> ports_of(const Options& options);

// Returns why the server could not listen. An address in use is no failure: the program that this
// server replaces may still run.
Result<void> check_ports(const Options& options);

}  // namespace anchor::server
