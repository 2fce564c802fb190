// What feature level 5 adds for etcd's users, roles and imported leases.

#include <gtest/gtest.h>

#include <string>
#include <variant>

#include "core/kv/store/store_restorer.h"
#include "tests/core/kv/sample_users.h"

namespace anchor::kv::etcd_users_test {
namespace {

using Reason = ChangeRefused::Reason;

class EtcdUsers : public testing::Test {
 protected:
  void raise() { store_.apply(by(kAdmin, ChangeSettings{{{"feature_level", 5}}})); }
  template <typename Wanted>
  bool gives(const Command& command, const Caller& caller = kAdmin) {
    return std::holds_alternative<Wanted>(store_.apply(encode_command(command, caller)));
  }
  Reason refusal_of(const ChangeAccess& change) {
    return std::get<ChangeRefused>(store_.apply(encode_command(change, kAdmin))).reason;
  }

  Store store_ = at_etcd_level(with_users());
};

TEST_F(EtcdUsers, LevelFourGivesResultsOfReleasedServers) {
  Transaction many;
  for (int i = 0; i < 300; ++i) many.success.emplace_back(PutOperation{std::to_string(i), {}});
  const std::vector<Command> commands{
      many, ChangeAccess{AddRole{"new"}}, ChangeAccess{GrantRole{"anna", "root"}},
      ChangeAccess{GrantKeys{"app", KeyRange::of_key("x"), true}}, ChangeAccess{EnableForRoot{}}};
  const std::uint64_t before = store_.digest();
  for (const Command& command : commands) EXPECT_TRUE(gives<InvalidCommand>(command));
  EXPECT_EQ(store_.digest(), before);
  raise();
  for (const Command& command : commands) EXPECT_FALSE(gives<InvalidCommand>(command));
}

TEST_F(EtcdUsers, GrantsChangeOneRangeAndKeepOtherRights) {
  raise();
  const KeyRange a = KeyRange::of_prefix("a");
  const KeyRange b = KeyRange::of_prefix("b");
  ASSERT_TRUE(gives<AccessChanged>(ChangeAccess{SetRole{{"ops", {Right::kOperate}, {a}, {a}}}}));
  EXPECT_TRUE(gives<AccessChanged>(ChangeAccess{GrantKeys{"ops", a, true, false}}));
  EXPECT_TRUE(gives<AccessChanged>(ChangeAccess{GrantKeys{"ops", b, false, true}}));
  EXPECT_EQ(*store_.access().roles().at("ops"), (Role{"ops", {Right::kOperate}, {a}, {b}}));
  EXPECT_TRUE(gives<AccessChanged>(ChangeAccess{GrantKeys{"ops", a}}));
  EXPECT_EQ(refusal_of({GrantKeys{"ops", a}}), Reason::kNotGranted);
  EXPECT_EQ(refusal_of({AddRole{"ops"}}), Reason::kExists);
  EXPECT_EQ(*store_.access().roles().at("ops"), (Role{"ops", {Right::kOperate}, {}, {b}}));
  EXPECT_EQ(refusal_of({GrantRole{"admin", "root", false}}), Reason::kLastRoot);
  EXPECT_TRUE(gives<Denied>(ChangeAccess{GrantRole{"anna", "root"}}, kAnna));
}

TEST_F(EtcdUsers, ForwardedRefusalTellsMissingUserFromMissingRole) {
  raise();
  const auto forwarded = [&](const ChangeAccess& change) {
    return std::get<ChangeRefused>(*decode_result(encode_result(store_.apply(by(kAdmin, change)))));
  };
  const ChangeRefused of_user = forwarded({GrantRole{"nobody", "root"}});
  EXPECT_TRUE(of_user.is_of_missing_user());
  EXPECT_TRUE(of_user.message.starts_with("there is no user"));  // as other versions expect
  EXPECT_FALSE(forwarded({GrantRole{"anna", "user"}}).is_of_missing_user());
}

TEST_F(EtcdUsers, EnablingNeedsRootWithCredential) {
  raise();
  ASSERT_TRUE(gives<AccessChanged>(ChangeAccess{SwitchAccess{false}}));
  EXPECT_EQ(refusal_of({EnableForRoot{}}), Reason::kNotFound);
  store_.apply(ChangeAccess{AddUser{"root"}});
  EXPECT_EQ(refusal_of({EnableForRoot{}}), Reason::kNotGranted);
  store_.apply(ChangeAccess{GrantRole{"root", "root"}});
  EXPECT_EQ(refusal_of({EnableForRoot{}}), Reason::kInvalid);
  const UserId root = store_.access().find_user("root")->id;
  EXPECT_TRUE(gives<AccessChanged>(ChangeAccess{EnableForRoot{}}, {root, root.value()}));
  EXPECT_TRUE(store_.access().enabled());
}

TEST_F(EtcdUsers, ImportedLeaseEndsForWhoMayWriteAllItsKeys) {
  raise();
  Leases leases;
  for (int i = 0; i < 2; ++i) leases.grant(10s, false, kUnknownHolder);
  Store::Restorer restorer(
      {Revision(1), Revision(1), leases.next_id(), SessionId(1), store_.settings()});
  for (auto at = leases.table().tree().begin(); at.valid(); at.next())
    ASSERT_TRUE(restorer.add_lease(at.item()));
  const Tree users = store_.access().records();
  for (auto at = users.begin(); at.valid(); at.next()) restorer.add_access_record(at.item());
  store_ = restorer.finish().value();
  EXPECT_TRUE(gives<PutDone>(Put{"a", {}, Always{}, false, LeaseId(1)}, kAnna));
  EXPECT_TRUE(gives<PutDone>(Put{"z", {}, Always{}, false, LeaseId(2)}));
  EXPECT_TRUE(gives<Denied>(RevokeLease{LeaseId(1)}, {}));
  EXPECT_TRUE(gives<LeaseRevoked>(RevokeLease{LeaseId(1)}, kAnna));
  EXPECT_TRUE(gives<Denied>(RevokeLease{LeaseId(2)}, kAnna));
  EXPECT_TRUE(gives<LeaseRevoked>(RevokeLease{LeaseId(2)}));
}

}  // namespace
}  // namespace anchor::kv::etcd_users_test
