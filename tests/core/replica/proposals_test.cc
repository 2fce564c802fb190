#include "core/replica/requests/proposals.h"

#include <gtest/gtest.h>

#include <memory>

#include "core/replica/replica.h"
#include "tests/core/replica/replicas.h"

// The replicated settings that a new cluster takes from its founders' options.
namespace anchor::first_settings_test {
namespace {

Replica::Options seeding(std::uint64_t quota) {
  Replica::Options options;
  options.first_settings = {{"quota_bytes", quota}};
  return options;
}

TEST(FirstSettings, AreSetByFirstLeader) {
  Servers servers = with_leader(seeding(5000));
  servers.heartbeat(1);
  for (int server = 1; server <= 3; ++server) {
    EXPECT_EQ(servers[server].store().settings().quota_bytes, 5000u);
  }
}

TEST(FirstSettings, DoNotOverwriteLaterChanges) {
  Servers servers = with_leader(seeding(5000));
  servers[1].ask(kv::Command(kv::ChangeSettings{{{"quota_bytes", 6000}}}), 10s);
  servers.settle();
  servers.heartbeat(1);
  servers.elect(2);
  servers.heartbeat(2);
  EXPECT_EQ(servers[3].store().settings().quota_bytes, 6000u);
}

TEST(FirstSettings, AreIgnoredOnJoiningServer) {
  const auto members = std::make_shared<const raft::Configuration>(
      raft::founding_configuration({{id_of(1), raft::Incarnation(5), "", ""}}));
  Server joiner(1, members, seeding(5000));
  joiner.complete_writes();
  ASSERT_TRUE(joiner.leads());
  EXPECT_EQ(joiner.store().settings(), empty_store().settings());
}

}  // namespace
}  // namespace anchor::first_settings_test
