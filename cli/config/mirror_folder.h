#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cli/config/key_names.h"
#include "cli/config/mirror_lock.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "io/storage/file.h"

namespace anchor::cli::config {

// The folder of `anchorctl mirror`. A generation has all files of one revision, which never change.
//
//   current                   a link to .anchor-mirror/N, for the newest generation N
//   live/                     a folder that stays, laid out as the kubelet's volume of a ConfigMap
//   live/..N/                 a second copy of the newest generation
//   live/..data               a link to ..N
//   live/NAME                 a link to ..data/NAME, for each name at the top of the generation
//   .anchor-mirror/N/         a generation, which stays for a while after it was replaced
//   .anchor-mirror/N.live/    the second copy, while it is written or deleted
//   .anchor-mirror/N.files    the paths of the files, each followed by a zero byte. The time of
//                             this list is when the generation was replaced
//
// `live` has its own copy, because a bind mount must contain the targets of its links. It cannot
// keep earlier generations: programs such as Traefik read all its folders, and would prefer the old
// files. Nor do the copies share files, since the watcher of a file waits for its last link to go.
//
// The list is durable before the files are created, and the files are before a link leads to them.
// Only listed files are ever deleted. An unchanged file is a hard link to the earlier one. After a
// crash, `current` and `..data` each lead to a whole generation, and publish() removes the rest.
class MirrorFolder {
 public:
  static constexpr const char* kLive = "live";

  // Returns MirrorLock::turns() for a folder that need not exist.
  static std::uint64_t turns_in(const std::string& path);
  // Creates the folder if needed.
  static Result<MirrorFolder> open(const std::string& path, const MirrorUse& use);
  // Deletes what open() has created, unless the folder has files or a running mirror.
  void remove_if_unused() const;

  const MirrorLock& lock() const { return lock_; }
  // Returns an error of the kind kMissing if the folder is no longer at its path.
  Result<void> check_place() const;
  // Makes `current` and `live` show exactly these files. Returns the number of their generation,
  // which is new only if something has changed. Requires: the caller has the turn.
  Result<std::uint64_t> publish(const Files& files) const;
  // Deletes the generations that were replaced at least `age` ago, and all but the newest 16.
  // Returns the paths of those that stay because someone has put other files there. Needs no turn,
  // and is thread-safe.
  std::vector<std::string> prune(Duration age) const;

  bool has_files() const;
  bool has_earlier() const { return !earlier().empty(); }
  // Returns why those whom the mode allows to read the files cannot; empty if nothing is known.
  std::string access_problem() const;

 private:
  // The generations that the two links lead to; zero for a missing link.
  struct Linked {
    std::uint64_t current = 0;
    std::uint64_t live = 0;
  };

  MirrorFolder(io::File top, io::File store, io::File live, MirrorLock lock)
      : top_(std::move(top)),
        store_(std::move(store)),
        live_(std::move(live)),
        lock_(std::move(lock)) {}

  // Appends the folders that it creates to `made`.
  static Result<MirrorFolder> create(const std::string& path, const MirrorUse& use,
                                     std::vector<std::string>& made);
  Result<Linked> linked() const;
  std::set<std::uint64_t> earlier() const;
  std::vector<std::string> listed_paths(std::uint64_t number) const;

  Result<std::uint64_t> replace(const Files& files, Linked old, std::uint64_t number) const;
  Result<void> write_list(std::uint64_t number, const Files& files) const;
  Result<void> link_names(const Files& files) const;
  // Creates or replaces a link atomically.
  Result<void> set_link(const io::File& folder, const std::string& name,
                        const std::string& target) const;

  // Removes from `live` what its generation does not need, and the generations that never became
  // current. Requires: the caller has the turn.
  void tidy() const;
  // Both return the path that stays because it has other files.
  std::optional<std::string> remove_live_copy(std::uint64_t number) const;
  std::optional<std::string> remove_generation(std::uint64_t number) const;

  io::File top_;
  io::File store_;  // .anchor-mirror
  io::File live_;
  MirrorLock lock_;
  std::vector<std::string> made_;  // the folders that open() has created
};

}  // namespace anchor::cli::config
