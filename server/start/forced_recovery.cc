#include "server/start/forced_recovery.h"

#include <utility>

#include "core/raft/types/successor.h"
#include "io/storage/offline_directory.h"
#include "io/storage/state_replacement.h"
#include "server/process/system.h"
#include "server/start/directory_reading.h"
#include "server/start/start_errors.h"

namespace anchor::server {
namespace {

// Sets `old_files` to the folder to which they have moved.
Result<io::OpenedLogStore> recover_in_place(const Options& options,
                                            const io::DataDirectory& directory,
                                            std::unique_ptr<storage::Salvaged> data,
                                            std::string& old_files) {
  const raft::Configuration& old = *data->log.configuration();
  raft::Member self{.address = options.advertise, .http_address = options.http_advertise};
  // The member keeps its id and its URLs in etcd's API.
  if (const raft::Member* listed = old.find(data->id)) self = *listed;
  self.id = data->id;
  self.incarnation = {};
  self.awaits_promotion = false;
  data->state.raise_to_lowest_level();
  data->state.skip_ahead(io::kRecoveryGap);
  const auto kept = io::replace_state(directory, [&](const std::string& path) {
    const Result<void> written =
        io::write_data_directory(path, recovered_id(data->cluster_id, fresh_seed()), self,
                                 std::move(data->state), old.accepts_hosts);
    return written ? io::replace_file(path, io::kForcedFile, {}) : written;
  });
  if (!kept) return std::unexpected(kept.error());
  auto opened = io::LogStore::open(directory, {.expected_id = self.id});
  if (!opened) return std::unexpected(opened.error());
  if (!*opened) return failure("the recovered files have vanished from " + directory.path());
  old_files = *kept;
  return **std::move(opened);
}

}  // namespace

ForcedRecovery::ForcedRecovery(ForceCluster beginning, const PhaseContext& context)
    : Phase(context),
      data_(std::move(beginning.data)),
      inquiry_(start::ForcedStart(*data_, start_options(context.options),
                                  OldMemberInquiry::patience_ends(context.options)),
               {.refusal = "--force-new-cluster is refused, and nothing was changed",
                .despite_tls = "If its cluster is certainly lost, use 'anchorctl recover " +
                               context.options.dir + "'"},
               context, [this] { recover(); }),
      opener_(context.loop, log()) {}

void ForcedRecovery::recover() {
  for (const std::string& damage : data_->damage)
    log().warn("--force-new-cluster: the directory is damaged: " + damage);
  auto kept = std::make_shared<std::string>();
  opener_.open(
      [this, kept] {
        return recover_in_place(server().options, server().directory, std::move(data_), *kept);
      },
      [this, kept](const io::OpenedLogStore&) {
        log().warn(
            "--force-new-cluster: this server is now the only member of a new cluster. Writes that "
            "only other members held are lost. Add members with 'etcdctl member add' and empty "
            "directories. The old files are in " +
            *kept + "; delete them when they are no longer needed");
      });
}

void ForcedRecovery::close(std::function<void()> closed) {
  inquiry_.stop();
  opener_.lane().stop(std::move(closed));
}

}  // namespace anchor::server
