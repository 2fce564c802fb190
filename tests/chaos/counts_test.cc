#include "tests/chaos/counts.h"

#include <gtest/gtest.h>

namespace anchor::chaos::counts_test {
namespace {

TEST(ChaosCounts, ReportsApiWithoutSuccesses) {
  ClientCounts busy;
  busy.writes = busy.reads = 1;
  for (const Api idle : kApis) {
    ByApi<NamedCounts> counts;
    for (const Api api : kApis) counts[api] = counts_of(api, busy);
    const auto before = find_untested(counts);
    counts[idle] = counts_of(idle, ClientCounts());
    auto added = find_untested(counts);
    for (const std::string& line : before) std::erase(added, line);
    ASSERT_EQ(added.size(), 2U);
    EXPECT_EQ(added.front(), "tested too little: no writes done through " + describe(idle));
  }
}

}  // namespace
}  // namespace anchor::chaos::counts_test
