#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/discovery/takeover.h"
#include "io/loop/loop_handles.h"
#include "server/start/member_opener.h"
#include "server/start/phase.h"

namespace anchor::server {

// Runs core/discovery/takeover.h: asks over the transport, and stores marks and the outcome. Ends
// the process if the takeover is refused.
class TakeoverPhase final : public Phase {
 public:
  TakeoverPhase(TakeOver beginning, const PhaseContext& context);

  void start() override;
  std::optional<Beginning> take_next() override;
  void close(std::function<void()> closed) override;
  Status status() const override;
  Standing standing() const override;

 private:
  // Returns what the server waits for.
  std::string progress() const;
  void step();
  void replied(const std::string& address, const Result<Standing>& reply);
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
  const std::string shortage_;
  Takeover takeover_;
  // The newest feature level that the options allow, and that all voters so far know.
  std::uint64_t level_ = server().options.feature_level;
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
