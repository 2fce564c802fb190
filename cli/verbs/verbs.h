#pragma once

#include <span>

#include "cli/verbs/verb.h"

namespace anchor::cli {

// Verbs about one subject, which are defined in one file.
struct VerbFamily {
  const char* title;  // the heading of the family in the help
  Verbs (*make)();
};

// Returns all verbs of anchorctl, in the order of the help.
std::span<const VerbFamily> verb_families();

// The first word of verbs with two words, for example "member".
struct VerbGroup {
  const char* name;
  const char* summary;
};
std::span<const VerbGroup> verb_groups();

Verbs read_verbs();
Verbs write_verbs();
Verbs transaction_verbs();
Verbs watch_verbs();
Verbs sync_verbs();
Verbs mirror_verbs();
Verbs run_verbs();
Verbs edit_verbs();
Verbs lease_verbs();
Verbs lock_verbs();
Verbs session_verbs();
Verbs cluster_verbs();
Verbs member_verbs();
Verbs settings_verbs();
Verbs compression_verbs();
Verbs purge_verbs();
Verbs auth_verbs();
Verbs user_verbs();
Verbs role_verbs();
Verbs cert_verbs();
Verbs top_verbs();
Verbs load_verbs();
Verbs snapshot_verbs();
Verbs backup_verbs();
Verbs backup_retire_verbs();
Verbs history_verbs();
Verbs revert_verbs();
Verbs recover_verbs();
Verbs log_verbs();
Verbs export_verbs();
Verbs import_verbs();
Verbs events_verbs();
Verbs report_verbs();
Verbs bench_verbs();
Verbs demo_verbs();
Verbs completion_verbs();
Verbs version_verbs();

}  // namespace anchor::cli
