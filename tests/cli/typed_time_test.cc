#include "cli/backup/typed_time.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <ctime>

namespace anchor::cli::backup::typed_time_test {
namespace {

// 2026-07-01T10:00:00Z, which is noon in the zone of these tests.
constexpr std::uint64_t kNowMs = 1'782'900'000'000;

class TypedTime : public testing::Test {
 protected:
  void SetUp() override { setenv("TZ", "CET-1CEST,M3.5.0,M10.5.0/3", 1); }
  void TearDown() override {
    unsetenv("TZ");
    tzset();
  }
  static std::string read(std::string_view text) {
    const auto time_ms = parse_typed_time(text, kNowMs);
    return time_ms ? local_time_text(*time_ms) : time_ms.error().message;
  }
};

TEST_F(TypedTime, AcceptsWhatPeopleType) {
  for (const char* text :
       {"2026-07-01 11:30", "2026-07-01T11:30:00", "2026/7/1 11:30:00.250", " 2026-07-01  11:30 ",
        "2026-07-01T09:30:00Z", "2026-07-01 09:30 UTC", "2026-07-01T11:30:00+02:00",
        "2026-07-01 04:30 -0500", "2026-07-01 09:30:00 +0000 UTC", "11:30", "11:30 AM",
        "today 11:30", "Today at 11:30am", "9:30Z", "30m ago", "30 minutes ago", "1800 sec ago",
        "'30 min ago'", "@1782898200"}) {
    EXPECT_EQ(read(text), "2026-07-01T11:30:00+02:00") << text;
  }
  for (const char* text : {"14:30", "2:30pm", "yesterday 14:30", "21 hours 30 minutes ago"})
    EXPECT_EQ(read(text), "2026-06-30T14:30:00+02:00") << text;
  EXPECT_EQ(read("2026-01-05"), "2026-01-05T00:00:00+01:00");
  EXPECT_EQ(read("12am"), "2026-07-01T00:00:00+02:00");
  EXPECT_EQ(read("an hour ago"), "2026-07-01T11:00:00+02:00");
  EXPECT_EQ(read("2 weeks ago"), "2026-06-17T12:00:00+02:00");
  EXPECT_EQ(read("now"), "2026-07-01T12:00:00+02:00");
}

TEST_F(TypedTime, RefusesWhatCouldMeanSomethingElse) {
  for (const char* text : {"", "14", "01/07/2026", "07-01", "14:30 EST", "13pm", "in 5m", "5 ago",
                           "14:30+25:00", "2026-07-01-05:00", "9999 weeks ago"}) {
    EXPECT_TRUE(read(text).contains("is not a time such as")) << text << ": " << read(text);
  }
  for (const char* text : {"2026-02-30", "2026-07-01 25:00", "2026-03-29 02:30", "1969-01-01"})
    EXPECT_TRUE(read(text).contains("does not exist")) << text << ": " << read(text);
  EXPECT_TRUE(read("2026-10-25 02:30")
                  .ends_with("write 2026-10-25T02:30:00+02:00 or 2026-10-25T02:30:00+01:00"));
}

TEST_F(TypedTime, IntervalCoversItsTimes) {
  EXPECT_EQ(interval_text({kNowMs, kNowMs + 1000}), "2026-07-01T12:00:00+02:00");
  EXPECT_EQ(interval_text({kNowMs + 900, kNowMs + 1100}),
            "2026-07-01T12:00:00+02:00 to 2026-07-01T12:00:02+02:00");
  EXPECT_EQ(interval_text({0, kNowMs + 1}), "before 2026-07-01T12:00:01+02:00");
}

}  // namespace
}  // namespace anchor::cli::backup::typed_time_test
