#include <algorithm>

#include "cli/command/allowance.h"
#include "cli/snapshot/entry_listing.h"
#include "cli/verbs/verbs.h"
#include "core/storage/salvage.h"
#include "io/storage/stopped_member.h"

namespace anchor::cli {
namespace {

std::string log_extent_text(const storage::Salvaged& data) {
  const raft::Index base = data.log.base().index;
  const raft::Index last = data.log.last().index;
  return "the log has " + (base == last ? "no entries" : entries_text(base, last)) +
         (data.snapshot_index == raft::Index()
              ? "; there is no snapshot"
              : "; the snapshot ends with entry " + std::to_string(data.snapshot_index.value()));
}

struct LogVerb final : Verb {
  static constexpr VerbHelp kHelp{"log", "list a stopped server's Raft log, without applying it",
                                  "anchorctl log node1                       the last 100 entries\n"
                                  "anchorctl log node1 --from 812 --limit 1  one entry"};
  void declare(Arguments& arguments) override {
    arguments.text("directory", "DIR", "the data directory; it is only read", path).required();
    arguments.number("--from", "begin with this index (default: list the last entries)", {}, from);
    arguments.number("--limit", "maximum number of entries (default 100; with --from, all)",
                     {.low = 1}, limit);
    partial.declare(arguments, "accept that entries are damaged, or only in the snapshot");
  }
  Result<void> check(const GlobalOptions&) const override {
    if (path.empty()) return failure("the name of the directory is empty");
    return {};
  }
  bool asks_servers() const override { return false; }
  VerbResult run(const Context& context) const override {
    const Result<std::string> lack = list(context);
    if (!lack)
      return std::unexpected(Failure{ExitCode::kLocalFile, path + ": " + lack.error().message});
    if (lack->empty()) return ExitCode::kOk;
    TRY(partial.accept({ExitCode::kFailed, *lack}, context));
    return ExitCode::kOk;
  }

  // Returns which of the wanted entries were not listed; empty if all were.
  Result<std::string> list(const Context& context) const;

  std::string path;
  std::optional<std::uint64_t> from;
  std::optional<std::uint64_t> limit;
  Allowance partial = Allowance::partial();
};

Result<std::string> LogVerb::list(const Context& context) const {
  auto member = TRY(io::StoppedMember::open(path));
  // Applies no entry, since one may crash the process.
  const auto log =
      TRY(storage::salvage(member.stored, member.snapshots, {.before = raft::Index()}));
  const storage::Salvaged& data = log;
  for (const std::string& damage : data.damage) print_warning(damage, context);
  print_note(log_extent_text(data), context);

  constexpr std::uint64_t kLastEntries = 100;
  // A long log is printed as several tables, which limits the memory.
  constexpr std::size_t kTableRows = 10'000;
  std::uint64_t left = limit.value_or(from ? UINT64_MAX : kLastEntries);
  const std::uint64_t end = data.log.last().index.next().value();
  const raft::Index first(from.value_or(end - std::min(end, left)));
  std::vector<std::vector<Cell>> rows;
  const Result<void> read =
      storage::read_entries(data, member.stored.records, first, [&](const raft::Entry& entry) {
        const Json described = log_entry_json(entry, data);
        if (context.options.format == OutputFormat::kJson) {
          print_json(described, context);
        } else {
          if (rows.empty()) rows.push_back(log_entry_headings());
          rows.push_back(log_entry_row(described));
          if (rows.size() > kTableRows) print_table(std::exchange(rows, {}), context);
        }
        return --left > 0;
      });
  print_table(rows, context);
  if (!read) return std::unexpected(read.error());
  const raft::Index base = data.log.base().index;
  if (from && std::max(first, raft::Index(1)) <= base)
    return "the entries up to " + std::to_string(base.value()) + " are no longer in the log";
  if (data.incomplete && (!from || left > 0))
    return "the log is damaged, so the entries from " + std::to_string(end) + " on are not listed";
  return std::string();
}

}  // namespace

Verbs log_verbs() {
  return make_verbs<LogVerb>();
}

}  // namespace anchor::cli
