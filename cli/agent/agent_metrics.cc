#include "cli/agent/agent_metrics.h"

#include <prometheus/collectable.h>
#include <prometheus/exposer.h>
#include <prometheus/metric_family.h>

#include <algorithm>
#include <exception>
#include <vector>

#include "cli/backup/typed_time.h"
#include "io/system/wall_clock.h"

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
    const std::uint64_t complete_ms = meters_.complete_ms;
    const double lag_s =
        in_seconds(io::unix_now_ms()) - in_seconds(complete_ms > 0 ? complete_ms : started_ms_);
    return {family("lag_seconds", "Age of the oldest write that the backup may lack.",
                   std::max(lag_s, 0.0)),
            family("last_success_timestamp_seconds",
                   "All writes before this time can be restored; 0 if none can.",
                   in_seconds(complete_ms)),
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
  const std::uint64_t started_ms_ = io::unix_now_ms();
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
