#include "core/raft/types/successor.h"

#include <gtest/gtest.h>

#include "core/base/random.h"

namespace anchor::successor_test {
namespace {

TEST(Successor, RecognisesOnlyItsPredecessor) {
  Random random(1);
  for (int i = 0; i < 10'000; ++i) {
    const raft::ClusterId original(random.next());
    const raft::ClusterId restored = successor_id(original, random.next());
    ASSERT_TRUE(is_successor(restored, original));
    ASSERT_FALSE(is_successor(original, restored));
    ASSERT_FALSE(is_successor(restored, successor_id(original, random.next())));
  }
}

TEST(Successor, IdTellsRecoveryFromRestore) {
  Random random(1);
  for (int i = 0; i < 100'000; ++i) {
    const raft::ClusterId original(random.next());
    const raft::ClusterId recovered = recovered_id(original, random.next());
    ASSERT_TRUE(is_successor(recovered, original) && is_recovered(recovered, original));
    const raft::ClusterId restored = successor_id(original, random.next());
    ASSERT_TRUE(is_restored(restored, original));
    ASSERT_FALSE(is_recovered(restored, original) || is_restored(recovered, original));
    ASSERT_FALSE(is_recovered(recovered, raft::ClusterId(random.next())));
  }
}

// Stored ids depend on this function, so its results must never change.
TEST(Successor, IdIsTheSameInEveryVersion) {
  EXPECT_TRUE(is_successor(raft::ClusterId(17826744911509061637U), raft::ClusterId(77)));
  EXPECT_EQ(successor_id(raft::ClusterId(77), 5).value(), 14451385916901556229U);
  EXPECT_EQ(recovered_id(raft::ClusterId(77), 5).value(), 16398614449358897157U);
}

}  // namespace
}  // namespace anchor::successor_test
