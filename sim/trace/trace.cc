#include "sim/trace/trace.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "core/base/text.h"
#include "sim/trace/format_one.h"
#include "sim/trace/grammar.h"
#include "sim/trace/synonyms.h"

namespace anchor::sim {
namespace {

constexpr std::string_view kMagic = "anchor-trace";
constexpr std::string_view kVersion = "2";
constexpr std::string_view kRecorded = "recorded";

// Checks steps in their order.
class StepReader {
 public:
  explicit StepReader(const Setup& setup) : servers_(setup.nodes + setup.spares) {}

  Result<void> take(const TraceLine& line) {
    if (line.at && *line.at < last_)
      return failure("the time is before that of an earlier line, " + time_word(last_ - Instant()));
    const auto phrase = TRY(read_step(line.words, servers_));
    for (const std::string& name : phrase.used_names) {
      if (!names_.contains(name))
        return failure("no earlier request is named " + harmless(in_quotes(name)));
    }
    if (!phrase.step.name.empty()) names_.insert(phrase.step.name);
    last_ = line.at.value_or(last_);
    return {};
  }

 private:
  std::size_t servers_;
  std::set<std::string> names_;
  Instant last_{};
};

class TraceParser {
 public:
  TraceParser() = default;
  explicit TraceParser(Trace begun) : trace_(std::move(begun)), begun_(true) {}

  Result<void> take(std::string_view text, std::size_t number) {
    if (text.contains('\0'))
      return failure("this is not text in UTF-8; save a trace in that encoding");
    std::string note;
    std::string_view comment;
    auto words = TRY(split_words(text, &note, &comment));
    story_.take_comment(comment);
    if (words.empty()) return {};
    if (!std::exchange(begun_, true)) {
      story_.end_head_line();
      if (words.back() == "1") format_one_.emplace(trace_.setup);
      return check_version(words);
    }
    if (format_one_ && !steps_) FormatOne::translate_settings(words);
    if (words.empty()) return {};
    TraceLine line{.words = std::move(words), .number = number};
    if (!note.empty()) trace_.notes.push_back({line, note});
    const bool of_head =
        is_setting(line.verb()) || SettingSynonyms::has(line.verb()) || is_recorded_mark(line);
    auto taken = of_head ? take_setting(line) : take_step(std::move(line));
    if (!taken && !note.empty()) return failure(taken.error().message + " (" + note + ")");
    return taken;
  }

  const Trace& so_far() const { return trace_; }

  Result<void> check_head() const {
    const auto valid = check_setup(trace_.setup);
    return valid
               ? valid
               : failure(std::to_string(last_setting_) + ": in the head: " + valid.error().message);
  }

  Result<Trace> finish() {
    if (!begun_) return failure("1: " + check_version({}).error().message);
    end_head();
    TRY(check_head());
    const Background& background = trace_.setup.background;
    if (background.straggler_ppm == 0) note_if_set("longest-straggler", "stragglers");
    if (!background.bandwidth.limited()) note_if_set("packet-loss", "bandwidth");
    if (background.drift_ppm == 0) note_if_set("drift-at-bound", "clock-drift");
    trace_.story = story_.finish();
    return std::move(trace_);
  }

 private:
  static bool is_recorded_mark(const TraceLine& line) {
    return line.words.size() == 1 && line.verb() == kRecorded;
  }

  void end_head() {
    if (steps_) return;
    if (format_one_) format_one_->end_head(trace_.setup);
    steps_.emplace(trace_.setup);
  }

  Result<void> take_setting(const TraceLine& line) {
    if (steps_)
      return failure(in_quotes(line.verb()) + " belongs to the head, before the first step");
    story_.end_head_line();
    if (is_recorded_mark(line)) {
      trace_.recorded = true;
      return {};
    }
    last_setting_ = line.number;
    for (const std::string& word : line.words) {
      if (!is_setting(word) && !SettingSynonyms::has(word)) continue;
      for (const std::string& name : SettingSynonyms::meanings(word)) {
        const auto [earlier, first] = settings_.try_emplace(name, line.number);
        if (first) continue;
        trace_.notes.push_back({{.words = {word}, .number = line.number},
                                "this replaces the " + in_quotes(name) + " of line " +
                                    std::to_string(earlier->second)});
      }
    }
    return is_setting(line.verb()) ? read_setting(line.words, trace_.setup)
                                   : synonyms_.read(line.words, trace_.setup);
  }

