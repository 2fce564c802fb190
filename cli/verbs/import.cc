#include <algorithm>
#include <filesystem>
#include <optional>
#include <sstream>

#include "cli/config/source_folder.h"
#include "cli/files/new_directory.h"
#include "cli/formats/import_sources.h"
#include "cli/http/answer.h"
#include "cli/http/key_calls.h"
#include "cli/snapshot/new_cluster.h"
#include "cli/verbs/upload.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "io/http/percent_encoding.h"
#include "io/storage/history_budget.h"

namespace anchor::cli {
namespace {

// Prints the keys that a dry run would write, one per line.
void print_planned_keys(const io::KeySet& keys, const Uploaded& planned, const Context& context) {
  auto outcome = planned.outcomes.begin();
  for (auto at = keys.keys().begin(); at.valid(); at.next(), ++outcome) {
    if (*outcome == KeyOutcome::kUnchanged) continue;
    const char* action = *outcome == KeyOutcome::kCreated ? "create" : "change";
    if (context.options.format == OutputFormat::kJson) {
      Json line{{"action", action}};
      io::put_bytes(line, "key", "key_encoding", at.item()->key());
      print_json(line, context);
    } else {
      context.console.out << action << " " << list_text(at.item()->key(), context.console) << "\n";
    }
  }
}

void note_users_left_out(const io::KeySet& keys, const Context& context) {
  if (keys.access() && keys.access()->version() == 0) return;
  print_note(
      "the source's users and roles are not imported into a running cluster, and do not protect "
      "these keys",
      context, "--into DIR keeps them");
}

// Tells what a new cluster means for the users of the source.
void note_users_kept(const io::KeySet& keys, const Context& context) {
  const Result<kv::Access>& access = keys.access();
  if (!access->enabled()) {
    print_note(
        "access control is off in the new cluster: anyone who reaches it can read and change all "
        "keys",
        context, "see docs/operate/access-control.md before clients can reach it");
  }
  if (const auto lacking = keys.note_on_compact())
    print_note(*lacking, context, io::KeySet::kCompactAdvice);
}

struct ImportVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "import", "write keys from files, or from the data of etcd, Consul and others",
      "anchorctl import keys.jsonl                writes only the keys that differ\n"
      "anchorctl import keys.csv --dry-run        prints what would change\n"
      "consul kv export | anchorctl import - --prefix consul/\n"
      "anchorctl import etcd.db --into data --id node1 --advertise db1:9001"};
  void declare(Arguments& arguments) override {
    arguments
        .words("paths", "FILE|DIR|-", "the sources, which are only read; -: standard input",
               given_sources.paths)
        .required();
    arguments.choice("--format", kImportFormats,
                     "the sources' format (default: recognised from the content)",
                     given_sources.format);
    arguments.text("--strip", "PREFIX", "import only the keys with this prefix, and remove it",
                   renaming.strip);
    arguments.text("--prefix", "PREFIX", "put this before each key, after --strip",
                   renaming.prefix);
    arguments.flag("--exact", "csv: keep apostrophes before cells that a spreadsheet would run",
                   given_sources.exact);
    config::declare_all_files(arguments, given_sources.all_files);
    partial.declare(arguments, "import what an incomplete source has");
    arguments.flag("--if-absent", "never overwrite an existing key", options.if_absent);
    arguments.flag("--dry-run", "print what would change, and write nothing", options.dry_run);
    arguments.add("--into", "DIR",
                  "write the data directory of a new cluster, instead of using a running one",
                  [this](const std::string& directory) {
                    new_cluster.directory = directory;
                    return directory.empty() ? failure("the name is empty") : Result<void>();
                  });
    new_cluster.declare_member(arguments);
    new_cluster.declare_revision_gap(arguments);
    arguments.flag("--without-users", "with --into: leave out the source's users and roles",
                   without_users);
    arguments.number("--feature-level",
                     "with --into: the new cluster's level (default: the newest)",
                     {.low = kv::kLowestLevel, .high = kv::kFeatureLevel}, feature_level);
    arguments.number("--voters", "anchor-go: the number of voters that the cluster had",
                     {.low = 1, .high = 1000}, given_sources.go_cluster.voters);
    arguments.add("--alias", "NAME=ID,...",
                  "anchor-go: second names under which servers are listed",
                  [this](const std::string& list) { return take_aliases(list); });
  }
  Result<void> check(const GlobalOptions&) const override {
    if (!asks_servers()) return new_cluster.check();
    if (feature_level) return failure("--feature-level requires --into DIR");
    if (new_cluster.revision_gap > 0 || without_users)
      return failure("--revision-gap and --without-users require --into DIR");
    if (new_cluster.member == raft::Member()) return {};
    return failure("--id, --advertise and --http-advertise require --into DIR");
  }
  bool asks_servers() const override { return new_cluster.directory.empty(); }
  VerbResult run(const Context& context) const override;

