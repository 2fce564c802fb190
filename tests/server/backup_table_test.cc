#include "server/node/backup_table.h"

#include <gtest/gtest.h>

#include <array>

#include "core/base/random.h"
#include "server/routes/audited_requests.h"
#include "tests/server/routes_fixture.h"

namespace anchor::server::backup_table_test {
namespace {

constexpr std::uint64_t kNow = 1'800'000'000'000;
constexpr std::uint64_t kHour = 3'600'000;
using Targets = std::vector<std::string>;

BackupReport aged(std::optional<std::uint64_t> age_ms, std::string target = "a") {
  return {std::move(target), age_ms, 3000};
}

std::uint64_t age_at(const BackupTable& table, std::uint64_t now_ms) {
  return table.backups(now_ms).at(0).age_ms;
}

BackupTable merged(BackupTable table, const BackupTable& other) {
  table.merge(other);
  return table;
}

TEST(BackupTable, AgeGrowsWithoutReportsAndNewestReportWins) {
  BackupTable table;
  table.report(aged(1000), kNow);
  EXPECT_EQ(age_at(table, kNow + 500), 1500U);
  const BackupTable before = table;
  table.report(aged(kHour), kNow);
  EXPECT_EQ(age_at(merged(before, table), kNow), kHour);
}

TEST(BackupTable, IsBehindAfterFiveMinutesOrThreeIntervals) {
  BackupTable table;
  table.report(aged(0), kNow);
  EXPECT_FALSE(table.backups(kNow + 300'000).at(0).is_behind());
  EXPECT_TRUE(table.backups(kNow + 300'001).at(0).is_behind());
  table.report({"a", 0, kHour}, kNow);
  EXPECT_FALSE(table.backups(kNow + 3 * kHour).at(0).is_behind());
}

TEST(BackupTable, ReportWithoutAgeResetsNothingEvenOnNewServer) {
  for (const auto first : {std::optional<std::uint64_t>(0), std::optional<std::uint64_t>()}) {
    BackupTable table;
    table.report(aged(first), kNow);
    table.report(aged(std::nullopt), kNow + 1000);
    BackupTable joined;
    joined.report(aged(std::nullopt), kNow + kHour);
    table.merge(joined);
    EXPECT_EQ(age_at(table, kNow + kHour), kHour);
    EXPECT_FALSE(table.backups(kNow + kHour).at(0).restorable);
  }
}

TEST(BackupTable, RetirementOutranksUnseenReportOfServerWhoseClockIsAhead) {
  BackupTable ahead;
  ahead.report(aged(0), kNow + kHour);
  BackupTable table = ahead.on_other_clock(kNow + kHour, kNow);
  EXPECT_EQ(age_at(table, kNow + 10), 10U);
  ahead.report(aged(0), kNow + kHour + 1500);
  table.retire("a", kNow + 2000);
  table.merge(ahead.on_other_clock(kNow + kHour + 3000, kNow + 3000));
  EXPECT_EQ(table.targets(), Targets());
}

TEST(BackupTable, ReportAfterRetirementBeginsAgainEvenIfClockWentBack) {
  BackupTable retired;
  retired.report(aged(kHour), kNow);
  retired.retire("a", kNow);
  BackupTable table = retired;
  table.report(aged(std::nullopt), kNow - kHour);
  EXPECT_EQ(age_at(merged(retired, table), kNow - kHour + 5), 5U);
}

TEST(BackupTable, LimitsTargetsAndDropsOnlyRetiredOnes) {
  BackupTable table;
  for (std::size_t i = 0; i < kMostBackupTargets; ++i)
    EXPECT_TRUE(table.report(aged(0, std::to_string(i)), kNow));
  EXPECT_FALSE(table.report(aged(0), kNow));
  EXPECT_TRUE(table.report(aged(0, "0"), kNow));
  table.retire("0", kNow);
  for (std::uint64_t i = 100; i < 200; ++i) {
    ASSERT_TRUE(table.report(aged(0, std::to_string(i)), kNow + i));
    table.retire(std::to_string(i), kNow + i);
  }
  EXPECT_EQ(table.rows().size(), BackupTable::kMostRows);
  EXPECT_EQ(table.targets().size(), kMostBackupTargets - 1);
  EXPECT_TRUE(table.rows().contains("199"));
}

TEST(BackupTable, TellsBucketsOfOneNameApartByTheirServer) {
  BackupTable table;
  table.report(aged(0, "s3://b/p?endpoint=new:9000"), kNow);
  EXPECT_EQ(table.find("s3://b/p?endpoint=old:9000"), std::nullopt);
  table.report(aged(0, "s3://b/p?endpoint=old:9000"), kNow);
  EXPECT_EQ(table.find("s3://b/p/?endpoint=https://old:9000/&region=r"),
            "s3://b/p?endpoint=old:9000");
}

TEST(BackupTable, FindsTargetAsUsersTypeIt) {
  BackupTable table;
  EXPECT_EQ(table.find(""), std::nullopt);
  table.report(aged(0, "s3://b/p/"), kNow);
  for (const char* name : {"", "s3://b/p", "s3://b/p//", "s3://b/p?endpoint=http://h/"})
    EXPECT_EQ(table.find(name), "s3://b/p/") << name;
  for (const char* name : {"s3://b", "/", "?"}) EXPECT_EQ(table.find(name), std::nullopt) << name;
  table.report(aged(0, "s3://b/p"), kNow);
  EXPECT_EQ(table.find("s3://b/p"), "s3://b/p");
  for (const char* name : {"", "s3://b/p?x"}) EXPECT_EQ(table.find(name), std::nullopt) << name;
}

// Returns the tables of servers with different clocks after random reports, retirements and merges.
// Time passes slowly, so that many stamps are equal.
std::array<BackupTable, 3> random_tables(Random& random) {
  std::array<BackupTable, 3> tables;
  const std::array<std::uint64_t, 3> clocks{kNow, kNow + random.below(3), kNow - random.below(99)};
  for (std::uint64_t step = 0; step < 40; ++step) {
    const std::size_t own = random.below(3);
    const std::size_t other = random.below(3);
    const std::uint64_t now = clocks.at(own) + step / 4;
    const std::string target = std::to_string(random.below(3));
    BackupTable& table = tables.at(own);
    if (random.one_in(3)) {
      table.merge(tables.at(other).on_other_clock(clocks.at(other) + step / 4, now));
    } else if (random.one_in(3) && table.find(target)) {
      table.retire(target, now);
    } else {
      const auto age = random.one_in(3) ? std::nullopt : std::optional(random.below(5));
      table.report({target, age, random.below(2)}, now);
    }
  }
  return tables;
}

TEST(BackupTable, MergeIsIndependentOfOrderAndRepetition) {
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    SCOPED_TRACE(seed);
    Random random(seed);
    const auto [a, b, c] = random_tables(random);
    ASSERT_EQ(merged(a, b).rows(), merged(b, a).rows());
    BackupTable all = merged(merged(a, b), c);
    ASSERT_EQ(all.rows(), merged(a, merged(b, c)).rows());
    ASSERT_EQ(all.rows(), merged(all, b).rows());
    ASSERT_FALSE(all.merge(c));
    ASSERT_EQ(decode_backup_table(encode_backup_table({7, kNow, all})).value().table.rows(),
              all.rows());
    for (const std::string& target : all.targets()) all.retire(target, kNow - kHour);
    ASSERT_EQ(merged(a, all).targets(), Targets());
  }
}

TEST(BackupTable, RefusesMalformedTexts) {
  for (const char* text : {"", "[]", "{}", R"({"now_ms":1,"rows":[1]})",
                           R"({"now_ms":1,"rows":[{"target":"a","stamp":-1}]})"})
    EXPECT_FALSE(decode_backup_table(text)) << text;
}

TEST(BackupRoutes, RefuseInvalidReportsAndAuditOnlyRetirements) {
  const char* path = "/backup/report";
  const char* valid = R"({"target":"a","age_ms":null,"interval_ms":1})";
  EXPECT_EQ(refusal(kPost, path, {}, valid), "accepted");
  EXPECT_EQ(administrative_details(parse(kPost, path, {}, valid)), std::nullopt);
  EXPECT_EQ(administrative_details(parse(kDelete, path)), "");
  for (const std::string& body :
       Targets{R"({"target":"","interval_ms":1})", R"({"target":"a","age_ms":-1,"interval_ms":1})",
               R"({"target":"a"})", R"({"target":"a","interval_ms":1,"cluster_id":"7"})",
               R"({"interval_ms":1,"target":")" + std::string(513, 'a') + "\"}"})
    EXPECT_TRUE(refusal(kPost, path, {}, body).starts_with("400")) << body;
  EXPECT_TRUE(refusal(kPost, "/backup/report?target=a", {}, valid).starts_with("400"));
  EXPECT_TRUE(refusal(kDelete, "/backup/report?target=").starts_with("400"));
}

}  // namespace
}  // namespace anchor::server::backup_table_test
