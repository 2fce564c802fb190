#include "server/clients/slow_request_log.h"

#include <algorithm>
#include <cstdint>
#include <string>

namespace anchor::server {
namespace {

// These requests wait for another client, for a whole snapshot, or for days of the record.
// Watches need no exception: a request is measured only until its answer begins.
bool is_slow_by_design(const RequestKind& kind) {
  return (kind.route == "/lock/{name}" && kind.method == "POST") || kind.route == "/snapshot" ||
         kind.route == "/backup" || kind.route.starts_with("/record");
}

}  // namespace

void SlowRequestLog::add(const io::HttpAnswered& request, Duration took, const io::HttpPeer* client,
                         const Details& details) {
  const RequestKind& kind = kinds_.at(request.kind);
  if (kind.of_etcd && etcd::waits_in_queue(etcd_method_of_kind(request.kind))) return;
  constexpr Duration kCostly = 10ms;
  const Duration worked = std::min(details.worked, took);
  if (is_slow_by_design(kind) || !(worked >= kCostly ? costly_limit_ : limit_).admits(now_)) return;
  const auto duration_ms = static_cast<std::uint64_t>(took / 1ms);
  Fields fields;
  fields.add("event", "slow_request").add("method", kind.method).add("route", kind.route);
  fields.add("status", static_cast<std::uint64_t>(request.status)).add("duration_ms", duration_ms);
  if (client != nullptr) fields.add("client", client->address);
  if (!details.user.empty()) fields.add("user", details.user);
  if (details.cost.folder) fields.add_secret("prefix", details.cost.folder->text());
  const auto working_ms = static_cast<std::uint64_t>(worked / 1ms);
  fields.add("work", details.cost.work).add("working_ms", working_ms);
  const std::uint64_t waiting_ms = duration_ms - working_ms;
  const auto network_ms =
      std::min(static_cast<std::uint64_t>(details.waits.network / 1ms), waiting_ms);
  const auto disk_ms =
      std::min(static_cast<std::uint64_t>(details.waits.disk / 1ms), waiting_ms - network_ms);
  fields.add("waiting_ms", waiting_ms).add("queue_ms", waiting_ms - disk_ms - network_ms);
  fields.add("disk_ms", disk_ms).add("network_ms", network_ms);
  if (request.trace) {
    fields.add("trace_id", request.trace->trace_id()).add("span_id", request.trace->span_id());
  }
  log_.warn("slow request: " + std::string(kind.method) + " " + std::string(kind.route) + " took " +
                std::to_string(duration_ms) + " ms",
            fields);
}

void SlowRequestLog::turn(Instant now) {
  now_ = now;
  if (const std::uint64_t count = limit_.take_left_out(now) + costly_limit_.take_left_out(now);
      count > 0) {
    log_.warn("more requests were slow than the log shows",
              Fields().add("event", "slow_requests_left_out").add("count", count));
  }
}

}  // namespace anchor::server
