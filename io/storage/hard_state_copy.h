#pragma once

#include <string>
#include <utility>

#include "core/base/result.h"
#include "core/codec/record_codec.h"
#include "core/storage/hard_state_file.h"
#include "io/storage/file.h"

namespace anchor::io {

// The open file "hardstate", which holds the second copy of the hard state.
class HardStateCopy {
 public:
  // Writes `state` durably, as the newest. Creates the file again if it is missing, damaged or
  // another member's.
  static Result<HardStateCopy> open(const std::string& directory, const codec::StableState& state);
  // Replaces the file atomically by one with `state`.
  static Result<HardStateCopy> create(const std::string& directory,
                                      const codec::StableState& state);
  // Reads the file, also while a server writes it.
  static Result<storage::HardStateFile> read(const std::string& directory);
  // Returns why the file on the disk is not intact with `state`; empty if it is.
  static std::string check(const std::string& directory, const codec::StableState& state);

  // Writes `state` durably.
  Result<void> write(const codec::StableState& state);
  const File& file() const { return file_; }

 private:
  HardStateCopy(File file, storage::HardStateSlot next) : file_(std::move(file)), next_(next) {}

  File file_;
  storage::HardStateSlot next_;
};

}  // namespace anchor::io
