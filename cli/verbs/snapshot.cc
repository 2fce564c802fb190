#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "cli/context.h"
#include "cli/data/backup_file.h"
#include "cli/data/new_cluster.h"
#include "cli/data/new_directory.h"
#include "cli/data/sink.h"
#include "cli/http/answer.h"
#include "cli/http/client.h"
#include "cli/output.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "core/raft/configuration.h"
#include "core/storage/snapshot_codec.h"

namespace anchor::cli {
namespace {

Json summary_json(const raft::SnapshotFile& file, kv::Revision revision, std::uint64_t digest) {
  return {{"index", file.position.index.value()},
          {"term", file.position.term.value()},
          {"revision", revision.value()},
          {"bytes", file.size_bytes},
          {"digest", hex16(digest)}};
}

Json members_json(const raft::Configuration& configuration) {
  Json members = Json::array();
  for (const raft::Member& member : configuration.members) {
    members.push_back({{"id", member.id.name()},
                       {"address", member.address},
                       {"http_address", member.http_address},
                       {"learner", configuration.is_learner(member.id)}});
  }
  return members;
}

Json settings_json(const kv::Settings& settings) {
  Json json;
  for (const kv::Setting& setting : kv::kSettings) json[setting.name] = settings.*setting.value;
  return json;
}

// Prints the summary of a saved snapshot. The JSON format equals the reply to POST /snapshot.
void print_summary(const storage::SnapshotSummary& summary, const Context& context) {
  Json json = summary_json(summary.file, summary.revision, summary.digest);
  if (context.options.format == OutputFormat::kJson) return print_json(json, context);
  json.erase("index");
  json.erase("term");
  print_fields(json, context);
}

// Prints a snapshot's contents without its keys. The JSON format has the summary's fields and more.
void print_snapshot(const storage::Snapshot& snapshot, const Context& context) {
  const kv::Store& store = snapshot.store;
  Json json = summary_json(snapshot.file, store.revision(), store.digest());
  json["cluster_id"] = hex16(snapshot.meta.cluster_id.value());
  json["compacted_revision"] = store.history().compacted().value();
  json["keys"] = store.tree().size();
  json["leases"] = store.leases().size();
  json["sessions"] = store.sessions().size();
  json["settings"] = settings_json(store.settings());
  json["members"] = members_json(*snapshot.meta.configuration);
  if (context.options.format == OutputFormat::kJson) return print_json(json, context);

  print_fields(json, context);
  context.console.out << "\n";
  std::vector<std::vector<Cell>> rows{{{"SETTING"}, {.text = "VALUE", .right = true}}};
  for (const auto& [name, value] : json["settings"].items()) {
    rows.push_back({{name}, {.text = value.dump(), .right = true}});
  }
  print_table(rows, context);
  context.console.out << "\n";
  rows = {{{"ID"}, {"ADDRESS"}, {"HTTP ADDRESS"}, {"ROLE"}}};
  for (const Json& member : json["members"]) {
    rows.push_back({{printable(text_in(member, "id"))},
                    {printable(text_in(member, "address"))},
                    {printable(text_in(member, "http_address"))},
                    {member["learner"].get<bool>() ? "Learner" : "Voter"}});
  }
  print_table(rows, context);
}

// Before a server sends a snapshot, it reads the whole snapshot.
constexpr Duration kLongestPreparation = std::chrono::minutes(10);

class SaveVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"snapshot save", "save all data of a server in a file, and verify it",
            "anchorctl snapshot save anchor.snap        prints revision, bytes and digest\n"
            "anchorctl snapshot save - | zstd > anchor.snap.zst\n"
            "anchorctl snapshot save backup-$(date +%F).snap --endpoints db2:10001"};
  }
  void declare(Arguments& arguments) override {
    arguments
        .text("file", "FILE|-",
              "the file, which is replaced only if all data was saved. -: standard output", path_)
        .required();
  }
  Result<void> check(const GlobalOptions&) const override {
    return path_.empty() ? failure("the name of the file is empty") : Result<void>();
  }
  ExitCode run(const Context& context) const override;

 private:
  std::expected<storage::SnapshotSummary, Failure> save_from(const std::string& endpoint,
                                                             Sink& sink,
                                                             const Context& context) const;

  std::string path_;
};

