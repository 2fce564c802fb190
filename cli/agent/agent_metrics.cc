#include "cli/agent/agent_metrics.h"

#include <prometheus/collectable.h>
#include <prometheus/exposer.h>
#include <prometheus/metric_family.h>

#include <exception>
#include <vector>

#include "cli/backup/typed_time.h"

namespace anchor::cli::backup {
namespace {

prometheus::MetricFamily family(const std::string& name, const char* help, double value) {
  const bool counts = name.ends_with("_total");
  prometheus::ClientMetric metric;
  (counts ? metric.counter.value : metric.gauge.value) = value;
  return {"anchor_backup_" + name,
          help,
          counts ? prometheus::MetricType::Counter : prometheus::MetricType::Gauge,
          {metric}};
}

double in_seconds(std::uint64_t time_ms) {
  return static_cast<double>(time_ms) / 1000;
}

class MeterCollector final : public prometheus::Collectable {
 public:
  explicit MeterCollector(const AgentMeters& meters) : meters_(meters) {}

  std::vector<prometheus::MetricFamily> Collect() const override {
    const std::uint64_t lag_ms = meters_.complete_ms.age_ms().value_or(elapsed_ms(started_));
    return {family("lag_seconds", "Age of the oldest write that the backup may lack.",
                   in_seconds(lag_ms)),
            family("last_success_timestamp_seconds",
                   "All writes before this time can be restored; 0 if none can.",
                   in_seconds(meters_.complete_ms.get())),
            family("last_snapshot_timestamp_seconds",
                   "Time of the newest stored snapshot; 0 if there is none.",
                   in_seconds(meters_.snapshot_ms)),
            family("working", "1 if this agent works, and 0 if it waits.", meters_.works ? 1 : 0),
            family("gaps_total", "Times that the servers no longer had the next entry.",
                   static_cast<double>(meters_.gaps)),
            family("failures_total", "Failed attempts to read the cluster or to use the target.",
                   static_cast<double>(meters_.failures))};
  }

 private:
  const AgentMeters& meters_;
  const BootClock::time_point started_ = BootClock::now();
};

struct MetricsServer {
  MetricsServer(const std::string& address, const AgentMeters& meters)
      : collector(std::make_shared<MeterCollector>(meters)), exposer(address) {
    exposer.RegisterCollectable(collector);
  }

  std::shared_ptr<MeterCollector> collector;
  prometheus::Exposer exposer;
};

}  // namespace

Result<std::shared_ptr<void>> serve_metrics(const io::HostPort& address,
                                            const AgentMeters& meters) {
  try {
    return std::make_shared<MetricsServer>(io::to_text(address), meters);
  } catch (const std::exception&) {
    return failure("cannot listen on " + io::to_text(address) +
                   " for metrics: the port is in use, or the host is not this machine");
  }
}

}  // namespace anchor::cli::backup
