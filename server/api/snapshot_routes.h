#pragma once

#include <uv.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/replica/replica.h"
#include "io/serving/http_server.h"
#include "io/storage/snapshot_backups.h"
#include "server/process/server_log.h"
#include "server/requests/api_errors.h"

namespace anchor::server {

// POST /snapshot and GET /backup: both need a snapshot of the state at the time of the request.
struct SnapshotRequest {
  bool wants_file = false;  // if false, only its description
  kv::Right right() const { return wants_file ? kv::Right::kBackup : kv::Right::kOperate; }
};

// Serves these requests. A request waits until there is a snapshot that is new enough. The
// snapshot is then verified, and described or sent to the client.
class SnapshotRequests {
 public:
  struct Handlers {
    // Makes the replica take a snapshot.
    std::function<void()> ask;
    // Returns whether the disk has room for another snapshot, or for the one in progress.
    std::function<bool()> has_room;
    // Returns whether the snapshot in progress could not be saved, although there was room.
    std::function<bool()> fails;
  };
  // All references must outlive this object, except `files`.
  SnapshotRequests(uv_loop_t* loop, const io::SnapshotFiles& files, const Replica& replica,
                   io::HttpResponder& http, Log& log, Handlers handlers);

  void take(const SnapshotRequest& request, io::HttpTicket ticket, const Caller& caller);
  // Checks for a new snapshot. Call after each step.
  void turn();
  // Refuses all waiting and future requests. Snapshots that are being sent are sent to the end.
  void end();
  // Calls `closed` when no thread works for this object.
  void close(std::function<void()> closed) { backups_.close(std::move(closed)); }

 private:
  struct Waiting {
    SnapshotRequest request;
    io::HttpTicket ticket;
    Caller caller;
    raft::Index committed;  // the commit index when the request came
  };
  // A snapshot on its way to a client.
  class Sending;

  void open(const Waiting& waiting, raft::LogPosition position);
  void opened(const Waiting& waiting, const io::SnapshotBackups::Opened& opened);
  void answer(const Waiting& waiting, std::shared_ptr<const io::Backup> backup);
  // Returns why no new snapshot can be expected now; nullopt if one can.
  std::optional<ApiError> obstacle() const;
  // Rights may change while a request waits, and while its file is sent.
  std::optional<kv::Denied> check_rights(const Waiting& waiting) const;
  void refuse(const Waiting& waiting, const ApiError& error);
  void refuse_all(const ApiError& error);

  const Replica& replica_;
  io::HttpResponder& http_;
  Log& log_;
  const Handlers handlers_;
  io::SnapshotBackups backups_;
  std::vector<Waiting> waiting_;
  bool ended_ = false;
};

}  // namespace anchor::server
