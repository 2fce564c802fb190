#include "server/start/phase.h"

#include <algorithm>

#include "core/codec/founding_codec.h"
#include "server/start/forced_phases.h"
#include "server/start/founder.h"
#include "server/start/join_phase.h"
#include "server/start/repairer.h"
#include "server/start/start_errors.h"
#include "server/start/takeover_phase.h"

namespace anchor::server {
namespace {

// Returns how peers are dialled until the server is a member, whose node keeps that current.
// Returns nullopt without --peer-urls.
std::optional<io::PeerSchemes> first_peer_schemes(const Options& options,
                                                  const Beginning& beginning) {
  if (options.peer_urls.empty()) return std::nullopt;
  const bool has_only_tls = options.tls.for_peers() && !options.tls.has_plain_peer_url;
  io::PeerSchemes schemes(
      options.peer_urls,
      has_only_tls || std::ranges::any_of(options.advertise_peer_urls, &io::Url::tls));
  if (!options.tls.can_dial()) schemes.set_uncertified(options.advertise);
  if (has_only_tls) schemes.set_certified(options.advertise);
  if (const auto* takeover = std::get_if<TakeOver>(&beginning)) {
    for (const EtcdMember& member : takeover->options.holdings.members)
      schemes.record(member.address, member.urls.peer);
  } else if (const auto* forced = std::get_if<ForceCluster>(&beginning)) {
    schemes.record(*forced->data->log.configuration());
  } else if (const auto* copy = std::get_if<ResumeCopy>(&beginning)) {
    schemes.record(copy->old.members);
  } else if (const auto* damaged = std::get_if<RepairMember>(&beginning)) {
    if (const auto& members = damaged->directory->repair().damage().holdings.members)
      schemes.record(*members);
  }
  return schemes;
}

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
