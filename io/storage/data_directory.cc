#include "io/storage/data_directory.h"

#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <filesystem>

namespace anchor::io {
namespace {

// Returns whether the error is caused by the given path, and not by the disk.
bool names_no_place(int error_number) {
  constexpr auto kSlips =
      std::to_array({EACCES, EPERM, ENOENT, ENOTDIR, ELOOP, ENAMETOOLONG, EINVAL});
  return std::ranges::find(kSlips, error_number) != kSlips.end();
}

std::unexpected<DataDirectoryFailure> failed(const std::string& what, int error_number) {
  Error error = system_error(what, error_number);
  if (names_no_place(error_number)) {
    return std::unexpected<DataDirectoryFailure>(UnusablePath{std::move(error.message)});
  }
  return std::unexpected<DataDirectoryFailure>(std::move(error));
}

// Creates a directory and its missing parents. Syncs each new directory into its parent, because a
// power failure could remove the whole path otherwise.
std::expected<void, DataDirectoryFailure> make_directories(const std::filesystem::path& path) {
  std::error_code error;
  const std::filesystem::path parent = path.parent_path();
  if (std::filesystem::is_directory(path, error)) {
    // The process that created the directory may have been killed before its sync. The parent of an
    // operator's directory may be unreadable or read-only, so an error is ignored.
    static_cast<void>(sync_directory(parent.string()));
    return {};
  }
  if (auto made = make_directories(parent); !made) return made;
  // Another process may have created the directory meanwhile.
  if (::mkdir(path.c_str(), kDirectoryMode) != 0 && errno != EEXIST) {
    return failed("cannot create the directory " + path.string(), errno);
  }
  if (!std::filesystem::is_directory(path, error)) return failed(path.string(), ENOTDIR);
  if (auto synced = sync_directory(parent.string()); !synced) {
    return std::unexpected<DataDirectoryFailure>(std::move(synced.error()));
  }
  return {};
}

}  // namespace

std::expected<DataDirectory, DataDirectoryFailure> DataDirectory::open(const std::string& path) {
  std::error_code error;
  std::filesystem::path whole = std::filesystem::absolute(path, error).lexically_normal();
  if (error) return failed("not a path: " + path, error.value());
  // The parent path of "dir/" would be "dir" itself, so the slash is removed.
  if (!whole.has_filename() && whole.has_relative_path()) whole = whole.parent_path();
  if (auto made = make_directories(whole); !made) return std::unexpected(made.error());
  if (::access(whole.c_str(), W_OK | X_OK) != 0) {
    return failed("cannot write in " + whole.string(), errno);
  }

  Result<File> lock = File::open((whole / "LOCK").string(), O_RDWR | O_CREAT);
  if (!lock) return std::unexpected<DataDirectoryFailure>(std::move(lock.error()));
  while (::flock(lock->descriptor(), LOCK_EX | LOCK_NB) != 0) {
    if (errno == EWOULDBLOCK) {
      return std::unexpected<DataDirectoryFailure>(
          DirectoryInUse{"the directory " + whole.string() + " is in use by another process"});
    }
    if (errno != EINTR) return failed("cannot lock " + whole.string(), errno);
  }
  // A killed process may have renamed a file without syncing, and this one will act on that file.
  if (auto synced = sync_directory(whole.string()); !synced) {
    return std::unexpected<DataDirectoryFailure>(std::move(synced.error()));
  }
  return DataDirectory(whole.string(), *std::move(lock));
}

std::string DataDirectory::path_of(std::string_view name) const {
  return path_ + "/" + std::string(name);
}

Result<void> DataDirectory::write_file_durably(std::string_view name, ByteView bytes) const {
  return replace_file(path_, name, bytes);
}

Result<std::optional<Bytes>> DataDirectory::read_file(std::string_view name) const {
  return io::read_file(path_of(name));
}

Result<void> DataDirectory::remove_file(std::string_view name) const {
  if (::unlink(path_of(name).c_str()) != 0) {
    if (errno == ENOENT) return {};
    return std::unexpected(system_error("cannot remove " + path_of(name), errno));
  }
  return sync_directory(path_);
}

Result<void> DataDirectory::rename_file(std::string_view from, std::string_view to) const {
  return rename_durably(path_of(from), path_of(to));
}

}  // namespace anchor::io
