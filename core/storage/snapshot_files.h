#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace anchor::storage {

// The operations on {dir}/snapshots/ that snapshots need. Appended data is durable after sync();
// created, renamed and removed files are after sync_directory(). An error means that the disk
// failed, and the process must end. Each object belongs to one thread; other threads may use
// objects of their own for other files of the directory.
class SnapshotFiles {
 public:
  virtual ~SnapshotFiles() = default;

  // Returns the names of the files, ascending.
  virtual Result<std::vector<std::string>> list() = 0;
  virtual Result<std::uint64_t> size_bytes(std::string_view name) = 0;
  // Returns fewer than `max_bytes` only at the end of the file.
  virtual Result<Bytes> read(std::string_view name, std::uint64_t offset,
                             std::size_t max_bytes) = 0;

  // Creates an empty file, replacing an existing one.
  virtual Result<void> create(std::string_view name) = 0;
  // Requires: this object created the file and has not renamed or removed it since.
  virtual Result<void> append(std::string_view name, ByteView bytes) = 0;
  virtual Result<void> sync(std::string_view name) = 0;

  // Atomically replaces the file `to` if it exists.
  virtual Result<void> rename(std::string_view from, std::string_view to) = 0;
  // Requires: the file exists.
  virtual Result<void> remove(std::string_view name) = 0;
  virtual Result<void> sync_directory() = 0;
};

}  // namespace anchor::storage
