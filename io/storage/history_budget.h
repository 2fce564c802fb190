#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "core/kv/types/settings.h"

namespace anchor::io {

// How much more a server can afford for a long history than the defaults of kv::Settings need.
class HistoryBudget {
 public:
  // `chosen` has the operator's values for settings of a new cluster.
  HistoryBudget(std::uint64_t memory_bytes, std::uint64_t free_disk_bytes,
                std::vector<kv::SettingValue> chosen);
  // Uses this process's memory, and the volume of the directory.
  static HistoryBudget measure(const std::string& directory, std::vector<kv::SettingValue> chosen);

  // Returns the chosen settings, and a quota and limits of the history where none were chosen.
  std::vector<kv::SettingValue> first_settings() const;

 private:
  std::vector<kv::SettingValue> chosen_;
  std::uint64_t quota_bytes_;
  std::uint64_t bytes_;  // at least the default of history_bytes
};

}  // namespace anchor::io
