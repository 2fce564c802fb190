#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "core/kv/store.h"
#include "core/kv/work.h"

// How the store changes its keys. Include this file only in core/kv/store*.cc.
namespace anchor::kv {

class Store::Writing {
 public:
  explicit Writing(Store& store) : store_(store), revision_(store.revision_.next()) {}

  // Both return the previous item, or null. put() requires that the lease exists or is zero.
  ItemRef put(std::string_view key, ByteView value, LeaseId lease);
  ItemRef erase(std::string_view key);
  // These return false if the work is exhausted first; a call with the same arguments continues.
  // erase_range() appends the erased items to `previous`, unless that is null. end_lease() deletes
  // the lease and its keys.
  bool erase_range(const KeyRange& range, Work& work, std::vector<ItemRef>* previous = nullptr);
  bool end_lease(LeaseId id, Work& work);

  std::uint64_t erased_keys() const { return erased_keys_; }
  std::uint64_t ended_leases() const { return ended_leases_; }
  // Returns the store's revision, which is new if anything was changed.
  Revision finish();

 private:
  void record(ItemRef before, ItemRef after);

  Store& store_;
  Revision revision_;
  bool changed_ = false;
  std::uint64_t erased_keys_ = 0;
  std::uint64_t ended_leases_ = 0;
};

}  // namespace anchor::kv
