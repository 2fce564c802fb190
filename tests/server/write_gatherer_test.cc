#include "server/node/write_gatherer.h"

#include <gtest/gtest.h>

#include <vector>

namespace anchor::server::write_gatherer_test {
namespace {

class Gathering : public testing::Test {
 protected:
  // Adds writes, and returns how many writes have been released so far.
  std::size_t add(int count, Instant now = {}) {
    for (; count > 0; --count) gatherer_.add({++last_, {}, kv::Command()});
    gatherer_.release(now, inputs_);
    return inputs_.size();
  }

  WriteGatherer gatherer_;
  RequestId last_;
  std::vector<Input> inputs_;
};

TEST_F(Gathering, NeverDelaysTwoClients) {
  EXPECT_EQ(add(1), 1U);
  EXPECT_EQ(add(1), 2U);
  gatherer_.answered();
  EXPECT_EQ(add(1), 3U);
}

TEST_F(Gathering, ReleasesInOrderWhenAsManyWaitAsAreInProgress) {
  EXPECT_EQ(add(3), 3U);
  EXPECT_EQ(add(2), 3U);
  EXPECT_FALSE(gatherer_.needs_release());
  gatherer_.answered();
  EXPECT_TRUE(gatherer_.needs_release());
  EXPECT_EQ(add(0), 5U);
  EXPECT_EQ(std::get<ClientRequest>(inputs_[3]).id, RequestId(4));
}

TEST_F(Gathering, LaterWritesDoNotExtendTheWait) {
  add(9);
  EXPECT_EQ(add(1), 9U);
  EXPECT_EQ(add(1, Instant(999us)), 9U);
  EXPECT_EQ(gatherer_.deadline(), Instant(1ms));
  EXPECT_EQ(add(0, Instant(1ms)), 11U);
  EXPECT_FALSE(gatherer_.deadline());
}

}  // namespace
}  // namespace anchor::server::write_gatherer_test
