#include "server/start/etcd_directory.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "io/import/takeover_mark.h"
#include "io/storage/history_budget.h"
#include "io/storage/offline_directory.h"
#include "server/process/system.h"

namespace anchor::server {
namespace {

constexpr const char* kSeeEtcdPage = ". See docs/operate/in-place-of-etcd.md";

std::filesystem::path etcd_folder_in(const std::string& directory) {
  return std::filesystem::path(directory) / "member";
}

// Returns nullopt if there is no readable database. An operator may delete it to free space.
std::optional<std::uint64_t> stored_consistent_index(const std::filesystem::path& folder) {
  const auto file = io::MappedFile::open(folder / "snap" / "db");
  if (!file) return std::nullopt;
  const auto database = io::Bolt::open(file->bytes());
  if (!database) return std::nullopt;
  const auto index = io::consistent_index_of(*database);
  return index ? std::optional(*index) : std::nullopt;
}

// Returns whether the folder has other data than that for which it was marked.
bool is_foreign_folder(const std::filesystem::path& folder) {
  const auto mark = io::read_takeover_mark(folder);
  if (!mark) return false;
  if (!*mark) return true;
  const auto index = stored_consistent_index(folder);
  return index && *index != (*mark)->consistent_index;
}

std::string two_ways_out(const Options& options) {
  // A restore that was copied over the folder is mixed with older files.
  const char* restore = io::has_takeover_mark(etcd_folder_in(options.dir))
                            ? "restore it again, into an empty directory"
                            : "move everything except 'member' out of the directory";
  return options.dir +
         " has anchor's data, and beside it a folder 'member' that a restore or an etcd has "
         "written. To serve a restored backup, " +
         restore + ", on all members. To keep anchor's data, move 'member' away" + kSeeEtcdPage;
}

TakeOver takeover_of(const Options& options, io::EtcdMemberData data,
                     std::optional<TakeoverPlan> marked) {
  EtcdHoldings holdings = data.holdings;
  const auto is_other = [&](const EtcdMember& each) { return each.id != holdings.member; };
  const bool ignores_force =
      options.force_new_cluster && std::ranges::any_of(holdings.members, is_other);
  const auto& origin = data.keys.origin();
  Takeover::Options chosen{
      .self = {.id = marked ? marked->find(holdings.member)->id : raft::ServerId(options.id),
               .address = options.advertise,
               .http_address = options.http_advertise},
      .holdings = std::move(holdings),
      .predecessor = origin ? std::optional(origin->meta.cluster_id) : std::nullopt,
      .has_access_control = data.keys.access()->enabled(),
      .seed = fresh_seed()};
  return {std::make_unique<io::EtcdMemberData>(std::move(data)), std::move(chosen),
          std::move(marked), ignores_force};
}

kv::Settings settings_for(const Options& options, const io::KeySet& keys) {
  if (keys.origin()) {
    kv::Settings settings = keys.origin()->settings;
    settings.feature_level =
        std::max(settings.feature_level, kv::level_of(kv::Capability::kEtcdMembers));
    return settings;
  }
  kv::Settings settings{.feature_level = kv::kFeatureLevel};
  kv::change(settings, io::HistoryBudget::measure(options.dir, options.first_settings)
                           .first_settings(settings.feature_level));
  return settings;
}

}  // namespace

// Deployers may create the folder in advance. One that cannot be listed fails later.
bool has_etcd_files(const Options& options) {
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator at(etcd_folder_in(options.dir), error), end;
       !error && at != end; at.increment(error)) {
    const bool is_unfinished = at->path().extension() == ".tmp";
    if (!is_unfinished && !is_directory(at->symlink_status(error))) return true;
  }
  return error && io::has_entry(options.dir, "member");
}

