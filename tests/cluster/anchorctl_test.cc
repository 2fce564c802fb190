#include <gtest/gtest.h>
#include <unistd.h>

#include <csignal>
#include <fstream>
#include <memory>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "tests/cluster/harness/test_cluster.h"
#include "tests/cluster/harness/window.h"
#include "tests/paths.h"

// The program anchorctl, with a cluster of real servers.
namespace anchor::cluster::anchorctl_test {
namespace {

class Anchorctl : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(cluster_.start()); }

  std::unique_ptr<Process> start(std::vector<std::string> words,
                                 const std::vector<std::string>& environment = {}) {
    std::string endpoints;
    for (const auto& node : cluster_.nodes()) endpoints += "," + node->http_address();
    words.insert(words.begin(), {"-q", "--endpoints", endpoints.substr(1)});
    return std::make_unique<Process>(
        words, output_path(),
        Surroundings{
            .program = program_path("anchorctl"), .environment = environment, .own_group = true});
  }
  std::string output_path() const { return cluster_.path_of("output"); }
  // Returns all complete lines that anchorctl has printed so far.
  std::vector<std::string> lines() const {
    std::ifstream file(output_path());
    std::vector<std::string> lines;
    for (std::string line; std::getline(file, line) && !file.eof();) lines.push_back(line);
    return lines;
  }
  bool prints(std::size_t count) const {
    return eventually([&] { return lines().size() >= count; });
  }
  bool is_held(const std::string& lock) {
    return start({"lock", lock, "--wait", "0s", "--", "true"})->wait() == Ended{.exit_code = 4};
  }

  Cluster cluster_;
};

TEST_F(Anchorctl, WatchHasNoGapsOrRepeatsWhileServersAreKilled) {
  const auto watch = start({"watch", "w/", "--prefix", "--rev", "1"});
  std::vector<std::string> expected;
  const auto write = [&] {
    // Each revision changes two keys, so that a connection can end between its events.
    const auto answer =
        cluster_.leader().request(io::HttpMethod::kPost, "/txn",
                                  {.body = R"({"success":[{"op":"put","key":"w/a","value":"1"},)"
                                           R"({"op":"put","key":"w/b","value":"2"}]})"});
    ASSERT_TRUE(answer.has_value());
    ASSERT_EQ(answer->status, 200) << answer->body;
    const auto revision = nlohmann::json::parse(answer->body).at("revision").dump();
    expected.push_back(revision + " put w/a 1");
    expected.push_back(revision + " put w/b 2");
  };
  for (const auto& node : cluster_.nodes()) {
    for (int i = 0; i < 10; ++i) ASSERT_NO_FATAL_FAILURE(write());
    ASSERT_TRUE(prints(expected.size() / 2));
    node->kill();
    ASSERT_TRUE(cluster_.wait_until_ready());
    for (int i = 0; i < 10; ++i) ASSERT_NO_FATAL_FAILURE(write());
    node->start();
    ASSERT_TRUE(cluster_.wait_until_ready());
  }
  ASSERT_TRUE(prints(expected.size()));
  EXPECT_EQ(lines(), expected);
}

// Returns false if the process has ended, even if its parent has not waited for it yet.
bool runs(const std::string& pid) {
  std::ifstream file("/proc/" + pid + "/cmdline");
  return file.peek() != std::ifstream::traits_type::eof();
}

// A shell that starts a worker process, prints the worker's PID and waits for it.
const std::string kWorker = "sleep 1000 & echo $!; wait";
// The shell that started this worker has ended, so the worker has no parent that waits for it.
const std::string kOrphan = "(sleep 1000 & echo $!); exec sleep 1000";

