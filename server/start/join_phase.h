#pragma once

#include <functional>
#include <optional>

#include "server/discovery/joiner.h"
#include "server/start/phase.h"

namespace anchor::server {

// Asks a cluster to admit this server, and stores its answer.
class JoinPhase final : public Phase {
 public:
  JoinPhase(start::Join beginning, const PhaseContext& context);

  void start() override;
  std::optional<Beginning> take_next() override;
  void close(std::function<void()> closed) override;
  Status status() const override { return {"waiting to join a cluster"}; }
  Bytes answer_founder(const Bytes& /*request*/) override {
    return refuse_founder("is about to join a cluster");
  }

 private:
  [[noreturn]] void end_rejected(const std::string& why) const;

  Joiner joiner_;
  std::optional<Joined> joined_;
};

}  // namespace anchor::server
