#include <gtest/gtest.h>

#include <cstdint>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <variant>

#include "core/kv/store/store_jobs.h"
#include "tests/core/codec/golden.h"
#include "tests/core/kv/sample_users.h"
#include "tests/core/storage/snapshots.h"

// The quotas of prefixes and users, the reserves, and the revocation of all leases of a user.
namespace anchor::storage::quotas_test {
namespace {

using kv::kAdmin;
using kv::kAnna;
using kv::kBert;
using kv::kUnlimited;
using Resource = kv::QuotaExceeded::Resource;

kv::Put put_of(const std::string& key, std::size_t size = 1) {
  return {key, Bytes::copy_of(std::string(size, 'v')), kv::Always{}};
}

kv::Put put_with_ttl(const std::string& key) {
  kv::Put put = put_of(key);
  put.ttl = 10s;
  return put;
}

kv::PutOperation put_in_transaction(const std::string& key) {
  return {key, Bytes::copy_of("v")};
}

// Anna may write the prefixes "a", "c" and "lock/m/".
class Quotas : public testing::Test {
 protected:
  // The command and its answer pass through their encodings.
  template <typename Answer>
  std::optional<Answer> answer(const kv::Command& command, const Caller& caller = kAdmin) {
    const kv::CommandResult result =
        kv::decode_result(kv::encode_result(store_.apply(kv::encode_command(command, caller))))
            .value();
    const auto* found = std::get_if<Answer>(&result);
    return found != nullptr ? std::optional(*found) : std::nullopt;
  }
  void set(const kv::CommandBody& quota) { ASSERT_TRUE(answer<kv::QuotaSet>(quota)); }
  bool puts(const kv::Put& put, const Caller& caller = kAdmin) {
    return answer<kv::PutDone>(put, caller).has_value();
  }
  // Returns the number of leases that the caller gets before a refusal, up to `most`.
  int grant(const Caller& caller, int most) {
    int count = 0;
    while (count < most && answer<kv::LeaseGranted>(kv::GrantLease{10s}, caller)) ++count;
    return count;
  }
  // Checks that the refusal changes nothing.
  kv::QuotaExceeded refusal(const kv::Command& command, const Caller& caller = kAdmin) {
    const std::uint64_t digest = store_.digest();
    const auto exceeded = answer<kv::QuotaExceeded>(command, caller);
    EXPECT_TRUE(exceeded);
    EXPECT_EQ(store_.digest(), digest);
    return exceeded.value_or(kv::QuotaExceeded());
  }
  kv::KeyAmount used(const std::string& prefix) const {
    return store_.quotas().of_key(prefix)->used;
  }
  // Applies the command as a job, and returns the number of its slices.
  int apply_in_slices(const kv::Command& command) {
    kv::ApplyJob job(store_, kv::by(kAdmin, command));
    for (int slices = 1;; ++slices) {
      kv::Work work(40);
      if (!job.advance(work)) continue;
      store_ = job.take_store();
      return slices;
    }
  }

