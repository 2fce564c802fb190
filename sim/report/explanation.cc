#include "sim/report/explanation.h"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <ranges>
#include <utility>

#include "core/base/text.h"
#include "sim/checks/promises.h"
#include "sim/trace/words.h"

namespace anchor::sim {
namespace {

using Texts = std::vector<std::string>;

std::string when(Moment time) {
  return seconds_word(instant_of(time), 3);
}

std::string how_long(Duration time) {
  const auto micros = static_cast<std::uint64_t>(time.count());
  return grouped(micros / 1000) + (time < 10ms ? "." + std::to_string(micros / 100 % 10) : "") +
         " ms";
}

std::string how_many(std::uint64_t count, const std::string& noun) {
  return grouped(count) + " " + noun + (count == 1 ? "" : "s");
}

std::string padded(std::string text, std::size_t width) {
  text.resize(std::max(width, text.size() + 1), ' ');
  return text;
}

template <typename Tag>
std::string digits(Strong<Tag> number) {
  return std::to_string(number.value());
}

Texts last_of(Texts lines, std::size_t most) {
  if (lines.size() <= most + 1) return lines;
  const std::size_t left_out = lines.size() - most;
  lines.erase(lines.begin() + 1, lines.begin() + static_cast<std::ptrdiff_t>(left_out));
  lines.front() = "(" + grouped(left_out) + " earlier ones)";
  return lines;
}

Texts leaders_in(const Journal& journal) {
  Texts lines;
  // By node: its open line, and the term in which it leads.
  std::map<std::size_t, std::pair<std::size_t, raft::Term>> leading;
  for (const auto& [at, node, status, terms] : journal.states) {
    const bool leads = status.role == Journal::Role::kLeader;
    if (const auto open = leading.find(node);
        open != leading.end() && (!leads || open->second.second != status.term)) {
      lines[open->second.first] +=
          ", until it " +
          std::string(status.role == Journal::Role::kDown ? "crashed" : "stepped down") + " at " +
          when(at);
      leading.erase(open);
    }
    if (leads && leading.try_emplace(node, lines.size(), status.term).second)
      lines.push_back(padded(when(at), 9) + id_of(node).name() + " led in term " +
                      digits(status.term));
  }
  return lines.empty() ? Texts{"No server has led."} : last_of(lines, 6);
}

// Returns an empty text if no clock drifts by a whole percent.
std::string drift_text(const Journal& journal) {
  std::string text;
  for (std::size_t node = 0; node < journal.nodes; ++node) {
    const std::int32_t percent = journal.drifts_ppm[node] / 10'000;
    if (percent == 0) continue;
    text += (text.empty() ? "The clocks drift: " : ", ") + id_of(node).name() + " is " +
            std::to_string(std::abs(percent)) + (percent > 0 ? "% fast" : "% slow");
  }
  return text.empty() ? "" : text + ".";
}

Texts faults_in(const Journal& journal) {
  std::multimap<Moment, std::string> faults;
  for (const Journal::Note& note : journal.notes) {
    if (note.kind == Journal::NoteKind::kIncident || note.kind == Journal::NoteKind::kFault)
      faults.emplace(note.at, (note.node ? id_of(*note.node).name() + " " : "") + note.text);
  }
  for (const Journal::Links& links : journal.links)
    faults.emplace(links.at, links.cut.empty() ? "the network is whole again" : links.cut);
  Texts lines;
  std::string previous;
  for (const auto& [at, text] : faults) {
    if (text != std::exchange(previous, text)) lines.push_back(padded(when(at), 9) + text);
  }
  lines = last_of(lines, 12);

  const auto lost = std::ranges::count_if(journal.messages, [](const Journal::Message& each) {
    return each.fate == Fate::kLost || each.fate == Fate::kCorrupted;
  });
  if (lost > 0)
    lines.push_back(grouped(static_cast<std::uint64_t>(lost)) + " of " +
                    grouped(journal.messages.size()) + " messages were lost by chance.");
  return lines;
}

// With `unserved`, returns only requests that were refused or have no known outcome.
Texts calls_in(const Journal& journal, bool unserved) {
  Texts lines;
  const auto wanted = [&](const Journal::Call& call) {
    return !unserved || call.ending == Journal::Ending::kRefused ||
           call.ending == Journal::Ending::kUnknown;
  };
  for (const Journal::Call& call : journal.calls | std::views::filter(wanted))
    lines.push_back(padded(when(call.at), 9) + id_of(call.node).name() + ": " + call.text + " -> " +
                    call.answer);
  return last_of(lines, 5);
}

// Requires: there is a request.
std::string endings_text(const Journal& journal) {
  constexpr std::array kEndings{" ok", " failed", " refused", " with an unknown outcome",
                                " unanswered"};
  std::array<std::uint64_t, kEndings.size()> counts{};
  for (const Journal::Call& call : journal.calls)
    ++counts.at(static_cast<std::size_t>(call.ending));
  std::string text;
  for (std::size_t i = 0; i < counts.size(); ++i) {
    if (counts[i] > 0) text += (text.empty() ? ": " : ", ") + grouped(counts[i]) + kEndings[i];
  }
  const auto slowest = std::ranges::max_element(journal.calls, {}, &Journal::Call::latency);
  return how_many(journal.calls.size(), "request") + text + ". The longest wait was " +
         how_long(slowest->latency()) + ", at " + id_of(slowest->node).name() + " from " +
         when(slowest->at) + ".";
}

std::string failover_text(const Failover& failover) {
  const std::string time = how_long(instant_of(failover.ended) - instant_of(failover.began));
  const std::string fault = "'" + failover.fault + "' at " + when(failover.began);
  if (!failover.complete)
    return "No new write was acknowledged in the " + time + " from " + fault + " to the end.";
  return "The longest failover took " + time + ", from " + fault +
         " until a new write was acknowledged.";
}

Texts watches_in(const Journal& journal) {
  Texts lines;
  for (const Journal::Watching& watch : journal.watches) {
    lines.push_back(padded(when(watch.at), 9) + id_of(watch.node).name() + ": " + watch.text +
                    " -> " + how_many(watch.changes, "change") +
                    (watch.changes > 0 ? ", up to " + watch.last_change : "") + "; " + watch.state);
  }
  return last_of(lines, 3);
}

// The first such lines are listed, since the later ones often follow from them.
void add_reported_lines(const Journal& journal, std::string Journal::Step::* reason,
                        const char* title, const char* verdict, Explanation& page) {
  constexpr std::size_t kMost = 5;
  Texts lines;
  std::size_t count = 0;
  for (const Journal::Step& step : journal.steps) {
    if ((step.*reason).empty()) continue;
    if (++count <= kMost)
      lines.push_back(padded("line " + std::to_string(step.line), 9) + step.text + ": " +
                      step.*reason);
  }
  if (count == 0) return;
  if (count > kMost) lines.push_back("(" + grouped(count - kMost) + " more)");
  page.summary.push_back(how_many(count, "line") + " of the trace " + verdict);
  page.sections.push_back({title, std::move(lines)});
}

std::string log_text(const Journal::State& state) {
  constexpr std::size_t kMostTerms = 4;
  Texts parts;
  if (state.status.base != raft::Index())
    parts.push_back("snapshot to " + digits(state.status.base));
  for (std::size_t i = 0; i < state.terms.size(); ++i) {
    const auto [term, first] = state.terms[i];
    const raft::Index last =
        i + 1 < state.terms.size() ? state.terms[i + 1].second.previous() : state.status.last.index;
    parts.push_back(digits(first) + (first == last ? "" : "-" + digits(last)) + " of term " +
                    digits(term));
  }
  std::string text = parts.size() > kMostTerms ? "..." : "";
  for (const std::string& part :
       parts | std::views::drop(parts.size() - std::min(parts.size(), kMostTerms)))
    text += (text.empty() ? "" : ", ") + part;
  return text.empty() ? "empty" : text;
}

Texts servers_in(const Journal& journal) {
  std::map<std::size_t, const Journal::State*> last;
  for (const Journal::State& state : journal.states) last[state.node] = &state;
  Texts lines;
  for (const auto& [node, state] : last) {
    const Journal::Status& status = state->status;
    if (status.role == Journal::Role::kAbsent) continue;
    std::string role(role_name(status.role));
    if (status.trouble != Journal::Trouble::kNone)
      role += ", " + std::string(trouble_name(status.trouble));
    lines.push_back(padded(id_of(node).name(), 4) + padded(role, 18) +
                    padded("term " + digits(status.term), 9) +
                    padded("commit " + digits(status.commit), 12) + "log: " + log_text(*state));
  }
  return lines;
}

Texts entries_at(const Journal& journal, raft::Index index) {
  Texts lines;
  for (auto at = journal.entries.lower_bound({index, {}});
       at != journal.entries.end() && at->first.first == index; ++at) {
    const Journal::Entry& entry = at->second;
    lines.push_back(
        padded(when(entry.at), 9) + id_of(entry.node).name() + " appended it in term " +
        digits(at->first.second) + ": " + entry.text +
        (entry.committed ? "; committed at " + when(*entry.committed) : "; not committed"));
  }
  return last_of(lines, 4);
}

std::optional<raft::Index> index_in(std::string_view detail) {
  constexpr std::string_view kWord = "index ";
  if (!detail.contains(kWord)) return std::nullopt;
  detail.remove_prefix(detail.find(kWord) + kWord.size());
  const auto number = parse_number(detail.substr(0, detail.find_first_not_of("0123456789")));
  return number ? std::optional(raft::Index(*number)) : std::nullopt;
}

std::string activity_text(const Journal::Activity& activity) {
  constexpr std::size_t kMostInputs = 3;
  std::string text = "It happened when " + id_of(*activity.node).name() + " " + activity.what;
  for (std::size_t i = 0; i < std::min(kMostInputs, activity.inputs.size()); ++i)
    text += (i == 0 ? ", after " : " and ") + activity.inputs[i];
  if (activity.inputs.size() > kMostInputs)
    text += " and " + std::to_string(activity.inputs.size() - kMostInputs) + " more inputs";
  return text + ".";
}

}  // namespace

Explanation explain(const Journal& journal, const std::optional<Violation>& violation) {
  Explanation page{"The cluster kept all its promises for " + when(journal.end)};
  if (!journal.excuse.empty())
    page.headline = "Beyond repair at " + when(journal.end) + ": " + journal.excuse;
  if (violation) {
    const Promise* promise = promise_of(violation->invariant);
    page.headline = promise != nullptr ? promise->harm : "A check of the simulator failed";
    page.summary.push_back("At " + when(journal.end) + ", the check " +
                           in_quotes(violation->invariant) +
                           " found: " + harmless(violation->detail) + ".");
    // An expectation is the trace's own, and no promise of anchor.
    if (promise != nullptr && violation->invariant != "expectation") {
      page.summary.push_back("The promise: " + std::string(promise->text) +
                             (promise->section.empty() ? " (It is anchor's own, beyond Raft.)"
                                                       : " (Raft dissertation, section " +
                                                             std::string(promise->section) + ")"));
    }
    if (promise == nullptr || !promise->checked_afterwards) page.culprit = journal.activity.node;
    if (page.culprit) page.summary.push_back(activity_text(journal.activity));

    page.index = index_in(violation->detail);
  }
  if (std::string drift = drift_text(journal); !drift.empty())
    page.summary.push_back(std::move(drift));
  if (!violation) page.failover = longest_failover(journal);
  if (page.failover) page.summary.push_back(failover_text(*page.failover));
  if (!journal.calls.empty()) page.summary.push_back(endings_text(journal));
  add_reported_lines(journal, &Journal::Step::skipped, "Skipped lines", "had no effect.", page);
  add_reported_lines(journal, &Journal::Step::notes, "Notes on lines", "may not work as meant.",
                     page);
  if (page.index)
    page.sections.push_back(
        {"The entry at index " + digits(*page.index), entries_at(journal, *page.index)});
  page.sections.push_back({"Leaders", leaders_in(journal)});
  page.sections.push_back({"Faults", faults_in(journal)});
  const bool unserved = violation && violation->invariant == "healthy-core-serves";
  page.sections.push_back(
      {unserved ? "Requests that were not served" : "Requests", calls_in(journal, unserved)});
  page.sections.push_back({"Watches", watches_in(journal)});
  page.sections.push_back({"Servers at the end", servers_in(journal)});
  std::erase_if(page.sections,
                [](const Explanation::Section& section) { return section.lines.empty(); });
  return page;
}

std::string explanation_text(const Explanation& explanation) {
  std::string text = explanation.headline + ".\n" + (explanation.summary.empty() ? "" : "\n");
  for (const std::string& line : explanation.summary) text += wrapped(line, 2, kTextColumns);
  for (const auto& [title, lines] : explanation.sections) {
    text += "\n" + title + "\n";
    for (const std::string& line : lines) text += wrapped("  " + line, 11, kTextColumns);
  }
  return text;
}

}  // namespace anchor::sim
