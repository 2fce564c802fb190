#include "server/clients/shared_limits.h"

#include <ranges>
#include <string>

#include "core/base/text.h"
#include "core/etcd/watch_session.h"

namespace anchor::server {

SharedLimits::SharedLimits(const Node& node, const ClientPort& port, std::size_t watches)
    : uses_{{
          {node.store().size_bytes(), node.settings().quota_bytes},
          {node.store().leases().size(), node.settings().lease_count,
           "'anchorctl quota list' shows who holds them; revoke them with 'anchorctl lease revoke "
           "--user', give that user a quota, or raise the setting lease_count"},
          {node.store().sessions().size(), node.settings().session_count,
           "'anchorctl quota list' shows who holds them; give that user a quota, or raise the "
           "setting session_count"},
          {node.store().logins().unexpired_count(node.clock().cluster_time().now_s),
           kv::Logins::kMaxCount,
           "'anchorctl quota list' shows who holds them; let that user's clients keep their "
           "tokens, or use certificates"},
          {port.connection_count(), port.most_connections(),
           "'anchorctl clients' shows who uses the server; let clients share connections, or "
           "spread them over more servers"},
          {watches, etcd::WatchLimits().watches,
           "'anchorctl clients' shows who has them; let that client watch a prefix instead of "
           "single keys, or spread the clients over more servers"},
      }} {}

// The text has no current figure, so that the verdict can join the warnings of all servers.
void SharedLimits::warn(std::vector<monitor::Warning>& warnings) const {
  for (const auto& [limit, use] : std::views::zip(record::kSharedLimits, uses_)) {
    if (!use.is_near() || use.remedy == nullptr) continue;
    warnings.push_back({"the limit of " + grouped(use.most) + " " + std::string(limit.name) +
                            (use.used < use.most ? " is nearly reached" : " is reached"),
                        use.remedy});
  }
}

void SharedLimits::note(record::Sample& sample) const {
  for (const auto& [limit, use] : std::views::zip(record::kSharedLimits, uses_)) {
    if (use.is_near()) sample[limit.is_near] = 1;
  }
}

void SharedLimits::collect(Metrics& metrics) const {
  const auto ratios =
      metrics.gauge("limit_used_ratio", "use of a limit that all clients share, from 0 to 1");
  for (const auto& [limit, use] : std::views::zip(record::kSharedLimits, uses_))
    ratios.add_ratio(use.used, use.most, {{"limit", std::string(limit.name)}});
}

}  // namespace anchor::server
