#include "sim/program/try_command.h"

#include <unistd.h>
#include <algorithm>
#include <array>
#include <iomanip>
#include <iostream>
#include <nlohmann/json.hpp>

#include "core/base/text.h"
#include "sim/program/many_seeds.h"
#include "sim/trace/grammar.h"
#include "sim/trace/synonyms.h"
#include "sim/trace/trace_recorder.h"
#include "sim/trace/tried_seed.h"

namespace anchor::sim {
namespace {

// An option that stands for a line of a trace. The line's number is its place among these.
struct LineOption {
  std::string shown;
  std::string line;
};

std::optional<std::string> line_of_link(const std::string& text) {
  const std::size_t colon = text.find(':');
  const std::size_t equals = text.find('=', colon);
  if (equals == std::string::npos) return std::nullopt;
  const std::size_t slash = std::min(text.find('/', equals), text.size());
  return "0s link " + text.substr(0, colon) + " to " + text.substr(colon + 1, equals - colon - 1) +
         " rtt " + text.substr(equals + 1, slash - equals - 1) +
         (slash < text.size() ? " bandwidth " + text.substr(slash + 1) : "");
}

Result<std::vector<LineOption>> line_options_of(const TryArguments& arguments) {
  std::vector<LineOption> options;
  for (const std::string& text : arguments.links) {
    const auto line = line_of_link(text);
    if (!line)
      return failure("--link: expected SERVERS:SERVERS=RTT, such as n1,n2:n3=130ms/100Mbit");
    options.push_back({"--link " + harmless(text), *line});
  }
  for (const std::string& text : arguments.priorities) {
    const std::size_t equals = text.find('=');
    if (equals == std::string::npos) return failure("--priority: expected SERVER=N, such as n1=10");
    const std::string server = text.substr(0, equals);
    const std::string shown = "--priority " + harmless(text);
    options.push_back({shown, "0s configure " + server + " priority " + text.substr(equals + 1)});
    options.push_back({shown, "0s crash " + server + " for 1us"});  // to start with the option
  }
  for (const std::string& line : arguments.lines)
    options.push_back({"--line " + harmless(in_quotes(line)), line});
  struct Kind {
    std::string verb;
    const std::vector<std::string>& texts;
  };
  for (const Kind& kind : {Kind{"kill", arguments.kill}, Kind{"power-off", arguments.power_off},
                           Kind{"pause", arguments.pause}, Kind{"starve", arguments.starve},
                           Kind{"isolate", arguments.isolate}}) {
    for (const std::string& text : kind.texts) {
      if (!text.contains('@'))
        return failure("--" + kind.verb +
                       ": expected SERVER@TIME, such as leader@10s or n1,n2@10s+3s");
      options.push_back({"--" + kind.verb + " " + harmless(text), kind.verb + " " + text});
    }
  }
  return options;
}

// Returns when the fault ends by itself, or else when it begins.
Result<Instant> end_of_fault(const TraceLine& line, const Setup& setup) {
  const auto phrase = TRY(read_step(line.words, setup.nodes + setup.spares));
  const auto* action = std::get_if<Action>(&phrase.step.what);
  if (action == nullptr || !line.at)
    return failure("expected a setting, or a fault or request after its time, such as '3s heal'");
  return *line.at + length_of(*action).value_or(0s);
}

Result<Setup> setup_of(const TryArguments& arguments) {
  Setup setup{.nodes = arguments.nodes, .training_bytes = kNoTraining};
  setup.raft.ping_interval = 1s;
  setup.refusals = true;
  Background& background = setup.background;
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
        Option{"--queue", arguments.queue, background.queue},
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
  const auto bandwidth = parse_bandwidth(arguments.bandwidth);
  if (!bandwidth) return failure("--bandwidth: " + bandwidth.error().message);
  if (*loss != 0 && !bandwidth->limited()) return failure("--loss needs a limited --bandwidth");
  const auto disk_rate = parse_size(arguments.disk_rate, 1 << 10, 1ULL << 40);
  if (!disk_rate) return failure("--disk-rate: " + disk_rate.error().message);
  background.ordered_links = background.counts_syncs = true;
  background.packet_loss_ppm = *loss;
  background.bandwidth = *bandwidth;
  background.disk_bytes_per_second = *disk_rate;
  set_round_trip(background, rtt, jitter);
  set_average_write(background, disk);
  return setup;
}

Result<Prober::Load> load_of(const TryArguments& arguments) {
  // The checks keep every value.
  constexpr std::uint64_t kMostDataBytes = 64 << 20;
  const auto value_bytes = parse_size(arguments.value_size, 1, kv::kValueBytes);
  if (!value_bytes) return failure("--value-size: " + value_bytes.error().message);
  const auto data_bytes = parse_size(arguments.data, 0, kMostDataBytes);
  if (!data_bytes) return failure("--data: " + data_bytes.error().message);
  // Read as seconds, the rate has six decimals without floating point.
  const auto millionths = parse_duration(arguments.rate + "s", 10ms, 1000s);
  if (!millionths || arguments.rate.find_first_not_of("0123456789.") != std::string::npos)
    return failure("--rate: expected a number from 0.01 to 1000");
  return Prober::Load{Duration(1'000'000'000'000 / millionths->count()), *value_bytes, *data_bytes};
}

// Returns whether the simulator's checks have the memory for all values.
bool fits_into_memory(const WhatIf& question) {
  constexpr std::uint64_t kMostBytes = 512 << 20;
  const auto writes = static_cast<std::uint64_t>(question.time / question.load.interval);
  return writes * question.load.value_bytes <= kMostBytes;
}

Result<WhatIf> question_of(const TryArguments& arguments, const std::vector<LineOption>& options) {
  const auto setup = TRY(setup_of(arguments));
  const auto load = TRY(load_of(arguments));
  WhatIf question{.faults = {setup}, .load = load};
  Trace& faults = question.faults;
  if (load.data_bytes != 0) {
    faults.setup.snapshot_bytes = load.data_bytes;
    faults.setup.raft.trailing_bytes = 0;
  }
  for (std::size_t i = 0; i < options.size(); ++i) {
    if (const auto added = add_line(faults, options[i].line, i); !added)
      return failure(options[i].shown + ": " + added.error().message);
  }
  TRY(check_setup(faults.setup));
  if (faults.setup.seed != setup.seed) return failure("--line: choose the seeds with --seeds");
  std::ranges::stable_sort(faults.lines, {}, &TraceLine::at);
  Instant over(faults.lines.empty() || *faults.lines.back().at == Instant() ? 5s : 0s);
  for (const TraceLine& line : faults.lines) {
    const auto end = end_of_fault(line, faults.setup);
    if (!end) return failure(options[line.number].shown + ": " + end.error().message);
    over = std::max(over, *end);
  }
  const Background& background = faults.setup.background;
  const Duration election =
      faults.setup.raft.election_timeout + 4 * background.delay_most + 3 * background.disk_most;
  question.time = over - Instant() + std::max<Duration>(5s, 8 * election);
  if (arguments.time.empty()) return question;
  const auto time = parse_duration(arguments.time, 1ms, Syntax::kLongest / 2);
  if (!time) return failure("--time: " + time.error().message);
  if (!faults.lines.empty() && Instant(*time) <= *faults.lines.back().at)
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

std::vector<Row> rows_of(const std::vector<Trial>& trials, const WhatIf& question) {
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
  if (std::ranges::any_of(trials, &Trial::any_fault))
    add("failover", "failover_us", &Trial::failover);
  add("usual write", "usual_write_us", &Trial::usual_latency);
  add("longest wait", "longest_wait_us", &Trial::longest_wait);
  add("writes", "writes", &Trial::writes);
  add("slow writes", "slow_writes", &Trial::slow);
  add("refused writes", "refused_writes", &Trial::refused);
  add("unknown outcomes", "unknown_outcomes", &Trial::unknown);
  add("elections", "elections", &Trial::elections);
  if (question.load.data_bytes == 0) return rows;
  add("catch-up", "catch_up_us", &Trial::catch_up);
  add("snapshot sent, %", "snapshot_percent", &Trial::snapshot_percent);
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
  std::cout << "\nThe columns compare seeds, not writes. A slow write waits over "
            << Trial::kSlow / 1ms << " ms.\n";
}

Result<void> write_trace_of(const WhatIf& question, std::uint64_t seed, const std::string& path) {
  Recorder recorder;
  const TriedSeed tried =
      try_seed(question, seed, {[&](Driver& driver) { recorder.observe(driver); }});
  std::string comment;
  if (!tried.result.violation && tried.any_fault)
    comment = "# Failover: " + (tried.failover ? time_word(*tried.failover) : "never") + "\n";
  return write_output(path, comment + trace_text(recorder.finish(tried.result)));
}

struct Series {
  std::vector<Trial> trials;
  std::uint64_t left_out = 0;  // seeds in which a step was skipped
  std::uint64_t worst_seed = 0;
  std::optional<Violation> violation;  // of that seed
  std::string excuse;                  // likewise
};

Series try_seeds(const WhatIf& question, SeedRange seeds, LineTally& tally) {
  const auto badness = [](const Trial& trial) {
    return std::tuple(trial.failover.value_or(Duration::max()), trial.elections,
                      trial.longest_wait);
  };
  const bool terminal = ::isatty(STDERR_FILENO) == 1;
  const std::uint64_t count = seeds.last - seeds.first + 1;
  Series series;
  series.worst_seed = seeds.first;
  Trial worst;
  for (std::uint64_t i = 0; i < count && !series.violation; ++i) {
    ReplayOptions options;
    tally.begin_seed(seeds.first + i, options);
    const TriedSeed tried = try_seed(question, seeds.first + i, std::move(options));
    if (terminal) std::cerr << "\r" << i + 1 << " of " << count << " seeds" << std::flush;
    series.violation = tried.result.violation;
    if (!tried.result.excuse.empty()) {
      series.excuse = tried.result.excuse;
      series.worst_seed = seeds.first + i;
      break;
    }
    if (!series.violation && tally.seed_has_skipped()) {
      ++series.left_out;
      continue;
    }
    if (series.violation || series.trials.empty() || badness(tried) > badness(worst)) {
      worst = tried;
      series.worst_seed = seeds.first + i;
    }
    series.trials.push_back(tried);
  }
  if (terminal) std::cerr << "\r\033[K";
  return series;
}

}  // namespace

Exit try_command(const TryArguments& arguments) {
  const auto seeds = TRY(parse_seeds(arguments.seeds));
  if (seeds.last - seeds.first >= 100'000) return failure("--seeds: at most 100,000 seeds");
  const auto options = TRY(line_options_of(arguments));
  const auto question = TRY(question_of(arguments, options));
  if (!fits_into_memory(question))
    return failure("the clients would write over 512MiB; lower --rate, --value-size or --time");
  LineTally tally;
  const auto [trials, left_out, seed, violation, excuse] = try_seeds(question, seeds, tally);
  std::cerr << tally.text(
      [&](std::size_t line) { return "anchor-sim: " + options.at(line).shown; });
  if (!arguments.trace.empty()) {
    TRY(write_trace_of(question, seed, arguments.trace));
  }
  if (violation) {
    std::cout << "violated seed=" << seed << " invariant=" << violation->invariant
              << "\n--trace FILE writes this run\n";
    return violation->kind;
  }
  if (!excuse.empty())
    return failure("seed " + std::to_string(seed) + " is beyond repair: " + excuse);
  if (trials.empty())
    return failure("a fault was skipped in every seed; choose another server or a later time");
  if (const auto early = std::ranges::count(trials, true, &Trial::early_fault); early > 0)
    std::cerr << "anchor-sim: in " << early
              << " seeds a fault came before the first acknowledged write, where all counting "
                 "begins; choose a later time\n";
  if (std::ranges::none_of(trials,
                           [](const Trial& trial) { return trial.usual_latency.has_value(); }))
    return failure(
        "no write was ever acknowledged: the links or disks are too slow for a request's 4s, or "
        "--time is too short");
  print_rows(rows_of(trials, question), arguments.format);
  if (left_out > 0)
    std::cerr << "anchor-sim: " << left_out << " seeds with a skipped fault are left out\n";
  return ExitCode::kHeld;
}

}  // namespace anchor::sim
