#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "io/loop/loop_handles.h"
#include "server/discovery/peer_names.h"
#include "server/start/member_opener.h"
#include "server/start/phase.h"

namespace anchor::server {

// Runs core/repair/repair.h: sends its questions over the transport, and answers those of other
// damaged members. All work on the disk runs on another thread, since it may take minutes. Ends the
// process if the member cannot be repaired.
class Repairer final : public Phase {
 public:
  Repairer(RepairMember beginning, const PhaseContext& context);

  void start() override;
  std::optional<Beginning> take_next() override { return opener_.take(); }
  void close(std::function<void()> closed) override;
  Status status() const override;
  Standing standing() const override { return OtherStanding::kDamaged; }
  raft::SharedConfiguration members() const override { return members_; }
  Bytes answer_founder(const Bytes& /*request*/) override {
    return refuse_founder("is being repaired");
  }
  void answer_repair(const repair::Question& question,
                     const std::function<void(const repair::Answer&)>& reply) override;

 private:
  void step();
  void take_answer(Result<repair::Answer> answer);
  void report(const repair::Doubt::Finding& finding);
  void finish(const repair::Outcome& outcome);

  // While a job that changes it runs, only the lane's thread uses it.
  const std::unique_ptr<io::DamagedDirectory> damaged_;
  const std::string cause_;
  const raft::SharedConfiguration members_;
  const bool has_access_control_;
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
