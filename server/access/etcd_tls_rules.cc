#include "server/access/etcd_tls_rules.h"

#include <variant>

namespace anchor::server {
namespace {

// The first settings are a cluster's first command after the two entries of the bootstrap.
bool has_first_settings(const raft::Raft& raft) {
  const raft::Log& log = raft.log();
  if (log.released_index() > raft::Index()) return true;
  for (raft::Index index(3); index <= raft.commit_index(); ++index) {
    if (std::holds_alternative<raft::Command>(log.at(index).payload)) return true;
  }
  return false;
}

}  // namespace

EtcdTlsRules etcd_tls_rules(const Options& options, const EtcdRulesEvidence& evidence) {
  const Node* node = evidence.node;
  const auto guard = [&options](io::MetricsGuard wanted) {
    return options.tls.requires_client_certificate() ? wanted : io::MetricsGuard::kNothing;
  };
  if (node != nullptr && node->settings().follows_etcd()) {
    return {.lenient_to_dialled = true,
            .lenient_to_callers = true,
            .metrics = guard(io::MetricsGuard::kEverything)};
  }
  const bool is_new = node != nullptr ? !has_first_settings(node->raft()) : evidence.is_new;
  const bool has_settings =
      node != nullptr && !is_new && node->replica().applied_index() >= node->raft().commit_index();
  if (node != nullptr && !is_new && node->replica().data_age()) return {.known_to_be_off = true};
  if (!options.asks_for_etcd_rules()) return {};
  const bool needed = evidence.own_certificate_lacks_usages;
  // A failed probe could end a server whose cluster has anchor's rules.
  return {.lenient_to_dialled = needed || is_new,
          .lenient_to_callers = needed || (is_new && evidence.has_dialled_without_usages),
          .metrics = has_settings ? io::MetricsGuard::kNothing : guard(io::MetricsGuard::kMetrics)};
}

}  // namespace anchor::server
