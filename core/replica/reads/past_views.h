#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <vector>

#include "core/base/time.h"
#include "core/kv/keys/range_view.h"
#include "core/replica/replica_state.h"

namespace anchor {

// Makes views of past revisions, and keeps the last few for a moment. A new one sorts thousands of
// changes, however few keys are read. The next page of a list is a part of the same view.
class PastViews {
 public:
  // Returns the kv::Work of view().
  std::uint64_t work_of(const kv::Store& store, const kv::KeyRange& range, kv::Revision at) const;
  // As kv::Store::view().
  std::expected<kv::RangeView, kv::Compacted> view(const ReplicaState& replica,
                                                   const kv::KeyRange& range, kv::Revision at);

  // Drops the views that were not used lately, and frees some of their memory. Call in each step.
  void advance(Instant now);
  // Call when the state is replaced: it may have been wrong.
  void clear();
  std::optional<Instant> deadline(Instant now) const;

 private:
  struct Kept {
    kv::RangeView view;
    Instant until;
  };

  // Returns kept_.size() if no view covers the range.
  std::size_t find(const kv::KeyRange& range, kv::Revision at) const;
  void drop_oldest();

  std::vector<Kept> kept_;  // in the order of their last use
  // A view may be the last holder of many deleted keys.
  kv::Tree::Disposal unused_trees_;
};

}  // namespace anchor