  Result<void> take_aliases(const std::string& list);
  // Names the keys that files have in the cluster although they are left out.
  void warn_of_published_files(const std::string& directory, const FolderScan& scan,
                               const io::KeySet& keys, const Context& context) const;
  VerbResult write_directory(const io::KeySet& keys, const Context& context) const;
  VerbResult print_result(const io::KeySet& keys, const Uploaded& uploaded,
                          const Context& context) const;

  ImportSources given_sources;
  io::KeySet::Renaming renaming;
  UploadOptions options;
  NewCluster new_cluster{.directory = {}, .revision_gap = 0};
  Allowance partial = Allowance::partial();
  bool without_users = false;
  std::optional<std::uint64_t> feature_level;
};

Result<void> ImportVerb::take_aliases(const std::string& list) {
  std::istringstream parts(list);
  for (std::string part; std::getline(parts, part, ',');) {
    const std::size_t equals = part.find('=');
    if (equals == std::string::npos) return failure(in_quotes(part) + " is not NAME=ID");
    given_sources.go_cluster.aliases.emplace(trimmed(part.substr(0, equals)),
                                             trimmed(part.substr(equals + 1)));
  }
  return {};
}

void ImportVerb::warn_of_published_files(const std::string& directory, const FolderScan& scan,
                                         const io::KeySet& keys, const Context& context) const {
  const auto& [strip, prefix] = renaming;
  for (const auto& [path, reason] : scan.left_out) {
    std::error_code unknown;
    const bool is_folder =
        is_directory(std::filesystem::symlink_status(directory + "/" + path, unknown));
    const std::string name = io::percent_decoded(path).value_or(path) + (is_folder ? "/" : "");
    const std::string& longer = name.size() > strip.size() ? name : strip;
    if (!longer.starts_with(name) || !longer.starts_with(strip) || (!is_folder && longer != name))
      continue;
    const std::string start = prefix + longer.substr(strip.size());
    KeyPages pages(context.client, {.prefix = start, .exact = !is_folder, .keys_only = true});
    // Keys that the user may not read are not named, and the upload reports other failures.
    auto page = pages.next();
    for (; page && *page; page = pages.next()) {
      for (const Json& item : list_in(**page, "kvs")) {
        const std::string key = bytes_in(item, "key", "key_encoding").value_or(start);
        const std::string rest = (strip + key.substr(prefix.size())).substr(name.size());
        const std::string file = is_folder ? path + "/" + rest : path;
        if (!keys.keys().find(key)) config::warn_if_published(directory, file, key, context);
      }
    }
    if (!page && !page.error().forbidden()) return;
  }
}

