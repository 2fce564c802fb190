#include "core/kv/store_disposal.h"

#include <utility>

namespace anchor::kv {

void Store::Disposal::add(Store store) {
  trees_.add(std::move(store.tree_));
  trees_.add(store.leases_.key_index());
  trees_.add(store.leases_.table().tree());
  trees_.add(store.sessions_.table().tree());
  store.history_.discard();
  histories_.push_back(std::move(store.history_));
}

void Store::Disposal::release(std::size_t effort) {
  for (std::size_t spent = 0; spent < effort && !trees_.empty(); ++spent) trees_.release_next();
  // Most histories share all their memory with the present one, and need next to no effort.
  constexpr int kMostHistories = 4;
  for (int count = 0; count < kMostHistories && !histories_.empty(); ++count) {
    histories_.front().release(effort);
    if (histories_.front().has_unused()) return;
    histories_.pop_front();
  }
}

}  // namespace anchor::kv
