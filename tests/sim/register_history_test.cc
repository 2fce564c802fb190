#include "sim/checks/register_history.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <numeric>
#include <string>
#include <vector>

#include "core/base/random.h"
#include "sim/checks/key_histories.h"
#include "tests/sim/stage.h"

namespace anchor::sim::register_history_test {
namespace {

using Requires = RegisterOperation::Requires;
using Operations = std::vector<RegisterOperation>;

bool explains(const Operations& operations, const std::vector<std::size_t>& order) {
  std::optional<std::string> value;
  const auto meets = [&](Requires required) {
    return required != (value ? Requires::kAbsent : Requires::kPresent);
  };
  std::uint64_t latest_call = 0;
  for (const std::size_t i : order) {
    const RegisterOperation& each = operations[i];
    if (each.returned < latest_call || !meets(each.found) ||
        (each.found_value && each.found_value != value))
      return false;
    latest_call = std::max(latest_call, each.called);
    if (each.writes && meets(each.condition)) value = each.value;
  }
  return true;
}

// An operation that never returns can come last, where it has no effect on any answer.
bool any_order_explains(const Operations& operations) {
  std::vector<std::size_t> order(operations.size());
  std::iota(order.begin(), order.end(), 0);
  do {
    if (explains(operations, order)) return true;
  } while (std::ranges::next_permutation(order).found);
  return false;
}

RegisterOperation any_operation(std::uint64_t number, Random& random) {
  RegisterOperation operation{.called = 2 * number,
                              .returned = 2 * (number + random.below(3)) + 1,
                              .writes = random.one_in(2)};
  if (operation.writes && !random.one_in(4)) operation.value = std::to_string(random.below(2));
  if (operation.writes && random.one_in(3)) {
    operation.returned = RegisterOperation::kNever;
    operation.condition = static_cast<Requires>(random.below(3));
  } else if (!operation.writes || random.one_in(3)) {
    operation.found = random.one_in(3) ? Requires::kAbsent : Requires::kPresent;
    if (operation.found == Requires::kPresent)
      operation.found_value = std::to_string(random.below(2));
  }
  return operation;
}

TEST(OrderSearch, AgreesWithTryingEveryOrder) {
  Random random(1);
  std::size_t linearizable = 0;
  for (int round = 0; round < 1000; ++round) {
    Operations operations;
    for (std::uint64_t number = 0; number < 5; ++number)
      operations.push_back(any_operation(number, random));
    const bool expected = any_order_explains(operations);
    linearizable += expected ? 1 : 0;
    EXPECT_EQ(search_order(operations, 10'000),
              expected ? Searched::kLinearizable : Searched::kNotLinearizable)
        << round;
  }
  EXPECT_GT(linearizable, 100U);
  EXPECT_LT(linearizable, 900U);
}

std::string verdict_on_read_after_write(Consistency consistency, const Outcome& written) {
  KeyHistories histories;
  histories.requested({RequestId(1), {}, kv::Command(kv::Put{"k", Bytes::copy_of("v"), {}})});
  histories.answered(RequestId(1), &written);
  histories.requested({RequestId(2), {}, Read{"k", consistency}});
  const Outcome absent = ReadDone();
  histories.answered(RequestId(2), &absent);
  return violated_by([&] { histories.check_all(); });
}

TEST(KeyHistories, FindReadThatMissesAcknowledgedWrite) {
  const WriteApplied done{kv::PutDone{kv::Revision(2)}};
  EXPECT_EQ(verdict_on_read_after_write(Consistency::kLinearizable, done), "no-order-explains");
  EXPECT_EQ(verdict_on_read_after_write(Consistency::kStale, done), "none");
  EXPECT_EQ(verdict_on_read_after_write(Consistency::kLinearizable, OutcomeUnknown()), "none");
  EXPECT_EQ(verdict_on_read_after_write(Consistency::kLinearizable, NotApplied{Refusal::kNoLeader}),
            "none");
}

}  // namespace
}  // namespace anchor::sim::register_history_test
