#include <filesystem>
#include <map>
#include <utility>

#include "cli/command/connection_options.h"
#include "cli/config/followed_prefix.h"
#include "cli/config/source_folder.h"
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

// Counts keys of one kind, for a message that names the first.
class KeyTally {
 public:
  void add(const std::string& key) {
    if (count_++ == 0) first_ = key;
  }
  bool empty() const { return count_ == 0; }
  std::string text() const {
    return (count_ > 1 ? grouped(count_) + ", such as " : "") + in_quotes(first_);
  }

 private:
  std::uint64_t count_ = 0;
  std::string first_;
};

struct SyncPlan {
  undo::WritePlan writes;
  std::uint64_t revision = 0;  // of the keys that were compared
  std::uint64_t created = 0;
  std::uint64_t changed = 0;
  std::uint64_t deleted = 0;
  std::uint64_t blocked = 0;  // files that differ from a key that stays
};

class SyncVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"sync", "make the keys under a prefix equal to the files of a folder",
            "anchorctl sync conf web/                   shows the difference, and asks\n"
            "anchorctl sync conf web/ --yes --exclude '*.md'\n"
            "anchorctl sync conf web/ --check           writes nothing; exits 4 if they differ"};
  }
  void declare(Arguments& arguments) override {
    arguments.text("folder", "DIR", "the folder; .git is left out", folder_).required();
    arguments
        .parsed("prefix", "PREFIX", "the file DIR/a/b is the key PREFIX/a/b",
                config::parse_folder_prefix, prefix_)
        .required();
    excluded_.declare(
        arguments, "leave these files and keys alone, such as '*.md' or 'notes/old'; repeatable");
    arguments.flag("--check", "write nothing, and exit with 4 if the keys differ", only_checks_);
    arguments.flag("-y,--yes", "do not ask; needed without a terminal", yes_).excludes("--check");
    arguments.flag("--show-values", "show values also with --yes, or without a terminal",
                   shows_values_);
    arguments.flag("--in-steps", "allow several transactions, whose steps mirrors can see",
                   allows_steps_);
    arguments.flag("--allow-empty", "allow a folder without files to delete all keys",
                   allows_empty_);
  }
  Result<void> check(const GlobalOptions&) const override {
    if (folder_.empty()) return failure("the name of the folder is empty; is a variable not set?");
    // A shell completes a path with the folder's name, and such a pattern would exclude nothing.
    const std::string start = folder_.ends_with('/') ? folder_ : folder_ + "/";
    std::error_code unknown;
    for (const std::string& pattern : excluded_.given()) {
      if (pattern.starts_with(start) && start != "./" &&
          (start.starts_with('/') || !std::filesystem::exists(start + start, unknown))) {
        return failure("--exclude: patterns begin inside the folder; write " +
                       in_quotes("/" + pattern.substr(start.size())));
      }
    }
    return {};
  }
  ExitCode run(const Context& context) const override;

 private:
  // Makes the plan, and shows it.
  std::expected<SyncPlan, Failure> show_plan(const FileValues& files, const Context& context) const;
  void print_difference(const undo::Difference& difference, const Context& context) const;
  std::expected<void, Failure> check_plan(const SyncPlan& plan, const FileValues& files) const;
  // `revision` is that of the write; zero if there was none.
  void print_result(const SyncPlan& plan, std::uint64_t revision, const Context& context) const;
  // `revision` is the last one before the write.
  std::string undo_command(const SyncPlan& plan, std::uint64_t revision,
                           const GlobalOptions& options) const;

  std::string folder_;
  std::string prefix_;
  config::Exclusions excluded_;
  bool only_checks_ = false;
  bool yes_ = false;
  bool shows_values_ = false;
  bool allows_steps_ = false;
  bool allows_empty_ = false;
};

void SyncVerb::print_difference(const undo::Difference& difference, const Context& context) const {
  const Console& console = context.console;
  // The log of a CI job must not get secrets, even if the job has a terminal.
  const bool has_values =
      shows_values_ || (console.in_is_terminal && console.out_is_terminal && !yes_);
  const char* action = !difference.before ? "create" : !difference.after ? "delete" : "change";
  if (context.options.format == OutputFormat::kJson) {
    Json line{{"action", action}};
    io::put_bytes(line, "key", "key_encoding", difference.key());
    if (has_values && difference.before)
      io::put_bytes(line, "before", "before_encoding", difference.before->value);
    if (has_values && difference.after)
      io::put_bytes(line, "after", "after_encoding", difference.after->value);
    print_json(line, context);
  } else if (has_values) {
    difference.print(/*by_lines=*/true, context);
  } else {
    console.out << action << " " << cell_text(difference.key(), console) << "\n";
  }
}

