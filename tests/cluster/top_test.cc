#include <gtest/gtest.h>

#include <csignal>
#include <string>

#include "tests/cluster/harness/test_cluster.h"
#include "tests/cluster/harness/window.h"
#include "tests/paths.h"

// `anchorctl top` in a real terminal, with real servers.
namespace anchor::cluster::top_test {
namespace {

std::string top(const Cluster& cluster) {
  return program_path("anchorctl") + " --endpoints " + cluster[0].http_address() + " top";
}

// Selects the node with a filter that matches only its ID.
void choose(const Window& window, const std::string& id) {
  window.type("/" + id);
  window.press("Enter");
  ASSERT_TRUE(window.shows("filter: " + id));
}

TEST(TopInTerminal, ShowsRoleOfEveryNode) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  const Window window(top(cluster));
  EXPECT_TRUE(window.shows("HEALTHY"));
  EXPECT_TRUE(window.shows("\u25cf LEADER"));
  EXPECT_TRUE(window.shows("FOLLOWER"));
}

TEST(TopInTerminal, RunsTypedCommandsOfAnchorctl) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  const Window window(top(cluster));
  ASSERT_TRUE(window.shows("HEALTHY"));
  window.type(":put config/colour 'dark red'");
  window.press("Enter");
  ASSERT_TRUE(window.shows("done")) << window.text();
  EXPECT_EQ(cluster[1].get("/kv/config%2Fcolour")->body, "dark red");
  window.press("Escape");
  // The page of keys shows the new value without further input.
  EXPECT_TRUE(window.shows("dark red")) << window.text();
}

TEST(TopInTerminal, TransfersLeadershipToSelectedNode) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  const std::string follower = cluster.follower().id();
  const Window window(top(cluster));
  ASSERT_TRUE(window.shows("HEALTHY"));
  choose(window, follower);
  window.press("t");
  ASSERT_TRUE(window.shows("cluster transfer " + follower)) << window.text();
  window.press("y");
  EXPECT_TRUE(eventually([&] { return cluster.leader().id() == follower; }));
  window.press("Escape");
  EXPECT_TRUE(window.shows("leader " + follower)) << window.text();
}

TEST(TopInTerminal, RemovesNodeAfterItsIdIsTyped) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  const std::string follower = cluster.follower().id();
  const Window window(top(cluster));
  ASSERT_TRUE(window.shows("voters 3/3"));
  choose(window, follower);
  window.press("r");
  ASSERT_TRUE(window.shows("after:  2 voters, 2 up")) << window.text();
  window.type(follower);
  window.press("Enter");
  EXPECT_TRUE(window.shows("removed " + follower)) << window.text();
  window.press("Escape");
  EXPECT_TRUE(window.shows("voters 2/2")) << window.text();
}

TEST(TopInTerminal, ShowsKilledNodeAsDownUntilItRestarts) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  Node& follower = cluster.follower();
  const Window window(top(cluster));
  ASSERT_TRUE(window.shows("voters 3/3"));
  follower.kill();
  EXPECT_TRUE(window.shows(follower.id() + " does not answer")) << window.text();
  EXPECT_TRUE(window.shows("DOWN")) << window.text();
  follower.start();
  EXPECT_TRUE(window.shows("HEALTHY")) << window.text();
}

TEST(TopInTerminal, AdaptsToWindowSize) {
  Cluster cluster(1);
  ASSERT_TRUE(cluster.start());
  const Window window(top(cluster));
  ASSERT_TRUE(window.shows("5 Keys"));
  window.resize(80, 24);
  EXPECT_TRUE(eventually([&] { return !window.text().contains("5 Keys"); }));
  window.resize(60, 4);
  EXPECT_TRUE(window.shows("n1 LEADER")) << window.text();
  window.resize(100, 30);
  EXPECT_TRUE(window.shows("5 Keys")) << window.text();
}

TEST(TopInTerminal, ReleasesTerminalOnCtrlZAndResumes) {
  Cluster cluster(1);
  ASSERT_TRUE(cluster.start());
  const Window window("PS1='ready> ' bash --norc -i");
  ASSERT_TRUE(window.shows("ready>"));
  window.type(top(cluster));
  window.press("Enter");
  ASSERT_TRUE(window.shows("HEALTHY"));
  window.press("C-z");
  ASSERT_TRUE(window.shows("Stopped")) << window.text();
  EXPECT_FALSE(window.on_alternate_screen());
  window.type("fg");
  window.press("Enter");
  EXPECT_TRUE(window.shows("HEALTHY")) << window.text();
}

// After `anchorctl top` has ended, the terminal must have its old settings and screen. If the
// program is killed or crashes, another process restores them a moment later.
class TerminalAfterTop : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.start());
    ASSERT_TRUE(window_.shows("HEALTHY"));
    ASSERT_TRUE(window_.on_alternate_screen());
  }

  void TearDown() override {
    EXPECT_TRUE(eventually([&] { return !window_.on_alternate_screen(); }));
    window_.type("stty -g >after");
    window_.press("Enter");
    EXPECT_TRUE(eventually([&] {
      return file_text(window_.path_of("after")) == file_text(window_.path_of("before"));
    })) << window_.text();
  }

  // Sends a signal to the "program" or to its "parent", a shell.
  void signal(const char* process, int number) const {
    ::kill(std::stoi(file_text(window_.path_of(process))), number);
  }

  Cluster cluster_{1};
  Window window_{
      "trap : INT; stty -g >before; sh -c 'echo $$ >parent; sh -c \"echo \\$\\$ >program; exec " +
      top(cluster_) + "\"; true'; exec sh"};
};

TEST_F(TerminalAfterTop, IsRestoredAfterQuit) {
  window_.press("q");
}

TEST_F(TerminalAfterTop, IsRestoredAfterCtrlC) {
  window_.press("C-c");
}

TEST_F(TerminalAfterTop, IsRestoredAfterSigterm) {
  signal("program", SIGTERM);
}

TEST_F(TerminalAfterTop, IsRestoredAfterSigkill) {
  signal("program", SIGKILL);
}

TEST_F(TerminalAfterTop, IsRestoredAfterCrash) {
  // A sanitizer would report SIGSEGV as a finding.
  signal("program", SIGABRT);
}

TEST_F(TerminalAfterTop, IsRestoredAfterParentIsKilled) {
  signal("parent", SIGKILL);
}

}  // namespace
}  // namespace anchor::cluster::top_test
