#include <cstdlib>
#include <future>
#include <utility>

#include "cli/agent/agent.h"
#include "cli/agent/agent_metrics.h"
#include "cli/backup/backup_source.h"
#include "cli/backup/backup_verification.h"
#include "cli/backup/typed_time.h"
#include "cli/files/new_directory.h"
#include "cli/http/answer.h"
#include "cli/process/signal_queue.h"
#include "cli/snapshot/new_cluster.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "io/monitor/format.h"

namespace anchor::cli {
namespace {

constexpr const char* kBackupUrlHelp = "the backup: a directory, or s3://BUCKET/PREFIX";

class BackupRunVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"backup run", "store snapshots and the log of a cluster continuously",
            "anchorctl backup run --to /var/backups/anchor --key-file backup.key\n"
            "anchorctl backup run --to s3://bucket/anchor --keep 48h,14d\n"
            "anchorctl backup run --to 's3://bucket/anchor?endpoint=https://minio:9000'"};
  }
  void declare(Arguments& arguments) override {
    arguments.text("--to", "URL", kBackupUrlHelp, url_).required();
    arguments.text("--key-file", "FILE", "encrypt with this key; 'openssl rand -hex 32' makes one",
                   key_file_);
    arguments.parsed("--keep", "TIME,...",
                     "keep every revision of the first time, then one snapshot for each of so many "
                     "hours, days, weeks or years, such as 24h,7d,4w (default: all)",
                     backup::parse_retention, options_.retention);
    arguments.duration("--interval", "store new entries after this time (default 3s)",
                       {.least = 10ms, .most = 3600s}, options_.interval);
    arguments.duration("--snapshot-every",
                       "store a snapshot after this time, if the data has changed (default 6h)",
                       {.least = 100ms, .most = std::chrono::days(30)}, options_.snapshot_every);
    arguments.parsed("--metrics-listen", "HOST:PORT", "serve /metrics there, without credentials",
                     io::parse_written_address, metrics_);
  }
  ExitCode run(const Context& context) const override;

 private:
  std::string url_;
  std::optional<std::string> key_file_;
  backup::AgentOptions options_;
  std::optional<io::HostPort> metrics_;
};

