#include <algorithm>
#include <cstdlib>
#include <future>
#include <system_error>
#include <utility>

#include "cli/agent/agent.h"
#include "cli/agent/agent_metrics.h"
#include "cli/backup/backup_source.h"
#include "cli/backup/backup_verification.h"
#include "cli/backup/restored_access.h"
#include "cli/backup/typed_time.h"
#include "cli/files/new_directory.h"
#include "cli/http/answer.h"
#include "cli/process/signal_queue.h"
#include "cli/snapshot/new_cluster.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "io/system/wall_clock.h"
#include "io/text/human_text.h"

namespace anchor::cli {
namespace {

constexpr const char* kBackupUrlHelp = "the backup: a directory, or s3://BUCKET/PREFIX";

struct BackupRunVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "backup run", "store snapshots and the log of a cluster continuously",
      "anchorctl backup run --to /var/backups/anchor --key-file backup.key\n"
      "anchorctl backup run --to s3://bucket/anchor --keep 48h,14d\n"
      "anchorctl backup run --to 's3://bucket/anchor?endpoint=https://minio:9000'"};
  void declare(Arguments& arguments) override {
    arguments.text("--to", "URL", kBackupUrlHelp, url).required();
    arguments.texts("--key-file", "FILE",
                    "encrypt with this key; 'openssl rand -hex 32' makes one. To change the key, "
                    "repeat the flag with the old one",
                    key_files);
    arguments.parsed("--keep", "TIME,...",
                     "keep every revision of the first time, then one snapshot for each of so many "
                     "hours, days, weeks or years, such as 24h,7d,4w (default: all)",
                     backup::parse_retention, options.retention);
    arguments.duration("--interval", "store new entries after this time (default 3s)",
                       {.least = 10ms, .most = 3600s}, options.interval);
    arguments.duration("--snapshot-every",
                       "store a snapshot after this time, if the data has changed (default 6h)",
                       {.least = 100ms, .most = std::chrono::days(30)}, options.snapshot_every);
    arguments.parsed("--metrics-listen", "HOST:PORT", "serve /metrics there, without credentials",
                     io::parse_written_address, metrics_address);
  }
  VerbResult run(const Context& context) const override;

  std::string url;
  std::vector<std::string> key_files;
  backup::AgentOptions options;
  std::optional<io::HostPort> metrics_address;
};

VerbResult BackupRunVerb::run(const Context& context) const {
  constexpr Duration kLongestStop = 15s;
  // The agent counts a failure, and tries again by itself.
  constexpr Duration kPatience = 1500ms;
  const SignalQueue signals;
  auto archive = backup::open_archive(url, key_files, context.options.environment, kPatience);
  if (!archive) return report(Failure{ExitCode::kUsage, archive.error().message}, context);
  if (const auto warning = archive->store->warning(); !warning.empty())
    print_warning(warning, context);
  backup::AgentState agent{context, options, *std::move(archive)};
  const auto metrics =
      metrics_address ? backup::serve_metrics(*metrics_address, agent.meters) : nullptr;
  if (!metrics) return report(Failure{.cause = metrics.error().message}, context);

  std::stop_source stop;
  auto done = std::async(std::launch::async, backup::run_agent, std::ref(agent), stop.get_token());
  while (done.wait_for(100ms) != std::future_status::ready && !signals.ending_signal()) {
  }
  stop.request_stop();
  if (done.wait_for(kLongestStop) != std::future_status::ready) {
    // The backup is usable after an end at any moment.
    agent.log.warn("the last writes could not be stored in time; the next agent reads them again");
    std::_Exit(static_cast<int>(ExitCode::kFailed));
  }
  const auto result = done.get();
  return result ? ExitCode::kOk : report(result.error(), context);
}

// The verbs that work on all objects of a backup, and ask no server.
struct BackupReaderVerb : Verb {
  void declare(Arguments& arguments) override {
    flags.declare_place(arguments, "URL", kBackupUrlHelp).required();
  }
  bool asks_servers() const override { return false; }

  backup::SourceFlags flags;
};

struct BackupListVerb final : BackupReaderVerb {
  static constexpr VerbHelp kHelp{
      "backup list", "show the times and revisions that can be restored",
      "anchorctl backup list --from /var/backups/anchor      needs no key"};
  VerbResult run(const Context& context) const override;
};

