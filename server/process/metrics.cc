#include "server/process/metrics.h"

#include <prometheus/text_serializer.h>

#include <chrono>
#include <cstddef>

namespace anchor::server {
namespace {

double seconds(Duration duration) {
  return std::chrono::duration<double>(duration).count();
}

prometheus::ClientMetric labelled(const Metrics::Labels& labels) {
  prometheus::ClientMetric sample;
  for (const auto& [name, value] : labels) sample.label.push_back({name, value});
  return sample;
}

}  // namespace

const Metrics::Samples& Metrics::Samples::add(std::uint64_t value, const Labels& labels) const {
  prometheus::ClientMetric sample = labelled(labels);
  sample.gauge.value = sample.counter.value = static_cast<double>(value);
  family_.metric.push_back(std::move(sample));
  return *this;
}

const Metrics::Samples& Metrics::Samples::add_seconds(Duration duration) const {
  prometheus::ClientMetric& sample = family_.metric.emplace_back();
  sample.gauge.value = sample.counter.value = seconds(duration);
  return *this;
}

const Metrics::Samples& Metrics::Samples::add(const io::DurationHistogram& durations,
                                              const Labels& labels) const {
  prometheus::ClientMetric sample = labelled(labels);
  auto& [count, sum, buckets] = sample.histogram;
  for (std::size_t i = 0; i < durations.counts().size(); ++i) {
    count += durations.counts()[i];
    // The serializer adds the last bucket, which has no bound.
    if (i == io::DurationHistogram::kBounds.size()) break;
    buckets.push_back({count, seconds(io::DurationHistogram::kBounds[i])});
  }
  sum = seconds(durations.sum());
  family_.metric.push_back(std::move(sample));
  return *this;
}

Metrics::Samples Metrics::gauge(std::string_view name, std::string_view meaning) {
  return begin(prometheus::MetricType::Gauge, name, meaning);
}
Metrics::Samples Metrics::counter(std::string_view name, std::string_view meaning) {
  return begin(prometheus::MetricType::Counter, name, meaning);
}
Metrics::Samples Metrics::histogram(std::string_view name, std::string_view meaning) {
  return begin(prometheus::MetricType::Histogram, name, meaning);
}

Metrics::Samples Metrics::begin(prometheus::MetricType type, std::string_view name,
                                std::string_view meaning) {
  families_.push_back({.name = prefix_ + std::string(name),
                       .help = std::string(meaning),
                       .type = type,
                       .metric = {}});
  return Samples(families_.back());
}

std::string Metrics::text() const {
  return prometheus::TextSerializer().Serialize(families_);
}

}  // namespace anchor::server
