#include "server/node/backup_table.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/base/arithmetic.h"
#include "core/base/text.h"
#include "io/text/json_bytes.h"
#include "io/text/json_fields.h"

namespace anchor::server {
namespace {

// A stamp advances at least by the time that has passed. So it also exceeds the stamps that a
// server with a clock that is ahead has given meanwhile, and has not passed on.
std::uint64_t stamp_after(const BackupTable::Change& last, std::uint64_t now_ms) {
  const std::uint64_t passed_ms = std::max<std::uint64_t>(minus_or_zero(now_ms, last.at_ms), 1);
  return std::min(std::max(now_ms, last.stamp + passed_ms), io::kLastNumber);
}

// The higher rank wins a merge. With equal stamps the earlier time wins, because the delay of a
// message makes a time look later.
auto merge_rank(const BackupTable::Change& change) {
  return std::tuple(change.stamp, change.retired, ~change.at_ms, change.interval_ms,
                    change.restorable);
}
auto merge_rank(const BackupTable::Origin& origin) {
  return std::tuple(origin.stamp, ~origin.at_ms);
}

std::string_view bare_target(std::string_view target) {
  target = target.substr(0, target.find('?'));
  return target.substr(0, target.find_last_not_of('/') + 1);
}

std::optional<BackupTable::Row> backup_row_in(const io::Json& json) {
  bool sound = true;
  const auto number = [&](const char* name, std::uint64_t most = io::kLastNumber) {
    const auto found = json.find(name);
    sound = sound && found != json.end() && found->is_number_unsigned() &&
            found->get<std::uint64_t>() <= most;
    return io::number_in(json, name);
  };
  const BackupTable::Row row{
      .change = {.stamp = number("stamp"),
                 .at_ms = number("at_ms"),
                 .interval_ms = number("interval_ms", kLongestBackupIntervalMs),
                 .restorable = json.value("restorable", io::Json()) == io::Json(true),
                 .retired = json.value("retired", io::Json()) == io::Json(true)},
      .origin = {.stamp = number("origin_stamp"), .at_ms = number("origin_ms")}};
  if (!sound) return std::nullopt;
  return row;
}

// Returns the host and port in the target's parameter "endpoint"; empty if it has none.
std::string_view server_in(std::string_view target) {
  constexpr std::string_view kParameter = "endpoint=";
  const std::size_t at = target.find(kParameter, target.find('?'));
  if (at == std::string_view::npos) return {};
  std::string_view server = target.substr(at + kParameter.size());
  server = server.substr(0, server.find('&'));
  if (server.contains("://")) server.remove_prefix(server.find("://") + 3);
  return server.substr(0, server.find('/'));
}

}  // namespace

bool is_backup_target(std::string_view text) {
  return !text.empty() && text.size() <= kBackupTargetBytes && valid_utf8(text);
}

BackupTable::BackupTable(Rows rows) : rows_(std::move(rows)) {
  drop_excess();
}

bool BackupTable::report(const BackupReport& report, std::uint64_t now_ms) {
  const auto known = rows_.find(report.target);
  const bool is_new = known == rows_.end() || known->second.change.retired;
  if (is_new && targets().size() >= kMostBackupTargets) return false;
  Row& row = rows_[report.target];
  const std::uint64_t stamp = stamp_after(row.change, now_ms);
  if (report.age_ms) {
    row.origin = {stamp, minus_or_zero(now_ms, *report.age_ms)};
  } else if (is_new) {
    // Every server gives this stamp to the first report that it gets, and the earliest one wins.
    row.origin = {std::min(row.change.stamp + 1, stamp), now_ms};
  }
  row.change = {.stamp = stamp,
                .at_ms = now_ms,
                .interval_ms = std::min(report.interval_ms, kLongestBackupIntervalMs),
                .restorable = report.age_ms.has_value()};
  drop_excess();
  return true;
}

void BackupTable::retire(const std::string& target, std::uint64_t now_ms) {
  Row& row = rows_.at(target);
  const std::uint64_t stamp = stamp_after(row.change, now_ms);
  row = {.change = {.stamp = stamp, .at_ms = now_ms, .retired = true}, .origin = {stamp, now_ms}};
}

bool BackupTable::merge(const BackupTable& other) {
  const auto stamps = [this] {
    std::vector<std::pair<std::uint64_t, std::uint64_t>> all;
    all.reserve(rows_.size());
    for (const auto& [target, row] : rows_) all.emplace_back(row.change.stamp, row.origin.stamp);
    return all;
  };
  const auto before = stamps();
  for (const auto& [target, theirs] : other.rows_) {
    Row& own = rows_.try_emplace(target, theirs).first->second;
    if (merge_rank(theirs.change) > merge_rank(own.change)) own.change = theirs.change;
    if (merge_rank(theirs.origin) > merge_rank(own.origin)) own.origin = theirs.origin;
  }
  drop_excess();
  return stamps() != before;
}

BackupTable BackupTable::on_other_clock(std::uint64_t from_ms, std::uint64_t to_ms) const {
  BackupTable moved = *this;
  for (auto& [target, row] : moved.rows_) {
    for (std::uint64_t* time : {&row.change.at_ms, &row.origin.at_ms})
      *time = minus_or_zero(to_ms, minus_or_zero(from_ms, *time));
  }
  return moved;
}

std::vector<std::string> BackupTable::targets() const {
  std::vector<std::string> live;
  for (const auto& [target, row] : rows_) {
    if (!row.change.retired) live.push_back(target);
  }
  return live;
}

std::vector<monitor::Backup> BackupTable::backups(std::uint64_t now_ms) const {
  constexpr std::uint64_t kLeastLimitMs = 300'000;
  constexpr std::uint64_t kToleratedIntervals = 3;
  std::vector<monitor::Backup> live;
  for (const auto& [target, row] : rows_) {
    if (row.change.retired) continue;
    live.push_back(
        {.target = target,
         .age_ms = minus_or_zero(now_ms, row.origin.at_ms),
         .age_limit_ms = std::max(kLeastLimitMs, kToleratedIntervals * row.change.interval_ms),
         .report_age_ms = minus_or_zero(now_ms, row.change.at_ms),
         .restorable = row.change.restorable});
  }
  return live;
}

std::optional<std::string> BackupTable::find(std::string_view name) const {
  std::vector<std::string> fitting = targets();
  if (std::ranges::count(fitting, name) > 0) return std::string(name);
  std::erase_if(fitting, [&](const std::string& target) {
    const bool is_elsewhere =
        !server_in(target).empty() && !server_in(target).ends_with(server_in(name));
    return !name.empty() && (bare_target(target) != bare_target(name) || is_elsewhere);
  });
  if (fitting.size() != 1) return std::nullopt;
  return fitting.front();
}

void BackupTable::drop_excess() {
  const auto worth = [](const Rows::value_type& each) {
    return std::pair(!each.second.change.retired, each.second.change.stamp);
  };
  while (rows_.size() > kMostRows) rows_.erase(std::ranges::min_element(rows_, {}, worth));
}

std::string encode_backup_table(const DatedBackupTable& dated) {
  io::Json rows = io::Json::array();
  for (const auto& [target, row] : dated.table.rows()) {
    rows.push_back({{"target", target},
                    {"stamp", row.change.stamp},
                    {"at_ms", row.change.at_ms},
                    {"interval_ms", row.change.interval_ms},
                    {"restorable", row.change.restorable},
                    {"retired", row.change.retired},
                    {"origin_stamp", row.origin.stamp},
                    {"origin_ms", row.origin.at_ms}});
  }
  return io::Json{{"cluster_id", dated.cluster_id}, {"now_ms", dated.now_ms}, {"rows", rows}}
      .dump();
}

std::optional<DatedBackupTable> decode_backup_table(std::string_view text) {
  // Copying a deeply nested value could overflow the stack.
  const auto shallow = [](int depth, io::Json::parse_event_t, io::Json&) { return depth < 8; };
  const io::Json json = io::Json::parse(text, shallow, /*allow_exceptions=*/false);
  const io::Json& list = io::list_in(json, "rows");
  if (io::number_in(json, "now_ms") == 0 || list.size() > BackupTable::kMostRows)
    return std::nullopt;
  BackupTable::Rows rows;
  for (const io::Json& each : list) {
    std::string target = io::text_in(each, "target");
    const auto row = is_backup_target(target) ? backup_row_in(each) : std::nullopt;
    if (!row) return std::nullopt;
    rows.emplace(std::move(target), *row);
  }
  return DatedBackupTable{.cluster_id = io::number_in(json, "cluster_id"),
                          .now_ms = io::number_in(json, "now_ms"),
                          .table = BackupTable(std::move(rows))};
}

}  // namespace anchor::server
