#include <gtest/gtest.h>

#include <string>

#include "core/base/random.h"
#include "core/kv/store/transaction_run.h"
#include "tests/core/kv/compressed_values.h"

namespace anchor::kv::value_comparisons_test {
namespace {

constexpr std::size_t kSize = 10 << 10;

Bytes any_value(Random& random) {
  const std::size_t size = kSize + random.below(2);
  return Bytes::copy_of(std::string(size, static_cast<char>('a' + random.below(3))));
}

Transaction any_transaction(Random& random, int depth) {
  Transaction transaction;
  for (std::uint64_t left = random.below(3); left > 0; --left) {
    const std::uint64_t first = random.below(6);
    Compare compare{std::to_string(first), CompareTarget::kValue,
                    static_cast<CompareOperator>(random.below(4)), any_value(random)};
    if (random.one_in(2))
      compare.range = KeyRange{std::exchange(compare.key, ""), std::to_string(first + 3)};
    transaction.compare.push_back(std::move(compare));
  }
  for (int i = 0; i < depth; ++i) {
    transaction.success.emplace_back(any_transaction(random, depth - 1));
    transaction.failure.emplace_back(any_transaction(random, depth - 1));
  }
  return transaction;
}

// Returns the encoded result, and adds the work to `spent`.
std::string evaluated(const Store& store, const Transaction& transaction, std::uint64_t& spent) {
  Work work = Work::unlimited();
  const CommandResult result = TransactionPlan(store, transaction).evaluate(work).value();
  spent += Work::unlimited().left() - work.left();
  return std::string(encode_result(result).text());
}

TEST(ValueComparisons, GiveResultsOfPlainValuesAndExpandEachOnce) {
  constexpr std::uint64_t kKeys = 6;
  Random random(1);
  for (int round = 0; round < 300; ++round) {
    Store plain = compressing_store();
    Store compressed = plain;
    for (std::uint64_t key = 0; key < kKeys; ++key) {
      const Command put = Put{std::to_string(key), any_value(random), Always{}};
      plain.apply(put);
      compressed.apply(random.one_in(5) ? put : compressed_for(compressed, put));
    }
    const Transaction transaction = any_transaction(random, 3);
    std::uint64_t plain_work = 0;
    std::uint64_t work = 0;
    ASSERT_EQ(evaluated(compressed, transaction, work), evaluated(plain, transaction, plain_work));
    ASSERT_LE(work,
              plain_work + compressed.compression().items() * ((kSize + 1) / Work::kExpandedBytes));
  }
}

}  // namespace
}  // namespace anchor::kv::value_comparisons_test
