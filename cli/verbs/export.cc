#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "cli/backup/backup_source.h"
#include "cli/files/new_directory.h"
#include "cli/files/sink.h"
#include "cli/formats/folder_scan.h"
#include "cli/formats/key_files.h"
#include "cli/formats/text_formats.h"
#include "cli/snapshot/backup_download.h"
#include "cli/snapshot/backup_file.h"
#include "cli/snapshot/partial_replay.h"
#include "cli/verbs/key_list.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "io/etcd/etcd_rights.h"
#include "io/etcd/etcd_snapshot.h"
#include "io/import/value_check.h"
#include "io/storage/file.h"

namespace anchor::cli {
namespace {

// Downloads a backup into memory.
std::expected<storage::Snapshot, Failure> download_state(const Allowance& stale,
                                                         const Context& context) {
  storage::SnapshotReader reader;
  Sink sink([&reader](std::string_view bytes) { return reader.take(as_bytes(bytes)); });
  TRY(download_backup(sink, stale, context));
  auto state = reader.finish();
  if (!state) return std::unexpected(Failure{ExitCode::kFailed, state.error().message});
  if (const auto sound = io::check_values(state->store); !sound)
    return std::unexpected(Failure{ExitCode::kFailed, sound.error().message});
  return *std::move(state);
}

// Writes the state as a snapshot of etcd, and warns of users that cannot log in there.
std::expected<void, Failure> export_for_etcd(storage::Snapshot state, Sink& sink,
                                             const Context& context) {
  const std::string warning = io::etcd_password_warning(state.store.access());
  state.store.raise_to_lowest_level();
  io::EtcdSnapshotWriter writer(state.meta, std::move(state.store));
  const std::uint64_t all_bytes = writer.remaining_bytes();
  ProgressBar bar(context);
  Result<void> written;
  for (std::string piece = writer.next(); written && !piece.empty(); piece = writer.next()) {
    written = sink.append(piece);
    bar.draw_bytes("export", all_bytes - writer.remaining_bytes(), all_bytes);
  }
  bar.erase();
  if (written) written = sink.finish();
  if (!written) return std::unexpected(unwritable(written.error()));
  if (!warning.empty()) print_warning(warning, context);
  return {};
}

using Exported = std::expected<void, Failure>;
// Receives each key in ascending order, and the number of all keys. A key with a lease has no TTL
// if that is unknown.
using TakeKey = std::function<Exported(const ExportedKey&, std::uint64_t all)>;

// Finds the TTLs of a cluster's leases.
class ExportedTtls {
 public:
  // `is_past`: the keys are those of an earlier revision.
  ExportedTtls(Client& client, bool is_past) : client_(client), is_past_(is_past) {}

  // Returns zero if the lease belongs to another user, or has ended since an earlier revision.
  std::expected<std::uint64_t, Failure> ttl_ms(std::uint64_t lease) {
    if (lease == 0) return 0;
    if (ttls_ms_.empty()) {
      ttls_ms_ = TRY(lease_ttls_ms(client_));
    }
    const auto [found, unlisted] = ttls_ms_.try_emplace(lease, 0);
    if (!unlisted) return found->second;
    // The list has only the user's own leases.
    const auto shown = ask_json(client_, {.target = "/lease/" + std::to_string(lease)});
    if (shown) {
      found->second = number_in(*shown, "ttl_ms");
    } else if (shown.error().code == ExitCode::kNotFound) {
      // The key has expired during the export, so its copy should expire too.
      if (!is_past_) found->second = kv::kLeaseTtlLeast / 1ms;
    } else if (!shown.error().forbidden()) {
      return std::unexpected(shown.error());
    }
    return found->second;
  }

