#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "server/start/member_opener.h"
#include "server/start/old_member_inquiry.h"
#include "server/start/phase.h"

// --force-new-cluster makes a cluster of one member from this server's data, as 'anchorctl recover'
// does. It acts only if the member's previous start was without it.
namespace anchor::server {

// Asks the other members whether their cluster still works, and then replaces the directory's
// files. Ends the process if the recovery is refused.
class ForcedRecovery final : public Phase {
 public:
  ForcedRecovery(ForceCluster beginning, const PhaseContext& context);

  void start() override { inquiry_.start(); }
  std::optional<Beginning> take_next() override { return opener_.take(); }
  void close(std::function<void()> closed) override;
  Status status() const override {
    return {.why_not_ready = "recovering for --force-new-cluster", .is_new = false};
  }
  Standing standing() const override { return OtherStanding::kForcing; }

 private:
  void recover();

  std::unique_ptr<storage::Salvaged> data_;  // the lane's thread takes it
  OldMemberInquiry inquiry_;
  MemberOpener opener_;
};

}  // namespace anchor::server
