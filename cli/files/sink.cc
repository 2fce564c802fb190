#include "cli/files/sink.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <utility>
#include <vector>

#include "cli/process/failure.h"
#include "core/base/assert.h"

namespace anchor::cli {
namespace {

// Follows symbolic links. Returns the last target, whether or not it exists.
std::string followed(std::filesystem::path path) {
  constexpr int kMostLinks = 40;
  std::error_code error;
  for (int i = 0; i < kMostLinks; ++i) {
    const auto target = std::filesystem::read_symlink(path, error);
    if (error) break;
    path = path.parent_path() / target;
  }
  return path.string();
}

std::string directory_of(const std::string& path) {
  const auto directory = std::filesystem::path(path).parent_path();
  return directory.empty() ? "." : directory.string();
}

// Copies the extended attributes, which include access control lists.
bool copy_attributes(int from, int to) {
  const ssize_t size = ::flistxattr(from, nullptr, 0);
  if (size <= 0) return size == 0 || errno == ENOTSUP;
  std::string names(static_cast<std::size_t>(size), '\0');
  if (::flistxattr(from, names.data(), names.size()) != size) return false;
  for (std::size_t at = 0; at < names.size(); at = names.find('\0', at) + 1) {
    const char* const name = names.data() + at;
    std::vector<char> value(
        static_cast<std::size_t>(std::max<ssize_t>(::fgetxattr(from, name, nullptr, 0), 0)));
    const ssize_t read = ::fgetxattr(from, name, value.data(), value.size());
    if (read != std::ssize(value) || ::fsetxattr(to, name, value.data(), value.size(), 0) != 0) {
      return false;
    }
  }
  return true;
}

Result<io::StagedFile> stage_for(const std::filesystem::path& place) {
  using io::StagedFile;
  // Replacing a file by a rename needs no write permission for it, but cp(1) needs it.
  const auto existing = TRY(io::File::open_if_exists(place, O_WRONLY));
  auto part = StagedFile::create(place, StagedFile::part_path(place), O_RDWR | O_EXCL);
  if (part || !existing) return part;
  // The file is writable, but its directory is not.
  std::error_code none;
  const auto elsewhere = std::filesystem::temp_directory_path(none) / place.filename();
  return StagedFile::create(place, StagedFile::part_path(elsewhere), O_RDWR | O_EXCL);
}

}  // namespace

Result<std::unique_ptr<AtomicFile>> AtomicFile::create(const std::string& path) {
  io::StagedFile part = TRY(stage_for(followed(path)));
  return std::unique_ptr<AtomicFile>(new AtomicFile(std::move(part)));
}

AtomicFile::AtomicFile(io::StagedFile part)
    : part_(std::move(part)),
      done_(::eventfd(0, EFD_CLOEXEC)),
      thread_([this] { await_signal(); }) {}

void AtomicFile::stop_thread() {
  if (!thread_.joinable()) return;
  ::eventfd_write(done_.number(), 1);
  thread_.join();
}

void AtomicFile::await_signal() const {
  std::array<pollfd, 2> events{{{.fd = signals_.descriptor(), .events = POLLIN, .revents = 0},
                                {.fd = done_.number(), .events = POLLIN, .revents = 0}}};
  while (::poll(events.data(), events.size(), -1) < 0) ANCHOR_ASSERT(errno == EINTR);
  if (events[0].revents == 0) return;
  ::unlink(part_.temporary_path().c_str());
  std::_Exit(static_cast<int>(ExitCode::kInterrupted));
}

Result<void> AtomicFile::finish() {
  TRY(part_.file().sync());
  // From here on a signal must not end the process, or the file could be left half written.
  stop_thread();
  if (!take_place()) return copy_into_place();
  return io::sync_directory(directory_of(part_.path()));
}

// Fails if a rename would lose properties of the existing file, or is not possible: from another
// file system, or over a file that is a mount point.
bool AtomicFile::take_place() {
  const auto existing = io::File::open_if_exists(part_.path(), O_WRONLY);
  if (!existing) return false;
  if (*existing) {
    const int from = (*existing)->descriptor();
    const int to = part_.file().descriptor();
    struct stat file{};
    if (::fstat(from, &file) != 0 || file.st_nlink > 1) return false;
    if (::fchown(to, file.st_uid, file.st_gid) != 0 || !copy_attributes(from, to) ||
        ::fchmod(to, file.st_mode & 07777) != 0) {
      return false;
    }
  }
  return part_.replace().has_value();
}

Result<void> AtomicFile::copy_into_place() {
  auto file = TRY(io::File::open(part_.path(), O_WRONLY | O_CREAT));
  const auto old_size = TRY(file.size_bytes());
  // If there is not enough space for the new content, the old content is kept.
  const int descriptor = file.descriptor();
  const auto size = static_cast<off_t>(part_.size_bytes());
  const auto kept = static_cast<off_t>(old_size);
  int error = size == 0 || ::fallocate(descriptor, 0, 0, size) == 0 ? 0 : errno;
  // Some network file systems cannot reserve space. The C library then writes to each new block.
  if (error == EOPNOTSUPP) {
    error = size > kept ? ::posix_fallocate(descriptor, kept, size - kept) : 0;
    if (error == 0 && ::fdatasync(descriptor) != 0) error = errno;
  }
  if (error != 0 && error != EOPNOTSUPP) {
    static_cast<void>(!::ftruncate(descriptor, kept));
    return std::unexpected(io::system_error("cannot write " + part_.path(), error));
  }
  std::vector<std::byte> piece(1 << 20);
  Result<void> written;
  for (std::uint64_t at = 0; written && at < part_.size_bytes(); at += piece.size()) {
    const auto read = part_.file().read_at(at, piece);
    written = read ? file.write_at(at, ByteView(piece).first(*read))
                   : Result<void>(std::unexpected(read.error()));
  }
  if (written && ::ftruncate(descriptor, size) != 0) {
    written = std::unexpected(io::system_error("cannot write " + part_.path(), errno));
  }
  if (written) written = file.sync();
  if (written) return {};
  part_.keep();
  return failure(written.error().message + "; " + part_.temporary_path() +
                 " has the complete data");
}

bool is_standard_output(const std::string& path) {
  if (path == "-") return true;
  struct stat named{};
  struct stat output{};
  return ::stat(path.c_str(), &named) == 0 && ::fstat(STDOUT_FILENO, &output) == 0 &&
         named.st_dev == output.st_dev && named.st_ino == output.st_ino;
}

std::expected<Sink, Failure> Sink::open(const std::string& path, bool to_output, Console& console) {
  if (to_output) return Sink(&console.out);
  std::error_code unknown;
  const auto status = std::filesystem::status(path, unknown);
  const bool streams = std::filesystem::exists(status) &&
                       !std::filesystem::is_regular_file(status) &&
                       !std::filesystem::is_directory(status);
  if (streams) {
    auto stream = std::make_unique<std::ofstream>(path, std::ios::binary);
    if (!*stream)
      return std::unexpected(unwritable(io::system_error("cannot open " + path, errno)));
    return Sink(std::move(stream));
  }
  auto file = AtomicFile::create(path);
  if (!file) return std::unexpected(unwritable(file.error()));
  return Sink(*std::move(file));
}

}  // namespace anchor::cli
