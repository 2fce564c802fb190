#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/net/host_port.h"

namespace anchor::server {

// Returns the targets of a name's SRV records, at least one. Ignores priorities and weights.
// Blocks, and may run on any thread.
Result<std::vector<io::HostPort>> look_up_srv(const std::string& name);

}  // namespace anchor::server
