#include "core/replica/reads/unseen_changes.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace anchor::unseen_changes_test {
namespace {

// The key "large" has a lease, and is larger than the history.
class ChangesOfStep : public testing::Test {
 protected:
  ChangesOfStep() {
    store_.apply(kv::ChangeSettings{{{"history_bytes", 1000}, {"history_revisions", 3}}});
    store_.apply(kv::Put{"large", large_, kv::Always{}, false, lease_});
    unseen_.begin(store_);
  }
  bool waits(const kv::CommandBody& command) const {
    return unseen_.are_threatened_by(command, store_);
  }

  kv::Store store_;
  const kv::LeaseId lease_ = std::get<kv::LeaseGranted>(store_.apply(kv::GrantLease{1s})).id;
  const Bytes large_ = Bytes::copy_of(std::string(1000, 'v'));
  const kv::Put small_{"small", {}, kv::Always{}};
  UnseenChanges unseen_;
};

TEST_F(ChangesOfStep, EachLargeCommandWaitsUnlessItIsFirst) {
  const kv::Transaction erase{{}, {}, {kv::DeleteOperation{}}};
  const std::vector<kv::CommandBody> commands{
      kv::Put{"new", large_, kv::Always{}},
      kv::Put{"large", {}, kv::Always{}},
      kv::Delete{"large", kv::Always{}},
      kv::DeleteRange{},
      kv::Transaction{{}, {erase, kv::GetOperation{}}, {}},
      kv::Transaction{{}, {kv::PutOperation{"large", {}}}, {}},
      kv::RevokeLease{lease_},
      kv::ExpireLeases{.term = 1, .leases = {lease_}},
      kv::Compact{},
      kv::ChangeSettings{}};
  for (const auto& command : commands) EXPECT_FALSE(waits(command)) << command.index();
  store_.apply(small_);
  for (const auto& command : commands) EXPECT_TRUE(waits(command)) << command.index();
}

TEST_F(ChangesOfStep, SmallWriteWaitsAfterLargeOne) {
  store_.apply(kv::DeleteRange{});
  EXPECT_TRUE(waits(small_));
}

TEST_F(ChangesOfStep, SmallWritesShareStepUpToLimitOnRevisions) {
  for (int i = 0; i < 3; ++i) {
    EXPECT_FALSE(waits(small_));
    store_.apply(small_);
  }
  EXPECT_TRUE(waits(small_));
}

}  // namespace
}  // namespace anchor::unseen_changes_test
