#pragma once

#include <uv.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/discovery/takeover.h"
#include "io/loop/loop_handles.h"
#include "io/peer/peer_transport.h"
#include "server/process/server_log.h"
#include "server/start/etcd_directory.h"
#include "server/start/member_opener.h"

namespace anchor::server {

// Runs core/discovery/takeover.h: asks over the transport, and stores marks and the outcome. Ends
// the process if the takeover is refused.
class TakeoverPhase {
 public:
  // All references must outlive this object.
  TakeoverPhase(uv_loop_t* loop, TakeOver beginning, const Options& options,
                io::DataDirectory& directory, io::PeerTransport& transport, Log& log);
  TakeoverPhase(const TakeoverPhase&) = delete;
  TakeoverPhase& operator=(const TakeoverPhase&) = delete;

  void start();
  Standing standing() const { return takeover_.standing(); }
  // Returns what the server waits for.
  std::string progress() const;
  // After one of these two has a result, this object may be destroyed.
  std::optional<io::OpenedLogStore> take_opened() { return opener_.take(); }
  bool must_join() const { return must_join_; }
  // Calls `closed` when no thread works for this object.
  void close(std::function<void()> closed);

 private:
  void step();
  void carry_out(Takeover::Output output);
  void finish(const Takeover::Create& outcome);
  void finish(const Takeover::Follow& outcome);
  void finish(const Takeover::Join& outcome);
  void finish(const Takeover::Refuse& outcome);
  void log_notes() const;
  void lock_directory();

  std::unique_ptr<io::EtcdMemberData> data_;  // the lane's thread takes it
  const EtcdHoldings holdings_;
  const bool ignores_force_;
  Takeover takeover_;
  const Options& options_;
  io::DataDirectory& directory_;
  io::PeerTransport& transport_;
  Log& log_;
  bool over_ = false;
  bool must_join_ = false;
  std::optional<std::string> refusal_;
  std::string logged_progress_;
  Instant next_report_;
  MemberOpener opener_;
  io::Timer timer_;
  // Answers may arrive after this object is destroyed. Their callbacks check this pointer.
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace anchor::server
