// The setting etcd_rules of feature level 6.

#include <capnp/message.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <variant>

#include "core/kv/store/store_restorer.h"
#include "core/kv/types/item_codec.h"
#include "tests/core/kv/sample_users.h"

namespace anchor::kv::etcd_rules_test {
namespace {

using Reason = ChangeRefused::Reason;
using Change = decltype(ChangeAccess::change);
constexpr std::optional<Reason> kDone;

// Begins with access control on, and with admin as the only user that has the right root.
class EtcdRules : public testing::Test {
 protected:
  void SetUp() override { set({{"feature_level", 6}, {"etcd_rules", 1}}); }
  void set(std::vector<SettingValue> values) {
    const CommandResult result = store_.apply(by(kAdmin, ChangeSettings{std::move(values)}));
    ASSERT_TRUE(std::holds_alternative<SettingsChanged>(result));
  }
  std::optional<Reason> apply(const ChangeAccess& change) {
    const CommandResult result = store_.apply(encode_command(change, kAdmin));
    if (std::holds_alternative<AccessChanged>(result)) return kDone;
    return std::get<ChangeRefused>(result).reason;
  }
  std::optional<Reason> as_etcd(const Change& change) { return apply({change, true}); }
  Result<Store> restored(const Settings& settings) const {
    Store::Restorer restorer({Revision(1), Revision(1), LeaseId(1), SessionId(1), settings});
    for (auto at = store_.access().records().begin(); at.valid(); at.next())
      restorer.add_access_record(at.item());
    return restorer.finish();
  }

  Store store_ = with_users();
};

TEST_F(EtcdRules, NeedBothTheSettingAndEtcdsApi) {
  EXPECT_EQ(apply({AddRole{"a/b"}}), Reason::kInvalid);
  set({{"etcd_rules", 0}});
  EXPECT_EQ(as_etcd(AddRole{"a/b"}), Reason::kInvalid);
  set({{"etcd_rules", 1}});
  EXPECT_EQ(as_etcd(AddRole{"a/b"}), kDone);
}

TEST_F(EtcdRules, LastRootGoesOnlyWhileAccessControlIsOff) {
  EXPECT_EQ(as_etcd(RemoveUser{"admin"}), Reason::kLastRoot);
  ASSERT_EQ(as_etcd(SwitchAccess{false}), kDone);
  EXPECT_EQ(apply({RemoveUser{"admin"}}), Reason::kLastRoot);
  EXPECT_EQ(as_etcd(RemoveUser{"admin"}), kDone);
}

TEST_F(EtcdRules, RootNeedsNoCredentialAndStaysWhileAccessControlIsOn) {
  ASSERT_EQ(as_etcd(SwitchAccess{false}), kDone);
  ASSERT_EQ(as_etcd(AddUser{"root", {"root"}}), kDone);
  ASSERT_EQ(as_etcd(AddRole{"root"}), kDone);
  EXPECT_EQ(apply({EnableForRoot{}}), Reason::kInvalid);
  EXPECT_EQ(as_etcd(EnableForRoot{}), kDone);
  EXPECT_TRUE(store_.access().enabled());
  EXPECT_EQ(as_etcd(RemoveUser{"root"}), Reason::kInvalid);
  EXPECT_EQ(as_etcd(GrantRole{"root", "root", false}), Reason::kInvalid);
  EXPECT_EQ(as_etcd(RemoveRole{"root"}), Reason::kInvalid);
  EXPECT_EQ(apply({RemoveUser{"root"}}), kDone);
}

TEST_F(EtcdRules, RoleRootIsAddedAndRemovedButKeepsItsRight) {
  const GrantKeys grant{"root", KeyRange::of_key("k"), true};
  ASSERT_EQ(as_etcd(SwitchAccess{false}), kDone);
  EXPECT_EQ(as_etcd(grant), Reason::kNotFound);
  EXPECT_EQ(as_etcd(RemoveRole{"root"}), Reason::kNotFound);
  EXPECT_EQ(as_etcd(AddRole{"root"}), kDone);
  EXPECT_EQ(as_etcd(AddRole{"root"}), Reason::kExists);
  EXPECT_EQ(as_etcd(grant), kDone);
  EXPECT_EQ(as_etcd(SetRole{{"root"}}), Reason::kInvalid);
  EXPECT_EQ(restored(store_.settings())->access().digest(), store_.access().digest());
  EXPECT_EQ(as_etcd(RemoveRole{"root"}), kDone);
  EXPECT_TRUE(store_.access().find_user("admin")->roles.empty());
  EXPECT_EQ(*store_.access().roles().at("root"), (Role{"root", {Right::kRoot}}));
  EXPECT_FALSE(store_.access().has_used_etcd_rules());
}

TEST_F(EtcdRules, NamesOutlastTheSettingButNeedItsLevel) {
  const std::string name = "/CN=ä b:c";
  for (const std::string& bad : {std::string("a\n"), std::string("\xff"), std::string(257, 'a')})
    EXPECT_EQ(as_etcd(AddUser{bad}), Reason::kInvalid);
  ASSERT_EQ(as_etcd(AddRole{name}), kDone);
  ASSERT_EQ(as_etcd(AddUser{name, {name}}), kDone);
  set({{"etcd_rules", 0}});
  EXPECT_EQ(apply({SetRole{{name, {Right::kMonitor}}}}), kDone);
  EXPECT_EQ(apply({AddToken{name, token_hash('n')}}), kDone);
  EXPECT_EQ(restored(store_.settings())->access().digest(), store_.access().digest());
  EXPECT_FALSE(restored({.feature_level = 5}));
  EXPECT_EQ(apply({RemoveRole{name}}), kDone);
  EXPECT_EQ(apply({RemoveUser{name}}), kDone);
}

TEST(EtcdRulesSetting, IsTheOnlyOneThatASnapshotMayLack) {
  const auto read_first = [](unsigned count, const Settings& settings) {
    capnp::MallocMessageBuilder message;
    auto list = message.getOrphanage().newOrphan<capnp::List<proto::SettingValue>>(count);
    write_settings(list.get(), settings);
    return read_settings(list.getReader());
  };
  const Settings settings{.feature_level = 6, .etcd_rules = 1};
  EXPECT_EQ(read_first(9, settings).value(), settings);
  EXPECT_EQ(read_first(8, settings).value(), Settings{.feature_level = 6});
  EXPECT_FALSE(read_first(7, settings));
}

}  // namespace
}  // namespace anchor::kv::etcd_rules_test
