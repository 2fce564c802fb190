#include <fcntl.h>
#include <gtest/gtest.h>
#include <pty.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "tests/cluster/harness/test_cluster.h"
#include "tests/paths.h"

namespace anchor::cluster::shutdown_test {
namespace {

using io::HttpMethod;

TEST(Shutdown, ServerExitsWithZeroAndOthersContinue) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  Node& leader = cluster.leader();
  ASSERT_EQ(leader.put("/kv/a", "1")->status, 200);
  EXPECT_EQ(leader.terminate(), Ended{.exit_code = 0});
  ASSERT_TRUE(cluster.wait_until_ready());
  for (const Node* node : cluster.others(leader)) {
    EXPECT_EQ(node->get("/kv/a")->body, "1");
    EXPECT_EQ(node->put("/kv/b", "2")->status, 200);
  }
}

TEST(Shutdown, WholeClusterRestartsWithItsData) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  ASSERT_EQ(cluster[0].put("/kv/a", "1")->status, 200);
  for (const auto& node : cluster.nodes()) EXPECT_EQ(node->terminate(), Ended{.exit_code = 0});
  for (const auto& node : cluster.nodes()) node->start();
  ASSERT_TRUE(cluster.wait_until_ready());
  for (const auto& node : cluster.nodes()) EXPECT_EQ(node->get("/kv/a")->body, "1");
}

bool says_that_it_shuts_down(const Node& node) {
  return eventually([&] { return node.output().contains("shutting down"); });
}

TEST(Shutdown, IncompleteRequestsAreAnswered) {
  Cluster cluster(1);
  Node& node = cluster[0];
  node.start();
  ASSERT_TRUE(cluster.wait_until_ready());
  auto put = Connection::open(node.http_port().number());
  auto readyz = Connection::open(node.http_port().number());
  auto half = Connection::open(node.http_port().number());
  ASSERT_TRUE(put->send("PUT /kv/a HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\n\r\nha"));
  ASSERT_TRUE(readyz->send("GET /readyz HTTP/1.1\r\nHost: x\r\n"));
  ASSERT_TRUE(half->send("PUT /kv/b HTTP/1.1\r\nHost: x\r\nContent-Length: 4\r\n\r\nha"));
  // This answer shows that the server has also read the incomplete requests.
  ASSERT_EQ(node.get("/livez")->status, 200);
  node.process().signal(SIGTERM);
  ASSERT_TRUE(says_that_it_shuts_down(node));
  ASSERT_TRUE(put->send("lf"));
  ASSERT_TRUE(readyz->send("\r\n"));

  const std::string put_answer = put->receive_all().value();
  EXPECT_TRUE(put_answer.starts_with("HTTP/1.1 503 ")) << put_answer;
  EXPECT_TRUE(put_answer.contains("Connection: close\r\n")) << put_answer;
  EXPECT_TRUE(put_answer.contains("\r\n\r\nnot_ready: ")) << put_answer;
  const std::string readyz_answer = readyz->receive_all().value();
  EXPECT_TRUE(readyz_answer.starts_with("HTTP/1.1 503 ")) << readyz_answer;
  EXPECT_TRUE(readyz_answer.contains("[-]shutdown shutting down\n")) << readyz_answer;
  // This request is never completed.
  const FastForward fast;
  const std::string half_answer = half->receive_all().value();
  EXPECT_TRUE(half_answer.starts_with("HTTP/1.1 503 ")) << half_answer;
  EXPECT_EQ(node.wait(), Ended{.exit_code = 0});
  node.start();
  ASSERT_TRUE(cluster.wait_until_ready());
  EXPECT_EQ(node.get("/kv/a")->status, 404);
}

TEST(Shutdown, IdleConnectionsGetAnAnswerBeforeTheyAreClosed) {
  Cluster cluster(1);
  Node& node = cluster[0];
  node.start();
  ASSERT_TRUE(cluster.wait_until_ready());
  HttpClient asks = node.client();
  HttpClient writes = node.client();
  ASSERT_EQ(asks.get("/readyz")->status, 200);
  ASSERT_EQ(writes.put("/kv/a", "1")->status, 200);
  node.process().signal(SIGTERM);
  ASSERT_TRUE(says_that_it_shuts_down(node));
  const auto health = asks.get("/readyz");
  ASSERT_TRUE(health) << health.error().message;
  EXPECT_EQ(health->status, 503);
  EXPECT_TRUE(health->body.contains("[-]shutdown shutting down\n")) << health->body;
  EXPECT_EQ(health->header("Connection"), "close");
  const auto refused = writes.put("/kv/a", "2");
  ASSERT_TRUE(refused) << refused.error().message;
  EXPECT_EQ(refused->status, 503);
  EXPECT_TRUE(refused->body.starts_with("not_ready: ")) << refused->body;
  EXPECT_EQ(node.wait(), Ended{.exit_code = 0});
}

// A leader gets SIGTERM while a write waits, since the other servers are paused.
class ShutdownWithARequestInFlight : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(cluster_.start());
    leader_ = &cluster_.leader();
    client_.emplace(leader_->client());
    for (Node* other : cluster_.others(*leader_)) other->pause();
    const auto before = durable_index();
    ASSERT_TRUE(client_->send(HttpMethod::kPut, "/kv/late", {.body = "value"}));
    ASSERT_TRUE(eventually([&] { return durable_index() != before; }));
    // Wait until the server has handled the signal: then it refuses new connections.
    leader_->process().signal(SIGTERM);
    ASSERT_TRUE(eventually([&] { return !Connection::open(leader_->http_port().number()); }));
  }

  // Returns the last index on the leader's disk; nullopt if the server is no longer the leader.
  std::optional<std::uint64_t> durable_index() const {
    const auto status = leader_->status();
    for (const auto& peer : status->at("peers")) {
      if (peer.at("id") != leader_->id() || peer.at("match_index").is_null()) continue;
      return peer.at("match_index").get<std::uint64_t>();
    }
    return std::nullopt;
  }

  Cluster cluster_;
  Node* leader_ = nullptr;
  std::optional<HttpClient> client_;
};

