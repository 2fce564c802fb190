#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "io/diagnosis/health/verdict.h"
#include "io/storage/data_directory.h"
#include "server/diagnosis/recorder/recorder_thread.h"
#include "server/options/options.h"
#include "server/process/metrics.h"
#include "server/process/server_log.h"
#include "server/process/system.h"

namespace anchor::server {

// Keeps this server's record: gathers the samples, events, verdicts and metrics on the loop, and
// hands them to the writer's thread.
class RecordKeeper {
 public:
  using Collect = std::function<void(Metrics&)>;

  // Logs how the last run has ended. `directory` and `log` must outlive this object.
  RecordKeeper(const Options& options, const std::string& id, const io::DataDirectory& directory,
               Log& log, Collect collect);
  // Records that the server has stopped on request.
  ~RecordKeeper();
  RecordKeeper(const RecordKeeper&) = delete;
  RecordKeeper& operator=(const RecordKeeper&) = delete;

  void set_cluster_id(std::string id) { cluster_id_ = std::move(id); }
  // Call about once a second. `now_ms` is by the clock of the sample's times.
  void add(record::Sample sample, std::vector<record::LeaderChange> changes, std::uint64_t now_ms);
  // Records the verdict if it has changed.
  void follow(const monitor::Diagnosis& diagnosis);

 private:
  std::uint64_t time_of(Instant instant) const;
  void hand_over();

  Log& log_;
  const Collect collect_;
  std::string cluster_id_;
  record::Run news_;
  std::uint64_t next_event_ = log_.events().first_id();
  // One moment by both clocks.
  Instant sampled_at_ = boottime_now();
  std::uint64_t sampled_ms_;
  Instant metrics_due_ = sampled_at_;
  record::Verdict verdict_;
  Instant verdict_at_;
  LogLimit problems_{1, 3600s};
  RecordThread thread_;
};

}  // namespace anchor::server
