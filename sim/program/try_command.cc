#include "sim/program/try_command.h"

#include <unistd.h>
#include <algorithm>
#include <array>
#include <iomanip>
#include <iostream>
#include <nlohmann/json.hpp>

#include "core/base/text.h"
#include "sim/actors/what_if.h"
#include "sim/trace/grammar.h"
#include "sim/trace/recorder.h"

namespace anchor::sim {
namespace {

// Turns "leader@10s+2s" into the step "VERB leader REST for 2s" at 10 s.
Result<WhatIf::Fault> fault_of(const std::string& text, const Words& step, std::size_t nodes) {
  const std::size_t at = text.find('@');
  if (at == std::string::npos)
    return failure("expected SERVER@TIME, such as leader@10s or n2@10s+3s");
  const std::size_t plus = std::min(text.find('+', at), text.size());
  const auto time = parse_duration(text.substr(at + 1, plus - at - 1), 0s, Syntax::kLongest);
  if (!time) return std::unexpected(time.error());
  Words words = step;
  words.insert(words.begin() + 1, text.substr(0, at));
  if (plus < text.size()) words.insert(words.end(), {"for", text.substr(plus + 1)});
  const auto phrase = read_step(words, nodes);
  if (!phrase) return std::unexpected(phrase.error());
  return WhatIf::Fault{Instant(*time), std::get<Action>(phrase->step.what)};
}

// Returns zero for a fault without an end.
Duration length_of(const Action& action) {
  if (const auto* crash = std::get_if<Crash>(&action)) return crash->down.value_or(0s);
  const auto* cut = std::get_if<Cut>(&action);
  return (cut != nullptr ? cut->lasts : std::get<Pause>(action).lasts).value_or(0s);
}

Result<Setup> setup_of(const TryArguments& arguments) {
  Setup setup{.nodes = arguments.nodes};
  Duration rtt{};
  Duration jitter{};
  Duration disk{};
  struct Option {
    const char* name;
    const std::string& text;
    Duration& value;
  };
  for (const Option& option :
       {Option{"--rtt", arguments.rtt, rtt}, Option{"--jitter", arguments.jitter, jitter},
        Option{"--disk", arguments.disk, disk},
        Option{"--election-timeout", arguments.election_timeout, setup.raft.election_timeout},
        Option{"--heartbeat-interval", arguments.heartbeat_interval,
               setup.raft.heartbeat_interval}}) {
    const auto value = parse_duration(option.text, 0s, 60s);
    if (!value) return failure(std::string(option.name) + ": " + value.error().message);
    option.value = *value;
  }
  if (3 * setup.raft.heartbeat_interval >= setup.raft.election_timeout)
    return failure("--heartbeat-interval is " + arguments.heartbeat_interval +
                   ", and must be below a third of --election-timeout");
  const auto loss = parse_percent_ppm(arguments.loss);
  if (!loss) return failure("--loss: " + loss.error().message);
  // TCP sends a lost packet again after its timeout, and later ones wait for it.
  const Duration resent = 200ms + 2 * (rtt + jitter);
  setup.background = {.delay_least = rtt / 2,
                      .delay_most = rtt / 2 + jitter,
                      .straggler_ppm = *loss,
                      .straggler_most = 2 * resent,
                      .ordered_links = true,
                      .disk_least = disk / 2,
                      .disk_most = disk + disk / 2};
  if (const auto valid = check_setup(setup); !valid) return std::unexpected(valid.error());
  return setup;
}

Result<WhatIf> question_of(const TryArguments& arguments) {
  const auto setup = setup_of(arguments);
  if (!setup) return std::unexpected(setup.error());
  WhatIf question{.setup = *setup,
                  .write_interval = Duration(1s) / static_cast<Duration::rep>(arguments.rate)};
  struct Kind {
    const char* option;
    const std::vector<std::string>& texts;
    Words step;
  };
  for (const Kind& kind : {Kind{"--kill", arguments.kill, {"crash"}},
                           Kind{"--power-off", arguments.power_off, {"crash", "power"}},
                           Kind{"--pause", arguments.pause, {"pause"}},
                           Kind{"--isolate", arguments.isolate, {"cut", "from", "others"}}}) {
    for (const std::string& text : kind.texts) {
      const auto fault = fault_of(text, kind.step, arguments.nodes);
      if (!fault) return failure(kind.option + (": " + fault.error().message));
      question.faults.push_back(*fault);
    }
  }
  std::ranges::stable_sort(question.faults, {}, &WhatIf::Fault::at);
  const Duration last = question.faults.empty() ? 5s : question.faults.back().at - Instant();
  Duration over = last;
  for (const auto& [at, action] : question.faults)
    over = std::max(over, at - Instant() + length_of(action));
  question.time = over + std::max<Duration>(5s, 8 * setup->raft.election_timeout);
  if (arguments.time.empty()) return question;
  const auto time = parse_duration(arguments.time, 1ms, Syntax::kLongest / 2);
  if (!time) return failure("--time: " + time.error().message);
  if (!question.faults.empty() && *time <= last)
    return failure("--time: must be after the last fault");
  question.time = *time;
  return question;
}

// A figure over all seeds. Times are in microseconds.
struct Row {
  static constexpr std::uint64_t kNever = UINT64_MAX;
  static constexpr std::array<std::pair<const char*, std::size_t>, 5> kColumns{
      {{"least", 0}, {"median", 50}, {"p90", 90}, {"p99", 99}, {"most", 100}}};

