#include "core/kv/types/settings.h"

#include <algorithm>
#include <set>

#include "core/base/random.h"

namespace anchor::kv {

std::span<const Setting> settings_at(std::uint64_t feature_level) {
  return {kSettings.begin(),
          std::ranges::upper_bound(kSettings, feature_level, {}, &Setting::level)};
}

std::span<const Setting> required_settings(const Settings& settings) {
  std::span<const Setting> required = settings_at(settings.feature_level);
  for (const auto optional : {&Settings::insecure_peers, &Settings::etcd_rules}) {
    if (required.back().value == optional && settings.*optional == 0)
      required = required.first(required.size() - 1);
  }
  return required;
}

bool change(Settings& settings, const std::vector<SettingValue>& values) {
  Settings changed = settings;
  std::set<std::string_view> seen;
  std::uint64_t needed_level = settings.feature_level;
  for (const auto& [name, value] : values) {
    const auto* setting = std::ranges::find(kSettings, name, &Setting::name);
    if (setting == kSettings.end() || !seen.insert(name).second) return false;
    if (value < setting->least || value > setting->most) return false;
    changed.*setting->value = value;
    needed_level = std::max(needed_level, setting->level);
  }
  // The level cannot be lowered, because commands of the current level may have been used.
  if (changed.feature_level < needed_level) return false;
  settings = changed;
  return true;
}

std::uint64_t feature_level_in(const std::vector<SettingValue>& values) {
  Settings settings;
  change(settings, values);
  return settings.feature_level;
}

std::vector<SettingValue> raise_to_lowest_level() {
  return {{"feature_level", kLowestLevel}, {"compression", 0}};
}

std::uint64_t hash_settings(const Settings& settings) {
  std::uint64_t hash = 0;
  for (const Setting& setting : required_settings(settings))
    hash = mix64(hash ^ settings.*setting.value);
  return hash;
}

}  // namespace anchor::kv
