#include "server/api/snapshot_routes.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "core/base/text.h"
#include "server/api/answer_parts.h"

namespace anchor::server {
// Sends a snapshot in pieces. The next piece is read while the client takes the one before, so no
// more than these two are in memory.
class SnapshotRequests::Sending : public std::enable_shared_from_this<Sending> {
 public:
  Sending(SnapshotRequests& owner, std::shared_ptr<const io::Backup> backup, const Waiting& request)
      : owner_(owner), backup_(std::move(backup)), request_(request) {}

  // Returns the next piece: empty if it is not there yet, nullopt if the file cannot be read or the
  // client has lost its right.
  std::optional<std::string> next() {
    if (failed_ || owner_.check_rights(request_)) return std::nullopt;
    if (piece_.empty() && reading_) return "";
    std::string part = std::exchange(piece_, {});
    read();
    return part;
  }

 private:
  static constexpr std::size_t kPieceBytes = 256 << 10;

  void read() {
    if (offset_ == backup_->summary.file.size_bytes) return;
    reading_ = true;
    owner_.backups_.read(
        backup_, offset_, kPieceBytes,
        [self = shared_from_this()](Result<std::string> piece) { self->take(std::move(piece)); });
  }
  void take(Result<std::string> piece) {
    reading_ = false;
    failed_ = !piece || piece->empty();
    if (!piece) owner_.log_.error("a backup was interrupted: " + piece.error().message);
    if (!failed_) piece_ = *std::move(piece);
    offset_ += piece_.size();
    owner_.http_.resume(request_.ticket);
  }

  SnapshotRequests& owner_;
  std::shared_ptr<const io::Backup> backup_;
  Waiting request_;
  std::uint64_t offset_ = 0;
  std::string piece_;
  bool reading_ = false;
  bool failed_ = false;
};

SnapshotRequests::SnapshotRequests(uv_loop_t* loop, const io::SnapshotFiles& files,
                                   const Replica& replica, io::HttpResponder& http, Log& log,
                                   Handlers handlers)
    : replica_(replica),
      http_(http),
      log_(log),
      handlers_(std::move(handlers)),
      backups_(loop, files) {}

void SnapshotRequests::take(const SnapshotRequest& request, io::HttpTicket ticket,
                            const Caller& caller) {
  const Waiting waiting{request, ticket, caller, replica_.raft().commit_index()};
  if (ended_) return refuse(waiting, shutting_down());

  const bool busy = replica_.saves_snapshot() || !waiting_.empty();
  if (busy && !request.wants_file) {
    return refuse(waiting, obstacle().value_or(snapshot_in_progress()));
  }
  waiting_.push_back(waiting);
  turn();
}

void SnapshotRequests::turn() {
  if (waiting_.empty()) return;
  if (!replica_.serves()) return refuse_all(state_distrusted());
  const std::vector<raft::SnapshotFile>& files = replica_.raft().state().snapshots;
  if (!files.empty()) {
    const raft::LogPosition newest = files.back().position;
    const auto served = std::ranges::partition(
        waiting_, [&](const Waiting& each) { return each.committed > newest.index; });
    for (const Waiting& each : served) open(each, newest);
    waiting_.erase(served.begin(), served.end());
  }
  if (waiting_.empty()) return;
  if (replica_.raft().commit_index() == raft::Index()) return refuse_all(nothing_committed());
  if (const auto error = obstacle()) return refuse_all(*error);
  // After a start, the log is applied in many steps. A snapshot before the last one is too old.
  const raft::Index wanted = std::ranges::max(waiting_, {}, &Waiting::committed).committed;
  if (!replica_.saves_snapshot() && replica_.applied_index() >= wanted) handlers_.ask();
}

void SnapshotRequests::open(const Waiting& waiting, raft::LogPosition position) {
  backups_.open(position, [this, waiting](Result<io::SnapshotBackups::Opened> result) {
    if (result) return opened(waiting, *result);
    log_.error("cannot read a snapshot; taking a new one: " + result.error().message);
    handlers_.ask();
    refuse(waiting, snapshot_unreadable());
  });
}

void SnapshotRequests::opened(const Waiting& waiting, const io::SnapshotBackups::Opened& opened) {
  if (const auto* backup = std::get_if<std::shared_ptr<const io::Backup>>(&opened)) {
    return answer(waiting, *backup);
  }
  if (const auto* damaged = std::get_if<storage::DamagedSnapshot>(&opened)) {
    log_.error("the snapshot " + damaged->name +
               " is damaged; taking a new one: " + damaged->reason + "; check the disk");
    handlers_.ask();
    return refuse(waiting, snapshot_unreadable());
  }
  // A newer snapshot has replaced this one.
  waiting_.push_back(waiting);
  turn();
}

void SnapshotRequests::answer(const Waiting& waiting, std::shared_ptr<const io::Backup> backup) {
  if (const auto denied = check_rights(waiting)) return refuse(waiting, access_denied(*denied));
  const storage::SnapshotSummary& summary = backup->summary;
  io::HttpResponse response;
  if (waiting.request.wants_file) {
    response.add_header("Content-Type", "application/octet-stream");
    response.add_header("Anchor-Revision", summary.revision.value());
    response.add_header("Anchor-Digest", hex16(summary.digest));
    response.parts_bytes = summary.file.size_bytes;
    auto sending = std::make_shared<Sending>(*this, std::move(backup), waiting);
    response.body = io::HttpParts([sending] { return sending->next(); });
  } else {
    response = json_answer({{"index", summary.file.position.index.value()},
                            {"term", summary.file.position.term.value()},
                            {"revision", summary.revision.value()},
                            {"bytes", summary.file.size_bytes},
                            {"digest", hex16(summary.digest)}});
  }
  response.add_header("Cache-Control", "no-store");
  http_.respond(waiting.ticket, std::move(response));
}

std::optional<ApiError> SnapshotRequests::obstacle() const {
  if (!handlers_.has_room()) return no_room_for_snapshot();
  return handlers_.fails() ? std::optional(snapshot_not_saved()) : std::nullopt;
}

std::optional<kv::Denied> SnapshotRequests::check_rights(const Waiting& waiting) const {
  return replica_.store().access().check(waiting.caller, waiting.request.right());
}

void SnapshotRequests::refuse(const Waiting& waiting, const ApiError& error) {
  http_.respond(waiting.ticket, render_error(error, ErrorStyle::kJson));
}

void SnapshotRequests::refuse_all(const ApiError& error) {
  for (const Waiting& waiting : std::exchange(waiting_, {})) refuse(waiting, error);
}

void SnapshotRequests::end() {
  ended_ = true;
  refuse_all(shutting_down());
}

}  // namespace anchor::server