std::expected<storage::SnapshotSummary, Failure> SaveVerb::save_from(const std::string& endpoint,
                                                                     Sink& sink,
                                                                     const Context& context) const {
  const Duration timeout = context.options.timeout;
  // Check that the server responds, because the timeout for the snapshot itself is long.
  const auto alive = context.client.ask(endpoint, {.target = "/livez"}, {timeout, timeout});
  if (!alive)
    return std::unexpected(
        unreachable(endpoint + ": " + alive.error().cause, alive.error().tls_hint));
  ProgressBar bar(context);
  storage::SnapshotScan scan;
  std::optional<Failure> failed;
  std::uint64_t done_bytes = 0;
  std::uint64_t all_bytes = 0;
  const auto unsound = [&](const std::string& reason) {
    return Failure{ExitCode::kFailed,
                   endpoint + ": after " + grouped(done_bytes) + " bytes of a snapshot: " + reason,
                   "nothing was saved; try again, or ask another server"};
  };
  const HttpRequestOut request{.target = "/backup",
                               .headers = {"Accept: application/octet-stream, application/json"},
                               .take_body =
                                   [&](std::string_view bytes) {
                                     const auto sound = scan.take(as_bytes(bytes));
                                     const auto written = sink.append(bytes);
                                     if (!sound) failed = unsound(sound.error().message);
                                     if (!written) failed = unwritable(written.error());
                                     done_bytes += bytes.size();
                                     bar.draw_bytes("save", done_bytes, all_bytes);
                                     return !failed;
                                   },
                               .expect_bytes = [&](std::uint64_t bytes) { all_bytes = bytes; }};
  const auto reply = reply_or_failure(judge(
      endpoint, request, context.client.ask(endpoint, request, {timeout, kLongestPreparation})));
  if (failed) return std::unexpected(*failed);
  if (!reply) return std::unexpected(reply.error());
  const auto summary = scan.finish();
  if (!summary) return std::unexpected(unsound(summary.error().message));
  if (const auto finished = sink.finish(); !finished) {
    return std::unexpected(unwritable(finished.error()));
  }
  return *summary;
}

ExitCode SaveVerb::run(const Context& context) const {
  const bool to_output = is_standard_output(path_);
  if (to_output && context.console.out_is_terminal) {
    return report({ExitCode::kUsage, "a snapshot is binary data, and standard output is a terminal",
                   "redirect standard output, or name a file"},
                  context);
  }
  auto sink = Sink::open(path_, to_output, context.console);
  if (!sink) return report(sink.error(), context);
  std::optional<Failure> failure;
  for (const std::string& endpoint : context.options.endpoints) {
    const auto saved = save_from(endpoint, *sink, context);
    if (saved) {
      // If the snapshot goes to standard output, the summary goes to standard error.
      const Console& given = context.console;
      Console console{
          .in = given.in, .out = to_output ? given.error : given.out, .error = given.error};
      if (!to_output || !context.options.quiet) {
        print_summary(*saved, {context.options, console, context.client});
      }
      return ExitCode::kOk;
    }
    if (failure) print_note(failure->cause, context);
    failure = saved.error();
    // Another server would not help against a local error or a denial.
    if (failure->code == ExitCode::kLocalFile || failure->code == ExitCode::kDenied ||
        !sink->restart())
      break;
  }
  return report(*failure, context);
}

class InspectVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {
        "snapshot inspect", "verify a snapshot file, and describe its content",
        "anchorctl snapshot inspect anchor.snap     needs no server; exits 10 if it is damaged\n"
        "zstd -dc anchor.snap.zst | anchorctl snapshot inspect -"};
  }
  void declare(Arguments& arguments) override {
    arguments.text("file", "FILE|-", "the file; -: read it from standard input", path_).required();
  }
  bool asks_servers() const override { return false; }
  ExitCode run(const Context& context) const override;

 private:
  std::string path_;
};

ExitCode InspectVerb::run(const Context& context) const {
  const auto snapshot = load_snapshot(path_, context);
  if (!snapshot) return report(snapshot.error(), context);
  print_snapshot(*snapshot, context);
  return ExitCode::kOk;
}

class RestoreVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"snapshot restore", "write the data directory of a new cluster from a snapshot file",
            "anchorctl snapshot restore anchor.snap --dir data --id node1 --advertise db1:9001"};
  }
  void declare(Arguments& arguments) override {
    arguments.text("file", "FILE|-", "the file; -: read it from standard input", path_).required();
    arguments
        .text("--dir", "DIR", "the new data directory; must be empty or absent", cluster_.directory)
        .required();
    cluster_.declare_member(arguments);
    cluster_.declare_revision_gap(arguments);
  }
  Result<void> check(const GlobalOptions&) const override { return cluster_.check(); }
  bool asks_servers() const override { return false; }
  ExitCode run(const Context& context) const override {
    if (const auto vacant = check_vacant(cluster_.directory); !vacant)
      return report(vacant.error(), context);
    auto snapshot = load_snapshot(path_, context);
    if (!snapshot) return report(snapshot.error(), context);
    const auto written = cluster_.write(std::move(snapshot->store), snapshot->meta.cluster_id);
    if (!written) return report(written.error(), context);
    print_new_cluster(*written, context);
    return ExitCode::kOk;
  }

 private:
  std::string path_;
  NewCluster cluster_;
};

}  // namespace

Verbs snapshot_verbs() {
  return make_verbs<SaveVerb, InspectVerb, RestoreVerb>();
}

}  // namespace anchor::cli
