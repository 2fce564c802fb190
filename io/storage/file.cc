#include "io/storage/file.h"

#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <sys/file.h>
#include <sys/statvfs.h>
#include <cerrno>
#include <cstdio>
#include <random>
#include <system_error>
#include <utility>

#include "core/base/assert.h"
#include "core/base/text.h"

namespace anchor::io {

Error::Kind kind_of_errno(int error_number, Error::Kind other) {
  if (error_number == ENOENT || error_number == ENOTDIR || error_number == ELOOP)
    return Error::Kind::kMissing;
  const bool is_limit = error_number == ENOMEM || error_number == EMFILE ||
                        error_number == ENFILE || error_number == EFBIG;
  return is_limit ? Error::Kind::kLimit : other;
}

Error system_error(const std::string& what, int error_number, Error::Kind kind) {
  return {what + ": " + std::generic_category().message(error_number),
          kind_of_errno(error_number, kind), error_number};
}

bool file_system_lacks_call(int error_number) {
  return error_number == EINVAL || error_number == ENOSYS || error_number == EOPNOTSUPP;
}

Result<std::optional<File>> File::open_if_exists(const std::string& path, int flags) {
  const int descriptor = ::open(path.c_str(), flags | O_CLOEXEC, kOwnerOnly);
  if (descriptor >= 0) return File(descriptor, path);
  if (errno == ENOENT) return std::nullopt;
  return std::unexpected(system_error("cannot open " + path, errno));
}

void prefetch_file(int descriptor, std::uint64_t offset, std::size_t bytes) {
  // A size of zero would mean the rest of the file.
  if (bytes == 0) return;
  static_cast<void>(::posix_fadvise(descriptor, static_cast<off_t>(offset),
                                    static_cast<off_t>(bytes), POSIX_FADV_WILLNEED));
}

Result<File> File::open(const std::string& path, int flags) {
  std::optional<File> file = TRY(open_if_exists(path, flags));
  if (!file) return std::unexpected(system_error("cannot open " + path, ENOENT));
  return *std::move(file);
}

Result<File> File::open_within(std::string_view name, int flags) const {
  const std::string path(name);
  const int descriptor = ::openat(descriptor_, path.c_str(), flags | O_CLOEXEC, kOwnerOnly);
  if (descriptor < 0) return std::unexpected(system_error("cannot open " + path, errno));
  return File(descriptor, path);
}

File::File(File&& other) noexcept
    : descriptor_(std::exchange(other.descriptor_, -1)), path_(std::move(other.path_)) {}

File& File::operator=(File&& other) noexcept {
  std::swap(descriptor_, other.descriptor_);
  std::swap(path_, other.path_);
  return *this;
}

File::~File() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

Result<std::uint64_t> File::size_bytes() const {
  struct stat status{};
  if (::fstat(descriptor_, &status) != 0) {
    return std::unexpected(system_error("cannot get the size of " + path_, errno));
  }
  return static_cast<std::uint64_t>(status.st_size);
}

Result<Bytes> File::read() const {
  const std::uint64_t size = TRY(size_bytes());
  Buffer buffer(size);
  const std::size_t read = TRY(read_at(0, buffer.span()));
  return std::move(buffer).freeze(read);
}

Result<std::size_t> File::read_at(std::uint64_t offset, std::span<std::byte> target) const {
  std::size_t done = 0;
  while (done < target.size()) {
    const ssize_t size = ::pread(descriptor_, target.data() + done, target.size() - done,
                                 static_cast<off_t>(offset + done));
    if (size == 0) break;
    if (size > 0) {
      done += static_cast<std::size_t>(size);
    } else if (errno != EINTR) {
      return std::unexpected(system_error("cannot read " + path_, errno, Error::Kind::kUnreadable));
    }
  }
  return done;
}

Result<void> File::write_at(std::uint64_t offset, ByteView bytes) const {
  while (!bytes.empty()) {
    const ssize_t size =
        ::pwrite(descriptor_, bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (size >= 0) {
      bytes = bytes.subspan(static_cast<std::size_t>(size));
      offset += static_cast<std::uint64_t>(size);
    } else if (errno != EINTR) {
      return std::unexpected(system_error("cannot write " + path_, errno));
    }
  }
  return {};
}

Result<void> File::lock_for_reading() const {
  // Other errors mean that the file system has no locks, so no server can hold one either.
  if (::flock(descriptor_, LOCK_SH | LOCK_NB) == 0 || errno != EWOULDBLOCK) return {};
  return failure(path_ + " is in use: stop the server that has it open");
}

Result<void> File::sync() const {
  if (::fdatasync(descriptor_) == 0) return {};
  return std::unexpected(system_error("cannot sync " + path_, errno));
}

Result<void> File::close() {
  if (::close(std::exchange(descriptor_, -1)) == 0) return {};
  return std::unexpected(system_error("cannot write " + path_, errno));
}

std::string StagedFile::part_path(const std::string& path) {
  std::random_device random;
  return path + std::string(kPartMark) + hex16((std::uint64_t{random()} << 32) | random());
}

Result<StagedFile> StagedFile::create(std::string path, const std::string& temporary_path,
                                      int flags) {
  File file = TRY(File::open(temporary_path, flags | O_CREAT));
  return StagedFile(std::move(path), std::move(file));
}

StagedFile::StagedFile(StagedFile&& other) noexcept
    : path_(std::move(other.path_)),
      temporary_path_(std::move(other.temporary_path_)),
      file_(std::move(other.file_)),
      size_bytes_(other.size_bytes_),
      removes_(std::exchange(other.removes_, false)) {}

StagedFile::~StagedFile() {
  if (removes_) ::unlink(temporary_path_.c_str());
}

Result<void> StagedFile::append(ByteView bytes) {
  return file_.write_at(std::exchange(size_bytes_, size_bytes_ + bytes.size()), bytes);
}

Result<void> StagedFile::restart() {
  size_bytes_ = 0;
  if (::ftruncate(file_.descriptor(), 0) == 0) return {};
  return std::unexpected(system_error("cannot write " + temporary_path_, errno));
}

Result<void> StagedFile::replace() {
  if (std::rename(temporary_path_.c_str(), path_.c_str()) != 0)
    return std::unexpected(system_error("cannot replace " + path_, errno));
  keep();
  return {};
}

Result<void> StagedFile::place_if_absent() {
  const char* const from = temporary_path_.c_str();
  const char* const to = path_.c_str();
  const auto refusal = [this](int error_number) {
    return std::unexpected(system_error("cannot create " + path_, error_number));
  };
  // NFS has only the second way, SMB the first, and some FUSE mounts only the third.
  if (::renameat2(AT_FDCWD, from, AT_FDCWD, to, RENAME_NOREPLACE) == 0) return {};
  if (!file_system_lacks_call(errno)) return refusal(errno);
  if (::link(from, to) == 0) return {};
  if (!file_system_lacks_call(errno) && errno != EPERM) return refusal(errno);
  if (::access(to, F_OK) == 0) return refusal(EEXIST);
  if (errno != ENOENT || std::rename(from, to) != 0) return refusal(errno);
  return {};
}

FilePlace::FilePlace(const File& file, std::string path) : path_(std::move(path)) {
  struct stat status{};
  if (::fstat(file.descriptor(), &status) == 0) identity_ = {status.st_dev, status.st_ino};
}

namespace {

// Returns the device and the inode, or an errno.
std::expected<std::pair<dev_t, ino_t>, int> identity_at(const std::string& path) {
  // Asking for the times would make the next write update the inode (Linux 6.13).
  struct statx brief{};
  if (::statx(AT_FDCWD, path.c_str(), 0, STATX_INO, &brief) == 0)
    return std::pair<dev_t, ino_t>(makedev(brief.stx_dev_major, brief.stx_dev_minor),
                                   brief.stx_ino);
  // Some sandboxes forbid statx.
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) return std::unexpected(errno);
  return std::pair(status.st_dev, status.st_ino);
}

}  // namespace

bool FilePlace::is_lost() const {
  const auto found = identity_at(path_);
  if (!found) return kind_of_errno(found.error()) != Error::Kind::kLimit;
  return identity_ && *identity_ != *found;
}

Result<void> FilePlace::move_stranger_aside() const {
  const auto found = identity_at(path_);
  if (!found || !identity_ || *identity_ == *found) return {};
  return rename_durably(path_, unused_path(path_ + ".foreign-", 1));
}

std::string unused_path(const std::string& prefix, int first) {
  int number = first;
  while (identity_at(prefix + std::to_string(number))) ++number;
  return prefix + std::to_string(number);
}

Result<void> copy_durably(const File& from, const File& to) {
  Buffer piece(1 << 20);
  for (std::uint64_t offset = 0;; offset += piece.size()) {
    const std::size_t size = TRY(from.read_at(offset, piece.span()));
    TRY(to.write_at(offset, piece.span().first(size)));
    if (size < piece.size()) return to.sync();
  }
}

void occupy_standard_streams() {
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (::fcntl(stream, F_GETFD) >= 0) continue;
    // open() returns the lowest free number, which is that of the stream.
    const int nothing = ::open("/dev/null", stream == STDOUT_FILENO ? O_RDONLY : O_WRONLY);
    ANCHOR_ASSERT(nothing == stream);
  }
}

