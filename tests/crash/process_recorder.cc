#include "tests/crash/process_recorder.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

// The recorder's own files are written with syscall(), because the library replaces the functions.
namespace anchor::crash {
namespace {

namespace fs = std::filesystem;

void require(bool condition, const char* what) {
  if (condition) return;
  std::perror(what);
  std::abort();
}

int open_own_file(const std::string& path, int flags) {
  const long file =
      ::syscall(SYS_openat, AT_FDCWD, path.c_str(), flags | O_CREAT | O_CLOEXEC, 0600);
  require(file >= 0, path.c_str());
  return static_cast<int>(file);
}

fs::path resolved(const char* path) {
  std::error_code ignored;
  const fs::path whole = fs::weakly_canonical(fs::absolute(path, ignored), ignored);
  return whole.has_filename() ? whole : whole.parent_path();
}

iovec part(const void* data, std::size_t size) {
  return {const_cast<void*>(data), size};
}

}  // namespace

Recorder::Turn::Turn(Recorder& recorder)
    : recorder_(recorder), lock_(recorder.mutex_), time_(recording_time()) {}

void Recorder::Turn::record(Operation operation, const Target& target, std::uint64_t offset,
                            std::string_view data) const {
  const int error = errno;
  const RecordHeader header{.time = time_,
                            .operation = operation,
                            .thread = static_cast<std::uint32_t>(::gettid()),
                            .inode = target.inode,
                            .offset = offset,
                            .path_bytes = static_cast<std::uint32_t>(target.path.size()),
                            .data_bytes = static_cast<std::uint32_t>(data.size())};
  const std::array parts{part(&header, sizeof(header)), part(target.path.data(), header.path_bytes),
                         part(data.data(), data.size())};
  const long written = ::syscall(SYS_writev, recorder_.recording_, parts.data(), parts.size());
  require(written == static_cast<long>(sizeof(header) + header.path_bytes + data.size()),
          "cannot write the recording");
  if (!target.path.empty()) recorder_.kill_if_requested(operation, target.path);
  errno = error;
}

Recorder::Recorder() {
  const char* directory = std::getenv(std::string(kDirectoryVariable).c_str());
  require(directory != nullptr, "the environment names no data directory to record");
  directory_ = resolved(directory);
  parent_ = fs::path(directory_).parent_path();
  recording_ = open_own_file(directory_ + std::string(kRecordingSuffix), O_WRONLY | O_APPEND);
  kill_request_ = open_own_file(directory_ + std::string(kKillSuffix), O_RDWR);
  Turn(*this).record(Operation::kStart, {});
}

std::optional<Target> Recorder::target_of(int descriptor) const {
  struct stat status{};
  if (::fstat(descriptor, &status) != 0) return std::nullopt;
  if (S_ISSOCK(status.st_mode)) return Target{Target::Kind::kSocket, "", status.st_ino};
  // Signal handlers write to pipes, so nothing before this line may allocate or lock.
  if (!S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode)) return std::nullopt;
  std::error_code ignored;
  const auto path =
      recorded_path(fs::read_symlink("/proc/self/fd/" + std::to_string(descriptor), ignored));
  if (!path) return std::nullopt;
  return Target{S_ISDIR(status.st_mode) ? Target::Kind::kDirectory : Target::Kind::kFile, *path,
                status.st_ino};
}

std::optional<Target> Recorder::target_at(const char* path) const {
  const auto recorded = recorded_path(resolved(path));
  if (!recorded) return std::nullopt;
  return Target{.path = *recorded};
}

std::optional<std::string> Recorder::recorded_path(const std::string& absolute) const {
  if (absolute == parent_) return "";
  if (absolute != directory_ && !absolute.starts_with(directory_ + "/")) return std::nullopt;
  return absolute.substr(parent_.size() + 1);
}

void Recorder::kill_if_requested(Operation operation, std::string_view path) const {
  std::array<char, 256> buffer{};
  const ssize_t size = ::pread(kill_request_, buffer.data(), buffer.size(), 0);
  if (size <= 0) return;
  const std::string_view request(buffer.data(), static_cast<std::size_t>(size));
  const std::size_t space = request.find(' ');
  if (request.substr(0, space) != verb_of(operation)) return;
  if (!path.ends_with(request.substr(space + 1))) return;
  ::syscall(SYS_ftruncate, kill_request_, 0);
  ::kill(::getpid(), SIGKILL);
}

}  // namespace anchor::crash
