#pragma once

#include <uv.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/storage/salvage.h"
#include "io/loop/loop_handles.h"
#include "io/peer/peer_transport.h"
#include "io/storage/log_store.h"
#include "server/options/options.h"
#include "server/process/server_log.h"
#include "server/start/member_opener.h"

// --force-new-cluster makes a cluster of one member from this server's data, as 'anchorctl recover'
// does. It acts only if the member's previous start was without it.
namespace anchor::server {

struct ForceCluster {
  std::unique_ptr<storage::Salvaged> data;
};

// Returns the data to recover; nullopt if the flag is absent or has no effect. Changes nothing.
// Requires: this process does not hold the directory's lock file.
Result<std::optional<ForceCluster>> inspect_for_force(const Options& options);
// Records whether the flag is given. Call before a member's files are created or opened.
Result<void> remember_force(const Options& options, const io::DataDirectory& directory);

// Asks the other members whether their cluster still works, and then replaces the directory's
// files. Ends the process if the recovery is refused.
class ForcedRecovery {
 public:
  // All references must outlive this object.
  ForcedRecovery(uv_loop_t* loop, ForceCluster beginning, const Options& options,
                 const io::DataDirectory& directory, io::PeerTransport& transport, Log& log);
  ForcedRecovery(const ForcedRecovery&) = delete;
  ForcedRecovery& operator=(const ForcedRecovery&) = delete;

  void start() { ask_all(); }
  // Returns the new member once it is open. This object may be destroyed then.
  std::optional<io::OpenedLogStore> take_opened() { return opener_.take(); }
  // Calls `closed` when no thread works for this object.
  void close(std::function<void()> closed);

 private:
  void ask_all();
  void take_standing(const std::string& address, const Result<Standing>& standing);
  void ask_older_server(const std::string& address);
  void refuse_if_tls_failed(const std::string& address, const Error& error);
  void end_call();
  [[noreturn]] void refuse(const std::string& address, const std::string& objection);
  void recover();

  std::unique_ptr<storage::Salvaged> data_;  // the lane's thread takes it
  const Options& options_;
  const io::DataDirectory& directory_;
  io::PeerTransport& transport_;
  Log& log_;
  // Members that run get this long to elect a leader.
  const Instant patience_ends_;
  std::size_t open_calls_ = 0;
  std::string running_;  // the addresses of the members that have answered in this round
  bool closed_ = false;
  MemberOpener opener_;
  io::Timer timer_;
};

}  // namespace anchor::server
