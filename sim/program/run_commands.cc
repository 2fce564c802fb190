// The commands on one run: run, replay, shrink, explain and report.

#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <iostream>
#include <memory>
#include <string>

#include "core/base/text.h"
#include "sim/program/containment.h"
#include "sim/program/many_seeds.h"
#include "sim/program/sim_commands.h"
#include "sim/program/swarm.h"
#include "sim/report/chronicler.h"
#include "sim/report/explanation.h"
#include "sim/report/report_page.h"
#include "sim/report/survival.h"
#include "sim/trace/grammar.h"
#include "sim/trace/narrator.h"
#include "sim/trace/replay.h"
#include "sim/trace/trace_recorder.h"

namespace anchor::sim {
namespace {

// A single seed runs for long. In a swarm each seed runs briefly, since each has other faults.
constexpr const char* kRunTime = "60s";

void print_error(const std::string& text) {
  std::cerr << text;
}

// Prints the first few reports on lines of the file; with -v, all.
LineReport line_printer(const Arguments& arguments, const char* label, const char* more) {
  return [&arguments, label, more, count = 0](const TraceLine& line,
                                              const std::string& reason) mutable {
    constexpr int kMost = 10;
    if (arguments.verbose || ++count <= kMost)
      std::cerr << arguments.file << ':' << line.number << ": " << label << ": " << reason << '\n';
    if (count == kMost + 1)
      std::cerr << arguments.file << ": " << more << "; replay -v shows all\n";
  };
}

Result<Trace> read_trace(const std::string& path) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> file(
      std::fopen(path == "-" ? "/dev/stdin" : path.c_str(), "rb"), std::fclose);
  std::string text;
  std::array<char, 1 << 16> block{};
  while (file && text.size() <= Trace::kMostBytes && std::feof(file.get()) == 0 &&
         std::ferror(file.get()) == 0)
    text.append(block.data(), std::fread(block.data(), 1, block.size(), file.get()));
  if (!file || std::ferror(file.get()) != 0)
    return failure("cannot read " + path + ": " + std::strerror(errno));
  if (text.size() > Trace::kMostBytes)
    return failure(path + " is too large: a trace has at most 256 MiB");
  auto trace = parse_trace(text);
  if (!trace) return failure(path + ":" + trace.error().message);
  return trace;
}

// Reads the file into `trace`, and returns the options for its replay.
Result<ReplayOptions> prepare_replay(const Arguments& arguments, Trace& trace) {
  trace = TRY(read_trace(arguments.file));
  trace.setup.seed = arguments.seed.value_or(trace.setup.seed);
  ReplayOptions options{.last_line = parse_number(arguments.until),
                        .skipped = line_printer(arguments, "skipped", "more lines are skipped"),
                        .noted = line_printer(arguments, "note", "more lines have notes")};
  if (!arguments.until.empty() && !options.last_line) {
    const auto time = parse_duration(arguments.until);
    if (!time) return failure("--until: expected the number of a line, or a time such as 2.5s");
    options.until = Instant(*time);
  }
  return options;
}

// Returns the function that replays the file, or else runs the seed.
Result<std::function<SimulationResult(const Observe&)>> runner_of(
    const Arguments& arguments, Trace& trace, Chronicler* chronicler = nullptr) {
  if (arguments.file.empty()) {
    if (!arguments.seed) return failure("give a trace's file or --seed N");
    const auto options = simulation_options(arguments, kRunTime);
    if (!options) return std::unexpected(options.error());
    trace.setup.seed = options->seed;
    return [options = *options](const Observe& observe) { return simulate(options, observe); };
  }
  auto prepared = TRY(prepare_replay(arguments, trace));
  ReplayOptions& options = prepared;
  if (chronicler != nullptr) chronicler->read_along(trace, options);
  return [options, &trace](const Observe& observe) mutable {
    options.observe = observe;
    return replay(trace, options);
  };
}

ExitCode print_result(const SimulationResult& result, std::uint64_t seed, const std::string& time,
                      std::ostream& out) {
  const auto& violation = result.violation;
  out << (violation ? "violated" : "held") << " seed=" << seed << " nodes=" << result.nodes
      << " time=" << time << " events=" << result.events
      << " invariant=" << (violation ? violation->invariant : "-") << " hash=" << hex16(result.hash)
      << '\n';
  if (!result.excuse.empty()) std::cerr << "beyond repair: " << result.excuse << '\n';
  if (!violation) return ExitCode::kHeld;
  std::cerr << violation->invariant << ": " << harmless(violation->detail) << '\n';
  return violation->kind;
}

struct Chronicle {
  Journal journal;
  std::optional<Violation> violation;
};

Result<Chronicle> chronicle_of(const Arguments& arguments) {
  Trace trace;
  Chronicler chronicler;
  const auto run = TRY(runner_of(arguments, trace, &chronicler));
  const SimulationResult result =
      run_contained([&](Driver& driver) { chronicler.observe(driver); }, run);
  Chronicle chronicle{chronicler.finish(Instant(result.simulated)), result.violation};
  chronicle.journal.excuse = result.excuse;
  return chronicle;
}

// Keeps the standard output free if the file goes there.
std::ostream& beside_output(const Arguments& arguments) {
  return arguments.output == "-" ? std::cerr : std::cout;
}

Exit replay_with_seeds(const Arguments& arguments, const Trace& trace) {
  const auto seeds = TRY(parse_seeds(arguments.seeds));
  const SeedsResult result = replay_seeds(trace, arguments.file, seeds);
  std::cerr << result.notes;
  std::cout << result.summary;
  return result.code;
}

}  // namespace

