#include "server/streams/snapshot_requests.h"

#include <algorithm>
#include <utility>

namespace anchor::server {

// --- Downloads ----------------------------------------------------------------------------------

SnapshotRequests::Download::Download(SnapshotRequests& owner,
                                     std::shared_ptr<const io::Backup> backup, const Caller& caller,
                                     std::function<void()> wake, std::shared_ptr<bool> memory_claim)
    : owner_(owner),
      backup_(std::move(backup)),
      caller_(caller),
      wake_(std::move(wake)),
      memory_claim_(std::move(memory_claim)) {}

std::optional<std::string> SnapshotRequests::Download::next() {
  if (failed_ || owner_.node_.access().check(caller_, kv::Right::kBackup)) return std::nullopt;
  if (piece_.empty() && reading_) return "";
  std::string part = std::exchange(piece_, {});
  read();
  return part;
}

void SnapshotRequests::Download::read() {
  if (offset_ == summary().file.size_bytes) return;
  reading_ = true;
  owner_.backups_.read(
      backup_,
      [self = shared_from_this()](Result<std::string> piece) { self->take(std::move(piece)); },
      caller_.sender);
}

void SnapshotRequests::Download::take(Result<std::string> piece) {
  reading_ = false;
  failed_ = !piece || piece->empty();
  if (!piece) owner_.log_.error("a backup was interrupted: " + piece.error().message);
  if (!failed_) piece_ = *std::move(piece);
  offset_ += piece_.size();
  wake_();
}

// --- Requests -----------------------------------------------------------------------------------

void SnapshotRequests::take(Client client) {
  const Waiting waiting{std::move(client), node_.raft().commit_index()};
  if (ended_) return refuse(waiting, shutting_down());

  const bool busy = node_.replica().saves_snapshot() || !waiting_.empty();
  if (busy && !waiting.request.wants_file) {
    return refuse(waiting, obstacle_to_save(node_.snapshots()).value_or(snapshot_in_progress()));
  }
  waiting_.push_back(waiting);
  turn();
}

void SnapshotRequests::turn() {
  if (waiting_.empty()) return;
  if (!node_.replica().serves()) return refuse_all(state_distrusted());
  refuse_by_level();
  serve_from_memory();
  if (!waiting_.empty() && !node_.files().are_missing()) serve_from_file();
}

bool SnapshotRequests::has_applied(const Waiting& waiting) const {
  return node_.replica().applied_index() >= std::max(waiting.committed, raft::Index(1));
}

// A server that replays its log passes through lower levels, so a request waits for that.
void SnapshotRequests::refuse_by_level() {
  const std::uint64_t level = node_.settings().feature_level;
  for (Waiting& each : std::exchange(waiting_, {})) {
    if (level > each.request.known_level) {
      refuse(each, program_too_old(level));
    } else if (level < kv::kLowestLevel && has_applied(each)) {
      refuse(each, level_not_raised());
    } else {
      waiting_.push_back(std::move(each));
    }
  }
}

// A server need not write a file only to read it again. The download keeps the values that are
// overwritten meanwhile, so there must be room for all of them, and no second such download.
bool SnapshotRequests::is_faster_from_memory(const Waiting& waiting) const {
  const std::vector<raft::SnapshotFile>& files = node_.raft().state().snapshots.all();
  const bool has_file = !files.empty() && files.back().position.index >= waiting.committed;
  if (!waiting.request.wants_file || has_file || memory_claim_.use_count() > 1) return false;
  const MemoryWatch& memory = node_.memory().watch();
  return memory.resident_bytes() + node_.store().snapshot_bytes() < memory.budget().ample_bytes();
}

void SnapshotRequests::serve_from_file() {
  const std::vector<raft::SnapshotFile>& files = node_.raft().state().snapshots.all();
  if (!files.empty()) {
    const raft::LogPosition newest = files.back().position;
    const auto served = std::ranges::partition(
        waiting_, [&](const Waiting& each) { return each.committed > newest.index; });
    for (const Waiting& each : served) backups_.open(newest, when_opened(each), each.caller.sender);
    waiting_.erase(served.begin(), served.end());
  }
  if (waiting_.empty()) return;
  if (node_.raft().commit_index() == raft::Index()) return refuse_all(nothing_committed());
  if (const auto error = obstacle_to_save(node_.snapshots())) return refuse_all(*error);
  // After a start, the log is applied in many steps. A snapshot before the last one is too old.
  const raft::Index wanted = std::ranges::max(waiting_, {}, &Waiting::committed).committed;
  if (!node_.replica().saves_snapshot() && node_.replica().applied_index() >= wanted)
    node_.take(SnapshotAsked{});
}

// Serves the requests that need no file, or that no file can serve. If the files have vanished, the
// memory may have the last copy of the data.
void SnapshotRequests::serve_from_memory() {
  const bool has_no_files = node_.files().are_missing();
  if (has_no_files && node_.raft().commit_index() == raft::Index())
    return refuse_all(nothing_committed());
  for (Waiting& each : std::exchange(waiting_, {})) {
    const bool from_memory = has_no_files || is_faster_from_memory(each);
    if (has_no_files && !each.request.wants_file) {
      refuse(each, snapshot_not_saved());
    } else if (!from_memory || !has_applied(each)) {
      waiting_.push_back(each);
    } else {
      each.memory_claim = memory_claim_;
      backups_.open(node_.files().meta_of_state(), node_.store(), when_opened(each),
                    each.caller.sender);
    }
  }
}

std::function<void(Result<io::SnapshotBackups::Opened>)> SnapshotRequests::when_opened(
    const Waiting& waiting) {
  return [this, waiting](Result<io::SnapshotBackups::Opened> result) {
    if (result) return opened(waiting, *result);
    log_.error("cannot read a snapshot; taking a new one: " + result.error().message);
    node_.take(SnapshotAsked{});
    refuse(waiting, snapshot_unreadable());
  };
}

void SnapshotRequests::opened(const Waiting& waiting, const io::SnapshotBackups::Opened& opened) {
  if (const auto* backup = std::get_if<std::shared_ptr<const io::Backup>>(&opened)) {
    return answer(waiting, *backup);
  }
  if (const auto* damaged = std::get_if<storage::DamagedSnapshot>(&opened)) {
    log_.error("the snapshot " + damaged->name +
               " is damaged; taking a new one: " + damaged->reason + "; check the disk");
    node_.take(SnapshotAsked{});
    return refuse(waiting, snapshot_unreadable());
  }
  // A newer snapshot has replaced this one, or the node is about to notice that it has vanished.
  waiting_.push_back(waiting);
  turn();
}

// The rights may have changed while the request waited.
void SnapshotRequests::answer(const Waiting& waiting, std::shared_ptr<const io::Backup> backup) {
  if (const auto denied = node_.access().check(waiting.caller, waiting.request.right())) {
    return refuse(waiting, access_denied(*denied));
  }
  waiting.answered(std::make_shared<Download>(*this, std::move(backup), waiting.caller,
                                              waiting.wake, waiting.memory_claim));
}

std::optional<ApiError> obstacle_to_save(const NodeSnapshots& snapshots) {
  if (!snapshots.writing() && !snapshots.has_room()) return no_room_for_snapshot();
  return snapshots.fails() ? std::optional(snapshot_not_saved()) : std::nullopt;
}

void SnapshotRequests::refuse_all(const ApiError& error) {
  for (const Waiting& waiting : std::exchange(waiting_, {})) refuse(waiting, error);
}

void SnapshotRequests::end() {
  ended_ = true;
  refuse_all(shutting_down());
}

}  // namespace anchor::server