VerbResult BackupListVerb::run(const Context& context) const {
  auto source = TRY(backup::Source::open(flags, context));
  Json spans = Json::array();
  const auto number = [](std::string text) { return Cell{.text = std::move(text), .right = true}; };
  std::vector<std::vector<Cell>> rows{{{"CLUSTER"},
                                       {"FROM"},
                                       {"TO"},
                                       number("FIRST REVISION"),
                                       number("LAST REVISION"),
                                       number("SNAPSHOTS"),
                                       number("SIZE")}};
  for (const backup::Catalog& catalog : source.catalogs()) {
    const std::string id = hex16(catalog.cluster_id.value());
    for (const backup::Span& span : catalog.spans()) {
      const backup::SnapshotObject& first = span.snapshots.front();
      const std::string from = backup::local_time_text(span.first_ms());
      const std::string to = backup::local_time_text(std::max(span.last_ms(), span.first_ms()));
      spans.push_back({{"cluster_id", id},
                       {"from", from},
                       {"to", to},
                       {"age_seconds", io::ms_since(span.end.time_ms) / 1000},
                       {"first_revision", first.revision},
                       {"last_revision", span.end.revision},
                       {"snapshots", span.snapshots.size()},
                       {"segments", span.segments.size()},
                       {"bytes", span.size_bytes()},
                       {"encrypted", first.suffix != backup::Archive().suffix()}});
      rows.push_back({{id},
                      {from},
                      {to},
                      number(std::to_string(first.revision)),
                      number(std::to_string(span.end.revision)),
                      number(std::to_string(span.snapshots.size())),
                      number(monitor::amount(span.size_bytes()))});
    }
    for (const std::string& missing : catalog.missing())
      print_warning(id + ": " + missing, context);
    if (catalog.snapshots.empty()) print_note(id + " has no snapshot yet", context);
  }
  context.options.format == OutputFormat::kJson ? print_json({{"spans", spans}}, context)
                                                : print_table(rows, context);
  return ExitCode::kOk;
}

