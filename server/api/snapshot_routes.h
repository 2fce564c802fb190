#pragma once

#include "io/http/http_message.h"
#include "server/streams/snapshot_requests.h"

namespace anchor::server {

// Renders the answer to POST /snapshot, which describes the snapshot, or to GET /backup.
io::HttpResponse render_snapshot(const SnapshotRequest& request,
                                 const SnapshotRequests::Answer& answer);

}  // namespace anchor::server
