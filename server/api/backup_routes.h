#pragma once

#include <expected>
#include <optional>
#include <string>

#include "io/http/http_message.h"
#include "server/node/known_backups.h"
#include "server/requests/api_errors.h"
#include "server/requests/request_parts.h"

// What agents report about their backups. The routes that send the data are in snapshot_routes.h.
namespace anchor::server {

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
