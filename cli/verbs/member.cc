#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "cli/command/input.h"
#include "cli/http/answer.h"
#include "cli/http/client.h"
#include "cli/http/endpoint.h"
#include "cli/verbs/cluster_view.h"
#include "cli/verbs/incomplete_results.h"
#include "cli/verbs/verbs.h"
#include "core/base/released_texts.h"
#include "io/diagnosis/health/status.h"
#include "io/net/host_port.h"

namespace anchor::cli {
namespace {

Cell text_cell(const Json& member, const char* name) {
  const std::string text = text_in(member, name);
  return {text.empty() ? "-" : printable(text)};
}

Cell role_cell(const Json& member) {
  if (member.value("leader", false)) return {"Leader", Color::kGreen};
  if (member.value("learner", false)) return {"Learner", Color::kYellow};
  return {"Voter"};
}

// Returns "promote n4, catching_up, 61%".
std::string change_text(const Json& change) {
  std::string text = text_cell(change, "kind").text;
  if (const Cell id = text_cell(change, "id"); id.text != "-") text += " " + id.text;
  text += ", " + text_cell(change, "phase").text;
  const auto progress = change.find("progress");
  if (progress != change.end() && progress->is_number()) {
    text += ", " + std::to_string(static_cast<int>(100 * progress->get<double>())) + "%";
  }
  return text;
}

void print_members(const Json& answer, const Context& context) {
  std::vector<std::vector<Cell>> rows;
  rows.push_back({{"ID"}, {"ADDRESS"}, {"HTTP ADDRESS"}, {"ROLE"}});
  for (const Json& member : answer["members"]) {
    rows.push_back({text_cell(member, "id"), text_cell(member, "address"),
                    text_cell(member, "http_address"), role_cell(member)});
  }
  print_table(rows, context);
  const auto change = answer.find("change");
  if (change != answer.end() && change->is_object()) {
    print_note("change in progress: " + change_text(*change), context);
  }
}

// A request to change the members or the leader.
struct Change {
  std::string target{};
  Json body{};
  std::string done{};  // the message after success; if empty, the leader's ID is printed
};

VerbResult make_change(const Change& change, const Context& context) {
  const std::string body = change.body.dump(-1, ' ', false, Json::error_handler_t::replace);
  const auto reply = TRY(context.client.send({.method = io::HttpMethod::kPost,
                                              .target = change.target,
                                              .headers = {"Content-Type: application/json"},
                                              .body = as_bytes(body),
                                              .takes_many_syncs = true}));
  const auto answer = TRY(json_of(reply));
  if (context.options.format != OutputFormat::kTable) {
    print_json(answer, context);
  } else if (!change.done.empty()) {
    context.console.out << change.done << "\n";
  } else {
    const auto leader = answer.find("leader");
    context.console.out << (leader == answer.end() ? "-" : text_cell(*leader, "id").text) << "\n";
  }
  return ExitCode::kOk;
}

void declare_id(Arguments& arguments, std::string& id) {
  arguments.text("id", "ID", "the id of the server", id).required();
}

// Accepts an address as users type it, and stores it in the servers' format.
Argument declare_address(Arguments& arguments, const char* name, const char* help,
                         std::string& target) {
  return arguments.add(name, "HOST:PORT", help, [&target](const std::string& text) -> Result<void> {
    const auto address = TRY(io::parse_written_address(text));
    target = io::to_text(address);
    return {};
  });
}

struct MemberListVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "member list", "show the members",
      "anchorctl member list                      also shows a change in progress"};
  void declare(Arguments& arguments) override { stale.declare(arguments, kOwnStateHelp); }
  VerbResult run(const Context& context) const override {
    TRY(await_current_state(stale, context));
    const auto answer = TRY(ask_json(context.client, {.target = "/members"}));
    if (list_in(answer, "members").empty()) {
      return std::unexpected(foreign_reply("members"));
    }
    if (context.options.format == OutputFormat::kTable) {
      print_members(answer, context);
    } else {
      print_json(answer, context);
    }
    return ExitCode::kOk;
  }

  Allowance stale = Allowance::stale();
};

struct AddVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "member add", "add a server to the members; then start it with --peers",
      "anchorctl member add node4 db4:9001\n"
      "anchorctl member add node4 db4:9001 --learner    gets all data, but never votes\n"
      "anchorctl member add node4 db5:9001 --move       node4 has a new address"};
  void declare(Arguments& arguments) override {
    declare_id(arguments, server_id);
    declare_address(arguments, "address", "the address for other servers", address).required();
    declare_address(arguments, "--http-address", "the HTTP address for clients", http_address);
    arguments.flag("--learner", "add a learner, which gets all data but does not vote", learner);
    arguments.flag("--move", "give an existing member this new address", move);
  }
  VerbResult run(const Context& context) const override;

  // Returns the message to print after success, or why the request should not be sent.
  std::expected<std::string, Failure> outcome(const Json& members) const;
  bool removed_server_runs(const Context& context) const;

  std::string server_id;
  std::string address;
  std::string http_address;
  bool learner = false;
  bool move = false;
};

