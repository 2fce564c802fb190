#include "cli/command/escapes.h"

#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <sstream>

#include "tests/cli/fake_node.h"
#include "tests/cli/run_cli.h"

namespace anchor::cli::escapes_test {
namespace {

// Clears the screen with C0 and with C1, and reverses the direction.
const std::string kHostile =
    "a\x1b[2J\xc2\x9b"
    "2J\xe2\x80\xae"
    "b";

std::string output_of(const std::vector<std::string>& words, bool on_terminal) {
  const nlohmann::json item{{"key", kHostile}, {"value", kHostile}, {"lease", 0}};
  const FakeNode node([&](const io::HttpRequest& request) {
    if (request.target.starts_with("/kv/k")) {
      return response(200, kHostile,
                      {{"Anchor-Revision", "2"},
                       {"Anchor-Create-Revision", "2"},
                       {"Anchor-Mod-Revision", "2"},
                       {"Anchor-Version", "1"},
                       {"Anchor-Lease", "0"},
                       {"ETag", "\"2\""}});
    }
    return response(
        200,
        nlohmann::json{{"revision", 2}, {"count", 1}, {"more", false}, {"kvs", {item}}}.dump());
  });
  std::istringstream in;
  std::ostringstream out;
  Console console{.in = in, .out = out, .error = out, .out_is_terminal = on_terminal};
  std::vector<std::string> all = words;
  all.insert(all.end(), {"--endpoints", node.endpoint()});
  EXPECT_EQ(run(all, {}, console), ExitCode::kOk) << out.str();
  return out.str();
}

TEST(Escapes, NoVerbSendsStoredSequenceToTerminal) {
  for (const std::vector<std::string>& words :
       std::vector<std::vector<std::string>>{{"get", "k"},
                                             {"get", "k", "-o", "raw"},
                                             {"get", "k", "-o", "json"},
                                             {"get", "a", "--prefix"},
                                             {"get", "a", "--prefix", "-o", "raw"},
                                             {"get", "a", "--prefix", "-o", "json"},
                                             {"ls"},
                                             {"export"},
                                             {"export", "--format", "csv"},
                                             {"export", "--format", "consul"}}) {
    const std::string shown = output_of(words, true);
    EXPECT_EQ(shown.find_first_of("\x1b\x9b\xae"), std::string::npos)
        << testing::PrintToString(words);
    EXPECT_TRUE(shown.contains("2J")) << shown;
  }
}

TEST(Escapes, PipesGetExactValuesAndEscapedLists) {
  EXPECT_EQ(output_of({"get", "k"}, false), kHostile + "\n");
  EXPECT_EQ(output_of({"get", "a", "--prefix", "-o", "raw"}, false), kHostile);
  EXPECT_TRUE(output_of({"ls"}, false).starts_with(R"(a\x1b[2J\xc2\x9b2J\xe2\x80\xaeb)"));
  EXPECT_EQ(nlohmann::json::parse(output_of({"export"}, true)).at("value"), kHostile);
}

TEST(Escapes, KeysThatLookAlikeDiffer) {
  std::stringstream stream;
  Console pipe{.in = stream, .out = stream, .error = stream};
  EXPECT_EQ(cell_text("port\r", pipe), R"(port\x0d)");
  EXPECT_EQ(cell_text("a port  ", pipe), R"(a port\x20\x20)");
  EXPECT_EQ(cell_text(" ", pipe), R"(\x20)");
  for (const char* exact : {"C:\\dir", "größe", "latin\xe9", "zero\u200bwidth"})
    EXPECT_EQ(cell_text(exact, pipe), exact);
  EXPECT_EQ(printable("latin\xe9 zero\u200bwidth"), R"(latin\xe9 zero\xe2\x80\x8bwidth)");
  EXPECT_EQ(for_terminal("a\tb\r\nc\rd\n"), "a\tb\r\nc\\x0dd\n");
}

}  // namespace
}  // namespace anchor::cli::escapes_test
