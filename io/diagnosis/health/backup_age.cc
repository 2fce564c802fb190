#include "io/diagnosis/health/backup_age.h"

#include <algorithm>
#include <functional>
#include <string>

#include "io/text/human_text.h"

namespace anchor::monitor {

std::vector<Backup> backups_of(const Cluster& cluster) {
  std::vector<Backup> all;
  for (const Node& node : cluster.nodes()) {
    if (!node.answers()) continue;
    for (const Backup& backup : node.status->backups) {
      const auto same = std::ranges::find(all, backup.target, &Backup::target);
      if (same == all.end()) {
        all.push_back(backup);
      } else if (backup.report_age_ms < same->report_age_ms) {
        *same = backup;
      }
    }
  }
  // Backups that are not behind keep their places while their ages change.
  std::ranges::sort(all, {}, &Backup::target);
  std::ranges::stable_sort(all, std::greater(), &Backup::is_behind);
  return all;
}

Finding backup_finding(const Backup& backup) {
  // An agent that runs reports many times within this period.
  constexpr std::uint64_t kSilentAgentMs = 60'000;
  const auto span = [](std::uint64_t ms) { return span_of_time(std::chrono::milliseconds(ms)); };
  const std::string text =
      "backup " + backup.target +
      (backup.restorable ? " is " + span(backup.age_ms) + " old"
                         : " has had nothing to restore for " + span(backup.age_ms));
  if (!backup.is_behind()) return {Tone::kPlain, text};
  if (backup.report_age_ms < kSilentAgentMs) {
    return {Tone::kWarning, text + ", although its agent runs",
            "see the agent's log for what fails"};
  }
  return {Tone::kWarning, text + "; no agent has reported for " + span(backup.report_age_ms),
          "start its agent, or run 'anchorctl backup retire' if this backup is no longer wanted"};
}

}  // namespace anchor::monitor
