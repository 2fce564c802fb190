#include <algorithm>
#include <filesystem>
#include <functional>
#include <set>
#include <tuple>

#include "cli/command/allowance.h"
#include "cli/command/input.h"
#include "cli/files/new_directory.h"
#include "cli/http/answer.h"
#include "cli/http/cluster_probe.h"
#include "cli/http/endpoint.h"
#include "cli/snapshot/new_cluster.h"
#include "cli/snapshot/partial_replay.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "core/raft/types/successor.h"
#include "io/storage/file.h"
#include "io/storage/offline_directory.h"

namespace anchor::cli {
namespace {

// The directory of a surviving server, or the reason why it cannot be read.
struct Survivor {
  std::string path;
  Result<ReplayedDirectory> data;

  // Orders logs as an election does. Data that is known to be wrong comes last.
  auto rank() const {
    const raft::LogPosition last = data ? data->log.last() : raft::LogPosition();
    return std::tuple(data.has_value(), data && !data->diverged, last.term, last.index,
                      data && data->damage.empty());
  }
};

// A cluster that is made from a directory without any entry would be empty.
Result<ReplayedDirectory> read_usable(const std::string& path, const storage::ReplayStop& stop) {
  Result<ReplayedDirectory> data = replay_directory(path, stop);
  if (!data || data->log.last().index > raft::Index()) return data;
  return failure("no entry can be recovered" +
                 (data->damage.empty() ? "" : ": " + data->damage.front()));
}

// Returns the last entry that both logs have. Entries before a base are committed, and so equal.
raft::Index last_common_entry(const raft::LogOutline& a, const raft::LogOutline& b) {
  raft::Index index = std::min(a.last().index, b.last().index);
  while (a.term_at(index) && b.term_at(index) && a.term_at(index) != b.term_at(index))
    index = index.previous();
  return index;
}

std::string kept_text(const ReplayedDirectory& data) {
  const raft::Index last = data.applied_index;
  std::string text = "all entries up to " + std::to_string(last.value());
  if (last <= data.commit_index) return text;
  return text + ". Not known to be committed: " + entries_text(data.commit_index, last) +
         ", which may hold acknowledged writes, and writes that were answered \"not applied\"";
}

std::string lost_text(const ReplayedDirectory& data, const std::vector<Survivor>& survivors) {
  std::string text = data.stopped_early() ? dropped_text(data) + "; " : "";
  for (const Survivor& other : survivors) {
    if (!other.data) {
      text += "any writes that only " + other.path + " holds; ";
      continue;
    }
    const raft::Index common = last_common_entry(data.log, other.data->log);
    const raft::Index last =
        std::max({other.data->log.last().index, other.data->commit_index, other.data->last_record});
    if (common == last) continue;
    text += entries_text(common, last) + " of " + other.path;
    if (other.data->commit_index > common)
      text += " (committed up to " + std::to_string(other.data->commit_index.value()) + ")";
    text += "; ";
  }
  return text + "any writes that only the lost servers held";
}

// Describes what a cluster from this directory would lack, besides the writes of the lost servers
// and those that --before drops. Empty if nothing is known. Requires: the directory is usable.
std::string known_loss(const Survivor& kept, const std::vector<Survivor>& survivors) {
  const ReplayedDirectory& data = *kept.data;
  if (data.diverged) return kept.path + ": " + data.damage.front();
  if (data.stopped_early()) return {};
  if (!data.gap.empty()) return kept.path + " lacks writes: " + data.gap;
  for (const Survivor& other : survivors) {
    if (!other.data) continue;
    const raft::Index common = last_common_entry(data.log, other.data->log);
    const raft::Index last =
        std::max(other.data->commit_index,
                 other.rank() > kept.rank() ? other.data->log.last().index : raft::Index());
    if (last > common)
      return kept.path + " lacks " + entries_text(common, last) + " of " + other.path;
  }
  return {};
}

Json survivor_json(const Survivor& survivor, const std::vector<Survivor>& survivors) {
  if (!survivor.data)
    return {{"directory", survivor.path},
            {"usable", false},
            {"damage", {survivor.data.error().message}}};
  const ReplayedDirectory& data = *survivor.data;
  Json members = Json::array();
  for (const raft::Member& member : data.log.configuration()->members)
    members.push_back(member.id.name());
  Json json{{"directory", survivor.path},
            {"usable", true},
            {"id", data.id.name()},
            {"cluster_id", hex16(data.cluster_id.value())},
            {"last_term", data.log.last().term.value()},
            {"last_index", data.log.last().index.value()},
            {"commit_index", data.commit_index.value()},
            {"snapshot_index", data.snapshot_index.value()},
            {"members", members},
            {"damage", data.damage},
            {"keeps", kept_text(data)},
            {"loses", lost_text(data, survivors)}};
  if (data.stopped_early()) json["dropped"] = dropped_json(data);
  return json;
}

void print_survivor(Json fields, const Context& context) {
  for (Json& value : fields) {
    if (!value.is_array()) continue;
    std::string text;
    for (const Json& element : value)
      text += (text.empty() ? "" : ", ") + element.get<std::string>();
    value = text.empty() ? "none" : text;
  }
  print_fields(fields, context);
  context.console.out << "\n";
}

// Returns a failure if a server runs at the endpoint, but needs other credentials or TLS options.
std::optional<Failure> unchecked_server(const std::string& endpoint,
                                        const HttpExchanges::Answer& answer) {
  auto found = answer ? denial_in(endpoint, *answer) : std::nullopt;
  if (!answer && !answer.error().tls_hint.empty()) {
    found = Failure{ExitCode::kFailed, endpoint + ": " + answer.error().cause};
  }
  if (!found) return std::nullopt;
  return Failure{found->code, "cannot check whether the old cluster still works: " + found->cause,
                 "nothing was written; stop that server, or give its --tls-ca and credentials with "
                 "the 'monitor' permission"};
}

// Returns a failure unless the answer to GET /status shows that the server knows no leader of the
// old cluster.
std::optional<Failure> working_member(const std::string& endpoint,
                                      const HttpExchanges::Answer& answer,
                                      raft::ClusterId cluster_id, const Context& context) {
  if (auto unchecked = unchecked_server(endpoint, answer)) return unchecked;
  const Json status = answer ? json_of(*answer).value_or(Json::object()) : Json::object();
  if (parse_cluster_id(text_in(status, "cluster_id")) != cluster_id) return std::nullopt;
  const std::string who = text_in(status, "node_id") + " at " + endpoint;
  const std::string leader = text_in(status, "leader_id");
  if (leader.empty()) {
    print_note(who + " still runs, without a leader", context,
               "stop it; its directory may have newer writes");
    return std::nullopt;
  }
  return Failure{ExitCode::kFailed,
                 "the old cluster still works: " + who + " knows the leader " + leader,
                 "nothing was written; see 'Replacing a server' in docs/operate/operating.md, or "
                 "stop all old servers"};
}

// Returns a failure if a member of the old cluster knows a leader, or if a successor runs.
std::expected<void, Failure> check_no_leader(const std::vector<Survivor>& survivors,
                                             raft::ClusterId cluster_id, const Context& context) {
  std::set<std::string> given;
  if (!context.options.default_endpoints)
    given.insert(context.options.endpoints.begin(), context.options.endpoints.end());
  std::set<std::string> endpoints = given;
  for (const Survivor& survivor : survivors) {
    if (!survivor.data) continue;
    for (const raft::Member& member : survivor.data->log.configuration()->members) {
      if (parse_endpoints(member.http_address)) endpoints.insert(member.http_address);
    }
  }
  std::optional<Failure> alive;
  const HttpTimeouts timeouts{context.options.timeout, context.options.timeout};
  HttpExchanges exchanges(context.options.security);
  const auto take = [&](std::optional<Failure> found) {
    if (found) alive = std::move(found);
  };
  const auto ask_status = [&](const std::string& endpoint, const ShownCluster& shown) {
    if (!shown) return take(unchecked_server(endpoint, std::unexpected(shown.error())));
    if (is_successor(*shown, cluster_id)) {
      return take(Failure{
          ExitCode::kFailed,
          "the server at " + endpoint +
              " already runs a cluster that was recovered or restored from this one",
          "nothing was written; let this server join it with an empty directory and --peers"});
    }
    const Addressee server{
        .own = cluster_id, .shown = *shown, .is_given = given.contains(endpoint)};
    auto request = server.address({.target = "/status"});
    if (!request) return;
    exchanges.start(endpoint, *std::move(request), timeouts,
                    [&, endpoint](const HttpExchanges::Answer& answer) {
                      take(working_member(endpoint, answer, cluster_id, context));
                    });
  };
  for (const std::string& endpoint : endpoints)
    probe_cluster(exchanges, endpoint, timeouts, std::bind_front(ask_status, endpoint));
  while (exchanges.count() > 0) exchanges.wait({}, 1s);
  if (alive) return std::unexpected(*alive);
  return {};
}

bool same_directory(const std::string& a, const std::string& b) {
  std::error_code missing;
  return a == b || std::filesystem::equivalent(a, b, missing);
}

// Returns "DIR.recovered", which is beside DIR also for "DIR/" and ".".
std::string recovered_path(const std::string& directory) {
  std::filesystem::path path = directory;
  if (!path.has_filename()) path = path.parent_path();
  std::error_code missing;
  if (path.filename() == "." || path.filename() == "..") path = canonical(path, missing);
  return path.string() + ".recovered";
}

struct RecoverVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "recover", "after the loss of a quorum, make a new cluster from a stopped server",
      "anchorctl recover node1 node2                     compares data directories\n"
      "anchorctl recover node1 node2 --keep node2 --yes  writes node2.recovered\n"
      "anchorctl recover node1 node2 --before 812        drops entries from 812 on"};
  void declare(Arguments& arguments) override {
    arguments.words("directories", "DIR",
                    "the data directories of the surviving servers; they are only read",
                    directories);
    arguments.text("--keep", "DIR", "write DIR.recovered, a new cluster with the data of DIR",
                   kept_path);
    arguments.text("--into", "DIR", "write this directory instead of DIR.recovered",
                   new_cluster.directory);
    declare_stop_before(arguments, stop.before);
    arguments.flag("--rehearsal",
                   "with --keep: write an unrelated cluster, which neither replaces the old one "
                   "nor needs it to be stopped",
                   is_rehearsal);
    partial.declare(arguments, "with --keep: accept a directory that is known to lack writes");
    arguments.flag("-y,--yes", "do not ask for confirmation", yes);
    new_cluster.declare_revision_gap(arguments);
  }
  Result<void> check(const GlobalOptions&) const override {
    if (directories.empty() && !kept_path)
      return failure("name the data directories of the surviving servers");
    if (!kept_path && (yes || is_rehearsal || !new_cluster.directory.empty()))
      return failure("--yes, --rehearsal and --into require --keep DIR");
    if (kept_path == "" || std::ranges::count(directories, "") > 0)
      return failure("the name of a directory is empty");
    return io::check_no_tilde(new_cluster.directory);
  }
  bool asks_servers() const override { return false; }
  bool needs_credentials() const override { return kept_path && !is_rehearsal; }
  VerbResult run(const Context& context) const override;

