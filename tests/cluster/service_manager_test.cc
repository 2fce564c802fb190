#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <array>
#include <csignal>
#include <filesystem>
#include <optional>
#include <string>

#include "cli/process/child_process.h"
#include "tests/cluster/harness/test_cluster.h"

// What a server sends to NOTIFY_SOCKET.
namespace anchor::cluster::service_manager_test {
namespace {

class NotifySocket : public testing::Test {
 protected:
  void start(const std::vector<std::string>& more = {}) {
    const std::string path = cluster_.path_of("notify");
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    path.copy(address.sun_path, sizeof(address.sun_path) - 1);
    ASSERT_EQ(::bind(socket_.number(), reinterpret_cast<sockaddr*>(&address), sizeof(address)), 0);
    std::vector<std::string> arguments = cluster_[0].arguments();
    arguments.insert(arguments.end(), more.begin(), more.end());
    server_.emplace(
        arguments, cluster_.path_of("output"),
        Surroundings{.environment = {"NOTIFY_SOCKET=" + path, "WATCHDOG_USEC=1000000"}});
  }
  // Returns the next message; empty if none waits.
  std::string receive() {
    std::array<char, 1024> message{};
    ::recv(socket_.number(), message.data(), message.size() - 1, MSG_DONTWAIT);
    return message.data();
  }
  bool receives(std::string_view start) {
    return eventually([&] { return receive().starts_with(start); });
  }

  Cluster cluster_;
  cli::Descriptor socket_{::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)};
  std::optional<Process> server_;
};

TEST_F(NotifySocket, MemberIsReadyWithoutElectionThenReloadsAndStops) {
  ASSERT_TRUE(cluster_.start());
  for (const auto& node : cluster_.nodes()) node->kill();
  start();
  ASSERT_TRUE(receives("READY=1"));
  EXPECT_EQ(cluster_[0].client().get("/readyz").value().status, 503);
  EXPECT_TRUE(receives("STATUS=NO QUORUM: n2 and n3 do not answer"));
  EXPECT_TRUE(receives("WATCHDOG=1") && receives("WATCHDOG=1"));
  server_->signal(SIGHUP);
  EXPECT_TRUE(receives("RELOADING=1\nMONOTONIC_USEC=") && receives("READY=1"));
  server_->signal(SIGTERM);
  EXPECT_TRUE(receives("STOPPING=1"));
  EXPECT_TRUE(eventually([&] { return receive().empty() && server_->wait(10ms) == Ended{0}; }));
}

TEST_F(NotifySocket, FounderIsReadyBeforeItsPeersStart) {
  start(cluster_.founding_options());
  EXPECT_TRUE(receives("READY=1") && receives("STATUS=waiting to create a cluster"));
}

TEST_F(NotifySocket, FailedRecoveryIsNotReportedAsReady) {
  ASSERT_TRUE(cluster_.start());
  cluster_[0].kill();
  // With its hard state, the server would wait for the others and repair the database.
  std::filesystem::resize_file(cluster_[0].database_path(), 100);
  std::filesystem::resize_file(cluster_[0].data_directory() + "/hardstate", 100);
  start();
  EXPECT_EQ(server_->wait(), Ended{10});
  EXPECT_EQ(receive(), "");
}

}  // namespace
}  // namespace anchor::cluster::service_manager_test
