#include "sim/report/report_page.h"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <vector>

#include "sim/report/explanation.h"
#include "sim/report/lessons.h"
#include "sim/report/page_assembly.h"
#include "sim/trace/words.h"

namespace anchor::sim {
namespace {

using Json = nlohmann::json;

std::int64_t nanos(Moment time) {
  return time.time_since_epoch().count();
}

// Numbers from -1 on, as text. Each digit of base64 has five bits of a number, the lowest first,
// and a sixth that says whether more follow.
class Numbers {
 public:
  void push_back(std::int64_t number) {
    constexpr std::string_view kDigits =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    auto rest = static_cast<std::uint64_t>(number + 1);
    for (; rest >= 32; rest /= 32) text += kDigits[32 + rest % 32];
    text += kDigits[rest];
  }

  std::string text;
};

// Writes the data that page/run.js reads. Each kind of record is one flat list of numbers, in which
// a time counts from the record before, and a text is its place in `texts`.
class PageData {
 public:
  PageData(const Journal& journal, Moment begin) : journal_(journal), begin_(begin) {}

  Json take() {
    Json data{{"servers", journal_.nodes},  {"begin", nanos(begin_)},
              {"end", nanos(journal_.end)}, {"kinds", kMessageKinds},
              {"states", states()},         {"messages", messages()},
              {"notes", notes()},           {"calls", calls()},
              {"links", links()},           {"entries", entries()},
              {"watches", watches()},       {"deliveries", deliveries()},
              {"steps", steps()},           {"settings", journal_.settings}};
    data["leases"] = leases();
    data["story"] = story();
    data["texts"] = std::move(texts_);
    return data;
  }

 private:
  template <typename... Fields>
  void add(Numbers& numbers, Moment& previous, Moment at, const Fields&... fields) {
    numbers.push_back((at - std::exchange(previous, at)).count());
    (numbers.push_back(number_for(fields)), ...);
  }

  template <typename Field>
  std::int64_t number_for(const Field& field) {
    if constexpr (std::is_same_v<Field, std::string>) {
      return static_cast<std::int64_t>(text(field));
    } else {
      return static_cast<std::int64_t>(field);
    }
  }

  std::size_t text(const std::string& text) {
    const auto [found, added] = places_.try_emplace(text, texts_.size());
    if (added) texts_.push_back(text);
    return found->second;
  }

  // Includes the last state of each server before the beginning.
  std::string states() {
    constexpr std::size_t kMostTerms = 12;
    std::vector<const Journal::State*> shown(journal_.nodes);
    for (const Journal::State& state : journal_.states)
      (state.at < begin_ ? shown[state.node] : shown.emplace_back()) = &state;
    std::erase(shown, nullptr);
    Numbers numbers;
    Moment previous;
    for (const Journal::State* state : shown) {
      std::string terms;
      for (std::size_t i = state->terms.size() - std::min(state->terms.size(), kMostTerms);
           i < state->terms.size(); ++i)
        terms += std::to_string(state->terms[i].first.value()) + ":" +
                 std::to_string(state->terms[i].second.value()) + " ";
      const auto& [role, trouble, term, commit, base, last] = state->status;
      add(numbers, previous, std::max(begin_, state->at), state->node, role, trouble, term.value(),
          commit.value(), base.value(), last.index.value(), terms);
    }
    return numbers.text;
  }

  std::string leases() {
    Numbers numbers;
    Moment previous;
    for (const Journal::Lease& lease : journal_.leases) {
      const Moment at = std::max(begin_, lease.at);
      if (lease.end > at) add(numbers, previous, at, (lease.end - at).count(), lease.node);
    }
    return numbers.text;
  }

  std::string messages() {
    Numbers numbers;
    Moment previous;
    for (const Journal::Message& each : journal_.messages) {
      if (each.ended < begin_) continue;
      const std::string fate =
          each.fate == Fate::kDelivered ? "" : std::string(fate_text(each.fate));
      add(numbers, previous, each.ended, (each.ended - std::max(begin_, each.sent)).count(),
          each.from, each.to, each.kind, fate, each.term.value(), each.index.value(), each.detail,
          each.arranged);
    }
    return numbers.text;
  }

  std::string notes() {
    Numbers numbers;
    Moment previous;
    for (const Journal::Note& note : journal_.notes) {
      if (note.at >= begin_)
        add(numbers, previous, note.at, note.node.value_or(SIZE_MAX), note.text, note.kind,
            note.step.value_or(SIZE_MAX));
    }
    return numbers.text;
  }

  std::string calls() {
    Numbers numbers;
    Moment previous;
    for (const Journal::Call& call : journal_.calls) {
      if (call.ended > begin_ || call.at >= begin_)
        add(numbers, previous, call.at, (call.ended - call.at).count(), call.client, call.node,
            call.text, call.ending, call.answer, call.step.value_or(SIZE_MAX));
    }
    return numbers.text;
  }

  std::string watches() {
    Numbers numbers;
    Moment previous;
    for (const Journal::Watching& watch : journal_.watches) {
      if (watch.ended.value_or(journal_.end) >= begin_)
        add(numbers, previous, watch.at, watch.ended ? (*watch.ended - watch.at).count() : -1,
            watch.watcher, watch.node, watch.text, watch.state, watch.step.value_or(SIZE_MAX));
    }
    return numbers.text;
  }

  std::string deliveries() {
    Numbers numbers;
    Moment previous;
    for (const Journal::Delivery& each : journal_.deliveries) {
      if (each.at >= begin_) add(numbers, previous, each.at, each.watcher, each.node, each.text);
    }
    return numbers.text;
  }

