#include "core/base/fair_queue.h"

#include <gtest/gtest.h>

#include <array>
#include <string>

#include "core/base/shares.h"

namespace anchor::fair_queue_test {
namespace {

TEST(FairQueue, SharesWorkBetweenClientsAndThenBetweenConnections) {
  // Each sender has one item waiting at any time.
  constexpr std::array<Sender, 3> kSenders{{{1, 1}, {1, 2}, {2, 3}}};
  constexpr std::array<std::uint64_t, 3> kCosts{99, 9999, 999};
  FairQueue<std::size_t> queue;
  for (std::size_t i = 0; i < kSenders.size(); ++i) queue.push(kSenders[i], kCosts[i], i);
  std::array<double, 3> served{};
  for (int turn = 0; turn < 100'000; ++turn) {
    const std::size_t i = queue.pop();
    served[i] += static_cast<double>(kCosts[i]);
    queue.push(kSenders[i], kCosts[i], i);
  }
  EXPECT_NEAR(served[0] / served[2], 0.5, 0.02);
  EXPECT_NEAR(served[1] / served[2], 0.5, 0.02);
}

TEST(FairQueue, KeepsOrderOfConnectionAndForgetsIdleClients) {
  FairQueue<char> queue;
  for (const char item : {'a', 'b', 'c'}) queue.push({1, 1}, item == 'a' ? 100 : 1, item);
  queue.push({2, 2}, 1, 'x');
  queue.erase_if([](char item) { return item == 'b'; });
  std::string order;
  while (!queue.empty()) order += queue.pop();
  EXPECT_EQ(order, "xac");
  EXPECT_EQ(queue.client_count(), 0U);
}

TEST(Shares, LighterSendersHaveRoomButTotalIsBounded) {
  Shares shares;
  const auto fill = [&](const Sender& sender) {
    const std::uint64_t before = shares.total();
    while (shares.has_room(sender, 1000)) shares.add(sender, 1);
    return shares.total() - before;
  };
  EXPECT_EQ(fill({1, 1}), 1000U);
  EXPECT_GT(fill({1, 2}), 10U);
  EXPECT_GT(fill({2, 3}), 100U);
  EXPECT_GT(fill({3, 4}), 10U);
  for (std::uint64_t client = 4; client < 5000; ++client) fill({client, client});
  EXPECT_LE(shares.total(), 1250U);
}

}  // namespace
}  // namespace anchor::fair_queue_test
