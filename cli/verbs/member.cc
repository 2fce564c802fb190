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
#include "io/monitor/answers.h"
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

ExitCode make_change(const Change& change, const Context& context) {
  const std::string body = change.body.dump(-1, ' ', false, Json::error_handler_t::replace);
  const auto reply = context.client.send({.method = io::HttpMethod::kPost,
                                          .target = change.target,
                                          .headers = {"Content-Type: application/json"},
                                          .body = as_bytes(body),
                                          .takes_many_syncs = true});
  if (!reply) return report(reply.error(), context);
  const auto answer = json_of(*reply);
  if (!answer) return report(answer.error(), context);
  if (context.options.format != OutputFormat::kTable) {
    print_json(*answer, context);
  } else if (!change.done.empty()) {
    context.console.out << change.done << "\n";
  } else {
    const auto leader = answer->find("leader");
    context.console.out << (leader == answer->end() ? "-" : text_cell(*leader, "id").text) << "\n";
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
    const auto address = io::parse_written_address(text);
    if (!address) return std::unexpected(address.error());
    target = io::to_text(*address);
    return {};
  });
}

class MemberListVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"member list", "show the members",
            "anchorctl member list                      also shows a change in progress"};
  }
  void declare(Arguments& arguments) override { stale_.declare(arguments, kOwnStateHelp); }
  ExitCode run(const Context& context) const override {
    if (const auto current = await_current_state(stale_, context); !current)
      return report(current.error(), context);
    const auto answer = ask_json(context.client, {.target = "/members"});
    if (!answer) return report(answer.error(), context);
    if (list_in(*answer, "members").empty()) {
      return report(foreign_reply("members"), context);
    }
    if (context.options.format == OutputFormat::kTable) {
      print_members(*answer, context);
    } else {
      print_json(*answer, context);
    }
    return ExitCode::kOk;
  }

 private:
  Allowance stale_ = Allowance::stale();
};

class AddVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"member add", "add a server to the members; then start it with --peers",
            "anchorctl member add node4 db4:9001\n"
            "anchorctl member add node4 db4:9001 --learner    gets all data, but never votes\n"
            "anchorctl member add node4 db5:9001 --move       node4 has a new address"};
  }
  void declare(Arguments& arguments) override {
    declare_id(arguments, id_);
    declare_address(arguments, "address", "the address for other servers", address_).required();
    declare_address(arguments, "--http-address", "the HTTP address for clients", http_address_);
    arguments.flag("--learner", "add a learner, which gets all data but does not vote", learner_);
    arguments.flag("--move", "give an existing member this new address", move_);
  }
  ExitCode run(const Context& context) const override;

 private:
  // Returns the message to print after success, or why the request should not be sent.
  std::expected<std::string, Failure> outcome(const Json& members) const;
  bool removed_server_runs(const Context& context) const;

  std::string id_;
  std::string address_;
  std::string http_address_;
  bool learner_ = false;
  bool move_ = false;
};

std::expected<std::string, Failure> AddVerb::outcome(const Json& members) const {
  for (const Json& other : members) {
    const std::string id = text_in(other, "id");
    if (id == id_ || !io::same_endpoint(text_in(other, "address"), address_)) continue;
    return std::unexpected(Failure{
        ExitCode::kFailed, address_ + " is the address of " + id,
        "each member needs its own address; if " + id + " is permanently lost, remove it first"});
  }
  const auto member =
      std::ranges::find_if(members, [&](const Json& other) { return text_in(other, "id") == id_; });
  if (member == members.end()) {
    if (!move_) return "added " + id_;
    return std::unexpected(Failure{ExitCode::kNotFound, "there is no member " + id_ + " to move",
                                   "'anchorctl member list' shows the members"});
  }
  const std::string before = text_in(*member, "address");
  // The request is repeated, perhaps because the server has not started yet.
  if (io::same_endpoint(before, address_)) return "added " + id_;
  if (move_) return "moved " + id_ + " from " + before + " to " + address_;
  return std::unexpected(
      Failure{ExitCode::kFailed, id_ + " is already a member, at " + before,
              "a new server needs its own id; --move gives this member the new address"});
}

