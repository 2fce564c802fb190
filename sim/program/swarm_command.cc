// The commands swarm and explore, and their totals as text or JSON.

#include <sys/wait.h>
#include <unistd.h>
#include <algorithm>
#include <cerrno>
#include <cmath>
#include <cstring>
#include <filesystem>
#include <iostream>
#include <nlohmann/json.hpp>
#include <random>
#include <string>

#include "core/base/text.h"
#include "sim/program/containment.h"
#include "sim/program/many_seeds.h"
#include "sim/program/sim_commands.h"
#include "sim/program/swarm.h"
#include "sim/trace/syntax.h"
#include "sim/trace/trace_recorder.h"

namespace anchor::sim {
namespace {

using OrderedJson = nlohmann::ordered_json;

// --- Running ------------------------------------------------------------------------------------

Result<SwarmOptions> swarm_options(Arguments arguments) {
  const bool all =
      arguments.profile == "all" || (arguments.profile == "default" && !arguments.budget.empty());
  if (all) arguments.profile = "default";
  const auto simulation = TRY(simulation_options(arguments, "20s"));
  SwarmOptions options{.simulation = simulation,
                       .profiles = all ? sound_profiles() : std::vector{simulation.profile},
                       .jobs = arguments.jobs,
                       .keep_going = arguments.keep_going};
  if (arguments.budget.empty()) {
    const auto seeds = TRY(parse_seeds(arguments.seeds));
    options.first_seed = seeds.first;
    options.last_seed = seeds.last;
  } else {
    options.budget = TRY(parse_positive_duration("--budget", arguments.budget));
    // New seeds each time: old ones would repeat what they have shown.
    options.first_seed = std::uint64_t{std::random_device()()} << 16;
  }
  return options;
}

std::string progress_text(const SwarmResult& result, bool explores) {
  const std::string seeds = grouped(result.seeds) + " seeds, ";
  if (!explores) return seeds + grouped(result.totals.events) + " events";
  return seeds + grouped(result.situations) + " situations, " + grouped(result.branches) +
         " branches, " + grouped(result.violations.size()) + " findings";
}

// A terminal gets one line that changes. An exploration also writes a line to a log now and then.
SwarmResult run_with_progress(SwarmOptions options) {
  constexpr double kSecondsBetweenLines = 10;
  const bool terminal = ::isatty(STDERR_FILENO) == 1;
  double line_due = kSecondsBetweenLines;
  options.progress = [&](const SwarmResult& result) {
    if (terminal) {
      std::cerr << '\r' << progress_text(result, options.branches) << "\033[K" << std::flush;
    } else if (options.branches && result.wall_seconds >= line_due) {
      std::cerr << progress_text(result, true) << '\n';
      line_due = result.wall_seconds + kSecondsBetweenLines;
    }
  };
  SwarmResult result = run_swarm(options);
  if (terminal) std::cerr << "\r\033[K";
  return result;
}

// --- Findings as traces -------------------------------------------------------------------------

std::string trace_name(const SwarmViolation& finding) {
  std::string name = finding.invariant + "-" + std::to_string(finding.simulation.seed);
  if (!finding.forks.empty()) name += "-" + hex16(finding.forks.back().seed).substr(0, 8);
  return name + ".trace";
}

// Runs the finding again, and writes it down. Returns kNotDeterministic if it ends differently.
ExitCode record(const SwarmViolation& finding, const std::string& path) {
  Recorder recorder;
  const SimulationResult result =
      run_contained([&](Driver& driver) { recorder.observe(driver); },
                    [&](const Observe& observe) {
                      return simulate_branch(finding.simulation, finding.forks, observe);
                    });
  const Trace trace = recorder.finish(result);
  if (const auto written = write_output(path, trace_text(trace)); !written) {
    std::cerr << "anchor-sim: " << harmless(written.error().message) << '\n';
    return ExitCode::kUsage;
  }
  const bool same = result.violation && result.violation->invariant == finding.invariant;
  if (!same) return ExitCode::kNotDeterministic;
  if (failure_in_child(trace, 600s).value_or(Failure()).cause != cause_of(*result.violation)) {
    std::cerr << "anchor-sim: " << harmless(path) << " does not repeat the finding of seed "
              << finding.simulation.seed << "; this is a bug of the simulator\n";
  }
  return finding.kind;
}

// A child process records the finding, because a crash may damage the memory.
void save_finding(SwarmViolation& finding, const std::filesystem::path& directory) {
  if (finding.kind == ExitCode::kNotDeterministic) return;  // a trace shows only one run
  const std::string path = (directory / trace_name(finding)).lexically_normal();
  const pid_t child = ::fork();
  ANCHOR_ASSERT(child >= 0, std::strerror(errno));
  if (child == 0) ::_exit(static_cast<int>(record(finding, path)));
  int status = 0;
  ::waitpid(child, &status, 0);
  const auto code = WIFEXITED(status) ? ExitCode{WEXITSTATUS(status)} : ExitCode::kUsage;
  if (code != ExitCode::kUsage) finding.kind = code;
  if (code == ExitCode::kNotDeterministic) finding.invariant = "deterministic";
  if (code != ExitCode::kUsage) finding.replay = "anchor-sim replay " + word_of(path);
  if (finding.replay.empty()) finding.replay = "(no trace was written)";
}

// --- Totals -------------------------------------------------------------------------------------

template <typename Counts>
OrderedJson cases_json(const Counts& counts) {
  OrderedJson json;
  for (std::size_t i = 0; i < counts.of.size(); ++i) json[Counts::kNames[i]] = counts.of[i];
  return json;
}

OrderedJson excuses_json(const Excuses& excuses) {
  OrderedJson json;
  for (std::size_t i = 0; i < excuses.of.size(); ++i) {
    json[Excuses::kLimits[i].name] = {{"excused", excuses.of[i].excused},
                                      {"of", excuses.of[i].cases}};
  }
  return json;
}

OrderedJson totals_json(const SwarmResult& result) {
  const Totals& totals = result.totals;
  const double seconds = std::max(result.wall_seconds, 1e-6);
  return {{"seeds", result.seeds},
          {"events", totals.events},
          {"events_per_second",
           static_cast<std::uint64_t>(static_cast<double>(totals.events) / seconds)},
          {"simulated_seconds", totals.simulated / Duration(1s)},
          {"wall_seconds", result.wall_seconds},
          {"situations", result.situations},
          {"branches", result.branches},
          {"seconds_by_profile", result.seconds},
          {"seconds_in_branches", result.seconds_in_branches},
          {"operations",
           {{"writes", totals.writes},
            {"reads", totals.reads},
            {"refused", totals.refused},
            {"unknown", totals.unknown},
            {"searched", totals.searched}}},
          {"elections", totals.elections},
          {"without_quorum", totals.excuses.of[Excuses::kNoQuorumWithData].excused},
          {"beyond_repair", totals.excuses.of[Excuses::kBeyondRepair].excused},
          {"excuses", excuses_json(totals.excuses)},
          {"faults", cases_json(totals.faults)},
          {"access", cases_json(totals.access)},
          {"etcd", cases_json(totals.etcd)},
          {"compression", cases_json(totals.compression)},
          {"violations", OrderedJson::array()}};
}

void print_search(const SwarmResult& result) {
  double all = 0;
  for (const auto& [profile, seconds] : result.seconds) all += seconds;
  if (result.situations == 0 || all == 0) return;
  std::cout << "situations " << result.situations << ", branches " << result.branches << " in "
            << std::lround(100 * result.seconds_in_branches / all) << " % of the time\ntime:";
  for (const auto& [profile, seconds] : result.seconds)
    std::cout << ' ' << profile << '=' << std::lround(100 * seconds / all) << '%';
  std::cout << '\n';
}

void print_text(const SwarmResult& result, const OrderedJson& json) {
  for (const OrderedJson& violation : json["violations"]) {
    std::cout << "violated seed=" << violation["seed"]
              << " invariant=" << violation["invariant"].get<std::string>()
              << "\nreplay: " << violation["replay"].get<std::string>() << '\n';
  }
  std::cout << "seeds " << json["seeds"] << ", simulated " << json["simulated_seconds"]
            << " s, events " << json["events"] << " (" << json["events_per_second"]
            << " a second), elections " << json["elections"] << '\n';
  print_search(result);
  for (const char* title : {"operations", "faults", "access", "etcd", "compression"}) {
    std::cout << title << ':';
    for (const auto& [name, count] : json[title].items()) std::cout << ' ' << name << '=' << count;
    std::cout << '\n';
  }
  std::cout << "excuses:";
  for (const auto& [name, rate] : json["excuses"].items())
    std::cout << ' ' << name << '=' << rate["excused"] << '/' << rate["of"];
  std::cout << '\n' << (result.violations.empty() ? "held" : "violated") << '\n';
}

ExitCode print_totals(const SwarmResult& result, const std::string& format) {
  OrderedJson json = totals_json(result);
  for (const SwarmViolation& violation : result.violations) {
    json["violations"].push_back({{"invariant", violation.invariant},
                                  {"seed", violation.simulation.seed},
                                  {"replay", violation.replay}});
  }
  if (format == "json") {
    std::cout << json.dump() << '\n';
  } else {
    print_text(result, json);
  }
  return result.violations.empty() ? ExitCode::kHeld : result.violations.front().kind;
}

}  // namespace

Exit swarm_command(const Arguments& arguments) {
  if (arguments.seeds.empty() == arguments.budget.empty())
    return failure("swarm needs either --seeds FIRST..LAST or --budget DURATION");
  if (arguments.ceilings && (arguments.seeds.empty() || arguments.profile != "all"))
    return failure("--ceilings needs --seeds and --profile all, for which the ceilings are set");
  const SwarmOptions options = TRY(swarm_options(arguments));
  const SwarmResult result = run_with_progress(options);
  const ExitCode code = print_totals(result, arguments.format);
  if (code != ExitCode::kHeld || !arguments.ceilings) return code;
  const std::string excess = result.totals.excuses.above_ceilings();
  std::cerr << excess;
  return excess.empty() ? ExitCode::kHeld : ExitCode::kTooManyExcuses;
}

Exit explore_command(const Arguments& arguments) {
  Arguments given = arguments;
  if (given.budget.empty()) given.budget = "60s";
  SwarmOptions options = TRY(swarm_options(given));
  options.branches = true;
  if (options.simulation.time > Syntax::kLongest / 2)
    return failure("--time: a trace holds a run of at most 30m");
  // A place that cannot be written must not cost the work.
  const std::filesystem::path directory = given.output.empty() ? "." : given.output;
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  if (!error && ::access(directory.c_str(), W_OK) != 0) error.assign(errno, std::system_category());
  if (error) {
    return failure("cannot write traces into " + directory.string() + ": " + error.message() +
                   "; name another directory with --traces");
  }
  options.found = [&](SwarmViolation& finding) {
    save_finding(finding, directory);
    // The totals name it too, but they may be hours away, and Ctrl-C prevents them.
    if (given.keep_going)
      std::cerr << "found " << finding.invariant << ": " << finding.replay << '\n';
  };
  return print_totals(run_with_progress(options), given.format);
}

}  // namespace anchor::sim
