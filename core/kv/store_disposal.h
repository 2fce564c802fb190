#pragma once

#include <cstddef>
#include <deque>

#include "core/kv/store.h"

namespace anchor::kv {

// Frees stores that are no longer needed, a little at a time. Destroying a store with a million
// keys of its own takes about as long as a heartbeat interval.
class Store::Disposal {
 public:
  void add(Store store);
  bool empty() const { return trees_.empty() && histories_.empty(); }
  // Frees some memory, with about the effort of freeing this number of tree nodes.
  void release(std::size_t effort);

 private:
  Tree::Disposal trees_;
  std::deque<History> histories_;
};

}  // namespace anchor::kv
