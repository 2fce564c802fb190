#include "cli/incidents/bug_report_file.h"

#define ZLIB_CONST
#include <zlib.h>

#include <algorithm>
#include <array>
#include <type_traits>
#include <utility>

#include "cli/files/text_input.h"
#include "cli/files/unpacked_input.h"
#include "cli/incidents/bug_report_fields.h"
#include "core/base/assert.h"
#include "core/base/program_version.h"
#include "core/base/text.h"
#include "io/diagnosis/record/record_reader.h"
#include "io/text/json_parser.h"

namespace anchor::cli {
namespace {

constexpr std::string_view kBugReportType = "anchor_bug_report";
constexpr std::uint64_t kBugReportFormat = 1;
constexpr std::ptrdiff_t kMostBugReportLines = 500'000;

// By record::Ending and by MissingRecord::Why.
constexpr auto kEndingWords = std::to_array<std::string_view>(
    {"unknown", "stopped", "failed", "crashed", "killed", "machine_restarted"});
constexpr auto kWhyWords =
    std::to_array<std::string_view>({"unreachable", "keeps_none", "denied", "failed"});

Result<void> check_bug_report_size(std::size_t bytes, std::ptrdiff_t lines) {
  if (bytes <= kMostBugReportBytes && lines <= kMostBugReportLines) return {};
  return failure(
      "it is too large: a file for a bug report unpacks to at most 128 MiB and 500,000 lines",
      Error::Kind::kLimit);
}

// --- Writing -------------------------------------------------------------------------------------

class BugReportWriter {
 public:
  std::string text_of(const Evidence& evidence) && {
    add(kBugReportType, {{"format", kBugReportFormat},
                         {"version", program_version()},
                         {"build_commit", program_commit()},
                         {"from_ms", evidence.period.from_ms},
                         {"until_ms", evidence.period.until_ms}});
    for (const MissingRecord& missing : evidence.missing) {
      add("missing",
          {{"member", missing.member}, {"why", kWhyWords.at(std::to_underlying(missing.why))}});
    }
    for (const auto& [member, status] : evidence.statuses)
      add("status", {{"member", member}, {"status", allowed_status(status)}});
    for (const record::Record& record : evidence.records) {
      add("record", {{"member", record.member},
                     {"cluster_id", record.cluster_id},
                     {"damaged_bytes", record.damaged_bytes},
                     {"dropped_events", record.dropped_events}});
      for (const record::Run& run : record.runs) add_run(run);
    }
    add("end", {{"lines", lines_}});
    return std::move(text_);
  }

 private:
  void add(std::string_view type, const io::Json& fields) {
    io::Json line{{"type", type}};
    line.update(fields);
    text_ += line.dump(-1, ' ', /*ensure_ascii=*/true, io::Json::error_handler_t::replace) + "\n";
    ++lines_;
  }

  void add_run(const record::Run& run) {
    io::Json options = io::Json::object();
    for (const auto& [name, value] : run.options) {
      if (io::Json kept = allowed_option(name, value); !kept.is_null())
        options[name] = std::move(kept);
    }
    add("run", {{"started_ms", run.started_ms},
                {"last_ms", run.last_ms},
                {"ending", kEndingWords.at(std::to_underlying(run.ending))},
                {"code", run.code},
                {"version", run.version},
                {"options", options}});
    for (const record::Sample& sample : run.samples) add_sample(sample);
    for (const record::LeaderChange& change : run.leader_changes) {
      add("leader", {{"time_ms", change.time_ms},
                     {"term", change.term},
                     {"leader", change.leader},
                     {"campaigns", change.campaigns},
                     {"handed_over", change.handed_over}});
    }
    for (const record::Event& event : run.events) add("event", allowed_event(event, pseudonyms_));
    for (const record::Verdict& verdict : run.verdicts)
      add("verdict", {{"time_ms", verdict.time_ms}, {"health", allowed_word(verdict.health)}});
    add_metrics(run);
  }

