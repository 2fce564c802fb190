#include "io/storage/uncached_file.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <memory>
#include <utility>

namespace anchor::io {
namespace {

// O_DIRECT requires that addresses, offsets and sizes are multiples of the disk's sector size.
constexpr std::size_t kAlignment = 4096;
// A commit of the log may have to wait for one block.
constexpr std::size_t kBlockBytes = 512 << 10;

// Requires: the buffer has `size` + kAlignment bytes.
std::span<std::byte> aligned_part(Buffer& buffer, std::size_t size) {
  void* start = buffer.data();
  std::size_t room = buffer.size();
  return {static_cast<std::byte*>(std::align(kAlignment, size, start, room)), size};
}

// Calls `transfer` with O_DIRECT set, and again without it if that is refused. Some file systems
// accept the flag, and refuse only the transfer.
template <typename Transfer>
auto uncached(const File& file, const Transfer& transfer) {
  const int flags = ::fcntl(file.descriptor(), F_GETFL);
  if (::fcntl(file.descriptor(), F_SETFL, flags | O_DIRECT) == 0) {
    auto done = transfer();
    const bool is_refused = !done && errno == EINVAL;
    ::fcntl(file.descriptor(), F_SETFL, flags);
    if (!is_refused) return done;
  }
  return transfer();
}

}  // namespace

Result<Bytes> read_uncached(const File& file, std::uint64_t offset, std::size_t max_bytes) {
  const std::size_t skipped = offset % kAlignment;
  const std::size_t size = (skipped + max_bytes + kAlignment - 1) / kAlignment * kAlignment;
  Buffer buffer(size + kAlignment);
  const std::span<std::byte> target = aligned_part(buffer, size);
  const std::size_t read =
      TRY(uncached(file, [&] { return file.read_at(offset - skipped, target); }));
  if (read <= skipped) return Bytes();
  return std::move(buffer).freeze().slice(
      target.subspan(skipped, std::min(max_bytes, read - skipped)));
}

UncachedWriter::UncachedWriter(File file)
    : file_(std::move(file)),
      memory_(kBlockBytes + kAlignment),
      block_(aligned_part(memory_, kBlockBytes)) {}

Result<void> UncachedWriter::append(ByteView bytes) {
  while (!bytes.empty()) {
    const std::size_t size = std::min(bytes.size(), block_.size() - filled_bytes_);
    std::memcpy(block_.data() + filled_bytes_, bytes.data(), size);
    filled_bytes_ += size;
    bytes = bytes.subspan(size);
    if (filled_bytes_ < block_.size()) break;
    TRY(uncached(file_, [&] { return file_.write_at(block_offset_, block_); }));
    block_offset_ += block_.size();
    filled_bytes_ = flushed_bytes_ = 0;
  }
  return {};
}

// The incomplete block goes through the cache. It is written again when it is complete.
Result<void> UncachedWriter::flush() {
  const std::size_t from = std::exchange(flushed_bytes_, filled_bytes_);
  return file_.write_at(block_offset_ + from, block_.subspan(from, filled_bytes_ - from));
}

Result<void> UncachedWriter::sync() {
  TRY(flush());
  return file_.sync();
}

}  // namespace anchor::io
