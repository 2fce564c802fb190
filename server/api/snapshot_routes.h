#pragma once

#include "io/http/http_message.h"
#include "server/api/purge_requests.h"
#include "server/requests/request_parts.h"
#include "server/streams/log_requests.h"
#include "server/streams/snapshot_requests.h"

namespace anchor::server {

// GET /backup: a snapshot at the cluster's feature level.
std::expected<SnapshotRequest, ApiError> parse_backup_request(const io::HttpRequest& request,
                                                              const HttpTarget& target);
// Renders the answer to POST /snapshot, which describes the snapshot, or to GET /backup.
io::HttpResponse render_snapshot(const SnapshotRequest& request,
                                 const SnapshotRequests::Answer& answer);

// GET /backup/log: committed entries, for a continuous backup.
std::expected<LogRequest, ApiError> parse_log_request(const io::HttpRequest& request,
                                                      const HttpTarget& target);
io::HttpResponse render_log(LogRequests::Answer answer);

// POST /purge
struct PurgeRequest {};
io::HttpResponse render_purge(const PurgeRequests::Answer& answer);

}  // namespace anchor::server
