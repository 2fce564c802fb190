#include "server/start/etcd_directory.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "io/import/takeover_mark.h"
#include "io/storage/disk_reserve.h"
#include "io/storage/history_budget.h"
#include "io/storage/offline_directory.h"
#include "io/system/control_groups.h"

namespace anchor::server {
namespace {

// Returns nullopt if there is no readable database.
std::optional<std::uint64_t> stored_consistent_index(const std::filesystem::path& folder) {
  const auto file = io::MappedFile::open(folder / "snap" / "db");
  if (!file) return std::nullopt;
  const auto database = io::Bolt::open(file->bytes());
  if (!database) return std::nullopt;
  const auto index = io::consistent_index_of(*database);
  return index ? std::optional(*index) : std::nullopt;
}

kv::Settings settings_for(const Options& options, const io::KeySet& keys) {
  if (keys.origin()) {
    kv::Settings settings = keys.origin()->settings;
    if (settings.feature_level < kv::kLowestLevel)
      kv::change(settings, kv::raise_to_lowest_level());
    return settings;
  }
  kv::Settings settings{.feature_level = kv::kFeatureLevel};
  kv::change(settings,
             io::HistoryBudget::measure(options.dir, options.first_settings).first_settings());
  return settings;
}

// Deployers may create the folder in advance. One that cannot be listed fails later.
bool has_etcd_files(const std::string& directory) {
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator at(etcd_folder_in(directory), error), end;
       !error && at != end; at.increment(error)) {
    const bool is_unfinished = at->path().extension() == ".tmp";
    if (!is_unfinished && !is_directory(at->symlink_status(error))) return true;
  }
  return error && io::has_entry(directory, "member");
}

}  // namespace

std::filesystem::path etcd_folder_in(const std::string& directory) {
  return std::filesystem::path(directory) / "member";
}

std::optional<start::EtcdFolder> read_etcd_folder(const std::string& directory) {
  if (!has_etcd_files(directory)) return std::nullopt;
  start::EtcdFolder folder{io::read_takeover_mark(etcd_folder_in(directory))};
  if (folder.has_mark())
    folder.consistent_index = stored_consistent_index(etcd_folder_in(directory));
  return folder;
}

start::EtcdData summary_of(const io::EtcdMemberData& data, const Options& options) {
  const std::uint64_t reserve = io::fitting_reserve(options.dir, options.disk_reserve_bytes);
  const auto volume = io::volume_of(options.dir);
  const auto& origin = data.keys.origin();
  return {.holdings = data.holdings,
          .predecessor = origin ? std::optional(origin->meta.cluster_id) : std::nullopt,
          .has_access_control = data.keys.access()->enabled(),
          .room = {.memory_bytes = io::usable_memory_bytes(),
                   .free_disk_bytes = volume ? volume->free : UINT64_MAX,
                   .reserve_bytes = io::room_for_reserve(reserve),
                   .quota_bytes = settings_for(options, data.keys).quota_bytes}};
}

bool does_etcd_run(const std::string& directory) {
  const auto database =
      io::File::open(etcd_folder_in(directory) / "snap" / "db", O_RDONLY | O_NONBLOCK);
  return database && !database->lock_for_reading();
}

Result<void> store_mark(const io::DataDirectory& directory, const EtcdHoldings& holdings,
                        const std::optional<TakeoverPlan>& plan) {
  const std::filesystem::path folder = etcd_folder_in(directory.path());
  if (plan) {
    const auto index = stored_consistent_index(folder).value_or(holdings.consistent_index);
    return io::write_takeover_mark(folder, TakeoverMark{index, plan});
  }
  // The server may have stopped while it stored the cluster.
  Result<void> done = io::remove_first_snapshot(directory);
  if (done) done = directory.remove_file(io::kHardStateFile);
  return done ? io::write_takeover_mark(folder, std::nullopt) : done;
}

Result<io::OpenedLogStore> store_source(const Options& options, const io::DataDirectory& directory,
                                        std::unique_ptr<io::EtcdMemberData> data,
                                        const TakeoverPlan& plan, std::uint64_t highest_level) {
  // The revision stays, as after a restore of etcd's own.
  if (data->keys.origin()) data->keys.skip_ids(io::kRecoveryGap);
  kv::Settings settings = settings_for(options, data->keys);
  settings.feature_level = std::min(settings.feature_level, highest_level);
  auto store = TRY(data->keys.to_store(settings));
  TRY(store_mark(directory, data->holdings, plan));
  // The directory is opened again, and the keys must not be in memory twice.
  data.reset();
  return io::create_first_member(directory, plan.cluster_id, plan.members,
                                 plan.find(plan.source)->id, std::move(store));
}

Result<void> keep_etcd_out(const Options& options, const io::DataDirectory& directory) {
  if (has_etcd_files(options.dir) || !options.as_etcd) return mark_etcd_data(options, directory);
  return io::create_marked_folder(etcd_folder_in(directory.path()));
}

Result<void> mark_etcd_data(const Options& options, const io::DataDirectory& directory) {
  const std::filesystem::path folder = etcd_folder_in(directory.path());
  if (!has_etcd_files(options.dir)) return {};
  const auto mark = io::read_takeover_mark(folder);
  const bool is_final = mark && *mark && !(*mark)->plan;
  if (is_final || (mark && !*mark && !options.as_etcd)) return {};
  return io::write_takeover_mark(folder, TakeoverMark{stored_consistent_index(folder).value_or(0)});
}

std::optional<std::string> ignored_etcd_folder(const Options& options) {
  // With etcd's command line, such a folder has ended the start.
  const auto folder = options.as_etcd ? std::nullopt : read_etcd_folder(options.dir);
  if (!folder || !folder->is_foreign()) return std::nullopt;
  return options.dir + " has a folder 'member' of etcd, which this server ignores" +
         start::kSeeEtcdPage;
}

}  // namespace anchor::server
