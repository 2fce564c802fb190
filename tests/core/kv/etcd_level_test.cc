#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/kv/store/store.h"
#include "tests/core/kv/commands.h"
#include "tests/core/kv/sample_users.h"
#include "tests/core/storage/snapshots.h"

// The store's commands of Capability::kExtendedCommands. tests/sim/model_test.cc compares them with
// the data model.
namespace anchor::kv::etcd_level_test {
namespace {

using storage::put_of;
using storage::raised;
using enum Unmet::Reason;

PutOperation put(std::string key, std::string_view value = "v") {
  return {std::move(key), Bytes::copy_of(value)};
}
PutOperation keeping(std::string key, bool value, bool lease) {
  return {.key = std::move(key), .value = {}, .keeps_value = value, .keeps_lease = lease};
}
Transaction all_of(std::vector<Operation> operations) {
  return {{}, std::move(operations), {}};
}
Compare of_range(KeyRange range, CompareOperator how, std::uint64_t version) {
  return {"", CompareTarget::kVersion, how, version, std::move(range)};
}
Command in_session(CommandBody body) {
  return {std::move(body), SessionWrite{SessionId(1), 1}};
}

template <typename Kind>
bool is(const CommandResult& result) {
  return std::holds_alternative<Kind>(result);
}
template <typename Kind>
Kind part(const CommandResult& result, std::size_t at) {
  return std::get<Kind>(std::get<TransactionDone>(result).results.at(at));
}
// Returns the items of a view, as in "a=1 b=2 ".
std::string viewed(const CommandResult& result, std::size_t at) {
  const RangeView view = part<ViewResult>(result, at).view;
  std::string text;
  for (RangeView::Reader reader(view); const ItemRef item = reader.next();) {
    text += std::string(item->key()) + "=" + item->copy_of_value() + " ";
  }
  return text;
}

// The result is raised.
Store through_snapshot(const Store& store) {
  return storage::read_file(storage::file_of(storage::meta_at(5, 2), raised(store))).value().store;
}

// The keys a and b have the value 1 from the revisions 2 and 3 on.
class EtcdLevel : public testing::Test {
 protected:
  EtcdLevel() {
    for (const char* key : {"a", "b"}) store_.apply(put_of(key, "1"));
  }
  CommandResult apply(const Command& command) { return store_.apply(encode_command(command)); }
  bool holds(const Compare& compare) {
    return std::get<TransactionDone>(apply(Transaction{{compare}, {}, {}})).succeeded;
  }
  // Returns whether the command has this result and changes nothing.
  bool refused(const Command& command, const CommandResult& result) {
    const std::uint64_t digest = store_.digest();
    return apply(command) == result && store_.digest() == digest;
  }

