#include "io/storage/disk_snapshot_files.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include "core/base/assert.h"
#include "core/storage/snapshot_directory.h"

namespace anchor::io {

Result<SnapshotFiles> SnapshotFiles::open(const std::string& data_directory) {
  const std::string path = data_directory + "/snapshots";
  if (::mkdir(path.c_str(), kDirectoryMode) != 0 && errno != EEXIST) {
    return std::unexpected(system_error("cannot create the directory " + path, errno));
  }
  // Also if the directory existed: the process that created it may have crashed before its sync.
  TRY(io::sync_directory(data_directory));
  return SnapshotFiles(path);
}

SnapshotFiles SnapshotFiles::for_reading(const std::string& data_directory) {
  SnapshotFiles files(data_directory + "/snapshots");
  files.read_only_ = true;
  return files;
}

Result<std::optional<File>> SnapshotFiles::find(std::string_view name) const {
  if (!check_directory() || FilePlace(path_of(name)).is_lost()) return std::nullopt;
  return File::open_if_exists(path_of(name), O_RDONLY);
}

Result<std::vector<RemovedFile>> SnapshotFiles::prune(std::span<const raft::LogPosition> keep) {
  const auto names = TRY(list());
  std::vector<RemovedFile> removed;
  for (const std::string& name : names) {
    const auto position = storage::parse_snapshot_name(name);
    if (!position || std::ranges::contains(keep, *position)) continue;
    if (auto held = RemovedFile::hold(path_of(name))) removed.push_back(*std::move(held));
  }
  TRY(storage::prune_snapshots(*this, keep));
  return removed;
}

Result<std::vector<RemovedFile>> SnapshotFiles::remove_unfinished(
    std::uint64_t next_snapshot_bytes) {
  // More than a start needs for its files, and for the default reserve.
  constexpr std::uint64_t kAmpleBytes = 2ULL << 30;
  const auto volume = volume_of(path_);
  const bool has_room = volume && volume->free >= kAmpleBytes + next_snapshot_bytes;
  const auto names = TRY(list());
  std::vector<RemovedFile> removed;
  for (const std::string& name : names) {
    if (!has_room || !storage::is_unfinished_snapshot(name)) continue;
    if (auto held = RemovedFile::hold(path_of(name))) removed.push_back(*std::move(held));
  }
  TRY(storage::remove_unfinished_snapshots(*this));
  return removed;
}

Result<std::vector<std::string>> SnapshotFiles::list() {
  TRY(check_directory());
  std::vector<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator at(path_, error), end; !error && at != end;
       at.increment(error)) {
    std::error_code ignored;
    if (at->is_regular_file(ignored)) names.push_back(at->path().filename().string());
  }
  if (read_only_ && error == std::errc::no_such_file_or_directory) return names;
  if (error) return std::unexpected(system_error("cannot list " + path_, error.value()));
  std::ranges::sort(names);
  return names;
}

Result<std::uint64_t> SnapshotFiles::size_bytes(std::string_view name) {
  const File file = TRY(open_to_read(name));
  return file.size_bytes();
}

Result<Bytes> SnapshotFiles::read(std::string_view name, std::uint64_t offset,
                                  std::size_t max_bytes) {
  File file = TRY(open_to_read(name));
  const bool expected = !next_pieces_.empty() && next_pieces_.front().name == name &&
                        next_pieces_.front().offset == offset &&
                        next_pieces_.front().max_bytes == max_bytes;
  Result<Bytes> piece =
      expected ? next_pieces_.front().bytes.get() : read_uncached(file, offset, max_bytes);
  expected ? next_pieces_.pop_front() : next_pieces_.clear();
  // Only the loading of a whole snapshot takes pieces of this size.
  constexpr std::size_t kLargePieceBytes = 1 << 20;
  if (!piece || piece->size() < std::max(max_bytes, kLargePieceBytes)) {
    next_pieces_.clear();
    return piece;
  }
  // At a start, the log does not need the disk yet.
  const std::size_t ahead = read_only_ ? 4 : 1;
  const auto shared = std::make_shared<const File>(std::move(file));
  while (next_pieces_.size() < ahead) {
    const std::uint64_t from = offset + (next_pieces_.size() + 1) * max_bytes;
    next_pieces_.emplace_back(
        std::string(name), from, max_bytes,
        std::async([shared, from, max_bytes] { return read_uncached(*shared, from, max_bytes); }));
  }
  return piece;
}

Result<void> SnapshotFiles::create(std::string_view name) {
  TRY(check_directory());
  close(name);
  File file = TRY(File::open(path_of(name), O_WRONLY | O_CREAT | O_TRUNC));
  written_.emplace(name, UncachedWriter(std::move(file)));
  return {};
}

Result<void> SnapshotFiles::append(std::string_view name, ByteView bytes) {
  next_pieces_.clear();
  return written(name).append(bytes);
}

Result<void> SnapshotFiles::sync(std::string_view name) {
  return written(name).sync();
}

Result<void> SnapshotFiles::rename(std::string_view from, std::string_view to) {
  TRY(check_directory());
  TRY(flush(from));
  if (std::rename(path_of(from).c_str(), path_of(to).c_str()) != 0) {
    return std::unexpected(system_error("cannot rename " + path_of(from), errno));
  }
  close(from);
  return {};
}

Result<void> SnapshotFiles::remove(std::string_view name) {
  if (read_only_) return {};
  close(name);
  TRY(check_directory());
  if (::unlink(path_of(name).c_str()) != 0) {
    return std::unexpected(system_error("cannot remove " + path_of(name), errno));
  }
  return {};
}

Result<void> SnapshotFiles::sync_directory() {
  if (read_only_) return {};
  return io::sync_directory(path_);
}

Result<void> SnapshotFiles::check_directory() const {
  if (directory_ == nullptr || directory_->is_at_its_path()) return {};
  return failure(directory_->path() + " has vanished", Error::Kind::kMissing);
}

std::string SnapshotFiles::path_of(std::string_view name) const {
  return path_ + "/" + std::string(name);
}

UncachedWriter& SnapshotFiles::written(std::string_view name) {
  const auto found = written_.find(name);
  ANCHOR_ASSERT(found != written_.end(), name);
  return found->second;
}

Result<void> SnapshotFiles::flush(std::string_view name) {
  const auto found = written_.find(name);
  return found == written_.end() ? Result<void>() : found->second.flush();
}

Result<File> SnapshotFiles::open_to_read(std::string_view name) {
  TRY(check_directory());
  TRY(flush(name));
  return File::open(path_of(name), O_RDONLY);
}

void SnapshotFiles::close(std::string_view name) {
  next_pieces_.clear();
  const auto found = written_.find(name);
  if (found != written_.end()) written_.erase(found);
}

}  // namespace anchor::io
