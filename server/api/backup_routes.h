#pragma once

#include <expected>
#include <optional>
#include <string>

#include "io/http/http_message.h"
#include "server/api/purge_requests.h"
#include "server/node/known_backups.h"
#include "server/requests/api_errors.h"
#include "server/requests/request_parts.h"
#include "server/streams/log_requests.h"
#include "server/streams/snapshot_requests.h"

// Snapshots, backups and purges, and what agents report about their backups.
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

// POST /backup/report.
struct BackupReportRequest {
  BackupReport report{};
  std::optional<std::string> cluster_id{};  // in lower case
};
std::expected<BackupReportRequest, ApiError> parse_backup_report(const io::HttpRequest& request,
                                                                 const HttpTarget& target);
io::HttpResponse take_backup_report(const BackupReportRequest& request, KnownBackups& backups);

// DELETE /backup/report.
struct RetireBackupRequest {
  std::string target{};  // empty: the only one
};
std::expected<RetireBackupRequest, ApiError> parse_retire_backup(const io::HttpRequest& request,
                                                                 const HttpTarget& target);
io::HttpResponse retire_backup(const RetireBackupRequest& request, KnownBackups& backups);

}  // namespace anchor::server
