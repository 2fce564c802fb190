#include "cli/verbs/command_line.h"

#include <gtest/gtest.h>

#include <ranges>

#include "cli/verbs/verbs.h"
#include "tests/cli/fake_node.h"
#include "tests/cli/run_cli.h"
#include "tests/paths.h"

namespace anchor::cli::command_line_test {
namespace {

using Words = std::vector<std::string>;

GlobalOptions global_options(const Words& words, const Environment& environment = {}) {
  CommandLine command_line(environment);
  const auto invocation = command_line.parse(words);
  if (invocation) return invocation->options;
  ADD_FAILURE() << invocation.error().text;
  return {};
}

// Returns the request that the command sends to a node.
std::string asked(Words words) {
  FakeNode node(error_response(404, "not_found"));
  words.insert(words.begin(), {"--endpoints", node.endpoint()});
  const CliResult result = run_cli(words, "piped");
  const auto requests = node.requests();
  EXPECT_EQ(requests.size(), 1U) << result.error;
  return requests.empty() ? "" : requests[0];
}

// Returns the first line of the error message; empty if the command line is valid.
std::string complaint(const Words& words, const Environment& environment = {}) {
  CommandLine command_line(environment);
  const auto invocation = command_line.parse(words);
  if (invocation) return "";
  EXPECT_EQ(invocation.error().code, ExitCode::kUsage);
  return invocation.error().text.substr(0, invocation.error().text.find('\n'));
}

TEST(CommandLine, HasDefaults) {
  const GlobalOptions global = global_options({"get", "a"});
  EXPECT_EQ(global.endpoints, (Words{"127.0.0.1:8001", "127.0.0.1:10001"}));
  EXPECT_EQ(global.format, OutputFormat::kTable);
  EXPECT_EQ(global.timeout, 5s);
}

TEST(CommandLine, TakesFlagsBeforeAndAfterTheVerb) {
  for (const Words& words :
       {Words{"-o", "json", "--timeout", "1s", "--endpoints", "h:1", "-q", "get", "a"},
        Words{"get", "-o", "json", "--timeout=1s", "a", "--endpoints=h:1", "-q"}}) {
    const GlobalOptions global = global_options(words);
    EXPECT_EQ(global.format, OutputFormat::kJson);
    EXPECT_EQ(global.timeout, 1s);
    EXPECT_EQ(global.endpoints, Words{"h:1"});
    EXPECT_TRUE(global.quiet);
  }
}

TEST(CommandLine, PrefersTheFlagToTheEnvironment) {
  const Environment environment{{"ANCHOR_ENDPOINTS", "b:2,c:3"}};
  EXPECT_EQ(global_options({"status"}, environment).endpoints, (Words{"b:2", "c:3"}));
  EXPECT_EQ(global_options({"status", "--endpoints", "a:1"}, environment).endpoints, Words{"a:1"});
  EXPECT_TRUE(complaint({"status"}, {{"ANCHOR_ENDPOINTS", "b"}}).contains("ANCHOR_ENDPOINTS"));
}

TEST(CommandLine, AcceptsKeysThatLookLikeVerbsOrFlags) {
  EXPECT_EQ(asked({"del", "put"}), "DELETE /kv/put");
  EXPECT_EQ(asked({"del", "del"}), "DELETE /kv/del");
  EXPECT_EQ(asked({"del", "--", "-x"}), "DELETE /kv/-x");
  EXPECT_EQ(asked({"del", "[a,b]"}), "DELETE /kv/%5Ba%2Cb%5D");
  EXPECT_EQ(asked({"put", "status", "version"}), "PUT /kv/status [version]");
  EXPECT_EQ(asked({"put", "a", "++"}), "PUT /kv/a [++]");
}

TEST(CommandLine, DistinguishesEmptyValueFromMissingValue) {
  EXPECT_EQ(asked({"put", "a"}), "PUT /kv/a [piped]");
  EXPECT_EQ(asked({"put", "a", ""}), "PUT /kv/a");
  EXPECT_EQ(asked({"put", "a", "--", "-5"}), "PUT /kv/a [-5]");
  EXPECT_EQ(asked({"put", "a", "--", "--x="}), "PUT /kv/a [--x=]");
  EXPECT_TRUE(complaint({"put", "a", "--endpoints=", "b"}).starts_with("anchorctl: --endpoints"));
}

// Older servers accept only durations with one unit.
TEST(CommandLine, SendsDurationsInOneUnit) {
  EXPECT_EQ(asked({"put", "a", "1", "--ttl", "1h30m"}), "PUT /kv/a?ttl=90m [1]");
  EXPECT_EQ(asked({"lease", "grant", "1.5s"}), "POST /lease?ttl=1500ms");
  EXPECT_EQ(asked({"ls", "--consistency", "stale", "--max-staleness", "1m1s"}),
            "GET /kv/?prefix=&limit=1000&keys=true&consistency=stale&max_staleness=61s");
}

TEST(CommandLine, ReadsNumbersWithLeadingZeroAsDecimal) {
  EXPECT_EQ(asked({"put", "a", "1", "--if-rev", "010"}), "PUT /kv/a If-Match: \"10\" [1]");
}

TEST(CommandLine, RefusesInvalidCommandLines) {
  for (const Words& words : std::vector<Words>{
           {},
           {"fetch", "a"},
           {"get"},
           {"get", ""},
           {"get", "a", "b", "--prefix"},
           {"get", "a", "b", "-o", "raw"},
           {"get", "a", ""},
           {"get", "a", "--file", "x"},
           {"get", "a", "--consistency", "linear"},
           {"get", "a", "--max-staleness", "1s"},
           {"get", "a", "--consistency", "stale", "--max-staleness", "1"},
           {"get", "a", "--min-revision", "x"},
           {"get", "a", "-o", "yaml"},
           {"get", "a", "--timeout", "5"},
           {"get", "a", "--timeout", "0s"},
           {"get", "a", "--timeout", "1s", "--timeout", "2s"},
           {"get", "a", "--endpoints", "a"},
           {"put", "a", "1", "--if-rev", "0"},
           {"put", "a", "1", "--if-rev", "x"},
           {"put", "a", "1", "--if-rev", "9007199254740992"},
           {"put", "a", "1", "--if-rev", "1", "--if-absent"},
           {"put", "a", "1", "--file", "f"},
           {"put", "a", "1", "--ttl", "0s"},
           {"lease", "grant", "1ms"},
           {"del", "a", "--if-absent"},
           {"status", "a"},
           {"watch", "a", "--count", "0"},
           {"bench"},
           {"bench", "delete"},
           {"bench", "put", "--clients", "0"},
           {"bench", "put", "--clients", "2", "--connections", "3"},
           {"bench", "put", "--value-bytes", "1048577"},
           {"bench", "put", "--rate", "0"},
           {"bench", "put", "--ratio", "0.5"},
           {"bench", "mixed", "--ratio", "1.1"},
           {"bench", "mixed", "--ratio", "nan"},
           {"bench", "put", "-o", "raw"},
       }) {
    EXPECT_TRUE(complaint(words).starts_with("anchorctl: "))
        << testing::PrintToString(words) << ": " << complaint(words);
  }
}

TEST(CommandLine, NamesFlagWithInvalidValue) {
  EXPECT_EQ(complaint({"put", "a", "1", "--if-rev", "x"}),
            "anchorctl: --if-rev: 'x' is not a number from 1 to 9007199254740991");
  EXPECT_EQ(
      complaint({"get", "a", "--timeout", "5"}),
      "anchorctl: --timeout: '5' is not a duration such as 300ms, 1.5s, 1h30m or 1d, from 1ms "
      "to 1d");
}

TEST(CommandLine, NamesUnknownVerb) {
  EXPECT_EQ(complaint({"fetch", "a"}), "anchorctl: unknown verb 'fetch'");
  EXPECT_EQ(complaint({"-o", "json", "fetch"}), "anchorctl: unknown verb 'fetch'");
  EXPECT_EQ(complaint({"cluster", "healht"}),
            "anchorctl: unknown verb 'cluster healht'; did you mean 'cluster health'?");
  EXPECT_EQ(complaint({"gte", "a"}), "anchorctl: unknown verb 'gte'; did you mean 'get'?");
  EXPECT_EQ(complaint({"delete", "a"}), "anchorctl: unknown verb 'delete'; did you mean 'del'?");
  EXPECT_EQ(complaint({"promote", "n4"}),
            "anchorctl: unknown verb 'promote'; did you mean 'member promote'?");
  EXPECT_EQ(complaint({}), "anchorctl: the verb is missing");
  EXPECT_EQ(complaint({"session"}), "anchorctl: the verb is missing; one of: open, close");
  // The help of the whole program would hide the mistake.
  EXPECT_EQ(complaint({"gte", "--help"}), complaint({"gte"}));
  EXPECT_EQ(complaint({"help", "gte"}), complaint({"gte"}));
}

TEST(CommandLine, SuggestsVerbsForNamesFromOtherPrograms) {
  const auto meant = [](const Words& words) {
    const std::string text = complaint(words);
    return text.substr(text.find(';') + 1);
  };
  EXPECT_EQ(meant({"set", "a", "1"}), " did you mean 'put'?");
  EXPECT_EQ(meant({"list"}), " did you mean 'ls'?");
  EXPECT_EQ(meant({"rm", "a"}), " did you mean 'del'?");
  EXPECT_EQ(meant({"member", "ls"}), " did you mean 'member list'?");
  EXPECT_EQ(meant({"member", "delete", "n1"}), " did you mean 'member remove'?");
  EXPECT_EQ(meant({"undo", "app/"}), " did you mean 'revert'?");
  EXPECT_EQ(meant({"move-leader", "n2"}), " did you mean 'cluster transfer'?");
  EXPECT_EQ(meant({"snapshot", "status", "file"}), " did you mean 'snapshot inspect'?");
}

TEST(CommandLine, ExplainsUnexpectedWords) {
  EXPECT_EQ(complaint({"put", "greeting", "hello", "world"}),
            "anchorctl: unexpected word 'world'; text with spaces needs quotes");
  EXPECT_EQ(complaint({"get", "-x"}),
            "anchorctl: unknown flag '-x'; put -- before a key or a value that begins with '-'");
}

TEST(CommandLine, DoubleDashHidesNoMistake) {
  EXPECT_EQ(complaint({"run", "--env", "a/", "--env", "b/", "--", "true"}),
            "anchorctl: --env may be given only once");
  EXPECT_EQ(complaint({"get", "a", "--timeout", "1s", "--timeout", "2s"}),
            "anchorctl: --timeout may be given only once");
  EXPECT_EQ(complaint({"put", "--", "a", "1", "-2"}),
            "anchorctl: unexpected word '-2'; text with spaces needs quotes");
  EXPECT_TRUE(complaint({"put", "-x", "--", "a", "1"}).contains("unknown flag '-x'"));
  EXPECT_EQ(complaint({"revert", "--", "-a"}), "anchorctl: --to is required");
}

TEST(CommandLine, NamesUnknownFlagAndSuggestsSimilarOne) {
  EXPECT_EQ(complaint({"put", "a", "1", "--if-rve", "7"}),
            "anchorctl: unknown flag '--if-rve'; did you mean '--if-rev'?");
  EXPECT_EQ(complaint({"get", "a", "--prefx=x"}),
            "anchorctl: unknown flag '--prefx'; did you mean '--prefix'?");
  EXPECT_EQ(complaint({"--endpoint", "h:1", "get", "a"}),
            "anchorctl: unknown flag '--endpoint'; did you mean '--endpoints'?");
  EXPECT_EQ(complaint({"cluster", "--xyz"}), "anchorctl: unknown flag '--xyz'");
}

TEST(CommandLine, NamesTheLimitsOfADuration) {
  EXPECT_EQ(complaint({"get", "a", "--timeout", "25h"}),
            "anchorctl: --timeout: '25h' is not from 1ms to 1d");
  EXPECT_EQ(complaint({"lock", "a", "--wait", "61m", "--", "true"}),
            "anchorctl: --wait: '61m' is not from 0s to 1h");
  EXPECT_EQ(complaint({"lease", "grant", "1ms"}), "anchorctl: '1ms' is not from 1s to 366d");
}

TEST(CommandLine, HelpOfEveryVerbHasExamples) {
  for (const VerbFamily& family : verb_families()) {
    for (const auto& verb : family.make()) {
      const std::string name = verb->help.name;
      Words words;
      for (const auto& word : name | std::views::split(' '))
        words.emplace_back(word.begin(), word.end());
      words.emplace_back("--help");
      const CliResult result = run_cli(words);
      EXPECT_EQ(result.code, ExitCode::kOk);
      EXPECT_TRUE(result.out.contains("Examples:\n  ")) << result.out;
      EXPECT_TRUE(result.out.contains("anchorctl " + name)) << result.out;
    }
  }
}

TEST(CommandLine, EveryVerbIsInTheDocument) {
  const std::string document = file_text(source_path("docs/reference/anchorctl.md"));
  for (const VerbFamily& family : verb_families()) {
    for (const auto& verb : family.make()) {
      const std::string name = verb->help.name;
      EXPECT_TRUE(document.contains("anchorctl " + name))
          << "docs/reference/anchorctl.md lacks " << name;
    }
  }
}

TEST(CommandLine, AcceptsVersionAsFlag) {
  const CliResult verb = run_cli({"version"});
  const CliResult flag = run_cli({"--version"});
  EXPECT_EQ(flag.code, ExitCode::kOk) << flag.error;
  EXPECT_TRUE(flag.out.starts_with("anchorctl ")) << flag.out;
  EXPECT_EQ(flag.out, verb.out);
  EXPECT_EQ(run_cli({"--version", "-o", "json"}).out, run_cli({"version", "-o", "json"}).out);
}

TEST(CommandLine, PointsToHelpOfVerb) {
  const auto hint = [](const Words& words) {
    const std::string text = CommandLine({}).parse(words).error().text;
    return text.substr(text.find('\n') + 1);
  };
  EXPECT_EQ(hint({"get", "a", "--prefx"}),
            "hint: 'anchorctl get --help' shows its arguments and flags\n");
  EXPECT_EQ(hint({"member", "add", "n4"}),
            "hint: 'anchorctl member add --help' shows its arguments and flags\n");
  EXPECT_EQ(hint({"put", "a", "b", "--ttl", "soon"}),
            "hint: 'anchorctl put --help' shows its arguments and flags\n");
  EXPECT_EQ(hint({"get", "a", "--endpoints", "x"}), hint({"gte", "a"}));
  EXPECT_EQ(hint({"gte", "a"}), "hint: 'anchorctl --help' shows the verbs and flags\n");
  const auto help = [](const Words& words) { return CommandLine({}).parse(words).error().text; };
  EXPECT_EQ(help({"help", "member", "add"}), help({"member", "add", "--help"}));
  EXPECT_EQ(help({"help"}), help({"--help"}));
  EXPECT_EQ(help({"help", "lock", "x", "--", "reboot"}), help({"lock", "--help"}));
}

TEST(CommandLine, HelpNamesEachValueOnce) {
  const std::string help = run_cli({"put", "--help"}).out;
  EXPECT_TRUE(help.contains("Usage: anchorctl put [OPTIONS] KEY [VALUE|-]\n")) << help;
  EXPECT_TRUE(help.contains("\n  KEY                         the key\n")) << help;
  EXPECT_TRUE(help.contains("\n  --file FILE                 read the value from a file\n"))
      << help;
  EXPECT_TRUE(help.contains("--endpoints")) << help;
}

TEST(CommandLine, PrintsHelpOnRequest) {
  for (const Words& words : {Words{"--help"}, Words{"get", "-h"}}) {
    const Environment environment;
    CommandLine command_line(environment);
    const auto invocation = command_line.parse(words);
    ASSERT_FALSE(invocation);
    EXPECT_EQ(invocation.error().code, ExitCode::kOk);
    EXPECT_TRUE(invocation.error().text.contains("--endpoints") || words.size() == 2);
    EXPECT_TRUE(invocation.error().text.contains("get"));
  }
}

}  // namespace
}  // namespace anchor::cli::command_line_test