  std::expected<std::vector<Survivor>, Failure> read_survivors() const;
  std::expected<Json, Failure> keep(const std::vector<Survivor>& survivors,
                                    const Context& context) const;

  std::vector<std::string> directories;
  std::optional<std::string> kept_path;
  storage::ReplayStop stop;
  Allowance partial = Allowance::partial();
  bool yes = false;
  bool is_rehearsal = false;
  NewCluster new_cluster;
};

std::expected<std::vector<Survivor>, Failure> RecoverVerb::read_survivors() const {
  std::vector<std::string> paths = directories;
  if (kept_path) paths.push_back(*kept_path);
  std::vector<Survivor> survivors;
  for (const std::string& path : paths) {
    if (std::ranges::any_of(
            survivors, [&](const Survivor& known) { return same_directory(known.path, path); }))
      continue;
    // A mistyped, protected or busy directory may be the best one, so it is not skipped as damaged.
    if (const auto readable = io::check_accessible(path); !readable)
      return std::unexpected(Failure{ExitCode::kLocalFile, path + ": " + readable.error().message});
    Survivor next{path, read_usable(path, stop)};
    for (const Survivor& known : survivors) {
      if (!next.data || !known.data || next.data->cluster_id == known.data->cluster_id) continue;
      return std::unexpected(Failure{ExitCode::kUsage,
                                     known.path + " and " + path + " belong to different clusters",
                                     "name only directories of one cluster"});
    }
    survivors.push_back(std::move(next));
  }
  return survivors;
}

