#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <vector>

#include "server/options/options.h"
#include "tests/io/temporary_directory.h"

// Options as they appear in command lines, environment files, compose files and editors.
namespace anchor::server::written_options_test {
namespace {

using Addresses = std::vector<std::string>;

std::expected<Options, Exit> parse(std::vector<std::string> arguments,
                                   const Environment& environment = {}) {
  arguments.insert(arguments.begin(), {"anchor", "--id", "n1"});
  return parse_options(arguments, environment);
}

std::string refusal(const std::vector<std::string>& arguments,
                    const Environment& environment = {}) {
  const auto options = parse(arguments, environment);
  return options ? "accepted" : options.error().text.substr(0, options.error().text.find('\n'));
}

TEST(WrittenOptions, PeersMayHaveSpacesQuotesAndSchemes) {
  for (const char* list :
       {"db2:9001,[::1]:9001", "DB2:9001, [::1]:9001,", "http://db2:9001/,[::1]:9001",
        "\"db2:9001,[::1]:9001\"", "'db2:9001', '[::1]:9001'"}) {
    const auto by_flag = parse({"--peers", list});
    ASSERT_TRUE(by_flag) << by_flag.error().text;
    EXPECT_EQ(by_flag->peers, (Addresses{"db2:9001", "[::1]:9001"})) << list;
    EXPECT_EQ(parse({}, {{"ANCHOR_PEERS", list}})->peers, by_flag->peers) << list;
  }
}

TEST(WrittenOptions, AdvertisedAddressesAreNormalized) {
  const auto options = parse({"--advertise", "http://DB1:9001/", "--http-advertise", "'[::1]:80'"});
  ASSERT_TRUE(options) << options.error().text;
  EXPECT_EQ(options->advertise, "db1:9001");
  EXPECT_EQ(options->http_advertise, "[::1]:80");
}

TEST(WrittenOptions, ListenHostMayHaveBracketsAndPort) {
  for (const char* host : {"::1", "[::1]", "[::1]:9001", "http://[::1]:9001/"}) {
    const auto options = parse({"--listen", host});
    ASSERT_TRUE(options) << options.error().text;
    EXPECT_EQ(options->listen, "::1") << host;
    EXPECT_EQ(options->advertise, "[::1]:9001") << host;
  }
  EXPECT_EQ(parse({"--http-listen", "localhost:10001"})->http_listen, "localhost");
  EXPECT_EQ(parse({"--listen", "localhost:7001", "--port", "7001"})->listen, "localhost");
  EXPECT_EQ(refusal({"--listen", "localhost:7001"}),
            "anchor: --listen: 'localhost:7001' has another port than --port, which is 9001: give "
            "--port 7001");
}

// docker run --env-file leaves quotes in values, and YAML lists leave them in arguments.
TEST(WrittenOptions, QuotesAroundValueAreRemoved) {
  const auto options = parse({"--log-level=\"WARN\""}, {{"ANCHOR_PORT", "\"7001\""},
                                                        {"ANCHOR_DIR", "'/data'\r"},
                                                        {"ANCHOR_ELECTION_TIMEOUT", " 1.5s "}});
  ASSERT_TRUE(options) << options.error().text;
  EXPECT_EQ(options->log_level, LogLevel::kWarn);
  EXPECT_EQ(options->port, 7001);
  EXPECT_EQ(options->dir, "/data");
  EXPECT_EQ(options->election_timeout, 1500ms);
}

TEST(WrittenOptions, ExistingDirectoryKeepsQuotesInItsName) {
  const io::TemporaryDirectory place;
  const auto before = std::filesystem::current_path();
  std::filesystem::current_path(place.path_of("."));
  std::filesystem::create_directory("'data'");
  EXPECT_EQ(parse({"--dir", "'data'"})->dir, "'data'");
  EXPECT_EQ(parse({"--dir", "'other'"})->dir, "other");
  std::filesystem::current_path(before);
}

// If the default were used instead, a server could create a cluster of its own.
TEST(WrittenOptions, EmptyValueIsRefused) {
  for (const char* name : {"PEERS", "BOOTSTRAP_EXPECT", "ID", "DIR"}) {
    for (const char* value : {"", " ", "\"\""}) {
      std::string variable = std::string("ANCHOR_") + name;
      const Environment environment{{variable, value}};
      const auto options = parse_options({"anchor"}, environment);
      ASSERT_FALSE(options) << variable;
      EXPECT_TRUE(options.error().text.starts_with("anchor: " + variable + ": the value is empty"));
    }
  }
  EXPECT_TRUE(refusal({"--peers", ","}).starts_with("anchor: --peers: "));
}

TEST(WrittenOptions, ErrorNamesAllowedRange) {
  EXPECT_EQ(refusal({"--election-timeout", "2m"}),
            "anchor: --election-timeout: '2m' is not from 1ms to 1m");
  EXPECT_EQ(refusal({"--scrub-interval", "1d"}),
            "anchor: --scrub-interval: '1d' is not from 1ms to 1h");
  EXPECT_EQ(refusal({"--session-ttl", "10"}),
            "anchor: --session-ttl: '10' is not a duration such as 300ms, 1.5s, 1h30m or 1d, from "
            "1s to 1d");
  EXPECT_EQ(refusal({"--disk-reserve", "2TiB"}),
            "anchor: --disk-reserve: '2TiB' is not from 1MiB to 1TiB, or 0");
  EXPECT_EQ(refusal({"--max-clock-drift", "60%"}),
            "anchor: --max-clock-drift: '60%' is not from 0% to 50%");
  EXPECT_EQ(parse({"--disk-reserve", "0"})->disk_reserve_bytes, 0U);
}

// --- Configuration files ------------------------------------------------------------------------

class WrittenFile : public testing::Test {
 protected:
  std::string path() const { return directory_.path_of("anchor.toml"); }
  std::expected<Options, Exit> parse_file(std::string_view text) const {
    std::ofstream(path(), std::ios::binary) << text;
    return parse_options({"anchor", "--config", path()}, {});
  }
  // Returns the error without the file's name.
  std::string fault(std::string_view text) const {
    const auto options = parse_file(text);
    if (options) return "accepted";
    const std::string beginning = "anchor: " + path() + ": ";
    EXPECT_TRUE(options.error().text.starts_with(beginning)) << options.error().text;
    return options.error().text.substr(beginning.size(),
                                       options.error().text.find('\n') - beginning.size());
  }