// Returns whether a removed server with this ID still runs. It has the directory of the former
// member and cannot join with it.
bool AddVerb::removed_server_runs(const Context& context) const {
  constexpr Duration kLongestLook = 1s;
  std::vector<std::string> endpoints = context.options.endpoints;
  if (!http_address_.empty()) endpoints.push_back(http_address_);
  const HttpTimeouts timeouts{std::min(context.options.timeout, kLongestLook),
                              std::min(context.options.timeout, kLongestLook)};
  return std::ranges::any_of(endpoints, [&](const std::string& endpoint) {
    const auto status = context.client.ask(endpoint, {.target = "/status"}, timeouts);
    if (!status || text_in(json_of(*status).value_or(Json()), "node_id") != id_) return false;
    const auto ready = context.client.ask(endpoint, {.target = "/readyz"}, timeouts);
    return ready && released_text::says_removed(ready->body);
  });
}

ExitCode AddVerb::run(const Context& context) const {
  // An old list may lack a member with this id, which the request would then move.
  if (const auto current = await_current_state(context.client); !current)
    return report(current.error(), context);
  const auto answer = ask_json(context.client, {.target = "/members"});
  if (!answer) return report(answer.error(), context);
  const Json& members = list_in(*answer, "members");
  if (members.empty()) return report(foreign_reply("members"), context);
  const auto done = outcome(members);
  if (!done) return report(done.error(), context);
  Json body{{"id", id_}, {"address", address_}};
  if (!http_address_.empty()) body["http_address"] = http_address_;
  body["learner"] = learner_;
  const ExitCode code = make_change({"/join", std::move(body), printable(*done)}, context);
  if (code != ExitCode::kOk || context.options.quiet) return code;
  const bool was_member = std::ranges::any_of(
      members, [&](const Json& member) { return text_in(member, "id") == id_; });
  if (was_member && !move_) {
    print_note(id_ + " was already a member", context,
               "if it has lost its data directory, remove it first: 'anchorctl member remove " +
                   printable(id_) + "'");
  } else if (removed_server_runs(context)) {
    print_note(id_ + " still runs with its old data directory, and cannot join with it", context,
               "stop it, empty its directory, and start it with --peers");
  }
  return code;
}

class RemoveVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"member remove", "remove a member permanently",
            "anchorctl member remove node3              asks for confirmation at a terminal\n"
            "anchorctl member remove node3 --yes"};
  }
  void declare(Arguments& arguments) override {
    declare_id(arguments, id_);
    arguments.flag("--force", "remove it even if no majority of the remaining voters answers",
                   force_);
    arguments.flag("--yes", "do not ask for confirmation", yes_);
  }
  ExitCode run(const Context& context) const override {
    // A removed member cannot return by itself.
    const std::string question = "remove " + printable(id_) + " from the cluster permanently?";
    if (!yes_ && asks_first(context.console) && !confirmed(question, context.console)) {
      return report({ExitCode::kFailed, "nothing was removed", "use --yes to skip the question"},
                    context);
    }
    return make_change({"/remove", {{"id", id_}, {"force", force_}}, "removed " + id_}, context);
  }

 private:
  std::string id_;
  bool force_ = false;
  bool yes_ = false;
};

class PromoteVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"member promote", "make a learner a voter, once it has caught up",
            "anchorctl member promote node4"};
  }
  void declare(Arguments& arguments) override { declare_id(arguments, id_); }
  ExitCode run(const Context& context) const override {
    return make_change({"/promote", {{"id", id_}}, "promoted " + id_}, context);
  }

 private:
  std::string id_;
};

class TransferVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"cluster transfer", "transfer leadership, and print the new leader",
            "anchorctl cluster transfer                 to the best prepared voter\n"
            "anchorctl cluster transfer node2"};
  }
  void declare(Arguments& arguments) override {
    arguments.text("id", "ID", "the new leader (default: the best prepared voter)", id_);
  }
  Result<void> check(const GlobalOptions&) const override {
    if (id_ == "") return failure("the id is empty; without one, the best prepared voter leads");
    return {};
  }
  ExitCode run(const Context& context) const override {
    Json body = Json::object();
    if (id_) body["to"] = *id_;
    return make_change({"/transfer", std::move(body), ""}, context);
  }

 private:
  std::optional<std::string> id_;
};

}  // namespace

Verbs member_verbs() {
  return make_verbs<MemberListVerb, AddVerb, RemoveVerb, PromoteVerb, TransferVerb>();
}

}  // namespace anchor::cli