std::expected<Json, Failure> RecoverVerb::keep(const std::vector<Survivor>& survivors,
                                               const Context& context) const {
  const Survivor& kept = *std::ranges::find_if(
      survivors, [&](const Survivor& each) { return same_directory(each.path, *kept_path); });
  if (!kept.data)
    return std::unexpected(Failure{ExitCode::kLocalFile,
                                   kept.path + ": " + kept.data.error().message,
                                   "keep another directory"});
  NewCluster cluster = new_cluster;
  if (cluster.directory.empty()) cluster.directory = recovered_path(kept.path);
  // A server that its own log does not list gets the default address, and registers its real one.
  cluster.member = {
      .id = kept.data->id, .incarnation = {}, .address = "127.0.0.1:9001", .http_address = ""};
  if (const raft::Member* self = kept.data->log.configuration()->find(kept.data->id)) {
    cluster.member.address = self->address;
    cluster.member.http_address = self->http_address;
  }
  auto allowed = check_vacant(cluster.directory);
  if (allowed && !is_rehearsal)
    allowed = check_no_leader(survivors, kept.data->cluster_id, context);
  if (!allowed) return std::unexpected(allowed.error());
  if (!context.console.out.flush()) return std::unexpected(output_failed());
  if (const std::string loss = known_loss(kept, survivors); !loss.empty()) {
    allowed = partial.accept({ExitCode::kFailed, loss,
                              "nothing was written; another directory or a backup may have more"},
                             context);
    if (!allowed) return std::unexpected(allowed.error());
  }
  if (kept.data->stopped_early()) warn_of_dropped(*kept.data, kept.path, context);
  if (!yes && !(asks_first(context.console) &&
                confirmed("Write a new cluster to " + cluster.directory + "?", context.console))) {
    return std::unexpected(
        Failure{ExitCode::kUsage, "not confirmed; nothing was written", "add --yes"});
  }
  const Predecessor old{kept.data->cluster_id, kept.data->log.configuration(), true};
  auto written =
      cluster.write(kept.data->state, is_rehearsal ? std::nullopt : std::optional(old), context);
  if (!written && written.error().code == ExitCode::kLocalFile)
    written.error().hint += " --into DIR writes elsewhere";
  return written;
}

