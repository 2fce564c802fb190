#include "io/diagnosis/incidents/chart_data.h"

#include <algorithm>
#include <utility>

#include "core/base/arithmetic.h"
#include "io/diagnosis/incidents/symptoms.h"

namespace anchor::incidents {
namespace {

io::Json chart_row(const record::Sample& sample, record::Period span) {
  std::uint64_t round_trip_us = 0;
  for (const record::Link& link : sample.links) {
    if (!link.disconnected) round_trip_us = std::max(round_trip_us, rules::round_trip_us(link));
  }
  const std::uint64_t role =
      sample["leaderless"] != 0 ? 2 : std::min<std::uint64_t>(sample["leads"], 1);
  const std::uint64_t rate =
      (sample["writes"] + sample["reads"]) * 1000 / std::max<std::uint64_t>(sample.length_ms, 1000);
  return {span.from_ms,
          span.until_ms,
          role,
          rate,
          rules::request_us(sample),
          sample["standstill_us"],
          rules::sync_us(sample),
          round_trip_us};
}

}  // namespace

io::Json chart_data(std::span<const record::Record> records, record::Period period) {
  io::Json lanes = io::Json::array();
  for (const record::Record& record : records) {
    io::Json rows = io::Json::array();
    for (const record::Run& run : record.runs) {
      for (const record::Sample& sample : run.samples) {
        const record::Period span{minus_or_zero(sample.end_ms, sample.length_ms), sample.end_ms};
        if (span.overlaps(period)) rows.push_back(chart_row(sample, span));
      }
    }
    lanes.push_back({{"member", record.member}, {"rows", std::move(rows)}});
  }
  return {{"lanes", std::move(lanes)}};
}

}  // namespace anchor::incidents