  std::uint64_t at(std::size_t percent) const {
    return values[(values.size() - 1) * percent / 100];
  }
  std::string cell(std::size_t percent) const {
    const std::uint64_t value = at(percent);
    if (!is_time) return grouped(value);
    if (value == kNever) return "never";
    return (value < 10'000 ? std::to_string(value / 1000) + "." + std::to_string(value / 100 % 10)
                           : grouped(value / 1000)) +
           " ms";
  }

  const char* label;
  const char* key;
  bool is_time;
  std::vector<std::uint64_t> values{};
};

std::vector<Row> rows_of(const std::vector<Trial>& trials, bool any_fault) {
  std::vector<Row> rows;
  const auto add = [&]<typename T>(const char* label, const char* key, T Trial::* field) {
    Row& row = rows.emplace_back(Row{label, key, !std::is_integral_v<T>});
    for (const Trial& trial : trials) {
      if constexpr (std::is_integral_v<T>) {
        row.values.push_back(trial.*field);
      } else {
        row.values.push_back(trial.*field ? static_cast<std::uint64_t>((trial.*field)->count())
                                          : Row::kNever);
      }
    }
    std::ranges::sort(row.values);
  };
  if (any_fault) add("failover", "failover_us", &Trial::failover);
  add("usual write", "usual_write_us", &Trial::usual_latency);
  add("writes", "writes", &Trial::writes);
  add("refused writes", "refused_writes", &Trial::refused);
  add("unknown outcomes", "unknown_outcomes", &Trial::unknown);
  add("elections", "elections", &Trial::elections);
  return rows;
}

void print_rows(const std::vector<Row>& rows, const std::string& format) {
  const std::size_t seeds = rows.front().values.size();
  if (format == "json") {
    nlohmann::ordered_json json{{"seeds", seeds}};
    for (const Row& row : rows) {
      for (const auto& [name, percent] : Row::kColumns)
        json[row.key][name] = row.at(percent) == Row::kNever
                                  ? nlohmann::ordered_json()
                                  : nlohmann::ordered_json(row.at(percent));
    }
    std::cout << json.dump() << '\n';
    return;
  }
  std::cout << std::left << std::setw(17) << grouped(seeds) + " seeds" << std::right;
  for (const auto& [name, percent] : Row::kColumns) std::cout << std::setw(11) << name;
  for (const Row& row : rows) {
    std::cout << '\n' << std::left << std::setw(17) << row.label << std::right;
    for (const auto& [name, percent] : Row::kColumns)
      std::cout << std::setw(11) << row.cell(percent);
  }
  std::cout << '\n';
}

Result<void> write_trace_of(const WhatIf& question, std::uint64_t seed, const std::string& path) {
  Recorder recorder;
  const Trial trial = try_seed(question, seed, [&](Driver& driver) { recorder.observe(driver); });
  SimulationResult result;
  result.simulated = trial.simulated;
  return write_output(path, trace_text(recorder.finish(result)));
}

}  // namespace

Exit try_command(const TryArguments& arguments) {
  const auto question = question_of(arguments);
  if (!question) return std::unexpected(question.error());
  const bool terminal = ::isatty(STDERR_FILENO) == 1;
  std::vector<Trial> trials;
  while (trials.size() < arguments.seeds && (trials.empty() || !trials.back().violation)) {
    trials.push_back(try_seed(*question, trials.size() + 1));
    if (terminal)
      std::cerr << "\r" << trials.size() << " of " << arguments.seeds << " seeds" << std::flush;
  }
  if (terminal) std::cerr << "\r\033[K";
  const auto worst = std::ranges::max_element(trials, {}, [](const Trial& trial) {
    return std::tuple(trial.violation.has_value(), trial.failover.value_or(Duration::max()),
                      trial.elections);
  });
  const auto seed = static_cast<std::uint64_t>(worst - trials.begin()) + 1;
  if (!arguments.trace.empty()) {
    if (const auto written = write_trace_of(*question, seed, arguments.trace); !written)
      return std::unexpected(written.error());
  }
  if (worst->violation) {
    std::cout << "violated seed=" << seed << " invariant=" << worst->violation->invariant
              << "\n--trace FILE writes this run\n";
    return worst->violation->kind;
  }
  if (std::ranges::none_of(trials,
                           [](const Trial& trial) { return trial.usual_latency.has_value(); }))
    return failure(
        "no write was ever acknowledged: --election-timeout must be well above --rtt and --disk "
        "together, and --time well above that");
  const std::size_t left_out =
      std::erase_if(trials, [](const Trial& trial) { return trial.skipped_faults > 0; });
  const std::string why =
      "a fault found its server down, or no server with its role; choose a later time";
  if (trials.empty()) return failure("in every seed " + why);
  print_rows(rows_of(trials, !question->faults.empty()), arguments.format);
  if (left_out > 0)
    std::cerr << "anchor-sim: " << left_out << " seeds are left out, because " << why << '\n';
  return ExitCode::kHeld;
}

}  // namespace anchor::sim