  void add_metrics(const record::Run& run) {
    std::map<std::string, double> written;
    for (const auto& metrics : run.metrics) {
      nlohmann::json changed;
      for (const auto& [series, value] : metrics.values) {
        const auto [last, is_new] = written.try_emplace(series, value);
        if ((std::exchange(last->second, value) != value || is_new) && is_allowed_series(series))
          changed[series] = value;
      }
      if (!changed.empty()) add("metrics", {{"time_ms", metrics.time_ms}, {"values", changed}});
    }
  }

  void add_sample(const record::Sample& sample) {
    io::Json line{{"end_ms", sample.end_ms}, {"length_ms", sample.length_ms}};
    for (std::size_t i = 0; i < record::kFigures.size(); ++i) {
      if (sample.figures[i] != 0)
        line["figures"][std::string(record::kFigures[i].name)] = sample.figures[i];
    }
    for (const record::Link& link : sample.links) {
      io::Json item{{"peer", link.peer}};
      record::for_each_link_figure([&](const char* name, auto field) { item[name] = link.*field; });
      line["links"].push_back(std::move(item));
    }
    if (const record::BusiestClient& client = sample.busiest; !client.kind.empty()) {
      line["busiest"] = {
          {"kind", allowed_word(client.kind)},
          {"name", client.name.empty() ? "" : pseudonyms_.of(client.kind, client.name)},
          {"requests", client.requests},
          {"work", client.work},
          {"percent", client.percent}};
    }
    add("sample", line);
  }

  Pseudonyms pseudonyms_;
  std::string text_;
  std::uint64_t lines_ = 0;
};

std::string packed_with_gzip(std::string_view text) {
  constexpr int kWindowBitsWithHeader = 16 + MAX_WBITS;
  z_stream stream{};
  const int begun = deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, kWindowBitsWithHeader,
                                 MAX_MEM_LEVEL, Z_DEFAULT_STRATEGY);
  ANCHOR_ASSERT(begun == Z_OK, "out of memory");
  std::string packed(deflateBound(&stream, text.size()), '\0');
  stream.next_in = reinterpret_cast<const Bytef*>(text.data());
  stream.avail_in = static_cast<uInt>(text.size());
  stream.next_out = reinterpret_cast<Bytef*>(packed.data());
  stream.avail_out = static_cast<uInt>(packed.size());
  const int ended = deflate(&stream, Z_FINISH);
  ANCHOR_ASSERT(ended == Z_STREAM_END);
  packed.resize(stream.total_out);
  deflateEnd(&stream);
  return packed;
}

// --- Reading -------------------------------------------------------------------------------------

// The fields of an object in a line. A field that is missing or invalid sets `problem`.
class CheckedFields {
 public:
  static constexpr std::size_t kMostItems = 256;

  CheckedFields(const io::JsonValue& object, std::string& problem)
      : object_(object), problem_(problem) {}

  const io::JsonValue* find(std::string_view name) const { return object_.field(name); }
  std::uint64_t number(std::string_view name) const { return get<std::uint64_t>(name); }
  bool flag(std::string_view name) const { return get<bool>(name); }
  // A time, or a span of time. The limit lies in the year 2248, and keeps sums from overflowing.
  std::uint64_t time(std::string_view name) const {
    const std::uint64_t ms = number(name);
    return std::cmp_less_equal(ms, kMostMs) ? ms : invalid<std::uint64_t>(name);
  }
  std::int64_t difference(std::string_view name) const {
    const io::JsonValue* field = find(name);
    const auto* negative = field != nullptr ? std::get_if<std::int64_t>(&field->content) : nullptr;
    if (negative == nullptr) return static_cast<std::int64_t>(time(name));
    return *negative >= -kMostMs ? *negative : invalid<std::int64_t>(name);
  }
  std::string text(std::string_view name) const {
    constexpr std::size_t kMostFieldBytes = 1024;
    const auto found = get<std::string_view>(name);
    return found.size() <= kMostFieldBytes ? std::string(found) : invalid<std::string>(name);
  }
  template <typename Enum>
  Enum word(std::string_view name, std::span<const std::string_view> words) const {
    const auto found = std::ranges::find(words, get<std::string_view>(name));
    return found != words.end() ? static_cast<Enum>(found - words.begin()) : invalid<Enum>(name);
  }
  // Returns the parts of an optional list or object.
  std::span<const io::JsonValue> items(std::string_view name) const {
    const io::JsonValue* field = find(name);
    if (field == nullptr) return {};
    if (std::holds_alternative<io::JsonValue::Container>(field->content) &&
        field->child_count <= kMostItems)
      return field->children();
    return invalid<std::span<const io::JsonValue>>(name);
  }
  CheckedFields of(const io::JsonValue& part) const { return {part, problem_}; }

