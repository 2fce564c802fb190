#include "core/raft/types/successor.h"

#include "core/base/random.h"

namespace anchor {
namespace {

// The lower half is random. The upper half is a hash of the lower half and the old id.
raft::ClusterId derived_id(raft::ClusterId old, std::uint64_t random) {
  const std::uint64_t lower = (random & 0xffff'ffff) | 1;
  return raft::ClusterId(mix64(mix64(old.value()) ^ lower) << 32 | lower);
}

// Some bits of the lower half are a hash of its last 20 bits in the id of a recovered cluster, and
// the inverse of that hash in the id of a restored one. More bits would give two successors the
// same id more often, and restores are frequent. Fewer would make more of the ids look marked that
// version 0.5.0 has chosen without this rule.
struct Mark {
  std::uint64_t bits;
  bool is_inverse;
};
constexpr Mark kRecovered{.bits = 0xfff0'0000, .is_inverse = false};
constexpr Mark kRestored{.bits = 0xff00'0000, .is_inverse = true};

raft::ClusterId marked_id(raft::ClusterId old, std::uint64_t random, Mark mark) {
  const std::uint64_t hash = mix64(old.value() ^ mix64((random & 0xf'ffff) | 1));
  return derived_id(old, (random & ~mark.bits) | ((mark.is_inverse ? ~hash : hash) & mark.bits));
}

raft::ClusterId new_id(raft::ClusterId old, std::uint64_t random, Mark mark) {
  while (marked_id(old, random, mark) == old) random += 2;
  return marked_id(old, random, mark);
}

}  // namespace

raft::ClusterId successor_id(raft::ClusterId old, std::uint64_t random) {
  return new_id(old, random, kRestored);
}

raft::ClusterId recovered_id(raft::ClusterId old, std::uint64_t random) {
  return new_id(old, random, kRecovered);
}

bool is_successor(raft::ClusterId id, raft::ClusterId old) {
  return id != old && id == derived_id(old, id.value());
}

bool is_recovered(raft::ClusterId id, raft::ClusterId old) {
  return id != old && id == marked_id(old, id.value(), kRecovered);
}

bool is_restored(raft::ClusterId id, raft::ClusterId old) {
  return id != old && id == marked_id(old, id.value(), kRestored);
}

}  // namespace anchor
