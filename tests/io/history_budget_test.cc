#include "io/storage/history_budget.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <utility>

#include "io/system/control_groups.h"
#include "tests/io/temporary_directory.h"

namespace anchor::io::history_budget_test {
namespace {

constexpr std::uint64_t kMiB = 1 << 20;
constexpr std::uint64_t kPlenty = std::uint64_t{1} << 40;

kv::Settings settings_of(const HistoryBudget& budget) {
  kv::Settings settings{.feature_level = kv::kLowestLevel};
  EXPECT_TRUE(kv::change(settings, budget.first_settings()));
  return settings;
}

// The limits of the history, in revisions and bytes.
using Limits = std::pair<std::uint64_t, std::uint64_t>;
Limits limits_of(const kv::Settings& settings) {
  return {settings.history_revisions, settings.history_bytes};
}

TEST(HistoryBudget, KeepsTenMinutesOnLargeMachine) {
  EXPECT_EQ(limits_of(settings_of({kPlenty, kPlenty, {}})), Limits(600'000, 1024 * kMiB));
}

TEST(HistoryBudget, ShrinksWithMemoryDiskAndQuota) {
  for (const HistoryBudget& budget :
       {HistoryBudget(2048 * kMiB, kPlenty, {}), HistoryBudget(kPlenty, 2048 * kMiB, {}),
        HistoryBudget(kPlenty, kPlenty, {{"quota_bytes", 512 * kMiB}})}) {
    EXPECT_EQ(settings_of(budget).history_bytes, 128 * kMiB);
    EXPECT_EQ(settings_of(budget).history_revisions, 200'000U);
  }
  const HistoryBudget tiny(256 * kMiB, 0, {});
  EXPECT_EQ(limits_of(settings_of(tiny)), limits_of({}));
}

TEST(HistoryBudget, QuotaFollowsFromMemoryUnlessChosen) {
  EXPECT_EQ(settings_of({65'536 * kMiB, kPlenty, {}}).quota_bytes, 32'768 * kMiB);
  EXPECT_EQ(settings_of({65'536 * kMiB, kPlenty, {{"quota_bytes", kMiB}}}).quota_bytes, kMiB);
}

TEST(HistoryBudget, ChosenSettingsWin) {
  EXPECT_EQ(limits_of(settings_of({256 * kMiB, 0, {{"history_bytes", 2048 * kMiB}}})),
            Limits(600'000, 2048 * kMiB));
  EXPECT_EQ(limits_of(settings_of({kPlenty, kPlenty, {{"history_revisions", 5}}})),
            Limits(5, 1024 * kMiB));
  EXPECT_FALSE(settings_of({kPlenty, kPlenty, {{"compression", 0}}}).compresses());
}

TEST(UsableMemory, IsLowestLimitOfControlGroups) {
  const TemporaryDirectory directory;
  const std::string root = directory.path_of("root");
  const auto write = [&](const std::string& name, const char* text) {
    std::filesystem::create_directories(std::filesystem::path(root + name).parent_path());
    std::ofstream(root + name) << text;
  };
  const std::uint64_t of_machine = usable_memory_bytes(root);
  write("/proc/self/cgroup", "5:memory:/a\n0::/a/b\n");
  write("/sys/fs/cgroup/a/b/memory.max", "max\n");
  EXPECT_EQ(usable_memory_bytes(root), of_machine);
  write("/sys/fs/cgroup/a/memory.max", "2000000\n");
  EXPECT_EQ(usable_memory_bytes(root), 2'000'000U);
  write("/sys/fs/cgroup/memory/a/memory.limit_in_bytes", "1000000\n");
  EXPECT_EQ(usable_memory_bytes(root), 1'000'000U);
}

}  // namespace
}  // namespace anchor::io::history_budget_test