 private:
  Client& client_;
  const bool is_past_;
  std::map<std::uint64_t, std::uint64_t> ttls_ms_;
};

// Lists the keys of a running cluster, all at one revision.
Exported list_cluster(const KeyPages::Query& query, const Context& context, const TakeKey& take) {
  KeyPages pages(context.client, query);
  ExportedTtls ttls(context.client, query.read.revision.has_value());
  std::uint64_t all = 0;
  auto page = pages.next();
  for (; page && *page; page = pages.next()) {
    all = std::max(all, number_in(**page, "count"));
    for (const Json& item : list_in(**page, "kvs")) {
      const auto key = bytes_in(item, "key", "key_encoding");
      const auto value = bytes_in(item, "value", "encoding");
      if (!key || !value) return std::unexpected(foreign_reply("key"));
      const std::uint64_t lease = number_in(item, "lease");
      const auto ttl_ms = TRY(ttls.ttl_ms(lease));
      TRY(take({*key, *value, lease, ttl_ms}, all));
    }
  }
  if (page) return {};
  if (query.read.revision && page.error().server_code == "compacted") {
    page.error().hint = "a backup may still have this revision: add --from URL";
  } else if (page.error().code == ExitCode::kFailed || page.error().code == ExitCode::kNoLeader) {
    page.error().hint =
        "'anchorctl snapshot save FILE --allow-stale' and 'anchorctl export --from FILE' need "
        "neither a leader nor a history";
  }
  return std::unexpected(page.error());
}

Exported list_store(const kv::Store& store, const std::string& prefix,
                    std::optional<std::uint64_t> revision, const TakeKey& take) {
  const kv::Revision at(revision.value_or(store.revision().value()));
  const auto view = store.view(kv::KeyRange::of_prefix(prefix), std::min(at, store.revision()));
  if (!view || at > store.revision()) {
    return std::unexpected(
        Failure{ExitCode::kNotFound, "the source has only the revisions from " +
                                         std::to_string(store.oldest_readable().value()) + " to " +
                                         std::to_string(store.revision().value())});
  }
  const std::uint64_t all = view->count();
  for (kv::RangeView::Reader reader(*view); reader.peek(); reader.next()) {
    const kv::Item& item = *reader.peek();
    // A lease may have ended since an earlier revision.
    const auto lease = store.leases().find(item.lease());
    const std::uint64_t ttl_ms = (lease ? lease->ttl : Duration()) / 1ms;
    const kv::PlainValue value(item);
    TRY(take({item.key(), value.text(), item.lease().value(), ttl_ms}, all));
  }
  return {};
}

// Reads a snapshot file or a stopped server's directory.
std::expected<storage::Snapshot, Failure> load_state(const backup::SourceFlags& source,
                                                     const storage::ReplayStop& stop,
                                                     const Context& context) {
  const std::string path = source.url.value_or("");
  if (std::error_code missing; !std::filesystem::is_directory(path, missing))
    return load_snapshot(path, context);
  const auto data = replay_directory(path, stop);
  if (!data)
    return std::unexpected(Failure{ExitCode::kLocalFile, path + ": " + data.error().message});
  const char* hint = "'anchorctl recover --keep DIR' saves what can be read in a new directory";
  if (data->diverged)
    return std::unexpected(Failure{ExitCode::kLocalFile, path + ": " + data->damage.front(), hint});
  // A chosen revision or entry is either reached, or refused below.
  if (!data->gap.empty() && !stop.revision && !stop.before) {
    const Failure lack{ExitCode::kLocalFile, path + " lacks later writes: " + data->gap, hint};
    TRY(source.stale.accept(lack, context));
  }
  for (const std::string& damage : data->damage) {
    if (damage != data->gap || stop.revision || stop.before) print_note(damage, context);
  }
  const raft::Index last = data->applied_index;
  if (stop.before && !data->stopped_early()) return std::unexpected(beyond_log(*stop.before, last));
  if (stop.before) warn_of_dropped(*data, path, context);
  // The directory may have more revisions than this state, which knows only one of the bounds.
  if (stop.revision && *stop.revision > data->state.revision()) {
    return std::unexpected(
        Failure{ExitCode::kNotFound, "the source has only the revisions up to " +
                                         std::to_string(data->state.revision().value())});
  }
  if (stop.revision && *stop.revision < data->state.oldest_readable()) {
    return std::unexpected(Failure{
        ExitCode::kNotFound, "the source has only the revisions from " +
                                 std::to_string(data->state.oldest_readable().value()) + " on"});
  }
  if (last > data->commit_index)
    print_note("the export includes log entries that this server did not know to be committed",
               context);
  const auto& members = data->log.configuration_at(last);
  const storage::SnapshotMeta meta{
      data->cluster_id, {last, *data->log.term_at(last)}, members.index, members.configuration};
  return storage::Snapshot{meta, data->state, {}};
}

Failure unknown_ttl(std::string_view key) {
  return {ExitCode::kFailed,
          "the key " + in_quotes(key) +
              " can be exported only without its TTL, so its copy would never expire: its lease "
              "belongs to another user, or has ended since that revision",
          "root sees the TTLs of all users; a backup (--from URL) has those of earlier revisions"};
}

// Returns whether `path` is `place`, or lies in that directory.
bool is_within(const std::string& path, const std::string& place) {
  std::error_code missing;
  for (auto at = weakly_canonical(std::filesystem::absolute(path, missing), missing);
       at.has_relative_path(); at = at.parent_path()) {
    if (equivalent(at, place, missing)) return true;
  }
  return false;
}

struct ExportVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "export", "write keys and values as JSON lines, CSV, files, or for Consul or etcd",
      "anchorctl export > keys.jsonl              all keys, at one revision\n"
      "anchorctl export app/ --format dir -o app  a file for each key\n"
      "anchorctl export --format etcd -o etcd.db  a snapshot that etcd restores\n"
      "anchorctl export --from anchor.snap --format csv    needs no server"};
  void declare(Arguments& arguments) override {
    arguments.text("prefix", "PREFIX", "export only the keys with this prefix", prefix);
    source_flags.declare(arguments, "FILE|DIR|URL|-",
                         "read a snapshot file, a stopped server's data directory, or a backup");
    arguments.parsed("--rev", "REV", "export this revision; from a backup, it may be a time",
                     backup::parse_point, point);
    declare_stop_before(arguments, before).excludes("--rev");
    arguments.choice("--format", "jsonl|csv|dir|consul|etcd",
                     "the format (default jsonl, or csv for a file *.csv)", given_format);
    arguments.flag("--exact", "csv: put no apostrophe before cells that a spreadsheet would run",
                   exact);
    arguments.text("-o,--output", "FILE|DIR|-",
                   "where to write the keys (default: standard output)", path);
  }
  Result<void> check(const GlobalOptions&) const override {
    if (path.empty()) return failure("-o: the name is empty");
    if (std::set<std::string>{"json", "jsonl", "csv", "table", "raw"}.contains(path))
      return failure("-o of export takes a path; use --format, or -o ./" + path);
    if (given_format == "dir" && path == "-") return failure("--format dir requires -o DIR");
    if (given_format == "etcd" && !prefix.empty())
      return failure("--format etcd writes the whole store, and takes no prefix");
    if (given_format == "etcd" && point.revision && !reads_backup())
      return failure("--format etcd takes --rev only with a backup");
    if (before && !reads_directory())
      return failure("--before requires --from with a server's data directory");
    TRY(reads_backup() ? Result<void>() : source_flags.check_without_backup({point}));
    if (source_flags.url && path != "-" && is_within(path, *source_flags.url))
      return failure("-o must be outside the source, which is only read");
    return io::check_no_tilde(path);
  }
  bool asks_servers() const override { return !source_flags.url; }
  VerbResult run(const Context& context) const override {
    const Exported done = given_format == "dir"    ? write_files(context)
                          : given_format == "etcd" ? write_database(context)
                                                   : write_text(context);
    if (!done) return std::unexpected(done.error());
    const Result<void> listed = given_format == "dir" ? list_exported_files(path) : Result<void>();
    if (!listed) return std::unexpected(unwritable(listed.error()));
    return ExitCode::kOk;
  }

