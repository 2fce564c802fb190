#include <malloc.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <cmath>
#include <csignal>
#include <format>
#include <optional>
#include <utility>
#include <vector>

#include "cli/bench/bench_run.h"
#include "cli/command/output.h"
#include "cli/verbs/verbs.h"
#include "core/base/text.h"

namespace anchor::cli {
namespace {

struct Quantile {
  const char* name;
  const char* json_key;
  std::uint32_t parts_per_million;
};
constexpr std::array kQuantiles = std::to_array<Quantile>({{"p50", "p50_us", 500'000},
                                                           {"p90", "p90_us", 900'000},
                                                           {"p99", "p99_us", 990'000},
                                                           {"p99.9", "p999_us", 999'000}});

// Makes malloc keep freed memory. Replies are allocated and freed all the time; returning their
// memory to the kernel in between can take most of the run time.
void keep_memory() {
  constexpr int kBytes = 64 << 20;
  ::mallopt(M_TRIM_THRESHOLD, kBytes);
  ::mallopt(M_MMAP_THRESHOLD, kBytes);
}

double seconds(Duration duration) {
  return std::chrono::duration<double>(duration).count();
}

double ops_per_second(const BenchResult& result) {
  if (result.elapsed <= Duration::zero()) return 0;
  return static_cast<double>(result.ops) / seconds(result.elapsed);
}

std::string decimal(double number, int places) {
  return std::format("{:.{}f}", number, places);
}

std::string mode_name(BenchPlan::Mode mode) {
  const auto named = std::ranges::find(BenchPlan::kModes, mode, &BenchPlan::NamedMode::mode);
  return std::string(named->name);
}

// The number of latencies between two powers of two. Empty bands below the shortest and above the
// longest latency are left out.
struct Band {
  Duration up_to{};
  std::uint64_t count = 0;
};

std::vector<Band> bands_of(const LatencyHistogram& latencies) {
  const auto counts = latencies.by_magnitude();
  const auto any = [](std::uint64_t count) { return count > 0; };
  const auto first = std::ranges::find_if(counts, any);
  const auto last = std::ranges::find_if(counts.rbegin(), counts.rend(), any).base();
  std::vector<Band> bands;
  for (auto count = first; count < last; ++count) {
    bands.push_back({Duration(std::int64_t{1} << (count - counts.begin())), *count});
  }
  return bands;
}

void print_result_json(const BenchResult& result, const Context& context) {
  nlohmann::ordered_json json{{"ops", result.ops},
                              {"ops_per_second", std::round(ops_per_second(result) * 10) / 10}};
  for (const Quantile& quantile : kQuantiles) {
    json[quantile.json_key] = result.latencies.quantile(quantile.parts_per_million).count();
  }
  json["max_us"] = result.latencies.max().count();
  json["refused"] = result.refused;
  json["errors"] = result.errors;
  json["unknown"] = result.unknown;
  json["seconds"] = seconds(result.elapsed);
  json["histogram"] = nlohmann::ordered_json::array();
  for (const Band& band : bands_of(result.latencies)) {
    json["histogram"].push_back({{"up_to_us", band.up_to.count()}, {"count", band.count}});
  }
  print_json(json, context);
}

void print_result_table(const BenchPlan& plan, const BenchResult& result, const Context& context) {
  context.console.out << mode_name(plan.mode) << ": " << plan.clients << " clients over "
                      << plan.connections << " connections, "
                      << (plan.rate ? grouped(*plan.rate) + " requests a second due, " : "")
                      << plan.keys << " keys, " << plan.value_bytes << "-byte values, "
                      << decimal(seconds(result.elapsed), 1) << " s\n\n";
  std::vector<std::vector<Cell>> rows;
  const auto add = [&](const char* name, std::string value, const char* unit) {
    rows.push_back({{name}, {.text = std::move(value), .right = true}, {unit}});
  };
  add("throughput", grouped(static_cast<std::uint64_t>(std::llround(ops_per_second(result)))),
      "ops/s");
  const auto add_latency = [&](const char* name, Duration latency) {
    add(name, decimal(seconds(latency) * 1000, 3), "ms");
  };
  for (const Quantile& quantile : kQuantiles) {
    add_latency(quantile.name, result.latencies.quantile(quantile.parts_per_million));
  }
  add_latency("max", result.latencies.max());
  add("refused", grouped(result.refused), "");
  add("errors", grouped(result.errors), "");
  add("unknown", grouped(result.unknown), "");
  print_table(rows, context);
}

void print_histogram(const LatencyHistogram& latencies, const Context& context) {
  constexpr std::uint64_t kWidth = 40;
  const std::vector<Band> bands = bands_of(latencies);
  if (bands.empty()) return;
  const std::uint64_t highest = std::ranges::max(bands, {}, &Band::count).count;
  std::vector<std::vector<Cell>> rows;
  for (const Band& band : bands) {
    // Round up, so that each band with records is visible.
    const std::uint64_t width = (band.count * kWidth + highest - 1) / highest;
    rows.push_back({{"up to"},
                    {.text = decimal(seconds(band.up_to) * 1000, 3), .right = true},
                    {"ms"},
                    {std::string(width, '#')},
                    {.text = grouped(band.count), .right = true}});
  }
  context.console.out << "\n";
  print_table(rows, context);
}

// Parses a share from 0 to 1 and returns it in parts per million: 250,000 for "0.25".
Result<std::uint32_t> parse_share(std::string_view text) {
  constexpr double kMillion = 1e6;
  double share = -1;
  const char* const end = text.data() + text.size();
  const auto [rest, error] = std::from_chars(text.data(), end, share);
  if (error == std::errc() && rest == end && share >= 0 && share <= 1) {
    return static_cast<std::uint32_t>(std::lround(share * kMillion));
  }
  return failure("'" + std::string(text) + "' is not a number from 0 to 1");
}

struct BenchVerb final : Verb {
  static constexpr VerbHelp kHelp{
      "bench", "measure the throughput and latency of requests",
      "anchorctl bench put --clients 64 --duration 5s\n"
      "anchorctl bench mixed --ratio 0.9 -o json  90% reads, 10% writes"};
  void declare(Arguments& arguments) override;
  Result<void> check(const GlobalOptions& options) const override;
  VerbResult run(const Context& context) const override;

  BenchPlan plan() const;

  std::string mode;
  BenchPlan given_plan{};
  std::optional<std::uint64_t> connections;
  std::optional<std::uint32_t> read_ppm;
};

void BenchVerb::declare(Arguments& arguments) {
  constexpr std::uint64_t kMaxClients = 100'000;
  constexpr std::uint64_t kMaxValueBytes = 1 << 20;
  arguments
      .choice("mode", "put|get|mixed|txn|list|grant|keepalive",
              "the requests to send; txn compares one key and puts two, list reads 1000 keys", mode)
      .required();
  arguments.number("--clients", "maximum requests in flight (default 64)", {1, kMaxClients},
                   given_plan.clients);
  arguments.number("--connections",
                   "number of connections; if fewer than --clients, requests are pipelined "
                   "(default: one per client)",
                   {1, kMaxClients}, connections);
  arguments.number("--rate",
                   "requests per second, sent at fixed times with up to --clients in flight "
                   "(default: each client sends its next request when it has an answer)",
                   {1, 10'000'000}, given_plan.rate);
  arguments.number("--value-bytes", "size of each value in bytes (default 256)",
                   {0, kMaxValueBytes}, given_plan.value_bytes);
  arguments.number("--keys", "number of keys, chosen uniformly at random (default 10000)",
                   {1, 1'000'000'000}, given_plan.keys);
  arguments.duration("--duration", "how long to measure (default 10s)", {.least = 1ms},
                     given_plan.duration);
  arguments.duration("--warmup", "how long to send requests before measuring (default 2s)", {},
                     given_plan.warmup);
  arguments.add("--ratio", "SHARE", "mixed: share of reads, from 0 to 1 (default 0.5)",
                [this](const std::string& text) -> Result<void> {
                  read_ppm = TRY(parse_share(text));
                  return {};
                });
  arguments.consistency(given_plan.consistency);
}

Result<void> BenchVerb::check(const GlobalOptions& options) const {
  if (options.format == OutputFormat::kRaw) {
    return failure("bench does not support -o raw");
  }
  if (read_ppm && mode != "mixed") return failure("--ratio requires the mode mixed");
  if (connections > given_plan.clients) return failure("--connections is greater than --clients");
  return {};
}

BenchPlan BenchVerb::plan() const {
  BenchPlan plan = given_plan;
  plan.mode = std::ranges::find(BenchPlan::kModes, mode, &BenchPlan::NamedMode::name)->mode;
  plan.connections = connections.value_or(plan.clients);
  plan.read_ppm = read_ppm.value_or(plan.read_ppm);
  return plan;
}

VerbResult BenchVerb::run(const Context& context) const {
  const BenchPlan plan = this->plan();
  // If a server closes its connection, only its requests fail; SIGPIPE would end the process.
  std::signal(SIGPIPE, SIG_IGN);
  ProgressBar bar(context);
  const auto draw = [&](const BenchProgress& progress) {
    const std::string detail = progress.ops == 0 ? "" : grouped(progress.ops) + " ops";
    bar.draw(progress.phase, progress.percent, detail);
  };
  const auto print_connection = [&](const std::string& line) {
    if (context.options.debug) context.console.error << "debug: " << printable(line) << "\n";
  };
  keep_memory();
  const auto result =
      run_bench_load(context.options, plan, {.progress = draw, .connection = print_connection});
  bar.erase();
  if (!result) return std::unexpected(result.error());

  if (context.options.format == OutputFormat::kJson) {
    print_result_json(*result, context);
  } else {
    print_result_table(plan, *result, context);
    print_histogram(result->latencies, context);
  }
  if (result->interrupted) return ExitCode::kInterrupted;
  if (result->refused > 0 || result->errors > 0 || result->unknown > 0) {
    return std::unexpected(
        Failure{ExitCode::kFailed, "requests failed; the last error: " + result->last_problem});
  }
  if (result->ops == 0) {
    return std::unexpected(
        Failure{ExitCode::kFailed, "no request was answered. " + result->last_problem});
  }
  return ExitCode::kOk;
}

}  // namespace

Verbs bench_verbs() {
  return make_verbs<BenchVerb>();
}

}  // namespace anchor::cli