Result<std::optional<TakeOver>> inspect_etcd_directory(const Options& options) {
  const std::filesystem::path folder = etcd_folder_in(options.dir);
  if (!has_etcd_files(options)) return std::nullopt;
  // A server that was about to join is not a member yet, and a learner's folder has no mark then.
  if (io::has_entry(options.dir, "raft.db") ||
      (io::has_entry(options.dir, "joining") && io::has_takeover_mark(folder))) {
    if (options.as_etcd && is_foreign_folder(folder)) return failure(two_ways_out(options));
    return std::nullopt;
  }
  const auto mark = io::read_takeover_mark(folder);
  if (!mark || (*mark && !(*mark)->plan)) {
    // A repair judges the rest of anchor's files.
    if (io::has_entry(options.dir, "hardstate")) return std::nullopt;
    return failure(options.dir +
                   " was the directory of a member of anchor, but that member's files are gone. "
                   "etcd's data in it is older. Put the files back, or remove the member from its "
                   "cluster and empty the directory" +
                   kSeeEtcdPage);
  }
  if (!options.as_etcd) {
    return failure(options.dir +
                   " holds the data of an etcd, and was left as it is. To take it over, start all "
                   "members as 'anchor etcd' with etcd's flags. Or write another directory with "
                   "'anchorctl import'" +
                   kSeeEtcdPage);
  }
  if (!*mark && io::has_entry(options.dir, "hardstate")) return failure(two_ways_out(options));
  auto data = io::read_etcd_member(folder);
  if (!data) {
    return failure("cannot take over from etcd: " + data.error().message +
                   ". Nothing was changed. Start etcd again on all members, replace this member if "
                   "its files are damaged, and stop all with SIGTERM" +
                   kSeeEtcdPage);
  }
  if (*mark && (*mark)->plan->find(data->holdings.member) == nullptr)
    return failure(folder.string() + " has the mark of another member: delete that file" +
                   kSeeEtcdPage);
  return takeover_of(options, *std::move(data), *mark ? (*mark)->plan : std::nullopt);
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
  if (done) done = directory.remove_file("hardstate");
  return done ? io::write_takeover_mark(folder, std::nullopt) : done;
}

Result<io::OpenedLogStore> store_source(const Options& options, const io::DataDirectory& directory,
                                        std::unique_ptr<io::EtcdMemberData> data,
                                        const TakeoverPlan& plan) {
  // The revision stays, as after a restore of etcd's own.
  if (data->keys.origin()) data->keys.skip_ids(io::kRecoveryGap);
  auto store = data->keys.to_store(settings_for(options, data->keys));
  if (!store) return std::unexpected(store.error());
  if (auto marked = store_mark(directory, data->holdings, plan); !marked)
    return std::unexpected(marked.error());
  // The directory is opened again, and the keys must not be in memory twice.
  data.reset();
  return io::create_first_member(directory, plan.cluster_id, plan.members,
                                 plan.find(plan.source)->id, *std::move(store));
}

Result<void> keep_etcd_out(const Options& options, const io::DataDirectory& directory) {
  if (has_etcd_files(options) || !options.as_etcd) return mark_etcd_data(options, directory);
  return io::create_marked_folder(etcd_folder_in(directory.path()));
}

Result<void> mark_etcd_data(const Options& options, const io::DataDirectory& directory) {
  const std::filesystem::path folder = etcd_folder_in(directory.path());
  if (!has_etcd_files(options)) return {};
  const auto mark = io::read_takeover_mark(folder);
  const bool is_final = mark && *mark && !(*mark)->plan;
  if (is_final || (mark && !*mark && !options.as_etcd)) return {};
  return io::write_takeover_mark(folder, TakeoverMark{stored_consistent_index(folder).value_or(0)});
}

std::optional<std::string> ignored_etcd_folder(const Options& options) {
  // With etcd's command line, such a folder has ended the start.
  if (options.as_etcd || !has_etcd_files(options) ||
      !is_foreign_folder(etcd_folder_in(options.dir)))
    return std::nullopt;
  return options.dir + " has a folder 'member' of etcd, which this server ignores" + kSeeEtcdPage;
}

}  // namespace anchor::server
