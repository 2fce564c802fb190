#pragma once

#include <kj/async.h>

#include <string>
#include <vector>

#include "io/peer/kj_event_port.h"
#include "io/peer/kj_stream.h"

namespace anchor::io {

// Resolves `address` ("host:port") and connects to the first of its addresses that answers. The
// promise is rejected if none does. Dropping the promise frees the socket immediately. There is no
// time limit. `open_handles` counts the handles that the loop holds. If `resolved` is not
// empty, it replaces the lookup. The address may be pinned (pinned_address.h).
kj::Promise<kj::Own<KjStream>> dial_tcp(KjEventPort& port, HandleCount& open_handles,
                                        const std::string& address,
                                        const std::vector<sockaddr_storage>& resolved = {});

}  // namespace anchor::io
