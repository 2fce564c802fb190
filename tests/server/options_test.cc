#include "server/options/options.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <ranges>
#include <regex>
#include <string>
#include <vector>

#include "core/base/program_version.h"
#include "io/diagnosis/record/option_privacy.h"
#include "io/storage/lmdb.h"
#include "server/options/help.h"
#include "server/options/option_table.h"
#include "tests/io/temporary_directory.h"

namespace anchor::server::options_test {
namespace {

using Arguments = std::vector<std::string>;

std::expected<Options, Exit> parse(Arguments arguments, const Environment& environment = {}) {
  arguments.insert(arguments.begin(), "anchor");
  return parse_options(arguments, environment);
}

// Returns the first line of the error for invalid options.
std::string refusal(const Arguments& arguments, const Environment& environment = {}) {
  const auto options = parse(arguments, environment);
  if (options) return "accepted";
  EXPECT_EQ(options.error().code, 2);
  return options.error().text.substr(0, options.error().text.find('\n'));
}

class OptionsFile {
 public:
  explicit OptionsFile(const std::string& text) { std::ofstream(path()) << text; }
  std::string path() const { return directory_.path_of("anchor.toml"); }

 private:
  io::TemporaryDirectory directory_;
};

TEST(Options, PeersMayBeSrvNames) {
  EXPECT_EQ(parse({"--peers", "a:1, _Peer._TCP.db.test,"})->peers,
            (Arguments{"a:1", "_peer._tcp.db.test"}));
  EXPECT_TRUE(refusal({"--peers", "_peer._tcp.db.test:1"}).contains("an SRV name has no port"));
  EXPECT_TRUE(refusal({"--peers", "db.test"}).contains("the port is missing"));
}

TEST(Options, OnlyNamedFoundersBootstrap) {
  const Environment shared{{"ANCHOR_PEERS", "db:1"}, {"ANCHOR_FOUNDERS", "a, b,c,a"}};
  EXPECT_EQ(parse({"--id", "b"}, shared)->bootstrap_expect, 3);
  EXPECT_FALSE(parse({"--id", "d"}, shared)->bootstrap_expect);
  EXPECT_TRUE(refusal({"--bootstrap-expect", "3"}, shared).contains("only one of them"));
  EXPECT_TRUE(refusal({"--founders", "a,,b"}, shared).starts_with("anchor: --founders"));
  EXPECT_TRUE(refusal({"--founders", "a,b,c,d,e,f,g,h,i,j"}, shared).contains("at most 9"));
  EXPECT_TRUE(refusal({"--founders", "a"}).contains("needs --peers"));
}

TEST(Options, HaveDocumentedDefaults) {
  const auto options = parse({"--id", "n1"});
  ASSERT_TRUE(options);
  EXPECT_EQ(options->port, 9001);
  EXPECT_EQ(options->http_port, 10001);
  EXPECT_EQ(options->listen, "127.0.0.1");
  EXPECT_EQ(options->http_listen, "127.0.0.1");
  EXPECT_EQ(options->advertise, "127.0.0.1:9001");
  EXPECT_EQ(options->http_advertise, "127.0.0.1:10001");
  EXPECT_EQ(options->dir, "./data/n1");
  EXPECT_EQ(options->election_timeout, 300ms);
  EXPECT_EQ(options->heartbeat_interval, 50ms);
  EXPECT_TRUE(options->peers.empty());
  EXPECT_FALSE(options->bootstrap_expect);
}

TEST(Options, IdDefaultsToHostNameAndCountsAsNotGiven) {
  const auto options = parse({});
  ASSERT_TRUE(options);
  EXPECT_FALSE(options->id.empty());
  EXPECT_FALSE(options->id_given);
  EXPECT_EQ(options->dir, "./data/" + options->id);
  EXPECT_TRUE(parse({"--id", "n1"})->id_given);
}

TEST(Options, HttpAddressesFollowFromPeerAddresses) {
  const auto options = parse({"--listen", "0.0.0.0", "--advertise", "db1:7000", "--port", "7001"});
  ASSERT_TRUE(options);
  EXPECT_EQ(options->http_listen, "0.0.0.0");
  EXPECT_EQ(options->advertise, "db1:7000");
  EXPECT_EQ(options->http_advertise, "db1:8001");
  EXPECT_EQ(parse({"--http-advertise", "db1:80"})->http_advertise, "db1:80");
}

// Advertised addresses are stored with the cluster.
TEST(Options, WildcardAddressIsNotAdvertised) {
  for (const char* wildcard : {"0.0.0.0", "::"}) {
    EXPECT_EQ(refusal({"--listen", wildcard}),
              "anchor: --listen is a wildcard: give --advertise HOST:PORT, the address to which "
              "other servers connect");
  }
  EXPECT_EQ(refusal({"--advertise", "0.0.0.0:1"}),
            "anchor: --advertise: '0.0.0.0:1' is a wildcard, not an address to connect to");
  EXPECT_EQ(refusal({"--http-advertise", "[::]:1"}),
            "anchor: --http-advertise: '[::]:1' is a wildcard, not an address to connect to");
  EXPECT_EQ(refusal({"--http-listen", "0.0.0.0"}),
            "anchor: --http-listen is a wildcard: give --http-advertise HOST:PORT, the address to "
            "which clients connect");
}

TEST(Options, HttpAdvertiseFollowsFromHttpListen) {
  EXPECT_EQ(parse({"--http-listen", "10.0.0.1"})->http_advertise, "10.0.0.1:10001");
  EXPECT_EQ(parse({"--http-listen", "0.0.0.0", "--advertise", "db1:7000"})->http_advertise,
            "db1:10001");
}

TEST(Options, Ipv6AddressIsAdvertisedInBrackets) {
  const auto options = parse({"--listen", "::1"});
  ASSERT_TRUE(options) << options.error().text;
  EXPECT_EQ(options->advertise, "[::1]:9001");
  EXPECT_EQ(options->http_advertise, "[::1]:10001");
}

TEST(Options, FlagBeatsEnvironmentBeatsFileBeatsDefault) {
  const OptionsFile file("port = 1001\nid = 'file'\nhttp-port = 5\nlog-level = 'warn'\n");
  const auto options =
      parse({"--config", file.path(), "--port", "3003"},
            {{"ANCHOR_PORT", "2002"}, {"ANCHOR_ID", "environment"}, {"ANCHOR_HTTP_PORT", "6"}});
  ASSERT_TRUE(options) << options.error().text;
  EXPECT_EQ(options->port, 3003);
  EXPECT_EQ(options->id, "environment");
  EXPECT_EQ(options->http_port, 6);
  EXPECT_EQ(options->log_level, LogLevel::kWarn);
  EXPECT_EQ(options->heartbeat_interval, 50ms);
}

TEST(Options, SetInitialReplicatedSettings) {
  const auto options = parse({"--quota-bytes", "2GiB", "--session-ttl", "30s", "--session-count",
                              "7", "--history-revisions", "0", "--history-bytes", "1MiB"});
  ASSERT_TRUE(options) << options.error().text;
  kv::Settings settings;
  ASSERT_TRUE(kv::change(settings, options->first_settings));
  EXPECT_EQ(settings.quota_bytes, std::uint64_t{2} << 30);
  EXPECT_EQ(settings.session_ttl_ms, 30'000u);
  EXPECT_EQ(settings.session_count, 7u);
  EXPECT_EQ(settings.history_revisions, 0u);
  EXPECT_EQ(settings.history_bytes, 1u << 20);
  EXPECT_TRUE(parse({})->first_settings.empty());
  EXPECT_EQ(refusal({"--quota-bytes", "1"}),
            "anchor: --quota-bytes: '1' is not from 4KiB to 16TiB");
}

TEST(Options, CompressionIsInitialSetting) {
  EXPECT_EQ(parse({"--compression", "off"})->first_settings,
            (std::vector<kv::SettingValue>{{"compression", 0}}));
  EXPECT_TRUE(refusal({"--compression", "zstd"}).ends_with("is not one of on, off"));
}

TEST(Options, LowFeatureLevelIsLeftToThePlanOfTheStart) {
  const auto options =
      parse({"--feature-level", "1", "--compression", "off", "--etcd-rules", "on"});
  EXPECT_EQ(options.value().feature_level, 1U);
}

TEST(Options, FileIsNamedByFlagOrEnvironment) {
  const OptionsFile named("id = 'by-flag'\n");
  const OptionsFile other("id = 'by-environment'\n");
  const Environment environment{{"ANCHOR_CONFIG", other.path()}};
  EXPECT_EQ(parse({}, environment)->id, "by-environment");
  EXPECT_EQ(parse({"--config", named.path()}, environment)->id, "by-flag");
}

TEST(Options, EmptyValueIsRefused) {
  EXPECT_EQ(refusal({"--dir=", "--port=2"}), "anchor: --dir: the value is empty");
  EXPECT_EQ(refusal({"--dir", ""}), "anchor: --dir: the value is empty");
  EXPECT_EQ(refusal({}, {{"ANCHOR_DIR", ""}}), "anchor: ANCHOR_DIR: the value is empty");
}

TEST(Options, DirectoryIsRefusedAsFile) {
  const std::string directory = std::filesystem::temp_directory_path();
  EXPECT_EQ(refusal({"--config", directory}),
            "anchor: the file '" + directory + "' cannot be read");
}

// Kubernetes sets these variables for a service named "anchor".
TEST(Options, IgnoreServiceVariablesOfKubernetes) {
  const auto options = parse({}, {{"ANCHOR_PORT", "tcp://10.0.0.1:9001"},
                                  {"ANCHOR_PORT_9001_TCP_ADDR", "10.0.0.1"},
                                  {"ANCHOR_SERVICE_HOST", "10.0.0.1"},
                                  {"ANCHOR_ID", "n1"}});
  ASSERT_TRUE(options) << options.error().text;
  EXPECT_EQ(options->port, 9001);
  EXPECT_EQ(options->id, "n1");
  EXPECT_TRUE(options->unknown_variables.empty());
  EXPECT_TRUE(refusal({}, {{"ANCHOR_PEERS", "udp://db1:9001"}}).contains("ANCHOR_PEERS"));
}

TEST(Options, PeersMayHaveSpacesBetweenThem) {
  EXPECT_EQ(parse({"--peers", "a:1, b:2 "})->peers, (std::vector<std::string>{"a:1", "b:2"}));
}

TEST(Options, FileHoldsTextNumbersAndLists) {
  const OptionsFile file(
      "port = 7001\npeers = ['a:1', 'b:2']\nelection-timeout = '2s'\nbootstrap-expect = 3\n");
  const auto options = parse({"--config", file.path()});
  ASSERT_TRUE(options) << options.error().text;
  EXPECT_EQ(options->port, 7001);
  EXPECT_EQ(options->peers, (std::vector<std::string>{"a:1", "b:2"}));
  EXPECT_EQ(options->election_timeout, 2s);
  EXPECT_EQ(options->bootstrap_expect, 3u);
}

TEST(Options, FlagAcceptsValueAfterSpaceOrEqualsSign) {
  EXPECT_EQ(parse({"--port", "7001"})->port, 7001);
  EXPECT_EQ(parse({"--port=7001"})->port, 7001);
  EXPECT_EQ(parse({"--peers=a:1,[::1]:2"})->peers, (std::vector<std::string>{"a:1", "[::1]:2"}));
}

TEST(Options, DurationsHaveUnits) {
  const auto election_timeout = [](const char* text) {
    return parse({"--election-timeout", text})->election_timeout;
  };
  EXPECT_EQ(election_timeout("450ms"), 450ms);
  EXPECT_EQ(election_timeout("3s"), 3s);
  EXPECT_EQ(election_timeout("1m"), 60s);
  EXPECT_EQ(parse({"--heartbeat-interval", "1500us"})->heartbeat_interval, 1500us);
  for (const char* text : {"300", "ms", "", "0.5", "-1s", "300 ms", "300msx", "99999999999s"}) {
    EXPECT_TRUE(refusal({std::string("--election-timeout=") + text})
                    .starts_with("anchor: --election-timeout: "))
        << text;
  }
}

TEST(Options, ErrorNamesFlagVariableOrKey) {
  const OptionsFile file("port = 70000\n");
  EXPECT_TRUE(refusal({"--port", "0"}).starts_with("anchor: --port: '0'"));
  EXPECT_TRUE(refusal({}, {{"ANCHOR_PORT", "x"}}).starts_with("anchor: ANCHOR_PORT: 'x'"));
  EXPECT_TRUE(refusal({"--config", file.path()})
                  .starts_with("anchor: " + file.path() + ": line 1, column 8: port: '70000'"));
}

TEST(Options, ValuesOutOfRangeAreRefused) {
  const auto refuses = [](const Arguments& arguments) {
    return refusal(arguments).starts_with("anchor: " + arguments[0] + ": ");
  };
  EXPECT_TRUE(refuses({"--id", "two words"}));
  EXPECT_TRUE(refuses({"--id", std::string(64, 'n')}));
  EXPECT_TRUE(refuses({"--id", ""}));
  EXPECT_TRUE(refuses({"--id", ".."}));
  EXPECT_TRUE(refusal({"--id=-n1"}).starts_with("anchor: --id: "));
  EXPECT_TRUE(refuses({"--http-port", "65536"}));
  EXPECT_TRUE(refuses({"--advertise", "host"}));
  EXPECT_TRUE(refuses({"--advertise", "host:0"}));
  EXPECT_TRUE(refuses({"--advertise", "::1:9001"}));
  EXPECT_TRUE(refuses({"--peers", "a:1,,b:2"}));
  EXPECT_TRUE(refuses({"--bootstrap-expect", "0"}));
  EXPECT_TRUE(refuses({"--bootstrap-expect", "10"}));
  EXPECT_TRUE(refuses({"--log-level", "loud"}));
  EXPECT_TRUE(refuses({"--log-format", "xml"}));
  EXPECT_TRUE(refuses({"--listen", ""}));
}

TEST(Options, OptionsThatContradictEachOtherAreRefused) {
  EXPECT_TRUE(refusal({"--port", "9001", "--http-port", "9001"}).contains("--http-port"));
  EXPECT_TRUE(refusal({"--port", "65000"}).contains("--http-port"));
  EXPECT_TRUE(refusal({"--heartbeat-interval", "100ms"}).contains("--heartbeat-interval"));
  EXPECT_TRUE(refusal({"--bootstrap-expect", "3"}).contains("--peers"));
}

TEST(Options, RepeatedFlagIsRefused) {
  EXPECT_TRUE(refusal({"--id", "a", "--id", "b"}).starts_with("anchor: --id: "));
  EXPECT_TRUE(refusal({"--port=1", "--port=1"}).starts_with("anchor: --port: "));
}

TEST(Options, UnknownFlagIsRefusedByName) {
  EXPECT_TRUE(refusal({"--prot", "9001"}).contains("--prot"));
  EXPECT_TRUE(refusal({"-p"}).contains("-p"));
  EXPECT_TRUE(refusal({"stray"}).contains("stray"));
  EXPECT_TRUE(refusal({"--id"}).contains("--id"));
}

TEST(Options, UnknownKeyIsRefusedWithItsLine) {
  const OptionsFile file("# ports\nport = 7001\nprot = 7002\n");
  EXPECT_EQ(refusal({"--config", file.path()}),
            "anchor: " + file.path() + ": line 3, column 1: unknown key 'prot'");
}

TEST(Options, MalformedFileIsRefusedWithTheLine) {
  const OptionsFile unfinished("port = 7001\nid = \n");
  EXPECT_TRUE(refusal({"--config", unfinished.path()}).contains(": line 2, column 6: "));
  const OptionsFile repeated("port = 7001\nport = 7002\n");
  EXPECT_TRUE(refusal({"--config", repeated.path()}).contains(": line 2, column "));
  const OptionsFile fraction("port = 7001.5\n");
  EXPECT_TRUE(refusal({"--config", fraction.path()}).contains(": port: "));
}

TEST(Options, FileThatCannotBeReadIsNamed) {
  EXPECT_TRUE(refusal({"--config", "/nowhere/anchor.toml"}).contains("/nowhere/anchor.toml"));
  EXPECT_EQ(refusal({"--config", ""}), "anchor: the file '' cannot be read");
  EXPECT_EQ(refusal({}, {{"ANCHOR_CONFIG", ""}}), "anchor: the file '' cannot be read");
}

std::string printed(Arguments arguments, const Environment& environment = {}) {
  arguments.emplace_back("--print-config");
  const auto options = parse(arguments, environment);
  EXPECT_FALSE(options);
  EXPECT_EQ(options.error().code, 0) << options.error().text;
  return options.error().text;
}
// Returns the line of an option, with repeated spaces removed.
std::string line_of(const std::string& text, const std::string& name) {
  std::string line = text.substr(("\n" + text).find("\n" + name + " "));
  line.erase(line.find('\n'));
  line.erase(
      std::unique(line.begin(), line.end(), [](char a, char b) { return a == ' ' && b == ' '; }),
      line.end());
  return line;
}

TEST(PrintedOptions, ShowSourceOfEachValue) {
  const OptionsFile file("port = 7001\npeers = ['a:1', 'b:2']\nsnapshot-bytes = '1GiB'\n");
  const std::string text = printed({"--config", file.path(), "--id", "n1", "--snapshot-bytes=2GiB"},
                                   {{"ANCHOR_LOG_LEVEL", "warn"}});
  EXPECT_EQ(line_of(text, "id"), "id = \"n1\" # flag --id");
  EXPECT_EQ(line_of(text, "port"), "port = 7001 # file " + file.path());
  EXPECT_EQ(line_of(text, "peers"), "peers = \"a:1,b:2\" # file " + file.path());
  EXPECT_EQ(line_of(text, "log-level"), "log-level = \"warn\" # environment ANCHOR_LOG_LEVEL");
  EXPECT_EQ(line_of(text, "snapshot-bytes"), "snapshot-bytes = \"2GiB\" # flag --snapshot-bytes");
  EXPECT_EQ(line_of(text, "election-timeout"), "election-timeout = \"300ms\" # default");
}

// The server also logs them at its start. Otherwise a misspelled name would not be noticed.
TEST(PrintedOptions, NameUnknownVariables) {
  const Environment environment{{"ANCHOR_ENDPOINTS", "a:1"}, {"ANCHOR_PRT", "7001"}, {"PRT", "1"}};
  EXPECT_TRUE(
      printed({}, environment).ends_with("\n# ANCHOR_PRT in the environment is not an option\n"));
  EXPECT_EQ(parse({}, environment)->unknown_variables, std::vector<std::string>{"ANCHOR_PRT"});
}

TEST(PrintedOptions, ShowDerivedValues) {
  const std::string text = printed({"--id", "n1", "--port", "7001"});
  EXPECT_EQ(line_of(text, "http-port"), "http-port = 8001 # default: port + 1000");
  EXPECT_EQ(line_of(text, "advertise"),
            "advertise = \"127.0.0.1:7001\" # default: listen and port");
  EXPECT_EQ(line_of(text, "dir"), "dir = \"./data/n1\" # default: ./data/<id>");
  EXPECT_TRUE(text.contains("\n# bootstrap-expect is not set\n")) << text;
}

TEST(PrintedOptions, IncludeEveryOption) {
  const std::string text = printed({});
  for (const Option& option : option_table()) {
    const std::string name(option.name);
    EXPECT_TRUE(("\n" + text).contains("\n" + name + " = ") ||
                text.contains("# " + name + " is not set\n"))
        << name;
  }
}

// This also shows that the printed defaults are the actual ones.
TEST(PrintedOptions, CanBeReadAsConfigurationFile) {
  const auto without_sources = [](const std::string& text) {
    return std::regex_replace(text, std::regex(" *# [^\n]*\n"), "\n");
  };
  const std::string first = printed({"--id", "n1", "--dir", "a \"b\" # c\\d"});
  const OptionsFile file(first);
  EXPECT_EQ(without_sources(printed({"--config", file.path()})), without_sources(first));
  const auto read = parse({"--config", file.path()});
  ASSERT_TRUE(read) << read.error().text;
  const Options usual;
  EXPECT_EQ(read->dir, "a \"b\" # c\\d");
  EXPECT_EQ(read->port, usual.port);
  EXPECT_EQ(read->listen, usual.listen);
  EXPECT_EQ(read->election_timeout, usual.election_timeout);
  EXPECT_EQ(read->heartbeat_interval, usual.heartbeat_interval);
  EXPECT_EQ(read->max_clock_drift_ppm, usual.max_clock_drift_ppm);
  EXPECT_EQ(read->snapshot_bytes, usual.snapshot_bytes);
  EXPECT_EQ(read->disk_reserve_bytes, usual.disk_reserve_bytes);
  EXPECT_EQ(read->digest_interval, usual.digest_interval);
  EXPECT_EQ(read->scrub_interval, usual.scrub_interval);
  EXPECT_EQ(read->log_level, usual.log_level);
  EXPECT_EQ(read->log_format, usual.log_format);
  kv::Settings settings{.feature_level = read->feature_level};
  ASSERT_TRUE(kv::change(settings, read->first_settings));
  EXPECT_EQ(settings, kv::Settings{.feature_level = usual.feature_level});
}

TEST(PrintedOptions, AreNotPrintedIfOptionIsInvalid) {
  EXPECT_TRUE(refusal({"--print-config", "--port", "0"}).starts_with("anchor: --port: "));
}

TEST(Options, HelpHasEachOptionOnce) {
  const std::string help = help_text(80);
  for (const Option& option : option_table()) {
    const std::string row = "\n  --" + std::string(option.name) + " ";
    EXPECT_TRUE(help.contains(row)) << option.name;
    EXPECT_EQ(help.find(row), help.rfind(row)) << option.name;
  }
}

bool lists(std::string_view names, const Option& option) {
  return (" " + std::string(names) + " ").contains(" " + std::string(option.name) + " ");
}

TEST(Options, EachHasOneLevelOfPrivacy) {
  constexpr std::string_view kPrivate = "id give-up-commit";
  for (const Option& option : option_table()) {
    const int count = lists(record::kOptionValues, option) +
                      lists(record::kOptionPresence, option) + lists(kPrivate, option);
    EXPECT_EQ(count, 1) << option.name;
  }
}

TEST(Options, ReportedValuesCannotBeFreeText) {
  for (const Option& option : option_table()) {
    if (!lists(record::kOptionValues, option)) continue;
    Options options;
    EXPECT_FALSE(option.apply(options, "secret")) << option.name;
  }
}

TEST(Options, HelpBeginsWithExamplesAndFitsTheTerminal) {
  for (const std::size_t columns : {52U, 80U, 100U}) {
    const std::string help = help_text(columns);
    EXPECT_LT(help.find("Examples:"), help.find("options:"));
    for (const auto line : std::views::split(help, '\n'))
      EXPECT_LE(line.size(), columns) << std::string_view(line);
  }
}

TEST(Options, HelpAndVersionExitWithZero) {
  const auto help = parse({"--help"});
  ASSERT_FALSE(help);
  EXPECT_EQ(help.error().code, 0);
  for (const char* flag :
       {"--id", "--port", "--dir", "--peers", "--bootstrap-expect", "--config"}) {
    EXPECT_TRUE(help.error().text.contains(flag)) << flag;
  }
  const auto version = parse({"--version"});
  ASSERT_FALSE(version);
  EXPECT_EQ(version.error().code, 0);
  EXPECT_TRUE(version.error().text.starts_with("anchor " + std::string(program_version()) + "\n"));
  EXPECT_TRUE(version.error().text.contains("\ncommit " + std::string(program_commit())));
}

TEST(Options, HttpIdleTimeoutHasBounds) {
  EXPECT_EQ(parse({"--id", "n1", "--port", "9001"})->http_idle_timeout, 120s);
  EXPECT_EQ(parse({"--id", "n1", "--http-idle-timeout", "11m"})->http_idle_timeout, 660s);
  EXPECT_EQ(parse({"--id", "n1", "--http-idle-timeout", "1s"})->http_idle_timeout, 1s);
  for (const char* bad : {"0s", "999ms", "2h", "60"}) {
    const auto refused = parse({"--id", "n1", "--http-idle-timeout", bad});
    ASSERT_FALSE(refused) << bad;
    EXPECT_TRUE(refused.error().text.contains("--http-idle-timeout: ")) << refused.error().text;
  }
}

TEST(Options, WebOriginsAreAList) {
  EXPECT_TRUE(parse({"--id", "n1", "--port", "9001"})->cors_origins.empty());
  EXPECT_EQ(parse({"--id", "n1", "--cors-origin", "https://a.example,http://localhost:3000"})
                ->cors_origins,
            (std::vector<std::string>{"https://a.example", "http://localhost:3000"}));
  EXPECT_TRUE(parse({"--id", "n1", "--cors-origin", "*"})
                  .error()
                  .text.contains("--cors-origin: '*' would let"));
}

constexpr std::uint64_t kGiB = std::uint64_t{1} << 30;

TEST(LogSizes, FollowFromSnapshotBytes) {
  const LogSizes sizes = log_sizes(kGiB);
  EXPECT_EQ(sizes.snapshot_bytes, kGiB);
  EXPECT_EQ(sizes.trailing_bytes, kGiB / 8);
  EXPECT_EQ(sizes.log_bytes, 8 * kGiB);
  EXPECT_EQ(log_sizes(64 << 10).log_bytes, kGiB / 4);
}

TEST(LogSizes, KeepLogSmallerThanMapOfItsFile) {
  const LogSizes sizes = log_sizes(64 * kGiB);
  EXPECT_EQ(sizes.snapshot_bytes, 2 * kGiB);
  // An entry can take three times its size on disk.
  EXPECT_LT(3 * sizes.log_bytes, io::kLmdbMapBytes);
}

TEST(TlsOptions, IncompleteSetIsRefused) {
  EXPECT_TRUE(refusal({"--tls-cert", "c", "--tls-key", "k"}).contains("--tls-ca is missing"));
  EXPECT_TRUE(refusal({"--tls-client-auth", "require"}).contains("--tls-cert is missing"));
  EXPECT_TRUE(refusal({"--tls-transition"}).contains("--tls-cert is missing"));
}

TEST(TlsOptions, TransitionIsSwitch) {
  const Environment files{
      {"ANCHOR_TLS_CERT", "c"}, {"ANCHOR_TLS_KEY", "k"}, {"ANCHOR_TLS_CA", "a"}};
  const io::TemporaryDirectory directory;
  std::ofstream(directory.path_of("anchor.toml")) << "tls-transition = true\n";
  EXPECT_TRUE(parse({"--config", directory.path_of("anchor.toml")}, files).value().tls.transition);
  EXPECT_TRUE(parse({"--tls-transition", "--id", "a"}, files).value().tls.transition);
  EXPECT_FALSE(parse({"--tls-transition", "no"}, files).value().tls.transition);
  EXPECT_FALSE(parse({"--tls-transition=false"}, files).value().tls.transition);
  EXPECT_FALSE(parse({"--tls-transition="}, files));
}

TEST(TlsOptions, VariablesOfClientDoNotAffectServer) {
  const Environment client{{"ANCHOR_TLS_CA", "other"}};
  EXPECT_FALSE(parse({}, client).value().tls.enabled());
  const io::TemporaryDirectory directory;
  std::ofstream(directory.path_of("anchor.toml")) << "tls-cert='c'\ntls-key='k'\ntls-ca='a'\n";
  EXPECT_EQ(parse({"--config", directory.path_of("anchor.toml")}, client).value().tls.ca, "a");
}

}  // namespace
}  // namespace anchor::server::options_test