VerbResult ImportVerb::write_directory(const io::KeySet& keys, const Context& context) const {
  kv::Settings settings{.feature_level = feature_level.value_or(kv::kFeatureLevel)};
  std::error_code unknown;
  std::filesystem::path volume = std::filesystem::absolute(new_cluster.directory, unknown);
  while (volume.has_relative_path() && !exists(volume, unknown)) volume = volume.parent_path();
  kv::change(settings, io::HistoryBudget::measure(volume, {}).first_settings());
  const auto& origin = keys.origin();
  if (origin) {
    const std::uint64_t level = settings.feature_level;
    settings = origin->settings;
    settings.feature_level = level;
  }
  // A database without keys still has a revision, and may have users.
  const bool is_empty = keys.keys().empty() && !keys.has_database();
  auto store = is_empty ? failure("there are no keys for a new cluster") : keys.to_store(settings);
  if (!store)
    return std::unexpected(
        Failure{ExitCode::kLocalFile, store.error().message, "nothing was imported"});
  note_users_kept(keys, context);
  if (options.dry_run)
    return print_result(keys, {std::vector(keys.keys().size(), KeyOutcome::kCreated)}, context);
  const auto written = TRY(new_cluster.write(
      *std::move(store),
      origin ? std::optional(Predecessor{origin->meta.cluster_id, origin->meta.configuration})
             : std::nullopt,
      context));
  if (origin) note_raise(origin->settings.feature_level, settings.feature_level, context);
  print_new_cluster(written, context);
  return ExitCode::kOk;
}

VerbResult ImportVerb::print_result(const io::KeySet& keys, const Uploaded& uploaded,
                                    const Context& context) const {
  const auto count = [&](KeyOutcome outcome) -> std::uint64_t {
    return std::ranges::count(uploaded.outcomes, outcome);
  };
  const std::uint64_t created = count(KeyOutcome::kCreated);
  const std::uint64_t changed = count(KeyOutcome::kChanged);
  const std::uint64_t unchanged = count(KeyOutcome::kUnchanged);
  const std::string summary = grouped(created) + " created, " + grouped(changed) + " changed, " +
                              grouped(unchanged) + " unchanged";
  if (uploaded.failure) {
    if (!options.dry_run)
      print_note("the import is incomplete: " + summary + ", " +
                     grouped(count(KeyOutcome::kPending)) + " left; it is safe to run it again",
                 context);
    return std::unexpected(*uploaded.failure);
  }
  if (options.dry_run) print_planned_keys(keys, uploaded, context);
  if (context.options.format == OutputFormat::kJson) {
    print_json({{"created", created},
                {"changed", changed},
                {"unchanged", unchanged},
                {"dry_run", options.dry_run}},
               context);
  } else {
    context.console.out << summary
                        << (options.dry_run ? " (dry run: nothing was written)\n" : "\n");
  }
  return ExitCode::kOk;
}

VerbResult ImportVerb::run(const Context& context) const {
  if (!asks_servers()) {
    TRY(check_vacant(new_cluster.directory));
  }
  io::KeySet keys(renaming);
  if (without_users) keys.leave_out_users();
  // Other sources and other names could bring other rules for compression.
  if (!asks_servers() && given_sources.paths.size() == 1 && renaming.strip.empty() &&
      renaming.prefix.empty())
    keys.allow_compression();
  ProgressBar bar(context);
  bar.draw("import", 0, "reading");
  ImportSources sources = given_sources;
  std::vector<std::pair<std::string, FolderScan>> folders;
  sources.scanned = [&](const std::string& directory, const FolderScan& scan) {
    folders.emplace_back(directory, scan);
  };
  const Result<void> read = read_sources(sources, context.console.in, keys);
  bar.erase();
  if (!read)
    return std::unexpected(
        Failure{ExitCode::kLocalFile, read.error().message, "nothing was imported"});
  TRY(config::accept_gaps({keys.gaps().begin(), keys.gaps().end()}, partial, context));
  for (const auto& [directory, scan] : folders) {
    config::note_left_out(scan, context);
    if (asks_servers()) warn_of_published_files(directory, scan, keys, context);
  }
  if (keys.keys().empty()) keys.note("found no keys");
  for (const std::string& note : keys.notes()) {
    if (!keys.gaps().contains(note)) print_note(note, context);
  }
  if (asks_servers()) note_users_left_out(keys, context);
  return asks_servers() ? print_result(keys, upload(keys, options, context), context)
                        : write_directory(keys, context);
}

}  // namespace

Verbs import_verbs() {
  return make_verbs<ImportVerb>();
}

}  // namespace anchor::cli
