#include "io/storage/data_directory.h"

#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <filesystem>
#include <tuple>
#include <utility>

namespace anchor::io {
namespace {

// Returns whether the error is caused by the given path, and not by the disk.
bool names_no_place(int error_number) {
  constexpr auto kSlips =
      std::to_array({EACCES, EPERM, ENOENT, ENOTDIR, ELOOP, ENAMETOOLONG, EINVAL});
  return std::ranges::contains(kSlips, error_number);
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
  TRY(make_directories(parent));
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

// Returns where the volume is mounted on which the path is, or would be created.
std::string mount_point_of(std::filesystem::path path) {
  // Kernels before 5.8 leave the id of the mount zero. It tells bind mounts of one device apart.
  const auto mount_of = [](const std::filesystem::path& at) {
    struct statx status{};
    ::statx(AT_FDCWD, at.c_str(), 0, STATX_MNT_ID, &status);
    return std::tuple(status.stx_dev_major, status.stx_dev_minor, status.stx_mnt_id);
  };
  std::error_code error;
  while (path.has_relative_path() && !is_directory(path, error)) path = path.parent_path();
  path = canonical(path, error);
  while (path.has_relative_path() && mount_of(path) == mount_of(path.parent_path()))
    path = path.parent_path();
  return path;
}

std::unexpected<DataDirectoryFailure> in_use(const std::string& directory) {
  return std::unexpected<DataDirectoryFailure>(
      DirectoryInUse{"the directory " + directory + " is in use by another process"});
}

std::expected<File, DataDirectoryFailure> lock_file_in(const std::string& directory) {
  Result<File> lock = File::open(directory + "/LOCK", O_RDWR | O_CREAT);
  if (!lock) return std::unexpected<DataDirectoryFailure>(std::move(lock.error()));
  while (::flock(lock->descriptor(), LOCK_EX | LOCK_NB) != 0) {
    if (errno == EWOULDBLOCK) return in_use(directory);
    if (errno != EINTR) return failed("cannot lock " + directory, errno);
  }
  return *std::move(lock);
}

Result<void> check_no_server_files(const std::string& directory) {
  for (const char* name : {"raft.db", "raft.wal", "hardstate", "founding", "joining"}) {
    if (::access((directory + "/" + name).c_str(), F_OK) != 0) continue;
    return failure(directory + " is now another directory, which has a server's " + name +
                   ": move that directory away");
  }
  return {};
}

std::unexpected<Error> plain_error(const DataDirectoryFailure& why) {
  return failure(std::visit([](const auto& each) { return each.message; }, why));
}

// Returns the path that the file has now; empty if that is unknown.
std::filesystem::path present_path(const File& file) {
  std::error_code unknown;
  return std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(file.descriptor()),
                                       unknown);
}

// The file's existence is the mark, so it need not be written atomically.
Result<void> mark_outdated(const File& directory, const std::string& successor) {
  const auto file =
      TRY(directory.open_within(kOutdatedFile, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW));
  Result<void> done = file.write_at(0, as_bytes(successor + "\n"));
  if (done) done = file.sync();
  if (::fsync(directory.descriptor()) != 0)
    return std::unexpected(system_error("cannot sync it", errno));
  return done;
}

}  // namespace

bool has_entry(const std::string& directory, std::string_view name) {
  std::error_code unknown;
  return exists(std::filesystem::path(directory) / name, unknown);
}

bool has_member_files(const std::string& directory) {
  return has_entry(directory, kDatabaseFile) || has_entry(directory, kHardStateFile);
}

std::optional<std::string> read_successor(const std::string& directory) {
  if (!has_entry(directory, kOutdatedFile)) return std::nullopt;
  const std::string text =
      read_small_file(std::filesystem::path(directory) / kOutdatedFile, PATH_MAX).value_or("");
  const std::string path = text.substr(0, text.find_first_of("\r\n"));
  return path == whole_path(directory) ? "" : path;
}

std::string whole_path(const std::string& path) {
  std::error_code invalid;
  const std::filesystem::path whole = std::filesystem::absolute(path, invalid).lexically_normal();
  return !whole.has_filename() && whole.has_relative_path() ? whole.parent_path() : whole;
}

DataDirectory::DataDirectory(std::string path, File directory, File file)
    : path_(std::move(path)),
      mount_point_(mount_point_of(path_)),
      lock_{std::move(directory), std::move(file)} {}

std::expected<DataDirectory, DataDirectoryFailure> DataDirectory::open(const std::string& path) {
  auto directory = open_unchanged(path);
  if (!directory) return directory;
  TRY(directory->lock_file());
  return directory;
}

std::expected<DataDirectory, DataDirectoryFailure> DataDirectory::open_unchanged(
    const std::string& path) {
  const std::filesystem::path whole = whole_path(path);
  if (whole.empty()) return failed("not a path: " + path, EINVAL);
  TRY(make_directories(whole));
  if (::access(whole.c_str(), W_OK | X_OK) != 0) {
    return failed("cannot write in " + whole.string(), errno);
  }

  Result<File> directory = File::open(whole.string(), O_RDONLY | O_DIRECTORY);
  if (!directory) return std::unexpected<DataDirectoryFailure>(std::move(directory.error()));
  // Other errors mean that the file system cannot lock directories.
  if (::flock(directory->descriptor(), LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
    return in_use(whole.string());
  Result<File> again = File::open(whole.string(), O_RDONLY | O_DIRECTORY);
  if (!again) return std::unexpected<DataDirectoryFailure>(std::move(again.error()));
  // A killed process may have renamed a file without syncing, and this one will act on that file.
  if (auto synced = sync_directory(whole.string()); !synced) {
    return std::unexpected<DataDirectoryFailure>(std::move(synced.error()));
  }
  DataDirectory opened(whole.string(), *std::move(directory), *std::move(again));
  if (!has_entry(opened.path(), "LOCK")) return opened;
  TRY(opened.lock_file());
  return opened;
}

std::expected<void, DataDirectoryFailure> DataDirectory::lock_file() {
  if (lock_.file.path() != path_ && !lock_is_lost()) return {};
  lock_.file = TRY(lock_file_in(path_));
  lock_.of_file = FilePlace(lock_.file);
  return {};
}

std::expected<void, DataDirectoryFailure> DataDirectory::check_usable(const std::string& path) {
  std::error_code error;
  std::filesystem::path nearest = std::filesystem::absolute(path, error).lexically_normal();
  if (error) return failed("not a path: " + path, error.value());
  while (nearest.has_relative_path() && !exists(nearest, error)) nearest = nearest.parent_path();
  if (!is_directory(nearest, error)) return failed(nearest.string(), ENOTDIR);
  if (::access(nearest.c_str(), W_OK | X_OK) == 0) return {};
  return failed("cannot write in " + nearest.string(), errno);
}

bool DataDirectory::is_at_its_path() const {
  const std::lock_guard guard(*mutex_);
  return !lock_.of_directory.is_lost();
}

Result<void> DataDirectory::lock_again(const File& database) {
  if (is_at_its_path()) {
    const auto locked = lock_file();
    return locked ? Result<void>() : plain_error(locked.error());
  }
  // Files below a mount point would be hidden when the volume returns with its older ones.
  if (const std::string now = mount_point_of(path_); now != mount_point_) {
    return failure(path_ + " was on a volume mounted at " + mount_point_ +
                   ", and would now be on that at " + now + ": restore the mounts");
  }
  const auto check_files = [&] {
    const bool was_moved_back = !FilePlace(database, path_of(kDatabaseFile)).is_lost();
    return was_moved_back ? Result<void>() : check_no_server_files(path_);
  };
  // The first check leaves another server's directory untouched, and the second has the lock.
  TRY(check_files());
  // This process still holds the lock of a directory that has returned.
  std::erase_if(abandoned_, [&](const File& old) { return !FilePlace(old, path_).is_lost(); });
  auto opened = open(path_);
  if (!opened) return plain_error(opened.error());
  TRY(check_files());
  const std::lock_guard guard(*mutex_);
  abandoned_.push_back(std::exchange(lock_, std::move(opened->lock_)).directory);
  return {};
}

void DataDirectory::follow_moved(const File& database) {
  if (!abandoned_.empty() || !is_at_its_path()) return;
  auto other = File::open(present_path(database).parent_path(), O_RDONLY | O_DIRECTORY);
  if (other && FilePlace(*other, path_).is_lost() && has_entry(other->path(), kHardStateFile))
    abandoned_.push_back(*std::move(other));
}

std::string DataDirectory::mark_abandoned() {
  std::string text;
  for (const File& old : std::exchange(abandoned_, {})) {
    const bool is_own = !FilePlace(old, path_).is_lost();
    if (is_own || !old.open_within(kDatabaseFile, O_PATH)) continue;
    const Result<void> marked = mark_outdated(old, path_);
    text += (text.empty() ? "this server goes on in " + path_ : "") + "; its old files in " +
            present_path(old).string() +
            (marked ? " are marked as outdated"
                    : " lack all further writes, but cannot be marked (" + marked.error().message +
                          "): start no server there");
  }
  return text;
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
