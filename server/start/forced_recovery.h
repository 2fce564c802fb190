#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/start/forced_start.h"
#include "io/loop/loop_handles.h"
#include "server/start/member_opener.h"
#include "server/start/phase.h"

// --force-new-cluster makes a cluster of one member from this server's data, as 'anchorctl recover'
// does. It acts only if the member's previous start was without it.
namespace anchor::server {

// Asks the other members whether their cluster still works, and then replaces the directory's
// files. Ends the process if the recovery is refused.
class ForcedRecovery final : public Phase {
 public:
  ForcedRecovery(ForceCluster beginning, const PhaseContext& context);

  void start() override { ask_all(); }
  std::optional<Beginning> take_next() override { return opener_.take(); }
  void close(std::function<void()> closed) override;
  Status status() const override {
    return {.why_not_ready = "recovering for --force-new-cluster", .is_new = false};
  }
  Standing standing() const override { return OtherStanding::kForcing; }

 private:
  void ask_all();
  void take_standing(const std::string& address, const Result<Standing>& standing);
  void ask_older_server(const std::string& address);
  void refuse_if_tls_failed(const std::string& address, const Error& error);
  void end_call();
  [[noreturn]] void refuse(const std::string& address, const std::string& objection);
  void recover();

  std::unique_ptr<storage::Salvaged> data_;  // the lane's thread takes it
  start::ForcedStart force_;
  std::size_t open_calls_ = 0;
  bool closed_ = false;
  MemberOpener opener_;
  io::Timer timer_;
};

}  // namespace anchor::server
