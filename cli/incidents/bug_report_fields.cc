#include "cli/incidents/bug_report_fields.h"

#include <algorithm>
#include <array>
#include <ranges>

#include "io/diagnosis/health/status.h"
#include "io/diagnosis/record/option_privacy.h"

namespace anchor::cli {
namespace {

// Spaces separate the names in these lists.
constexpr std::string_view kEventKinds =
    "state_differs history_contradicts disk_nearly_full quorum_short_of_disk memory_nearly_full "
    "quorum_short_of_memory log_damaged disk_damaged commit_unconfirmed files_vanished "
    "writes_delayed writes_refused leadership_lost last_run standstill loop_busy slow_disk "
    "removed root_token certificate_expires certificates_loaded certificates_not_loaded "
    "slow_request slow_requests_left_out login access_refused admin_request limit_reached";
constexpr std::string_view kEventNumbers =
    "boot count duration_ms entries feature_level free_bytes index io_threads keys left_out "
    "limit_bytes revision status term used_bytes work working_ms waiting_ms queue_ms disk_ms "
    "network_ms cpu_ms run_queue_ms throttled_ms major_faults swapped_bytes cpu_pressure_ms "
    "memory_pressure_ms io_pressure_ms standstill_ms";
constexpr std::string_view kMetricNames =
    "has_leader is_leader check_failed members leader_changes_total term commit_index "
    "applied_index log_bytes digest_checks_total digest_mismatches_total proposals_pending "
    "proposals_failed_total proposals_committed_total proposals_applied_total "
    "peer_round_trip_seconds peer_match_lag_entries keys leases sessions watchers db_bytes "
    "history_bytes quota_bytes disk_free_bytes short_of_disk memory_used_bytes "
    "memory_limit_bytes short_of_memory scrub_passes_total scrub_read_bytes_total "
    "scrub_findings_total repairing recent_repairs disk_commit_duration_seconds "
    "snapshot_duration_seconds step_duration_seconds http_requests_total "
    "http_request_duration_seconds loop_lag_seconds standstill_seconds";
// Clients cannot choose the values of these labels: a route is a pattern such as /kv/{key}.
constexpr std::string_view kMetricLabels = "check code le method peer route";

constexpr auto kFixedWords = std::to_array<std::string_view>(
    {"info",      "warn",        "error",    "Leader",      "Follower", "Candidate", "Learner",
     "probe",     "replicate",   "snapshot", "ASKING",      "HEALTHY",  "DEGRADED",  "NO LEADER",
     "NO QUORUM", "UNREACHABLE", "user",     "certificate", "address",  "others"});

bool is_in_list(std::string_view list, std::string_view name) {
  if (name.empty() || name.contains(' ')) return false;
  for (auto at = list.find(name); at != std::string_view::npos; at = list.find(name, at + 1)) {
    const std::size_t end = at + name.size();
    if ((at == 0 || list[at - 1] == ' ') && (end == list.size() || list[end] == ' ')) return true;
  }
  return false;
}

const std::vector<io::SharedField>& status_fields() {
  static const auto kFields = [] {
    std::vector<io::SharedField> fields = monitor::shared_status_fields();
    fields.push_back({"diagnosis.health", io::Shared::kWord});
    return fields;
  }();
  return kFields;
}

// Returns null if nothing at this path is allowed.
io::Json allowed_status_part(const io::Json& value, const std::string& path, int depth) {
  constexpr int kDeepest = 4;
  if (value.is_primitive()) {
    const auto field = std::ranges::find(status_fields(), path, &io::SharedField::path);
    if (field == status_fields().end() || value.is_string() == (field->as == io::Shared::kNumber))
      return nullptr;
    return field->as == io::Shared::kWord ? io::Json(allowed_word(value.get<std::string>()))
                                          : value;
  }
  io::Json kept;
  if (depth == kDeepest) return kept;
  for (const auto& [name, child] : value.items()) {
    const std::string below = value.is_array() ? path : depth == 0 ? name : path + "." + name;
    io::Json part = allowed_status_part(child, below, depth + 1);
    if (!part.is_null()) (value.is_array() ? kept.emplace_back() : kept[name]) = std::move(part);
  }
  return kept;
}

// Returns the host of "10.0.0.1:4711" or "[::1]:4711", as samples name it.
std::string client_host(const std::string& address) {
  if (address.starts_with('[')) return address.substr(1, address.find(']') - 1);
  return std::ranges::count(address, ':') == 1 ? address.substr(0, address.find(':')) : address;
}

}  // namespace

const std::string& Pseudonyms::of(const std::string& kind, const std::string& name) {
  std::string& pseudonym = given_[{kind, kind == "address" ? client_host(name) : name}];
  if (pseudonym.empty()) pseudonym = "client-" + std::to_string(given_.size());
  return pseudonym;
}

io::Json allowed_status(const io::Json& status) {
  return allowed_status_part(status, "", 0);
}

io::Json allowed_event(const record::Event& event, Pseudonyms& pseudonyms) {
  io::Json kept{{"time_ms", event.time_ms}, {"level", allowed_word(event.level)}};
  if (is_in_list(kEventKinds, event.kind)) kept["event"] = event.kind;
  const auto fields = nlohmann::json::parse(event.json, nullptr, /*allow_exceptions=*/false);
  if (!fields.is_object()) return kept;
  for (const auto& [name, value] : fields.items()) {
    if (value.is_number_unsigned() && is_in_list(kEventNumbers, name)) {
      kept[name] = value.get<std::uint64_t>();
    } else if (value.is_string() && (name == "user" || name == "client")) {
      kept[name] = pseudonyms.of(name == "user" ? "user" : "address", value.get<std::string>());
    }
  }
  return kept;
}

io::Json allowed_option(std::string_view name, const std::string& value) {
  if (value.empty()) return nullptr;
  if (is_in_list(record::kOptionValues, name)) return value;
  return is_in_list(record::kOptionPresence, name) ? io::Json(true) : io::Json();
}

std::string allowed_word(const std::string& text) {
  return std::ranges::count(kFixedWords, text) > 0 ? text : "";
}

bool is_allowed_series(std::string_view series) {
  constexpr std::string_view kPrefix = "anchor_";
  if (!series.starts_with(kPrefix)) return false;
  series.remove_prefix(kPrefix.size());
  std::string_view name = series.substr(0, series.find('{'));
  std::string_view labels = series.substr(name.size());
  for (const std::string_view part : {"_bucket", "_sum", "_count"}) {
    if (name.ends_with(part)) name.remove_suffix(part.size());
  }
  if (!is_in_list(kMetricNames, name)) return false;
  // Each round takes {name="value" or ,name="value".
  while (labels.size() > 1) {
    const std::size_t equals = labels.find("=\"");
    if (equals == std::string_view::npos) return false;
    const std::size_t end = labels.find('"', equals + 2);
    if (end == std::string_view::npos || !is_in_list(kMetricLabels, labels.substr(1, equals - 1)))
      return false;
    labels.remove_prefix(end + 1);
  }
  return true;
}

std::vector<std::string_view> allowed_names() {
  std::vector<std::string_view> names;
  for (const io::SharedField& field : status_fields()) names.emplace_back(field.path);
  for (const std::string_view list : {kEventKinds, kEventNumbers, record::kOptionValues,
                                      record::kOptionPresence, kMetricNames, kMetricLabels}) {
    for (const auto name : std::views::split(list, ' '))
      names.emplace_back(name.begin(), name.end());
  }
  return names;
}

}  // namespace anchor::cli
