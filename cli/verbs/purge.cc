// The verb purge (docs/operate/purging.md).

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <expected>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "cli/http/answer.h"
#include "cli/http/reply_verdict.h"
#include "cli/verbs/access_calls.h"
#include "cli/verbs/cluster_view.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "io/etcd/etcd_rights.h"

namespace anchor::cli {
namespace {

// --- The members' files -------------------------------------------------------------------------

std::expected<Json, Failure> compact_all(const Context& context) {
  auto state = ask_json(context.client, {.target = "/compression"});
  if (!state) return state;
  const auto done =
      ask_json(context.client,
               {.method = io::HttpMethod::kPost,
                .target = Target("/compact").add("revision", number_in(*state, "revision")).text(),
                .harmless_twice = true});
  return !done && done.error().server_code == "compacted" ? state : done;
}

// Returns the server's answer, or an object with "error".
Json purge_at(const std::string& endpoint, const Context& context) {
  const HttpRequestOut request{
      .method = io::HttpMethod::kPost, .target = "/purge", .harmless_twice = true};
  // The server saves all of its data first.
  auto sent = context.client.ask(endpoint, request, context.client.for_long_work(endpoint));
  const auto reply = reply_or_failure(judge(endpoint, request, std::move(sent)));
  const auto answer = reply ? json_of(*reply) : std::unexpected(reply.error());
  return answer ? *answer : Json{{"error", answer.error().cause}};
}

bool leads(const NodeView& view) {
  return view.status && !view.foreign && text_in(*view.status, "leader_id") == view.id;
}

// Returns null if no endpoint names the member.
const NodeView* view_of_member(const Json& member, const std::vector<NodeView>& views) {
  const auto found = std::ranges::find_if(views, [&](const NodeView& each) {
    return each.id == text_in(member, "id") && !each.foreign;
  });
  return found == views.end() ? nullptr : &*found;
}

Json purge_member(const Json& member, const NodeView* view, const Context& context) {
  if (view == nullptr || !view->status)
    return {{"error", view == nullptr ? "its address is unknown" : view->problem}};
  print_note("purging " + printable(view->id), context);
  // The first may be a load balancer.
  for (const std::string& endpoint : {view->endpoint, text_in(member, "http_address")}) {
    Json answer = purge_at(endpoint, context);
    if (answer.contains("error") || text_in(answer, "node_id") == view->id) return answer;
  }
  return {{"error", "another server answers at its address"}};
}

// One at a time, so that a quorum works at full speed. The leader is first, since it drops what the
// last compaction has left in the history of all.
Json purge_members(const Json& list, const std::vector<NodeView>& views, const Context& context) {
  const auto& listed = list_in(list, "members");
  std::vector<Json> members(listed.begin(), listed.end());
  std::ranges::stable_partition(members, [&](const Json& member) {
    const NodeView* view = view_of_member(member, views);
    return view != nullptr && leads(*view);
  });
  std::optional<std::uint64_t> compacted;
  const auto keeps_compacted = [&](const Json& result) {
    if (result.contains("error")) return false;
    if (!compacted) compacted = number_in(result, "compacted_revision");
    return number_in(result, "history_from") <= *compacted;
  };
  Json results = Json::array();
  for (const Json& member : members)
    results.push_back(purge_member(member, view_of_member(member, views), context));
  for (std::size_t i = 0; i < members.size(); ++i) {
    Json& result = results[i];
    // If the leader has failed, its successor may have had its turn after this member.
    if (keeps_compacted(result))
      result = purge_member(members[i], view_of_member(members[i], views), context);
    if (keeps_compacted(result))
      result = {{"error", "it keeps the last compacted revision until the leader is purged"}};
    result["node_id"] = text_in(members[i], "id");
  }
  return results;
}

// --- Dictionaries -------------------------------------------------------------------------------

using Done = std::expected<void, Failure>;

std::unexpected<Failure> history_needs_dictionary() {
  return std::unexpected(
      Failure{ExitCode::kFailed,
              "the history needs an old dictionary, which may have parts of deleted values",
              "'anchorctl purge --compact' drops both; earlier revisions can then no longer be "
              "read or watched"});
}

bool is_needed_by_history(const Json& dictionary) {
  return number_in(dictionary, "compact_revision") > 0;
}

bool is_retired(const Json& dictionary) {
  return text_in(dictionary, "state") == "retired";
}

bool is_kept_only_by_history(const Json& dictionary) {
  return is_retired(dictionary) && is_needed_by_history(dictionary) &&
         number_in(dictionary, "values") == 0;
}

// Returns whether any dictionary of the cluster meets the condition.
std::expected<bool, Failure> any_dictionary(bool (*condition)(const Json&),
                                            const Context& context) {
  const auto state = TRY(ask_json(context.client, {.target = "/compression"}));
  return std::ranges::any_of(list_in(state, "dictionaries"), condition);
}

// A compaction keeps the changes of its own revision, and only a purge of the leader drops them.
Done drop_compacted_revision(const Context& context) {
  const auto list = TRY(ask_json(context.client, {.target = "/members"}));
  const std::vector<NodeView> views = view_cluster(context);
  std::string error = "no leader answers";
  for (const Json& member : list_in(list, "members")) {
    const NodeView* view = view_of_member(member, views);
    if (view == nullptr || !leads(*view)) continue;
    const Json answer = purge_member(member, view, context);
    if (!answer.contains("error")) return {};
    error = text_in(answer, "error");
  }
  return std::unexpected(Failure{ExitCode::kFailed,
                                 "cannot drop the history that needs an old dictionary: " + error,
                                 "remove the cause, and repeat the command"});
}

Done compact_for_dictionaries(const Context& context) {
  TRY(compact_all(context));
  const auto kept = TRY(any_dictionary(is_kept_only_by_history, context));
  return kept ? drop_compacted_revision(context) : Done();
}

// Fails if the history that a purge keeps needs any dictionary.
Done check_kept_history(const Context& context) {
  auto needed = any_dictionary(is_needed_by_history, context);
  if (needed && *needed) {
    if (Done dropped = drop_compacted_revision(context); !dropped) return dropped;
    needed = any_dictionary(is_needed_by_history, context);
  }
  if (!needed) return std::unexpected(needed.error());
  return *needed ? Done(history_needs_dictionary()) : Done();
}

// Waits until the leader has rewritten the values of all retired dictionaries, and dropped these.
Done await_retired_dictionaries(bool may_compact, const Context& context) {
  constexpr Duration kPause = 250ms;
  // Several times as long as the leader keeps a dictionary for writes that are on their way.
  constexpr Duration kRewritePatience = 60s;
  std::uint64_t least_left = UINT64_MAX;
  for (Duration waited{}; waited < kRewritePatience; waited += kPause) {
    const auto state = TRY(ask_json(context.client, {.target = "/compression"}));
    const auto& dictionaries = list_in(state, "dictionaries");
    std::uint64_t left = 0;
    for (const Json& each : dictionaries)
      left += is_retired(each) ? 1 + number_in(each, "values") : 0;
    if (left == 0) return {};
    if (least_left == UINT64_MAX) print_note("replacing the dictionaries of compression", context);
    if (left < least_left) waited = {};
    least_left = std::min(least_left, left);
    if (std::ranges::any_of(dictionaries, is_kept_only_by_history)) {
      if (!may_compact) return history_needs_dictionary();
      if (Done compacted = compact_for_dictionaries(context); !compacted) return compacted;
    }
    std::this_thread::sleep_for(kPause);
  }
  return std::unexpected(Failure{
      ExitCode::kFailed,
      "an old dictionary, which may have parts of deleted values, is still in use: the leader has "
      "not rewritten its values for a minute",
      "rewriting needs free memory and disk space; see 'anchorctl status', and repeat the "
      "command"});
}

// Afterwards, no dictionary has a string that only values had which were deleted before the call.
Done replace_dictionaries(bool may_compact, const Context& context) {
  const auto state = TRY(ask_json(context.client, {.target = "/compression"}));
  if (!is_set_in(state, "available")) return {};
  // Otherwise each attempt would rewrite all values, and leave one more dictionary to the history.
  if (Done checked = may_compact ? Done() : check_kept_history(context); !checked) return checked;
  // Needed also without a dictionary, because the next one could learn from the history.
  TRY(ask_json(
      context.client,
      {.method = io::HttpMethod::kPost, .target = "/compression/retire", .harmless_twice = true}));
  return await_retired_dictionaries(may_compact, context);
}

// --- The report ---------------------------------------------------------------------------------

void add_copy(Json& copies, const char* kind, const std::string& text) {
  const Json copy{{"kind", kind}, {"text", text}};
  if (!std::ranges::contains(copies, copy)) copies.push_back(copy);
}

// The first member that was purged has kept the most.
void add_copies_in_state(Json& copies, const Json& first, bool replaced) {
  if (const std::uint64_t from = number_in(first, "history_from");
      from <= number_in(first, "revision")) {
    add_copy(copies, "history",
             "values deleted or replaced from revision " + std::to_string(from) +
                 " on; 'anchorctl purge --compact' drops them");
  }
  if (number_in(first, "dictionaries") > 0) {
    add_copy(copies, "dictionaries",
             replaced ? "strings of the values that existed when the purge began, or later"
                      : "strings that stood in many values");
  }
}

// `replaced` says whether the dictionaries were replaced.
Json copies_left(const Json& members, const std::vector<NodeView>& views, bool replaced) {
  Json copies = Json::array();
  const auto first =
      std::ranges::find_if(members, [](const Json& each) { return !each.contains("error"); });
  if (first != members.end()) add_copies_in_state(copies, *first, replaced);
  for (const Json& member : members) {
    for (const Json& path : list_in(member, "other_files")) {
      if (path.is_string())
        add_copy(copies, "files", text_in(member, "node_id") + ": " + path.get<std::string>());
    }
  }
  for (const NodeView& view : views) {
    if (!view.status || view.foreign) continue;
    for (const Json& backup : list_in(*view.status, "backups"))
      add_copy(copies, "backup", text_in(backup, "target"));
  }
  add_copy(
      copies, "mirrors",
      "the folders of 'anchorctl mirror' keep earlier revisions, and a stopped mirror its last");
  add_copy(copies, "elsewhere",
           "saved backups and exports, former members' directories, and the disks' free blocks");
  return copies;
}

void print_purge(const Json& members, const Json& copies, const Context& context) {
  std::vector<std::vector<Cell>> rows;
  for (const Json& member : members) {
    rows.push_back({{printable(text_in(member, "node_id"))},
                    member.contains("error")
                        ? Cell{"NOT purged: " + printable(text_in(member, "error")), Color::kRed}
                        : Cell{"purged", Color::kGreen}});
  }
  print_table(rows, context);
  context.console.out << "\nThese were left as they are, and may still have deleted values:\n";
  rows.clear();
  for (const Json& copy : copies)
    rows.push_back({{text_in(copy, "kind")}, {printable(text_in(copy, "text"))}});
  print_table(rows, context);
}

// Returns why the members' files may still have compacted values.
std::vector<Failure> failures_of(const Json& members) {
  std::vector<std::string> failed;
  std::set<std::string> sessions;
  bool are_searched = false;
  bool has_sessions = false;
  for (const Json& member : members) {
    if (member.contains("error")) failed.push_back(text_in(member, "node_id"));
    for (const Json& id : list_in(member, "sessions_with_values")) sessions.insert(id.dump());
    are_searched |= member.contains("sessions_with_values");
    has_sessions |= number_in(member, "sessions") > 0;
  }
  std::vector<Failure> failures;
  if (!failed.empty()) {
    failures.push_back({ExitCode::kFailed, "not purged: " + io::some_names(failed),
                        "remove the cause, and repeat the command"});
  }
  if (has_sessions && !are_searched) {
    failures.push_back(
        {ExitCode::kFailed,
         "servers of version 0.5.0 cannot tell whether the last answer of a session has a deleted "
         "value",
         "upgrade the servers, or let the sessions expire; then repeat the command"});
  }
  if (!sessions.empty()) {
    failures.push_back({ExitCode::kFailed,
                        "these sessions keep a deleted value in their last answer: " +
                            io::some_names({sessions.begin(), sessions.end()}),
                        "run 'anchorctl session close " + *sessions.begin() +
                            "' for each, or let them expire; then repeat the command"});
  }
  return failures;
}

struct PurgeVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "purge", "remove deleted and compacted values from all members' files",
      "anchorctl purge                            keeps the values in the history\n"
      "anchorctl purge --compact                  after deleting a secret that has leaked"};
  void declare(Arguments& arguments) override {
    arguments.flag(
        "--compact",
        "drop the whole history first; earlier revisions can then no longer be read or watched",
        compact);
  }
  VerbResult run(const Context& context) const override {
    if (compact) {
      TRY(compact_all(context));
    }
    // If a dictionary must stay, the other copies are still worth removing.
    const Done replaced = replace_dictionaries(compact, context);
    if (!replaced && replaced.error().code != ExitCode::kFailed)
      return std::unexpected(replaced.error());
    const auto list = TRY(ask_json(context.client, {.target = "/members"}));
    const std::vector<NodeView> views = view_cluster(context);
    const Json members = purge_members(list, views, context);
    if (members.empty()) return std::unexpected(foreign_reply("members"));
    const Json copies = copies_left(members, views, replaced.has_value());
    if (context.options.format == OutputFormat::kJson) {
      print_json({{"members", members}, {"other_copies", copies}}, context);
    } else {
      print_purge(members, copies, context);
    }
    ExitCode code = replaced ? ExitCode::kOk : report(replaced.error(), context);
    for (const Failure& each : failures_of(members)) code = report(each, context);
    return code;
  }

  bool compact = false;
};

}  // namespace

Verbs purge_verbs() {
  return make_verbs<PurgeVerb>();
}

}  // namespace anchor::cli
