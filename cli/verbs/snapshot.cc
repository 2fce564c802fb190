#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "cli/command/context.h"
#include "cli/command/output.h"
#include "cli/files/new_directory.h"
#include "cli/files/sink.h"
#include "cli/http/answer.h"
#include "cli/snapshot/backup_download.h"
#include "cli/snapshot/backup_file.h"
#include "cli/snapshot/new_cluster.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "core/raft/types/configuration.h"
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
  for (const kv::Setting& setting : kv::required_settings(settings))
    json[setting.name] = settings.*setting.value;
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
  // A file in etcd's format has no such checksum, and its values were compressed only while
  // loading.
  const bool is_of_etcd = snapshot.file.checksum == 0;
  Json json = summary_json(snapshot.file, store.revision(),
                           is_of_etcd ? store.digest_before_compression() : store.digest());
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

struct SaveVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "snapshot save", "save all data in a file, and verify it",
      "anchorctl snapshot save anchor.snap        prints revision, bytes and digest\n"
      "anchorctl snapshot save - | zstd > anchor.snap.zst\n"
      "anchorctl snapshot save backup-$(date +%F).snap --endpoints db2:8001"};
  void declare(Arguments& arguments) override {
    arguments
        .text("file", "FILE|-",
              "the file, which is replaced only if all data was saved. -: standard output", path)
        .required();
    stale.declare(arguments, "without a quorum, save data that may lack acknowledged writes");
  }
  Result<void> check(const GlobalOptions&) const override {
    return path.empty() ? failure("the name of the file is empty") : Result<void>();
  }
  VerbResult run(const Context& context) const override;

  std::string path;
  Allowance stale = Allowance::stale();
};

VerbResult SaveVerb::run(const Context& context) const {
  const bool to_output = is_standard_output(path);
  if (to_output && context.console.out_is_terminal)
    return std::unexpected(snapshot_on_terminal("name a file"));
  auto sink = TRY(Sink::open(path, to_output, context.console));
  const auto saved = TRY(download_backup(sink, stale, context));
  // If the snapshot goes to standard output, the summary goes to standard error.
  const Console& given = context.console;
  Console console{.in = given.in, .out = to_output ? given.error : given.out, .error = given.error};
  if (!to_output || !context.options.quiet)
    print_summary(saved, {context.options, console, context.client});
  return ExitCode::kOk;
}

struct InspectVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "snapshot inspect", "verify a snapshot file, and describe its content",
      "anchorctl snapshot inspect anchor.snap     needs no server; exits 10 if it is damaged\n"
      "anchorctl snapshot inspect anchor.snap.zst    reads gzip and zstd"};
  void declare(Arguments& arguments) override {
    arguments.text("file", "FILE|-", "the file; -: read it from standard input", path).required();
  }
  bool asks_servers() const override { return false; }
  VerbResult run(const Context& context) const override;

  std::string path;
};

VerbResult InspectVerb::run(const Context& context) const {
  const auto snapshot = TRY(load_snapshot(path, context));
  print_snapshot(snapshot, context);
  return ExitCode::kOk;
}

struct RestoreVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "snapshot restore", "write the data directory of a new cluster from a snapshot file",
      "anchorctl snapshot restore anchor.snap --dir data --id node1 --advertise db1:9001"};
  void declare(Arguments& arguments) override {
    arguments.text("file", "FILE|-", "the file; -: read it from standard input", path).required();
    arguments
        .text("--dir", "DIR", "the new data directory; must be empty or absent",
              new_cluster.directory)
        .required();
    new_cluster.declare_member(arguments);
    new_cluster.declare_revision_gap(arguments);
  }
  Result<void> check(const GlobalOptions&) const override { return new_cluster.check(); }
  bool asks_servers() const override { return false; }
  VerbResult run(const Context& context) const override {
    TRY(check_vacant(new_cluster.directory));
    auto snapshot = TRY(load_snapshot(path, context));
    const auto written = TRY(new_cluster.write(
        std::move(snapshot.store),
        Predecessor{snapshot.meta.cluster_id, snapshot.meta.configuration}, context));
    print_new_cluster(written, context);
    return ExitCode::kOk;
  }

  std::string path;
  NewCluster new_cluster;
};

}  // namespace

Verbs snapshot_verbs() {
  return make_verbs<SaveVerb, InspectVerb, RestoreVerb>();
}

}  // namespace anchor::cli
