// The verb purge (docs/operate/purging.md).

#include <algorithm>
#include <string>
#include <vector>

#include "cli/http/answer.h"
#include "cli/http/verdict.h"
#include "cli/verbs/cluster_view.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "io/etcd/etcd_rights.h"

namespace anchor::cli {
namespace {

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
  const HttpTimeouts timeouts{.connect = 10s, .whole = std::chrono::hours(1)};
  auto sent = context.client.ask(endpoint, request, timeouts);
  if (sent && sent->status == 404) return {{"error", "its version cannot purge: upgrade it"}};
  const auto reply = reply_or_failure(judge(endpoint, request, std::move(sent)));
  const auto answer = reply ? json_of(*reply) : std::unexpected(reply.error());
  return answer ? *answer : Json{{"error", answer.error().cause}};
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
Json purge_members(std::vector<Json> members, const std::vector<NodeView>& views,
                   const Context& context) {
  std::ranges::stable_partition(members, [&](const Json& member) {
    const NodeView* view = view_of_member(member, views);
    return view != nullptr && view->status && text_in(*view->status, "leader_id") == view->id;
  });
  Json results = Json::array();
  std::optional<std::uint64_t> compacted;
  for (const Json& member : members) {
    Json result = purge_member(member, view_of_member(member, views), context);
    if (!result.contains("error")) {
      if (!compacted) compacted = number_in(result, "compacted_revision");
      if (number_in(result, "history_from") <= *compacted)
        result = {{"error", "it keeps the last compacted revision until the leader is purged"}};
    }
    result["node_id"] = text_in(member, "id");
    results.push_back(std::move(result));
  }
  return results;
}

void add_copy(Json& copies, const char* kind, const std::string& text) {
  const Json copy{{"kind", kind}, {"text", text}};
  if (std::ranges::find(copies, copy) == copies.end()) copies.push_back(copy);
}

// The first member that was purged has kept the most.
void add_copies_in_state(Json& copies, const Json& first) {
  if (const std::uint64_t from = number_in(first, "history_from");
      from <= number_in(first, "revision")) {
    add_copy(copies, "history",
             "values deleted or replaced from revision " + std::to_string(from) +
                 " on; 'anchorctl purge --compact' drops them");
  }
  if (number_in(first, "dictionaries") > 0)
    add_copy(copies, "dictionaries",
             "strings that stood in many values; see 'anchorctl compression --retire'");
  if (number_in(first, "sessions") > 0)
    add_copy(copies, "sessions",
             "the last answer of each open session, if it has returned a value");
}

Json copies_left(const Json& members, const std::vector<NodeView>& views) {
  Json copies = Json::array();
  const auto first =
      std::ranges::find_if(members, [](const Json& each) { return !each.contains("error"); });
  if (first != members.end()) add_copies_in_state(copies, *first);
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

class PurgeVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"purge", "remove deleted and compacted values from all members' files",
            "anchorctl purge                            keeps the values in the history\n"
            "anchorctl purge --compact                  after deleting a secret that has leaked"};
  }
  void declare(Arguments& arguments) override {
    arguments.flag(
        "--compact",
        "drop the whole history first; earlier revisions can then no longer be read or watched",
        compact_);
  }
  ExitCode run(const Context& context) const override {
    std::expected<Json, Failure> list;
    if (compact_) list = compact_all(context);
    if (list) list = ask_json(context.client, {.target = "/members"});
    if (!list) return report(list.error(), context);
    const std::vector<NodeView> views = view_cluster(context);
    const auto& listed = list_in(*list, "members");
    const Json members =
        purge_members(std::vector<Json>(listed.begin(), listed.end()), views, context);
    std::vector<std::string> failed;
    for (const Json& member : members) {
      if (member.contains("error")) failed.push_back(text_in(member, "node_id"));
    }
    if (members.empty()) return report(foreign_reply("members"), context);
    const Json copies = copies_left(members, views);
    if (context.options.format == OutputFormat::kJson) {
      print_json({{"members", members}, {"other_copies", copies}}, context);
    } else {
      print_purge(members, copies, context);
    }
    if (failed.empty()) return ExitCode::kOk;
    return report({ExitCode::kFailed, "not purged: " + io::some_names(failed),
                   "remove the cause, and repeat the command"},
                  context);
  }

 private:
  bool compact_ = false;
};

}  // namespace

Verbs purge_verbs() {
  return make_verbs<PurgeVerb>();
}

}  // namespace anchor::cli
