#include <gtest/gtest.h>

#include "tests/cli/fake_node.h"
#include "tests/cli/run_cli.h"

namespace anchor::cli::compression_test {
namespace {

constexpr const char* kState = R"({"enabled": true, "available": true, "revision": 900,
    "keys": 1200, "compressed_values": 1000, "store_bytes": 10485760, "stored_bytes": 2097152,
    "history_bytes": 2048, "history_stored_bytes": 2048, "excluded": [{"prefix": "a,b"}],
    "hidden_prefixes": 0, "dictionaries": [
      {"number": 1, "bytes": 1024, "state": "retired", "values": 0, "compact_revision": 901},
      {"number": 3, "bytes": 2048, "state": "current", "values": 1000}]})";

CliResult run_at(const FakeNode& node, std::vector<std::string> words) {
  words.insert(words.begin(), {"compression", "--endpoints", node.endpoint()});
  return run_cli(words);
}

TEST(CompressionVerb, ShowsSizesDictionariesAndWhatFreesRetiredOnes) {
  const FakeNode node(response(200, kState));
  const CliResult result = run_at(node, {});
  EXPECT_EQ(result.out,
            "compression        on\n"
            "compressed values  1,000 of 1,200\n"
            "data               10 MiB, stored as 2 MiB (20%)\n"
            "history            2 KiB\n"
            "excluded           a,b\n"
            "\n"
            "DICTIONARY   SIZE  STATE    VALUES  USE\n"
            "         1  1 KiB  retired       0  only the history needs it\n"
            "         3  2 KiB  current   1,000  compresses new values\n");
  EXPECT_TRUE(result.error.contains("write any key, then run 'anchorctl compact 901'"))
      << result.error;
}

TEST(CompressionVerb, SendsOnlyChangedPrefixesFromFeatureLevel8) {
  const FakeNode node(response(200, R"({"enabled": true, "feature_level": 8,
      "excluded": [{"prefix": "a"}, {"prefix": "b"}]})"));
  EXPECT_EQ(run_at(node, {"--exclude", "c", "--include", "a"}).code, ExitCode::kOk);
  EXPECT_EQ(node.requests().at(1),
            R"(POST /compression/excluded [{"add":[{"prefix":"c"}],"remove":[{"prefix":"a"}]}])");
  EXPECT_EQ(run_at(node, {"--include", "d"}).code, ExitCode::kNotFound);
  EXPECT_EQ(run_at(node, {"--exclude", ""}).code, ExitCode::kUsage);
}

}  // namespace
}  // namespace anchor::cli::compression_test