TEST_F(Anchorctl, LockEndsCommandAndItsProcessesWhenLost) {
  const auto lock = start({"lock", "job", "--ttl", "3s", "--", "sh", "-c", kOrphan});
  ASSERT_TRUE(prints(1));
  const std::string worker = lines()[0];
  // The command line is empty for a moment, while the shell's child executes `sleep`.
  EXPECT_TRUE(eventually([&] { return runs(worker); }));
  const auto leases = cluster_.leader().get("/lease");
  ASSERT_TRUE(leases.has_value());
  const auto id = nlohmann::json::parse(leases->body).at("leases").at(0).at("id").dump();
  ASSERT_TRUE(cluster_.leader().request(io::HttpMethod::kDelete, "/lease/" + id));
  EXPECT_EQ(lock->wait(), Ended{.exit_code = 1});
  EXPECT_TRUE(eventually([&] { return !runs(worker); }));
}

// A parent process may ignore SIGCHLD, and its children inherit that.
TEST_F(Anchorctl, LockNoticesEndOfCommandWhenSigchldIsIgnored) {
  Process lock({"--ignore-signal=CHLD", program_path("anchorctl"), "--endpoints",
                cluster_.nodes()[0]->http_address(), "lock", "job", "--", "sh", "-c", "exit 3"},
               output_path(), Surroundings{.program = "/usr/bin/env"});
  EXPECT_EQ(lock.wait(), Ended{.exit_code = 3});
}

TEST_F(Anchorctl, LockEndsCommandWhenNoServerAnswers) {
  const auto lock = start({"lock", "job", "--ttl", "2s", "--", "sh", "-c", kWorker});
  ASSERT_TRUE(prints(1));
  for (const auto& node : cluster_.nodes()) node->kill();
  EXPECT_EQ(lock->wait(), Ended{.exit_code = 1});
  EXPECT_TRUE(eventually([&] { return !runs(lines()[0]); }));
}

// The lock command is ended by each of these signals.
TEST_F(Anchorctl, LockLeavesNoProcessesBehind) {
  // This worker ignores the signals.
  const std::string stubborn =
      "sh -c 'trap \"\" INT TERM; echo $$; while :; do sleep 0.05; done' & wait";
  // This shell reports success after a signal.
  const std::string calm = "trap 'exit 0' INT TERM; sleep 1000 & echo $!; wait";
  for (const int signal : {SIGKILL, SIGTERM, SIGINT}) {
    for (const std::string& command : {kWorker, kOrphan, stubborn, calm}) {
      const std::size_t before = lines().size();
      // A killed holder keeps its lock until the lease expires. Only the first is waited for.
      const std::string name = "job" + std::to_string(signal == SIGKILL ? before : 0);
      const auto lock = start({"lock", name, "--ttl", "2s", "--", "sh", "-c", command});
      ASSERT_TRUE(prints(before + 1));
      const std::string worker = lines()[before];
      // Repeat the signal: a shell that is between two commands continues after a SIGINT.
      EXPECT_TRUE(eventually([&] {
        lock->signal(signal);
        return lock->wait(100ms).has_value();
      }));
      if (signal == SIGKILL) {
        EXPECT_TRUE(eventually([&] { return !runs(worker); }));
      } else {
        // The lock is free now, so the next holder may already start.
        EXPECT_FALSE(runs(worker)) << command;
      }
    }
  }
}

// anchorctl must renew its lease in time, by the machine's clock.
using AnchorctlAlone = Anchorctl;

TEST_F(AnchorctlAlone, KeepaliveContinuesWithoutLeader) {
  const auto granted = cluster_.leader().request(io::HttpMethod::kPost, "/lease?ttl=1s");
  ASSERT_TRUE(granted.has_value());
  const std::string id = nlohmann::json::parse(granted->body).at("id").dump();
  const auto keeper = start({"lease", "keepalive", id, "--forever"});
  ASSERT_TRUE(prints(1));
  for (const auto& node : cluster_.nodes()) node->kill();
  // This is longer than the TTL, but a lease only expires while there is a leader.
  EXPECT_EQ(keeper->wait(2s), std::nullopt);
  for (const auto& node : cluster_.nodes()) node->start();
  // wait_until_ready() would advance the servers' clock, and so use up the lease.
  for (const auto& node : cluster_.nodes())
    ASSERT_TRUE(eventually([&] { return node->is_ready(); }));
  EXPECT_EQ(keeper->wait(2s), std::nullopt);
  EXPECT_EQ(cluster_.leader().get("/lease/" + id)->status, 200);
  ASSERT_TRUE(cluster_.leader().request(io::HttpMethod::kDelete, "/lease/" + id));
  EXPECT_EQ(keeper->wait(), Ended{.exit_code = 3});
}

