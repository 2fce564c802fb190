#include "server/start/old_member_inquiry.h"

#include <set>
#include <utility>

#include "server/process/exit_codes.h"
#include "server/process/system.h"

namespace anchor::server {
namespace {

constexpr Duration kInquiryCallTimeout = 3s;
constexpr Duration kInquiryRoundInterval = 250ms;

}  // namespace

Instant OldMemberInquiry::patience_ends(const Options& options) {
  return boottime_now() + 4 * options.election_timeout;
}

OldMemberInquiry::OldMemberInquiry(start::ForcedStart decision, Texts texts,
                                   const PhaseContext& context, std::function<void()> permitted)
    : decision_(std::move(decision)),
      texts_(std::move(texts)),
      server_(context),
      permitted_(std::move(permitted)),
      timer_(context.loop, [this] { ask_all(); }) {}

void OldMemberInquiry::ask_all() {
  const std::set<std::string>& addresses = decision_.begin_round();
  open_calls_ = addresses.size();
  if (addresses.empty()) return permitted_();
  for (const std::string& address : addresses) {
    server_.transport.call_standing(
        address, kInquiryCallTimeout,
        std::bind_front(&OldMemberInquiry::take_standing, this, address));
  }
}

void OldMemberInquiry::take_standing(const std::string& address, const Result<Standing>& standing) {
  if (stopped_) return;
  if (standing) {
    if (const auto objection = decision_.take(address, *standing)) refuse(address, *objection);
  } else if (standing.error().kind == Error::Kind::kTlsFailed) {
    refuse(address, "runs, and its cluster may still work, but TLS has failed (" +
                        standing.error().message +
                        "). Correct the certificates, or stop that server. " + texts_.despite_tls);
  }
  if (--open_calls_ > 0) return;
  if (!decision_.may_act(boottime_now())) return timer_.start(kInquiryRoundInterval);
  for (const std::string& running : decision_.running()) {
    server_.log.warn("an old member still runs, without a leader, at " + running +
                     ": stop it; its directory may have newer writes");
  }
  permitted_();
}

void OldMemberInquiry::refuse(const std::string& address, const std::string& objection) {
  exit_with(server_.log, kExitIdentity,
            texts_.refusal + ": the server at " + address + " " + objection);
}

void OldMemberInquiry::stop() {
  stopped_ = true;
  timer_.stop();
}

}  // namespace anchor::server
