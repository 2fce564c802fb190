#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "io/meters/duration_histogram.h"
#include "io/meters/period_durations.h"
#include "io/meters/recent_durations.h"
#include "server/process/metrics.h"
#include "server/routes/routes.h"

namespace anchor::server {

// Counts the answers to clients, and measures how long they took. A kind is an index into
// request_kinds().
class RequestTimes {
 public:
  // The requests for keys that the store has answered, even with "not found" or a conflict.
  struct Period {
    io::PeriodDurations reads;
    io::PeriodDurations writes;
  };

  void answered(std::size_t kind, int status, Duration took);
  // Counts the answer to a request that was malformed or incomplete.
  void refused(std::size_t kind, int status) { ++answers_.at(kind).by_status[status]; }

  // Durations of successful requests for keys.
  const io::RecentDurations& reads() const { return reads_; }
  const io::RecentDurations& writes() const { return writes_; }
  // Returns the requests since the previous call.
  Period take_period() { return std::exchange(period_, {}); }

  const std::vector<RequestKind>& kinds() const { return kinds_; }
  const io::DurationHistogram& durations(std::size_t kind) const {
    return answers_[kind].durations;
  }

  void collect(Metrics& metrics) const;

 private:
  struct Answers {
    std::map<int, std::uint64_t> by_status{};
    io::DurationHistogram durations{};
  };

  std::vector<RequestKind> kinds_ = request_kinds();
  std::vector<Answers> answers_ = std::vector<Answers>(kinds_.size());
  io::RecentDurations reads_;
  io::RecentDurations writes_;
  Period period_;
};

}  // namespace anchor::server
