#pragma once

#include <expected>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "io/storage/file.h"

namespace anchor::io {

// Files of a data directory (docs/reference/data-format.md).
inline constexpr std::string_view kDatabaseFile = "raft.db";
inline constexpr std::string_view kHardStateFile = "hardstate";
inline constexpr std::string_view kFoundingFile = "founding";
inline constexpr std::string_view kJoiningFile = "joining";
// Exists while the member's last start had --force-new-cluster.
inline constexpr std::string_view kForcedFile = "forced";
// The member has dropped a last commit without the answers of all others, and has not caught up
// since. Each start doubts that commit again.
inline constexpr std::string_view kUnconfirmedCommitFile = "commit-unconfirmed";
// The directory was moved away under its server. The file has the path at which the server went on.
inline constexpr std::string_view kOutdatedFile = "outdated";

// Another process uses the directory.
struct DirectoryInUse {
  std::string message;
};
// This process cannot use the path as its data directory.
struct UnusablePath {
  std::string message;
};
// The first two are mistakes of the operator; an Error is a failure of the disk.
using DataDirectoryFailure = std::variant<DirectoryInUse, UnusablePath, Error>;

// Returns whether the directory has a file or folder with this name; false if it cannot be
// searched.
bool has_entry(const std::string& directory, std::string_view name);
bool has_member_files(const std::string& directory);
// Returns the path in kOutdatedFile: empty if it names no other directory, and nullopt if the file
// is absent.
std::optional<std::string> read_successor(const std::string& directory);
// Returns the path as DataDirectory has it: absolute, and without a final slash. Returns an empty
// text if there is no such path.
std::string whole_path(const std::string& path);

// A server's data directory, locked for this process as long as the object lives.
class DataDirectory {
 public:
  // Opens and locks the directory. Creates missing directories of the path, durably.
  static std::expected<DataDirectory, DataDirectoryFailure> open(const std::string& path);
  // Does the same, but creates no file in it. Call lock_file() before changing a member's files.
  static std::expected<DataDirectory, DataDirectoryFailure> open_unchanged(const std::string& path);
  std::expected<void, DataDirectoryFailure> lock_file();
  // Fails if open() could neither create the directory nor write in it. Changes nothing.
  static std::expected<void, DataDirectoryFailure> check_usable(const std::string& path);

  const std::string& path() const { return path_; }
  std::string path_of(std::string_view name) const;

  // Replaces the file's contents atomically: after a crash the file has the old contents or the new
  // ones. The new contents are durable when this returns without an error.
  Result<void> write_file_durably(std::string_view name, ByteView bytes) const;
  // Returns nullopt if the file does not exist.
  Result<std::optional<Bytes>> read_file(std::string_view name) const;
  // Removes the file durably. A missing file is not an error.
  Result<void> remove_file(std::string_view name) const;
  // Renames a file atomically and durably. Requires: the contents of `from` are durable.
  Result<void> rename_file(std::string_view from, std::string_view to) const;

  // Returns whether the path still leads to the locked directory. If not, the files at the path may
  // be another server's. Any thread may call this at any time.
  bool is_at_its_path() const;
  // Returns whether the file LOCK has vanished, alone or with the directory.
  bool lock_is_lost() const { return lock_.of_file.is_lost(); }
  // Creates and locks the directory again. Refuses a path that is on another volume now, and
  // another directory that is in use or has a server's files, unless it has the open `database`.
  Result<void> lock_again(const File& database);
  // Notes where the open database is, if the files have moved without their directory.
  void follow_moved(const File& database);
  // Marks the old directories that lock_again() and follow_moved() have found, so that no
  // server starts there. Returns a text for the operator; empty if there are none.
  std::string mark_abandoned();

 private:
  // Both are locked: the file for older versions and network file systems, and the directory so
  // that deleting the file lets no second server in.
  struct Lock {
    File directory;
    File file;  // the directory again, until lock_file()
    FilePlace of_directory{directory};
    FilePlace of_file{file};
  };

  DataDirectory(std::string path, File directory, File file);

  std::string path_;
  std::string mount_point_;
  std::unique_ptr<std::mutex> mutex_ = std::make_unique<std::mutex>();  // for Lock::of_directory
  Lock lock_;
  std::vector<File> abandoned_;
};

}  // namespace anchor::io