  std::string format() const {
    return !given_format.empty()                ? given_format
           : lower_case(path).ends_with(".csv") ? "csv"
                                                : "jsonl";
  }
  bool reads_backup() const { return source_flags.url && backup::names_backup(*source_flags.url); }
  bool reads_directory() const {
    std::error_code missing;
    return source_flags.url && std::filesystem::is_directory(*source_flags.url, missing) &&
           !reads_backup();
  }
  using State = std::optional<storage::Snapshot>;
  // Returns nullopt without --from.
  std::expected<State, Failure> load(const Context& context) const;
  // Lists the state, or else the cluster.
  Exported for_each_key(const State& state, const Context& context,
                        const std::function<Exported(const ExportedKey&)>& write) const;
  Exported write_text(const Context& context) const;
  Exported write_files(const Context& context) const;
  Exported write_database(const Context& context) const;

  std::string prefix;
  backup::SourceFlags source_flags;
  backup::Point point;
  std::optional<raft::Index> before;
  std::string given_format;
  std::string path = "-";
  bool exact = false;
};

std::expected<ExportVerb::State, Failure> ExportVerb::load(const Context& context) const {
  if (!source_flags.url) return State();
  storage::ReplayStop stop{.before = before};
  if (point.revision) stop.revision = kv::Revision(*point.revision);
  if (!reads_backup()) {
    auto state = TRY(load_state(source_flags, stop, context));
    return State(std::move(state));
  }
  const auto source = TRY(backup::Source::open(source_flags, context, point));
  auto replay = TRY(source.replay_to(point));
  print_note("exporting " + backup::describe_state(replay), context);
  const storage::SnapshotMeta meta = replay.meta();
  return State(storage::Snapshot{meta, std::move(replay).take_store(), {}});
}

