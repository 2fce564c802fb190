#include "sim/trace/shrink.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

#include "core/base/random.h"
#include "core/base/text.h"
#include "sim/trace/grammar.h"

namespace anchor::sim {
namespace {

using Lines = std::vector<TraceLine>;

template <typename Sequence>
auto place_in(Sequence& sequence, std::size_t place) {
  return sequence.begin() + static_cast<std::ptrdiff_t>(std::min(place, sequence.size()));
}

// Moves the lines from `first` on to an earlier time.
void bring_forward(Lines& lines, std::size_t first, Duration by) {
  for (auto line = place_in(lines, first); line != lines.end(); ++line) {
    if (line->at) *line->at -= by;
  }
}

Instant time_before(const Lines& lines, std::size_t place) {
  while (place > 0 && !lines[place - 1].at) --place;
  return place == 0 ? Instant() : *lines[place - 1].at;
}

// Returns the word with the servers after `gone` renumbered. `gone` is left out of a list, and
// otherwise replaced by `heir`.
std::string without_server(const std::string& word, std::size_t gone, std::size_t heir) {
  std::string list;
  for (const auto part : std::views::split(word, ',')) {
    std::string name(part.begin(), part.end());
    const auto number = name.starts_with('n') ? parse_number(name.substr(1)) : std::nullopt;
    if (number == gone + 1 && word.contains(',')) continue;
    if (number && *number > gone) name = id_of(*number == gone + 1 ? heir : *number - 2).name();
    list += (list.empty() ? "" : ",") + name;
  }
  return list;
}

// Removes each option with this keyword, such as "at n1", from a line.
void drop_option(Words& words, const std::string& keyword) {
  while (std::ranges::count(words, keyword) > 0) {
    const auto phrase = read_step(words, kMostServers);
    if (!phrase) return;
    const auto part =
        std::ranges::find(phrase->optional_parts, keyword,
                          [&](const Syntax::Span& span) { return words[span.begin]; });
    if (part == phrase->optional_parts.end()) return;
    words.erase(place_in(words, part->begin), place_in(words, part->end));
  }
}

bool is_client_work(const TraceLine& line) {
  const auto phrase = read_step(line.words, kMostServers);
  const auto* action = phrase ? std::get_if<Action>(&phrase->step.what) : nullptr;
  return action != nullptr && is_of_client(*action) && !std::holds_alternative<Connect>(*action);
}

// Removing a line changes the timing of all that follows, so a failure may vanish by chance. Where
// systematic passes are stuck, random cuts with other seeds therefore get a try.
class Shrinker {
 public:
  Shrinker(Trace trace, Failure failure, const ShrinkOptions& options)
      : best_(std::move(trace)), failure_(std::move(failure)), options_(options) {}

  Trace run() {
    cut_tail();
    leave_time();
    constexpr std::size_t kFew = 12;
    constexpr std::size_t kMany = 150;
    for (std::size_t idle_rounds = 0;
         idle_rounds < (best_.line_count() <= kFew ? 1 : best_.line_count() / 4) &&
         options_.may_go_on();) {
      const auto before = size();
      if (idle_rounds == 0) {
        drop_faults();
        drop_verbs();
        drop_options();
        drop_lines();
        drop_settings();
        drop_servers();
        if (best_.lines.size() < kMany) simplify();
      }
      if (size() == before) gamble();
      idle_rounds = size() == before ? idle_rounds + 1 : 0;
    }
    drop_invalid_lines(best_);
    return std::move(best_);
  }

 private:
  std::pair<std::size_t, std::size_t> size() const {
    std::size_t words = best_.setup.nodes + best_.setup.spares;
    for (const TraceLine& line : best_.lines) words += line.words.size();
    return {best_.line_count(), words};
  }

  // Keeps the candidate if it fails for the same cause.
  bool attempt(Trace candidate) {
    if (!options_.may_go_on() || !check_setup(candidate.setup)) return false;
    auto failure = options_.test(candidate);
    if (!failure || failure->cause != failure_.cause) return false;
    best_ = std::move(candidate);
    failure_ = *std::move(failure);
    cut_tail();
    return true;
  }

  // Leaves some time after the failure, for candidates that fail a little later.
  Instant latest_end() const {
    const Instant later = failure_.at + 4 * best_.setup.raft.election_timeout;
    return std::min<Instant>(std::chrono::ceil<std::chrono::seconds>(later),
                             Instant(Syntax::kLongest));
  }

