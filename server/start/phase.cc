#include "server/start/phase.h"

#include "core/codec/founding_codec.h"
#include "server/start/first_peer_urls.h"
#include "server/start/first_start.h"
#include "server/start/forced_recovery.h"
#include "server/start/founder.h"
#include "server/start/join_phase.h"
#include "server/start/repairer.h"
#include "server/start/start_errors.h"
#include "server/start/takeover_phase.h"

namespace anchor::server {
namespace {

class OpeningPorts final : public Phase {
 public:
  OpeningPorts(Beginning next, const PhaseContext& context)
      : Phase(context), next_(std::move(next)) {}

  void start() override {
    server().transport.schemes() = first_peer_schemes(server().options, next_);
  }
  std::optional<Beginning> take_next() override { return std::move(next_); }
  void close(std::function<void()> closed) override { closed(); }
  Status status() const override { return {.why_not_ready = "starting", .is_new = false}; }

 private:
  Beginning next_;
};

}  // namespace

void Phase::answer_repair(const repair::Question& /*question*/,
                          const std::function<void(const repair::Answer&)>& reply) {
  reply({.refusal = server_.id + " is not in a cluster yet"});
}

Bytes Phase::refuse_founder(const std::string& state) const {
  return codec::encode_founding_reply(FoundingRefused{server_.id + " " + state});
}

Beginning Phase::join_instead() const {
  auto joining = begin_joining(server_.options, server_.directory);
  if (!joining) exit_with(log(), joining.error());
  return *std::move(joining);
}

std::unique_ptr<Phase> phase_before(Beginning beginning, const PhaseContext& context) {
  return std::make_unique<OpeningPorts>(std::move(beginning), context);
}

std::unique_ptr<Phase> phase_for(Beginning beginning, const PhaseContext& context) {
  if (auto* copy = std::get_if<ResumeCopy>(&beginning))
    return std::make_unique<FirstStart>(std::move(*copy), context);
  if (auto* create = std::get_if<start::Create>(&beginning))
    return std::make_unique<Founder>(std::move(*create), context);
  if (auto* join = std::get_if<start::Join>(&beginning))
    return std::make_unique<JoinPhase>(std::move(*join), context);
  if (auto* damaged = std::get_if<RepairMember>(&beginning))
    return std::make_unique<Repairer>(std::move(*damaged), context);
  if (auto* takeover = std::get_if<TakeOver>(&beginning))
    return std::make_unique<TakeoverPhase>(std::move(*takeover), context);
  return std::make_unique<ForcedRecovery>(std::get<ForceCluster>(std::move(beginning)), context);
}

}  // namespace anchor::server
