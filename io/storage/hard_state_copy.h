#pragma once

#include <utility>

#include "core/base/result.h"
#include "core/codec/record_codec.h"
#include "core/storage/hard_state_file.h"
#include "io/storage/data_directory.h"
#include "io/storage/file.h"

namespace anchor::io {

// The open file "hardstate", which holds the second copy of the hard state.
class HardStateCopy {
 public:
  // Writes `state` durably, as the newest. Creates the file again if it is missing or damaged.
  static Result<HardStateCopy> open(const DataDirectory& directory,
                                    const codec::StableState& state);

  // Writes `state` durably.
  Result<void> write(const codec::StableState& state);

 private:
  HardStateCopy(File file, storage::HardStateSlot next) : file_(std::move(file)), next_(next) {}

  File file_;
  storage::HardStateSlot next_;
};

}  // namespace anchor::io
