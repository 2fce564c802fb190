#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "cli/context.h"
#include "cli/http/answer.h"
#include "cli/http/client.h"
#include "cli/input.h"
#include "cli/output.h"
#include "cli/verbs/atomic_file.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"
#include "core/raft/configuration.h"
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

// Prints the fields that are text or numbers, one per line.
void print_fields(const Json& fields, const Context& context) {
  std::vector<std::vector<Cell>> rows;
  for (const auto& [name, value] : fields.items()) {
    if (value.is_structured()) continue;
    rows.push_back({{name}, {value.is_string() ? value.get<std::string>() : value.dump()}});
  }
  print_table(rows, context);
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
  for (const kv::Setting& setting : kv::kSettings) json[setting.name] = settings.*setting.value;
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
  Json json = summary_json(snapshot.file, store.revision(), store.digest());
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

// Before a server sends a snapshot, it reads the whole snapshot.
constexpr Duration kLongestPreparation = std::chrono::minutes(10);

Failure local(const Error& error) {
  return {ExitCode::kLocalFile, error.message,
          "is there enough space, and do you have write permission?"};
}

// Returns whether the path refers to standard output, for example /dev/stdout.
bool is_standard_output(const std::string& path) {
  struct stat named{};
  struct stat output{};
  return ::stat(path.c_str(), &named) == 0 && ::fstat(STDOUT_FILENO, &output) == 0 &&
         named.st_dev == output.st_dev && named.st_ino == output.st_ino;
}

// The destination of a snapshot: a regular file, or a stream, which is a pipe, a device or standard
// output.
class Sink {
 public:
  static std::expected<Sink, Failure> open(const std::string& path, bool to_output,
                                           Console& console) {
    if (to_output) return Sink(&console.out);
    std::error_code unknown;
    const auto status = std::filesystem::status(path, unknown);
    const bool streams = std::filesystem::exists(status) &&
                         !std::filesystem::is_regular_file(status) &&
                         !std::filesystem::is_directory(status);
    if (streams) {
      auto stream = std::make_unique<std::ofstream>(path, std::ios::binary);
      if (!*stream) return std::unexpected(local(io::system_error("cannot open " + path, errno)));
      return Sink(std::move(stream));
    }
    auto file = AtomicFile::create(path);
    if (!file) return std::unexpected(local(file.error()));
    return Sink(*std::move(file));
  }

  Result<void> append(std::string_view bytes) {
    if (file_) return file_->append(as_bytes(bytes));
    streamed_ = true;
    stream_->write(bytes.data(), std::ssize(bytes));
    return written();
  }
  // Discards what was appended. Returns false if that is not possible.
  bool restart() { return file_ ? file_->restart().has_value() : !streamed_; }
  Result<void> finish() {
    if (file_) return file_->finish();
    stream_->flush();
    return written();
  }

 private:
  explicit Sink(std::ostream* stream) : stream_(stream) {}
  explicit Sink(std::unique_ptr<std::ofstream> stream)
      : opened_(std::move(stream)), stream_(opened_.get()) {}
  explicit Sink(std::unique_ptr<AtomicFile> file) : file_(std::move(file)) {}

  Result<void> written() const {
    if (*stream_) return {};
    return opened_ ? failure("cannot write to the pipe or device") : failure(output_failed().cause);
  }

  std::unique_ptr<AtomicFile> file_;
  std::unique_ptr<std::ofstream> opened_;
  std::ostream* stream_ = nullptr;
  bool streamed_ = false;
};

class SaveVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {"snapshot save", "save all data of a server in a file, and verify it",
            "anchorctl snapshot save anchor.snap        prints revision, bytes and digest\n"
            "anchorctl snapshot save - | zstd > anchor.snap.zst\n"
            "anchorctl snapshot save backup-$(date +%F).snap --endpoints db2:10001"};
  }
  void declare(Arguments& arguments) override {
    arguments
        .text("file", "FILE|-",
              "the file, which is replaced only if all data was saved. -: standard output", path_)
        .required();
  }
  Result<void> check(const GlobalOptions&) const override {
    return path_.empty() ? failure("the name of the file is empty") : Result<void>();
  }
  ExitCode run(const Context& context) const override;

 private:
  std::expected<storage::SnapshotSummary, Failure> save_from(const std::string& endpoint,
                                                             Sink& sink,
                                                             const Context& context) const;

  std::string path_;
};

std::expected<storage::SnapshotSummary, Failure> SaveVerb::save_from(const std::string& endpoint,
                                                                     Sink& sink,
                                                                     const Context& context) const {
  const Duration timeout = context.options.timeout;
  // Check that the server responds, because the timeout for the snapshot itself is long.
  const auto alive = context.client.ask(endpoint, {.target = "/livez"}, {timeout, timeout});
  if (!alive) return std::unexpected(unreachable(endpoint + ": " + alive.error().cause));
  ProgressBar bar(context);
  storage::SnapshotScan scan;
  std::optional<Failure> failed;
  std::uint64_t done_bytes = 0;
  std::uint64_t all_bytes = 0;
  const auto unsound = [&](const std::string& reason) {
    return Failure{ExitCode::kFailed,
                   endpoint + ": after " + grouped(done_bytes) + " bytes of a snapshot: " + reason,
                   "nothing was saved; try again, or ask another server"};
  };
  const HttpRequestOut request{.target = "/backup",
                               .headers = {"Accept: application/octet-stream, application/json"},
                               .take_body =
                                   [&](std::string_view bytes) {
                                     const auto sound = scan.take(as_bytes(bytes));
                                     const auto written = sink.append(bytes);
                                     if (!sound) failed = unsound(sound.error().message);
                                     if (!written) failed = local(written.error());
                                     done_bytes += bytes.size();
                                     bar.draw_bytes("save", done_bytes, all_bytes);
                                     return !failed;
                                   },
                               .expect_bytes = [&](std::uint64_t bytes) { all_bytes = bytes; }};
  const auto reply = reply_or_failure(judge(
      endpoint, request, context.client.ask(endpoint, request, {timeout, kLongestPreparation})));
  if (failed) return std::unexpected(*failed);
  if (!reply) return std::unexpected(reply.error());
  const auto summary = scan.finish();
  if (!summary) return std::unexpected(unsound(summary.error().message));
  if (const auto finished = sink.finish(); !finished) {
    return std::unexpected(local(finished.error()));
  }
  return *summary;
}

