#include "server/discovery/lone_server.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace anchor::server::lone_server_test {
namespace {

raft::Configuration members(const std::vector<std::string>& ids) {
  std::vector<raft::Member> members;
  for (const std::string& id : ids) {
    members.push_back({raft::ServerId(id), {}, id + ":9001", {}});
  }
  return raft::founding_configuration(std::move(members));
}

Options with_peers(std::vector<std::string> peers) {
  Options options;
  options.id = "db1";
  options.dir = "/data";
  options.advertise = "db1:9001";
  options.peers = std::move(peers);
  return options;
}

TEST(LoneServer, WarningNamesPeersAndCommands) {
  const Options options = with_peers({"db1:9001", "db2:9001", "db3:9001"});
  EXPECT_EQ(lone_server_warning(options, members({"db1"})),
            "this server is alone in its cluster, without its --peers db2:9001, db3:9001. If that "
            "is intended, remove --peers from its options. If it should instead give up its keys "
            "and join their cluster, "
            "stop it, run 'mv /data /data.old' and start it again; its keys stay in "
            "/data.old");
}

TEST(LoneServer, IsNotReportedWithOtherMembersOrWithoutOtherPeers) {
  EXPECT_FALSE(lone_server_warning(with_peers({"10.0.0.2:9001"}), members({"db1", "db2"})));
  EXPECT_FALSE(lone_server_warning(with_peers({}), members({"db1"})));
  EXPECT_FALSE(lone_server_warning(with_peers({"db1:9001", "localhost:9001"}), members({"db1"})));
  EXPECT_TRUE(lone_server_warning(with_peers({"localhost:9002"}), members({"db1"})));
}

TEST(LoneServer, IsNotNewMemberThatIsCatchingUp) {
  EXPECT_FALSE(lone_server_warning(with_peers({"db2:9001"}), members({"db2"})));
}

}  // namespace
}  // namespace anchor::server::lone_server_test