  kv::Store store_ = kv::at_level(8, kv::with_users());
};

TEST_F(Quotas, CommandsMatchGoldenFiles) {
  codec::expect_golden("command", "set_prefix_quota",
                       kv::encode_command(kv::SetPrefixQuota{"a", 5, std::nullopt}));
  codec::expect_golden("command", "set_user_quota",
                       kv::encode_command(kv::SetUserQuota{"anna", kUnlimited, 0}));
  codec::expect_golden("command", "revoke_leases_of",
                       kv::encode_command(kv::RevokeLeasesOf{UserId(7)}));
}

TEST_F(Quotas, CommandsNeedTheirPermissionAndLevel) {
  for (const kv::Command& command :
       {kv::Command(kv::SetPrefixQuota{"a", 5}), kv::Command(kv::SetUserQuota{"anna", 5}),
        kv::Command(kv::RevokeLeasesOf{kAnna.user})}) {
    store_ = kv::at_level(8, kv::with_users());
    EXPECT_TRUE(answer<kv::Denied>(command, kAnna));
    store_ = kv::at_level(7, kv::with_users());
    EXPECT_TRUE(answer<kv::InvalidCommand>(command));
  }
}

TEST_F(Quotas, RefusalNamesPrefixUseAndLimit) {
  ASSERT_TRUE(puts(put_of("a1", 50)));
  set(kv::SetPrefixQuota{"a", 200, 2});
  EXPECT_TRUE(puts(put_of("a2", 50)));
  const kv::QuotaExceeded bytes = refusal(put_of("a2", 51));
  EXPECT_EQ(bytes.resource, Resource::kBytes);
  EXPECT_EQ(std::tuple(bytes.subject, bytes.used, bytes.limit), std::tuple("a", 200U, 200U));

  set(kv::SetPrefixQuota{"a", kUnlimited});
  const kv::QuotaExceeded keys = refusal(put_of("a3"));
  EXPECT_EQ(keys.resource, Resource::kKeys);
  EXPECT_EQ(std::pair(keys.used, keys.limit), std::pair(2UL, 2UL));
  EXPECT_TRUE(puts(put_of("b", 1000)));
}

TEST_F(Quotas, LoweredQuotaDeletesNothingAndAllowsWhatDoesNotGrow) {
  for (const char* key : {"a1", "a2", "a3"}) ASSERT_TRUE(puts(put_of(key, 10)));
  set(kv::SetPrefixQuota{"a", 0, 0});
  EXPECT_EQ(used("a").keys, 3U);
  EXPECT_TRUE(puts(put_of("a1", 10)));
  EXPECT_TRUE(puts(put_with_ttl("a2")));
  EXPECT_TRUE(answer<kv::DeleteDone>(kv::Delete{"a3", kv::Always{}}));
  refusal(put_of("a3"));
}

TEST_F(Quotas, TransactionIsJudgedByItsNetEffectOnEachPrefix) {
  for (const char* key : {"a1", "a2", "b1"}) ASSERT_TRUE(puts(put_of(key)));
  set(kv::SetPrefixQuota{"a", std::nullopt, 1});
  const kv::DeleteOperation first{kv::KeyRange::of_key("a1")};
  const kv::DeleteOperation other{kv::KeyRange::of_prefix("b")};
  refusal(kv::Transaction{{}, {other, put_in_transaction("a3")}, {}});
  // A key that two deletes name is freed once.
  refusal(
      kv::Transaction{{}, {first, first, put_in_transaction("a3"), put_in_transaction("a4")}, {}});
  EXPECT_TRUE(
      answer<kv::TransactionDone>(kv::Transaction{{}, {put_in_transaction("a3"), first}, {}}));
  EXPECT_EQ(used("a").keys, 2U);
}

TEST_F(Quotas, RefusedWriteOfSessionCanBeTriedAgain) {
  const kv::SessionId session = answer<kv::SessionOpened>(kv::OpenSession{}).value().id;
  const kv::Command write(put_of("a"), kv::SessionWrite{session, 1});
  set(kv::SetPrefixQuota{"a", 0});
  refusal(write);
  set(kv::SetPrefixQuota{"a", kUnlimited});
  EXPECT_TRUE(answer<kv::PutDone>(write));
}

TEST_F(Quotas, PrefixesMustNotOverlapAndAreLimited) {
  const std::uint64_t without = store_.digest();
  set(kv::SetPrefixQuota{"ab", 1});
  for (const std::string& prefix : {std::string("a"), std::string("abc"), std::string(),
                                    std::string(kv::Quotas::kPrefixBytes + 1, 'x')})
    EXPECT_TRUE(answer<kv::ChangeRefused>(kv::SetPrefixQuota{prefix, 1})) << prefix;
  EXPECT_TRUE(answer<kv::ChangeRefused>(kv::SetPrefixQuota{"b", kUnlimited, kUnlimited}));
  EXPECT_NE(store_.digest(), without);
  set(kv::SetPrefixQuota{"ab", kUnlimited});
  EXPECT_EQ(store_.digest(), without);

  for (std::size_t i = 0; i < kv::Quotas::kPrefixesMost; ++i)
    set(kv::SetPrefixQuota{std::to_string(i) + "/", 1});
  EXPECT_EQ(answer<kv::ChangeRefused>(kv::SetPrefixQuota{"b", 1}).value().reason,
            kv::ChangeRefused::Reason::kLimit);
}

TEST_F(Quotas, NewQuotaCountsItsKeysInSlices) {
  for (int i = 0; i < 1000; ++i) ASSERT_TRUE(puts(put_of("a" + std::to_string(1000 + i))));
  ASSERT_TRUE(puts(put_of("b")));
  const kv::SetPrefixQuota quota{"a", 1};
  EXPECT_EQ(store_.work_of(quota), 1000 * kv::Work::kPerReadItem);
  EXPECT_EQ(apply_in_slices(quota), 100);
  EXPECT_EQ(used("a"), (kv::KeyAmount{1000 * kv::item_bytes(5, 1), 1000}));
  EXPECT_EQ(store_.work_of(quota), 0U);
}

TEST_F(Quotas, UserQuotaLimitsOnlyThatUsersLeasesAndSessions) {
  set(kv::SetUserQuota{"anna", 2, 1});
  EXPECT_TRUE(puts(put_with_ttl("a1"), kAnna));
  EXPECT_EQ(grant(kAnna, 5), 1);
  EXPECT_EQ(grant(kBert, 5), 5);
  const kv::QuotaExceeded leases = refusal(put_with_ttl("a2"), kAnna);
  EXPECT_EQ(std::tuple(leases.resource, leases.subject, leases.used),
            std::tuple(Resource::kLeases, "anna", 2U));
  EXPECT_TRUE(puts(put_with_ttl("a1"), kAnna));
  // Taking over another user's key would give Anna a third lease.
  ASSERT_TRUE(puts(put_with_ttl("a2")));
  refusal(put_with_ttl("a2"), kAnna);

  EXPECT_TRUE(answer<kv::SessionOpened>(kv::OpenSession{}, kAnna));
  EXPECT_EQ(refusal(kv::OpenSession{}, kAnna).resource, Resource::kSessions);
}

TEST_F(Quotas, RemovedUserLosesItsQuota) {
  set(kv::SetUserQuota{"anna", 2});
  ASSERT_TRUE(answer<kv::AccessChanged>(kv::ChangeAccess{kv::RemoveUser{"anna"}}));
  EXPECT_TRUE(store_.quotas().of_users().empty());
  EXPECT_TRUE(answer<kv::ChangeRefused>(kv::SetUserQuota{"anna", 2}));
}

TEST_F(Quotas, LastTenthOfLeasesIsKeptForRootAndSmallUsers) {
  ASSERT_TRUE(answer<kv::SettingsChanged>(kv::ChangeSettings{{{"lease_count", 300}}}));
  ASSERT_TRUE(puts(put_with_ttl("a"), kAnna));
  EXPECT_EQ(grant(kAnna, 300), 269);
  EXPECT_TRUE(answer<kv::LeasesFull>(kv::GrantLease{10s}, kAnna).value().but_for_reserve);
  EXPECT_TRUE(puts(put_with_ttl("a"), kAnna));
  EXPECT_EQ(grant(kBert, 300), 3);
  EXPECT_EQ(grant(kAdmin, 300), 27);
  EXPECT_FALSE(answer<kv::LeasesFull>(kv::GrantLease{10s}).value().but_for_reserve);
}

TEST_F(Quotas, LastTenthOfSessionsIsKeptToo) {
  ASSERT_TRUE(answer<kv::SettingsChanged>(kv::ChangeSettings{{{"session_count", 20}}}));
  for (int i = 0; i < 18; ++i) ASSERT_TRUE(answer<kv::SessionOpened>(kv::OpenSession{}, kAnna));
  EXPECT_TRUE(answer<kv::SessionsFull>(kv::OpenSession{}, kAnna).value().but_for_reserve);
  EXPECT_TRUE(answer<kv::SessionOpened>(kv::OpenSession{}, kBert));
}

TEST_F(Quotas, NothingIsReservedBelowLevelEightOrWithoutAccessControl) {
  const kv::ChangeSettings few{{{"lease_count", 20}}};
  ASSERT_TRUE(answer<kv::AccessChanged>(kv::ChangeAccess{kv::SwitchAccess{false}}));
  ASSERT_TRUE(answer<kv::SettingsChanged>(few));
  EXPECT_EQ(grant(kAnna, 30), 20);
  store_ = kv::at_level(7, kv::with_users());
  ASSERT_TRUE(answer<kv::SettingsChanged>(few));
  EXPECT_EQ(grant(kAnna, 30), 20);
}

TEST_F(Quotas, RevocationEndsOnlyTheOwnersLeasesInOneRevision) {
  for (int i = 0; i < 50; ++i) {
    ASSERT_TRUE(puts(put_with_ttl("a" + std::to_string(i)), kAnna));
    ASSERT_TRUE(puts(put_with_ttl("b" + std::to_string(i))));
    ASSERT_EQ(grant(kAnna, 1), 1);
  }
  ASSERT_TRUE(answer<kv::AccessChanged>(kv::ChangeAccess{kv::RemoveUser{"anna"}}));
  EXPECT_EQ(store_.leases().key_count_of(kAnna.user), 50U);
  for (const UserId nobody : {UserId(), kv::kUnknownHolder})
    EXPECT_TRUE(answer<kv::InvalidCommand>(kv::RevokeLeasesOf{nobody}));

  const kv::Store before = store_;
  EXPECT_GT(apply_in_slices(kv::RevokeLeasesOf{kAnna.user}), 50);
  const kv::Store sliced = std::exchange(store_, before);
  const auto revoked = answer<kv::LeasesRevoked>(kv::RevokeLeasesOf{kAnna.user}).value();
  EXPECT_EQ(std::tuple(revoked.revision, revoked.count, revoked.deleted),
            std::tuple(before.revision().next(), 100U, 50U));
  EXPECT_EQ(store_.leases().size(), 50U);
  EXPECT_EQ(store_.count(kv::KeyRange::of_prefix("b")), 50U);
  EXPECT_EQ(sliced.digest(), store_.digest());
}

TEST_F(Quotas, SnapshotKeepsExceededQuotasAndCountsAgain) {
  for (const char* key : {"a1", "a2"}) ASSERT_TRUE(puts(put_with_ttl(key), kAnna));
  set(kv::SetPrefixQuota{"a", 1});
  set(kv::SetUserQuota{"anna", 1});
  const kv::KeyAmount before = used("a");
  store_ = read_file(file_of(meta_at(9, 2), store_)).value().store;
  store_.skip_ahead(1000);
  EXPECT_EQ(used("a"), before);
  EXPECT_EQ(store_.leases().key_count_of(kAnna.user), 2U);
  EXPECT_EQ(store_.digest(), store_.recomputed_digest());
  refusal(put_of("a3"));
  refusal(kv::GrantLease{10s}, kAnna);
}

}  // namespace
}  // namespace anchor::storage::quotas_test
