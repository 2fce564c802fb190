#include "server/discovery/peer_names.h"

#include <gtest/gtest.h>

#include "io/net/pinned_address.h"

// tests/kubernetes covers the lookups, with a real name server.
namespace anchor::server::peer_names_test {
namespace {

using Addresses = std::vector<std::string>;

TEST(PeerNames, OneAddressOfEachFamilyIsOneServer) {
  const NamedServers servers = servers_behind({"localhost", 1}, {"::1", "127.0.0.1", "127.0.0.1"});
  EXPECT_EQ(servers.addresses, Addresses{"localhost:1"});
  EXPECT_EQ(servers.count, 1);
}

TEST(PeerNames, SeveralServersAreDialledByAddressAndVerifiedByName) {
  const NamedServers servers = servers_behind({"db", 1}, {"fd00::1", "10.0.0.2", "10.0.0.1"});
  EXPECT_EQ(servers.count, 2);
  Addresses dialled;
  for (const std::string& address : servers.addresses) {
    dialled.push_back(io::dialled_address(address));
    EXPECT_EQ(io::named_address(address), "db:1");
  }
  EXPECT_EQ(dialled, (Addresses{"10.0.0.1:1", "10.0.0.2:1", "[fd00::1]:1"}));
}

TEST(PeerNames, OtherAddressesAreNotPinned) {
  for (const char* address : {"db:1", "[::1]:1", "@db:1", "[a@b]:1", "a@b", ""}) {
    EXPECT_EQ(io::dialled_address(address), address);
    EXPECT_EQ(io::named_address(address), address);
  }
}

TEST(PeerNames, HostsCanBeDialledBeforeFirstLookup) {
  Log log(LogLevel::kError, LogFormat::kJson, "n1");
  const PeerNames names({"db:1", "_peer._tcp.db", "10.0.0.1:1"}, log);
  EXPECT_EQ(names.addresses(), (Addresses{"db:1", "10.0.0.1:1"}));
  EXPECT_FALSE(names.resolved());
  EXPECT_TRUE(PeerNames({"10.0.0.1:1"}, log).resolved());
}

}  // namespace
}  // namespace anchor::server::peer_names_test
