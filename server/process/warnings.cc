#include "server/process/warnings.h"

#include "core/raft/types/step.h"

namespace anchor::server {

std::optional<monitor::Warning> damaged_voters_warning(const std::optional<raft::NoLeader>& why) {
  if (!why || why->damaged.empty()) return std::nullopt;
  return monitor::Warning{
      "gets no vote from " + raft::names_of(why->damaged) + ", whose data is damaged",
      std::string(raft::kMajorityDamagedAdvice)};
}

std::optional<monitor::Warning> address_warning(const std::string& refusal,
                                                const Options& options) {
  if (refusal.empty()) return std::nullopt;
  return monitor::Warning{
      refusal, options.as_etcd
                   ? "correct its --initial-advertise-peer-urls and --advertise-client-urls"
                   : "correct its --advertise and --http-advertise"};
}

std::optional<monitor::Warning> snapshot_warning(bool saving_fails) {
  if (!saving_fails) return std::nullopt;
  return monitor::Warning{"cannot save a snapshot, so its log grows",
                          "check its disk; 'anchorctl events' has the error"};
}

}  // namespace anchor::server
