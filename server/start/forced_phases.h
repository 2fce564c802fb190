#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/base/result.h"
#include "core/base/time.h"
#include "core/discovery/standing.h"
#include "core/start/forced_start.h"
#include "io/loop/loop_handles.h"
#include "server/start/member_opener.h"
#include "server/start/phase.h"

// The phases in which a server makes a new cluster in the place of an old one.
namespace anchor::server {

// Runs core/start/forced_start.h: asks the members of the old cluster whether it still works. Ends
// the process if one of them objects.
class OldMemberInquiry {
 public:
  struct Texts {
    std::string refusal;      // precedes the objection
    std::string despite_tls;  // a sentence on how to go on if the old cluster is certainly lost
  };

  // Returns until when the members that run may elect a leader.
  static Instant patience_ends(const Options& options);

  // Calls `permitted` once, when no call is open.
  OldMemberInquiry(start::ForcedStart decision, Texts texts, const PhaseContext& context,
                   std::function<void()> permitted);

  void start() { ask_all(); }
  // After this, the object must live until the transport is closed.
  void stop();

 private:
  void ask_all();
  void take_standing(const std::string& address, const Result<Standing>& standing);
  [[noreturn]] void refuse(const std::string& address, const std::string& objection);

  start::ForcedStart decision_;
  const Texts texts_;
  const PhaseContext server_;
  const std::function<void()> permitted_;
  std::size_t open_calls_ = 0;
  bool stopped_ = false;
  io::Timer timer_;
};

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
