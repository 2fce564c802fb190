#include "cli/verbs/verbs.h"

#include <array>

namespace anchor::cli {

std::span<const VerbFamily> verb_families() {
  static constexpr auto kFamilies = std::to_array<VerbFamily>({
      {"Keys", read_verbs},
      {"Keys", write_verbs},
      {"Keys", transaction_verbs},
      {"Keys", watch_verbs},
      {"Configuration", sync_verbs},
      {"Configuration", mirror_verbs},
      {"Configuration", run_verbs},
      {"Configuration", edit_verbs},
      {"Leases, locks and sessions", lease_verbs},
      {"Leases, locks and sessions", lock_verbs},
      {"Leases, locks and sessions", session_verbs},
      {"The cluster", cluster_verbs},
      {"The cluster", member_verbs},
      {"The cluster", settings_verbs},
      {"The cluster", quota_verbs},
      {"The cluster", compression_verbs},
      {"The cluster", purge_verbs},
      {"The cluster", top_verbs},
      {"The cluster", load_verbs},
      {"The cluster", events_verbs},
      {"The cluster", report_verbs},
      {"Access control and TLS", auth_verbs},
      {"Access control and TLS", user_verbs},
      {"Access control and TLS", role_verbs},
      {"Access control and TLS", cert_verbs},
      {"Backups and undo", backup_verbs},
      {"Backups and undo", history_verbs},
      {"Backups and undo", revert_verbs},
      {"Moving data", snapshot_verbs},
      {"Moving data", recover_verbs},
      {"Moving data", log_verbs},
      {"Moving data", export_verbs},
      {"Moving data", import_verbs},
      {"Tools", demo_verbs},
      {"Tools", bench_verbs},
      {"Tools", completion_verbs},
      {"Tools", version_verbs},
  });
  return kFamilies;
}

std::span<const VerbGroup> verb_groups() {
  static constexpr auto kGroups = std::to_array<VerbGroup>({
      {"lease", "grant, renew, show and revoke leases"},
      {"session", "open and close sessions, for programs that write over HTTP"},
      {"cluster", "show the state of the cluster, or transfer its leadership"},
      {"member", "show and change the cluster's members"},
      {"quota", "limit what a prefix or a user may take of the cluster"},
      {"auth", "switch access control on or off, or show its state"},
      {"user", "show and change users, their tokens and passwords"},
      {"role", "show and change roles and their permissions"},
      {"cert", "create certificates for TLS"},
      {"backup", "back up a cluster continuously, and restore any point"},
      {"snapshot", "save, verify and restore snapshot files"},
  });
  return kGroups;
}

}  // namespace anchor::cli
