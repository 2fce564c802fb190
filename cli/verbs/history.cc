#include <utility>

#include "cli/backup/typed_time.h"
#include "cli/undo/changed_keys.h"
#include "cli/undo/key_history.h"
#include "cli/undo/value_display.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"

namespace anchor::cli {
namespace {

constexpr const char* kPastUrlHelp =
    "read this backup instead of the cluster's history; revisions may then be times";

const char* author_kind(const backup::Author& author) {
  switch (author.kind) {
    case backup::Author::Kind::kUser:
      return "user";
    case backup::Author::Kind::kLeaseExpiry:
      return "lease-expiry";
    case backup::Author::Kind::kServer:
      return "server";
    case backup::Author::Kind::kAnonymous:
      break;
  }
  return "anonymous";
}

Json history_json(const undo::HistoryEntry& entry) {
  Json json{{"type", entry.deleted ? "delete" : "put"}};
  io::put_bytes(json, "key", "key_encoding", entry.version.key);
  json.update(entry.deleted ? Json{{"mod_revision", entry.version.revision}}
                            : entry.version.json());
  if (entry.time) json["time"] = backup::interval_text(*entry.time);
  if (entry.author) json["by"] = author_kind(*entry.author);
  if (entry.author && !entry.author->user.empty()) json["user"] = entry.author->user;
  return json;
}

// Returns the columns of a change's time and author.
std::string origin_text(const undo::HistoryEntry& entry) {
  if (!entry.time || !entry.author) return "-  -  ";
  const std::string& user = entry.author->user;
  return backup::interval_text(*entry.time) + "  " +
         (user.empty() ? "(" + std::string(author_kind(*entry.author)) + ")" : printable(user)) +
         "  ";
}

void print_change(const undo::HistoryEntry& entry, bool by_lines, const Context& context) {
  const Console& console = context.console;
  console.out << (entry.deleted ? "delete  " : "put  ") << cell_text(entry.version.key, console);
  undo::ValuePair values{.after = entry.version.value};
  if (entry.replaced) values.before = entry.replaced->value;
  const bool has_lines = !entry.deleted && by_lines && values.has_lines();
  if (!entry.deleted && !has_lines)
    console.out << "  " << undo::value_cell(entry.version.value, values.before, console);
  console.out << "\n";
  if (has_lines) undo::print_changed_lines(values, context);
}

struct HistoryVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "history", "show the changes of a key, or of all keys with a prefix",
      "anchorctl history config/port              as far back as the cluster's history\n"
      "anchorctl history app/ --prefix --from /var/backups/anchor     also when, and by whom\n"
      "anchorctl history app/ --prefix --from s3://bucket/anchor --rev '14:00..14:30'"};
  void declare(Arguments& arguments) override {
    arguments.text("key", "KEY", "the key, or the prefix", key).required();
    arguments.flag("--prefix", "all keys that begin with KEY", is_prefix);
    arguments.parsed("--rev", "A..B", "only the changes after A, up to B; either may be left out",
                     undo::parse_period, period);
    undo::declare_by_lines(arguments, asks_lines);
    source_flags.declare(arguments, "URL", kPastUrlHelp);
  }
  Result<void> check(const GlobalOptions&) const override {
    if (key.empty() && !is_prefix) return failure("the key is empty");
    const backup::Point from = period.from.value_or(backup::Point());
    if (period.to.revision && from.revision > period.to.revision)
      return failure("--rev: A is later than B");
    return source_flags.check({from, period.to});
  }
  bool asks_servers() const override { return !source_flags.url; }
  VerbResult run(const Context& context) const override;

  std::string key;
  bool is_prefix = false;
  undo::Period period;
  bool asks_lines = false;
  backup::SourceFlags source_flags;
};

