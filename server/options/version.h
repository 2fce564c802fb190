#pragma once

#include <string>

namespace anchor::server {

// Returns the version, such as "0.1.0".
std::string version();
// Returns the version of anchor and those of its libraries, one per line.
std::string version_text();

}  // namespace anchor::server
