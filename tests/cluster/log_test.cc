#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <sstream>
#include <string>

#include "tests/cluster/harness/test_cluster.h"

namespace anchor::cluster::log_test {
namespace {

int count_of(const std::string& text, const std::string& words) {
  int count = 0;
  for (auto at = text.find(words); at != text.npos; at = text.find(words, at + 1)) ++count;
  return count;
}

TEST(ServerLog, IsNotFloodedByInvalidDataOnPeerPort) {
  Cluster cluster(1);
  Node& node = cluster[0];
  node.start();
  ASSERT_TRUE(cluster.wait_until_ready());
  for (int i = 0; i < 200; ++i) {
    auto connection = Connection::open(node.peer_port().number());
    ASSERT_TRUE(connection);
    // The server may close the connection before it has read everything.
    static_cast<void>(connection->send("GET / HTTP/1.1\r\nHost: x\r\n\r\n"));
    ASSERT_TRUE(connection->receive_all());
  }
  EXPECT_TRUE(
      fast_forward_until([&] { return node.output().contains("cut off more connections"); }));
  // At most five lines in ten seconds are written, and the connections may take more than ten
  // seconds.
  EXPECT_GE(count_of(node.output(), "cut off a connection"), 1);
  EXPECT_LE(count_of(node.output(), "cut off a connection"), 50) << node.output();
}

TEST(ServerLog, ContinuesInNewFileAfterSighup) {
  Cluster cluster(1);
  const std::string path = cluster.path_of("rotated");
  ASSERT_TRUE(cluster.start({"--log-files", path}));
  std::filesystem::rename(path, path + ".1");
  cluster[0].process().signal(SIGHUP);
  EXPECT_TRUE(eventually([&] { return file_text(path).contains("received SIGHUP"); }));
}

TEST(ServerLog, FilesArePrivateUnlessOperatorHasChosenGroup) {
  using std::filesystem::perms;
  Cluster cluster(1);
  const auto mode_of = [&](const char* name) {
    return std::filesystem::status(cluster.path_of(name)).permissions();
  };
  const auto create = [&](const char* name, unsigned mode) {
    std::ofstream(cluster.path_of(name)) << "\n";
    std::filesystem::permissions(cluster.path_of(name), perms{mode});
  };
  create("old", 0644);
  create("old.1", 0644);
  create("shared", 0640);
  ASSERT_TRUE(
      cluster.start({"--log-files", cluster.path_of("old") + "," + cluster.path_of("shared") + "," +
                                        cluster.path_of("folder/new")}));
  for (const char* name : {"old", "old.1", "folder/new"})
    EXPECT_EQ(mode_of(name), perms{0600}) << name;
  EXPECT_EQ(mode_of("shared"), perms{0640});
}

TEST(ServerLog, RotatedFilesArePrivate) {
  Cluster cluster(1);
  const std::string path = cluster.path_of("log");
  ASSERT_TRUE(cluster.start({"--log-files", path, "--log-file-bytes", "4KiB"}));
  ASSERT_TRUE(eventually([&] {
    cluster[0].process().signal(SIGHUP);
    return std::filesystem::exists(path + ".2");
  }));
  ASSERT_TRUE(cluster[0].terminate());
  for (const std::string& each : {path, path + ".1", path + ".2"})
    EXPECT_EQ(std::filesystem::status(each).permissions(), std::filesystem::perms{0600}) << each;
}

TEST(ServerLog, IsNotFloodedWithoutQuorum) {
  const FastForward fast;
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  Node& alone = cluster.follower();
  const std::size_t begin = alone.output().size();
  for (Node* other : cluster.others(alone)) other->kill();
  // Each write waits for a leader for the duration of a few elections.
  for (int i = 0; i < 6; ++i) EXPECT_NE(alone.put("/kv/a", "1")->status, 200);
  const std::string output = alone.output().substr(begin);
  EXPECT_GE(count_of(output, "starts a pre-vote"), 1) << output;
  EXPECT_LE(count_of(output, "starts a pre-vote"), 6) << output;
  for (Node* other : cluster.others(alone)) {
    const std::string trouble = "no connection to " + other->id() + ": ";
    EXPECT_EQ(count_of(output, trouble), 1) << output;
  }
}

// The log covers bootstrap, a transfer, a crash, elections, a restart and shutdown.
TEST(ServerLog, HasOneJsonObjectPerLine) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  ASSERT_EQ(post_json(cluster.leader().client(), "/transfer", nlohmann::json::object())->status,
            200);
  Node& leader = cluster.leader();
  leader.kill();
  ASSERT_TRUE(cluster.wait_until_ready());
  leader.start();
  ASSERT_TRUE(cluster.wait_until_ready());
  for (const auto& node : cluster.nodes()) EXPECT_EQ(node->terminate(), Ended{.exit_code = 0});
  int elections = 0;
  for (const auto& node : cluster.nodes()) {
    std::istringstream output(node->output());
    for (std::string line; std::getline(output, line);) {
      const auto event = nlohmann::json::parse(line, nullptr, false);
      ASSERT_TRUE(event.is_object()) << line;
      EXPECT_EQ(event.at("node"), node->id());
      for (const char* field : {"time", "level", "message"}) {
        EXPECT_TRUE(event.at(field).is_string()) << line;
      }
      if (!event.at("message").get<std::string>().starts_with("elected leader (votes n")) continue;
      ++elections;
      EXPECT_GT(event.at("term"), 0) << line;
      EXPECT_GE(event.at("index"), 0) << line;
      EXPECT_NE(event.at("reason"), "") << line;
    }
  }
  EXPECT_GE(elections, 3);
}

TEST(ServerLog, DoesNotBlockServerWhenReaderHangs) {
  Cluster cluster(1);
  Node& node = cluster[0];
  // The server's output goes to a pipe that is full and that no process reads.
  const std::string path = node.data_directory() + ".log";
  ASSERT_EQ(::mkfifo(path.c_str(), S_IRUSR | S_IWUSR), 0);
  const int pipe = ::open(path.c_str(), O_RDWR | O_NONBLOCK | O_CLOEXEC);
  ASSERT_GE(pipe, 0);
  const std::string page(4096, '\n');
  while (::write(pipe, page.data(), page.size()) > 0) {
  }
  node.start();
  EXPECT_TRUE(cluster.wait_until_ready());
  EXPECT_EQ(node.put("/kv/a", "1")->status, 200);
  EXPECT_EQ(node.terminate(), Ended{.exit_code = 0});
  ::close(pipe);
}

}  // namespace
}  // namespace anchor::cluster::log_test