  // A recorded run ends at the moment of its failure.
  void leave_time() {
    if (best_.lines.empty() || best_.lines.back().verb() != "end") return;
    Trace candidate = best_;
    candidate.lines.back().at = latest_end();
    attempt(std::move(candidate));
  }

  // Drops what follows the failure.
  void cut_tail() {
    Lines& lines = best_.lines;
    const auto later =
        std::ranges::find_if(lines, [&](const TraceLine& line) { return line.at > failure_.at; });
    if (later == lines.end()) return;
    const Instant end = std::min(latest_end(), time_before(lines, lines.size()));
    lines.erase(later, lines.end());
    lines.push_back({end, {"end"}});
  }

  // The last line tells how long the run goes on, and always stays.
  std::size_t removable() const { return best_.lines.empty() ? 0 : best_.lines.size() - 1; }

  template <typename Gone>
  Trace without_lines(const Gone& gone) const {
    Trace candidate{best_.setup};
    for (std::size_t i = 0; i < best_.lines.size(); ++i) {
      if (i == removable() || !gone(i)) candidate.lines.push_back(best_.lines[i]);
    }
    return candidate;
  }

  Trace without_span(std::size_t first, std::size_t count, bool closes_gap) const {
    const std::size_t end = std::min(first + count, removable());
    Trace candidate = without_lines([&](std::size_t i) { return i >= first && i < end; });
    if (closes_gap)
      bring_forward(candidate.lines, first,
                    time_before(best_.lines, end) - time_before(best_.lines, first));
    return candidate;
  }

  // Many bugs need no fault. Without any, the rest no longer depends on chance.
  void drop_faults() {
    Trace candidate = without_lines([&](std::size_t i) { return !is_client_work(best_.lines[i]); });
    for (TraceLine& line : candidate.lines) drop_option(line.words, "at");
    for (const bool keeps_limits : {false, true}) {
      candidate.setup = keeps_limits ? best_.setup : Setup();
      candidate.setup.background = {};
      if (candidate.line_count() < best_.line_count() && attempt(candidate)) return;
    }
  }

  // Drops the options that tie requests to other lines or to timing, from all lines at once.
  void drop_options() {
    for (const std::string keyword : {"as", "session", "lease", "timeout", "at"}) {
      Trace candidate = best_;
      for (TraceLine& line : candidate.lines) drop_option(line.words, keyword);
      if (!std::ranges::equal(candidate.lines, best_.lines, {}, &TraceLine::words,
                              &TraceLine::words))
        attempt(std::move(candidate));
    }
  }

  // Drops all lines of a kind at once, the most frequent kinds first.
  void drop_verbs() {
    std::map<std::string, std::size_t> counts;
    for (std::size_t i = 0; i < removable(); ++i) ++counts[best_.lines[i].verb()];
    std::vector<std::pair<std::size_t, std::string>> verbs;
    for (const auto& [verb, count] : counts) {
      if (count > 1) verbs.emplace_back(count, verb);
    }
    std::ranges::sort(verbs, std::ranges::greater());
    for (const auto& each : verbs) {
      Trace candidate =
          without_lines([&](std::size_t i) { return best_.lines[i].verb() == each.second; });
      if (candidate.lines.size() < best_.lines.size()) attempt(std::move(candidate));
    }
  }

  // Delta debugging (Zeller and Hildebrandt, 2002). A long trace is not searched line by line.
  void drop_lines() {
    constexpr std::size_t kMostSpans = 64;
    for (std::size_t count = (removable() + 1) / 2; count > 0;
         count = count == 1 ? 0 : (count + 1) / 2) {
      if (removable() > kMostSpans * count) return;
      for (std::size_t first = 0; first < removable() && options_.may_go_on();) {
        if (!attempt(without_span(first, count, false)) &&
            (count == 1 || !attempt(without_span(first, count, true))))
          first += count;
      }
    }
  }

  Trace without_settings(std::size_t first, std::size_t count) const {
    Trace candidate{{}, best_.lines};
    const std::vector<Words> settings = write_settings(best_.setup);
    for (std::size_t i = 0; i < settings.size(); ++i) {
      const bool of_cluster = settings[i].front() == "seed" || settings[i].front() == "servers" ||
                              settings[i].front() == "spares";
      if (i < first || i >= first + count || (of_cluster && count > 1))
        static_cast<void>(read_setting(settings[i], candidate.setup));
    }
    return candidate;
  }

  void drop_settings() {
    for (const std::size_t count : {100, 4, 2, 1}) {
      for (std::size_t first = 0; first < write_settings(best_.setup).size();) {
        Trace candidate = without_settings(first, count);
        if (candidate.line_count() == best_.line_count() || !attempt(std::move(candidate)))
          first += count;
      }
    }
  }

