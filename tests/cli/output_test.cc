#include "cli/command/output.h"

#include <gtest/gtest.h>

#include <sstream>

#include "cli/command/connection_options.h"
#include "cli/http/client.h"
#include "core/base/program_version.h"
#include "core/base/text.h"
#include "io/text/human_text.h"
#include "tests/cli/run_cli.h"

namespace anchor::cli::output_test {
namespace {

// Collects what is printed.
struct FakeTerminal {
  GlobalOptions options{};
  bool is_terminal = true;
  std::istringstream in{};
  std::ostringstream out{};
  Console console{.in = in,
                  .out = out,
                  .error = out,
                  .out_is_terminal = is_terminal,
                  .error_is_terminal = is_terminal,
                  .color = true};
  Client client{client_options(options, console)};
  Context context{options, console, client};
};

TEST(PrintTable, AlignsColumnsWithoutTrailingSpaces) {
  FakeTerminal terminal;
  print_table({{{"a"}, {.text = "1", .right = true}, {"long"}},
               {{"gr\xc3\xbc"}, {.text = "100", .right = true}, {""}}},
              terminal.context);
  EXPECT_EQ(terminal.out.str(),
            "a      1  long\n"
            "gr\xc3\xbc  100\n");
}

TEST(PrintTable, ColorsCellsOnlyIfEnabled) {
  const std::vector<std::vector<Cell>> rows = {{{"a", Color::kRed}, {"b"}}, {{"aa"}, {"b"}}};
  FakeTerminal colored;
  print_table(rows, colored.context);
  EXPECT_EQ(colored.out.str(), "\033[31ma\033[0m   b\naa  b\n");
  FakeTerminal plain{.options = {.no_color = true}};
  print_table(rows, plain.context);
  EXPECT_EQ(plain.out.str(), "a   b\naa  b\n");
  FakeTerminal file{.is_terminal = false};
  print_table(rows, file.context);
  EXPECT_EQ(file.out.str(), "a   b\naa  b\n");
}

TEST(Printable, ReplacesControlCharacters) {
  EXPECT_EQ(printable("a\033[31m\nb\x7f"), R"(a\x1b[31m\x0ab\x7f)");
}

TEST(Printable, ReplacesTwoByteControlCharacters) {
  EXPECT_EQ(printable("a\xc2\x9b"
                      "31m\xc2\xa0\xc3\x9b"),
            "a\\xc2\\x9b31m\xc2\xa0\xc3\x9b");
}

TEST(Grouped, SeparatesThousandsWithCommas) {
  EXPECT_EQ(grouped(0), "0");
  EXPECT_EQ(grouped(999), "999");
  EXPECT_EQ(grouped(1000), "1,000");
  EXPECT_EQ(grouped(1234567), "1,234,567");
}

// Returns what the bar prints if the same progress is reported twice.
std::string drawn(const GlobalOptions& options, bool is_terminal) {
  FakeTerminal terminal{.options = options, .is_terminal = is_terminal};
  {
    ProgressBar bar(terminal.context);
    bar.draw("fill", 50, "5 ops");
    bar.draw("fill", 50, "5 ops");
  }
  return terminal.out.str();
}

TEST(ProgressBar, RedrawsInPlaceAndErasesItself) {
  EXPECT_EQ(drawn({}, true), "\r\033[Kfill [###############...............] 50%  5 ops\r\033[K");
}

TEST(ProgressBar, IsDrawnOnlyOnTerminalWithoutQuietAndDebug) {
  EXPECT_EQ(drawn({}, false), "");
  EXPECT_EQ(drawn({.quiet = true}, true), "");
  EXPECT_EQ(drawn({.debug = true}, true), "");
}

TEST(ProgressBar, CountsBytesOfFilesInMebibytes) {
  FakeTerminal terminal;
  ProgressBar bar(terminal.context);
  bar.draw_bytes("save", 0, 0);
  EXPECT_EQ(terminal.out.str(), "");
  bar.draw_bytes("save", std::uint64_t{3} << 30, std::uint64_t{4} << 30);
  EXPECT_TRUE(terminal.out.str().ends_with("] 75%  3,072 of 4,096 MiB")) << terminal.out.str();
}

TEST(Version, PrintsTheSameInEachFormat) {
  const std::string raw = run_cli({"version", "-o", "raw"}).out;
  EXPECT_TRUE(run_cli({"version"}).out.starts_with("anchorctl " + raw + "\nlibcurl "));
  EXPECT_EQ(nlohmann::json::parse(run_cli({"version", "-o", "json"}).out)["version"], raw);
  EXPECT_EQ(raw, program_version());
}

TEST(Version, NamesTheCommit) {
  const std::string commit(program_commit());
  EXPECT_TRUE(run_cli({"version"}).out.contains("\ncommit " + commit));
  EXPECT_EQ(nlohmann::json::parse(run_cli({"version", "-o", "json"}).out)["build_commit"], commit);
  EXPECT_EQ(monitor::version_with_commit("1.2.3", "1a2b3c4d5e6f-dirty"), "1.2.3+1a2b3c4-dirty");
}

TEST(EventText, GetsUnitsForSizes) {
  EXPECT_EQ(monitor::with_size_units("at index 7 of 96468992 bytes"), "at index 7 of 92 MiB");
  EXPECT_EQ(monitor::with_size_units("free_bytes=1536 term=3"), "free=1.5 KiB term=3");
  for (const char* text : {"", "n1 bytes", "99999999999999999999999 bytes"})
    EXPECT_EQ(monitor::with_size_units(text), text);
}

}  // namespace
}  // namespace anchor::cli::output_test