 private:
  static constexpr std::int64_t kMostMs = std::int64_t{1} << 43;

  template <typename T>
  T get(std::string_view name) const {
    const io::JsonValue* field = find(name);
    const T* value = field != nullptr ? std::get_if<T>(&field->content) : nullptr;
    return value != nullptr ? *value : invalid<T>(name);
  }
  template <typename T>
  T invalid(std::string_view name) const {
    if (problem_.empty()) problem_ = "the field " + in_quotes(name) + " is missing or invalid";
    return T{};
  }

  const io::JsonValue& object_;
  std::string& problem_;
};

record::Link link_in(const CheckedFields& item) {
  record::Link link{.peer = item.text("peer")};
  record::for_each_link_figure([&]<typename T>(std::string_view name, T record::Link::* field) {
    if constexpr (std::is_same_v<T, bool>) {
      link.*field = item.flag(name);
    } else if constexpr (std::is_signed_v<T>) {
      link.*field = item.difference(name);
    } else {
      link.*field = name.ends_with("_ms") ? item.time(name) : item.number(name);
    }
  });
  return link;
}

record::Sample sample_in(const CheckedFields& line) {
  record::Sample sample{.end_ms = line.time("end_ms")};
  sample.length_ms = std::min(line.time("length_ms"), sample.end_ms);
  for (const io::JsonValue& item : line.items("figures")) {
    if (const auto figure = record::Figure::named(item.name))
      sample[*figure] = line.of(*line.find("figures")).number(item.name);
  }
  for (const io::JsonValue& item : line.items("links")) {
    sample.links.push_back(link_in(line.of(item)));
  }
  std::ranges::sort(sample.links, {}, &record::Link::peer);
  if (const io::JsonValue* busiest = line.find("busiest")) {
    const CheckedFields client = line.of(*busiest);
    sample.busiest = {.kind = client.text("kind"),
                      .name = client.text("name"),
                      .requests = client.number("requests"),
                      .work = client.number("work"),
                      .percent = client.number("percent")};
  }
  return sample;
}

// Skips types that it does not know, which later versions may add.
void add_line_to_run(std::string_view type, const CheckedFields& line, record::Run& run) {
  if (type == "sample") {
    run.samples.push_back(sample_in(line));
  } else if (type == "leader") {
    run.leader_changes.push_back({.time_ms = line.time("time_ms"),
                                  .term = line.number("term"),
                                  .leader = line.text("leader"),
                                  .campaigns = line.flag("campaigns"),
                                  .handed_over = line.flag("handed_over")});
  } else if (type == "event") {
    run.events.push_back({.time_ms = line.time("time_ms"),
                          .level = line.text("level"),
                          .kind = line.find("event") != nullptr ? line.text("event") : ""});
  } else if (type == "verdict") {
    run.verdicts.push_back({.time_ms = line.time("time_ms"), .health = line.text("health")});
  }
}

class BugReportReader {
 public:
  Result<Evidence> read(std::string_view text) && {
    constexpr std::size_t kMostLineBytes = std::size_t{1} << 20;
    io::JsonParser parser;
    for (std::uint64_t number = 1; !text.empty(); ++number) {
      const std::string_view line = text.substr(0, text.find('\n'));
      text.remove_prefix(std::min(line.size() + 1, text.size()));
      if (trimmed(line).empty()) continue;
      if (line.size() > kMostLineBytes) {
        problem_ = "it is longer than 1 MiB";
      } else if (const io::JsonValue* object = parser.parse(line)) {
        take({*object, problem_});
      } else {
        problem_ = text.empty() ? "it is truncated" : "it is not valid JSON";
      }
      if (!problem_.empty()) return failure("line " + std::to_string(number) + ": " + problem_);
      ++lines_;
    }
    if (!ended_) return failure("it is truncated: its last line is missing");
    for (record::Record& record : evidence_.records)
      std::ranges::for_each(record.runs, record::sort_by_time);
    return std::move(evidence_);
  }

