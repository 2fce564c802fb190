#pragma once

// Reads and writes large files without the kernel's cache (O_DIRECT). A snapshot passes once, in
// order: in the cache it would displace the log, and cost a copy and a fresh page for each 4 KiB.
// Where the file system refuses that, these functions use the cache.

#include <cstddef>
#include <cstdint>
#include <span>

#include "core/base/bytes.h"
#include "core/base/result.h"
#include "io/storage/file.h"

namespace anchor::io {

// Returns fewer than `max_bytes` only at the end of the file.
Result<Bytes> read_uncached(const File& file, std::uint64_t offset, std::size_t max_bytes);

// Collects bytes, and writes them to a file in large blocks.
class UncachedWriter {
 public:
  // Requires: the file is empty.
  explicit UncachedWriter(File file);

  Result<void> append(ByteView bytes);
  // Lets readers see all that was appended.
  Result<void> flush();
  // Flushes, and makes the file durable. After an error, see File::sync().
  Result<void> sync();

 private:
  File file_;
  Buffer memory_;
  std::span<std::byte> block_;  // in `memory_`
  std::uint64_t block_offset_ = 0;
  std::size_t filled_bytes_ = 0;
  std::size_t flushed_bytes_ = 0;  // of the filled ones
};

}  // namespace anchor::io
