#include "io/storage/history_budget.h"

#include <algorithm>
#include <utility>

#include "io/storage/file.h"
#include "io/system/control_groups.h"
#include "io/system/memory_budget.h"

namespace anchor::io {
namespace {

// Ten minutes of 1,000 writes a second, which may each overwrite about 900 bytes.
constexpr std::uint64_t kLongHistoryRevisions = 600'000;
constexpr std::uint64_t kLongHistoryBytes = 1 << 30;

}  // namespace

// Small changes take several times their counted size in memory, and a disk holds up to three
// snapshots. A low quota is the only sign of a container that requests memory but has no limit.
HistoryBudget::HistoryBudget(std::uint64_t memory_bytes, std::uint64_t free_disk_bytes,
                             std::vector<kv::SettingValue> chosen)
    : chosen_(std::move(chosen)), quota_bytes_(MemoryBudget(memory_bytes).state_bytes()) {
  kv::Settings settings{.feature_level = kv::kFeatureLevel};
  kv::change(settings, chosen_);
  bytes_ = std::clamp(std::min({memory_bytes / 16, free_disk_bytes / 16, settings.quota_bytes / 4}),
                      kv::Settings().history_bytes, kLongHistoryBytes);
}

HistoryBudget HistoryBudget::measure(const std::string& directory,
                                     std::vector<kv::SettingValue> chosen) {
  return {usable_memory_bytes(), volume_of(directory).value_or(VolumeBytes()).free,
          std::move(chosen)};
}

std::vector<kv::SettingValue> HistoryBudget::first_settings() const {
  std::vector<kv::SettingValue> values = chosen_;
  const auto chosen_or = [&](const char* name, std::uint64_t value) {
    const auto found = std::ranges::find(values, name, &kv::SettingValue::name);
    return found != values.end() ? found->value : values.emplace_back(name, value).value;
  };
  chosen_or("quota_bytes", quota_bytes_);
  const std::uint64_t bytes = chosen_or("history_bytes", bytes_);
  // Both limits grow by the same factor.
  const kv::Settings usual;
  chosen_or("history_revisions", std::clamp(usual.history_revisions * bytes / usual.history_bytes,
                                            usual.history_revisions, kLongHistoryRevisions));
  return values;
}

}  // namespace anchor::io
