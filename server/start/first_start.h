#pragma once

#include <functional>
#include <optional>

#include "server/start/old_member_inquiry.h"
#include "server/start/phase.h"

namespace anchor::server {

// The first start of a restored or recovered directory at an old member's address. Asks the other
// old members whether their cluster still works, and ends the process if it does.
class FirstStart final : public Phase {
 public:
  FirstStart(ResumeCopy beginning, const PhaseContext& context);

  void start() override { inquiry_.start(); }
  std::optional<Beginning> take_next() override;
  void close(std::function<void()> closed) override;
  Status status() const override;
  Standing standing() const override { return OtherStanding::kForcing; }

 private:
  ResumeMember member_;
  bool is_permitted_ = false;
  OldMemberInquiry inquiry_;
};

}  // namespace anchor::server