TEST_F(ShutdownWithARequestInFlight, AnswersRequestBeforeExit) {
  for (Node* other : cluster_.others(*leader_)) other->resume();
  const auto answer = client_->receive();
  ASSERT_TRUE(answer) << answer.error().message;
  EXPECT_EQ(leader_->wait(), Ended{.exit_code = 0});
  ASSERT_TRUE(cluster_.wait_until_ready());
  // The server may have lost leadership meanwhile. It then answers with an error.
  const std::string stored = cluster_.others(*leader_)[0]->get("/kv/late")->body;
  if (answer->status == 200) {
    EXPECT_EQ(stored, "value");
  } else if (answer->status == 503) {
    EXPECT_NE(stored, "value");
  } else {
    EXPECT_EQ(answer->status, 504);
  }
}

TEST_F(ShutdownWithARequestInFlight, AnswersRequestWithoutQuorum) {
  const FastForward fast;
  const auto answer = client_->receive();
  ASSERT_TRUE(answer) << answer.error().message;
  EXPECT_EQ(answer->status, 504);
  EXPECT_EQ(leader_->wait(), Ended{.exit_code = 0});
}

TEST_F(ShutdownWithARequestInFlight, SecondSignalEndsServerImmediately) {
  leader_->process().signal(SIGTERM);
  EXPECT_EQ(leader_->wait(), Ended{.exit_code = 128 + SIGTERM});
  EXPECT_FALSE(client_->receive());
  for (Node* other : cluster_.others(*leader_)) other->resume();
  leader_->start();
  EXPECT_TRUE(cluster_.wait_until_ready());
}

// --- SIGHUP -------------------------------------------------------------------------------------

constexpr const char* kNothingReloaded = "received SIGHUP: nothing was reloaded";

TEST(Hangup, DoesNotStopServerWithoutTerminal) {
  Cluster cluster(1);
  Node& node = cluster[0];
  node.start();
  ASSERT_TRUE(cluster.wait_until_ready());
  node.process().signal(SIGHUP);
  ASSERT_TRUE(eventually([&] { return node.output().contains(kNothingReloaded); }));
  EXPECT_EQ(node.put("/kv/a", "1")->status, 200);
  EXPECT_EQ(node.terminate(), Ended{.exit_code = 0});
}

// A server that is started in a terminal, which the test can close.
class ServerInATerminal : public testing::Test {
 protected:
  ServerInATerminal() : cluster_(1), node_(cluster_[0]) {}
  ~ServerInATerminal() override {
    if (process_ <= 0) return;
    ::kill(process_, SIGKILL);
    ::waitpid(process_, nullptr, 0);
  }

  // `hangup`: SIG_IGN, as under nohup, or SIG_DFL.
  void start(void (*hangup)(int)) {
    std::vector<std::string> texts = node_.arguments();
    texts.insert(texts.begin(), program_path("anchor"));
    texts.insert(texts.end(), {"--disk-reserve", "1MiB"});
    std::vector<char*> arguments;
    for (std::string& text : texts) arguments.push_back(text.data());
    arguments.push_back(nullptr);
    const std::string log = node_.data_directory() + ".log";
    process_ = ::forkpty(&terminal_, nullptr, nullptr, nullptr);
    ASSERT_GE(process_, 0);
    if (process_ == 0) {
      ::prctl(PR_SET_PDEATHSIG, SIGKILL);
      ::signal(SIGHUP, hangup);
      ::dup2(::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND, S_IRUSR | S_IWUSR), STDERR_FILENO);
      ::execv(arguments[0], arguments.data());
      ::_exit(127);
    }
    ASSERT_TRUE(eventually([&] { return node_.is_ready(); })) << node_.output();
  }
  int wait() {
    int status = 0;
    ::waitpid(std::exchange(process_, 0), &status, 0);
    return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
  }

  Cluster cluster_;
  Node& node_;
  pid_t process_ = 0;
  int terminal_ = -1;
};

TEST_F(ServerInATerminal, ExitsWithZeroWhenTerminalCloses) {
  start(SIG_DFL);
  ::close(terminal_);
  EXPECT_EQ(wait(), 0);
  EXPECT_TRUE(node_.output().contains("the terminal of this server has closed"));
  EXPECT_TRUE(node_.output().contains("\"stopped\"")) << node_.output();
}

TEST_F(ServerInATerminal, KeepsRunningAfterHangupWhileTerminalIsOpen) {
  start(SIG_DFL);
  ::kill(process_, SIGHUP);
  ASSERT_TRUE(eventually([&] { return node_.output().contains(kNothingReloaded); }));
  EXPECT_EQ(node_.put("/kv/a", "1")->status, 200);
  ::close(terminal_);
  EXPECT_EQ(wait(), 0);
}

TEST_F(ServerInATerminal, KeepsRunningUnderNohupWhenTerminalCloses) {
  start(SIG_IGN);
  ::close(terminal_);
  ASSERT_TRUE(eventually([&] { return node_.output().contains(kNothingReloaded); }));
  EXPECT_EQ(node_.put("/kv/a", "1")->status, 200);
  ::kill(process_, SIGTERM);
  EXPECT_EQ(wait(), 0);
}

}  // namespace
}  // namespace anchor::cluster::shutdown_test
