#include "core/etcd/renewal_queue.h"

#include <gtest/gtest.h>

namespace anchor::etcd::renewal_queue_test {
namespace {

TEST(RenewalQueue, RepeatsShareOneLaterQueryAndDelayNoOtherLease) {
  const kv::LeaseId repeated(1);
  const kv::LeaseId other(2);
  RenewalQueue queue;
  queue.add(repeated);
  EXPECT_EQ(queue.begin_query(), repeated);
  for (const kv::LeaseId id : {repeated, other, repeated}) queue.add(id);
  EXPECT_EQ(queue.begin_query(), other);
  EXPECT_FALSE(queue.has_query_due());

  queue.end_query({other, 5});
  queue.end_query({repeated, 20});
  EXPECT_EQ(queue.take_answer().value().ttl, 20);
  EXPECT_FALSE(queue.take_answer());

  queue.end_query({queue.begin_query(), 0});
  for (const int ttl : {0, 5, 0}) EXPECT_EQ(queue.take_answer().value().ttl, ttl);
  EXPECT_TRUE(queue.empty() && !queue.has_query_due());
}

}  // namespace
}  // namespace anchor::etcd::renewal_queue_test
