#pragma once

#include <cstdint>
#include <random>
#include <string>

#include "io/diagnosis/record/record.h"

namespace anchor::record {

// Makes up the seconds of a healthy and busy member of five, with noise in every measured figure.
class BusyMember {
 public:
  static constexpr std::uint64_t kStartMs = 1'790'000'000'000;

  // Requires: `number` is 1 to 5. The first one leads.
  explicit BusyMember(int number, std::uint64_t now_ms = kStartMs)
      : number_(number), random_(number), now_ms_(now_ms) {}

  // Returns the next argument for RecordWriter::add().
  Record next(std::uint64_t seconds) {
    Run run;
    for (std::uint64_t second = 0; second < seconds; ++second) {
      now_ms_ += 1000;
      run.samples.push_back(sample());
      if (now_ms_ % 30'000 == 0) run.metrics.push_back(metrics());
      if (now_ms_ % 10'000 != 0) continue;
      run.events.push_back({now_ms_, "info", "login",
                            R"({"level":"info","message":"logged in","event":"login","user":"app)" +
                                std::to_string(about(1000)) + "\"}"});
    }
    run.last_ms = now_ms_;
    return {.cluster_id = "00000000000000c1", .runs = {std::move(run)}};
  }

 private:
  std::uint64_t about(std::uint64_t value) { return value / 2 + random_() % value; }

  Sample sample() {
    Sample sample{.end_ms = now_ms_, .length_ms = 1000};
    for (const Figure figure : std::to_array<Figure>(
             {"writes", "reads", "syncs", "run_queue_us", "cpu_pressure_us", "io_pressure_us",
              "write_p99_us", "read_p99_us", "slowest_write_us", "slowest_read_us",
              "oldest_request_us", "standstill_us", "slowest_step_us", "slowest_sync_us",
              "oldest_sync_us", "slowest_commit_us"}))
      sample[figure] = about(5000);
    sample["loop_cpu_us"] = about(400'000);
    sample["resident_bytes"] = about(1 << 30);
    sample["election_timeout_ms"] = 300;
    sample["leads"] = number_ == 1 ? 1 : 0;
    for (int peer = 1; peer <= 5; ++peer) {
      if (peer != number_)
        sample.links.push_back({"node" + std::to_string(peer), about(2000), about(1000), about(50),
                                false, -1, about(4)});
    }
    sample.busiest = {"user", "app" + std::to_string(about(20)), about(1000), about(9000),
                      about(20)};
    return sample;
  }

  MetricValues metrics() {
    metrics_.time_ms = now_ms_;
    for (int series = 0; series < 600; ++series)
      metrics_
          .values["anchor_step_duration_seconds_bucket{le=\"" + std::to_string(series) + "\"}"] +=
          static_cast<double>(about(100'000));
    return metrics_;
  }

  int number_;
  std::mt19937_64 random_;
  std::uint64_t now_ms_;
  MetricValues metrics_;
};

}  // namespace anchor::record
