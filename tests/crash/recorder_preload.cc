// Loaded before the C library by a server under test. Replaces the functions that change files or
// send bytes with ones that also record what they did. If the server uses a function that is
// missing here, the recording does not reproduce its directory, and `crash` fails.
#include <dlfcn.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdarg>
#include <cstdio>
#include <span>
#include <thread>

#include "tests/crash/process_recorder.h"

namespace {

using anchor::crash::Operation;
using anchor::crash::Recorder;
using anchor::crash::Target;
using Turn = Recorder::Turn;

// A sync in memory takes no time. This delay lets a message that does not wait for it leave first.
constexpr std::chrono::milliseconds kSyncTime(1);

// Is never destroyed, because threads may write while the process exits.
Recorder& recorder() {
  static auto* const instance = new Recorder;
  return *instance;
}

[[gnu::constructor]] void begin_recording() {
  recorder();
}

template <typename Function>
Function* next(const char* name) {
  return reinterpret_cast<Function*>(::dlsym(RTLD_NEXT, name));
}

std::string first_bytes(std::span<const iovec> parts, std::size_t size) {
  std::string bytes;
  for (const iovec& part : parts) {
    const std::size_t taken = std::min(part.iov_len, size - bytes.size());
    if (taken > 0) bytes.append(static_cast<const char*>(part.iov_base), taken);
  }
  return bytes;
}

// `offset` is nullopt if the call writes at the file's position.
template <typename Call>
ssize_t record_write(int file, std::span<const iovec> parts, std::optional<off_t> offset,
                     const Call& call) {
  const std::optional<Target> target = recorder().target_of(file);
  if (!target) return call();
  const bool sends = target->kind == Target::Kind::kSocket;
  const bool syncs = !sends && (::fcntl(file, F_GETFL) & O_DSYNC) != 0;
  ssize_t size = 0;
  {
    const Turn turn(recorder());
    size = call();
    if (size <= 0) return size;
    if (!offset) offset = sends ? 0 : ::lseek(file, 0, SEEK_CUR) - size;
    const Operation write = syncs ? Operation::kSyncedWrite : Operation::kWrite;
    turn.record(sends ? Operation::kSend : write, *target, *offset, first_bytes(parts, size));
  }
  if (syncs) {
    std::this_thread::sleep_for(kSyncTime);
    Turn(recorder()).record(Operation::kSyncEnd, *target);
  }
  return size;
}

template <typename Call>
ssize_t record_write(int file, const void* data, size_t size, std::optional<off_t> offset,
                     const Call& call) {
  const iovec part{const_cast<void*>(data), size};
  return record_write(file, {&part, 1}, offset, call);
}

int record_sync(int file, int (*call)(int)) {
  const std::optional<Target> target = recorder().target_of(file);
  if (!target) return call(file);
  const bool directory = target->kind == Target::Kind::kDirectory;
  Turn(recorder()).record(directory ? Operation::kSyncDirectory : Operation::kSyncFile, *target);
  std::this_thread::sleep_for(kSyncTime);
  const int result = call(file);
  if (result == 0) Turn(recorder()).record(Operation::kSyncEnd, *target);
  return result;
}

template <typename Call>
int record_resize(int file, const Call& call) {
  const std::optional<Target> target = recorder().target_of(file);
  if (!target) return call();
  const Turn turn(recorder());
  const int result = call();
  struct stat status{};
  if (result == 0 && ::fstat(file, &status) == 0)
    turn.record(Operation::kResize, *target, status.st_size);
  return result;
}

template <typename Call>
int record_name(Operation operation, const char* path, const Call& call) {
  const std::optional<Target> target = recorder().target_at(path);
  if (!target) return call();
  const Turn turn(recorder());
  const int result = call();
  if (result == 0) turn.record(operation, *target);
  return result;
}

}  // namespace

