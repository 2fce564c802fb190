#include <algorithm>
#include <string>
#include <vector>

#include "cli/backup/backup_source.h"
#include "cli/http/answer.h"
#include "cli/snapshot/backup_file.h"
#include "cli/verbs/incomplete_results.h"
#include "cli/verbs/owners.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "io/diagnosis/health/client_load.h"
#include "io/http/owners_json.h"
#include "io/http/usage_json.h"
#include "io/text/human_text.h"

// Who loads the cluster, and what fills it.
namespace anchor::cli {
namespace {

struct ClientsVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "clients", "show who loads the cluster now, over all servers",
      "anchorctl clients                          the heaviest client comes first"};
  void declare(Arguments& arguments) override {
    partial.declare(arguments, "exit with 0 although the clients of some servers are missing");
  }
  VerbResult run(const Context& context) const override {
    const auto answer = TRY(ask_json(context.client, {.target = "/clients"}));
    const auto loads = monitor::parse_clients(answer.dump());
    if (!loads) return std::unexpected(foreign_reply("clients"));
    std::string lack;
    for (const Json& id : list_in(answer, "missing")) {
      if (id.is_string()) lack += (lack.empty() ? "" : ", ") + id.get<std::string>();
    }
    if (!lack.empty()) lack = "these servers have not reported their clients: " + lack;
    if (context.options.format == OutputFormat::kJson) {
      print_json(answer, context);
      return exit_code_for(lack, partial, context);
    }
    std::vector<std::vector<Cell>> rows;
    for (const std::vector<std::string>& texts : monitor::client_rows(*loads)) {
      std::vector<Cell>& row = rows.emplace_back();
      for (const std::string& text : texts) {
        row.push_back({.text = cell_text(text, context.console),
                       .right = row.size() >= 2 && row.size() + 1 < texts.size()});
      }
    }
    print_table(rows, context);
    return exit_code_for(lack, partial, context);
  }

  Allowance partial = Allowance::partial();
};

std::vector<Cell> usage_row(const Json& folder, std::string name) {
  const auto right = [](std::string text) { return Cell{.text = std::move(text), .right = true}; };
  return {right(grouped(number_in(folder, "keys"))),
          right(monitor::amount(number_in(folder, "bytes"))),
          right(monitor::amount(number_in(folder, "stored_bytes"))),
          right(grouped(number_in(folder, "changes"))),
          right(monitor::amount(number_in(folder, "history_bytes"))),
          {std::move(name)}};
}

VerbResult print_usage(const Json& usage, const Context& context) {
  std::vector<std::vector<Cell>> rows(1);
  for (const char* heading : {"KEYS", "SIZE", "STORED", "CHANGES", "HISTORY"})
    rows.front().push_back({.text = heading, .right = true});
  rows.front().push_back({"PREFIX"});
  for (const Json& folder : list_in(usage, "folders")) {
    const auto prefix = TRY(bytes_in(folder, "prefix", "prefix_encoding"));
    rows.push_back(usage_row(folder, cell_text(prefix, context.console)));
  }
  rows.push_back(usage_row(usage["total"], "(total)"));
  // Servers omit stored sizes for users who may not monitor.
  const std::uint64_t stored = number_in(usage["total"], "stored_bytes");
  if (stored == 0 || stored == number_in(usage["total"], "bytes")) {
    constexpr int kStoredColumn = 2;
    for (auto& row : rows) row.erase(row.begin() + kStoredColumn);
  }
  print_table(rows, context);
  Json holders = Json::array();
  for (const Json& owner : list_in(usage, "owners")) {
    if (number_in(owner, "leases") + number_in(owner, "sessions") > 0) holders.push_back(owner);
  }
  print_owners(holders, /*follows=*/true, context);
  if (const std::uint64_t omitted = number_in(usage, "omitted"); omitted > 0) {
    print_note("smaller folders that are only in the total: " + grouped(omitted), context,
               "raise --limit, or name a prefix");
  }
  return ExitCode::kOk;
}

struct DuVerb final : Verb {
  static constexpr VerbHelp kHelp{"du", "show keys, bytes and history by prefix, the largest first",
                                  "anchorctl du\n"
                                  "anchorctl du /registry/ --depth 2\n"
                                  "anchorctl du --from anchor.snap            needs no server"};
  void declare(Arguments& arguments) override {
    arguments.text("prefix", "PREFIX", "count only the keys with this prefix", query.prefix);
    arguments.number("-d,--depth", "levels of folders below the prefix (default 1)",
                     {.high = kv::UsageQuery::kDepthMost}, query.depth);
    arguments.number("--limit", "show this many folders (default 100)",
                     {.low = 1, .high = kv::UsageQuery::kLimitMost}, query.limit);
    const auto one_byte = [](const std::string& text) -> Result<char> {
      if (text.size() != 1) return failure("must be one byte");
      return text.front();
    };
    arguments.parsed("--separator", "CHAR", "what ends a folder (default /)", one_byte,
                     query.separator);
    source_flags.declare(arguments, "FILE|URL|-", "read a snapshot file, or the end of a backup");
  }
  Result<void> check(const GlobalOptions& /*options*/) const override {
    return reads_backup() ? Result<void>() : source_flags.check_without_backup({});
  }
  bool asks_servers() const override { return !source_flags.url; }
  VerbResult run(const Context& context) const override {
    const auto usage =
        TRY(source_flags.url ? from_source(*source_flags.url, context) : from_cluster(context));
    if (!usage.contains("total")) return std::unexpected(foreign_reply("total"));
    if (context.options.format != OutputFormat::kJson) return print_usage(usage, context);
    print_json(usage, context);
    return ExitCode::kOk;
  }

  bool reads_backup() const { return source_flags.url && backup::names_backup(*source_flags.url); }

  std::expected<Json, Failure> from_cluster(const Context& context) const {
    const std::string target = Target("/usage")
                                   .add("prefix", query.prefix)
                                   .add("depth", query.depth)
                                   .add("limit", query.limit)
                                   .add("separator", std::string(1, query.separator))
                                   .text();
    return ask_json(context.client, {.target = target});
  }

  std::expected<Json, Failure> from_source(const std::string& url, const Context& context) const {
    const auto of = [this](const kv::Store& store) {
      return io::usage_json(kv::usage_of(store.tree(), store.history(), query),
                            io::owners_json(store, Caller::server()),
                            /*with_stored_bytes=*/true);
    };
    if (!reads_backup()) {
      const auto snapshot = TRY(load_snapshot(url, context));
      return of(snapshot.store);
    }
    const auto source = TRY(backup::Source::open(source_flags, context));
    auto replay = TRY(source.replay_to({}));
    print_note("counting " + backup::describe_state(replay), context);
    return of(std::move(replay).take_store());
  }

  kv::UsageQuery query;
  backup::SourceFlags source_flags;
};

}  // namespace

Verbs load_verbs() {
  return make_verbs<ClientsVerb, DuVerb>();
}

}  // namespace anchor::cli
