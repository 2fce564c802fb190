#include "server/node/node_files.h"

#include <memory>
#include <utility>

#include "core/replica/upkeep/needed_snapshot.h"
#include "io/storage/offline_directory.h"
#include "server/process/log_events.h"

namespace anchor::server {

NodeFiles::NodeFiles(uv_loop_t* loop, io::DataDirectory& directory, io::LogStore& store,
                     const Replica& replica, Log& log, Handlers handlers)
    : directory_(directory),
      replica_(replica),
      log_(log),
      handlers_(std::move(handlers)),
      keeper_(directory, store),
      lane_(loop),
      timer_(loop, [this] { look(); }) {
  constexpr Duration kInterval = 250ms;
  timer_.start(kInterval, kInterval);
}

void NodeFiles::follow_replica() {
  const std::optional<raft::LogPosition> needed = needed_snapshot(replica_);
  if (std::exchange(snapshot_, needed) != needed) keeper_.need_snapshot(needed);
}

void NodeFiles::look() {
  if (replica_.has_stored_leaders_commits()) keeper_.note_caught_up();
  if (!lane_.idle()) return report();
  auto looked = std::make_shared<Result<void>>();
  lane_.run([this, looked] { *looked = keeper_.look(); },
            [this, looked] {
              if (!*looked) return handlers_.disk_failed(looked->error());
              report();
              if (!loss_.snapshot) return;
              if (const auto damage = replace_snapshot(replica_, *loss_.snapshot))
                handlers_.input(*damage);
            });
}

void NodeFiles::report() {
  const io::FileKeeper::Loss before = std::exchange(loss_, keeper_.loss());
  const bool is_new = loss_.number != before.number;
  if (loss_.snapshot) {
    loss_.failure = handlers_.snapshot_obstacle();
    // The last cause stands during the next attempt.
    if (loss_.failure.empty() && !is_new && before.snapshot) loss_.failure = before.failure;
  }
  if (is_new) {
    log_.warn(
        loss_.path +
            " has vanished; writing the missing files again; find out what deleted or moved it",
        Fields().add("event", log_event::kFilesVanished));
  }
  if (!loss_.failure.empty() && (is_new || loss_.failure != before.failure)) {
    log_.error(
        "cannot write the vanished files; will retry: " + loss_.failure + "; " + warning()->next,
        Fields().add("event", log_event::kFilesVanished));
  }
  if (loss_.lasts || !(is_new || before.lasts)) return;
  log_.info("the vanished files are written again");
  if (!loss_.old_files.empty())
    log_.warn(loss_.old_files, Fields().add("event", log_event::kFilesVanished));
}

std::optional<monitor::Warning> NodeFiles::warning() const {
  if (!loss_.lasts) return std::nullopt;
  const std::string next =
      replica_.store().settings().feature_level < kv::kLowestLevel
          ? "start the servers that are down, so that the cluster can raise its feature level to 6"
          : "take a backup with 'anchorctl snapshot save FILE --allow-stale'";
  return monitor::Warning{
      "stores no writes, because " + loss_.path + " has vanished" +
          (loss_.failure.empty() ? "" : ": " + loss_.failure),
      "do not stop this server, whose memory may have the last copy of the data; " + next};
}

storage::SnapshotMeta NodeFiles::meta_of_state() const {
  const raft::Log& log = replica_.raft().log();
  const raft::Index applied = replica_.applied_index();
  const auto& members = log.configuration_at(applied);
  return {.cluster_id = replica_.raft().state().cluster_id,
          .position = {applied, log.term_at(applied).value()},
          .configuration_index = members.index,
          .configuration = members.configuration};
}

Result<raft::LogPosition> NodeFiles::save_state() const {
  const kv::Store& store = replica_.store();
  const storage::SnapshotMeta meta = meta_of_state();
  const Result<void> saved = store.digest() == store.recomputed_digest()
                                 ? io::save_snapshot(directory_.path(), meta, store)
                                 : failure("the data in memory is damaged");
  if (saved) return meta.position;
  log_.error("cannot save a snapshot: " + saved.error().message);
  return std::unexpected(saved.error());
}

void NodeFiles::close(std::function<void()> closed) {
  timer_.stop();
  follow_replica();
  lane_.stop([this, closed = std::move(closed)] {
    const Result<void> finished = keeper_.finish([this] { return save_state(); });
    report();
    if (!finished) handlers_.disk_failed(finished.error());
    closed();
  });
}

}  // namespace anchor::server