  io::TemporaryDirectory directory_;
};

TEST_F(WrittenFile, AcceptsEncodingsOfEditors) {
  using namespace std::string_view_literals;
  for (const std::string_view text : {"port = 7001\r\n"sv, "\ufeffport = 7001"sv,
                                      "\xff\xfep\0o\0r\0t\0=\0007\0000\0000\0001\0"sv}) {
    const auto options = parse_file(text);
    ASSERT_TRUE(options) << options.error().text;
    EXPECT_EQ(options->port, 7001);
  }
}

TEST_F(WrittenFile, AcceptsUnderscoresInNames) {
  EXPECT_EQ(parse_file("http_port = 7002").value().http_port, 7002);
  EXPECT_EQ(parse_options({"anchor", "--http_port=7002"}, {}).value().http_port, 7002);
  EXPECT_TRUE(fault("http_port = 1\nhttp-port = 2\n").ends_with("http-port is set twice"));
}

TEST_F(WrittenFile, RefusesTildeThatNoShellHasExpanded) {
  EXPECT_TRUE(fault("dir = '~/data'").contains("would create a folder named '~'"));
  EXPECT_EQ(fault("dir = './~/data'"), "accepted");
}

TEST_F(WrittenFile, RefusesEndlessAndDeeplyNestedFiles) {
  EXPECT_TRUE(parse_options({"anchor", "--config", "/dev/zero"}, {})
                  .error()
                  .text.contains("larger than 1 MiB"));
  std::string key = "a";
  for (int i = 0; i < 10'000; ++i) key += ".a";
  EXPECT_TRUE(fault(key + " = 1").contains("unknown key 'a'"));
  EXPECT_TRUE(fault(key + ".a = 1").contains("more than 10,000 dots"));
  EXPECT_NE(fault("a = " + std::string(500'000, '[')), "accepted");
}

TEST_F(WrittenFile, ErrorNamesPositionAndMistake) {
  EXPECT_EQ(fault("id = 'n1'\ndir = “data”\n"),
            "line 2, column 7: the quotation mark “ must be a plain \"");
  EXPECT_EQ(fault("\nid = 'M\xfcller'\n"),
            "line 2, column 8: the byte 0xFC is not UTF-8; save the text as UTF-8");
  EXPECT_TRUE(fault("id = n1\n").ends_with("; text needs quotes"));
  EXPECT_TRUE(fault("listen = 127.0.0.1\n").ends_with("; text needs quotes"));
  EXPECT_TRUE(fault("dir = \"C:\\data\"\n")
                  .ends_with("; to write backslashes as they are, use 'single quotes'"));
  EXPECT_EQ(fault("# ports\nport = 7001.5\n"),
            "line 2, column 8: port: the value is neither a string nor a whole number");
  EXPECT_EQ(fault("port = 1\nlog-level = 'loud'\n"),
            "line 2, column 13: log-level: 'loud' is not one of debug, info, warn, error");
}

}  // namespace
}  // namespace anchor::server::written_options_test
