#pragma once

#include <kj/async.h>

#include <functional>
#include <string>
#include <vector>

#include "io/net/name_cache.h"
#include "io/net/url.h"
#include "io/peer/kj_event_port.h"
#include "io/peer/kj_stream.h"

namespace anchor::io {

// Returns the socket addresses of `address` ("host:port"), which may be pinned (pinned_address.h).
// There is no time limit. Dropping the promise does not end the lookup, so a later call finds its
// answer.
kj::Promise<std::vector<sockaddr_storage>> resolve_later(KjEventPort& port, NameCache& names,
                                                         const std::string& address);

// Connects to the first of the `resolved` addresses that answers. The promise is rejected if none
// does, with an error that names `address`. Dropping the promise frees the socket immediately.
// There is no time limit. `open_handles` counts the handles that the loop holds. `refused` is
// called if the hosts of all addresses have refused the connection.
kj::Promise<kj::Own<KjStream>> dial_tcp(KjEventPort& port, HandleCount& open_handles,
                                        const std::string& address,
                                        const std::vector<sockaddr_storage>& resolved,
                                        const std::function<void()>& refused = {});

// Connects to the first of a server's URLs that answers. If none does, the promise is rejected with
// the error of the first, which `refused` is about too. Requires: there is a URL, and the first
// three arguments outlive the promise.
kj::Promise<kj::Own<KjStream>> dial_urls(KjEventPort& port, NameCache& names,
                                         HandleCount& open_handles, const std::vector<Url>& urls,
                                         const std::function<void()>& refused = {});

}  // namespace anchor::io
