#pragma once

#include <optional>
#include <string>

#include "core/raft/types/raft_types.h"
#include "io/http/http_message.h"
#include "server/requests/api_errors.h"

namespace anchor::server {

// An address may come to serve another cluster. So /livez shows the cluster's id, and a request
// can name the cluster that it is meant for in the header Anchor-Cluster. `own` is the id of this
// server's cluster, and zero while it has none.

// Returns the error if the request is meant for another cluster.
std::optional<ApiError> refuse_for_other_cluster(const io::HttpRequest& request,
                                                 raft::ClusterId own);

// Returns the header line with the id for /livez and for such a refusal, and otherwise nothing.
std::string cluster_line_for(const io::HttpRequest& request, raft::ClusterId own);

}  // namespace anchor::server
