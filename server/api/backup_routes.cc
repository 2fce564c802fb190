#include "server/api/backup_routes.h"

#include <utility>
#include <vector>

#include "core/base/text.h"
#include "server/api/answer_parts.h"
#include "server/api/json_body.h"

namespace anchor::server {
namespace {

constexpr std::string_view kFeatureLevelHeader = "Anchor-Feature-Level";

// Returns the newest feature level that the client knows; `otherwise` if it names none.
std::expected<std::uint64_t, ApiError> known_level_of(const io::HttpRequest& request,
                                                      std::uint64_t otherwise) {
  const auto header = TRY(single_header(request, kFeatureLevelHeader));
  if (!header) return otherwise;
  if (const auto level = parse_number(*header, 1, io::kLastNumber)) return *level;
  return std::unexpected(
      bad_request(std::string(kFeatureLevelHeader) + " must be " + number_from(1)));
}

// A user with only the `backup` permission cannot read /status, so errors name the targets.
std::string known_targets_text(const std::vector<std::string>& targets) {
  std::string list;
  for (const std::string& target : targets) list += (list.empty() ? "'" : ", '") + target + "'";
  return list.empty() ? "no backup is known" : "the known targets are " + list;
}

}  // namespace

std::expected<SnapshotRequest, ApiError> parse_backup_request(const io::HttpRequest& request,
                                                              const HttpTarget& /*target*/) {
  const std::uint64_t level = TRY(known_level_of(request, kv::kFeatureLevel));
  return SnapshotRequest{.wants_file = true, .known_level = level};
}

io::HttpResponse render_snapshot(const SnapshotRequest& request,
                                 const SnapshotRequests::Answer& answer) {
  if (!answer) return render_error(answer.error(), ErrorStyle::kJson);
  const storage::SnapshotSummary& summary = (*answer)->summary();
  io::HttpResponse response;
  if (request.wants_file) {
    response.add_header("Content-Type", "application/octet-stream");
    response.add_header("Anchor-Revision", summary.revision.value());
    response.add_header("Anchor-Digest", hex16(summary.digest));
    if (request.may_be_old) response.add_header("Anchor-Stale", "true");
    response.parts_bytes = summary.file.size_bytes;
    response.body = io::HttpParts([download = *answer] { return download->next(); });
  } else {
    response = json_answer({{"index", summary.file.position.index.value()},
                            {"term", summary.file.position.term.value()},
                            {"revision", summary.revision.value()},
                            {"bytes", summary.file.size_bytes},
                            {"digest", hex16(summary.digest)}});
  }
  response.add_header("Cache-Control", "no-store");
  return response;
}

std::expected<LogRequest, ApiError> parse_log_request(const io::HttpRequest& request,
                                                      const HttpTarget& target) {
  const std::uint64_t level = TRY(known_level_of(request, 0));
  if (target.parameters.empty()) return LogRequest{.known_level = level};
  const auto from = parse_number(target.parameters[0].value, 1, io::kLastNumber);
  if (from) return LogRequest{raft::Index(*from), level};
  return std::unexpected(bad_parameter("from must be the index of an entry, " + number_from(1)));
}

io::HttpResponse render_log(LogRequests::Answer answer) {
  if (!answer) return render_error(answer.error(), ErrorStyle::kJson);
  io::HttpResponse response;
  response.add_header("Content-Type", "application/octet-stream");
  response.add_header("Anchor-Cluster-Id", hex16(answer->cluster_id.value()));
  response.add_header("Anchor-Revision", answer->revision.value());
  response.add_header(kFeatureLevelHeader, answer->feature_level);
  response.add_header("Anchor-Time", answer->time_s);
  if (!answer->previous.empty()) response.add_header("Anchor-Previous-Entry", answer->previous);
  response.add_header("X-Applied-Index", answer->applied_index.value());
  response.add_header("Cache-Control", "no-store");
  response.body = std::move(answer->records);
  return response;
}

io::HttpResponse render_purge(const PurgeRequests::Answer& answer) {
  if (!answer) return render_error(answer.error(), ErrorStyle::kJson);
  io::HttpResponse response =
      json_answer({{"node_id", answer->node_id},
                   {"revision", answer->revision.value()},
                   {"compacted_revision", answer->compacted_revision.value()},
                   {"history_from", answer->history_from.value()},
                   {"dictionaries", answer->dictionaries},
                   {"sessions", answer->sessions},
                   {"sessions_with_values", answer->sessions_with_values},
                   {"other_files", answer->other_files}});
  response.add_header("Cache-Control", "no-store");
  return response;
}

std::expected<BackupReportRequest, ApiError> parse_backup_report(const io::HttpRequest& request,
                                                                 const HttpTarget& /*target*/) {
  auto fields = TRY(read_json_body(request));
  fields.allow_null("age_ms");
  BackupReportRequest parsed{
      .report = {.target = fields.text("target"),
                 .age_ms = fields.optional_number("age_ms"),
                 .interval_ms = fields.number("interval_ms", kLongestBackupIntervalMs)}};
  if (!is_backup_target(parsed.report.target)) {
    fields.fail("the field 'target' must have 1 to " + std::to_string(kBackupTargetBytes) +
                " bytes");
  }
  if (fields.has("cluster_id")) {
    const std::string id = lower_case(fields.text("cluster_id"));
    if (id.size() != 16 || id.find_first_not_of("0123456789abcdef") != std::string::npos)
      fields.fail("the field 'cluster_id' must have 16 hexadecimal digits");
    parsed.cluster_id = id;
  }
  if (auto error = fields.error()) return std::unexpected(*std::move(error));
  return parsed;
}

io::HttpResponse take_backup_report(const BackupReportRequest& request, KnownBackups& backups) {
  const std::string own = hex16(backups.cluster_id());
  if (request.cluster_id.value_or(own) != own)
    return render_error(backup_of_other_cluster(own), ErrorStyle::kJson);
  if (!backups.report(request.report))
    return render_error(too_many_backups(kMostBackupTargets), ErrorStyle::kJson);
  return ok_answer();
}

std::expected<RetireBackupRequest, ApiError> parse_retire_backup(const io::HttpRequest& /*request*/,
                                                                 const HttpTarget& target) {
  if (target.parameters.empty()) return RetireBackupRequest();
  const std::string& name = target.parameters[0].value;
  if (name.empty() || !valid_utf8(name))
    return std::unexpected(bad_parameter("the parameter 'target' is empty, or not UTF-8"));
  return RetireBackupRequest{name};
}

io::HttpResponse retire_backup(const RetireBackupRequest& request, KnownBackups& backups) {
  if (const auto target = backups.table().find(request.target)) {
    backups.retire(*target);
    return json_answer(nlohmann::ordered_json{{"target", *target}});
  }
  const std::vector<std::string> targets = backups.table().targets();
  const std::string known = known_targets_text(targets);
  if (request.target.empty() && !targets.empty())
    return render_error(bad_parameter("name the backup to retire; " + known), ErrorStyle::kJson);
  return render_error(
      unknown_backup(
          targets.empty() ? known : "unknown target " + in_quotes(request.target) + "; " + known),
      ErrorStyle::kJson);
}

}  // namespace anchor::server
