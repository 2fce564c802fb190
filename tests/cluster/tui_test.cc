#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <pty.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <optional>
#include <string>
#include <vector>

#include "tests/cluster/harness/test_cluster.h"
#include "tests/paths.h"

// anchor --tui in a terminal. A script takes the place of `anchorctl top`. It only records how it
// is started, and ends when a key is pressed.
namespace anchor::cluster::tui_test {
namespace {

constexpr const char* kClient = R"(#!/bin/sh
printf '%s ' "$@" > "$0.arguments"
stty raw -echo
printf '\033[?1049hdrawn'
echo $$ > "$0.pid"
read -r key
stty sane
printf '\033[?1049lleft'
)";

class TerminalWithAServer : public testing::Test {
 protected:
  TerminalWithAServer() : cluster_(1), node_(cluster_[0]), directory_(cluster_.path_of("bin")) {
    std::filesystem::create_directory(directory_);
    std::filesystem::copy_file(program_path("anchor"), directory_ + "/anchor");
    std::ofstream(client()) << kClient;
    std::filesystem::permissions(client(), std::filesystem::perms::owner_all);
  }
  ~TerminalWithAServer() override {
    if (!ended_) {
      ::kill(process_, SIGKILL);
      ::waitpid(process_, nullptr, 0);
    }
    if (terminal_ >= 0) ::close(terminal_);
  }

  std::string client() const { return directory_ + "/anchorctl"; }

  void start(const std::vector<std::string>& more = {}) {
    std::vector<std::string> texts = node_.arguments();
    texts.insert(texts.begin(), directory_ + "/anchor");
    texts.insert(texts.end(), {"--disk-reserve", "1MiB", "--tui"});
    texts.insert(texts.end(), more.begin(), more.end());
    std::vector<char*> arguments;
    for (std::string& text : texts) arguments.push_back(text.data());
    arguments.push_back(nullptr);
    process_ = ::forkpty(&terminal_, nullptr, nullptr, nullptr);
    ASSERT_GE(process_, 0);
    if (process_ == 0) {
      ::execv(arguments[0], arguments.data());
      ::_exit(127);
    }
    ASSERT_EQ(::tcgetattr(terminal_, &before_), 0);
  }
  // Reads the terminal until `wanted` has been shown. Returns false if no more output comes.
  bool shows(const std::string& wanted) {
    while (!shown_.contains(wanted)) {
      pollfd readable{.fd = terminal_, .events = POLLIN, .revents = 0};
      char piece[4096];
      if (::poll(&readable, 1, 60'000) != 1) return false;
      const ssize_t size = ::read(terminal_, piece, sizeof(piece));
      if (size <= 0) return false;
      shown_.append(piece, static_cast<std::size_t>(size));
    }
    return true;
  }
  void type(const std::string& keys) const {
    ASSERT_EQ(::write(terminal_, keys.data(), keys.size()), static_cast<ssize_t>(keys.size()));
  }
  int wait() {
    // Read the remaining output, so that the process can write it and end.
    shows("text that is never shown");
    int status = 0;
    ::waitpid(process_, &status, 0);
    ended_ = true;
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
  }
  bool terminal_is_as_before() const {
    termios now{};
    return ::tcgetattr(terminal_, &now) == 0 && now.c_lflag == before_.c_lflag &&
           now.c_iflag == before_.c_iflag && now.c_oflag == before_.c_oflag;
  }

  Cluster cluster_;
  Node& node_;
  std::string directory_;
  pid_t process_ = 0;
  int terminal_ = -1;
  bool ended_ = false;
  termios before_{};
  std::string shown_;
};

TEST_F(TerminalWithAServer, RunsTopAndStopsServerWhenUserQuits) {
  start();
  ASSERT_TRUE(shows("drawn")) << shown_;
  const std::string log = node_.data_directory() + "/anchor.log";
  EXPECT_TRUE(shown_.contains("the log is in " + log)) << shown_;
  EXPECT_EQ(file_text(client() + ".arguments"), "--endpoints " + node_.http_address() + " top ");
  ASSERT_TRUE(eventually([&] { return node_.is_ready(); }));
  EXPECT_FALSE(terminal_is_as_before());
  type("q\n");
  EXPECT_EQ(wait(), 0) << shown_;
  EXPECT_TRUE(shown_.contains("left")) << shown_;
  EXPECT_TRUE(terminal_is_as_before());
  const std::string logged = file_text(log);
  EXPECT_TRUE(logged.contains("shutting down")) << logged;
  EXPECT_TRUE(logged.contains("\"stopped\"")) << logged;
}

TEST_F(TerminalWithAServer, IsRestoredWhenTopIsKilled) {
  start();
  ASSERT_TRUE(shows("drawn")) << shown_;
  ASSERT_TRUE(eventually([&] { return !file_text(client() + ".pid").empty(); }));
  ::kill(std::stoi(file_text(client() + ".pid")), SIGKILL);
  ASSERT_TRUE(shows("stopping")) << shown_;
  EXPECT_TRUE(shown_.contains("\x1b[?1049l")) << shown_;
  EXPECT_TRUE(terminal_is_as_before());
  EXPECT_EQ(wait(), 1) << shown_;
  EXPECT_TRUE(file_text(node_.data_directory() + "/anchor.log").contains("\"stopped\""));
}

TEST_F(TerminalWithAServer, IsRestoredAfterSigterm) {
  start();
  ASSERT_TRUE(shows("drawn")) << shown_;
  ::kill(process_, SIGTERM);
  ASSERT_TRUE(shows("stopping")) << shown_;
  EXPECT_TRUE(terminal_is_as_before());
  wait();
  EXPECT_TRUE(file_text(node_.data_directory() + "/anchor.log").contains("\"stopped\""));
}

TEST_F(TerminalWithAServer, KeepsRunningAfterHangup) {
  start();
  ASSERT_TRUE(shows("drawn")) << shown_;
  ::kill(process_, SIGHUP);
  const std::string log = node_.data_directory() + "/anchor.log";
  ASSERT_TRUE(eventually([&] { return file_text(log).contains("received SIGHUP"); }));
  type("q\n");
  EXPECT_EQ(wait(), 0) << shown_;
}

TEST_F(TerminalWithAServer, ShowsWhyServerDoesNotStart) {
  node_.http_port().listen();
  start();
  EXPECT_EQ(wait(), 1);
  EXPECT_TRUE(shown_.contains("--http-port: cannot listen on " + node_.http_address())) << shown_;
  EXPECT_FALSE(shown_.contains("drawn")) << shown_;
}

TEST(TerminalUi, NeedsATerminal) {
  Cluster cluster(1);
  cluster[0].start({"--tui"});
  EXPECT_EQ(cluster[0].wait(), Ended{.exit_code = 2});
  EXPECT_TRUE(cluster[0].output().contains("--tui needs a terminal"));
}

}  // namespace
}  // namespace anchor::cluster::tui_test
