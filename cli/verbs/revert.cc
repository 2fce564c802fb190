#include <map>
#include <memory>
#include <utility>

#include "cli/backup/backup_source.h"
#include "cli/config/source_folder.h"
#include "cli/undo/changed_keys.h"
#include "cli/undo/past_change.h"
#include "cli/undo/value_display.h"
#include "cli/undo/write_plan.h"
#include "cli/verbs/incomplete_results.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "core/raft/types/successor.h"

namespace anchor::cli {
namespace {

using Skip = undo::RevertPlan::Skip;

struct SkipText {
  const char* name;
  const char* keys;
};

SkipText skip_text(Skip skip) {
  switch (skip) {
    case Skip::kLock:
      return {"lock", "keys of locks"};
    case Skip::kChangedSince:
      return {"changed_since", "keys that have changed since"};
    case Skip::kLeaseEnded:
      return {"lease_ended", "keys whose lease has ended"};
    case Skip::kForeignLease:
      return {"foreign_lease", "keys with a lease of another user"};
    case Skip::kOtherCluster:
      return {"other_cluster", "keys with a lease of another cluster"};
    case Skip::kNewer:
    case Skip::kNone:
      break;
  }
  return {"newer", "newer keys, which only --delete deletes"};
}

struct PastKeys {
  undo::KeysAt keys;
  undo::KeysAt present;  // both may omit keys that the revert would leave alone
  bool of_unrelated_cluster = false;
  std::unique_ptr<const undo::PastChange> undone{};  // with --undo; both point into it
};

struct ShownRevert {
  undo::RevertPlan plan;
  std::map<Skip, undo::KeyTally> skipped{};
};

// A client knows its cluster after its first request.
std::expected<raft::ClusterId, Failure> running_cluster(Client& client) {
  TRY(await_current_state(client));
  return client.cluster();
}

struct RevertVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "revert", "write the values of an earlier revision again",
      "anchorctl revert app/ --to 41              shows the changes, and asks\n"
      "anchorctl revert app/ --to 41 --delete     also deletes the keys that are newer\n"
      "anchorctl revert app/ --undo 42            takes back only that revision\n"
      "anchorctl revert app/ --to 14:30 --from /var/backups/anchor"};
  void declare(Arguments& arguments) override {
    arguments.text("key", "KEY", "revert this key and the folder KEY/; '' for all keys", given_key)
        .required();
    arguments
        .parsed("--to", "REV", "the revision whose values are written", backup::parse_point, to)
        .sets(has_to);
    arguments.flag("--exact", "only the key that equals KEY", exact);
    arguments.flag("--prefix", "all keys that begin with KEY", is_prefix).excludes("--exact");
    arguments.flag("--delete", "also delete the keys that did not exist then", deletes);
    excluded.declare(arguments, "leave the keys alone whose rest after KEY matches, as for sync");
    arguments.flag("--dry-run", "only show the changes", dry_run);
    undo::declare_show_values(arguments, shows_values);
    undo::declare_by_lines(arguments, by_lines);
    flags.declare(arguments);
    source_flags.declare(arguments, "URL",
                         "take the values from this backup; the revision may then be a time");
    arguments
        .parsed("--undo", "REV",
                "take back only the changes of this revision, or of several: 7-9,12",
                undo::Revisions::parse, undone_revisions)
        .excludes("--to")
        .excludes("--from")
        .excludes("--key-file");
  }
  Result<void> check(const GlobalOptions&) const override {
    if (exact && given_key.empty()) return failure("the key is empty");
    if (!undone_revisions.empty()) return {};
    return has_to ? source_flags.check({to}) : failure("--to is required");
  }
  VerbResult run(const Context& context) const override;