  Trace without_server_number(std::size_t gone) {
    Trace candidate = best_;
    Setup& setup = candidate.setup;
    --(gone < setup.nodes ? setup.nodes : setup.spares);
    const std::size_t heir = random_.below(std::max<std::size_t>(1, setup.nodes));
    for (TraceLine& line : candidate.lines) {
      for (std::string& word : line.words) {
        if (word.starts_with('n') || word.contains(",n")) word = without_server(word, gone, heir);
      }
    }
    return candidate;
  }

  void drop_servers() {
    for (std::size_t gone = best_.setup.nodes + best_.setup.spares; gone-- > 0;)
      attempt(without_server_number(gone));
  }

  // Drops options and parts of transactions, shrinks crowds, and rounds the times.
  void simplify() {
    for (std::size_t i = 0; i < best_.lines.size(); ++i) {
      simplify_line(i);
      if (i < best_.lines.size()) shrink_crowd(i);
    }
    for (std::size_t i = 0; i < best_.lines.size(); ++i) {
      const Duration gap = best_.lines[i].at.value_or(Instant()) - time_before(best_.lines, i);
      if (gap < 1s) continue;
      Trace candidate = best_;
      bring_forward(candidate.lines, i, gap / 2);
      if (i < removable()) attempt(std::move(candidate));
    }
    Trace rounded = best_;
    for (TraceLine& line : rounded.lines) {
      if (line.at) line.at = std::chrono::floor<std::chrono::milliseconds>(*line.at);
    }
    attempt(std::move(rounded));
  }

  void simplify_line(std::size_t i) {
    // The parts are counted from the last, so that one that stays is not tried again.
    for (std::size_t kept = 0; i < best_.lines.size();) {
      const auto phrase = read_step(best_.lines[i].words, kMostServers);
      if (!phrase || kept >= phrase->optional_parts.size()) return;
      const auto [begin, end] = phrase->optional_parts[phrase->optional_parts.size() - 1 - kept];
      Trace candidate = best_;
      Words& words = candidate.lines[i].words;
      words.erase(place_in(words, begin), place_in(words, end));
      if (!attempt(std::move(candidate))) ++kept;
    }
  }

  void shrink_crowd(std::size_t i) {
    while (i < best_.lines.size()) {
      Trace candidate = best_;
      Words& words = candidate.lines[i].words;
      const auto option = std::ranges::find(words, "clients");
      const auto count = words.end() - option > 1 ? parse_number(option[1]) : std::nullopt;
      if (!count || *count < 4) return;
      option[1] = std::to_string(*count / 2);
      if (!attempt(std::move(candidate))) return;
    }
  }

  Trace any_smaller() {
    const std::size_t count = 1 + random_.below(1 + removable() / 3);
    const std::size_t first = random_.below(1 + removable() - std::min(count, removable()));
    switch (random_.below(8)) {
      case 0:
        return without_settings(random_.below(1 + write_settings(best_.setup).size()), 1);
      case 1:
        return without_server_number(random_.below(best_.setup.nodes + best_.setup.spares));
      case 2:
      case 3:
        return without_lines(
            [&](std::size_t /*line*/) { return random_.below(removable()) < count; });
      case 4:
        return without_lines([&](std::size_t i) {
          return best_.lines[i].verb() == best_.lines[first].verb() && random_.one_in(2);
        });
      default:
        return without_span(first, count, random_.one_in(2));
    }
  }

  void gamble() {
    constexpr int kTries = 100;
    for (int tries = 0; tries < kTries && options_.may_go_on(); ++tries) {
      Trace candidate = any_smaller();
      const bool smaller =
          candidate.line_count() < best_.line_count() || candidate.setup.nodes < best_.setup.nodes;
      if (best_.setup.seed != Setup().seed && random_.one_in(2))
        candidate.setup.seed = 2 + random_.below(10'000);
      if (smaller && attempt(std::move(candidate)) && best_.lines.size() > 60) tries = 0;
    }
  }

  Trace best_;
  Failure failure_;
  const ShrinkOptions& options_;
  Random random_{1};
};

}  // namespace

std::string cause_of(const Violation& violation) {
  return violation.invariant == "assertion"
             ? "assertion " + violation.detail.substr(0, violation.detail.find(' '))
             : violation.invariant;
}

Trace shrink(Trace trace, const Failure& failure, const ShrinkOptions& options) {
  return Shrinker(std::move(trace), failure, options).run();
}

}  // namespace anchor::sim
