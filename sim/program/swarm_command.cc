// The command swarm, and its totals as text or JSON.

#include <unistd.h>
#include <algorithm>
#include <iostream>
#include <nlohmann/json.hpp>
#include <random>
#include <string>

#include "sim/program/many_seeds.h"
#include "sim/program/sim_commands.h"
#include "sim/program/swarm.h"

namespace anchor::sim {
namespace {

using OrderedJson = nlohmann::ordered_json;

template <typename Counts>
OrderedJson cases_json(const Counts& counts) {
  OrderedJson json;
  for (std::size_t i = 0; i < counts.of.size(); ++i) json[Counts::kNames[i]] = counts.of[i];
  return json;
}

OrderedJson swarm_json(const SwarmResult& result, SimulationOptions options) {
  const Totals& totals = result.totals;
  OrderedJson violations = OrderedJson::array();
  for (const SwarmViolation& violation : result.violations) {
    options.profile = violation.profile;
    violations.push_back({{"invariant", violation.invariant},
                          {"seed", violation.seed},
                          {"replay", replay_line(options, violation.seed)}});
  }
  const double seconds = std::max(result.wall_seconds, 1e-6);
  return {{"seeds", result.seeds},
          {"events", totals.events},
          {"events_per_second",
           static_cast<std::uint64_t>(static_cast<double>(totals.events) / seconds)},
          {"simulated_seconds", totals.simulated / Duration(1s)},
          {"wall_seconds", result.wall_seconds},
          {"operations",
           {{"writes", totals.writes},
            {"reads", totals.reads},
            {"refused", totals.refused},
            {"unknown", totals.unknown},
            {"searched", totals.searched}}},
          {"elections", totals.elections},
          {"without_quorum", totals.without_quorum},
          {"beyond_repair", totals.beyond_repair},
          {"faults", cases_json(totals.faults)},
          {"access", cases_json(totals.access)},
          {"etcd", cases_json(totals.etcd)},
          {"compression", cases_json(totals.compression)},
          {"violations", std::move(violations)}};
}

void print_text(const OrderedJson& result) {
  for (const OrderedJson& violation : result["violations"]) {
    std::cout << "violated seed=" << violation["seed"]
              << " invariant=" << violation["invariant"].get<std::string>()
              << "\nreplay: " << violation["replay"].get<std::string>() << '\n';
  }
  std::cout << "seeds " << result["seeds"] << ", simulated " << result["simulated_seconds"]
            << " s, events " << result["events"] << " (" << result["events_per_second"]
            << " a second), elections " << result["elections"] << ", without a quorum's data "
            << result["without_quorum"] << ", beyond repair " << result["beyond_repair"] << '\n';
  const auto list = [](const char* title, const OrderedJson& counts) {
    std::cout << title;
    for (const auto& [name, count] : counts.items()) std::cout << ' ' << name << '=' << count;
    std::cout << '\n';
  };
  list("operations:", result["operations"]);
  list("faults:", result["faults"]);
  list("access:", result["access"]);
  list("etcd:", result["etcd"]);
  list("compression:", result["compression"]);
  std::cout << (result["violations"].empty() ? "held" : "violated") << '\n';
}

}  // namespace

Exit swarm_command(const Arguments& arguments) {
  const auto simulation = TRY(simulation_options(arguments, "20s"));
  SwarmOptions options{
      .simulation = simulation, .jobs = arguments.jobs, .keep_going = arguments.keep_going};
  if (arguments.seeds.empty() == arguments.budget.empty()) {
    return failure("swarm needs either --seeds FIRST..LAST or --budget DURATION");
  }
  if (!arguments.seeds.empty()) {
    const auto seeds = TRY(parse_seeds(arguments.seeds));
    options.first_seed = seeds.first;
    options.last_seed = seeds.last;
  } else {
    options.budget = TRY(parse_positive_duration("--budget", arguments.budget));
    if (arguments.profile == "default") {
      options.shares = {{find_profile("brief"), 10},
                        {find_profile("default"), 6},
                        {find_profile("memory"), 1},
                        {find_profile("steady"), 2},
                        {find_profile("starts"), 1}};
    }
    // New seeds each time: old ones would repeat what they have shown.
    options.first_seed = std::uint64_t{std::random_device()()} << 16;
  }
  const bool terminal = ::isatty(STDERR_FILENO) == 1;
  if (terminal) {
    options.progress = [](std::uint64_t seeds, std::uint64_t events) {
      std::cerr << "\r" << seeds << " seeds, " << events << " events " << std::flush;
    };
  }
  const SwarmResult result = run_swarm(options);
  if (terminal) std::cerr << "\r\033[K";
  const OrderedJson json = swarm_json(result, simulation);
  if (arguments.format == "json") {
    std::cout << json.dump() << '\n';
  } else {
    print_text(json);
  }
  if (result.violations.empty()) return ExitCode::kHeld;
  return result.violations.front().kind;
}

}  // namespace anchor::sim
