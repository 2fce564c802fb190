#include "io/storage/write_ahead_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <bit>
#include <cerrno>
#include <utility>

#include "core/base/assert.h"
#include "core/codec/record_codec.h"
#include "core/storage/recovery.h"
#include "io/storage/uncached_file.h"

namespace anchor::io {
namespace {

std::string write_ahead_path(const std::string& directory) {
  return directory + "/" + std::string(wal::kFileName);
}

bool needs_database(const raft::PersistBatch& batch) {
  return batch.hard_state || batch.truncate_from || batch.resets_log ||
         batch.contradicted.has_value() || batch.shrink || batch.features || batch.members;
}

// Adds the batch to `items`. Returns false as soon as its entries exceed `max_bytes`.
bool add_batch_items(wal::Items& items, raft::ClusterId cluster_id, const raft::PersistBatch& batch,
                     std::size_t max_bytes) {
  using enum wal::Item::Kind;
  for (const raft::Entry& entry : batch.entries) {
    const Bytes record = codec::encode_log_record(cluster_id, entry);
    if (items.size() + record.size() > max_bytes) return false;
    wal::add_item(items, {kRecord, entry.index, record.view()});
  }
  if (batch.member_records) {
    const Bytes record = codec::encode_member_records(cluster_id, *batch.member_records);
    wal::add_item(items, {kMemberRecords, {}, record.view()});
  }
  if (batch.commit_index) {
    const Bytes record = storage::encode_commit_index(cluster_id, *batch.commit_index);
    wal::add_item(items, {kCommitIndex, {}, record.view()});
  }
  if (batch.compact_to) wal::add_item(items, {kCompactTo, *batch.compact_to});
  return true;
}

// Switches to O_DIRECT, which saves CPU time, if the file system accepts a write of `block` so.
Result<void> try_direct_writes(const File& file, ByteView block) {
  const int descriptor = file.descriptor();
  // F_SETFL does not change O_DSYNC.
  if (::fcntl(descriptor, F_SETFL, O_DIRECT) != 0) return {};
  if (::pwrite(descriptor, block.data(), block.size(), 0) >= 0) return {};
  if (errno == EINVAL && ::fcntl(descriptor, F_SETFL, 0) == 0) return {};
  return std::unexpected(system_error("cannot write " + file.path(), errno));
}

}  // namespace

// The file's items need space in the database too, so the file takes only a small share.
std::size_t WriteAheadFile::fitting_bytes(const VolumeBytes& volume) {
  constexpr std::uint64_t kSmallestBytes = 128 << 10;
  if (volume.total == 0) return wal::kLargestFileBytes;
  const std::uint64_t share = std::bit_floor(volume.free / 64);
  return share < kSmallestBytes ? 0 : std::min<std::uint64_t>(share, wal::kLargestFileBytes);
}

Result<wal::Contents> WriteAheadFile::read(const std::string& directory, const wal::Note& note) {
  // Opening a pipe would block.
  const auto file = TRY(File::open_if_exists(write_ahead_path(directory), O_RDONLY | O_NONBLOCK));
  if (!file) return wal::read_contents(note, {});
  const Result<std::uint64_t> size = file->size_bytes();
  if (!size) return std::unexpected(size.error());
  Buffer buffer(std::min<std::uint64_t>(*size, wal::kLargestFileBytes));
  const Result<std::size_t> filled = file->read_at(0, buffer.span());
  if (!filled) return std::unexpected(filled.error());
  return wal::read_contents(note, buffer.span().first(*filled));
}

Result<void> WriteAheadFile::remove(const std::string& directory) {
  const std::string path = write_ahead_path(directory);
  if (::unlink(path.c_str()) == 0) return sync_directory(directory);
  if (errno == ENOENT) return {};
  return std::unexpected(system_error("cannot remove " + path, errno));
}

WriteAheadFile::WriteAheadFile(File file, std::uint64_t id, std::size_t bytes, wal::Layout layout,
                               Store store)
    : file_(std::move(file)),
      id_(id),
      half_bytes_(bytes / 2),
      layout_(layout),
      mover_("lmdb", [this, store = std::move(store)] { return store(moving_); }) {}

Result<std::unique_ptr<WriteAheadFile>> WriteAheadFile::create(const std::string& directory,
                                                               std::size_t bytes,
                                                               wal::Layout layout, Store store) {
  ANCHOR_ASSERT(bytes > 0 && bytes <= wal::kLargestFileBytes);
  ANCHOR_ASSERT(bytes % (2 * wal::kBlockBytes) == 0);
  std::uint64_t id = 0;
  if (::getentropy(&id, sizeof(id)) != 0)
    return std::unexpected(system_error("cannot get random bytes", errno));
  File file = TRY(File::open(write_ahead_path(directory), O_WRONLY | O_CREAT | O_EXCL | O_DSYNC));
  std::unique_ptr<WriteAheadFile> created(
      new WriteAheadFile(std::move(file), id, bytes, layout, std::move(store)));
  Result<void> done = created->fill_with_zeros();
  if (done) done = created->write({});
  if (done) done = sync_directory(directory);
  if (!done) return std::unexpected(done.error());
  return created;
}

// Commits then only overwrite blocks, so the file system has no metadata to sync for them.
Result<void> WriteAheadFile::fill_with_zeros() {
  const std::span zeros(blocks_->bytes.data(), half_bytes_);
  std::fill(zeros.begin(), zeros.end(), std::byte());
  Result<void> done = try_direct_writes(file_, zeros.first(wal::kBlockBytes));
  if (done) done = file_.write_at(0, zeros);
  if (done) done = file_.write_at(half_bytes_, zeros);
  return done;
}

Result<bool> WriteAheadFile::commit(raft::ClusterId cluster_id,
                                    std::span<const raft::PersistBatch> batches) {
  if (std::ranges::any_of(batches, needs_database)) return false;
  encoded_.clear();
  raft::LogPosition last_entry;
  for (const raft::PersistBatch& batch : batches) {
    if (!add_batch_items(encoded_, cluster_id, batch, half_bytes_)) return false;
    if (!batch.entries.empty())
      last_entry = {batch.entries.back().index, batch.entries.back().term};
  }
  if (wal::commit_bytes(layout_, encoded_.size()) > half_bytes_) return false;
  if (encoded_.empty()) return true;
  const bool changes_half = !fits_in_half(encoded_);
  Result<void> done = changes_half ? mover_.wait() : mover_.last_result();
  if (done) done = write(encoded_, last_entry);
  if (!done) return std::unexpected(done.error());
  if (changes_half) {
    moving_.items.swap(unmoved_);
    moving_.note = note_of_last_commit();
    first_unmoved_ = moving_.note.first_commit;
    unmoved_.clear();
    mover_.start();
  }
  unmoved_.reserve(half_bytes_);
  unmoved_.insert(unmoved_.end(), encoded_.begin(), encoded_.end());
  return true;
}

Result<WriteAheadFile::Move> WriteAheadFile::drain() {
  Result<void> done = mover_.wait();
  // Without unmoved items, the last commit is a barrier already.
  if (done && !unmoved_.empty()) done = write({});
  if (!done) return std::unexpected(done.error());
  first_unmoved_ = note_of_last_commit().first_commit;
  return Move{std::exchange(unmoved_, {}), note_of_last_commit()};
}

std::string WriteAheadFile::check() const {
  const Result<File> file = File::open(file_.path(), O_RDONLY);
  if (!file) return file.error().message;
  const Result<Bytes> bytes = read_uncached(*file, 0, size_bytes() + 1);
  if (!bytes) return bytes.error().message;
  const auto found = wal::read_contents({id_, size_bytes(), first_unmoved_}, bytes->view());
  const std::uint64_t sound_end = found.blemished.value_or(found.intact_end);
  if (!found.damage.empty() || sound_end == next_commit_) return found.damage;
  return "raft.wal is damaged in commit " + std::to_string(sound_end);
}

bool WriteAheadFile::fits_in_half(ByteView items) const {
  return used_bytes_ + wal::commit_bytes(layout_, items.size()) <= half_bytes_;
}

// Writes one commit. Requires: it fits in this half, or the other half has been moved.
Result<void> WriteAheadFile::write(ByteView items, raft::LogPosition last_entry) {
  if (!fits_in_half(items)) {
    half_offset_ = half_bytes_ - half_offset_;
    used_bytes_ = 0;
  }
  const std::size_t offset = half_offset_ + used_bytes_;
  const std::span blocks(blocks_->bytes.data(), wal::commit_bytes(layout_, items.size()));
  wal::encode_commit(layout_, {id_, next_commit_++, offset, items, last_entry}, blocks);
  used_bytes_ += blocks.size();
  return file_.write_at(offset, blocks);
}

}  // namespace anchor::io
