#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "server/routes/routes.h"

namespace anchor::server {

// Returns what the audit log adds to the method and path of an administrative request, which may be
// nothing. Returns nullopt for other requests. `with_keys`: include the keys to which a role has
// rights.
std::optional<std::string> administrative_details(const ParsedRequest& request,
                                                  bool with_keys = true);

// What an administrative request changes or reads.
enum class Audited : std::uint8_t { kCluster, kAccess, kOwnCredential };
Audited subject_of(const ParsedRequest& request);

}  // namespace anchor::server