extern "C" {

int open(const char* path, int flags, ...) {
  static auto* const real = next<int(const char*, int, ...)>("open");
  va_list arguments;
  va_start(arguments, flags);
  const bool has_mode = (flags & O_CREAT) != 0 || (flags & O_TMPFILE) == O_TMPFILE;
  const mode_t mode = has_mode ? va_arg(arguments, mode_t) : 0;
  va_end(arguments);
  if ((flags & (O_CREAT | O_TRUNC)) == 0 || !recorder().target_at(path))
    return real(path, flags, mode);
  const Turn turn(recorder());
  const bool existed = ::access(path, F_OK) == 0;
  const int file = real(path, flags, mode);
  if (file >= 0 && (!existed || (flags & O_TRUNC) != 0))
    turn.record(existed ? Operation::kResize : Operation::kCreate, *recorder().target_of(file));
  return file;
}

ssize_t write(int file, const void* data, size_t size) {
  static auto* const real = next<ssize_t(int, const void*, size_t)>("write");
  return record_write(file, data, size, std::nullopt, [&] { return real(file, data, size); });
}

ssize_t pwrite(int file, const void* data, size_t size, off_t offset) {
  static auto* const real = next<ssize_t(int, const void*, size_t, off_t)>("pwrite");
  return record_write(file, data, size, offset, [&] { return real(file, data, size, offset); });
}

ssize_t writev(int file, const iovec* parts, int count) {
  static auto* const real = next<ssize_t(int, const iovec*, int)>("writev");
  return record_write(file, {parts, static_cast<size_t>(count)}, std::nullopt,
                      [&] { return real(file, parts, count); });
}

ssize_t send(int file, const void* data, size_t size, int flags) {
  static auto* const real = next<ssize_t(int, const void*, size_t, int)>("send");
  return record_write(file, data, size, 0, [&] { return real(file, data, size, flags); });
}

ssize_t sendmsg(int file, const msghdr* message, int flags) {
  static auto* const real = next<ssize_t(int, const msghdr*, int)>("sendmsg");
  return record_write(file, {message->msg_iov, message->msg_iovlen}, 0,
                      [&] { return real(file, message, flags); });
}

int fsync(int file) {
  static auto* const real = next<int(int)>("fsync");
  return record_sync(file, real);
}

int fdatasync(int file) {
  static auto* const real = next<int(int)>("fdatasync");
  return record_sync(file, real);
}

int ftruncate(int file, off_t size) noexcept {
  static auto* const real = next<int(int, off_t)>("ftruncate");
  return record_resize(file, [&] { return real(file, size); });
}

int fallocate(int file, int mode, off_t offset, off_t size) {
  static auto* const real = next<int(int, int, off_t, off_t)>("fallocate");
  return record_resize(file, [&] { return real(file, mode, offset, size); });
}

int mkdir(const char* path, mode_t mode) noexcept {
  static auto* const real = next<int(const char*, mode_t)>("mkdir");
  return record_name(Operation::kMakeDirectory, path, [&] { return real(path, mode); });
}

int unlink(const char* path) noexcept {
  static auto* const real = next<int(const char*)>("unlink");
  return record_name(Operation::kRemove, path, [&] { return real(path); });
}

int rmdir(const char* path) noexcept {
  static auto* const real = next<int(const char*)>("rmdir");
  return record_name(Operation::kRemove, path, [&] { return real(path); });
}

int remove(const char* path) noexcept {
  static auto* const real = next<int(const char*)>("remove");
  return record_name(Operation::kRemove, path, [&] { return real(path); });
}

int rename(const char* from, const char* to) noexcept {
  static auto* const real = next<int(const char*, const char*)>("rename");
  const std::optional<Target> source = recorder().target_at(from);
  const std::optional<Target> destination = recorder().target_at(to);
  if (!source || !destination) return real(from, to);
  const Turn turn(recorder());
  const int result = real(from, to);
  if (result == 0) turn.record(Operation::kRename, *source, 0, destination->path);
  return result;
}
}
