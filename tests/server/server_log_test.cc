#include "server/process/server_log.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <nlohmann/json.hpp>
#include <string>

#include "tests/io/temporary_directory.h"

namespace anchor::server::server_log_test {
namespace {

constexpr const char* kTime = "2024-05-06T07:08:09.010Z";

std::string logfmt(std::string_view message, const Fields& fields = {}) {
  return format_line(LogFormat::kLogfmt, kTime, "info", "n1", message, fields);
}
std::string json(std::string_view message, const Fields& fields = {}) {
  return format_line(LogFormat::kJson, kTime, "info", "n1", message, fields);
}

TEST(Log, ContinuesInNewFileOnRequest) {
  const io::TemporaryDirectory directory;
  const std::string path = directory.path_of("log");
  const auto requested = std::make_shared<Reopenings>();
  const io::LineWriter::Target write = open_log_file(path, Options(), requested).value();
  std::filesystem::rename(path, path + ".1");
  write("a\n");
  std::filesystem::create_directory(path);
  ++*requested;
  write("b\n");
  std::filesystem::remove(path);
  write("c\n");
  EXPECT_EQ(std::filesystem::file_size(path + ".1"), 4U);
  EXPECT_EQ(std::filesystem::file_size(path), 2U);
}

TEST(Log, LogfmtQuotesValuesOtherThanSingleWords) {
  Fields fields;
  fields.add("term", 7).add("why", "no leader").add("peer", "n2").add("empty", "");
  EXPECT_EQ(logfmt("elected", fields),
            "time=2024-05-06T07:08:09.010Z level=info node=n1 message=elected term=7 "
            "why=\"no leader\" peer=n2 empty=\"\"");
}

TEST(Log, JsonKeepsOrderAndTypesOfFields) {
  Fields fields;
  fields.add("term", 18446744073709551615u).add("a", "7");
  EXPECT_EQ(json("elected", fields),
            "{\"time\":\"2024-05-06T07:08:09.010Z\",\"level\":\"info\",\"node\":\"n1\","
            "\"message\":\"elected\",\"term\":18446744073709551615,\"a\":\"7\"}");
}

// Text from peers and clients must not forge a log line or control a terminal.
TEST(Log, ControlCharactersAreEscaped) {
  const std::string evil = "a\nlevel=error\r\x1b[2J\"=\\ \x7f\xff";
  for (const std::string& line : {logfmt(evil, Fields().add("from", evil)), json(evil)}) {
    for (const char c : line) {
      EXPECT_TRUE(static_cast<unsigned char>(c) >= ' ') << line;
    }
  }
  EXPECT_FALSE(logfmt(evil).contains(" level=error"));
  EXPECT_EQ(nlohmann::json::parse(json("a\nb\"c")).at("message"), "a\nb\"c");
}

class LogLimitTest : public testing::Test {
 protected:
  int admitted(int lines) {
    int count = 0;
    for (int i = 0; i < lines; ++i) count += limit_.admits(now_) ? 1 : 0;
    return count;
  }

  Instant now_{3600s};
  LogLimit limit_{3, 10s};
};

TEST_F(LogLimitTest, LimitsLinesInEachPeriod) {
  EXPECT_EQ(admitted(1000), 3);
  now_ += 9s;
  EXPECT_EQ(admitted(1000), 0);
  now_ += 1s;
  EXPECT_EQ(admitted(1000), 3);
}

TEST_F(LogLimitTest, ReportsLinesLeftOutOnceAfterPeriod) {
  admitted(10);
  EXPECT_EQ(limit_.take_left_out(now_), 0U);
  now_ += 10s;
  EXPECT_EQ(limit_.take_left_out(now_), 7U);
  EXPECT_EQ(limit_.take_left_out(now_), 0U);
}

TEST_F(LogLimitTest, ReportsEarlierPeriodsWhileLinesContinue) {
  admitted(10);
  now_ += 10s;
  admitted(5);
  EXPECT_EQ(limit_.take_left_out(now_), 7U);
  now_ += 20s;
  EXPECT_EQ(limit_.take_left_out(now_), 2U);
}

TEST_F(LogLimitTest, ReportsZeroIfNoLineWasLeftOut) {
  admitted(3);
  now_ += 10s;
  EXPECT_EQ(limit_.take_left_out(now_), 0U);
}

}  // namespace
}  // namespace anchor::server::server_log_test
