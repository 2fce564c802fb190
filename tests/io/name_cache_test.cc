#include "io/net/name_cache.h"

#include <gtest/gtest.h>

#include <atomic>
#include <deque>
#include <memory>
#include <mutex>
#include <semaphore>
#include <thread>

namespace anchor::io::name_cache_test {
namespace {

// A name server that answers when the test lets it.
struct NameServer {
  void answer(Result<IpAddresses> next) {
    const std::lock_guard lock(mutex);
    answers.push_back(std::move(next));
    ready.release();
  }
  Result<IpAddresses> look_up() {
    ++questions;
    ready.acquire();
    const std::lock_guard lock(mutex);
    Result<IpAddresses> next = std::move(answers.front());
    answers.pop_front();
    return next;
  }

  std::mutex mutex;
  std::counting_semaphore<> ready{0};
  std::deque<Result<IpAddresses>> answers;
  std::atomic<int> questions = 0;
};

class NameCacheTest : public testing::Test {
 protected:
  // Ends the lookup that may still wait.
  ~NameCacheTest() override { server_->answer(failure("the test has ended")); }

  Result<IpAddresses> wait() { return names_.wait_for("db1", 60s).value(); }

  std::shared_ptr<NameServer> server_ = std::make_shared<NameServer>();
  NameCache names_{100ms, [server = server_](const std::string&) { return server->look_up(); }};
};

TEST_F(NameCacheTest, LookupOutlastsCallersThatGiveUp) {
  for (int attempt = 0; attempt < 3; ++attempt) EXPECT_FALSE(names_.wait_for("db1", 10ms));
  EXPECT_EQ(names_.trouble("db1"),
            "cannot resolve db1 (DNS): the name server has not answered yet");
  EXPECT_LE(server_->questions, 1);
  server_->answer(IpAddresses{"10.0.0.1"});
  EXPECT_EQ(wait(), IpAddresses{"10.0.0.1"});
  EXPECT_EQ(names_.trouble("db1"), "");
}

TEST_F(NameCacheTest, KeepsLastAddressWhileNameServerIsSilentOrFails) {
  server_->answer(IpAddresses{"10.0.0.1"});
  ASSERT_TRUE(wait());
  std::this_thread::sleep_for(200ms);
  EXPECT_EQ(wait(), IpAddresses{"10.0.0.1"});
  server_->answer(failure("temporary failure"));
  while (names_.trouble("db1").empty()) EXPECT_EQ(wait(), IpAddresses{"10.0.0.1"});
  EXPECT_EQ(wait(), IpAddresses{"10.0.0.1"});
  EXPECT_TRUE(names_.trouble("db1").ends_with("temporary failure; using its last known address"));
  server_->answer(IpAddresses{"10.0.0.2"});
  while (wait() != IpAddresses{"10.0.0.2"}) std::this_thread::yield();
}

TEST(NameCache, FailsForNameThatNeverHadAddress) {
  NameCache names(1s, [](const std::string&) { return failure("unknown name"); });
  EXPECT_EQ(names.wait_for("db1", 60s).value().error().message, "unknown name");
}

}  // namespace
}  // namespace anchor::io::name_cache_test
