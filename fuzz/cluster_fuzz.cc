// Replays traces (docs/internals/traces.md) in the simulator. All of its invariants must hold.
// Inputs change line by line, so that each is a valid trace, and a finding can be shrunk and drawn.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <iostream>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/random.h"
#include "core/base/text.h"
#include "sim/trace/grammar.h"
#include "sim/trace/replay.h"
#include "sim/trace/trace_recorder.h"

namespace anchor::sim {
namespace {

constexpr Instant kLatest(40s);
constexpr std::size_t kMostLines = 3000;

Result<Trace> trace_in(const std::uint8_t* data, std::size_t size) {
  return parse_trace({reinterpret_cast<const char*>(data), size});
}

// Records the beginning of a new seed. It brings options and steps that no edit would invent.
Trace fresh_trace(Random& random) {
  Recorder recorder;
  const std::uint64_t seed = random.next() >> 32;
  const Duration time = random.between(1s, 6s);
  const SimulationResult result = simulate(
      {.seed = seed, .time = time, .profile = find_profile("default")}, [&](Driver& driver) {
        recorder.observe(driver);
        driver.end_at(Instant(time - 1us));
      });
  Trace trace = recorder.finish(result);
  if (!result.violation && random.one_in(4))
    trace.lines.back().words = write_step({Recover{}}).words;
  return trace;
}

class TraceEditor {
 public:
  TraceEditor(Trace& trace, Random& random) : trace_(trace), lines_(trace.lines), random_(random) {}

  // The last line ends the run, and stays.
  void edit() {
    if (lines_.size() < 2) return insert(any_fault());
    const auto line =
        lines_.begin() + static_cast<std::ptrdiff_t>(random_.below(lines_.size() - 1));
    switch (random_.below(8)) {
      case 0:
        trace_.setup.seed = random_.below(1'000'000);
        return;
      case 1:
        lines_.erase(
            line, line + std::min<std::ptrdiff_t>(lines_.end() - line - 1, 1 << random_.below(7)));
        return;
      case 2:
        return insert(line->words);
      case 3: {
        Words words = std::move(line->words);
        lines_.erase(line);
        return insert(std::move(words));
      }
      case 4:
      case 5:
        return change_word(line->words);
      default:
        return insert(any_fault());
    }
  }

  // Takes a stretch of lines from another trace.
  void splice(const Trace& other) {
    if (other.lines.size() < 2) return;
    const std::size_t first = random_.below(other.lines.size() - 1);
    const std::size_t end =
        std::min<std::size_t>(other.lines.size() - 1, first + 1 + random_.below(40));
    for (std::size_t i = first; i < end; ++i)
      insert_at(other.lines[i].at.value_or(Instant()), other.lines[i].words);
  }

 private:
  std::size_t any_server() {
    return random_.one_in(3) ? Server::kLeader
                             : random_.below(trace_.setup.nodes + trace_.setup.spares);
  }
  Duration any_duration() {
    return std::chrono::milliseconds(random_.below(random_.one_in(2) ? 50 : 3000));
  }

  Words any_fault() {
    const Server server{any_server()};
    const Duration time = any_duration();
    const std::uint64_t kind = random_.below(1 << 16);
    const auto pick = [&](std::uint64_t shift, std::uint64_t count) {
      return (kind >> shift) % count;
    };
    const std::vector<Action> faults{
        Crash{server, pick(0, 2) == 0, static_cast<Surviving>(pick(1, 3)),
              static_cast<CrashMoment>(pick(3, 6)), pick(6, 3), pick(8, 4), time},
        Pause{server, time},
        Cut{Servers::of(server.number), Servers::of(Servers::kOthers), pick(0, 2) == 0, time},
        SlowDisk{server, 500ms, time},
        Intercept{.effect = static_cast<Intercept::Effect>(pick(0, 3)),
                  .kind = static_cast<MessageKind>(pick(2, kMessageKinds.size())),
                  .late = time,
                  .count = 1 + pick(8, 3)},
        Request{.body = raft::AdminRequest(raft::TransferLeadership{})}};
    return write_step({faults[random_.below(faults.size())]}).words;
  }

  void change_word(Words& words) {
    std::string& word = words[random_.below(words.size())];
    if (const auto number = parse_number(word)) {
      word = std::to_string(random_.one_in(2) ? *number + 1 : *number / 2);
    } else if (parse_duration(word)) {
      word = time_word(any_duration());
    } else if (word == "leader" || (word.starts_with('n') && parse_number(word.substr(1)))) {
      const std::size_t server = any_server();
      word = server == Server::kLeader ? "leader" : id_of(server).name();
    }
  }

  void insert(Words words) {
    const Instant end = lines_.empty() ? Instant() : lines_.back().at.value_or(Instant());
    insert_at(Instant(random_.between(0us, end - Instant() + 1us)), std::move(words));
  }

  void insert_at(Instant time, Words words) {
    if (lines_.empty()) lines_.push_back({time, {"end"}});
    if (lines_.back().at < time) return;
    const auto place =
        std::ranges::find_if(lines_, [&](const TraceLine& line) { return line.at >= time; });
    lines_.insert(place, {time, std::move(words)});
  }

  Trace& trace_;
  std::vector<TraceLine>& lines_;
  Random& random_;
};

// Returns zero if the trace does not fit.
std::size_t store(Trace& trace, std::uint8_t* out, std::size_t room) {
  drop_invalid_lines(trace);
  const std::string text = trace_text(trace);
  if (text.size() > room || trace.lines.size() > kMostLines) return 0;
  std::ranges::copy(text, out);
  return text.size();
}

}  // namespace
}  // namespace anchor::sim

using anchor::Random;
namespace sim = anchor::sim;

extern "C" int LLVMFuzzerInitialize(int* /*argc*/, char*** /*argv*/) {
  sim::throw_on_assertions();
  return 0;
}

extern "C" std::size_t LLVMFuzzerCustomMutator(std::uint8_t* data, std::size_t size,
                                               std::size_t room, unsigned seed) {
  Random random(seed);
  auto trace = sim::trace_in(data, size);
  if (!trace || random.one_in(4)) {
    trace = sim::fresh_trace(random);
  } else {
    for (std::uint64_t edits = 1 + random.below(8); edits > 0; --edits)
      sim::TraceEditor(*trace, random).edit();
  }
  return sim::store(*trace, data, room);
}

extern "C" std::size_t LLVMFuzzerCustomCrossOver(const std::uint8_t* first, std::size_t first_size,
                                                 const std::uint8_t* second,
                                                 std::size_t second_size, std::uint8_t* out,
                                                 std::size_t room, unsigned seed) {
  Random random(seed);
  auto trace = sim::trace_in(first, first_size);
  const auto other = sim::trace_in(second, second_size);
  if (!trace || !other) return 0;
  sim::TraceEditor(*trace, random).splice(*other);
  return sim::store(*trace, out, room);
}

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto trace = sim::trace_in(data, size);
  if (!trace) return -1;
  const auto violation = sim::replay(*trace, {.until = sim::kLatest}).violation;
  const bool breaks_leases = trace->setup.trusts_any_clock || trace->setup.waits_for_harm;
  if (!violation || violation->invariant == "expectation" || breaks_leases) return 0;
  std::cerr << "violated seed=" << trace->setup.seed << " invariant=" << violation->invariant
            << '\n'
            << sim::harmless(violation->detail) << '\n';
  std::abort();
}
