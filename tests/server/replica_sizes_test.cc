#include "server/node/replica_sizes.h"

#include <gtest/gtest.h>

#include <cstdint>

namespace anchor::server::replica_sizes_test {
namespace {

TEST(ReplicaSizes, RequestsWaitFourElectionTimeoutsForLeader) {
  Options options;
  options.dir = testing::TempDir();
  options.election_timeout = 700ms;
  Log log{LogLevel::kError, LogFormat::kJson, "n1"};
  const io::MemoryBudget memory(std::uint64_t{1} << 30);
  EXPECT_EQ(fitting_replica_options(options, memory, log).leader_wait, 2800ms);
}

}  // namespace
}  // namespace anchor::server::replica_sizes_test
