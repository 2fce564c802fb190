#pragma once

#include <string>
#include <string_view>

#include "core/base/result.h"

namespace anchor::io {

// Check whether a text is valid as a server's id, or as an address ("host:port") to connect to.
Result<void> check_server_id(std::string_view text);
Result<void> check_dialled_address(std::string_view text);

// Returns the name if it is a valid id. Otherwise returns an id of its beginning and its hash.
// Members store the result, so it must be the same in all versions.
std::string server_id_for(std::string_view name);

// Parses an address to connect to as people write it (io/net/host_port.h). Returns it in the form
// in which it is stored.
Result<std::string> parse_dialled_address(std::string_view text);

// Returns whether the text has the form "_service._tcp.domain" (RFC 2782), in lower case.
bool is_srv_name(std::string_view text);

}  // namespace anchor::io