ExitCode BackupRunVerb::run(const Context& context) const {
  constexpr Duration kLongestStop = 15s;
  const SignalQueue signals;
  auto archive = backup::open_archive(url_, key_file_, context.options.environment);
  if (!archive) return report(Failure{ExitCode::kUsage, archive.error().message}, context);
  backup::AgentState agent{context, options_, *std::move(archive)};
  const auto metrics = metrics_ ? backup::serve_metrics(*metrics_, agent.meters) : nullptr;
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

// The verbs that read a backup and ask no server.
class BackupReaderVerb : public Verb {
 public:
  void declare(Arguments& arguments) override {
    flags_.declare(arguments, "URL", kBackupUrlHelp).required();
  }
  bool asks_servers() const override { return false; }

 protected:
  std::expected<backup::Source, Failure> open(const Context& context) const {
    return backup::Source::open(flags_, context);
  }

 private:
  backup::SourceFlags flags_;
};

class BackupListVerb final : public BackupReaderVerb {
 public:
  VerbHelp help() const override {
    return {"backup list", "show the times and revisions that can be restored",
            "anchorctl backup list --from /var/backups/anchor      needs no key"};
  }
  ExitCode run(const Context& context) const override;
};

ExitCode BackupListVerb::run(const Context& context) const {
  auto source = open(context);
  if (!source) return report(source.error(), context);
  Json spans = Json::array();
  const auto number = [](std::string text) { return Cell{.text = std::move(text), .right = true}; };
  std::vector<std::vector<Cell>> rows{{{"CLUSTER"},
                                       {"FROM"},
                                       {"TO"},
                                       number("FIRST REVISION"),
                                       number("LAST REVISION"),
                                       number("SNAPSHOTS"),
                                       number("SIZE")}};
  for (const backup::Catalog& catalog : source->catalogs()) {
    const std::string id = hex16(catalog.cluster_id.value());
    for (const backup::Span& span : catalog.spans()) {
      const backup::SnapshotObject& first = span.snapshots.front();
      // Rounded up, so that the printed time can be restored.
      const std::string from = backup::local_time_text(first.time_ms + 999);
      const std::string to =
          backup::local_time_text(std::max(span.end.time_ms, first.time_ms + 999));
      spans.push_back({{"cluster_id", id},
                       {"from", from},
                       {"to", to},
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

class BackupVerifyVerb final : public BackupReaderVerb {
 public:
  VerbHelp help() const override {
    return {"backup verify", "replay a backup, and compare it with the cluster's own digests",
            "anchorctl backup verify --from /var/backups/anchor    exits 10 if it is damaged"};
  }
  ExitCode run(const Context& context) const override;
};

ExitCode BackupVerifyVerb::run(const Context& context) const {
  auto source = open(context);
  if (!source) return report(source.error(), context);
  Json clusters = Json::array();
  bool sound = true;
  bool damaged = false;
  for (backup::Catalog& catalog : source->catalogs()) {
    const Result<void> fits = catalog.check_key(*source->archive());
    const backup::Verification found =
        fits ? backup::verify(source->archive(), catalog)
             : backup::Verification{.problems = {fits.error().message}};
    damaged = damaged || (fits && !found.problems.empty());
    const std::string id = hex16(catalog.cluster_id.value());
    const std::uint64_t objects = catalog.snapshots.size() + catalog.segments.size();
    clusters.push_back({{"cluster_id", id},
                        {"objects", objects},
                        {"entries", found.entries},
                        {"digests", found.digests},
                        {"revision", found.revision},
                        {"compared_revision", found.compared_revision},
                        {"problems", found.problems}});
    sound = sound && found.problems.empty();
    if (context.options.format == OutputFormat::kJson) continue;
    for (const std::string& problem : found.problems)
      context.console.out << id << ": " << printable(problem) << "\n";
    if (!found.problems.empty()) continue;
    context.console.out << id << ": " << grouped(objects) << " objects are intact, and "
                        << grouped(found.entries) << " entries replay up to revision "
                        << found.revision << "; "
                        << (found.digests == 0
                                ? "there is no digest to compare with yet"
                                : grouped(found.digests) + " digests agree, the last at revision " +
                                      std::to_string(found.compared_revision))
                        << "\n";
  }
  if (context.options.format == OutputFormat::kJson)
    print_json({{"sound", sound}, {"clusters", clusters}}, context);
  if (sound) return ExitCode::kOk;
  if (!damaged)
    return report(Failure{ExitCode::kLocalFile, "a backup could not be checked with this key"},
                  context);
  return report(Failure{ExitCode::kLocalFile, "the backup has not passed",
                        "move damaged objects away and restart the agent, which then stores a new "
                        "snapshot if that is needed"},
                context);
}

class BackupRestoreVerb final : public BackupReaderVerb {
 public:
  VerbHelp help() const override {
    return {"backup restore", "write the data directory of a new cluster from a backup",
            "anchorctl backup restore --from /var/backups/anchor --dir data --id node1 "
            "--advertise db1:9001\n"
            "anchorctl backup restore --at 'yesterday 14:30' ...   the data at that local time"};
  }
  void declare(Arguments& arguments) override {
    BackupReaderVerb::declare(arguments);
    arguments.number("--revision", "restore this revision (default: the newest)", {.low = 1},
                     point_.revision);
    arguments
        .parsed(
            "--at", "TIME",
            "restore the data as it was at this time, such as '2026-03-01 14:30' or '10m ago'",
            [](const std::string& text) {
              return backup::parse_typed_time(text, backup::unix_now_ms());
            },
            point_.time_ms)
        .excludes("--revision");
    arguments
        .text("--dir", "DIR", "the new data directory; must be empty or absent", cluster_.directory)
        .required();
    cluster_.declare_member(arguments);
    cluster_.declare_revision_gap(arguments);
  }
  Result<void> check(const GlobalOptions&) const override { return cluster_.check(); }
  ExitCode run(const Context& context) const override;

 private:
  backup::Point point_;
  NewCluster cluster_;
};

ExitCode BackupRestoreVerb::run(const Context& context) const {
  if (const auto vacant = check_vacant(cluster_.directory); !vacant)
    return report(vacant.error(), context);
  const auto source = open(context);
  if (!source) return report(source.error(), context);
  auto replay = source->replay_to(point_);
  if (!replay) return report(replay.error(), context);
  const std::uint64_t revision = replay->store().revision().value();
  const raft::ClusterId cluster_id = replay->cluster_id();
  Json description{{"restored_cluster_id", hex16(cluster_id.value())},
                   {"restored_revision", revision},
                   {"restored_time", backup::interval_text(replay->time())}};
  const bool has_users = !replay->store().access().users().empty();
  // Clients may have seen any revision of any cluster in the backup as a fencing token.
  NewCluster cluster = cluster_;
  cluster.revision_gap += std::max(source->highest_revision(), revision) - revision;
  const auto written = cluster.write(std::move(*replay).take_store(), cluster_id);
  if (!written) return report(written.error(), context);
  description.update(*written);
  print_new_cluster(description, context);
  if (has_users) {
    print_warning(
        "tokens and passwords that were revoked after this revision are valid again, and "
        "newer ones are gone; check 'anchorctl user list', and the backup agent's token",
        context);
  }
  return ExitCode::kOk;
}

}  // namespace

Verbs backup_verbs() {
  return make_verbs<BackupRunVerb, BackupListVerb, BackupVerifyVerb, BackupRestoreVerb>();
}

}  // namespace anchor::cli
