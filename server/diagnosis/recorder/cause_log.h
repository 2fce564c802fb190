#pragma once

#include "io/diagnosis/record/sample.h"
#include "io/system/host_counters.h"
#include "server/process/server_log.h"

namespace anchor::server {

// Logs the standstills and the slow syncs that samples show.
class CauseLog {
 public:
  // `log` must outlive this object.
  explicit CauseLog(Log& log) : log_(log) {}

  // `host` covers the time of the sample.
  void report(const record::Sample& sample, const io::HostDelays& host, Instant now);

 private:
  void report_standstill(const record::Sample& sample, const io::HostDelays& host, Instant now);
  void report_disk(const record::Sample& sample, const io::HostDelays& host, Instant now);

  Log& log_;
  LogLimit standstills_{3, 60s};
  LogLimit slow_syncs_{1, 60s};
};

}  // namespace anchor::server
