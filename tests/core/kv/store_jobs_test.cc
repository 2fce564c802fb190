#include "core/kv/store/store_jobs.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <string>
#include <utility>

#include "tests/core/kv/commands.h"

namespace anchor::kv::store_jobs_test {
namespace {

// Runs the job to its end. Returns its result and the number of slices.
template <typename Job>
std::pair<CommandResult, std::uint64_t> run(Job& job, std::uint64_t slice) {
  for (std::uint64_t slices = 1;; ++slices) {
    Work work(slice);
    if (auto result = job.advance(work)) return {*std::move(result), slices};
  }
}

void put_keys(Store& store, const std::string& prefix, int count, LeaseId lease = {}) {
  for (int i = 0; i < count; ++i) {
    store.apply(Put{prefix + std::to_string(i), Bytes::copy_of("1"), Always{}, false, lease});
  }
}

// Returns a store with a session, and 1000 keys of lease 1.
Store large_store() {
  Store store;
  store.apply(ChangeSettings{{{"feature_level", level_of(Capability::kExtendedCommands)}}});
  store.apply(OpenSession{});
  store.apply(GrantLease{60s});
  put_keys(store, "a", 1000, LeaseId(1));
  return store;
}

Transaction scan() {
  return {{Compare{.key = "", .compare = CompareOperator::kGreater, .range = KeyRange()}}, {}, {}};
}

RC_GTEST_PROP(StoreJobs, SlicedCommandsEqualUnslicedOnes, ()) {
  const auto slice = draw_one_of<std::uint64_t>({1, 2, 17, 40});
  Store whole;
  Store sliced;
  for (const Command& command : draw_commands()) {
    // More keys than the commands write, some with leases, so that there are many slices.
    if (draw_below(8) == 0) {
      const std::string prefix = draw_key();
      const LeaseId lease = draw_lease();
      for (Store* store : {&whole, &sliced}) put_keys(*store, prefix, 5, lease);
    }
    const std::uint64_t digest = sliced.digest();
    ApplyJob job(sliced, command);
    RC_ASSERT(run(job, slice).first == whole.apply(command));
    RC_ASSERT(sliced.recomputed_digest() == digest);
    sliced = job.take_store();
    RC_ASSERT(sliced.digest() == whole.digest());
    RC_ASSERT(sliced.size_bytes() == whole.size_bytes());
  }
  RC_ASSERT(sliced.recomputed_digest() == whole.digest());
  // The digest does not cover the order of the changes in a revision.
  RC_ASSERT(sliced.history().size() == whole.history().size());
  for (std::size_t at = 0; at < whole.history().size(); ++at) {
    RC_ASSERT(sliced.history()[at].key() == whole.history()[at].key());
  }
}

RC_GTEST_PROP(StoreJobs, SlicedReadsEqualUnslicedOnes, ()) {
  Store store;
  for (const Command& command : draw_commands()) store.apply(command);
  put_keys(store, draw_key(), 5);
  for (int i = 0; i < 30; ++i) {
    const auto transaction = std::make_shared<const Transaction>(draw_transaction(true));
    if (!only_reads(*transaction) || store.refuse_to_evaluate(*transaction, {})) continue;
    EvaluateJob job(store, transaction);
    RC_ASSERT(run(job, 1 + draw_below(3)).first == store.evaluate(*transaction, {}));
  }
}

TEST(StoreJobs, NumberOfSlicesFollowsFromEstimatedWork) {
  constexpr std::uint64_t kSlice = 160;
  const Store store = large_store();
  const Transaction erase{{}, {DeleteOperation{KeyRange()}}, {}};
  const SessionWrite write{SessionId(1), 1};
  for (const Command& command :
       {Command(DeleteRange{}), Command(DeleteRange{}, write), Command(RevokeLease{LeaseId(1)}),
        Command(ExpireLeases{1, {LeaseId(1)}}), Command(erase), Command(erase, write),
        Command(scan()), Command(Transaction{{}, {scan(), erase}, {}})}) {
    const std::uint64_t estimate = store.work_of(command.body) / kSlice;
    ApplyJob job(store, command);
    const std::uint64_t slices = run(job, kSlice).second;
    EXPECT_GE(estimate, 6U);
    EXPECT_GE(slices, estimate * 8 / 10);
    EXPECT_LE(slices, estimate + 2);
  }
}

TEST(StoreJobs, ReadsOfThePastAreSliced) {
  const Store store = large_store();
  const ViewOperation view{KeyRange(), Revision(500)};
  const auto transaction =
      std::make_shared<const Transaction>(Transaction{{}, {view, view, view}, {}});
  EXPECT_GT(store.work_of(*transaction), 1000U);
  EvaluateJob job(store, transaction);
  EXPECT_EQ(run(job, 100).second, 3U);
}

TEST(StoreJobs, CommandsOnSingleKeysCountAsNoWork) {
  const Store store = large_store();
  const KeyRange key = KeyRange::of_key("a1");
  EXPECT_EQ(store.work_of(CommandBody(Put{"a1", Bytes(), Always{}})), 0U);
  EXPECT_EQ(
      store.work_of(Transaction{{Compare{"a1"}}, {DeleteOperation{key}}, {ViewOperation{key}}}),
      0U);
}

TEST(StoreDisposal, FreesStoreInStepsAndLeavesCopiesAlone) {
  Store store = large_store();
  const Store copy = store;
  put_keys(store, "b", 5000, LeaseId(1));
  StoreDisposal disposal;
  disposal.add(std::move(store));
  int steps = 0;
  for (; !disposal.empty(); ++steps) disposal.release(8);
  EXPECT_GT(steps, 30);
  EXPECT_EQ(copy.recomputed_digest(), large_store().digest());
}

TEST(LargeRevision, IsCompactedAsWhole) {
  for (const char* limit : {"history_revisions", "history_bytes"}) {
    Store store = large_store();
    store.apply(DeleteRange{});
    const Revision deleted = store.revision();
    put_keys(store, "b", 1);
    store.apply(ChangeSettings{{{limit, 1}}});
    EXPECT_EQ(store.history().compacted(), deleted);
    ASSERT_EQ(store.history().size(), 1U);
    EXPECT_EQ(store.history().size_bytes(), store.history()[0].size_bytes());
    EXPECT_EQ(store.history().undo_bytes(), 2U);
    EXPECT_EQ(store.digest(), store.recomputed_digest());
  }
}

}  // namespace
}  // namespace anchor::kv::store_jobs_test