Exit run_command(const Arguments& arguments) {
  const auto options = TRY(simulation_options(arguments, kRunTime));
  const bool records = !arguments.output.empty();
  if (records && options.time > Syntax::kLongest / 2)
    return failure("--trace takes runs of at most 30m");
  Recorder recorder;
  Narrator narrator(print_error);
  const SimulationResult result = run_contained(
      [&](Driver& driver) {
        if (records) recorder.observe(driver);
        if (arguments.verbose) narrator.observe(driver);
      },
      [&](const Observe& observe) { return simulate(options, observe); });
  std::ostream& out = beside_output(arguments);
  const ExitCode code =
      print_result(result, options.seed, arguments.time.empty() ? kRunTime : arguments.time, out);
  if (!result.violation && result.excuse.empty()) std::cerr << survival_text(result);
  if (result.violation) out << "replay: " << replay_line(options) << '\n';
  if (!records) return code;
  const auto written = write_output(arguments.output, trace_text(recorder.finish(result)));
  return written ? Exit(code) : std::unexpected(written.error());
}

Exit replay_command(const Arguments& arguments) {
  Trace trace;
  auto options = TRY(prepare_replay(arguments, trace));
  if (!arguments.seeds.empty()) return replay_with_seeds(arguments, trace);
  Narrator narrator(print_error);
  if (arguments.verbose) options.begins = [&](const TraceLine& line) { narrator.begins(line); };
  SimulationResult result = run_contained(
      [&](Driver& driver) {
        if (arguments.verbose) narrator.observe(driver);
      },
      [&](const Observe& observe) {
        options.observe = observe;
        return replay(trace, options);
      });
  if (arguments.until.empty()) judge_expected_violation(trace, result);
  return print_result(result, trace.setup.seed, seconds_word(Instant(result.simulated), 3),
                      std::cout);
}

Exit shrink_command(const Arguments& arguments) {
  using Clock = std::chrono::steady_clock;
  const auto budget = TRY(
      parse_positive_duration("--budget", arguments.budget.empty() ? "100s" : arguments.budget));
  const auto trace = TRY(read_trace(arguments.file));
  const auto began = Clock::now();
  const auto first = failure_in_child(trace, Syntax::kLongest);
  if (!first)
    return failure(arguments.file + ": all invariants hold, so there is nothing to shrink");
  if (first->cause == "expectation")
    return failure(arguments.file +
                   ": only an expect line fails, and it would also fail without any step");
  // A place that cannot be written must not cost the work.
  if (arguments.output != "-" && ::access(arguments.output.c_str(), F_OK) != 0) {
    TRY(write_output(arguments.output, trace_text(trace)));
  }
  const auto longest = std::chrono::duration_cast<Duration>(2 * (Clock::now() - began)) + 1s;
  const bool terminal = ::isatty(STDERR_FILENO) == 1;
  std::size_t lines = trace.line_count();
  const auto test = [&](const Trace& candidate) {
    auto found = failure_in_child(candidate, longest);
    if (found && found->cause == first->cause) lines = candidate.line_count();
    if (terminal)
      std::cerr << "\r" << lines << " lines after " << (Clock::now() - began) / 1s << " s\033[K"
                << std::flush;
    return found;
  };
  Trace shrunk = shrink(trace, *first, {test, [&] { return Clock::now() < began + budget; }});
  shrunk.recorded = trace.recorded;
  if (terminal) std::cerr << "\r\033[K";
  TRY(write_output(arguments.output, trace_text(shrunk)));
  beside_output(arguments) << "events " << trace.lines.size() << " -> " << shrunk.lines.size()
                           << " invariant=" << first->cause.substr(0, first->cause.find(' '))
                           << " lines=" << shrunk.line_count() << '\n';
  return ExitCode::kHeld;
}

Exit explain_command(const Arguments& arguments) {
  const auto run = TRY(chronicle_of(arguments));
  std::cout << explanation_text(explain(run.journal, run.violation));
  return ExitCode::kHeld;
}

Exit report_command(const Arguments& arguments) {
  std::error_code error;
  if (std::filesystem::equivalent(arguments.file, arguments.output, error))
    return failure("-o names the trace itself; choose another file, such as report.html");
  const auto run = TRY(chronicle_of(arguments));
  std::string source = std::filesystem::path(arguments.file).filename().string();
  if (arguments.seed)
    source += (source.empty() ? "seed " : ", seed ") + std::to_string(*arguments.seed);
  TRY(write_output(arguments.output, report_page(run.journal, run.violation, source)));
  beside_output(arguments) << arguments.output << ": "
                           << explain(run.journal, run.violation).headline << '\n';
  return ExitCode::kHeld;
}

}  // namespace anchor::sim
