#include "core/kv/tables/leases.h"

#include <gtest/gtest.h>
#include <rapidcheck/gtest.h>

#include <map>
#include <set>
#include <string>
#include <vector>

namespace anchor::kv::leases_test {
namespace {

using Keys = std::vector<std::string>;

void move_key(Leases& leases, const std::string& key, LeaseId from, LeaseId to) {
  leases.replace_key(
      Item::create(key, {}, {.create_revision = {}, .mod_revision = {}, .lease = from}),
      Item::create(key, {}, {.create_revision = {}, .mod_revision = {}, .lease = to}));
}

TEST(Leases, IdsAreNeverReused) {
  Leases leases;
  const LeaseId first = leases.grant(10s, false);
  const LeaseId second = leases.grant(20s, true);
  EXPECT_EQ(first, LeaseId(1));
  EXPECT_EQ(second, LeaseId(2));
  EXPECT_EQ(leases.find(first)->ttl, Duration(10s));
  EXPECT_TRUE(leases.find(second)->of_key);
  EXPECT_TRUE(leases.erase(second));
  EXPECT_FALSE(leases.erase(second));
  EXPECT_FALSE(leases.find(second));
  EXPECT_EQ(leases.grant(1s, false), LeaseId(3));
}

TEST(Leases, ReturnTheirKeysInOrder) {
  Leases leases;
  const LeaseId id = leases.grant(10s, false);
  const LeaseId other = leases.grant(10s, false);
  move_key(leases, "b", LeaseId(), id);
  move_key(leases, "a", LeaseId(), id);
  move_key(leases, "c", LeaseId(), other);
  EXPECT_EQ(leases.keys(id), (Keys{"a", "b"}));
  EXPECT_EQ(leases.key_count(id), 2u);
  EXPECT_EQ(leases.keys(id, "aa"), (Keys{"b"}));
  EXPECT_EQ(leases.keys(id, {}, 1), (Keys{"a"}));
  move_key(leases, "a", id, other);
  move_key(leases, "b", id, LeaseId());
  EXPECT_EQ(leases.keys(id), Keys{});
  EXPECT_EQ(leases.keys(other), (Keys{"a", "c"}));
  EXPECT_TRUE(leases.find(id)) << "a lease that was not granted for one key continues without keys";
}

TEST(Leases, LeaseGrantedForKeyEndsWithKey) {
  Leases leases;
  const LeaseId id = leases.grant(10s, true);
  move_key(leases, "a", LeaseId(), id);
  EXPECT_TRUE(leases.find(id));
  EXPECT_TRUE(leases.sound());
  move_key(leases, "a", id, LeaseId());
  EXPECT_FALSE(leases.find(id));
  EXPECT_EQ(leases.size_bytes(), 0u);
}

TEST(Leases, RestoreRefusesInvalidLeases) {
  Leases leases;
  leases.grant(10s, true);
  const ItemRef stored = leases.table().tree().begin().item();
  Leases again;
  EXPECT_FALSE(again.restore(stored)) << "its id is not below the next id";
  again.restore_next_id(LeaseId(2));
  EXPECT_TRUE(again.restore(stored));
  EXPECT_FALSE(again.restore(stored)) << "this lease is in the table already";
  EXPECT_EQ(again.table().digest(), leases.table().digest());
  EXPECT_FALSE(again.restore(Item::create("x", {}, {})));
}

RC_GTEST_PROP(LeasesProperty, KeysFollowMovesBetweenLeases, ()) {
  Leases leases;
  std::map<std::string, LeaseId> of_key;
  std::vector<LeaseId> ids{LeaseId()};
  for (int i = 0; i < 4; ++i) ids.push_back(leases.grant(10s, false));
  const auto moves = *rc::gen::container<std::vector<std::pair<std::string, std::size_t>>>(
      rc::gen::pair(rc::gen::element<std::string>("", "a", "ab", "b", "\xff"),
                    rc::gen::inRange<std::size_t>(0, 5)));
  for (const auto& [key, to] : moves) {
    move_key(leases, key, of_key[key], ids[to]);
    of_key[key] = ids[to];
  }
  for (std::size_t i = 1; i < ids.size(); ++i) {
    std::set<std::string> expected;
    for (const auto& [key, id] : of_key) {
      if (id == ids[i]) expected.insert(key);
    }
    RC_ASSERT(leases.keys(ids[i]) == Keys(expected.begin(), expected.end()));
    RC_ASSERT(leases.key_count(ids[i]) == expected.size());
  }
}

}  // namespace
}  // namespace anchor::kv::leases_test
