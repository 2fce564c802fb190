#include "server/access/peer_port_consent.h"

#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "core/kv/commands/command.h"
#include "core/kv/types/capabilities.h"
#include "server/process/system.h"

namespace anchor::server {
namespace {

constexpr std::string_view kPeerPortMarkFile = "secure-peers";
// The pauses after a request without a leader, and after a failed write of the mark.
constexpr Duration kConsentRequestPause = 250ms;
constexpr Duration kMarkWritePause = 10s;

start::PeerPort::Kind kind_of_peer_port(const TlsOptions& tls) {
  using enum start::PeerPort::Kind;
  if (tls.transition) return kTransition;
  return tls.authenticates_peers() ? kCertified : kInsecure;
}

}  // namespace

PeerPortConsent::PeerPortConsent(const Options& options, const io::DataDirectory& directory,
                                 Log& log, std::function<void(bool)> set_closed)
    : options_(options),
      directory_(directory),
      log_(log),
      set_closed_(std::move(set_closed)),
      port_{.kind = kind_of_peer_port(options.tls),
            .is_chosen = options.insecure_peers || options.as_etcd,
            .is_marked = io::has_member_files(directory.path()) &&
                         io::has_entry(directory.path(), kPeerPortMarkFile)} {
  // A mark without a member's files is left from another cluster.
  is_mark_stored_ = port_.is_marked == io::has_entry(directory.path(), kPeerPortMarkFile);
}

void PeerPortConsent::set_node(Node& node, bool is_unused_copy) {
  node_ = &node;
  if (is_unused_copy && start::marks_copy(port_, cluster())) return set_mark(true);
  if (const auto open = warning(); open && !is_closed_) log_.warn(open->text);
}

start::ClusterConsent PeerPortConsent::cluster() const {
  const kv::Settings& settings = node_->settings();
  const bool is_recorded = settings.insecure_peers != 0;
  return {.is_protected = node_->access().enabled(),
          .can_be_recorded = settings.has(kv::Capability::kPeerPortConsent),
          .is_recorded = is_recorded,
          .is_needless = is_recorded && port_.kind == start::PeerPort::Kind::kCertified &&
                         node_->raft().is_leader() && node_->peers().insecure_members().empty()};
}

void PeerPortConsent::turn() {
  if (node_ == nullptr || !node_->rights_known() || node_->removed()) return;
  const start::ConsentStep step = start::next_consent_step(port_, cluster());
  if (step == start::ConsentStep::kMark) return carry_out(step);
  if (step == start::ConsentStep::kNone && is_mark_stored_) return;
  if (open_requests_ > 0 || boottime_now() < retry_at_) return;
  if (!is_mark_stored_) store_mark();
  if (step == start::ConsentStep::kNone || !node_->leader()) return;
  ++open_requests_;
  node_->catch_up([this](bool caught_up) {
    --open_requests_;
    if (caught_up) return carry_out(start::next_consent_step(port_, cluster()));
    retry_at_ = boottime_now() + kConsentRequestPause;
  });
}

void PeerPortConsent::tick() {
  if (!port_.is_marked || node_ == nullptr || node_->files().are_missing()) return;
  if (directory_.is_at_its_path() && !io::has_entry(directory_.path(), kPeerPortMarkFile))
    is_mark_stored_ = false;
}

void PeerPortConsent::carry_out(start::ConsentStep step) {
  switch (step) {
    using enum start::ConsentStep;
    case kNone:
      return;
    case kMark:
    case kUnmark:
      return set_mark(step == kMark);
    case kRecord:
    case kWithdraw:
      return record(step == kRecord ? 1 : 0, Caller::server());
  }
}

void PeerPortConsent::give(const Caller& by) {
  if (node_->peers().insecure_members().empty()) return;
  if (cluster().can_be_recorded) return record(1, by);
  if (!port_.is_marked) return;
  node_->catch_up([this, by](bool caught_up) {
    if (caught_up && !node_->access().check(by, kv::Right::kRoot)) set_mark(false);
  });
}

void PeerPortConsent::record(std::uint64_t value, const Caller& by) {
  if (node_->settings().insecure_peers == value) return;
  ++open_requests_;
  node_->submit(
      kv::Command(kv::ChangeSettings{{{"insecure_peers", value}}}), by,
      [this, value](const Outcome& outcome) {
        --open_requests_;
        retry_at_ = boottime_now() + kConsentRequestPause;
        const auto* applied = std::get_if<WriteApplied>(&outcome);
        if (applied == nullptr || !std::holds_alternative<kv::SettingsChanged>(applied->result))
          return;
        if (value != 0) return set_mark(false);
        log_.info("all members require TLS: the consent to insecure peer ports has ended");
      });
}

void PeerPortConsent::set_mark(bool is_marked) {
  if (std::exchange(port_.is_marked, is_marked) == is_marked) return;
  store_mark();
  follow_port();
}

void PeerPortConsent::store_mark() {
  Result<void> stored = failure("the data directory is no longer at its path");
  if (directory_.is_at_its_path()) {
    stored = port_.is_marked ? directory_.write_file_durably(kPeerPortMarkFile, {})
                             : directory_.remove_file(kPeerPortMarkFile);
  }
  is_mark_stored_ = stored.has_value();
  if (stored) return;
  retry_at_ = boottime_now() + kMarkWritePause;
  log_.warn("cannot store whether the peer port needs TLS: " + stored.error().message +
            "; will retry");
}

void PeerPortConsent::follow_port() {
  if (std::exchange(is_closed_, port_.is_closed()) == port_.is_closed()) return;
  set_closed_(is_closed_);
  if (!is_closed_) return log_.info("the peer port is open now");
  log_.warn(warning()->text + ": " + warning()->next);
}

void PeerPortConsent::amend(HealthCheck& leader) const {
  if (is_closed_ && leader.failure) leader.failure = warning()->text + ": " + warning()->next;
}

std::optional<monitor::Warning> PeerPortConsent::warning() const {
  if (options_.tls.authenticates_peers()) return std::nullopt;
  const std::string risk = std::string("access control is on, but without ") +
                           (options_.tls.for_peers() ? "verified certificates" : "TLS") +
                           " anyone who reaches the peer port ";
  if (is_closed_) {
    return monitor::Warning{
        "keeps its peer port closed: " + risk + "could read and change everything",
        "restart it with --tls-cert, --tls-key and --tls-ca, or accept the risk with "
        "--insecure-peers"};
  }
  if (node_ == nullptr || (node_->rights_known() && !node_->access().enabled()))
    return std::nullopt;
  return monitor::Warning{risk + "can read and change everything",
                          "set up TLS: see docs/operate/tls.md", true};
}

}  // namespace anchor::server
