#include <gtest/gtest.h>

#include "tests/cli/fake_node.h"
#include "tests/cli/run_cli.h"

namespace anchor::cli::settings_test {
namespace {

TEST(Settings, AcceptsUnits) {
  FakeNode node(response(200, R"({"quota_bytes":10737418240,"session_ttl_ms":300000})"));
  const CliResult result = run_cli({"settings", "quota_bytes=10GiB", "session_ttl_ms=5m",
                                    "lease_count=7", "--endpoints", node.endpoint()});
  EXPECT_EQ(result.out, "quota_bytes     10737418240\nsession_ttl_ms       300000\n");
  EXPECT_EQ(node.requests(),
            std::vector<std::string>{R"(PUT /settings [{"quota_bytes":10737418240,)"
                                     R"("session_ttl_ms":300000,"lease_count":7}])"});
}

TEST(Settings, SwitchesCompressionByWordOrNumber) {
  FakeNode node(response(200, "{}"));
  for (const char* word : {"compression=on", "compression=off", "compression=1"})
    EXPECT_EQ(run_cli({"settings", word, "--endpoints", node.endpoint()}).code, ExitCode::kOk);
  const std::string on = R"(PUT /settings [{"compression":1}])";
  EXPECT_EQ(node.requests(),
            (std::vector<std::string>{on, R"(PUT /settings [{"compression":0}])", on}));
  EXPECT_EQ(run_cli({"settings", "compression=much"}).code, ExitCode::kUsage);
}

TEST(Settings, WarnsOfOlderAgentsBeforeLevel8AndAsksOnlyOnATerminal) {
  FakeNode node(response(200, "{}"));
  const std::vector<std::string> raise{"settings", "feature_level=8", "--endpoints",
                                       node.endpoint()};
  EXPECT_EQ(run_cli(raise).code, ExitCode::kUsage);
  EXPECT_TRUE(node.requests().empty());
  const CliResult in_script = run_cli(raise, "");
  EXPECT_EQ(in_script.code, ExitCode::kOk);
  EXPECT_TRUE(in_script.error.starts_with("warning: backup agents")) << in_script.error;
  EXPECT_TRUE(in_script.error.contains("0.5.0 cannot follow feature level 8")) << in_script.error;
}

TEST(Settings, AsksWithoutWarningBeforeLevelsThatAllAgentsFollow) {
  FakeNode node(response(200, "{}"));
  for (const char* level : {"feature_level=6", "feature_level=7"}) {
    const std::vector<std::string> raise{"settings", level, "--endpoints", node.endpoint()};
    EXPECT_EQ(run_cli(raise).code, ExitCode::kUsage);
    EXPECT_EQ(run_cli(raise, "").error, "");
  }
}

TEST(Settings, RefusesInvalidSettings) {
  for (const char* word : {"quota_bytes", "=5", "quota_bytes=much", "session_ttl_ms=5MiB"}) {
    EXPECT_EQ(run_cli({"settings", word}).code, ExitCode::kUsage) << word;
  }
  EXPECT_EQ(run_cli({"settings", "a=1", "a=2"}).code, ExitCode::kUsage);
}

TEST(Settings, LetsServerCheckNamesOfSettings) {
  FakeNode node(error_response(400, "bad_request"));
  EXPECT_EQ(run_cli({"settings", "\xff=1", "--endpoints", node.endpoint()}).code, ExitCode::kUsage);
  const CliResult result = run_cli({"settings", "bogus=1", "--endpoints", node.endpoint()});
  EXPECT_EQ(result.code, ExitCode::kUsage);
  EXPECT_TRUE(result.error.contains("hint: 'anchorctl settings' shows")) << result.error;
}

}  // namespace
}  // namespace anchor::cli::settings_test