// With standard error closed, the saved file could be opened as descriptor 2, where debug output
// goes.
TEST_F(Anchorctl, DebugOutputDoesNotDamageSavedFile) {
  const std::string file = cluster_.path_of("saved");
  const std::string program = program_path("anchorctl");
  const auto run = [&](const std::string& line) {
    Process shell({"-c", line}, output_path(), Surroundings{.program = "/bin/sh"});
    return shell.wait();
  };
  EXPECT_EQ(run(program + " --debug snapshot save " + file + " --endpoints " +
                cluster_[0].http_address() + " 2>&-"),
            Ended{.exit_code = 0});
  EXPECT_EQ(run(program + " snapshot inspect " + file), Ended{.exit_code = 0});
}

TEST_F(Anchorctl, LockForwardsSignalsAndStaysHeld) {
  const std::vector<std::pair<int, std::string>> signals{
      {SIGHUP, "HUP"},    {SIGUSR1, "USR1"},   {SIGUSR2, "USR2"}, {SIGALRM, "ALRM"},
      {SIGCONT, "CONT"},  {SIGABRT, "ABRT"},   {SIGPIPE, "PIPE"}, {SIGPWR, "PWR"},
      {SIGURG, "URG"},    {SIGWINCH, "WINCH"}, {SIGIO, "IO"},     {SIGPROF, "PROF"},
      {SIGRTMIN, "RTMIN"}};
  std::string command;
  for (const auto& [number, name] : signals) command += "trap 'echo " + name + "' " + name + "; ";
  command += "echo ready; while :; do sleep 0.01; done";
  const auto lock = start({"lock", "job", "--", "bash", "-c", command});
  ASSERT_TRUE(prints(1));
  std::vector<std::string> expected{"ready"};
  for (const auto& [number, name] : signals) {
    lock->signal(number);
    expected.push_back(name);
    ASSERT_TRUE(prints(expected.size())) << name;
  }
  EXPECT_EQ(lines(), expected);
  EXPECT_TRUE(is_held("job"));
  lock->signal(SIGTERM);
  EXPECT_EQ(lock->wait(), Ended{.exit_code = 128 + SIGTERM});
  EXPECT_FALSE(is_held("job"));
}

// Returns the state in /proc: "T" if the process is stopped, "S" if it sleeps.
std::string state_of(const std::string& pid) {
  std::ifstream file("/proc/" + pid + "/stat");
  std::string id;
  std::string name;
  std::string state;
  file >> id >> name >> state;
  return state;
}

TEST_F(Anchorctl, LockPausesCommandAndStaysHeld) {
  const auto lock = start({"lock", "job", "--", "sh", "-c", "echo $$; exec sleep 1000"});
  ASSERT_TRUE(prints(1));
  const std::string worker = lines()[0];
  lock->signal(SIGTSTP);
  EXPECT_TRUE(eventually([&] { return state_of(worker) == "T"; }));
  EXPECT_TRUE(is_held("job"));
  lock->signal(SIGCONT);
  EXPECT_TRUE(eventually([&] { return state_of(worker) == "S"; }));
}

// A stopped process does not renew its lock.
TEST_F(Anchorctl, StoppedLockEndsCommandBeforeNextHolderStarts) {
  for (const std::string& command : {kWorker, kOrphan}) {
    const std::size_t before = lines().size();
    const auto lock = start({"lock", "job", "--ttl", "2s", "--", "sh", "-c", command});
    ASSERT_TRUE(prints(before + 1));
    const std::string worker = lines()[before];
    lock->signal(SIGSTOP);
    EXPECT_EQ(start({"lock", "job", "--", "true"})->wait(), Ended{.exit_code = 0});
    EXPECT_FALSE(runs(worker));
    lock->signal(SIGCONT);
    EXPECT_EQ(lock->wait(), Ended{.exit_code = 1});
  }
}