struct BackupVerifyVerb final : BackupReaderVerb {
  static constexpr VerbHelp kHelp{
      "backup verify", "replay a backup, and compare it with the cluster's own digests",
      "anchorctl backup verify --from /var/backups/anchor    exits 10 if it is damaged\n"
      "anchorctl backup verify --max-age 1h ...              also if its agent has stopped"};
  void declare(Arguments& arguments) override {
    BackupReaderVerb::declare(arguments);
    arguments.duration("--max-age", "fail if the backup lacks writes that may be older than this",
                       {.least = 1s, .most = std::chrono::days(36'500)}, max_age);
  }
  VerbResult run(const Context& context) const override;

  std::optional<Duration> max_age;
};

// Prints the outcome for one cluster, unless the output is JSON. Returns it as JSON.
Json show_verification(const backup::Catalog& catalog, const backup::Verification& found,
                       const backup::Age& age, const Context& context) {
  const std::string id = hex16(catalog.cluster_id.value());
  const std::uint64_t objects = catalog.snapshots.size() + catalog.segments.size();
  const bool has_age = age.complete_ms > 0;
  Json json{{"cluster_id", id},
            {"objects", objects},
            {"entries", found.entries},
            {"digests", found.digests},
            {"revision", found.revision},
            {"compared_revision", found.compared_revision},
            {"complete_time", has_age ? Json(backup::local_time_text(age.complete_ms)) : Json()},
            {"age_seconds", has_age ? Json(age.age / 1s) : Json()},
            {"replaced", age.is_replaced},
            {"problems", found.problems}};
  if (context.options.format == OutputFormat::kJson) return json;
  for (const std::string& problem : found.problems)
    context.console.out << id << ": " << printable(problem) << "\n";
  if (!found.problems.empty() || found.interruption) return json;
  context.console.out << id << ": " << grouped(objects) << " objects are intact, and "
                      << grouped(found.entries) << " entries replay up to revision "
                      << found.revision << "; "
                      << (found.digests == 0
                              ? "there is no digest to compare with yet"
                              : grouped(found.digests) + " digests agree, the last at revision " +
                                    std::to_string(found.compared_revision))
                      << "; " << age.text() << "\n";
  return json;
}

// Only an object that was read, and is wrong, may be moved: any other may be all that is left.
Failure failure_of(const backup::Verification& found) {
  const std::string restart =
      "restart the agent, which then stores a new snapshot if that is needed";
  const char* cause = "the backup has not passed";
  if (found.has_damaged) {
    return {
        ExitCode::kLocalFile, cause,
        "move only the objects that are called damaged or wrong to another place, and " + restart};
  }
  if (found.has_missing) {
    return {ExitCode::kLocalFile, cause,
            "put missing objects back from a copy or an older version, and " + restart};
  }
  return {ExitCode::kLocalFile, cause,
          "leave the objects in place; see 'A damaged backup' in docs/operate/backups.md"};
}

VerbResult BackupVerifyVerb::run(const Context& context) const {
  auto source = TRY(backup::Source::open_silently(flags, context));
  // The time that the check takes does not count.
  std::vector<backup::Age> ages;
  std::optional<Failure> failed;
  for (const backup::Catalog& catalog : source.catalogs()) {
    ages.push_back(source.age_of(catalog));
    if (!source.warn_if_older(catalog, max_age.value_or(backup::Source::kOldAge)) || !max_age)
      continue;
    failed = {ExitCode::kLocalFile, "the backup is older than --max-age",
              "check its agent. If that cluster is gone for good, name the others with --cluster"};
    if (ages.back().ahead_ms > 0)
      failed = {ExitCode::kLocalFile, "--max-age cannot be checked, because a clock is wrong"};
  }
  Json clusters = Json::array();
  for (backup::Catalog& catalog : source.catalogs()) {
    const Result<void> fits = catalog.check_key(*source.archive());
    const backup::Verification found =
        fits ? backup::verify(source.archive(), catalog)
             : backup::Verification{.problems = {fits.error().message}};
    clusters.push_back(show_verification(catalog, found, ages[clusters.size()], context));
    if (!fits) {
      if (!failed) failed = {ExitCode::kLocalFile, "a backup could not be checked with this key"};
    } else if (!found.problems.empty()) {
      failed = failure_of(found);
    }
    if (!found.interruption) continue;
    const Failure unchecked{ExitCode::kUnreachable,
                            "the check is incomplete: " + found.interruption->message,
                            "that is no sign of damage; try again when the backup can be reached"};
    if (!failed) return std::unexpected(unchecked);
    print_warning(unchecked.cause, context);
    break;
  }
  if (context.options.format == OutputFormat::kJson)
    print_json({{"sound", !failed}, {"clusters", clusters}}, context);
  if (failed) return std::unexpected(*failed);
  return ExitCode::kOk;
}

struct BackupRestoreVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "backup restore", "write the data directory of a new cluster from a backup",
      "anchorctl backup restore --from /var/backups/anchor --dir data --id node1 "
      "--advertise db1:9001\n"
      "anchorctl backup restore --at 'yesterday 14:30' ...   the data at that local time"};
  void declare(Arguments& arguments) override {
    source_flags.declare(arguments, "URL", kBackupUrlHelp).required();
    arguments.number("--revision", "restore this revision (default: the newest)", {.low = 1},
                     point.revision);
    arguments
        .parsed("--at", "TIME",
                "restore the data as it was at this time, such as '2026-03-01 14:30' or '10m ago'",
                backup::parse_time_point, point)
        .excludes("--revision");
    arguments
        .text("--dir", "DIR", "the new data directory; must be empty or absent",
              new_cluster.directory)
        .required();
    new_cluster.declare_member(arguments);
    new_cluster.declare_revision_gap(arguments);
    arguments.flag("--without-access-control",
                   "accept a point without access control, which was or may have been on later",
                   accepts_open);
  }
  Result<void> check(const GlobalOptions&) const override { return new_cluster.check(); }
  bool asks_servers() const override { return false; }
  VerbResult run(const Context& context) const override;

  backup::SourceFlags source_flags;
  backup::Point point;
  bool accepts_open = false;
  NewCluster new_cluster;
};

VerbResult BackupRestoreVerb::run(const Context& context) const {
  TRY(check_vacant(new_cluster.directory));
  const auto source = TRY(backup::Source::open(source_flags, context, point));
  auto replay = TRY(source.replay_to(point));
  const std::uint64_t revision = replay.store().revision().value();
  const raft::ClusterId cluster_id = replay.cluster_id();
  Json description{{"restored_cluster_id", hex16(cluster_id.value())},
                   {"restored_revision", revision},
                   {"restored_time", backup::interval_text(replay.time())}};
  const auto catalog =
      std::ranges::find(source.catalogs(), cluster_id, &backup::Catalog::cluster_id);
  description["backup_age_seconds"] = source.age_of(*catalog).age / 1s;
  const backup::RestoredAccess access = access_of(replay, *catalog, point);
  // Clients may have seen any revision of any cluster in the backup as a fencing token.
  NewCluster cluster = new_cluster;
  cluster.revision_gap += std::max(source.highest_revision(), revision) - revision;
  const Predecessor old{cluster_id, replay.meta().configuration};
  // The memory may not hold both the restored state and the backup's last one.
  Result<bool> drops = false;
  const auto approve = [&]() -> std::expected<void, Failure> {
    drops = backup::drops_access_control(access, source, cluster_id);
    if (accepts_open || !drops.value_or(true)) return {};
    return std::unexpected(backup::open_cluster_refusal(revision, drops));
  };
  const auto written = TRY(cluster.write(std::move(replay).take_store(), old, context, approve));
  description.update(written);
  print_new_cluster(description, context);
  warn_of_access(access, drops, context);
  return ExitCode::kOk;
}

struct BackupPruneVerb final : BackupReaderVerb {
  static constexpr VerbHelp kHelp{
      "backup prune", "delete what has expired, for an agent that may not delete",
      "anchorctl backup prune --from s3://bucket/anchor      needs no key"};
  VerbResult run(const Context& context) const override;
};

VerbResult BackupPruneVerb::run(const Context& context) const {
  const auto source = TRY(backup::Source::open(flags, context));
  std::uint64_t count = 0;
  std::string baseless;
  const auto counted = [&count] { return ++count > 0; };
  for (const backup::Catalog& catalog : source.catalogs()) {
    for (const std::string& missing : catalog.missing())
      print_warning(hex16(catalog.cluster_id.value()) + ": " + missing, context);
    if (catalog.expired_index > 0 && !catalog.has_base())
      baseless = hex16(catalog.cluster_id.value());
    for (const auto remove :
         {backup::remove_expired, backup::remove_old_claims, backup::remove_obsolete_uploads}) {
      if (const Result<void> done = remove(*source.archive()->store, catalog, counted); !done)
        return std::unexpected(backup::backup_failure(done.error()));
    }
  }
  if (context.options.format == OutputFormat::kJson) {
    print_json({{"deleted", count}}, context);
  } else {
    context.console.out << "deleted " << grouped(count) << " objects\n";
  }
  if (baseless.empty()) return ExitCode::kOk;
  return std::unexpected(
      Failure{ExitCode::kLocalFile,
              "the expired objects of cluster " + baseless +
                  " were not deleted, because the snapshot that replaces them is missing",
              "see 'A damaged backup' in docs/operate/backups.md"});
}

Failure retirement_failure(Failure failed) {
  // The server's message lists the targets.
  if (failed.server_code == "unknown_backup") failed.hint.clear();
  if (failed.server_code == "bad_parameter") failed.code = ExitCode::kUsage;
  if (failed.code == ExitCode::kUnknown)
    failed.hint = "'anchorctl cluster health' shows the backups; it is safe to repeat the command";
  return failed;
}

struct BackupRetireVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "backup retire", "make the cluster forget a backup, which ends its alert",
      "anchorctl backup retire                    if the cluster knows only one\n"
      "anchorctl backup retire s3://bucket/old    deletes nothing in the bucket"};
  void declare(Arguments& arguments) override {
    arguments.text("target", "TARGET", "the backup, as 'anchorctl cluster health' shows it",
                   target);
  }
  Result<void> check(const GlobalOptions& /*options*/) const override {
    if (target == "") return failure("the target is empty");
    return {};
  }
  VerbResult run(const Context& context) const override {
    Target path("/backup/report");
    if (target) path.add("target", *target);
    const auto retired = ask_json(
        context.client,
        {.method = io::HttpMethod::kDelete, .target = path.text(), .harmless_twice = true});
    if (!retired) return std::unexpected(retirement_failure(retired.error()));
    if (context.options.format == OutputFormat::kJson) {
      print_json(*retired, context);
    } else {
      context.console.out << "retired " << printable(text_in(*retired, "target")) << "\n";
    }
    print_note("if its agent still runs, its next report brings this backup back", context);
    return ExitCode::kOk;
  }

  std::optional<std::string> target;
};

}  // namespace

Verbs backup_verbs() {
  return make_verbs<BackupRunVerb, BackupListVerb, BackupVerifyVerb, BackupRestoreVerb,
                    BackupPruneVerb, BackupRetireVerb>();
}

}  // namespace anchor::cli
