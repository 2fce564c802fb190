#pragma once

#include <string>

#include "core/base/result.h"

namespace anchor::io {

// Returns why no socket can be created at this path, and changes nothing. A socket that is there
// already is no failure.
Result<void> check_socket_path(const std::string& path);

// Returns a socket that listens at this path. Replaces a socket on which nothing listens, but no
// other file.
Result<int> listen_at_path(const std::string& path, int backlog);

// Returns a connected socket that does not block. Fails at once if the listener's queue is full.
Result<int> connect_to_path(const std::string& path);

}  // namespace anchor::io
