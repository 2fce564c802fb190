#include "server/api/backup_routes.h"

#include <utility>
#include <vector>

#include "core/base/text.h"
#include "server/api/answer_parts.h"
#include "server/api/json_body.h"

namespace anchor::server {
namespace {

// A user with only the `backup` permission cannot read /status, so errors name the targets.
std::string known_targets_text(const std::vector<std::string>& targets) {
  std::string list;
  for (const std::string& target : targets) list += (list.empty() ? "'" : ", '") + target + "'";
  return list.empty() ? "no backup is known" : "the known targets are " + list;
}

}  // namespace

std::expected<BackupReportRequest, ApiError> parse_backup_report(const io::HttpRequest& request,
                                                                 const HttpTarget& /*target*/) {
  auto fields = read_json_body(request);
  if (!fields) return std::unexpected(std::move(fields.error()));
  fields->allow_null("age_ms");
  BackupReportRequest parsed{
      .report = {.target = fields->text("target"),
                 .age_ms = fields->optional_number("age_ms"),
                 .interval_ms = fields->number("interval_ms", kLongestBackupIntervalMs)}};
  if (!is_backup_target(parsed.report.target)) {
    fields->fail("the field 'target' must have 1 to " + std::to_string(kBackupTargetBytes) +
                 " bytes");
  }
  if (fields->has("cluster_id")) {
    const std::string id = lower_case(fields->text("cluster_id"));
    if (id.size() != 16 || id.find_first_not_of("0123456789abcdef") != std::string::npos)
      fields->fail("the field 'cluster_id' must have 16 hexadecimal digits");
    parsed.cluster_id = id;
  }
  if (auto error = fields->error()) return std::unexpected(*std::move(error));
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
