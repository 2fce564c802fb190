#include "server/server_tls.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "server/access/tls_warnings.h"
#include "server/process/system.h"

namespace anchor::server {

ServerTls::ServerTls(uv_loop_t* loop, CertificateFiles certificates, const Options& options,
                     io::PeerTransport& peers, ClientPort& clients, Log& log)
    : certificates_(std::move(certificates)),
      options_(options),
      peers_(peers),
      clients_(clients),
      log_(log),
      timer_(loop, [this] { reload(false); }) {}

void ServerTls::start() {
  for (const monitor::Warning& each : tls_warnings(options_))
    log_.warn(each.text + ": " + each.next);
  if (!options_.tls.has_certificates()) return;
  use_certificates();
  follow_rules(nullptr, false);
  tick();
  timer_.start(0ms, CertificateFiles::kCheckInterval);
}

void ServerTls::follow_rules(const Node* node, bool is_new) {
  if (!options_.tls.has_certificates()) return;
  const EtcdTlsRules rules =
      etcd_tls_rules(options_, {.node = node,
                                .is_new = is_new,
                                .own_certificate_lacks_usages = certificates_.lacks_usages(),
                                .has_dialled_without_usages = peers_.has_dialled_without_usages()});
  if (!certificates_.follow(rules)) return;
  use_for_peers();
  clients_.set_metrics_guard(rules.metrics);
}

void ServerTls::tick() {
  // Ends revoked connections whose handshakes were in progress when the list changed.
  if (!options_.tls.peer_crl.empty()) use_for_peers();
  std::vector<monitor::Warning> all;
  if (options_.tls.has_certificates()) all = certificates_.misfits();
  std::ranges::move(tls_warnings(peers_), std::back_inserter(all));
  for (const monitor::Warning& each : all) {
    if (std::ranges::count(logged_warnings_, each) == 0) log_.warn(each.text + ": " + each.next);
  }
  logged_warnings_ = std::move(all);
}

void ServerTls::reload(bool requested) {
  if (certificates_.reload(log_, requested)) use_certificates();
  certificates_.warn_of_expiry(log_, boottime_now());
}

Result<void> ServerTls::set_accepts_hosts(bool accepts) {
  if (accepts == certificates_.accepts_hosts()) return {};
  TRY(certificates_.set_accepts_hosts(accepts));
  use_certificates();
  return {};
}

std::optional<monitor::Tls> ServerTls::status() {
  constexpr std::size_t kListedClients = 100;
  if (!options_.tls.enabled()) return std::nullopt;
  return monitor::Tls{options_.tls.transition, peers_.plain_peers(),
                      clients_.plain_hosts(kListedClients)};
}

void ServerTls::use_for_peers() {
  peers_.set_tls(certificates_.for_peers());
}

void ServerTls::use_certificates() {
  use_for_peers();
  clients_.set_tls(certificates_.for_clients());
}

}  // namespace anchor::server
