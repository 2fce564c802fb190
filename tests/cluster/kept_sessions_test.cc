#include <gtest/gtest.h>

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>

#include "cli/http/kept_sessions.h"
#include "tests/cli/run_cli.h"
#include "tests/cluster/harness/test_cluster.h"

// Sessions that one `anchorctl` process keeps for the next, with real servers.
namespace anchor::cluster::kept_sessions_test {
namespace {

using cli::ExitCode;
using cli::KeptSessions;

class KeptSession : public testing::Test {
 protected:
  void SetUp() override { ASSERT_TRUE(cluster_.start()); }

  cli::CliResult put(const std::string& value, const std::vector<std::string>& more = {}) {
    std::vector<std::string> words{"put", "key", value, "--endpoints", cluster_[0].http_address()};
    words.insert(words.end(), more.begin(), more.end());
    return cli::run_cli(words);
  }
  // Takes the session that was kept last. Retries, since another process may be using the list.
  cli::WriteSession take() {
    const auto id = cluster_[0].status()->at("cluster_id").get<std::string>();
    std::optional<cli::WriteSession> session;
    EXPECT_TRUE(eventually([&] { return (session = KeptSessions().take(id)).has_value(); }));
    return session.value_or(cli::WriteSession{});
  }
  static void put_back(const cli::WriteSession& session) {
    EXPECT_TRUE(eventually([&] { return KeptSessions().put_back(session); }));
  }
  std::string value() { return cluster_.leader().get("/kv/key")->body; }

  Cluster cluster_{1};
};

TEST_F(KeptSession, ReducesEachWriteToOneLogEntry) {
  constexpr std::uint64_t kCount = 50;
  ASSERT_EQ(put("first").code, ExitCode::kOk);
  const auto before = cluster_[0].status()->at("commit_index").get<std::uint64_t>();
  for (std::uint64_t i = 0; i < kCount; ++i) ASSERT_EQ(put("next").code, ExitCode::kOk);
  const auto after = cluster_[0].status()->at("commit_index").get<std::uint64_t>();
  EXPECT_GE(after - before, kCount);
  // Servers sometimes add log entries of their own.
  EXPECT_LT(after - before, kCount * 3 / 2);
}

// The session has an outdated sequence number, as on a virtual machine that was reset to a
// snapshot.
TEST_F(KeptSession, WithOutdatedSequenceNumberLosesNoWrites) {
  ASSERT_EQ(put("first").code, ExitCode::kOk);
  const cli::WriteSession old = take();
  put_back(old);
  ASSERT_EQ(put("second").code, ExitCode::kOk);
  take();
  put_back(old);
  const cli::CliResult third = put("third");
  EXPECT_EQ(third.code, ExitCode::kOk) << third.error;
  EXPECT_EQ(value(), "third");
  // That session has been closed by now.
  take();
  put_back(old);
  EXPECT_EQ(put("fourth").code, ExitCode::kOk);
  EXPECT_EQ(value(), "fourth");
  EXPECT_EQ(cluster_.leader().get("/kv/key")->header("Anchor-Version"), "4");
}

TEST_F(KeptSession, IsClosedIfItsLastAnswerHasValue) {
  ASSERT_EQ(put("secret").code, ExitCode::kOk);
  EXPECT_TRUE(put("second", {"--prev"}).out.contains("secret"));
  EXPECT_FALSE(KeptSessions().take(cluster_[0].status()->at("cluster_id").get<std::string>()));
}

TEST_F(KeptSession, IsReplacedWhenClosed) {
  ASSERT_EQ(put("first").code, ExitCode::kOk);
  const cli::WriteSession kept = take();
  put_back(kept);
  const auto closed =
      cluster_[0].request(io::HttpMethod::kDelete, "/session/" + std::to_string(kept.id));
  ASSERT_EQ(closed->status, 200);
  EXPECT_EQ(put("second").code, ExitCode::kOk);
  EXPECT_EQ(value(), "second");
}

TEST_F(KeptSession, ChecksConditionsAgainstCurrentValue) {
  ASSERT_EQ(put("first").code, ExitCode::kOk);
  EXPECT_EQ(put("second", {"--if-absent"}).code, ExitCode::kConditionFailed);
  EXPECT_EQ(value(), "first");
}

}  // namespace
}  // namespace anchor::cluster::kept_sessions_test
