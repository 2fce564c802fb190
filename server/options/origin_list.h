#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"

namespace anchor::server {

// Returns "scheme://host" or "scheme://host:port", in lower case and without the scheme's default
// port. Returns an empty text if `text` is not an origin.
std::string normal_origin(std::string_view text);

// Parses the value of --cors-origin, such as "http://host:port,https://host".
Result<void> set_web_origins(std::vector<std::string>& origins, std::string_view list);

}  // namespace anchor::server