namespace {

Result<void> sync_open_directory(const File& directory) {
  if (::fsync(directory.descriptor()) == 0) return {};
  return std::unexpected(system_error("cannot sync " + directory.path(), errno));
}

}  // namespace

Result<void> sync_directory(const std::string& path) {
  const Result<File> directory = File::open(path, O_RDONLY | O_DIRECTORY);
  return directory ? sync_open_directory(*directory) : std::unexpected(directory.error());
}

Result<void> replace_file(const std::string& directory, std::string_view name, ByteView bytes) {
  const std::string path = directory + "/" + std::string(name);
  StagedFile staged = TRY(StagedFile::create(path, path + ".tmp", O_WRONLY | O_TRUNC));
  TRY(staged.append(bytes));
  TRY(staged.file().sync());
  TRY(staged.file().close());
  // Opened first, so that a lack of descriptors changes nothing.
  const File folder =
      TRY(File::open(std::filesystem::path(path).parent_path(), O_RDONLY | O_DIRECTORY));
  TRY(staged.replace());
  return sync_open_directory(folder);
}

Result<void> rename_durably(const std::filesystem::path& from, const std::filesystem::path& to) {
  // Opened first, so that a lack of descriptors changes nothing.
  const File directory = TRY(File::open(to.parent_path(), O_RDONLY | O_DIRECTORY));
  if (std::rename(from.c_str(), to.c_str()) != 0)
    return std::unexpected(system_error("cannot rename " + from.string(), errno));
  Result<void> synced = sync_open_directory(directory);
  if (synced && from.parent_path() != to.parent_path()) synced = sync_directory(from.parent_path());
  return synced;
}