VerbResult RecoverVerb::run(const Context& context) const {
  const auto survivors = TRY(read_survivors());
  const bool json = context.options.format == OutputFormat::kJson;
  Json result;
  for (const Survivor& survivor : survivors) {
    const Json& described = result["directories"].emplace_back(survivor_json(survivor, survivors));
    if (!json) print_survivor(described, context);
  }
  const Survivor& best = *std::ranges::max_element(survivors, {}, &Survivor::rank);
  if (!best.data) {
    return std::unexpected(
        Failure{ExitCode::kLocalFile,
                "no directory is usable: " + best.path + ": " + best.data.error().message,
                "'anchorctl snapshot restore' accepts a backup, or a file from a directory's "
                "folder snapshots"});
  }
  if (stop.before && !best.data->stopped_early())
    return std::unexpected(beyond_log(*stop.before, best.data->applied_index));
  if (stop.before && !kept_path) warn_of_dropped(*best.data, best.path, context);
  const std::string warning =
      is_rehearsal
          ? "This is a rehearsal: the old cluster never yields to the new one, so keep clients "
            "away from the new one."
          : "The old cluster's servers must stay off until their directories are moved aside: if a "
            "majority of them returns and "
            "cannot reach the new cluster, it serves as the old one.";
  result["recommended"] = best.path;
  result["warning"] = warning;
  if (!json) {
    const std::string path = printable(best.path);
    context.console.out << "Recommendation: keep " << path << ", which has the newest usable log.\n"
                        << warning << "\n"
                        << (kept_path
                                ? ""
                                : "Nothing was changed. To continue, add: --keep " +
                                      printable(shell_word(best.path)) + " --yes" +
                                      (known_loss(best, survivors).empty() ? ""
                                                                           : " --allow-partial"))
                        << "\n";
  }
  if (kept_path) {
    const auto written = TRY(keep(survivors, context));
    result["recovered"] = written;
    if (!json) print_new_cluster(written, context);
  }
  if (json) print_json(result, context);
  return ExitCode::kOk;
}

}  // namespace

Verbs recover_verbs() {
  return make_verbs<RecoverVerb>();
}

}  // namespace anchor::cli