 private:
  void take_heading(const CheckedFields& line) {
    if (const std::uint64_t format = line.number("format"); format > kBugReportFormat)
      problem_ = "the format " + std::to_string(format) + " needs a newer anchorctl";
    evidence_.period = {line.time("from_ms"), line.time("until_ms")};
    if (problem_.empty() && evidence_.period.from_ms >= evidence_.period.until_ms)
      problem_ = "its period is empty";
  }

  void take(const CheckedFields& line) {
    const std::string type = line.text("type");
    std::vector<record::Record>& records = evidence_.records;
    if (lines_ == 0) {
      take_heading(line);
    } else if (ended_) {
      problem_ = "there is more data after the end";
    } else if (records.size() + evidence_.missing.size() > CheckedFields::kMostItems) {
      problem_ = "there are too many members";
    } else if (type == "end") {
      ended_ = true;
      if (line.number("lines") != lines_) problem_ = "lines before it were removed or added";
    } else if (type == "missing") {
      evidence_.missing.push_back(
          {.member = line.text("member"), .why = line.word<MissingRecord::Why>("why", kWhyWords)});
    } else if (type == "record") {
      records.push_back({.member = line.text("member"),
                         .cluster_id = line.text("cluster_id"),
                         .damaged_bytes = line.number("damaged_bytes"),
                         .dropped_events = line.number("dropped_events")});
    } else if (type == "run" && !records.empty()) {
      records.back().runs.push_back({.started_ms = line.time("started_ms"),
                                     .last_ms = line.time("last_ms"),
                                     .ending = line.word<record::Ending>("ending", kEndingWords),
                                     .code = static_cast<int>(line.difference("code")),
                                     .version = line.text("version")});
    } else if (!records.empty() && !records.back().runs.empty()) {
      add_line_to_run(type, line, records.back().runs.back());
    } else if (type == "run" || type == "sample") {
      problem_ = "the lines are out of order";
    }
  }

  Evidence evidence_;
  std::string problem_;
  std::uint64_t lines_ = 0;
  bool ended_ = false;
};

// Unpacks everything first, so that the size and gzip's checksum are checked before any line.
Result<std::string> bug_report_text(std::istream& file) {
  UnpackedInput unpacked(file);
  if (const auto wrapping = describe_wrapping(unpacked.peek()))
    return failure("it is " + *wrapping);
  std::istream bytes(&unpacked);
  TextInput input(bytes);
  const bool empty = unpacked.peek().empty();
  const bool known = input.peek().substr(0, 1024).contains(kBugReportType);
  std::string text;
  std::ptrdiff_t lines = 0;
  for (std::string_view piece = input.peek(); known && !piece.empty(); piece = input.peek()) {
    lines += std::ranges::count(piece, '\n');
    TRY(check_bug_report_size(text.size() + piece.size(), lines));
    text += piece;
    input.skip(piece.size());
    input.end_record();
  }
  if (unpacked.error()) return std::unexpected(*unpacked.error());
  if (empty) return failure("it is empty");
  if (!known) return failure("it is not a file of 'anchorctl report --bug-report'");
  if (input.error()) return std::unexpected(*input.error());
  return text;
}

}  // namespace

Result<std::string> bug_report_of(const Evidence& evidence) {
  const std::string text = BugReportWriter().text_of(evidence);
  TRY(check_bug_report_size(text.size(), std::ranges::count(text, '\n')));
  return packed_with_gzip(text);
}

Result<Evidence> read_bug_report(std::istream& file) {
  const auto text = TRY(bug_report_text(file));
  return BugReportReader().read(text);
}

}  // namespace anchor::cli