Exported ExportVerb::for_each_key(const State& state, const Context& context,
                                  const std::function<Exported(const ExportedKey&)>& write) const {
  ProgressBar bar(context);
  const bool draws = path != "-" || !context.console.out_is_terminal;
  std::uint64_t count = 0;
  std::uint64_t leased = 0;
  std::uint64_t without_ttl = 0;
  const bool keeps_leases = format() == "jsonl";
  const TakeKey take = [&](ExportedKey item, std::uint64_t all) -> Exported {
    ++count;
    if (count % 1000 == 0 && draws && count <= all)
      bar.draw("export", static_cast<unsigned>(100 * count / all),
               grouped(count) + " of " + grouped(all) + " keys");
    if (item.lease != 0) ++leased;
    if (keeps_leases && item.lease != 0 && item.ttl_ms == 0) {
      bar.erase();
      if (without_ttl++ == 0) {
        TRY(source_flags.partial.accept(unknown_ttl(item.key), context));
      }
      item.lease = 0;
    }
    return write(item);
  };
  Exported done =
      state ? list_store(state->store, prefix, point.revision, take)
            : list_cluster({.prefix = prefix, .read = {.revision = point.revision}}, context, take);
  bar.erase();
  if (done && count == 0) print_note("found no keys with the prefix " + in_quotes(prefix), context);
  if (done && without_ttl > 1)
    print_warning(grouped(without_ttl) + " keys are exported without their leases", context);
  if (done && leased > 0 && !keeps_leases)
    print_note("this format has no leases; keys that would no longer expire after an import: " +
                   grouped(leased),
               context, "--format jsonl keeps leases");
  return done;
}

Exported ExportVerb::write_text(const Context& context) const {
  auto sink = TRY(Sink::open(path, is_standard_output(path), context.console));
  const auto state = TRY(load(context));
  std::string text;
  TextKeyWriter writer({format(), exact}, text);
  const auto flush = [&] {
    if (is_standard_output(path) && context.console.out_is_terminal) {
      text = format() == "csv" ? for_terminal(text) : json_for_terminal(text);
    }
    Result<void> written = sink.append(text);
    text.clear();
    return written;
  };
  Exported listed = for_each_key(state, context, [&](const ExportedKey& item) -> Exported {
    constexpr std::size_t kBufferBytes = 256 << 10;
    if (const auto added = writer.add(item); !added)
      return std::unexpected(Failure{ExitCode::kFailed, added.error().message});
    if (text.size() < kBufferBytes) return {};
    const Result<void> written = flush();
    return written ? Exported() : std::unexpected(unwritable(written.error()));
  });
  if (!listed) return listed;
  writer.finish();
  Result<void> written = flush();
  if (written) written = sink.finish();
  if (written && writer.guarded_cells() > 0) {
    print_note("cells that a spreadsheet would run got an apostrophe in front: " +
                   grouped(writer.guarded_cells()),
               context, "'anchorctl import' removes it again; --exact writes cells as they are");
  }
  return written ? Exported() : std::unexpected(unwritable(written.error()));
}

Exported ExportVerb::write_files(const Context& context) const {
  TRY(check_vacant(path));
  // Signals wait while the directory is written, so the source is read first.
  const auto state = TRY(load(context));
  return create_directory_with(
      path, [&](const std::string& directory, const CheckSignals& check_signals) {
        return for_each_key(state, context, [&](const ExportedKey& item) {
          const Result<void> written = write_key_file(directory, item.key, item.value);
          return written ? check_signals() : std::unexpected(unwritable(written.error()));
        });
      });
}

Exported ExportVerb::write_database(const Context& context) const {
  if (is_standard_output(path) && context.console.out_is_terminal)
    return std::unexpected(snapshot_on_terminal("give -o FILE"));
  auto sink = TRY(Sink::open(path, is_standard_output(path), context.console));
  auto loaded = TRY(load(context));
  if (State& state = loaded) return export_for_etcd(*std::move(state), sink, context);
  auto state = download_state(source_flags.stale, context);
  return state ? export_for_etcd(*std::move(state), sink, context) : std::unexpected(state.error());
}

}  // namespace

Verbs export_verbs() {
  return make_verbs<ExportVerb>();
}

}  // namespace anchor::cli
