#pragma once

#include <string>

#include "server/node/node.h"
#include "server/process/server_log.h"

namespace anchor::server {

// Gives a user with the right root the token in the file "root-token" of the data directory, then
// deletes the file. Logs the outcome. Returns false if there is no such file.
bool install_root_token(const std::string& directory, Node& node, Log& log);

}  // namespace anchor::server
