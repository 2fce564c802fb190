#include "core/start/peer_port.h"

namespace anchor::start {
namespace {

bool lacks_consent(const PeerPort& port, const ClusterConsent& cluster) {
  const bool is_chosen = port.kind == PeerPort::Kind::kInsecure && port.is_chosen;
  return cluster.is_protected && !cluster.is_recorded && !is_chosen;
}

}  // namespace

ConsentStep next_consent_step(const PeerPort& port, const ClusterConsent& cluster) {
  using enum ConsentStep;
  if (port.is_marked) return lacks_consent(port, cluster) ? kNone : kUnmark;
  if (cluster.is_recorded) return cluster.is_needless ? kWithdraw : kNone;
  if (!cluster.is_protected) return kNone;
  if (port.kind == PeerPort::Kind::kInsecure) return cluster.can_be_recorded ? kRecord : kNone;
  // Without the setting, a server in transition cannot tell whether its cluster has consent.
  return port.kind == PeerPort::Kind::kCertified || cluster.can_be_recorded ? kMark : kNone;
}

bool marks_copy(const PeerPort& port, const ClusterConsent& cluster) {
  return !port.is_marked && lacks_consent(port, cluster);
}

}  // namespace anchor::start
