#include "server/routes/request_times.h"

#include <string>

namespace anchor::server {

void RequestTimes::answered(std::size_t kind, int status, Duration took) {
  Answers& answers = answers_.at(kind);
  ++answers.by_status[status];
  answers.durations.add(took);
  const RequestKind& asked = kinds_[kind];
  const bool done = status == 200 || status == 304;
  if (done && asked.reads_keys) reads_.add(took);
  if (done && asked.writes_keys) writes_.add(took);
  if (!done && status != 404 && status != 409 && status != 412) return;
  if (asked.reads_keys) period_.reads.add(took);
  if (asked.writes_keys) period_.writes.add(took);
}

void RequestTimes::collect(Metrics& metrics) const {
  const auto labels_of = [this](std::size_t kind) {
    return Metrics::Labels{{"method", std::string(kinds_[kind].method)},
                           {"route", std::string(kinds_[kind].route)}};
  };
  const auto requests =
      metrics.counter("http_requests_total", "requests by method, route and status code");
  for (std::size_t kind = 0; kind < kinds_.size(); ++kind) {
    for (const auto& [status, count] : answers_[kind].by_status) {
      Metrics::Labels labels = labels_of(kind);
      labels.emplace_back("code", std::to_string(status));
      requests.add(count, labels);
    }
  }
  const auto durations =
      metrics.histogram("http_request_duration_seconds",
                        "time from the arrival of a request to the start of its answer");
  for (std::size_t kind = 0; kind < kinds_.size(); ++kind) {
    if (!answers_[kind].by_status.empty()) durations.add(answers_[kind].durations, labels_of(kind));
  }
}

}  // namespace anchor::server