std::expected<std::string, Failure> AddVerb::outcome(const Json& members) const {
  for (const Json& other : members) {
    const std::string id = text_in(other, "id");
    if (id == server_id || !io::same_endpoint(text_in(other, "address"), address)) continue;
    return std::unexpected(Failure{
        ExitCode::kFailed, address + " is the address of " + id,
        "each member needs its own address; if " + id + " is permanently lost, remove it first"});
  }
  const auto member = std::ranges::find_if(
      members, [&](const Json& other) { return text_in(other, "id") == server_id; });
  if (member == members.end()) {
    if (!move) return "added " + server_id;
    return std::unexpected(Failure{ExitCode::kNotFound,
                                   "there is no member " + server_id + " to move",
                                   "'anchorctl member list' shows the members"});
  }
  const std::string before = text_in(*member, "address");
  // The request is repeated, perhaps because the server has not started yet.
  if (io::same_endpoint(before, address)) return "added " + server_id;
  if (move) return "moved " + server_id + " from " + before + " to " + address;
  return std::unexpected(
      Failure{ExitCode::kFailed, server_id + " is already a member, at " + before,
              "a new server needs its own id; --move gives this member the new address"});
}

// Returns whether a removed server with this ID still runs. It has the directory of the former
// member and cannot join with it.
bool AddVerb::removed_server_runs(const Context& context) const {
  constexpr Duration kLongestLook = 1s;
  std::vector<std::string> endpoints = context.options.endpoints;
  if (!http_address.empty()) endpoints.push_back(http_address);
  const HttpTimeouts timeouts{std::min(context.options.timeout, kLongestLook),
                              std::min(context.options.timeout, kLongestLook)};
  return std::ranges::any_of(endpoints, [&](const std::string& endpoint) {
    const auto status = context.client.ask(endpoint, {.target = "/status"}, timeouts);
    if (!status || text_in(json_of(*status).value_or(Json()), "node_id") != server_id) return false;
    const auto ready = context.client.ask(endpoint, {.target = "/readyz"}, timeouts);
    return ready && released_text::says_removed(ready->body);
  });
}

VerbResult AddVerb::run(const Context& context) const {
  // An old list may lack a member with this id, which the request would then move.
  TRY(await_current_state(context.client));
  const auto answer = TRY(ask_json(context.client, {.target = "/members"}));
  const Json& members = list_in(answer, "members");
  if (members.empty()) return std::unexpected(foreign_reply("members"));
  const auto done = TRY(outcome(members));
  Json body{{"id", server_id}, {"address", address}};
  if (!http_address.empty()) body["http_address"] = http_address;
  body["learner"] = learner;
  const ExitCode code = TRY(make_change({"/join", std::move(body), printable(done)}, context));
  if (code != ExitCode::kOk || context.options.quiet) return code;
  const bool was_member = std::ranges::any_of(
      members, [&](const Json& member) { return text_in(member, "id") == server_id; });
  if (was_member && !move) {
    print_note(server_id + " was already a member", context,
               "if it has lost its data directory, remove it first: 'anchorctl member remove " +
                   printable(server_id) + "'");
  } else if (removed_server_runs(context)) {
    print_note(server_id + " still runs with its old data directory, and cannot join with it",
               context, "stop it, empty its directory, and start it with --peers");
  }
  return code;
}

struct RemoveVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "member remove", "remove a member permanently",
      "anchorctl member remove node3              asks for confirmation at a terminal\n"
      "anchorctl member remove node3 --yes"};
  void declare(Arguments& arguments) override {
    declare_id(arguments, server_id);
    arguments.flag("--force", "remove it even if no majority of the remaining voters answers",
                   force);
    arguments.flag("--yes", "do not ask for confirmation", yes);
  }
  VerbResult run(const Context& context) const override {
    // A removed member cannot return by itself.
    const std::string question =
        "remove " + printable(server_id) + " from the cluster permanently?";
    if (!yes && asks_first(context.console) && !confirmed(question, context.console)) {
      return std::unexpected(
          Failure{ExitCode::kFailed, "nothing was removed", "use --yes to skip the question"});
    }
    return make_change({"/remove", {{"id", server_id}, {"force", force}}, "removed " + server_id},
                       context);
  }

  std::string server_id;
  bool force = false;
  bool yes = false;
};

struct PromoteVerb final : Verb {
  static constexpr VerbHelp kHelp{"member promote", "make a learner a voter, once it has caught up",
                                  "anchorctl member promote node4"};
  void declare(Arguments& arguments) override { declare_id(arguments, server_id); }
  VerbResult run(const Context& context) const override {
    return make_change({"/promote", {{"id", server_id}}, "promoted " + server_id}, context);
  }

  std::string server_id;
};

struct TransferVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "cluster transfer", "transfer leadership, and print the new leader",
      "anchorctl cluster transfer                 to the best prepared voter\n"
      "anchorctl cluster transfer node2"};
  void declare(Arguments& arguments) override {
    arguments.text("id", "ID", "the new leader (default: the best prepared voter)", server_id);
  }
  Result<void> check(const GlobalOptions&) const override {
    if (server_id == "")
      return failure("the id is empty; without one, the best prepared voter leads");
    return {};
  }
  VerbResult run(const Context& context) const override {
    Json body = Json::object();
    if (server_id) body["to"] = *server_id;
    return make_change({"/transfer", std::move(body), ""}, context);
  }

  std::optional<std::string> server_id;
};

}  // namespace

Verbs member_verbs() {
  return make_verbs<MemberListVerb, AddVerb, RemoveVerb, PromoteVerb, TransferVerb>();
}

}  // namespace anchor::cli
