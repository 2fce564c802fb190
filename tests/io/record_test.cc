#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "io/diagnosis/record/record_blocks.h"
#include "io/diagnosis/record/record_files.h"
#include "io/diagnosis/record/record_reader.h"
#include "io/diagnosis/record/record_writer.h"
#include "io/system/last_word.h"
#include "tests/io/busy_record.h"
#include "tests/io/temporary_directory.h"

namespace anchor::record::record_test {
namespace {

constexpr std::uint64_t kStart = BusyMember::kStartMs;
constexpr std::uint64_t kHour = 3'600'000;

Record read_bytes(std::string_view bytes, ReadOptions options = {}) {
  RecordReader reader(std::move(options));
  for (std::size_t at = 0; at < bytes.size(); at += 7) reader.feed(bytes.substr(at, 7));
  return std::move(reader).finish();
}

Record quiet(std::uint64_t end_ms, std::uint64_t length_ms = 1000) {
  return {.runs = {{.last_ms = end_ms, .samples = {{.end_ms = end_ms, .length_ms = length_ms}}}}};
}

TEST(RecordBlocks, KeepEveryField) {
  Record written = BusyMember(2).next(60);
  record::Run& run = written.runs[0];
  run.samples[3].links.erase(run.samples[3].links.begin());
  run.samples[4].busiest = {};
  run.metrics[1].values["zero"] = 0;
  run.leader_changes = {{kStart, 7, "node1", true, true}};
  run.verdicts = {{kStart, "DEGRADED", "why"}};
  run.options = {{"port", "1"}};
  const Record read = read_bytes(encode_record(written), {.metrics = true});
  EXPECT_EQ(encode_record(read), encode_record(written));
  const record::Run& back = read.runs.at(0);
  EXPECT_EQ(back.samples.at(9).figures, run.samples[9].figures);
  EXPECT_EQ(back.samples[9].busiest.name, run.samples[9].busiest.name);
  EXPECT_EQ(back.samples[3].links.size(), 3U);
  EXPECT_EQ(back.samples[3].links.at(0).clock_ahead_ms, -1);
  EXPECT_EQ(back.metrics.at(1).values, run.metrics[1].values);
  EXPECT_EQ(back.options, run.options);
  EXPECT_TRUE(back.leader_changes.at(0).handed_over);
}

TEST(RecordBlocks, DamageOrCutAtAnyByteCostsOneBlock) {
  const std::string first = encode_record(quiet(kStart));
  const std::string second = encode_record(quiet(kStart + 1000));
  for (std::size_t at = 1; at < first.size(); ++at) {
    std::string flipped = first;
    flipped[at] ^= 0x10;
    for (const std::string& bad : {flipped, first.substr(0, at)}) {
      const Record read = read_bytes(bad + second);
      EXPECT_EQ(read.damaged_bytes, bad.size());
      EXPECT_EQ(read.runs.at(0).samples.at(0).end_ms, kStart + 1000);
    }
  }
}

TEST(RecordBlocks, CondensingKeepsSumsAndLoneSpikeDespiteLaterStorm) {
  Record written = quiet(kStart);
  for (std::uint64_t second = 1; second <= 5000; ++second) {
    Sample& sample = written.runs[0].samples.emplace_back(Sample{kStart + second * 1000, 1000});
    sample["writes"] = 2;
    sample["slow_disk"] = second == 200 || (second > 1000 && second % 2 == 0) ? 1 : 0;
  }
  const auto symptoms = [](const Sample& sample) { return sample["slow_disk"]; };
  const auto samples =
      read_bytes(encode_record(written), {.symptoms = symptoms, .most_samples = 200})
          .runs.at(0)
          .samples;
  EXPECT_LE(samples.size(), 200U);
  EXPECT_EQ(samples.at(1).end_ms, kStart + 200'000);
  EXPECT_EQ(samples[1].length_ms, 1000U);
  Sample all;
  for (const Sample& sample : samples) all.merge(sample);
  EXPECT_EQ(all["writes"], 10'000U);
}

class RecordFolder : public testing::Test {
 protected:
  RecordWriter start(std::uint64_t time_ms = kStart, const std::string& boot = "a") {
    return {directory_.path(),
            RecordWriter::kLeastBytes,
            "node1",
            {.started_ms = time_ms, .id = ++runs_, .machine_boot = boot}};
  }
  Record read() const { return read_directory(directory_.path(), {}).value(); }
  std::uint64_t bytes() const {
    std::uint64_t sum = 0;
    for (const RecordFile& file : list_record_files(directory_.path())) sum += file.bytes;
    return sum;
  }

  io::TemporaryDirectory directory_;
  std::uint64_t runs_ = 0;
};

TEST_F(RecordFolder, StartLearnsHowTheLastRunEnded) {
  EXPECT_FALSE(start().previous_run());
  ASSERT_TRUE(start().add(quiet(kStart + 1000)));
  EXPECT_EQ(start(kStart, "b").previous_run().value().ending, Ending::kMachineRestarted);
  ASSERT_TRUE(start().add(quiet(kStart + 2000)));
  io::leave_last_word({.code = 11, .is_signal = true});
  EXPECT_EQ(start().previous_run().value().code, 11);
  EXPECT_EQ(read().runs.at(0).ending, Ending::kKilled);
  EXPECT_EQ(read().runs.at(1).ending, Ending::kCrashed);
}

TEST_F(RecordFolder, EndingIsKnownEvenIfTheLastWriteFails) {
  const std::string obstacle = record_folder_in(directory_.path()) + "/next";
  for (const auto& [ending, code] :
       {std::pair(Ending::kStopped, 0), std::pair(Ending::kFailed, 12)}) {
    RecordWriter writer = start();
    ASSERT_TRUE(writer.add(quiet(kStart + 1000)));
    std::filesystem::create_directory(obstacle);
    Record last = quiet(kStart + kHour, kHour - 1000);
    last.runs[0].ending = ending;
    last.runs[0].code = code;
    EXPECT_FALSE(writer.add(last));
    std::filesystem::remove(obstacle);
    EXPECT_EQ(start().previous_run().value().ending, ending);
    EXPECT_EQ(start().previous_run().value().code, code);
    EXPECT_EQ(start().previous_run().value().last_ms, kStart + kHour);
  }
}

TEST_F(RecordFolder, UnreadableFileCountsAsDamage) {
  constexpr std::uint64_t kTooLarge = 9 << 20;
  ASSERT_TRUE(start().add(quiet(kStart + 1000)));
  std::ofstream(record_file_path(directory_.path(), 2)) << "x";
  std::filesystem::resize_file(record_file_path(directory_.path(), 2), kTooLarge);
  EXPECT_EQ(read().damaged_bytes, kTooLarge);
}

TEST_F(RecordFolder, KeepsThreeDaysWhateverTheClockDoes) {
  RecordWriter writer = start();
  for (std::uint64_t file = 1; file <= 470; ++file) {
    const std::uint64_t jump = file > 300 ? 9000 * kHour : 0;
    ASSERT_TRUE(writer.add(quiet(kStart + jump + file * kHour / 6, kHour / 6)));
  }
  EXPECT_EQ(read().runs.at(0).samples.size() / 6, 76U);
}

TEST_F(RecordFolder, StaysWithinItsLimitAndShrinksOnFullDisk) {
  std::filesystem::create_directory(record_folder_in(directory_.path()));
  for (std::uint64_t file = 1; file <= 50; ++file)
    std::ofstream(record_file_path(directory_.path(), file)) << std::string(100'000, 'x');
  RecordWriter writer = start();
  EXPECT_EQ(writer.previous_run().value().ending, Ending::kUnknown);
  ASSERT_TRUE(writer.add(quiet(kStart + 1000)));
  EXPECT_EQ(bytes() >> 20, 2U);
  Record full = quiet(kStart + 2000);
  full.runs[0].samples[0]["short_of_disk"] = 1;
  ASSERT_TRUE(writer.add(full));
  EXPECT_EQ(bytes() >> 20, 0U);
  EXPECT_EQ(read().runs.at(0).samples.size(), 2U);
}

TEST_F(RecordFolder, ThreeDaysOfStormFitAndLoginsCrowdOutNoWarning) {
  Record news = BusyMember(1).next(600);
  record::Run& run = news.runs[0];
  for (std::uint64_t at = 0; at < 20'000; ++at) {
    run.events.push_back(
        {kStart + at, "info", "login", std::string(100, 'x') + std::to_string(at)});
    run.leader_changes.push_back({kStart + at, at});
  }
  run.events.push_back({run.last_ms + 1, "warn", "slow_disk", "{}"});
  ASSERT_TRUE(start().add(news));
  EXPECT_LT(bytes() * 6 * 72, 63U << 20);
  EXPECT_EQ(read().runs.at(0).events.back().kind, "slow_disk");
  EXPECT_GT(read().dropped_events, 19'000U);
}

TEST_F(RecordFolder, CrashLoopKeepsItsBeginningAndItsLastRun) {
  for (std::uint64_t run = 0; run < 120; ++run)
    ASSERT_TRUE(start(kStart + run * 2000).add(quiet(kStart + run * 2000 + 1000)));
  const Record found = read();
  ASSERT_EQ(found.runs.size(), 101U);
  EXPECT_EQ(found.runs.front().id, 1U);
  EXPECT_EQ(found.runs.back().id, 120U);
}

TEST_F(RecordFolder, StartWithWrongClockGetsTheTimeOfTheCluster) {
  RecordWriter writer = start(kStart + kHour);
  ASSERT_TRUE(writer.add(quiet(kStart + kHour + 1000)));
  Record corrected = quiet(kStart + 2000);
  corrected.runs[0].samples[0]["clock_ahead_ms"] = kHour;
  ASSERT_TRUE(writer.add(corrected));
  EXPECT_EQ(read().runs.at(0).started_ms, kStart);
  EXPECT_EQ(recorded_period(directory_.path()).value().until_ms, kStart + 2000);
}

TEST_F(RecordFolder, ReturnsAfterItsDeletionButCreatesNoDataDirectory) {
  RecordWriter writer = start();
  ASSERT_TRUE(writer.add(quiet(kStart + 1000)));
  std::filesystem::remove_all(record_folder_in(directory_.path()));
  ASSERT_TRUE(writer.add(quiet(kStart + 2000)));
  EXPECT_EQ(read().runs.at(0).samples.size(), 2U);
  std::filesystem::remove_all(directory_.path());
  EXPECT_FALSE(writer.add(quiet(kStart + 3000)));
  EXPECT_FALSE(std::filesystem::exists(directory_.path()));
}

}  // namespace
}  // namespace anchor::record::record_test