Result<VolumeBytes> volume_of(const std::string& directory) {
  struct statvfs room{};
  if (::statvfs(directory.c_str(), &room) != 0) {
    return std::unexpected(
        system_error("cannot tell how full the disk of " + directory + " is", errno));
  }
  // For example ramfs, and tmpfs without a limit.
  constexpr std::uint64_t kPlenty = std::uint64_t{1} << 50;
  if (room.f_blocks == 0) return VolumeBytes{.total = 0, .free = kPlenty};
  return VolumeBytes{.total = std::uint64_t{room.f_blocks} * room.f_frsize,
                     .free = std::uint64_t{room.f_bavail} * room.f_frsize};
}

Result<void> check_no_tilde(const std::string& path) {
  if ((path != "~" && !path.starts_with("~/")) || ::access("~", F_OK) == 0) return {};
  return failure(
      "'" + path +
      "' would create a folder named '~', which only a shell expands; write the full path");
}

Result<std::optional<Bytes>> read_file(const std::string& path) {
  const std::optional<File> file = TRY(File::open_if_exists(path, O_RDONLY));
  if (!file) return std::nullopt;
  Result<Bytes> bytes = file->read();
  if (!bytes) return std::unexpected(bytes.error());
  return *std::move(bytes);
}

Result<std::string> read_small_file(const std::string& path, std::size_t max_bytes) {
  const File file = TRY(File::open(path, O_RDONLY | O_NONBLOCK));
  struct stat status{};
  if (::fstat(file.descriptor(), &status) != 0 || !S_ISREG(status.st_mode)) {
    return failure(path + " is not a regular file");
  }
  if (std::cmp_greater(status.st_size, max_bytes)) {
    return failure(path + " has more than " + std::to_string(max_bytes) + " bytes");
  }
  const Bytes bytes = TRY(file.read());
  return std::string(bytes.text());
}

}  // namespace anchor::io
