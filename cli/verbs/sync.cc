#include <algorithm>
#include <filesystem>
#include <map>
#include <ranges>
#include <utility>

#include "cli/config/followed_prefix.h"
#include "cli/config/source_folder.h"
#include "cli/undo/value_display.h"
#include "cli/undo/write_plan.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "core/replica/locks/locks.h"

namespace anchor::cli {
namespace {

using FileValues = std::map<std::string, std::string>;

// The files must outlive the result.
undo::KeysAt keys_of_files(const FileValues& files) {
  return {.next = [at = files.begin(), &files]() mutable -> std::optional<undo::Version> {
    if (at == files.end()) return std::nullopt;
    const auto& [key, value] = *at++;
    return undo::Version{key, value};
  }};
}

struct SyncPlan {
  undo::WritePlan writes;
  std::uint64_t revision = 0;  // of the keys that were compared
  std::uint64_t created = 0;
  std::uint64_t changed = 0;
  std::uint64_t deleted = 0;
  undo::KeyTally blocked{};  // files whose keys belong to leases or locks
  undo::KeyTally emptied{};  // deleted keys under one of FolderScan::empty_folders
};

std::string describe_blocked(const SyncPlan& plan) {
  return "cannot publish the files whose keys belong to leases or locks: " + plan.blocked.text();
}

struct SyncVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "sync", "make the keys under a prefix equal to the files of a folder",
      "anchorctl sync conf web/                   shows the difference, and asks\n"
      "anchorctl sync conf web/ --yes --exclude '*.md'\n"
      "anchorctl sync conf web/ --check           writes nothing; exits 4 if they differ"};
  void declare(Arguments& arguments) override {
    arguments.text("folder", "DIR", "the folder, without .git and what git ignores", folder)
        .required();
    arguments
        .parsed("prefix", "PREFIX", "the file DIR/a/b is the key PREFIX/a/b",
                config::parse_folder_prefix, prefix)
        .required();
    excluded.declare(arguments,
                     "leave these files and keys alone, such as '*.md' or 'notes/old'; repeatable");
    flags.declare(arguments);
    arguments.flag("--check", "write nothing, and exit with 4 if the keys differ", only_checks)
        .excludes("--yes");
    undo::declare_show_values(arguments, shows_values);
    config::declare_all_files(arguments, all_files);
    arguments.flag("--allow-empty", "allow a folder without files to delete its keys",
                   allows_empty);
    partial.declare(arguments,
                    "write the rest if the checkout is incomplete, or a key has a lease");
  }
  Result<void> check(const GlobalOptions&) const override {
    if (folder.empty()) return failure("the name of the folder is empty; is a variable not set?");
    // A shell completes a path with the folder's name, and such a pattern would exclude nothing.
    const std::string start = folder.ends_with('/') ? folder : folder + "/";
    std::error_code unknown;
    for (const std::string& pattern : excluded.given()) {
      if (pattern.starts_with(start) && start != "./" &&
          (start.starts_with('/') || !std::filesystem::exists(start + start, unknown))) {
        return failure("--exclude: patterns begin inside the folder; write " +
                       in_quotes("/" + pattern.substr(start.size())));
      }
    }
    return {};
  }
  VerbResult run(const Context& context) const override;

  // Makes the plan, and shows it.
  std::expected<SyncPlan, Failure> show_plan(const config::SourceFolder& source,
                                             const Context& context) const;
  void print_difference(const undo::Difference& difference, const Context& context) const;
  std::expected<void, Failure> check_plan(const SyncPlan& plan, const FileValues& files,
                                          const Context& context) const;
  // `revision` is that of the write; zero if there was none.
  void print_result(const SyncPlan& plan, std::uint64_t revision, const Context& context) const;

  std::string folder;
  std::string prefix;
  config::Exclusions excluded;
  undo::WriteFlags flags;
  Allowance partial = Allowance::partial();
  bool only_checks = false;
  bool shows_values = false;
  bool all_files = false;
  bool allows_empty = false;
};

void SyncVerb::print_difference(const undo::Difference& difference, const Context& context) const {
  const bool has_values = shows_values || undo::shows_values_unasked(flags.yes, context.console);
  if (context.options.format == OutputFormat::kJson) {
    Json line{{"action", difference.action()}};
    io::put_bytes(line, "key", "key_encoding", difference.key());
    if (has_values && difference.before)
      io::put_bytes(line, "before", "before_encoding", difference.before->value);
    if (has_values && difference.after)
      io::put_bytes(line, "after", "after_encoding", difference.after->value);
    print_json(line, context);
  } else if (has_values) {
    undo::print_difference(difference, /*by_lines=*/true, context);
  } else {
    undo::print_action(difference, context.console);
  }
}

