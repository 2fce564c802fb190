#include <gtest/gtest.h>

#include <atomic>
#include <iostream>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "tests/cli/run_cli.h"
#include "tests/cluster/harness/test_cluster.h"

namespace anchor::cluster::exactly_once_test {
namespace {

using cli::CliResult;
using cli::ExitCode;

// Threads that write one key with `anchorctl put` in a loop, and record the results.
class Writers {
 public:
  explicit Writers(const Cluster& cluster) {
    std::string all;
    for (const auto& node : cluster.nodes()) all += (all.empty() ? "" : ",") + node->http_address();
    // A client that knows only one server must find the others if that one is killed during a
    // write.
    for (const auto& node : cluster.nodes()) begin(node->http_address());
    for (int i = 0; i < 5; ++i) begin(all);
  }
  ~Writers() { stop(); }
  Writers(const Writers&) = delete;
  Writers& operator=(const Writers&) = delete;

  void stop() {
    stopping_ = true;
    for (std::thread& thread : threads_) {
      if (thread.joinable()) thread.join();
    }
  }
  int written_count() const { return written_count_; }
  // Returns the number of writes that were repeated after an unknown outcome.
  int repeated_count() const { return repeated_count_; }

  // Requires: stop() was called.
  const std::set<std::string>& revisions() const { return revisions_; }
  const std::vector<std::string>& surprises() const { return surprises_; }

 private:
  void begin(const std::string& endpoints) {
    threads_.emplace_back([this, endpoints] {
      while (!stopping_) {
        take(cli::run_cli({"put", "counter", "x", "--endpoints", endpoints, "--timeout", "60s"}));
      }
    });
  }
  void take(const CliResult& result) {
    const std::lock_guard lock(mutex_);
    if (result.code == ExitCode::kOk) {
      revisions_.insert(result.out);
      ++written_count_;
      if (result.error.contains("outcome unknown")) ++repeated_count_;
    } else if (result.code != ExitCode::kUnreachable) {  // its only server is down
      surprises_.push_back(result.error);
    }
  }

  std::atomic<bool> stopping_ = false;
  std::atomic<int> written_count_ = 0;
  std::atomic<int> repeated_count_ = 0;
  std::mutex mutex_;
  std::set<std::string> revisions_;
  std::vector<std::string> surprises_;
  std::vector<std::thread> threads_;
};

TEST(ExactlyOnce, AnchorctlWritesAreAppliedWhileLeadersAreKilled) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  Writers writers(cluster);
  int killed_count = 0;
  while (writers.repeated_count() < 10) {
    ASSERT_LT(killed_count, 50) << "no write had an unknown outcome when a leader was killed";
    const int wanted = writers.written_count() + 50;
    ASSERT_TRUE(eventually([&] { return writers.written_count() >= wanted; }));
    Node& killed = cluster.leader();
    killed.kill();
    ++killed_count;
    killed.start();
    ASSERT_TRUE(cluster.wait_until_ready());
  }
  writers.stop();

  EXPECT_EQ(writers.surprises(), std::vector<std::string>());
  const auto counter = cluster.leader().get("/kv/counter");
  ASSERT_TRUE(counter.has_value());
  EXPECT_EQ(counter->header("Anchor-Version"), std::to_string(writers.written_count()));
  EXPECT_EQ(std::ssize(writers.revisions()), writers.written_count());
  std::cout << writers.written_count() << " writes took effect once, " << writers.repeated_count()
            << " of them sent again, while " << killed_count << " leaders were killed\n";
}

}  // namespace
}  // namespace anchor::cluster::exactly_once_test
