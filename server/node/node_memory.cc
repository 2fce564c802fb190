#include "server/node/node_memory.h"

#include <algorithm>
#include <utility>

namespace anchor::server {

MemoryRoom NodeMemory::update() {
  const kv::Store& store = replica_.store();
  const auto& receiving = replica_.raft().state().snapshots.receiving();
  // The quota counts plain bytes.
  const std::uint64_t percent = store.compression().saved_bytes() == 0
                                    ? 100
                                    : 100 * store.stored_bytes() / store.size_bytes();
  const std::uint64_t quota_bytes = store.settings().quota_bytes * percent / 100;
  watch_.expect(std::max(store.snapshot_bytes(), receiving ? receiving->size_bytes : 0),
                quota_bytes, store.tree().size());
  return std::exchange(room_, watch_.room());
}

SaveMemory::Remedy NodeMemory::save_remedy() const {
  if (room_ != MemoryRoom::kShort) return SaveMemory::Remedy::kNone;
  return save_.remedy(watch_.budget(), {.resident_bytes = watch_.resident_bytes(),
                                        .log_room = raft::room_of_log(replica_.raft().state()),
                                        .leads = replica_.raft().is_leader()});
}

}  // namespace anchor::server
