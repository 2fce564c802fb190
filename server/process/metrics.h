#pragma once

#include <prometheus/metric_family.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/meters/duration_histogram.h"

namespace anchor::server {

// Builds the text for Prometheus. Counters that are plain numbers are collected when a client asks.
// Metrics appear in the order in which they are added.
class Metrics {
 public:
  using Labels = std::vector<std::pair<std::string, std::string>>;

  // Adds samples to the newest metric: one, or one for each combination of its labels' values. A
  // metric without samples still appears, with its name and meaning.
  class Samples {
   public:
    explicit Samples(prometheus::MetricFamily& family) : family_(family) {}
    const Samples& add(std::uint64_t value, const Labels& labels = {}) const;
    const Samples& add_ratio(std::uint64_t part, std::uint64_t whole, const Labels& labels) const;
    const Samples& add_seconds(Duration duration) const;
    const Samples& add(const io::DurationHistogram& durations, const Labels& labels = {}) const;

   private:
    prometheus::MetricFamily& family_;
  };
  // Sets what precedes the names of further metrics. At first that is "anchor_".
  void set_prefix(std::string_view prefix) { prefix_ = prefix; }
  // A test checks that docs/reference/metrics.md lists the
  // same metrics.
  Samples gauge(std::string_view name, std::string_view meaning);
  Samples counter(std::string_view name, std::string_view meaning);
  Samples histogram(std::string_view name, std::string_view meaning);

  std::string text() const;

 private:
  Samples begin(prometheus::MetricType type, std::string_view name, std::string_view meaning);

  std::string prefix_ = "anchor_";
  std::vector<prometheus::MetricFamily> families_;
};

// Adds the series process_* that Prometheus's libraries have. Changes the prefix of `metrics`.
void collect_process_series(Metrics& metrics);

}  // namespace anchor::server
