#include "core/raft/types/successor.h"

#include "core/base/random.h"

namespace anchor {
namespace {

// The lower half is random. The upper half is a hash of the lower half and the old id.
raft::ClusterId derived_id(raft::ClusterId old, std::uint64_t random) {
  const std::uint64_t lower = (random & 0xffff'ffff) | 1;
  return raft::ClusterId(mix64(mix64(old.value()) ^ lower) << 32 | lower);
}

}  // namespace

raft::ClusterId successor_id(raft::ClusterId old, std::uint64_t random) {
  const raft::ClusterId id = derived_id(old, random);
  return id != old ? id : derived_id(old, random + 2);
}

bool is_successor(raft::ClusterId id, raft::ClusterId old) {
  return id != old && id == derived_id(old, id.value());
}

}  // namespace anchor
