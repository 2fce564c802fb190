#pragma once

#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "cli/command/arguments.h"
#include "cli/command/context.h"
#include "cli/command/output.h"
#include "cli/process/failure.h"

namespace anchor::cli {

struct VerbHelp {
  const char* name;      // one or two words: "get", "member list"
  const char* summary;   // one line for the list of verbs
  const char* examples;  // command lines, one per line, each with its explanation
};

// A verb is defined in one place, as a struct with a constant kHelp, its options as members, and
// these functions. To add a verb, write its struct and add it to its family's list. To add a
// family, add it to the list in cli/verbs/verbs.cc.
struct Verb {
  Verb() = default;
  virtual ~Verb() = default;
  Verb(const Verb&) = delete;
  Verb& operator=(const Verb&) = delete;

  virtual void declare(Arguments&) {}
  // Checks that the options can be combined. An error is reported as a usage error.
  virtual Result<void> check(const GlobalOptions&) const { return {}; }
  virtual bool asks_servers() const { return true; }
  // Returns whether to check the certificates, and to ask for a password, before run().
  virtual bool needs_credentials() const { return asks_servers(); }
  // A verb with a flag --user of its own returns that flag's value if it means the user to log in.
  virtual std::optional<std::string> user_to_log_in() const { return std::nullopt; }
  virtual VerbResult run(const Context& context) const = 0;

  VerbHelp help{};
};

using Verbs = std::vector<std::unique_ptr<Verb>>;

template <typename... Kinds>
Verbs make_verbs() {
  Verbs verbs;
  ((verbs.emplace_back(std::make_unique<Kinds>())->help = Kinds::kHelp), ...);
  return verbs;
}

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
Verbs quota_verbs();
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