std::expected<SyncPlan, Failure> SyncVerb::show_plan(const config::SourceFolder& source,
                                                     const Context& context) const {
  const auto present = TRY(undo::keys_in_cluster(context.client, {prefix}, std::nullopt));
  SyncPlan plan{undo::WritePlan(context, flags), present.revision};
  const FolderScan& scan = source.scan;
  undo::KeyTally kept;
  const auto take = [&](const undo::Difference& difference) -> std::expected<void, Failure> {
    const std::string& key = difference.key();
    const std::string path = key.substr(prefix.size());
    const auto is_in = [&](const auto& paths) {
      return find_at_or_above(paths, path) != paths.end();
    };
    if (excluded.match(path) || is_in(scan.gaps)) return {};
    if (is_in(scan.left_out) && config::warn_if_published(folder, path, key, context)) return {};
    if ((difference.before && difference.before->lease != 0) || Locks::name_of(key)) {
      (difference.after ? plan.blocked : kept).add(key);
      return {};
    }
    if (is_in(scan.empty_folders)) plan.emptied.add(key);
    ++(!difference.before ? plan.created : !difference.after ? plan.deleted : plan.changed);
    plan.writes.add(difference);
    print_difference(difference, context);
    return {};
  };
  TRY(undo::for_each_difference(present, keys_of_files(source.files), take));
  // Nothing is written that the user could not see.
  if (!context.console.out.flush()) return std::unexpected(output_failed());
  if (kept.count() > 0) print_note("keys of leases and locks stay: " + kept.text(), context);
  return plan;
}

std::expected<void, Failure> SyncVerb::check_plan(const SyncPlan& plan, const FileValues& files,
                                                  const Context& context) const {
  if (plan.blocked.count() > 0) {
    auto accepted =
        partial.accept({ExitCode::kFailed, describe_blocked(plan), "nothing was written"}, context);
    if (!accepted) return accepted;
  }
  if (allows_empty) return {};
  if (plan.deleted > 0 && std::ranges::all_of(files | std::views::keys, is_placeholder)) {
    return std::unexpected(Failure{
        ExitCode::kUsage,
        folder + " has no files to publish, so all keys would be deleted; nothing was written",
        "check the folder and --exclude, or add --allow-empty"});
  }
  if (plan.emptied.count() > 0) {
    return std::unexpected(Failure{
        ExitCode::kUsage,
        "empty folders would delete " + plan.emptied.text() + "; nothing was written",
        "is a submodule or a volume missing? If not, remove these folders, or add --allow-empty"});
  }
  return {};
}

void SyncVerb::print_result(const SyncPlan& plan, std::uint64_t revision,
                            const Context& context) const {
  if (context.options.format == OutputFormat::kJson) {
    print_json({{"created", plan.created},
                {"changed", plan.changed},
                {"deleted", plan.deleted},
                {"written", revision != 0},
                {"revision", revision != 0 ? revision : plan.revision}},
               context);
  } else if (plan.writes.size() + plan.blocked.count() == 0) {
    context.console.out << "no difference at revision " << plan.revision << "\n";
  } else if (revision != 0) {
    context.console.out << grouped(plan.created) << " created, " << grouped(plan.changed)
                        << " changed, " << grouped(plan.deleted) << " deleted at revision "
                        << revision << "\n";
  }
}

VerbResult SyncVerb::run(const Context& context) const {
  const auto source = TRY(config::read_source_folder(folder, prefix, excluded, all_files));
  std::vector<std::string> gaps;
  for (const auto& [path, gap] : source.scan.gaps) gaps.push_back(describe_gap(path, gap));
  TRY(config::accept_gaps(gaps, partial, context));
  config::note_left_out(source.scan, context);
  auto plan = TRY(show_plan(source, context));
  if (only_checks) {
    print_result(plan, 0, context);
    const std::uint64_t count = plan.writes.size() + plan.blocked.count();
    if (count == 0) return ExitCode::kOk;
    if (plan.blocked.count() > 0) print_warning(describe_blocked(plan), context);
    return std::unexpected(Failure{ExitCode::kConditionFailed,
                                   grouped(count) + (count == 1 ? " key differs" : " keys differ") +
                                       " from " + folder + " at revision " +
                                       std::to_string(plan.revision)});
  }
  TRY(check_plan(plan, source.files, context));
  const auto revision = plan.writes.size() > 0 ? plan.writes.apply() : 0;
  if (revision) print_result(plan, *revision, context);
  context.console.out.flush();
  const ExitCode code = revision ? ExitCode::kOk : report(revision.error(), context);
  plan.writes.print_undo({prefix});
  return code;
}

}  // namespace

Verbs sync_verbs() {
  return make_verbs<SyncVerb>();
}

}  // namespace anchor::cli