  // Returns the places of the steps that are shown, from the first to after the last. They include
  // some before the beginning, and some that the run has not reached.
  std::pair<std::ptrdiff_t, std::ptrdiff_t> shown_steps() const {
    constexpr std::ptrdiff_t kAround = 50;
    const auto count_before = [&](Moment time) {
      return std::ranges::count_if(
          journal_.steps, [&](const Journal::Step& step) { return step.at && *step.at < time; });
    };
    return {std::max(count_before(begin_), kAround) - kAround,
            std::min(std::ssize(journal_.steps), count_before(Moment::max()) + kAround)};
  }

  std::string steps() {
    const auto& all = journal_.steps;
    const auto [first, end] = shown_steps();
    Numbers numbers;
    Moment previous;
    for (std::ptrdiff_t i = first; i < end; ++i) {
      add(numbers, previous, all[i].at.value_or(journal_.end), i, all[i].at.has_value(),
          all[i].line, all[i].text, all[i].skipped, all[i].notes);
    }
    return numbers.text;
  }

  Json story() const {
    const auto& all = journal_.steps;
    const auto [first, end] = shown_steps();
    Json narration = Json::array();
    for (std::ptrdiff_t i = first; i < end; ++i) {
      // One line may stand for several steps.
      if (i > 0 && all[i].line == all[i - 1].line) continue;
      const auto paragraphs = journal_.story.narration.find(all[i].line);
      if (paragraphs == journal_.story.narration.end()) continue;
      std::string text;
      for (const std::string& each : paragraphs->second) text += (text.empty() ? "" : " ") + each;
      narration.push_back({{"step", i}, {"text", text}});
    }
    return {{"opening", journal_.story.opening},
            {"closing", with_change_in_words(journal_.story.closing)},
            {"narration", std::move(narration)}};
  }

  std::string links() {
    Numbers numbers;
    Moment previous;
    for (std::size_t i = 0; i < journal_.links.size(); ++i) {
      if (i + 1 < journal_.links.size() && journal_.links[i + 1].at <= begin_) continue;
      add(numbers, previous, std::max(begin_, journal_.links[i].at), journal_.links[i].cut,
          journal_.links[i].cut_off.bits);
    }
    return numbers.text;
  }

  std::string entries() {
    Numbers numbers;
    for (const auto& [position, entry] : journal_.entries) {
      if (entry.at < begin_) continue;
      for (const std::uint64_t field :
           {position.first.value(), position.second.value(), text(entry.text)})
        numbers.push_back(static_cast<std::int64_t>(field));
    }
    return numbers.text;
  }

  const Journal& journal_;
  Moment begin_;
  std::vector<std::string> texts_{""};
  std::map<std::string, std::size_t> places_{{"", 0}};
};

// Returns the times of all events, the latest first.
std::vector<Moment> event_times(const Journal& journal) {
  std::vector<Moment> times;
  for (const auto& state : journal.states) times.push_back(state.at);
  for (const auto& message : journal.messages) times.push_back(message.ended);
  for (const auto& note : journal.notes) times.push_back(note.at);
  for (const auto& call : journal.calls) times.push_back(call.at);
  for (const auto& delivery : journal.deliveries) times.push_back(delivery.at);
  for (const auto& step : journal.steps) {
    if (step.at) times.push_back(*step.at);
  }
  std::ranges::sort(times, std::ranges::greater());
  return times;
}

Json lesson_link(std::size_t place) {
  if (place >= lessons().size()) return nullptr;
  return {{"file", lessons()[place].name + ".html"}, {"title", lessons()[place].title}};
}

void add_lesson(const LessonPage& page, Json& data) {
  const Lesson& lesson = lessons().at(page.place);
  const auto& [line, from, to, effect] = lesson.change;
  data["story"]["opening"] = lesson.opening;
  data["story"]["closing"] = lesson.closing;
  data["lesson"] = {{"number", page.place + 1},
                    {"count", lessons().size()},
                    {"title", lesson.title},
                    {"change", {{"line", line}, {"from", from}, {"to", to}, {"effect", effect}}},
                    {"command", harmless(page.command)},
                    {"previous", page.place == 0 ? Json() : lesson_link(page.place - 1)},
                    {"next", lesson_link(page.place + 1)}};
}

}  // namespace

std::string report_page(const Journal& journal, const std::optional<Violation>& violation,
                        std::string_view source, const std::optional<LessonPage>& lesson) {
  constexpr std::size_t kMostBytes = 5'000'000;
  const Explanation explanation = explain(journal, violation);
  const std::vector<Moment> times = event_times(journal);
  Json about{{"source", harmless(source)},
             {"headline", explanation.headline},
             {"summary", explanation.summary},
             {"explanation", explanation_text(explanation)},
             {"violated", violation.has_value() || !journal.excuse.empty()},
             {"index", explanation.index.value_or(raft::Index()).value()},
             {"allEvents", times.size()},
             {"culprit", explanation.culprit ? static_cast<int>(*explanation.culprit) : -1}};
  if (const auto& failover = explanation.failover)
    about["failover"] = {{"at", nanos(failover->began)},
                         {"end", nanos(failover->ended)},
                         {"complete", failover->complete}};
  for (std::size_t shown = 120'000;; shown = shown * 9 / 10) {
    const Moment begin = shown < times.size() ? times[shown] + 1us : Moment();
    Json data = PageData(journal, std::min(begin, journal.end)).take();
    about["shownEvents"] = std::ranges::count_if(times, [&](Moment time) { return time >= begin; });
    data["about"] = about;
    if (lesson) add_lesson(*lesson, data);
    std::string page = assemble_report(data.dump(-1, ' ', false, Json::error_handler_t::replace));
    if (page.size() < kMostBytes || shown == 0) return page;
  }
}

}  // namespace anchor::sim