  undo::Selection selection() const {
    return {given_key, exact       ? undo::Reach::kKey
                       : is_prefix ? undo::Reach::kPrefix
                                   : undo::Reach::kFolder};
  }
  bool is_excluded(std::string_view key) const;
  std::expected<PastKeys, Failure> past_keys(const Context& context) const;
  std::expected<PastKeys, Failure> keys_before_change(const Context& context) const;
  std::expected<PastKeys, Failure> keys_in_backup(const Context& context) const;
  // Makes the plan, and shows it. In JSON, that is the whole standard output.
  std::expected<ShownRevert, Failure> show_plan(const Context& context) const;
  void print_difference(const undo::Difference& difference, Skip skip, undo::JsonListPrinter& list,
                        const Context& context) const;
  // Names the skipped keys. Fails if the revert would be incomplete without them.
  std::expected<void, Failure> check_skipped(const ShownRevert& shown,
                                             const Context& context) const;

  std::string given_key;
  backup::Point to;
  undo::Revisions undone_revisions;
  config::Exclusions excluded;
  undo::WriteFlags flags;
  bool has_to = false;
  bool exact = false;
  bool is_prefix = false;
  bool deletes = false;
  bool dry_run = false;
  bool shows_values = false;
  bool by_lines = false;
  backup::SourceFlags source_flags;
};

bool RevertVerb::is_excluded(std::string_view key) const {
  std::string_view rest = key.substr(given_key.size());
  if (rest.starts_with('/') && !given_key.ends_with('/')) rest.remove_prefix(1);
  return excluded.match(rest);
}

std::expected<PastKeys, Failure> RevertVerb::past_keys(const Context& context) const {
  if (!undone_revisions.empty()) return keys_before_change(context);
  if (source_flags.url) return keys_in_backup(context);
  auto sides = TRY(undo::keys_between(context.client, selection(), to.revision, std::nullopt));
  return PastKeys{std::move(sides.before), std::move(sides.after)};
}

std::expected<PastKeys, Failure> RevertVerb::keys_before_change(const Context& context) const {
  if (source_flags.cluster_id) {
    const raft::ClusterId running = TRY(running_cluster(context.client));
    if (running != source_flags.cluster_id) {
      return std::unexpected(
          Failure{ExitCode::kUsage,
                  "the change was made in cluster " + hex16(source_flags.cluster_id->value()) +
                      ", but the endpoints are of cluster " + hex16(running.value()),
                  "nothing was written; check --endpoints"});
    }
  }
  auto change = TRY(undo::PastChange::read(selection(), undone_revisions, context));
  auto undone = std::make_unique<const undo::PastChange>(std::move(change));
  undo::KeysAt keys = undone->replaced();
  undo::KeysAt present = undone->present();
  return PastKeys{
      .keys = std::move(keys), .present = std::move(present), .undone = std::move(undone)};
}

std::expected<PastKeys, Failure> RevertVerb::keys_in_backup(const Context& context) const {
  auto source = TRY(backup::Source::open(source_flags, context, to));
  const raft::ClusterId running = TRY(running_cluster(context.client));
  source.prefer(running, to);
  const auto replay = TRY(source.replay_to(to));
  if (running != replay.cluster_id() && !source_flags.cluster_id) {
    return std::unexpected(
        Failure{ExitCode::kUsage,
                "the backup has " + backup::describe_state(replay) +
                    ", but the endpoints are of cluster " + hex16(running.value()),
                "to write these values anyway, as after a restore, add --cluster " +
                    hex16(replay.cluster_id().value())});
  }
  const bool related = running == replay.cluster_id() || is_successor(running, replay.cluster_id());
  print_note("the values are those of " + backup::describe_state(replay), context);
  auto present = TRY(undo::keys_in_cluster(context.client, selection(), std::nullopt));
  return PastKeys{undo::keys_in_store(replay.store(), selection()), std::move(present), !related};
}

