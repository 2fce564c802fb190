#pragma once

#include <uv.h>

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "io/storage/snapshot_backups.h"
#include "server/node/node.h"
#include "server/process/server_log.h"
#include "server/requests/api_errors.h"

namespace anchor::server {

// A client needs a snapshot of the state at the time of its request.
struct SnapshotRequest {
  bool wants_file = false;  // if false, only its description
  bool may_be_old = false;  // the server could not confirm its data with a quorum
  std::uint64_t known_level = kv::kFeatureLevel;  // the newest level that the client reads
  kv::Right right() const { return wants_file ? kv::Right::kBackup : kv::Right::kOperate; }
};

// Returns why no new snapshot can be expected now; nullopt if one can.
std::optional<ApiError> obstacle_to_save(const NodeSnapshots& snapshots);

// Serves snapshot requests. A request waits until there is a snapshot that is new enough, and until
// that is verified.
class SnapshotRequests {
 public:
  // A verified snapshot on its way to a client. The next piece is read while the client takes the
  // one before, so no more than these two are in memory.
  class Download : public std::enable_shared_from_this<Download> {
   public:
    Download(SnapshotRequests& owner, std::shared_ptr<const io::Backup> backup,
             const Caller& caller, std::function<void()> wake, std::shared_ptr<bool> memory_claim);

    const storage::SnapshotSummary& summary() const { return backup_->summary; }
    // Returns the next piece: empty if it is not there yet, nullopt if the file cannot be read or
    // the client has lost its right. Requires: the pieces so far are shorter than the file.
    std::optional<std::string> next();

   private:
    void read();
    void take(Result<std::string> piece);

    SnapshotRequests& owner_;
    const std::shared_ptr<const io::Backup> backup_;
    const Caller caller_;
    const std::function<void()> wake_;
    const std::shared_ptr<bool> memory_claim_;
    std::uint64_t offset_ = 0;
    std::string piece_;
    bool reading_ = false;
    bool failed_ = false;
  };
  using Answer = std::expected<std::shared_ptr<Download>, ApiError>;
  struct Client {
    SnapshotRequest request;
    Caller caller;
    // Called once.
    std::function<void(const Answer&)> answered;
    // Called when the download has its next piece.
    std::function<void()> wake;
  };

  // `node` and `log` must outlive all calls, including those of downloads.
  SnapshotRequests(uv_loop_t* loop, Node& node, Log& log)
      : node_(node),
        log_(log),
        backups_(loop, node.snapshots().files(), node.snapshots().rests()) {}

  // The snapshot has everything that this server knows to be committed now.
  void take(Client client);
  // Checks for a new snapshot. Call in each turn of the loop, after the node's.
  void turn();
  // Refuses all waiting and future requests. Downloads continue to their end.
  void end();
  // Calls `closed` when no thread works for this object.
  void close(std::function<void()> closed) { backups_.close(std::move(closed)); }

 private:
  struct Waiting : Client {
    raft::Index committed;                 // the commit index when the request came
    std::shared_ptr<bool> memory_claim{};  // set if the snapshot comes from memory
  };

  bool has_applied(const Waiting& waiting) const;
  void refuse_by_level();
  bool is_faster_from_memory(const Waiting& waiting) const;
  void serve_from_memory();
  void serve_from_file();
  std::function<void(Result<io::SnapshotBackups::Opened>)> when_opened(const Waiting& waiting);
  void opened(const Waiting& waiting, const io::SnapshotBackups::Opened& opened);
  void answer(const Waiting& waiting, std::shared_ptr<const io::Backup> backup);
  static void refuse(const Waiting& waiting, const ApiError& error) {
    waiting.answered(std::unexpected(error));
  }
  void refuse_all(const ApiError& error);

  Node& node_;
  Log& log_;
  io::SnapshotBackups backups_;
  std::vector<Waiting> waiting_;
  // Each snapshot that is sent from memory has a copy.
  const std::shared_ptr<bool> memory_claim_ = std::make_shared<bool>();
  bool ended_ = false;
};

}  // namespace anchor::server
