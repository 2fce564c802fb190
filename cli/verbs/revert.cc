#include <map>
#include <utility>

#include "cli/backup/backup_source.h"
#include "cli/config/source_folder.h"
#include "cli/undo/revert_plan.h"
#include "cli/undo/value_display.h"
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
  bool of_unrelated_cluster = false;
};

class RevertVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"revert", "write the values of an earlier revision again",
            "anchorctl revert app/ --to 41              shows the changes, and asks\n"
            "anchorctl revert app/ --to 41 --delete     also deletes the keys that are newer\n"
            "anchorctl revert app/ --to 14:30 --from /var/backups/anchor"};
  }
  void declare(Arguments& arguments) override {
    arguments.text("prefix", "PREFIX", "revert the keys with this prefix; '' for all", prefix_)
        .required();
    arguments
        .parsed("--to", "REV", "the revision whose values are written", backup::parse_point, to_)
        .required();
    arguments.flag("--exact", "only the key that equals PREFIX", exact_);
    arguments.flag("--delete", "also delete the keys that did not exist then", deletes_);
    excluded_.declare(arguments,
                      "leave the keys alone whose rest after PREFIX matches, as for sync");
    arguments.flag("--dry-run", "only show the changes", dry_run_);
    undo::declare_by_lines(arguments, by_lines_);
    arguments.flag("-y,--yes", "do not ask; needed without a terminal", yes_);
    source_.declare(arguments, "URL",
                    "take the values from this backup; the revision may then be a time");
  }
  Result<void> check(const GlobalOptions&) const override {
    return exact_ && prefix_.empty() ? failure("the key is empty") : source_.check({to_});
  }
  ExitCode run(const Context& context) const override;

 private:
  undo::Selection selection() const { return {prefix_, !exact_}; }
  std::expected<PastKeys, Failure> past_keys(const Context& context) const;
  // Makes the plan, and shows it. In JSON, that is the whole standard output.
  std::expected<undo::RevertPlan, Failure> show_plan(const Context& context) const;

  std::string prefix_;
  backup::Point to_;
  config::Exclusions excluded_;
  bool exact_ = false;
  bool deletes_ = false;
  bool dry_run_ = false;
  bool by_lines_ = false;
  bool yes_ = false;
  backup::SourceFlags source_;
};

std::expected<PastKeys, Failure> RevertVerb::past_keys(const Context& context) const {
  if (!source_.url) {
    auto keys = undo::keys_in_cluster(context.client, selection(), to_.revision);
    if (!keys) return std::unexpected(keys.error());
    return PastKeys{*std::move(keys)};
  }
  auto source = backup::Source::open(source_, context);
  if (!source) return std::unexpected(source.error());
  const auto members = ask_json(context.client, {.target = "/members"});
  if (!members) return std::unexpected(members.error());
  const auto running = backup::parse_cluster_id(text_in(*members, "cluster_id"));
  if (running) source->prefer(*running, to_);
  const auto replay = source->replay_to(to_);
  if (!replay) return std::unexpected(replay.error());
  if (running != replay->cluster_id() && !source_.cluster_id) {
    return std::unexpected(
        Failure{ExitCode::kUsage,
                "the backup has " + backup::describe_state(*replay) +
                    ", but the endpoints are of cluster " + text_in(*members, "cluster_id"),
                "to write these values anyway, as after a restore, add --cluster " +
                    hex16(replay->cluster_id().value())});
  }
  const bool related =
      running == replay->cluster_id() || (running && is_successor(*running, replay->cluster_id()));
  print_note("the values are those of " + backup::describe_state(*replay), context);
  return PastKeys{undo::keys_in_store(replay->store(), selection()), !related};
}

std::expected<undo::RevertPlan, Failure> RevertVerb::show_plan(const Context& context) const {
  const auto past = past_keys(context);
  if (!past) return std::unexpected(past.error());
  const auto present = undo::keys_in_cluster(context.client, selection(), std::nullopt);
  if (!present) return std::unexpected(present.error());
  bool any_past_key = false;
  const undo::KeysAt past_versions{past->keys.revision, [&] {
                                     auto version = past->keys.next();
                                     any_past_key |= version && *version;
                                     return version;
                                   }};
  undo::RevertPlan plan(context.client, deletes_, past->of_unrelated_cluster);
  undo::JsonListPrinter list(
      context, {{"from_revision", present->revision}, {"to_revision", past->keys.revision}},
      "changes");
  std::map<Skip, std::pair<std::uint64_t, std::string>> skipped;  // the count, and the first key
  const auto take = [&](const undo::Difference& difference) -> std::expected<void, Failure> {
    std::string_view rest = std::string_view(difference.key()).substr(prefix_.size());
    if (rest.starts_with('/') && !prefix_.ends_with('/')) rest.remove_prefix(1);
    if (excluded_.match(rest)) return {};
    const auto skip = plan.add(difference);
    if (!skip) return std::unexpected(skip.error());
    if (*skip != Skip::kNone) ++skipped.try_emplace(*skip, 0, difference.key()).first->second.first;
    if (context.options.format == OutputFormat::kJson) {
      Json json = difference.json();
      if (*skip != Skip::kNone) json["skipped"] = skip_text(*skip).name;
      list.add(json);
    } else if (*skip == Skip::kNone) {
      difference.print(by_lines_, context);
    }
    return {};
  };
  if (auto compared = undo::for_each_difference(*present, past_versions, take); !compared)
    return std::unexpected(compared.error());
  list.finish();
  // Nothing is written that the user could not see.
  if (!context.console.out.flush()) return std::unexpected(output_failed());
  if (!any_past_key) {
    print_note("none of these keys existed at revision " + std::to_string(past->keys.revision) +
                   "; 'anchorctl history' shows when they were written",
               context);
  }
  for (const auto& [skip, keys] : skipped) {
    print_note(std::string("skipped ") + skip_text(skip).keys + ": " + grouped(keys.first) +
                   (keys.first > 1 ? ", such as " : ", ") + in_quotes(keys.second),
               context);
  }
  return plan;
}

ExitCode RevertVerb::run(const Context& context) const {
  auto shown = show_plan(context);
  if (!shown) return report(shown.error(), context);
  undo::WritePlan& plan = shown->writes();
  if (plan.size() == 0) {
    print_note("there is nothing to write for " + std::string(exact_ ? "the key " : "the prefix ") +
                   in_quotes(prefix_),
               context);
    return ExitCode::kOk;
  }
  if (plan.transactions() > 1) print_warning(plan.describe_steps(), context);
  if (dry_run_) return ExitCode::kOk;
  if (const auto agreed = plan.confirm(yes_, context.console); !agreed)
    return report(agreed.error(), context);
  const auto revision = plan.apply();
  if (!revision) return report(revision.error(), context);
  print_note("reverted " + grouped(plan.size()) + (plan.size() == 1 ? " key" : " keys") +
                 " at revision " + std::to_string(*revision),
             context);
  return ExitCode::kOk;
}

}  // namespace

Verbs revert_verbs() {
  return make_verbs<RevertVerb>();
}

}  // namespace anchor::cli
