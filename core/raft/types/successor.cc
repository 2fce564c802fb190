#include "core/raft/types/successor.h"

#include "core/base/random.h"

namespace anchor {
namespace {

// The lower half is random. The upper half is a hash of the lower half and the old id.
raft::ClusterId derived_id(raft::ClusterId old, std::uint64_t random) {
  const std::uint64_t lower = (random & 0xffff'ffff) | 1;
  return raft::ClusterId(mix64(mix64(old.value()) ^ lower) << 32 | lower);
}

// These bits of the lower half are a hash of its other bits in the id of a recovered cluster, and
// of no restored one. More bits would give two recoveries the same id more often. Fewer would make
// more of the ids look recovered that version 0.5.0 has chosen without this rule.
constexpr std::uint64_t kRecoveryBits = 0xfff0'0000;

std::uint64_t marked_as_recovered(raft::ClusterId old, std::uint64_t random) {
  const std::uint64_t rest = (random & 0xffff'ffff & ~kRecoveryBits) | 1;
  return (mix64(old.value() ^ mix64(rest)) & kRecoveryBits) | rest;
}

}  // namespace

raft::ClusterId successor_id(raft::ClusterId old, std::uint64_t random) {
  while (derived_id(old, random) == old || is_recovered(derived_id(old, random), old)) random += 2;
  return derived_id(old, random);
}

raft::ClusterId recovered_id(raft::ClusterId old, std::uint64_t random) {
  const raft::ClusterId id = derived_id(old, marked_as_recovered(old, random));
  return id != old ? id : derived_id(old, marked_as_recovered(old, random + 2));
}

bool is_successor(raft::ClusterId id, raft::ClusterId old) {
  return id != old && id == derived_id(old, id.value());
}

bool is_recovered(raft::ClusterId id, raft::ClusterId old) {
  return id != old && id == derived_id(old, marked_as_recovered(old, id.value()));
}

}  // namespace anchor