  void note_if_set(const std::string& setting, const std::string& missing) {
    if (const auto found = settings_.find(setting); found != settings_.end())
      trace_.notes.push_back({{.words = {setting}, .number = found->second},
                              in_quotes(setting) + " needs " + in_quotes(missing)});
  }

  Result<void> take_step(TraceLine written) {
    story_.end_step(written.number);
    if (written.verb().front() >= '0' && written.verb().front() <= '9') {
      const auto time = parse_duration(written.verb(), 0s, Syntax::kLongest);
      if (!time)
        return failure("the time " +
                       harmless(in_quotes(written.verb()) + ": " + time.error().message));
      written.at = Instant(*time);
      written.words.erase(written.words.begin());
    }
    end_head();
    if (format_one_) format_one_->translate_step(written.words);
    auto lines = TRY(without_synonyms(std::move(written), trace_.setup.nodes));
    for (TraceLine& line : lines) {
      TRY(steps_->take(line));
      if (line.verb() == "damage") trace_.setup.damaged_states = true;
      if (line.verb() == "jump-clock") trace_.setup.clock_jumps = true;
      trace_.lines.push_back(std::move(line));
    }
    return {};
  }

  static Result<void> check_version(const Words& words) {
    if (words.size() != 2 || words[0] != kMagic)
      return failure("a trace begins with the line 'anchor-trace " + std::string(kVersion) + "'");
    if (words[1] == "1" || words[1] == kVersion) return {};
    return failure("the trace has format " + harmless(in_quotes(words[1])) +
                   ", and this anchor-sim reads formats 1 and " + std::string(kVersion) +
                   "; use the version that wrote it");
  }

  Trace trace_;
  bool begun_ = false;
  std::size_t last_setting_ = 1;
  std::map<std::string, std::size_t> settings_;  // their lines
  SettingSynonyms synonyms_;
  StoryReader story_;
  std::optional<FormatOne> format_one_;
  std::optional<StepReader> steps_;
};

}  // namespace

std::size_t Trace::line_count() const {
  return (recorded ? 2 : 1) + write_settings(setup).size() + lines.size();
}

Result<Trace> parse_trace(std::string_view text) {
  if (text.starts_with("\xef\xbb\xbf")) text.remove_prefix(3);
  TraceParser parser;
  for (std::size_t number = 1; !text.empty(); ++number) {
    const std::size_t end = std::min(text.find_first_of("\r\n"), text.size());
    if (const auto taken = parser.take(text.substr(0, end), number); !taken)
      return failure(std::to_string(number) + ": " + taken.error().message);
    text.remove_prefix(std::min(text.size(), end + (text.substr(end).starts_with("\r\n") ? 2 : 1)));
  }
  return parser.finish();
}

Result<void> add_line(Trace& trace, std::string_view text, std::size_t number) {
  TraceParser parser(trace);
  auto taken = parser.take(text, number);
  if (taken) trace = parser.so_far();
  return taken;
}

std::string trace_text(const Trace& trace) {
  std::string text = std::string(kMagic) + " " + std::string(kVersion) + "\n";
  if (trace.recorded) text += std::string(kRecorded) + "\n";
  for (const Words& setting : write_settings(trace.setup)) text += join_words(setting) + "\n";
  const bool fine = std::ranges::any_of(trace.lines, [](const TraceLine& line) {
    return line.at && (*line.at - Instant()) % 1ms != 0us;
  });
  for (const TraceLine& line : trace.lines) {
    text +=
        (line.at ? seconds_word(*line.at, fine ? 6 : 3) + " " : "") + join_words(line.words) + "\n";
  }
  return text;
}

void drop_invalid_lines(Trace& trace) {
  StepReader reader(trace.setup);
  std::vector<TraceLine> valid;
  for (TraceLine& line : trace.lines) {
    if (reader.take(line)) valid.push_back(std::move(line));
  }
  trace.lines = std::move(valid);
}

}  // namespace anchor::sim
