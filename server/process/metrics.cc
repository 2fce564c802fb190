#include "server/process/metrics.h"

#include <prometheus/text_serializer.h>
#include <sys/resource.h>
#include <unistd.h>
#include <uv.h>

#include <chrono>
#include <cstddef>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <string>

#include "core/base/text.h"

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

// Returns a field of /proc/self/stat by its number in proc(5). Requires: it is after the name.
std::optional<std::uint64_t> own_stat_field(int number) {
  std::ifstream file("/proc/self/stat");
  std::string word;
  std::getline(file, word);
  std::istringstream fields(word.substr(word.rfind(')') + 1));
  for (int at = 3; at <= number; ++at) fields >> word;
  return fields ? parse_number(word) : std::nullopt;
}

std::optional<std::uint64_t> own_start_seconds() {
  constexpr int kStartTicks = 22;
  const auto ticks = own_stat_field(kStartTicks);
  std::ifstream file("/proc/stat");
  std::string word;
  while (file >> word && word != "btime") std::getline(file, word);
  std::uint64_t boot_s = 0;
  if (!ticks || !(file >> boot_s)) return std::nullopt;
  return boot_s + *ticks / static_cast<std::uint64_t>(::sysconf(_SC_CLK_TCK));
}

std::optional<std::uint64_t> own_descriptor_count() {
  std::error_code error;
  std::uint64_t count = 0;
  for (std::filesystem::directory_iterator at("/proc/self/fd", error), end; !error && at != end;
       at.increment(error)) {
    ++count;
  }
  // The listing has one of its own.
  return error ? std::nullopt : std::optional(count - 1);
}

}  // namespace

const Metrics::Samples& Metrics::Samples::add(std::uint64_t value, const Labels& labels) const {
  prometheus::ClientMetric sample = labelled(labels);
  sample.gauge.value = sample.counter.value = static_cast<double>(value);
  family_.metric.push_back(std::move(sample));
  return *this;
}

const Metrics::Samples& Metrics::Samples::add_ratio(std::uint64_t part, std::uint64_t whole,
                                                    const Labels& labels) const {
  family_.metric.emplace_back(labelled(labels)).gauge.value =
      static_cast<double>(part) / static_cast<double>(whole);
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

void collect_process_series(Metrics& metrics) {
  metrics.set_prefix("process_");
  if (timespec used{}; ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used) == 0) {
    metrics.counter("cpu_seconds_total", "processor time of this process")
        .add_seconds(std::chrono::seconds(used.tv_sec) +
                     std::chrono::microseconds(used.tv_nsec / 1000));
  }
  if (const auto count = own_descriptor_count())
    metrics.gauge("open_fds", "open file descriptors").add(*count);
  if (rlimit limit{}; ::getrlimit(RLIMIT_NOFILE, &limit) == 0)
    metrics.gauge("max_fds", "maximum number of file descriptors").add(limit.rlim_cur);
  if (std::size_t bytes = 0; uv_resident_set_memory(&bytes) == 0)
    metrics.gauge("resident_memory_bytes", "resident memory of this process").add(bytes);
  constexpr int kVirtualBytes = 23;
  if (const auto bytes = own_stat_field(kVirtualBytes))
    metrics.gauge("virtual_memory_bytes", "size of the address space in use").add(*bytes);
  if (rlimit limit{}; ::getrlimit(RLIMIT_AS, &limit) == 0)
    metrics.gauge("virtual_memory_max_bytes", "limit of the address space").add(limit.rlim_cur);
  if (const auto started = own_start_seconds())
    metrics.gauge("start_time_seconds", "start of this process, since 1970").add(*started);
}

}  // namespace anchor::server
