#include <gtest/gtest.h>

#include <mutex>

#include "io/monitor/period_durations.h"
#include "io/monitor/recent_peaks.h"
#include "io/record/record_reader.h"
#include "server/process/standstills.h"
#include "server/record/cause_log.h"
#include "server/record/record_thread.h"
#include "tests/io/temporary_directory.h"

namespace anchor::server::measured_causes_test {
namespace {

TEST(MeasuredCauses, PeaksGiveLongestSinceAnyMoment) {
  io::RecentPeaks peaks;
  peaks.add(Instant(1s), 9ms);
  peaks.add(Instant(2s), 1ms);
  peaks.add(Instant(3s), 5ms);
  EXPECT_EQ(peaks.since(Instant()).took, 9ms);
  EXPECT_EQ(peaks.since(Instant(2s)).took, 5ms);
  EXPECT_EQ(peaks.since(Instant(4s)).took, 0ms);
}

TEST(MeasuredCauses, P99IsAtMostAnEighthTooHigh) {
  for (Duration usual{}; usual < 3600s; usual = usual * 3 / 2 + 1us) {
    io::PeriodDurations all;
    all.add(9000s);
    for (int i = 0; i < 99; ++i) all.add(usual);
    EXPECT_GE(all.p99(), usual);
    EXPECT_LE(all.p99(), usual * 9 / 8);
  }
}

TEST(MeasuredCauses, StandstillCountsBeforeAndAfterItsTick) {
  Standstills standstills(Instant(1s));
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(standstills.longest(Instant(), Instant(4s)), 2900ms);
    EXPECT_EQ(standstills.running(Instant(), Instant(4s)), 1s);
    standstills.tick(Instant(4s));
  }
}

TEST(MeasuredCauses, StalledDiskHoldsNoCallerUpAndCostsOnlyTheLatestSamples) {
  const io::TemporaryDirectory directory;
  std::mutex disk;
  std::unique_lock stall(disk);
  RecordThread thread({directory.path(), record::RecordWriter::kLeastBytes, "n1", {}}, [&] {
    const std::lock_guard lock(disk);
    return true;
  });
  for (std::uint64_t ms = 1000; ms <= 700'000; ms += 1000)
    thread.add({.runs = {{.last_ms = ms, .samples = {{.end_ms = ms, .length_ms = 1000}}}}});
  stall.unlock();
  bool flushed = false;
  for (int attempt = 0; attempt < 60 && !flushed; ++attempt) flushed = thread.flush();
  ASSERT_TRUE(flushed);
  const record::Record read = record::read_directory(directory.path(), {}).value();
  EXPECT_EQ(read.runs.at(0).samples.size(), 600U);
  EXPECT_EQ(read.runs.at(0).last_ms, 600'000U);
}

class LogOfCauses : public testing::Test {
 protected:
  // Returns the new event; null if there is none.
  nlohmann::json report(const io::HostDelays& host = {}, Duration now = 60s) {
    const std::uint64_t id = log_.events().next_id();
    causes_.report(sample_, host, Instant(now));
    return id == log_.events().next_id() ? nlohmann::json()
                                         : nlohmann::json::parse(log_.events().at(id));
  }

  record::Sample sample_;
  Log log_{LogLevel::kError, LogFormat::kJson, "n1"};
  CauseLog causes_{log_};
};

TEST_F(LogOfCauses, TellsThrottlingSwappingAndWorkApart) {
  sample_["standstill_us"] = 2'000'000;
  const auto throttled = report({.run_queue_us = 1'900'000, .throttled_us = 1'900'000});
  EXPECT_TRUE(throttled.value("message", "").contains("throttled"));
  EXPECT_FALSE(throttled.contains("io_pressure_ms"));
  EXPECT_TRUE(report({.major_faults = 500, .swapped_bytes = 4096}).dump().contains("swapping"));
  sample_["standstill_cpu_us"] = 1'500'000;
  EXPECT_EQ(report().at("event"), "loop_busy");
  EXPECT_TRUE(report().is_null());
}

TEST_F(LogOfCauses, NamesPendingSyncOnceAMinute) {
  EXPECT_TRUE(report().is_null());
  sample_["oldest_sync_us"] = 1'000'000;
  EXPECT_EQ(report().at("event"), "slow_disk");
  EXPECT_TRUE(report().is_null());
  EXPECT_EQ(report({}, 120s).at("left_out"), 1);
}

}  // namespace
}  // namespace anchor::server::measured_causes_test