std::expected<SyncPlan, Failure> SyncVerb::show_plan(const FileValues& files,
                                                     const Context& context) const {
  const auto present = undo::keys_in_cluster(context.client, {prefix_}, std::nullopt);
  if (!present) return std::unexpected(present.error());
  SyncPlan plan{undo::WritePlan(context.client), present->revision};
  KeyTally kept;
  KeyTally blocked;
  KeyTally backups;
  const auto take = [&](const undo::Difference& difference) -> std::expected<void, Failure> {
    const std::string& key = difference.key();
    if (excluded_.match(std::string_view(key).substr(prefix_.size()))) return {};
    if ((difference.before && difference.before->lease != 0) || Locks::name_of(key)) {
      const bool differs = difference.after && (!difference.before || difference.before->value !=
                                                                          difference.after->value);
      (differs ? blocked : kept).add(key);
      plan.blocked += differs ? 1 : 0;
      return {};
    }
    if (!difference.before && config::looks_like_backup(key)) backups.add(key);
    ++(!difference.before ? plan.created : !difference.after ? plan.deleted : plan.changed);
    plan.writes.add(difference);
    print_difference(difference, context);
    return {};
  };
  if (const auto compared = undo::for_each_difference(*present, keys_of_files(files), take);
      !compared)
    return std::unexpected(compared.error());
  // Nothing is written that the user could not see.
  if (!context.console.out.flush()) return std::unexpected(output_failed());
  if (!kept.empty()) print_note("keys of leases and locks stay: " + kept.text(), context);
  if (!blocked.empty())
    print_warning("left out files whose keys belong to leases or locks: " + blocked.text(),
                  context);
  if (!backups.empty()) {
    print_warning(
        "new files look like an editor's backups, which --exclude leaves out: " + backups.text(),
        context);
  }
  return plan;
}

std::expected<void, Failure> SyncVerb::check_plan(const SyncPlan& plan,
                                                  const FileValues& files) const {
  if (files.empty() && !allows_empty_) {
    return std::unexpected(
        Failure{ExitCode::kUsage,
                folder_ + " has no files, so all keys would be deleted; nothing was written",
                "check the folder and --exclude, or add --allow-empty"});
  }
  if (plan.writes.transactions() > 1 && !allows_steps_) {
    return std::unexpected(Failure{
        ExitCode::kUsage, plan.writes.describe_steps() + "; nothing was written",
        "a transaction has up to 128 keys and 2 MiB; change less at a time, or add --in-steps"});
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
  } else if (plan.writes.size() + plan.blocked == 0) {
    context.console.out << "no difference at revision " << plan.revision << "\n";
  } else if (revision != 0) {
    context.console.out << grouped(plan.created) << " created, " << grouped(plan.changed)
                        << " changed, " << grouped(plan.deleted) << " deleted at revision "
                        << revision << "\n";
  }
}

std::string SyncVerb::undo_command(const SyncPlan& plan, std::uint64_t revision,
                                   const GlobalOptions& options) const {
  std::string command = own_command(options) + " revert " + shell_word(prefix_) + " --to " +
                        std::to_string(revision) + (plan.created > 0 ? " --delete" : "");
  for (const std::string& pattern : excluded_.given())
    command += " --exclude " + shell_word(pattern);
  return command;
}

ExitCode SyncVerb::run(const Context& context) const {
  const auto files = config::read_source_folder(folder_, prefix_, excluded_);
  if (!files) return report(files.error(), context);
  auto plan = show_plan(*files, context);
  if (!plan) return report(plan.error(), context);
  if (plan->writes.size() == 0 || only_checks_) {
    print_result(*plan, 0, context);
    const std::uint64_t count = plan->writes.size() + plan->blocked;
    if (count == 0 || !only_checks_) return ExitCode::kOk;
    return report({ExitCode::kConditionFailed,
                   grouped(count) + (count == 1 ? " key differs" : " keys differ") + " from " +
                       folder_ + " at revision " + std::to_string(plan->revision)},
                  context);
  }
  auto allowed = check_plan(*plan, *files);
  if (allowed) allowed = plan->writes.confirm(yes_, context.console);
  if (!allowed) return report(allowed.error(), context);
  const auto revision = plan->writes.apply();
  const bool has_steps = plan->writes.transactions() > 1;
  if (revision) print_result(*plan, *revision, context);
  context.console.out.flush();
  const ExitCode code = revision ? ExitCode::kOk : report(revision.error(), context);
  if (plan->writes.written() > 0) {
    const std::uint64_t before = has_steps ? plan->revision : *revision - 1;
    print_note("to undo this: " + undo_command(*plan, before, context.options), context);
  }
  return code;
}

}  // namespace

Verbs sync_verbs() {
  return make_verbs<SyncVerb>();
}

}  // namespace anchor::cli