VerbResult HistoryVerb::run(const Context& context) const {
  undo::JsonListPrinter list(context, Json::object(), "changes");
  const bool by_lines = asks_lines || context.console.out_is_terminal;
  std::uint64_t count = 0;
  const undo::TakeEntry print = [&](const undo::HistoryEntry& entry) {
    ++count;
    if (context.options.format == OutputFormat::kJson) return list.add(history_json(entry));
    context.console.out << entry.version.revision << "  "
                        << (source_flags.url ? origin_text(entry) : "");
    print_change(entry, by_lines, context);
  };
  const undo::Selection selection{key, is_prefix ? undo::Reach::kPrefix : undo::Reach::kKey};
  std::expected<void, Failure> shown;
  if (!source_flags.url) {
    shown = undo::history_in_cluster(selection, period, by_lines, context, print);
  } else if (const auto source = backup::Source::open(source_flags, context, period.last_time())) {
    shown = undo::history_in_backup(*source, selection, period, context, print);
  } else {
    shown = std::unexpected(source.error());
  }
  if (!shown) return std::unexpected(shown.error());
  list.finish();
  if (count > 0) return ExitCode::kOk;
  return std::unexpected(Failure{ExitCode::kNotFound, "found no changes of " + in_quotes(key),
                                 !is_prefix ? "for all keys that begin with it, add --prefix"
                                 : source_flags.url
                                     ? "'anchorctl backup list' shows what the backup covers"
                                     : "a backup reaches further back: add --from URL"});
}

struct DiffVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "diff", "show how the keys differ between two revisions",
      "anchorctl diff app/ --rev 40..52\n"
      "anchorctl diff --rev 40                    all keys, from revision 40 until now\n"
      "anchorctl diff app/ --from /var/backups/anchor --rev 'yesterday 18:00..09:00'"};
  void declare(Arguments& arguments) override {
    arguments.text("key", "KEY", "compare only this key and the folder KEY/", key);
    arguments.flag("--prefix", "all keys that begin with KEY", is_prefix);
    arguments
        .parsed("--rev", "A..B", "the two revisions; without B, the newest", undo::parse_period,
                period)
        .required();
    undo::declare_by_lines(arguments, asks_lines);
    source_flags.declare(arguments, "URL", kPastUrlHelp);
  }
  Result<void> check(const GlobalOptions&) const override {
    if (!period.from) return failure("--rev: the first revision is missing");
    return source_flags.check({*period.from, period.to});
  }
  bool asks_servers() const override { return !source_flags.url; }
  VerbResult run(const Context& context) const override;

  using Sides = std::expected<undo::Sides, Failure>;
  Sides sides_in_backup(const backup::Point& from, const Context& context) const;
  undo::Selection selection() const {
    return {key, is_prefix ? undo::Reach::kPrefix : undo::Reach::kFolder};
  }

  std::string key;
  bool is_prefix = false;
  undo::Period period;
  bool asks_lines = false;
  backup::SourceFlags source_flags;
};

DiffVerb::Sides DiffVerb::sides_in_backup(const backup::Point& from, const Context& context) const {
  const auto source = TRY(backup::Source::open(source_flags, context, period.last_time()));
  auto first = TRY(source.replay_to(from));
  const undo::KeysAt before = undo::keys_in_store(first.store(), selection());
  const std::string first_text = backup::describe_state(first);
  const auto second = TRY(source.replay_to(period.to, std::move(first)));
  print_note("comparing " + first_text + " with " + backup::describe_state(second), context);
  return undo::Sides{before, undo::keys_in_store(second.store(), selection())};
}

VerbResult DiffVerb::run(const Context& context) const {
  const backup::Point from = period.from.value_or(backup::Point());
  const Sides sides = source_flags.url ? sides_in_backup(from, context)
                                       : undo::keys_between(context.client, selection(),
                                                            from.revision, period.to.revision);
  if (!sides) return std::unexpected(sides.error());
  const auto& [before, after] = *sides;
  undo::JsonListPrinter list(
      context, {{"from_revision", before.revision}, {"to_revision", after.revision}}, "changes");
  bool differs = false;
  TRY(undo::for_each_difference(
      before, after, [&](const undo::Difference& difference) -> std::expected<void, Failure> {
        differs = true;
        context.options.format == OutputFormat::kJson
            ? list.add(difference.json())
            : undo::print_difference(difference, asks_lines, context);
        return {};
      }));
  list.finish();
  if (!differs) {
    print_note(
        "no key differs", context,
        selection().parts().size() > 1 ? "for all keys that begin with KEY, add --prefix" : "");
  }
  return ExitCode::kOk;
}

}  // namespace

Verbs history_verbs() {
  return make_verbs<HistoryVerb, DiffVerb>();
}

}  // namespace anchor::cli
