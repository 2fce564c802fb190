#pragma once

#include <optional>

#include "io/peer/peer_schemes.h"
#include "server/start/start_up.h"

namespace anchor::server {

// Returns how peers are dialled until the server is a member, whose node keeps that current.
// Returns nullopt without --peer-urls.
std::optional<io::PeerSchemes> first_peer_schemes(const Options& options,
                                                  const Beginning& beginning);

}  // namespace anchor::server