  Store store_ = at_etcd_level();
};

TEST(BelowEtcdLevel, NewCommandsAreInvalidEvenForCallersWithoutRights) {
  const Compare lease{.key = "a", .target = CompareTarget::kEtcdLease};
  const std::vector<Command> commands{
      all_of({Transaction()}),
      all_of({ViewOperation{}}),
      all_of({keeping("a", true, false)}),
      Transaction{{}, {}, {keeping("a", false, true)}},
      Transaction{{lease}, {}, {}},
      Transaction{{of_range({}, CompareOperator::kEqual, 0)}, {}, {}},
      GrantLease{1s, LeaseId(7)},
      Compact{Revision(1)},
      LogIn{token_hash('t'), 1, 2}};
  Store store = with_users();
  store.apply(
      by(kAdmin, ChangeSettings{{{"feature_level", level_of(Capability::kExtendedCommands) - 1}}}));
  Store raised = at_etcd_level(store);
  for (const Command& command : commands) {
    EXPECT_TRUE(is<InvalidCommand>(store.apply(command)));
    EXPECT_TRUE(is<Denied>(raised.apply(command)));
  }
}

TEST(BelowEtcdLevel, TransactionsKeepTheirOldLimits) {
  for (const Transaction& transaction :
       {all_of({put("a", std::string(kValueBytes + 1, 'v'))}),
        all_of({DeleteOperation{}, DeleteOperation{}}),
        all_of(std::vector<Operation>(kTransactionOperations + 1, GetOperation{}))}) {
    EXPECT_TRUE(is<InvalidCommand>(Store().apply(transaction)));
    EXPECT_TRUE(is<TransactionDone>(at_etcd_level().apply(transaction)));
  }
}

// Older servers do not read the field.
TEST(BelowEtcdLevel, ExpiryIgnoresGrantedBefore) {
  Store store;
  store.apply(GrantLease{1s});
  store.apply(ExpireLeases{1, {LeaseId(1)}, LeaseId(1)});
  EXPECT_EQ(store.leases().size(), 0U);
}

TEST(BelowEtcdLevel, TransactionsThatOnlyReadAreEvaluated) {
  Store store;
  store.apply(put_of("a", "1"));
  EXPECT_EQ(viewed(store.evaluate(all_of({all_of({ViewOperation{}})}), {}), 1), "a=1 ");
}

// --- Transactions -------------------------------------------------------------------------------

TEST_F(EtcdLevel, NestedComparisonsSeeStateBeforeAllWrites) {
  const Compare exists{"c", CompareTarget::kExists, CompareOperator::kEqual, 1U};
  const Transaction nested{{exists}, {put("d", "yes")}, {put("d", "no")}};
  const CommandResult result = apply(all_of({put("c"), nested, ViewOperation{{"c"}}}));
  EXPECT_FALSE(part<NestedResult>(result, 1).succeeded);
  EXPECT_EQ(viewed(result, 3), "c=v d=no ");
  EXPECT_EQ(store_.revision(), Revision(4));
}

TEST_F(EtcdLevel, ViewsSeeOnlyWritesBeforeThem) {
  const CommandResult result =
      apply(all_of({ViewOperation{}, put("a", "2"), ViewOperation{}, DeleteOperation{{"b"}},
                    ViewOperation{{}, Revision(2)}, ViewOperation{{}, Revision(3)}}));
  apply(put_of("a", "3"));
  EXPECT_EQ(viewed(result, 0), "a=1 b=1 ");
  EXPECT_EQ(viewed(result, 2), "a=2 b=1 ");
  EXPECT_EQ(viewed(result, 4), "a=1 ");
  EXPECT_EQ(viewed(result, 5), "a=1 b=1 ");
}

TEST_F(EtcdLevel, ViewOfUnreadableRevisionFailsWholeTransaction) {
  const auto at = [](std::uint64_t revision) {
    return all_of({put("c"), ViewOperation{{}, Revision(revision)}});
  };
  apply(Compact{Revision(3)});
  EXPECT_TRUE(refused(at(4), Unmet{kFutureRevision}));
  EXPECT_TRUE(refused(at(2), Unmet{kCompacted}));
  EXPECT_TRUE(is<TransactionDone>(apply(Transaction{{}, {}, {at(2)}}))) << "it is not reached";
}

TEST_F(EtcdLevel, RangeComparisonMustHoldForEachKey) {
  apply(put_of("b", "2"));
  EXPECT_TRUE(holds(of_range({}, CompareOperator::kGreater, 0)));
  EXPECT_FALSE(holds(of_range({}, CompareOperator::kEqual, 1)));
  EXPECT_FALSE(holds(of_range({}, CompareOperator::kEqual, 2)));
  EXPECT_TRUE(holds(of_range({"a", "b"}, CompareOperator::kEqual, 1)));
}

TEST_F(EtcdLevel, RangeWithoutKeysIsComparedAsMissingKey) {
  EXPECT_TRUE(holds(of_range({"c"}, CompareOperator::kEqual, 0)));
  EXPECT_FALSE(holds(of_range({"c"}, CompareOperator::kGreater, 0)));
  EXPECT_FALSE(holds({"", CompareTarget::kValue, CompareOperator::kEqual, Bytes(), KeyRange{"c"}}));
}

TEST_F(EtcdLevel, LeasesAreComparedAsSignedEtcdIds) {
  PutOperation leased = put("a");
  leased.lease = lease_of_etcd_id(-5);
  apply(GrantLease{1s, leased.lease});
  apply(all_of({leased}));
  const auto minus_five = static_cast<std::uint64_t>(-5);
  EXPECT_TRUE(holds({"a", CompareTarget::kEtcdLease, CompareOperator::kEqual, minus_five}));
  EXPECT_TRUE(holds({"a", CompareTarget::kEtcdLease, CompareOperator::kLess, 0U}));
  EXPECT_TRUE(holds({"b", CompareTarget::kEtcdLease, CompareOperator::kEqual, 0U}));
}

TEST_F(EtcdLevel, PutKeepsValueOrLeaseOfExistingKey) {
  Put own = put_of("a", "2");
  own.ttl = 1s;
  apply(own);
  apply(all_of({keeping("a", true, true)}));
  EXPECT_EQ(store_.find("a")->copy_of_value(), "2");
  EXPECT_EQ(store_.find("a")->version(), 3U);
  apply(all_of({keeping("a", false, true)}));
  EXPECT_TRUE(store_.find("a")->copy_of_value().empty());
  EXPECT_TRUE(store_.leases().find(store_.find("a")->lease()));
  apply(all_of({keeping("a", true, false)}));
  EXPECT_EQ(store_.leases().size(), 0U);
  EXPECT_TRUE(refused(all_of({put("b"), keeping("c", true, false)}), Unmet{kKeyMissing}));
  EXPECT_TRUE(refused(all_of({keeping("c", false, true)}), Unmet{kKeyMissing}));
}

TEST_F(EtcdLevel, OverlappingDeletesDeleteEachKeyOnce) {
  const CommandResult result = apply(all_of({DeleteOperation{{"b"}}, DeleteOperation{{}, true}}));
  EXPECT_EQ(part<DeleteResult>(result, 0).deleted, 1U);
  EXPECT_EQ(part<DeleteResult>(result, 1).previous.size(), 1U);
  EXPECT_TRUE(store_.tree().empty());
}

TEST_F(EtcdLevel, TransactionsHaveLimits) {
  const auto valid = [&](const Transaction& transaction) {
    return !is<InvalidCommand>(Store(store_).apply(transaction));
  };
  const auto times = [](std::size_t count, const Operation& operation) {
    return all_of(std::vector<Operation>(count, operation));
  };
  for (const std::size_t beyond : {0, 1}) {
    Transaction deep;
    for (std::size_t i = 0; i < kTransactionDepth + beyond; ++i) deep = all_of({deep});
    Transaction many = times(32, times(kExtendedElements / 32 - 1, GetOperation{}));
    many.failure.resize(beyond, GetOperation{});
    EXPECT_EQ(valid(deep), beyond == 0);
    EXPECT_EQ(valid(many), beyond == 0);
    EXPECT_EQ(valid(times(kExtendedOperations + beyond, GetOperation{})), beyond == 0);
    EXPECT_EQ(valid(all_of({put("a", std::string(kLargeValueBytes + beyond, 'v'))})), beyond == 0);
  }
  EXPECT_FALSE(valid(all_of({all_of({put("")})})));
  EXPECT_FALSE(valid(all_of({ViewOperation{{std::string(kKeyBytes + 1, 'k')}}})));
}

using Run = std::vector<const Operation*>;

// Returns the operations of each way through the transaction's branches.
std::vector<Run> runs_of(const Transaction& transaction) {
  std::vector<Run> all;
  for (const auto* branch : {&transaction.success, &transaction.failure}) {
    std::vector<Run> runs(1);
    for (const Operation& operation : *branch) {
      const auto* nested = std::get_if<Transaction>(&operation);
      const auto tails = nested != nullptr ? runs_of(*nested) : std::vector<Run>{{&operation}};
      for (const Run& run : std::exchange(runs, {})) {
        for (const Run& tail : tails) {
          runs.push_back(run);
          runs.back().insert(runs.back().end(), tail.begin(), tail.end());
        }
      }
    }
    all.insert(all.end(), runs.begin(), runs.end());
  }
  return all;
}

RC_GTEST_PROP(ExtendedTransaction, IsInvalidIfAnyRunWritesPutKeyTwice, ()) {
  const Transaction transaction = all_of({draw_transaction(true), draw_operation(true)});
  bool twice = false;
  for (const Run& run : runs_of(transaction)) {
    for (const Operation* one : run) {
      const auto* first = std::get_if<PutOperation>(one);
      for (const Operation* other : run) {
        if (first == nullptr || other == one) continue;
        const auto* second = std::get_if<PutOperation>(other);
        const auto* erase = std::get_if<DeleteOperation>(other);
        twice |= second != nullptr ? second->key == first->key
                                   : erase != nullptr && erase->range.contains(first->key);
      }
    }
  }
  RC_ASSERT(may_write_twice(transaction) == twice);
  RC_ASSERT(!twice || is<InvalidCommand>(at_etcd_level().apply(transaction)));
}

TEST_F(EtcdLevel, QuotaCountsNestedPutsAndKeptValues) {
  apply(put_of("a", std::string(5000, 'v')));
  apply(GrantLease{1s});
  apply(ChangeSettings{{{"quota_bytes", store_.size_bytes()}}});
  EXPECT_TRUE(is<OverQuota>(apply(all_of({all_of({put("c")})}))));
  PutOperation attaching = keeping("a", true, false);
  EXPECT_TRUE(is<TransactionDone>(apply(all_of({attaching}))));
  attaching.lease = LeaseId(1);
  EXPECT_TRUE(is<OverQuota>(apply(all_of({attaching}))));
}

TEST_F(EtcdLevel, SessionsRefuseViewsAndNestingAndDoNotRecordUnmet) {
  apply(OpenSession{});
  EXPECT_TRUE(refused(in_session(all_of({ViewOperation{}})), InvalidCommand{}));
  EXPECT_TRUE(refused(in_session(all_of({Transaction()})), InvalidCommand{}));
  EXPECT_TRUE(refused(in_session(Compact{Revision(2)}), InvalidCommand{}));
  EXPECT_TRUE(refused(in_session(all_of({keeping("c", true, true)})), Unmet{kKeyMissing}));
  const Command write = in_session(all_of({keeping("a", true, true)}));
  const CommandResult first = apply(write);
  EXPECT_TRUE(is<TransactionDone>(first));
  EXPECT_TRUE(refused(write, first));
}

TEST_F(EtcdLevel, LargestChangeAndAnswerFitIntoSnapshot) {
  apply(OpenSession{});
  PutOperation large = put(std::string(kKeyBytes, 'k'), std::string(kLargeValueBytes, 'v'));
  large.want_previous = true;
  apply(all_of({large}));
  EXPECT_TRUE(part<PutResult>(apply(in_session(all_of({large}))), 0).previous);
  EXPECT_EQ(through_snapshot(store_).digest(), raised(store_).digest());
}

TEST_F(EtcdLevel, ReplyHoldsViewsOfAtMost64KiBTogether) {
  constexpr std::size_t kBeside = 48 + 8;
  apply(put_of("c", std::string((32 << 10) - kBeside, 'v')));
  EXPECT_TRUE(fits_reply(apply(all_of({ViewOperation{{"c"}}, ViewOperation{{"c"}}}))));
  EXPECT_FALSE(fits_reply(apply(all_of({ViewOperation{{"c"}}, ViewOperation{{"b"}}}))));
}

TEST(EtcdLevelRights, EachPartNeedsItsRights) {
  const KeyRange readable{"a", "c"};
  const auto comparing = [](const KeyRange& range) {
    Compare compare = of_range(range, CompareOperator::kEqual, 0);
    compare.key = "a";
    return Transaction{{compare}, {}, {}};
  };
  PutOperation foreign = put("a");
  foreign.lease = LeaseId(7);
  const std::vector<std::pair<Command, std::optional<Right>>> cases{
      {comparing(readable), std::nullopt},
      {comparing({"a", "d"}), Right::kRead},
      {all_of({comparing({"a", "d"})}), Right::kRead},
      {all_of({ViewOperation{readable}}), std::nullopt},
      {all_of({ViewOperation{{"a"}}}), Right::kRead},
      {all_of({Transaction{{}, {}, {put("b")}}}), Right::kWrite},
      {all_of({all_of({foreign})}), Right::kOwner},
      {RevokeLease{LeaseId(7)}, Right::kOwner},
      {GrantLease{1s, LeaseId(8)}, std::nullopt},
      {Compact{Revision(1)}, Right::kOperate},
      {LogIn{token_hash('t'), 1, 2}, std::nullopt}};
  Store store = at_etcd_level(with_users());
  store.apply(by(kBert, GrantLease{1s, LeaseId(7)}));
  for (const auto& [command, lacks] : cases) {
    const CommandResult result = store.apply(by(kAnna, command));
    const auto* denied = std::get_if<Denied>(&result);
    EXPECT_EQ(denied != nullptr ? std::optional(denied->right) : std::nullopt, lacks);
    const auto* transaction = std::get_if<Transaction>(&command.body);
    if (transaction == nullptr || !only_reads(*transaction)) continue;
    EXPECT_EQ(store.evaluate(*transaction, kAnna), result);
  }
}

// --- Leases -------------------------------------------------------------------------------------

TEST(EtcdLeaseId, KeepsZeroAndSetsBit31OfAssignedIds) {
  EXPECT_EQ(etcd_id_of(LeaseId()), 0);
  EXPECT_EQ(etcd_id_of(LeaseId(1)), 0x8000'0001);
  EXPECT_EQ(etcd_id_of(LeaseId(0x7fff'ffff)), 0xffff'ffff);
  EXPECT_EQ(etcd_id_of(LeaseId(0x8000'0000)), 0x1'8000'0000);
  EXPECT_GT(lease_of_etcd_id(1), LeaseId(std::uint64_t{1} << 63)) << "the store never assigns it";
}

bool converts_both_ways(std::uint64_t bits) {
  const auto etcd_id = static_cast<std::int64_t>(bits);
  return lease_of_etcd_id(etcd_id_of(LeaseId(bits))) == LeaseId(bits) &&
         etcd_id_of(lease_of_etcd_id(etcd_id)) == etcd_id;
}

TEST(EtcdLeaseId, ConvertsNumbersAroundAllPowersOfTwo) {
  for (int high = 0; high < 64; ++high) {
    for (int low = 0; low < 64; ++low) {
      const std::uint64_t bits = std::uint64_t{1} << high | std::uint64_t{1} << low;
      for (const std::uint64_t each : {bits, bits - 1, bits + 1, ~bits, ~bits + 1}) {
        EXPECT_TRUE(converts_both_ways(each)) << each;
      }
    }
  }
}

RC_GTEST_PROP(EtcdLeaseId, ConvertsAnyNumber, (std::uint64_t bits)) {
  RC_ASSERT(converts_both_ways(bits));
}

TEST_F(EtcdLevel, ChosenIdIsUniqueWhileItsLeaseExists) {
  const GrantLease grant{1s, LeaseId(UINT64_MAX)};
  EXPECT_EQ(apply(grant), CommandResult(LeaseGranted{grant.id, 1s}));
  EXPECT_TRUE(refused(grant, Unmet{kLeaseExists}));
  Put leased = put_of("c", "1");
  leased.lease = grant.id;
  apply(leased);
  EXPECT_EQ(store_.leases().key_count(grant.id), 1U);
  EXPECT_EQ(through_snapshot(store_).digest(), raised(store_).digest());
  EXPECT_EQ(apply(RevokeLease{grant.id}), CommandResult(LeaseRevoked{Revision(5), 1}));
  EXPECT_TRUE(is<LeaseGranted>(apply(grant)));
}

TEST_F(EtcdLevel, StoreDoesNotAssignChosenIds) {
  for (const std::uint64_t id : {3, 4}) apply(GrantLease{1s, LeaseId(id)});
  store_ = through_snapshot(store_);
  EXPECT_EQ(std::get<LeaseGranted>(apply(GrantLease{1s})).id, LeaseId(5));
}

TEST_F(EtcdLevel, ChosenIdsCountAgainstLimits) {
  apply(put_of("c", std::string(5000, 'v')));
  apply(ChangeSettings{{{"quota_bytes", store_.size_bytes() + Leases::lease_bytes()}}});
  EXPECT_TRUE(is<OverQuota>(apply(GrantLease{1s, LeaseId(7)}))) << "it also stores its serial";
  EXPECT_TRUE(is<LeaseGranted>(apply(GrantLease{1s})));
  apply(ChangeSettings{{{"lease_count", 1}}});
  EXPECT_TRUE(is<LeasesFull>(apply(GrantLease{1s, LeaseId(7)})));
}

TEST_F(EtcdLevel, ExpirySparesLeaseThatHasTakenOverItsId) {
  for (int i = 0; i < 2; ++i) apply(GrantLease{1s});
  const ExpireLeases expire{1, {LeaseId(1), LeaseId(2)}, store_.leases().next_id()};
  apply(RevokeLease{LeaseId(1)});
  apply(GrantLease{1s, LeaseId(1)});
  store_ = through_snapshot(store_);
  EXPECT_EQ(std::get<LeasesExpired>(apply(expire)).count, 1U);
  EXPECT_TRUE(store_.leases().find(LeaseId(1)));
  apply(ExpireLeases{1, {LeaseId(1)}, store_.leases().next_id()});
  EXPECT_EQ(store_.leases().size(), 0U);
}

// --- Compaction ---------------------------------------------------------------------------------

TEST_F(EtcdLevel, CompactionKeepsStateAndChangesOfItsRevision) {
  apply(put_of("a", "2"));
  EXPECT_EQ(apply(Compact{Revision(3)}), CommandResult(CompactionDone{Revision(4)}));
  for (const Store& store : {store_, through_snapshot(store_)}) {
    EXPECT_EQ(store.view({}, Revision(3)).value().count(), 2U);
    EXPECT_EQ(store.find("a", Revision(2)).error().oldest, Revision(3));
    EXPECT_EQ(store.history()[0].revision, Revision(3));
    EXPECT_EQ(raised(store).recomputed_digest(), raised(store_).digest());
  }
}

TEST_F(EtcdLevel, CompactionMustAdvanceAndBeReached) {
  EXPECT_TRUE(refused(Compact{Revision(4)}, Unmet{kFutureRevision}));
  EXPECT_TRUE(refused(Compact{Revision(UINT64_MAX)}, Unmet{kFutureRevision}));
  EXPECT_TRUE(refused(Compact{Revision(0)}, CompactionDone{Revision(3)}));
  const std::uint64_t digest = store_.digest();
  apply(Compact{Revision(2)});
  EXPECT_NE(store_.digest(), digest) << "although no change was dropped";
  for (const std::uint64_t revision : {0, 1, 2}) {
    EXPECT_TRUE(refused(Compact{Revision(revision)}, Unmet{kCompacted}));
  }
}

TEST(NewestRevision, KeepsItsChangesFromEtcdLevelOnUnlessHistoryIsOff) {
  const auto kept = [](Store store, std::uint64_t history_bytes) {
    store.apply(ChangeSettings{{{"history_bytes", history_bytes}}});
    for (const char* key : {"a", "b"}) store.apply(put_of(key, "1"));
    return store.history().size();
  };
  EXPECT_EQ(kept(Store(), 1), 0U);
  EXPECT_EQ(kept(at_etcd_level(), 1), 1U);
  EXPECT_EQ(kept(at_etcd_level(), 0), 0U);
}

// --- Logins -------------------------------------------------------------------------------------

TEST(LogIn, StandsForItsCallerUntilItExpires) {
  Store first = at_etcd_level(with_users());
  const std::uint64_t digest = first.digest();
  EXPECT_EQ(first.apply(by(kAnna, LogIn{token_hash('t'), 10, 20})), CommandResult(LoggedIn{1}));
  EXPECT_NE(first.digest(), digest);
  for (Store store : {first, through_snapshot(first)}) {
    EXPECT_EQ(store.logins().find(1, token_hash('t'), 19), kAnna);
    EXPECT_FALSE(store.logins().find(1, token_hash('t'), 20));
    EXPECT_FALSE(store.logins().find(1, token_hash('u'), 19));
    EXPECT_FALSE(store.logins().find(1, "t", 19));
    EXPECT_FALSE(store.logins().find(2, token_hash('t'), 19));
    EXPECT_EQ(store.apply(by(kBert, LogIn{token_hash('u'), 20, 30})), CommandResult(LoggedIn{2}));
    EXPECT_EQ(store.logins().table().size(), 1U);
    EXPECT_EQ(through_snapshot(store).digest(), raised(store).recomputed_digest());
  }
}

TEST(LogIn, NeedsValidHashAndUserEvenWithoutAccessControl) {
  Store store = at_etcd_level(with_users());
  EXPECT_TRUE(is<InvalidCommand>(store.apply(by(kAnna, LogIn{"short", 1, 2}))));
  store.apply(by(kAdmin, ChangeAccess{SwitchAccess{false}}));
  EXPECT_TRUE(is<Denied>(store.apply(LogIn{token_hash('t'), 1, 2})));
}

TEST(LogIn, ReplacesOldestLoginAtLimit) {
  Logins logins;
  const LogIn login{token_hash('t'), 1, 2};
  for (std::size_t i = 0; i <= Logins::kMaxCount; ++i)
    logins.add(login, kAnna, Logins::Order::kByAge);
  EXPECT_EQ(logins.table().size(), Logins::kMaxCount);
  EXPECT_FALSE(logins.find(1, login.token_hash, 1));
  EXPECT_TRUE(logins.find(2, login.token_hash, 1));
}

TEST(LogIn, RestoreRefusesMalformedAndRepeatedRecords) {
  Logins logins;
  logins.add({token_hash('t'), 1, 2}, kAnna, Logins::Order::kByAge);
  const ItemRef record = logins.table().tree().begin().item();
  Logins again;
  EXPECT_FALSE(again.restore(Item::create(record->key(), {}, record->fields())));
  EXPECT_FALSE(again.restore(Item::create("x", record->stored_value(), record->fields())));
  EXPECT_TRUE(again.restore(record));
  EXPECT_FALSE(again.restore(record));
}

TEST(RestoredCluster, HasNoLoginsAndNoCompaction) {
  Store store = at_etcd_level(with_users());
  store.apply(by(kAnna, LogIn{token_hash('t'), 1, 2}));
  store.apply(by(kAdmin, Compact{Revision(1)}));
  store.skip_ahead(100);
  EXPECT_FALSE(store.logins().find(1, token_hash('t'), 1));
  EXPECT_EQ(store.compaction(), Revision());
}

TEST(ExtendedTransaction, LimitsScansAndPastViews) {
  const ViewOperation past_range{KeyRange::of_prefix("a"), Revision(1)};
  const ViewOperation past_key{KeyRange::of_key("a"), Revision(1)};
  Transaction scans{std::vector(8, of_range({}, CompareOperator::kEqual, 1)),
                    std::vector<Operation>(8, past_range),
                    {past_key, ViewOperation{}}};
  EXPECT_EQ(fault_in(scans, 4), "");
  scans.failure.emplace_back(all_of({past_range}));
  EXPECT_NE(fault_in(scans, 4), "");

  Transaction past = all_of(std::vector<Operation>(kTransactionPastViews, past_key));
  EXPECT_EQ(fault_in(past, 4), "");
  past.failure.emplace_back(past_key);
  EXPECT_NE(fault_in(past, 4), "");
}

}  // namespace
}  // namespace anchor::kv::etcd_level_test
