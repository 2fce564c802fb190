#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "io/diagnosis/health/status.h"

namespace anchor::server {

// The damage that this server has found on its disk, across restarts. The file {dir}/repairs has a
// line for each case: the seconds since 1970, a space, and what was found. A last line "mending"
// says that the damage is still on the disk. The file is only advice, so it is not synced, and
// errors are ignored. Times are in seconds since 1970.
class RepairHistory {
 public:
  struct Case {
    std::uint64_t at = 0;
    std::string text;
  };

  explicit RepairHistory(const std::string& directory);

  // Does nothing while a case is being mended, since the same damage may be found again, also by
  // the next start.
  void add(std::uint64_t now, std::string text);
  void set_mending(bool mending);
  bool mending() const { return mending_; }
  bool has(const std::string& text) const;
  // Notes that the grace period has ended a doubt. That is no case, since the disk may be sound.
  // The verdict shows it for a day, or until the process ends.
  void note_unconfirmed_commit(std::uint64_t now, const std::string& text) {
    unconfirmed_ = {now, text};
  }
  // Returns the number of cases in the last 30 days.
  std::size_t recent_count(std::uint64_t now) const;
  // Returns null if there has been no case.
  const Case* last() const { return cases_.empty() ? nullptr : &cases_.back(); }
  // Returns what the verdict says: one case is information for a day, and more are a warning.
  std::optional<monitor::Warning> warning(std::uint64_t now) const;

 private:
  void write_file() const;

  std::string path_;
  bool mending_ = false;
  std::vector<Case> cases_;
  std::optional<Case> unconfirmed_;
};

}  // namespace anchor::server