// The library stops anchorctl as soon as it has started the guard, before it can give any order.
TEST_F(Anchorctl, LockThatIsStoppedAtOnceEndsCommandBeforeNextHolderStarts) {
  const auto lock = start({"lock", "job", "--ttl", "2s", "--", "sh", "-c", kWorker},
                          preloading({"tests/libstop_after_fork.so"}));
  ASSERT_TRUE(prints(1));
  EXPECT_EQ(start({"lock", "job", "--", "true"})->wait(), Ended{.exit_code = 0});
  EXPECT_FALSE(runs(lines()[0]));
  lock->signal(SIGCONT);
  EXPECT_EQ(lock->wait(), Ended{.exit_code = 1});
}

TEST_F(AnchorctlAlone, LockEndsCommandWhenMachineWasSuspendedForTooLong) {
  const std::string slept = cluster_.path_of("slept");
  const auto lock = start({"lock", "job", "--ttl", "2s", "--", "sh", "-c", kWorker},
                          preloading({"tests/libslept_clock.so"}, {"SLEPT_FILE=" + slept}));
  ASSERT_TRUE(prints(1));
  // The lock is renewed, so it lasts longer than its TTL.
  EXPECT_EQ(lock->wait(3s), std::nullopt);
  std::ofstream(slept).close();
  EXPECT_EQ(lock->wait(), Ended{.exit_code = 1});
  EXPECT_FALSE(runs(lines()[0]));
}

std::size_t count(std::string_view text, std::string_view words) {
  std::size_t found = 0;
  for (std::size_t at = text.find(words); at != text.npos; at = text.find(words, at + 1)) ++found;
  return found;
}

TEST_F(Anchorctl, LockReturnsTerminalToShellAfterCtrlZ) {
  const Window window("bash --norc -i");
  window.resize(300, 30);  // so that no line wraps
  window.type(program_path("anchorctl") + " --endpoints " + cluster_[0].http_address() +
              " lock job -- sh -c 'echo begun with $((40 + 2)); sleep 1000'");
  window.press("Enter");
  ASSERT_TRUE(window.shows("begun with 42")) << window.text();
  window.press("C-z");
  EXPECT_TRUE(window.shows("Stopped")) << window.text();
  const std::size_t before = count(window.text(), " lock job ");
  window.type("fg; echo ended with $?");
  window.press("Enter");
  // The shell prints the command again when it resumes it.
  EXPECT_TRUE(eventually([&] { return count(window.text(), " lock job ") > before; }))
      << window.text();
  window.press("C-c");
  EXPECT_TRUE(window.shows("ended with 130")) << window.text();
}

TEST_F(Anchorctl, LockIsReleasedWhenSignalEndsCommand) {
  const auto lock = start({"lock", "job", "--", "sh", "-c",
                           "trap 'exit 9' TERM; echo ready; while :; do sleep 0.01; done"});
  ASSERT_TRUE(prints(1));
  lock->signal(SIGTERM);
  EXPECT_EQ(lock->wait(), Ended{.exit_code = 9});
  const auto next = start({"lock", "job", "--wait", "0s", "--", "true"});
  EXPECT_EQ(next->wait(), Ended{.exit_code = 0});
}

TEST_F(Anchorctl, ExitsWith130WhenInterrupted) {
  ASSERT_TRUE(cluster_.leader().put("/kv/a", "1"));
  const auto watch = start({"watch", "a", "--rev", "1"});
  ASSERT_TRUE(prints(1));
  watch->signal(SIGINT);
  EXPECT_EQ(watch->wait(), Ended{.exit_code = 130});
}

}  // namespace
}  // namespace anchor::cluster::anchorctl_test
