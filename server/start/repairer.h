#pragma once

#include <uv.h>

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "io/loop/loop_handles.h"
#include "io/peer/peer_transport.h"
#include "server/discovery/peer_names.h"
#include "server/start/member_opener.h"
#include "server/start/start_up.h"

namespace anchor::server {

// Runs core/repair/repair.h: sends its questions over the transport, and answers those of other
// damaged members. All work on the disk runs on another thread, since it may take minutes. Ends the
// process if the member cannot be repaired.
class Repairer {
 public:
  // All references must outlive the repairer.
  Repairer(uv_loop_t* loop, RepairMember beginning, const Options& options,
           const io::DataDirectory& directory, io::PeerTransport& transport, RepairHistory& history,
           Log& log);
  Repairer(const Repairer&) = delete;
  Repairer& operator=(const Repairer&) = delete;

  void start();
  // Calls `reply` at most once.
  void answer(const repair::Question& question, std::function<void(const repair::Answer&)> reply);
  // Returns the members, as far as the damaged directory knows them; may be null.
  const raft::SharedConfiguration& members() const { return members_; }
  // Returns what is damaged, and what the repair waits for.
  std::string progress() const { return cause_ + "; " + progress_; }
  // As in repair::Repair.
  bool only_doubts() const { return only_doubts_; }
  // Returns the repaired member once it is open. This object may be destroyed then.
  std::optional<io::OpenedLogStore> take_opened() { return opener_.take(); }
  // Calls `closed` when no thread works for this object.
  void close(std::function<void()> closed);

 private:
  void step();
  void take_answer(Result<repair::Answer> answer);
  void report(const repair::Doubt::Finding& finding);
  void finish(const repair::Outcome& outcome);

  // While a job that changes it runs, only the lane's thread uses it.
  const std::unique_ptr<io::DamagedDirectory> damaged_;
  const std::string cause_;
  const raft::SharedConfiguration members_;
  const Options& options_;
  const io::DataDirectory& directory_;
  io::PeerTransport& transport_;
  RepairHistory& history_;
  Log& log_;
  PeerNames names_;
  std::map<std::string, Duration> timeouts_;  // of questions, by address
  std::string progress_;
  Instant next_report_;
  bool is_damaged_ = false;  // known at the start
  bool only_doubts_ = false;
  bool over_ = false;
  MemberOpener opener_;
  io::Timer timer_;
};

}  // namespace anchor::server
