#pragma once

#include <sys/types.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "cli/config/key_names.h"
#include "core/base/result.h"
#include "core/base/time.h"
#include "io/storage/file.h"

namespace anchor::cli::config {

// The folder of `anchorctl mirror`:
//
//   current                   a link to the newest generation
//   .anchor-mirror/N/         a generation: all files of one revision, which never change
//   .anchor-mirror/N.files    the paths of these files, each followed by a zero byte. The
//                             time of this list is when the generation was replaced
//
// The list is durable before the files are created, and the files are before the link leads to
// them. Only listed files are ever deleted. An unchanged file is a hard link to the earlier one.
class MirrorFolder {
 public:
  // Creates the folder if needed, and locks it against other mirrors. `mode` is that of the files.
  static Result<MirrorFolder> open(const std::string& path, mode_t mode);

  // Makes `current` lead to exactly these files. Returns whether it has changed for that.
  Result<bool> publish(const Files& files);
  // Deletes the generations that were replaced at least `age` ago, and all but the newest 16.
  // Returns the paths of those that stay because someone has put other files there.
  std::vector<std::string> prune(Duration age);

  bool has_files() const { return current_.has_value(); }
  bool has_earlier() const { return !earlier_.empty(); }
  // Returns why those whom the mode allows to read the files cannot; empty if nothing is known.
  std::string access_problem() const;

 private:
  MirrorFolder(io::File top, io::File store, mode_t mode)
      : top_(std::move(top)), store_(std::move(store)), mode_(mode) {}

  Result<void> find_generations();
  // Returns the paths of those files that the current generation has already.
  std::set<std::string_view> unchanged_among(const Files& files) const;
  Result<void> write_generation(const std::string& name, const Files& files,
                                const std::set<std::string_view>& unchanged) const;
  Result<void> link_to(const std::string& name) const;
  // Returns false if other files are left.
  bool remove_generation(std::uint64_t number) const;
  std::vector<std::string> listed_paths(std::uint64_t number) const;

  io::File top_;
  io::File store_;  // .anchor-mirror
  mode_t mode_;
  std::optional<std::uint64_t> current_;
  std::set<std::uint64_t> earlier_;
  std::uint64_t last_number_ = 0;
};

}  // namespace anchor::cli::config