ExitCode SaveVerb::run(const Context& context) const {
  const bool to_output = path_ == "-" || is_standard_output(path_);
  if (to_output && context.console.out_is_terminal) {
    return report({ExitCode::kUsage, "a snapshot is binary data, and standard output is a terminal",
                   "redirect standard output, or name a file"},
                  context);
  }
  auto sink = Sink::open(path_, to_output, context.console);
  if (!sink) return report(sink.error(), context);
  std::optional<Failure> failure;
  for (const std::string& endpoint : context.options.endpoints) {
    const auto saved = save_from(endpoint, *sink, context);
    if (saved) {
      // If the snapshot goes to standard output, the summary goes to standard error.
      const Console& given = context.console;
      Console console{
          .in = given.in, .out = to_output ? given.error : given.out, .error = given.error};
      if (!to_output || !context.options.quiet) {
        print_summary(*saved, {context.options, console, context.client});
      }
      return ExitCode::kOk;
    }
    if (failure) print_note(failure->cause, context);
    failure = saved.error();
    // Another server would not help against a local error.
    if (failure->code == ExitCode::kLocalFile || !sink->restart()) break;
  }
  return report(*failure, context);
}

class InspectVerb final : public Verb {
 public:
  VerbHelp help() const override {
    return {
        "snapshot inspect", "verify a snapshot file, and describe its content",
        "anchorctl snapshot inspect anchor.snap     needs no server; exits 10 if it is damaged\n"
        "zstd -dc anchor.snap.zst | anchorctl snapshot inspect -"};
  }
  void declare(Arguments& arguments) override {
    arguments.text("file", "FILE|-", "the file; -: read it from standard input", path_).required();
  }
  bool asks_servers() const override { return false; }
  ExitCode run(const Context& context) const override;

 private:
  std::string path_;
};

// Reads a snapshot and verifies it. Builds the complete state, so it needs as much memory as a
// server.
std::expected<storage::Snapshot, Failure> read_snapshot(std::istream& from, const std::string& name,
                                                        std::uint64_t size_bytes,
                                                        ProgressBar& bar) {
  constexpr std::size_t kPieceBytes = 1 << 20;
  storage::SnapshotReader reader;
  codec::FrameGatherer frames(storage::kSnapshotFrameBytes);
  std::uint64_t read_bytes = 0;
  std::uint64_t sound_bytes = 0;  // the total size of valid frames
  const auto damaged = [&](const std::string& reason) {
    return std::unexpected(
        Failure{ExitCode::kLocalFile,
                name + ": damaged, or not a snapshot, from byte " + std::to_string(sound_bytes) +
                    " on: " + reason,
                "use another backup, or make one with 'anchorctl snapshot save'"});
  };
  std::string piece(kPieceBytes, '\0');
  while (from) {
    from.read(piece.data(), std::ssize(piece));
    // A directory can be opened, but reading it fails.
    if (from.bad()) return std::unexpected(unreadable(name, errno));
    ByteView rest = as_bytes(std::string_view(piece).substr(0, std::size_t(from.gcount())));
    read_bytes += rest.size();
    while (!rest.empty()) {
      const auto frame = frames.take(rest);
      if (!frame) return damaged(frame.error().message);
      if (!*frame) break;
      if (const auto taken = reader.take((*frame)->view()); !taken) {
        return damaged(taken.error().message);
      }
      sound_bytes += (*frame)->size();
    }
    bar.draw_bytes("verify", read_bytes, size_bytes);
  }
  if (sound_bytes != read_bytes) return damaged("the data ends in the middle of a frame");
  auto snapshot = reader.finish();
  if (!snapshot) return damaged(snapshot.error().message);
  return *std::move(snapshot);
}

ExitCode InspectVerb::run(const Context& context) const {
  const bool from_input = path_ == "-";
  std::ifstream file;
  std::uint64_t size_bytes = 0;
  if (!from_input) {
    file.open(path_, std::ios::binary);
    if (!file) return report(unreadable(path_, errno), context);
    std::error_code unknown;  // for example, because it is a pipe
    const auto size = std::filesystem::file_size(path_, unknown);
    if (!unknown) size_bytes = size;
  }
  ProgressBar bar(context);
  const auto snapshot = from_input ? read_snapshot(context.console.in, "standard input", 0, bar)
                                   : read_snapshot(file, path_, size_bytes, bar);
  bar.erase();
  if (!snapshot) return report(snapshot.error(), context);
  print_snapshot(*snapshot, context);
  return ExitCode::kOk;
}

}  // namespace

Verbs snapshot_verbs() {
  return make_verbs<SaveVerb, InspectVerb>();
}

}  // namespace anchor::cli
