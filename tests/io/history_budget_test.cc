#include "io/storage/history_budget.h"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>

#include "io/system/control_groups.h"
#include "tests/io/temporary_directory.h"

namespace anchor::io::history_budget_test {
namespace {

constexpr std::uint64_t kMiB = 1 << 20;
constexpr std::uint64_t kPlenty = std::uint64_t{1} << 40;

kv::Settings settings_of(const HistoryBudget& budget,
                         std::uint64_t level = kv::level_of(kv::Capability::kUndoHistory)) {
  kv::Settings settings;
  EXPECT_TRUE(kv::change(settings, budget.first_settings(level)));
  return settings;
}

TEST(HistoryBudget, KeepsTenMinutesOnLargeMachine) {
  const HistoryBudget budget(kPlenty, kPlenty, {});
  EXPECT_EQ(settings_of(budget), (kv::Settings{600'000, 1024 * kMiB}));
  EXPECT_EQ(settings_of(budget, kv::level_of(kv::Capability::kUndoHistory) - 1), kv::Settings());
}

TEST(HistoryBudget, ShrinksWithMemoryDiskAndQuota) {
  for (const HistoryBudget& budget :
       {HistoryBudget(2048 * kMiB, kPlenty, {}), HistoryBudget(kPlenty, 2048 * kMiB, {}),
        HistoryBudget(kPlenty, kPlenty, {{"quota_bytes", 512 * kMiB}})}) {
    EXPECT_EQ(settings_of(budget).history_bytes, 128 * kMiB);
    EXPECT_EQ(settings_of(budget).history_revisions, 200'000U);
  }
  const HistoryBudget tiny(256 * kMiB, 0, {});
  EXPECT_EQ(settings_of(tiny), kv::Settings());
  EXPECT_EQ(tiny.spare_log_bytes(), 0U);
}

TEST(HistoryBudget, QuotaFollowsFromMemoryUnlessChosen) {
  const auto quota = [](std::vector<kv::SettingValue> chosen, std::uint64_t level) {
    return settings_of(HistoryBudget(65'536 * kMiB, kPlenty, std::move(chosen)), level).quota_bytes;
  };
  EXPECT_EQ(quota({}, kv::level_of(kv::Capability::kQuotaFromMemory)), 32'768 * kMiB);
  EXPECT_EQ(quota({{"quota_bytes", kMiB}}, kv::level_of(kv::Capability::kQuotaFromMemory)), kMiB);
  EXPECT_EQ(quota({}, kv::level_of(kv::Capability::kQuotaFromMemory) - 1),
            kv::Settings().quota_bytes);
}

TEST(HistoryBudget, LeavesOutSettingsOfHigherLevels) {
  const HistoryBudget budget(kPlenty, kPlenty, {{"compression", 0}, {"quota_bytes", 512 * kMiB}});
  const std::uint64_t level = kv::level_of(kv::Capability::kCompression);
  EXPECT_EQ(settings_of(budget, level - 1).history_bytes, 128 * kMiB);
  kv::Settings settings{.feature_level = level};
  EXPECT_TRUE(kv::change(settings, budget.first_settings(level)));
  EXPECT_FALSE(settings.compresses());
}

TEST(HistoryBudget, ChosenLimitsWin) {
  EXPECT_EQ(settings_of({0, 0, {{"history_bytes", 2048 * kMiB}}}),
            (kv::Settings{600'000, 2048 * kMiB}));
  EXPECT_EQ(settings_of({kPlenty, kPlenty, {{"history_revisions", 5}}}),
            (kv::Settings{5, 1024 * kMiB}));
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
