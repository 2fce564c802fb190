#pragma once

#include <sys/types.h>

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/config/key_names.h"
#include "core/base/result.h"
#include "io/storage/file.h"

namespace anchor::cli::config {

// Those who may read the files may enter the folders. Only the owner may change those.
mode_t folder_mode_of(mode_t file_mode);
// Creates a folder with exactly this mode. Returns false and sets errno if that fails, also if the
// folder exists.
bool make_folder(int parent, const char* name, mode_t mode);
// Returns the error for errno.
std::unexpected<Error> failed_at(const char* action, const std::string& path);

// A folder of mirrored files. No function follows a symbolic link, which could lead out of it.
class FileTree {
 public:
  using Paths = std::set<std::string_view>;

  // The parent must outlive this object. The folder need not exist.
  FileTree(const io::File& parent, std::string name) : parent_(parent), name_(std::move(name)) {}

  std::string path() const { return parent_.path() + "/" + name_; }
  // Returns the paths of those files that the folder has already, with this mode and group.
  Paths unchanged_among(const Files& files, mode_t mode, std::optional<gid_t> group) const;
  // Creates the folder and its files durably. The unchanged ones become hard links to `earlier`'s.
  Result<void> write(const Files& files, mode_t mode, const FileTree& earlier,
                     const Paths& unchanged) const;
  // Deletes these files and their folders. Returns false if the folder stays, for other files.
  bool remove(const std::vector<std::string>& paths) const;

 private:
  const io::File& parent_;
  const std::string name_;
};

}  // namespace anchor::cli::config
