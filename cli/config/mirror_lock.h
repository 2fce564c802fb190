#pragma once

#include <sys/types.h>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "core/base/result.h"
#include "io/storage/file.h"

namespace anchor::cli::config {

// What a mirror wants to do with its folder.
struct MirrorUse {
  std::string prefix{};
  // The mode of the files. The default is that of the running mirror, or else kOwnerOnly.
  std::optional<mode_t> mode{};
  bool once = false;
};

// Lets one running mirror and any number of `mirror --once` share a folder, through two files:
//
//   lock       is locked during a turn to write, and has the number of all turns
//   running    is locked by the running mirror, and has its user, mode and prefix
//
// A mirror that finds that another one has had a turn reads the keys again during its own turn. So
// the files never go back to an older state. Comparing revisions would not do, because a restored
// cluster may have lower ones.
class MirrorLock {
 public:
  // Closing the file ends the turn.
  using Turn = io::File;

  // Returns the number of turns in a folder that need not exist.
  static std::uint64_t turns_in(const std::string& folder);
  // Fails if a running mirror uses the folder in another way, or if this would be a second one.
  static Result<MirrorLock> open(const std::string& folder, const MirrorUse& use);

  mode_t mode() const { return mode_; }
  std::uint64_t turns() const { return turns_in(folder_); }
  // Returns whether a mirror without --once runs, which may be this process.
  bool has_running_mirror() const;

  // Waits for a turn, for up to a minute.
  Result<Turn> take_turn() const;
  // Counts the turn, and returns the new number. Call before changing or approving the files.
  Result<std::uint64_t> count(const Turn& turn) const;
  // Deletes both files. Requires: this process has the turn, and no mirror runs.
  void remove() const;

 private:
  explicit MirrorLock(std::string folder) : folder_(std::move(folder)) {}

  Result<void> begin_running(const MirrorUse& use);
  Result<void> join_running(const MirrorUse& use);

  std::string folder_;
  mode_t mode_ = io::kOwnerOnly;
  std::optional<io::File> running_;
};

}  // namespace anchor::cli::config
