#pragma once

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/result.h"
#include "tests/crash/disk_model.h"
#include "tests/crash/recording.h"

namespace anchor::crash {

// One copy of the hard state.
struct StoredVote {
  std::uint64_t boot = 0;
  std::uint64_t term = 0;
  std::string vote{};  // empty: none
};

// What the product's recovery has found in an image.
struct RecoveredImage {
  bool is_member = false;
  bool has_founding_proposal = false;
  StoredVote recovered{};
  StoredVote copy{};                // the file "hardstate" before the recovery
  std::uint64_t feature_level = 0;  // of the state after all entries
  bool compresses = false;
  // The newest dictionary that a current value uses; zero if all values are plain.
  std::uint64_t dictionary = 0;
  // A snapshot covers the entries up to `base`. `terms` has those of the base and each later entry.
  std::uint64_t base = 0;
  std::vector<std::uint64_t> terms{0};
  // For each write of the recording, '1' if the snapshot or the log has it, and otherwise '0'.
  std::string writes{};
  // A flipped bit in its last commit was tried, and recognised as damage.
  bool has_damaged_variant = false;

  std::uint64_t last_index() const { return base + terms.size() - 1; }
};

// Replaces the directory by one with the image's files.
Result<void> write_image(const Image& image, const std::string& directory);

// Opens a data directory as a starting server does, which changes it. Uses a child process, so that
// a recovery that crashes or hangs is an error too.
class ImageRecovery {
 public:
  // Requires: this process has only one thread.
  ImageRecovery(const std::string& data_directory, const std::vector<AcknowledgedWrite>& writes);

  // Waits for the child process. Call exactly once.
  Result<RecoveredImage> finish() const;

 private:
  std::string result_path_;
  pid_t child_;
};

}  // namespace anchor::crash
