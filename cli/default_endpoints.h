#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/http/security.h"

namespace anchor::cli {

// Servers on this machine: the first one of `./dev run`, and one that was started without ports.
inline constexpr std::string_view kDefaultEndpoints = "127.0.0.1:8001,127.0.0.1:10001";

// Returns the first endpoint that accepts a connection, or all endpoints if none does. Skips an
// HTTP server that is not anchor if a later endpoint listens too. Only for endpoints on this
// machine, where connecting takes no time.
std::vector<std::string> first_that_listens(const std::vector<std::string>& endpoints,
                                            const Security& security = {});

}  // namespace anchor::cli
