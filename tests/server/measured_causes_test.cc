#include <gtest/gtest.h>

#include <mutex>

#include "io/diagnosis/incidents/incident.h"
#include "io/diagnosis/record/record_reader.h"
#include "io/meters/period_durations.h"
#include "io/meters/recent_peaks.h"
#include "server/diagnosis/recorder/cause_log.h"
#include "server/diagnosis/recorder/recorder_thread.h"
#include "server/process/standstills.h"
#include "tests/io/staged_records.h"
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

TEST_F(LogOfCauses, AgreesWithReport) {
  struct Case {
    io::HostDelays host;
    std::uint64_t cpu_us;
    const char* logged;
    const char* reported;
  };
  const std::vector<Case> cases{
      {{.throttled_us = 900'000}, 0, "group was throttled", "group was throttled"},
      {{.throttled_us = 900'000}, 2'000'000, "group was throttled", "group was throttled"},
      {{.throttled_us = 300'000}, 0, "cause is unknown", "paused or blocked"},
      {{.memory_pressure_us = 2'000'000}, 0, "waited for memory", "waited for memory"},
      {{.major_faults = 400}, 0, "waited for memory", "400 pages"},
      {{.major_faults = 150, .swapped_bytes = 4096}, 0, "cause is unknown", "paused or blocked"},
      {{.run_queue_us = 1'000'000}, 1'000'000, "was busy", "was busy"},
      {{.run_queue_us = 1'400'000}, 200'000, "waited for a processor", "waited for a processor"}};
  Duration now{};
  for (const Case& each : cases) {
    incidents::StagedRecords stage(3);
    stage.freeze(2, {100, 103});
    stage.change(2, {102, 103}, [&](record::Sample& sample) {
      sample["standstill_cpu_us"] = each.cpu_us;
      sample["run_queue_us"] = each.host.run_queue_us.value_or(0);
      sample["throttled_us"] = each.host.throttled_us.value_or(0);
      sample["major_faults"] = each.host.major_faults.value_or(0);
      sample["memory_pressure_us"] = each.host.memory_pressure_us.value_or(0);
      sample["swapped_bytes"] = each.host.swapped_bytes.value_or(0);
      sample_ = sample;
    });
    sample_["slowest_sync_us"] = 0;
    const std::string logged = report(each.host, now += 120s).value("message", "");
    EXPECT_TRUE(logged.contains(each.logged)) << logged;
    const incidents::Findings findings = incidents::find_incidents(stage.records, {});
    const std::string& reported = findings.incidents.at(0).evidence.at(0);
    EXPECT_TRUE(reported.contains(each.reported)) << reported;
  }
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