void RevertVerb::print_difference(const undo::Difference& difference, Skip skip,
                                  undo::JsonListPrinter& list, const Context& context) const {
  const bool has_values =
      shows_values || by_lines || undo::shows_values_unasked(flags.yes, context.console);
  if (context.options.format == OutputFormat::kJson) {
    Json json = difference.json();
    for (const char* side : {"before", "after"}) {
      if (has_values || json[side].is_null()) continue;
      json[side].erase("value");
      json[side].erase("encoding");
    }
    if (skip != Skip::kNone) json["skipped"] = skip_text(skip).name;
    list.add(json);
  } else if (skip == Skip::kNone) {
    has_values ? undo::print_difference(difference, by_lines, context)
               : undo::print_action(difference, context.console);
  }
}

std::expected<ShownRevert, Failure> RevertVerb::show_plan(const Context& context) const {
  const auto past = TRY(past_keys(context));
  const undo::PastChange* const undone = past.undone.get();
  bool any_difference = false;
  ShownRevert shown{{context, flags, deletes || undone != nullptr, past.of_unrelated_cluster}};
  undo::JsonListPrinter list(
      context, {{"from_revision", past.present.revision}, {"to_revision", past.keys.revision}},
      "changes");
  const auto take = [&](const undo::Difference& difference) -> std::expected<void, Failure> {
    any_difference = true;
    const std::string& key = difference.key();
    if (is_excluded(key)) return {};
    const bool is_changed = undone != nullptr && !undone->is_last_for(difference);
    const auto skip = TRY(is_changed ? Skip::kChangedSince : shown.plan.add(difference));
    if (skip != Skip::kNone) shown.skipped[skip].add(key);
    print_difference(difference, skip, list, context);
    return {};
  };
  TRY(undo::for_each_difference(past.present, past.keys, take));
  list.finish();
  // Nothing is written that the user could not see.
  if (!context.console.out.flush()) return std::unexpected(output_failed());
  if (past.keys.count > 0 || undone != nullptr) return shown;
  const std::string then = "at revision " + std::to_string(past.keys.revision);
  if (!any_difference) {
    return std::unexpected(
        Failure{ExitCode::kNotFound,
                "found no key of " + in_quotes(given_key) + ", neither now nor " + then,
                is_prefix ? "" : "for all keys that begin with it, add --prefix"});
  }
  print_note(
      "none of these keys existed " + then + "; 'anchorctl history' shows when they were written",
      context);
  return shown;
}

std::expected<void, Failure> RevertVerb::check_skipped(const ShownRevert& shown,
                                                       const Context& context) const {
  std::string missing;
  for (const auto& [skip, keys] : shown.skipped) {
    const std::string text = std::string(skip_text(skip).keys) + ": " + keys.text();
    if (skip == Skip::kNewer || skip == Skip::kLock) {
      print_note("skipped " + text, context);
    } else {
      missing += (missing.empty() ? "cannot revert " : "; ") + text;
    }
  }
  if (missing.empty()) return {};
  const bool conflicts = shown.skipped.contains(Skip::kChangedSince);
  return source_flags.partial.accept(
      {conflicts ? ExitCode::kConditionFailed : ExitCode::kFailed, missing,
       "nothing was written; with that flag, these keys stay as they are"},
      context);
}

VerbResult RevertVerb::run(const Context& context) const {
  auto shown = TRY(show_plan(context));
  undo::WritePlan& plan = shown.plan.writes();
  auto allowed = check_skipped(shown, context);
  if (allowed) allowed = plan.check_steps();
  if (!allowed) return std::unexpected(allowed.error());
  if (plan.size() == 0)
    print_note("there is nothing to write for " + in_quotes(given_key), context);
  if (plan.size() == 0 || dry_run) return ExitCode::kOk;
  const auto revision = plan.apply();
  if (revision) {
    print_note("reverted " + grouped(plan.size()) + (plan.size() == 1 ? " key" : " keys") +
                   " at revision " + std::to_string(*revision),
               context);
  }
  const ExitCode code = revision ? ExitCode::kOk : report(revision.error(), context);
  plan.print_undo(selection());
  return code;
}

}  // namespace

Verbs revert_verbs() {
  return make_verbs<RevertVerb>();
}

}  // namespace anchor::cli
