#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "io/storage/file.h"

namespace anchor::io {

// Frees the space of a file in small steps after the file was removed. A file system that frees
// gigabytes at once, and tells the disk of them (discard), delays all syncs for up to seconds.
class RemovedFile {
 public:
  // Call before the file is removed. Returns nullopt if it is small, or cannot be opened.
  static std::optional<RemovedFile> hold(const std::string& path);

  // Frees a part, and returns whether another step is useful. Leaves the file as it is if it still
  // has a name, or if any process has it open. The destructor frees what is left.
  bool step();

 private:
  RemovedFile(File file, std::uint64_t size_bytes)
      : file_(std::move(file)), size_bytes_(size_bytes) {}

  File file_;
  std::uint64_t size_bytes_;
};

}  // namespace anchor::io
