#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "core/base/result.h"

// Which files of a folder must not become keys, and which are missing. Paths begin inside the
// folder. What is said of a subfolder holds for everything in it.
namespace anchor::cli {

enum class LeftOut : std::uint8_t { kGit, kIgnored, kBackup, kExportList };

// Why a path lacks its content.
enum class Gap : std::uint8_t { kSubmodule, kSparse, kUnmerged, kLinkAsText, kPointer, kEncrypted };

struct ScanRules {
  // Leaves out only .git, and does not need git.
  bool all_files = false;
  // Takes the files as they are that list_exported_files() has named.
  bool may_be_export = false;
  // Returns whether a path is of no interest. May be empty.
  std::function<bool(const std::string& path)> excludes{};
};

struct FolderScan {
  std::map<std::string, LeftOut, std::less<>> left_out{};
  std::map<std::string, Gap, std::less<>> gaps{};
  // Folders that have at most placeholders, and no tracked file. Each may be a submodule in an
  // archive, or a volume that is not mounted.
  std::set<std::string, std::less<>> empty_folders{};

  bool skips(std::string_view path) const { return left_out.contains(path) || gaps.contains(path); }
};

// Asks git about each checkout that the folder is in or contains, and fails if git does. Leaves it
// to the reader of the files to report those that cannot be read.
Result<FolderScan> scan_folder(const std::string& folder, const ScanRules& rules);

// Returns the entry of a set or map of paths for this path or a folder above it, or else end().
template <typename Paths>
auto find_at_or_above(const Paths& paths, std::string_view path) {
  auto found = paths.find(path);
  while (found == paths.end() && path.contains('/')) {
    path = path.substr(0, path.rfind('/'));
    found = paths.find(path);
  }
  return found;
}

// Returns whether people or tools put such a file into a folder that has no content.
bool is_placeholder(std::string_view path);

// Returns the cause and the cure.
std::string describe_gap(const std::string& path, Gap gap);

// Call after an export. If a scan would skip some of its files, such as those that a surrounding
// checkout ignores, names them in a further file.
Result<void> list_exported_files(const std::string& folder);

}  // namespace anchor::cli
