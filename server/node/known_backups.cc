#include "server/node/known_backups.h"

#include <memory>
#include <utility>

#include "core/base/crc32c.h"
#include "core/base/text.h"
#include "io/diagnosis/health/known_cluster.h"
#include "server/process/system.h"

namespace anchor::server {
namespace {

constexpr std::string_view kBackupReportsFile = "backup-reports";
// A new or retired target is written without this delay.
constexpr Duration kBackupSaveInterval = 60s;

std::uint64_t unix_milliseconds() {
  return static_cast<std::uint64_t>(monitor::present_moment().wall.time_since_epoch().count());
}

// The file has a line with the checksum, then the encoded table.
std::string with_checksum_line(std::string_view text) {
  return hex16(crc32c(as_bytes(text))) + "\n" + std::string(text);
}

Result<DatedBackupTable> read_backup_reports(const std::string& path) {
  constexpr std::size_t kMostBytes = 1 << 20;
  const std::string file = TRY(io::read_small_file(path, kMostBytes));
  const std::string_view text = std::string_view(file).substr(file.find('\n') + 1);
  auto dated = with_checksum_line(text) == file ? decode_backup_table(text) : std::nullopt;
  if (!dated) return failure(path + " is damaged");
  return *std::move(dated);
}

}  // namespace

KnownBackups::KnownBackups(uv_loop_t* loop, const io::DataDirectory& directory,
                           std::uint64_t cluster_id, Log& log)
    : directory_(directory),
      cluster_id_(cluster_id),
      log_(log),
      // With a thread of its own, a slow write does not occupy one that the log may need.
      writer_(loop, io::WorkLane::Serves::kClients),
      saved_at_(boottime_now()) {
  if (io::has_entry(directory.path(), kBackupReportsFile)) load();
}

void KnownBackups::load() {
  auto dated = read_backup_reports(directory_.path_of(kBackupReportsFile));
  if (!dated) {
    log_.warn("ignoring the stored ages of backups: " + dated.error().message);
    unsaved_ = true;
  } else if (dated->cluster_id == cluster_id_) {
    table_ = std::move(dated->table);
    saved_targets_ = table_.targets();
  }
}

std::vector<monitor::Backup> KnownBackups::backups() const {
  return table_.backups(unix_milliseconds());
}

void KnownBackups::collect(Metrics& metrics) const {
  const std::vector<monitor::Backup> all = backups();
  const auto ages =
      metrics.gauge("backup_age_seconds", "age of the oldest write that a backup may lack");
  for (const monitor::Backup& each : all) ages.add(each.age_ms / 1000, {{"target", each.target}});
  const auto limits =
      metrics.gauge("backup_age_limit_seconds", "age above which a backup counts as behind");
  for (const monitor::Backup& each : all)
    limits.add(each.age_limit_ms / 1000, {{"target", each.target}});
}

bool KnownBackups::report(const BackupReport& report) {
  if (!table_.report(report, unix_milliseconds())) return false;
  unsaved_ = true;
  save_if_due();
  return true;
}

void KnownBackups::retire(const std::string& target) {
  table_.retire(target, unix_milliseconds());
  log_.info("retired a backup", Fields().add("target", target));
  unsaved_ = true;
  save_if_due();
}

std::string KnownBackups::encode() const {
  if (table_.rows().empty()) return {};
  return encode_backup_table({cluster_id_, unix_milliseconds(), table_});
}

void KnownBackups::merge(std::string_view text) {
  if (text.empty()) return;
  const auto dated = decode_backup_table(text);
  if (!dated || dated->cluster_id != cluster_id_) return;
  if (table_.merge(dated->table.on_other_clock(dated->now_ms, unix_milliseconds())))
    unsaved_ = true;
  save_if_due();
}

void KnownBackups::save_if_due() {
  if (!unsaved_ || closing_ || !writer_.idle()) return;
  if (boottime_now() - saved_at_ >= kBackupSaveInterval || table_.targets() != saved_targets_)
    save([] {});
}

void KnownBackups::save(std::function<void()> done) {
  unsaved_ = false;
  saved_at_ = boottime_now();
  saved_targets_ = table_.targets();
  const auto written = std::make_shared<Result<void>>();
  const std::string text =
      with_checksum_line(encode_backup_table({cluster_id_, unix_milliseconds(), table_}));
  writer_.run(
      [&directory = directory_, written, text] {
        *written = directory.is_at_its_path()
                       ? directory.write_file_durably(kBackupReportsFile, as_bytes(text))
                       : failure(directory.path() + " has vanished");
      },
      [this, written, done = std::move(done)] {
        if (!*written && !failing_)
          log_.warn("cannot store the ages of backups; will retry: " + written->error().message);
        failing_ = !*written;
        unsaved_ = unsaved_ || failing_;
        done();
      });
}

void KnownBackups::close(std::function<void()> closed) {
  closing_ = true;
  const auto stop = [this, closed = std::move(closed)] { writer_.stop(closed); };
  if (unsaved_) return save(stop);
  stop();
}

}  // namespace anchor::server
