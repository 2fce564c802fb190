#include "server/diagnosis/recorder/cause_log.h"

#include <algorithm>
#include <string>

#include "io/diagnosis/incidents/standstill.h"
#include "io/storage/disk_writer.h"
#include "server/process/log_events.h"

namespace anchor::server {
namespace {

// Shorter standstills and single syncs are only in the record and the metrics.
constexpr std::uint64_t kLoggedStandstillUs = 500'000;
constexpr std::uint64_t kLoggedSyncUs = 1'000'000;

void add_known_ms(Fields& fields, std::string_view name, io::HostDelays::Count us) {
  if (us) fields.add(name, *us / 1000);
}

const char* standstill_advice(incidents::Standstill::Cause cause) {
  using enum incidents::Standstill::Cause;
  switch (cause) {
    case kThrottling:
      return "its control group was throttled; raise its CPU limit";
    case kMemoryPressure:
    case kPaging:
      return "it probably waited for memory; check for swapping, and its memory limit";
    case kWork:
      return "look for costly requests with 'anchorctl clients'";
    case kOtherProcesses:
      return "it waited for a processor; reduce the load on its machine";
    case kUnknown:
      break;
  }
  return "the cause is unknown; check whether its process or machine was paused, or a disk hung";
}

}  // namespace

void CauseLog::report(const record::Sample& sample, const io::HostDelays& host, Instant now) {
  report_standstill(sample, host, now);
  report_disk(sample, host, now);
}

void CauseLog::report_standstill(const record::Sample& sample, const io::HostDelays& host,
                                 Instant now) {
  const std::uint64_t us = sample["standstill_us"];
  if (us < kLoggedStandstillUs || !standstills_.admits(now)) return;
  const incidents::Standstill lost{.lost_ms = us / 1000,
                                   .throttled_ms = host.throttled_us.value_or(0) / 1000,
                                   .memory_pressure_ms = host.memory_pressure_us.value_or(0) / 1000,
                                   .major_faults = host.major_faults.value_or(0),
                                   .worked_ms = sample["standstill_cpu_us"] / 1000,
                                   .queued_ms = host.run_queue_us.value_or(0) / 1000};
  const bool busy = lost.cause() == incidents::Standstill::Cause::kWork;
  Fields fields;
  fields.add("event", busy ? log_event::kLoopBusy : log_event::kStandstill);
  fields.add("duration_ms", lost.lost_ms).add("cpu_ms", lost.worked_ms);
  add_known_ms(fields, "run_queue_ms", host.run_queue_us);
  add_known_ms(fields, "throttled_ms", host.throttled_us);
  if (host.major_faults) fields.add("major_faults", *host.major_faults);
  if (host.swapped_bytes) fields.add("swapped_bytes", *host.swapped_bytes);
  add_known_ms(fields, "cpu_pressure_ms", host.cpu_pressure_us);
  add_known_ms(fields, "memory_pressure_ms", host.memory_pressure_us);
  add_known_ms(fields, "io_pressure_ms", host.io_pressure_us);
  if (const auto count = standstills_.take_left_out(now); count > 0) fields.add("left_out", count);
  log_.warn((busy ? "the event loop was busy for " : "this server stood still for ") +
                std::to_string(lost.lost_ms) + " ms: " + standstill_advice(lost.cause()),
            fields);
}

void CauseLog::report_disk(const record::Sample& sample, const io::HostDelays& host, Instant now) {
  const std::uint64_t ended_us = sample["slowest_sync_us"];
  const std::uint64_t us = std::max(ended_us, sample["oldest_sync_us"]);
  const bool lasts = sample["slow_disk"] != 0 && Duration(us) >= io::DiskWriter::kSlowCommit;
  if ((us < kLoggedSyncUs && !lasts) || !slow_syncs_.admits(now)) return;
  Fields fields;
  fields.add("event", log_event::kSlowDisk).add("duration_ms", us / 1000);
  add_known_ms(fields, "io_pressure_ms", host.io_pressure_us);
  if (const auto count = slow_syncs_.take_left_out(now); count > 0) fields.add("left_out", count);
  log_.warn(std::string("the disk is slow: a sync ") +
                (us == ended_us ? "took " : "is still pending after ") + std::to_string(us / 1000) +
                " ms; check the disk, and what else uses it",
            fields);
}

}  // namespace anchor::server
