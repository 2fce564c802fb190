#include "io/storage/disk_reserve.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <limits>
#include <system_error>
#include <utility>

#include "core/base/assert.h"
#include "core/storage/snapshot_directory.h"
#include "io/storage/disk_snapshot_files.h"
#include "io/storage/file.h"
#include "io/storage/write_ahead_format.h"

namespace anchor::io {
namespace {

// While this server writes. Other programs write to the disk too.
constexpr Duration kOldestCheck = 100ms;

// The reserve file is deleted when less than little() is free beside it, and created again when
// room_for_reserve() is free without it. In between, nothing changes.
std::uint64_t little(std::uint64_t reserve_bytes) {
  return reserve_bytes / 4;
}

std::string reserve_path(const std::string& directory) {
  return directory + "/reserve";
}

constexpr std::uint64_t kNever = std::numeric_limits<std::uint64_t>::max();

// Returns how many of the snapshot's bytes are not in its unfinished file. Before that file exists
// they all count, and so they do after its renaming, for the snapshot that comes next.
std::uint64_t unwritten_bytes(const std::string& directory, const NextSnapshot& snapshot) {
  if (!snapshot.saving) return snapshot.bytes;
  const Result<std::uint64_t> written = SnapshotFiles::for_reading(directory).size_bytes(
      storage::unfinished_snapshot_name(*snapshot.saving));
  return snapshot.bytes - std::min(snapshot.bytes, written.value_or(0));
}

// Returns zero, or an errno.
int preallocate(const File& file, std::uint64_t bytes) {
  while (::fallocate(file.descriptor(), 0, 0, static_cast<off_t>(bytes)) != 0) {
    if (errno != EINTR) return errno;
  }
  return 0;
}

}  // namespace

std::uint64_t fitting_reserve(const std::string& directory, std::uint64_t bytes) {
  const Result<VolumeBytes> volume = volume_of(directory);
  return volume ? std::min(bytes, volume->total / 4) : bytes;
}

void release_reserve(const std::string& directory) {
  ::unlink(reserve_path(directory).c_str());
}

void make_room_for_start(const std::string& directory, std::uint64_t bytes) {
  const auto size_of = [](const std::string& path) -> std::uint64_t {
    std::error_code missing;
    const std::uintmax_t size = std::filesystem::file_size(path, missing);
    return missing ? 0 : size;
  };
  // A start moves the write-ahead file into the database, where records take up to twice the space.
  const std::uint64_t moved = 2 * size_of(directory + "/" + std::string(wal::kFileName));
  const std::uint64_t usual = std::max(little(size_of(reserve_path(directory))), moved);
  const Result<VolumeBytes> volume = volume_of(directory);
  if (volume && volume->free < usual + bytes) release_reserve(directory);
}

DiskReserve::DiskReserve(const std::string& directory, std::uint64_t bytes)
    : directory_(directory),
      path_(reserve_path(directory)),
      bytes_(fitting_reserve(directory, bytes)) {
  const Result<std::optional<File>> file = File::open_if_exists(path_, O_RDONLY);
  if (!file || !*file) return;
  const auto size = (*file)->size_bytes();
  kept_ = size && *size == bytes_;
  // A file of another size is removed. The next check creates it again if there is room.
  if (!kept_) ::unlink(path_.c_str());
}

DiskRoomFound DiskReserve::look(const NextSnapshot& snapshot, std::uint64_t next_bytes) {
  if (bytes_ == 0) return {.measured = false};
  const Result<VolumeBytes> volume = volume_of(directory_);
  if (!volume) return {.short_of_disk = true, .problem = volume.error().message};
  DiskRoomFound found{.free_bytes = volume->free, .problem = problem_};
  kept_ = kept_ && !FilePlace(path_).is_lost();
  const std::uint64_t left = volume->free - std::min(volume->free, next_bytes);
  if (kept_) {
    if (left >= little(bytes_) + unwritten_bytes(directory_, snapshot)) return found;
    kept_ = false;
    ::unlink(path_.c_str());
    found.short_of_disk = true;
    return found;
  }
  found.short_of_disk = left < room_for_reserve(bytes_) + snapshot.bytes || !keep();
  found.problem = problem_;
  return found;
}

// Creates the reserve file. Returns false if that fails.
bool DiskReserve::keep() {
  const Result<File> file = File::open(path_, O_WRONLY | O_CREAT);
  const int refused = file ? preallocate(*file, bytes_) : 0;
  // If the file system cannot preallocate, the file holds no space, but a lack of space is still
  // noticed. The file gets its size nevertheless, by which the next start recognises it.
  const bool cannot = refused == EOPNOTSUPP || refused == ENOSYS;
  problem_.clear();
  if (!file) problem_ = file.error().message;
  if (refused != 0) problem_ = system_error("cannot reserve space in " + path_, refused).message;
  if (cannot) static_cast<void>(!::ftruncate(file->descriptor(), static_cast<off_t>(bytes_)));
  kept_ = file && (refused == 0 || cannot);
  if (!kept_) ::unlink(path_.c_str());
  return kept_;
}

DiskWatch::DiskWatch(uv_loop_t* loop, const std::string& directory, std::uint64_t reserve_bytes,
                     Handlers handlers)
    : handlers_(std::move(handlers)),
      reserve_(directory, reserve_bytes),
      // The bytes written between two checks, with their overhead, must fit into the free space.
      looks_after_bytes_(reserve_bytes == 0 ? kNever : little(reserve_.bytes()) / 16),
      lane_(loop),
      timer_(loop, [this] { tick(); }) {
  if (reserve_bytes == 0) return;
  follow();
  found(reserve_.look(snapshot_));
  timer_.start(kOldestCheck, kOldestCheck);
}

void DiskWatch::write(std::uint64_t bytes, const std::function<void()>& work) {
  const auto now = std::chrono::steady_clock::now();
  const bool is_old = looks_after_bytes_ != kNever && now - looked_at_.load() >= kOldestCheck;
  writing_bytes_ += bytes;
  if (written_bytes_.fetch_add(bytes) + bytes >= looks_after_bytes_ || is_old) {
    written_bytes_ = 0;
    looked_at_ = now;
    look();
  }
  work();
  writing_bytes_ -= bytes;
}

DiskRoomFound DiskWatch::make_room() {
  DiskRoomFound room = look();
  // The check that deletes the file reports the free space from before that, so check again.
  if (room.short_of_disk) room = look();
  room.free_bytes -= std::min(room.free_bytes, writing_bytes_.load());
  return room;
}

void DiskWatch::follow() {
  const NextSnapshot next = handlers_.next_snapshot();
  std::unique_lock lock(shared_mutex_);
  snapshot_ = next;
  const std::optional<DiskRoomFound> room = std::exchange(unreported_, std::nullopt);
  lock.unlock();
  if (room) found(*room);
}

// A snapshot is saved without write(). Otherwise the check only keeps the status up to date.
void DiskWatch::tick() {
  constexpr std::uint64_t kIdleTicks = 1s / kOldestCheck;
  if (++ticks_ % kIdleTicks != 0 && !handlers_.next_snapshot().saving) return;
  follow();
  if (lane_.idle()) lane_.run([this] { look(); }, [this] { follow(); });
}

DiskRoomFound DiskWatch::look() {
  const std::lock_guard checking(reserve_mutex_);
  if (!handlers_.has_directory()) return {.measured = false};
  std::unique_lock lock(shared_mutex_);
  const NextSnapshot snapshot = snapshot_;
  lock.unlock();
  DiskRoomFound room = reserve_.look(snapshot, writing_bytes_);
  lock.lock();
  unreported_ = room;
  return room;
}

void DiskWatch::found(const DiskRoomFound& found) {
  const DiskRoomFound before = std::exchange(latest_, found);
  const bool flipped = before.short_of_disk != found.short_of_disk;
  if (flipped || before.problem != found.problem) handlers_.changed(found);
}

void DiskWatch::close(std::function<void()> closed) {
  timer_.stop();
  lane_.stop(std::move(closed));
}

}  // namespace anchor::io
