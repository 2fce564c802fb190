#pragma once

#include <cstdint>

#include "core/kv/store/store.h"

namespace anchor {

// The changes of the current step. Watches look at the history only between steps, and all of them
// end if a change is compacted before that.
class UnseenChanges {
 public:
  // Call at the beginning of each step, and when a snapshot has replaced the store.
  void begin(const kv::Store& store) {
    revision_ = store.revision();
    appended_bytes_ = store.history().appended_bytes();
  }
  // Returns whether the command might compact one of them, and so must wait for the next step.
  bool are_threatened_by(const kv::CommandBody& command, const kv::Store& store) const;

 private:
  kv::Revision revision_;
  std::uint64_t appended_bytes_ = 0;
};

}  // namespace anchor
