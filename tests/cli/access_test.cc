#include <gtest/gtest.h>
#include <sys/stat.h>

#include <filesystem>
#include <fstream>

#include "cli/command/connection_options.h"
#include "cli/command/input.h"
#include "cli/http/reply_verdict.h"
#include "io/tls/certificates.h"
#include "tests/cli/fake_node.h"
#include "tests/cli/run_cli.h"
#include "tests/io/temporary_directory.h"

namespace anchor::cli::access_test {
namespace {

using Words = std::vector<std::string>;

CliResult run_at(const FakeNode& node, Words words, const std::string& input = "") {
  words.insert(words.begin(), {"--endpoints", node.endpoint()});
  return run_cli(words, input);
}

// --- Options ------------------------------------------------------------------------------------

class ConnectionOptions : public testing::Test {
 protected:
  void write_config(const std::string& text, mode_t mode = 0600) {
    std::filesystem::create_directories(directory_);
    std::ofstream(directory_ + "config.toml") << text;
    ::chmod((directory_ + "config.toml").c_str(), mode);
  }
  GlobalOptions options(Words words = {}) {
    words.emplace_back("status");
    return CommandLine(environment_).parse(words).value().options;
  }
  std::string refusal(const Words& words) {
    CommandLine line(environment_);
    const auto parsed = line.parse(words);
    return parsed ? "" : parsed.error().text;
  }

  io::TemporaryDirectory home_;
  const std::string directory_ = home_.path_of(".config/anchor/");
  Environment environment_{{"HOME", home_.path()}};
};

TEST_F(ConnectionOptions, FlagsOverrideVariablesWhichOverrideTheFile) {
  write_config("endpoints = ['a:1', 'b:2']\ntls-ca = 'ca.crt'\ntoken = 'file'\n");
  EXPECT_EQ(options().endpoints, (Words{"a:1", "b:2"}));
  EXPECT_EQ(options().security.ca_file, directory_ + "ca.crt");
  EXPECT_EQ(options().security.token, "file");
  environment_["ANCHOR_TOKEN"] = "variable\r\n";
  EXPECT_EQ(options().security.token, "variable");
  EXPECT_EQ(options({"--token", "flag"}).security.token, "flag");
  EXPECT_FALSE(options({"--token", ""}).security.has_credentials());
  environment_["ANCHOR_PASSWORD"] = "b";
  EXPECT_EQ(options({"--user", "a"}).security.authorization_header(), "Authorization: Basic YTpi");
  environment_["XDG_CONFIG_HOME"] = home_.path_of("other");
  EXPECT_TRUE(options().default_endpoints);
}

TEST_F(ConnectionOptions, ChoosesOneSchemeForAllEndpoints) {
  EXPECT_FALSE(options({"--endpoints", "a:1"}).security.https);
  EXPECT_TRUE(options({"--endpoints", "a:1, HTTPS://b:2/"}).security.https);
  EXPECT_TRUE(options({"--tls-ca", "ca.crt"}).security.https);
  EXPECT_FALSE(options({"--tls-ca", "ca.crt", "--endpoints", "http://a:1"}).security.https);
  EXPECT_TRUE(refusal({"status", "--endpoints", "https://a:1,http://b:2"}).contains("mixed"));
  write_config("endpoints = 'https://a:1'");
  EXPECT_TRUE(options({"--endpoints", "b:2"}).security.https);
}

TEST_F(ConnectionOptions, ErrorsInTheFileNameTheLineButNoSecret) {
  for (const std::string line :
       {"token = SECRET", "token = \"SECRET", "SECRET = 1", "SECRET", "token = ['SECRET']",
        "password = 'SECRET'", "token = 'SECRET x'"}) {
    write_config("# comment\n" + line);
    const std::string text = refusal({"status"});
    EXPECT_TRUE(text.contains("config.toml, line 2: ")) << text;
    EXPECT_FALSE(text.contains("SECRET")) << text;
    EXPECT_EQ(refusal({"cert", "ca"}), "");
  }
}

TEST_F(ConnectionOptions, UsageErrorsAndHelpShowNoSecret) {
  environment_["ANCHOR_TOKEN"] = "SECRET";
  for (const Words& words : std::vector<Words>{{"--help"},
                                               {"status", "--user", "a:SECRET"},
                                               {"status", "--token", "SECRET\nX: y"},
                                               {"status", "--token", "SECRET", "--token", "SECRET"},
                                               {"status", "--token", "SECRET", "--user", "a"},
                                               {"status", "--tokne=SECRET"},
                                               {"status", "--endpoints", "https://a:SECRET@b:1"},
                                               {"user", "add", "a", "--password", "SECRET"},
                                               {"user", "add", "a", "--password=SECRET"},
                                               {"user", "token", "a", "--revoke", "SECRET"}}) {
    const std::string text = refusal(words);
    EXPECT_FALSE(text.empty() || text.contains("SECRET")) << words.back() << ": " << text;
  }
}

TEST_F(ConnectionOptions, WarnsIfOtherUsersCanReadTheFile) {
  const FakeNode node(response(200, "{}"));
  for (const mode_t mode : {0600U, 0640U}) {
    write_config("token = 'SECRET'\nendpoints = '" + node.endpoint() + "'", mode);
    const CliResult result = run_cli({"auth", "status", "--debug"}, "", environment_);
    EXPECT_EQ(result.code, ExitCode::kOk);
    EXPECT_EQ(result.error.contains("chmod 600"), mode == 0640);
    EXPECT_FALSE(result.error.contains("SECRET"));
  }
}

TEST(Secrets, HidesTokensInArguments) {
  Words words{"--token", "abc", "get", "--token=de", "--token"};
  std::vector<char*> pointers;
  for (std::string& word : words) pointers.push_back(word.data());
  hide_tokens(pointers);
  EXPECT_EQ(words, (Words{"--token", "***", "get", "--token=**", "--token"}));
}

// --- Denials ------------------------------------------------------------------------------------

TEST(Denial, EndsEachVerbWithCode8AfterOneRequest) {
  for (const auto& [status, code] : {std::pair(401, "unauthenticated"), std::pair(403, "forbidden"),
                                     std::pair(429, "too_many_attempts")}) {
    for (Words words : std::vector<Words>{{"get", "a"},
                                          {"put", "a", "1"},
                                          {"watch", "a"},
                                          {"status"},
                                          {"cluster", "health"},
                                          {"cluster", "digest"},
                                          {"events", "-f"},
                                          {"bench", "put", "--clients", "1"}}) {
      const FakeNode node(
          FakeNode::Server{[&](const io::HttpRequest&) { return error_response(status, code); }});
      words.emplace_back("--token=t");
      const CliResult result = run_at(node, words);
      EXPECT_EQ(result.code, ExitCode::kDenied) << words[0] << ": " << result.error;
      EXPECT_TRUE(result.error.contains("hint: "));
      EXPECT_EQ(node.requests().size(), 1U) << words[0];
    }
  }
}

TEST(Denial, DecidesByKindAndNotByText) {
  const auto not_owner = [](const std::string& fields) {
    const HttpReplyIn reply{.status = 403, .body = R"({"code":"forbidden",)" + fields + "}"};
    return denial_in("n1", reply).value().not_owner;
  };
  EXPECT_TRUE(not_owner(R"("kind":"not_owner")"));
  EXPECT_FALSE(not_owner(R"("kind":"lacks_right","error":"on the key 'does not own'")"));
}

TEST(Denial, DoesNotSettleAnEarlierAttempt) {
  const FakeNode node([first = true](const io::HttpRequest&) mutable {
    return std::exchange(first, false) ? error_response(504, "unknown_outcome", "unknown")
                                       : error_response(403, "forbidden");
  });
  const CliResult result = run_at(node, {"put", "a", "1"});
  EXPECT_EQ(result.code, ExitCode::kUnknown);
  EXPECT_TRUE(result.error.contains("was denied")) << result.error;
}

// --- Users and roles ----------------------------------------------------------------------------

TEST(RoleSet, TellsPrefixesFromRanges) {
  const FakeNode node(response(200, "{}"));
  const CliResult result = run_at(node, {"role", "set", "r", "--read", "a", "--read", "[b]", "user",
                                         "--write", "", "--write", "\xff", "", "--backup"});
  EXPECT_EQ(result.code, ExitCode::kOk) << result.error;
  EXPECT_EQ(run_at(node, {"role", "set", "r", "--read", "a/", "c/"}).code, ExitCode::kUsage);
  EXPECT_EQ(run_at(node, {"role", "set", "r", "--read", "b", "a"}).code, ExitCode::kUsage);
  EXPECT_EQ(node.requests(),
            Words{R"(PUT /auth/roles/r [{"rights":["backup"],)"
                  R"("read":[{"prefix":"a"},{"from":"[b]","to":"user"}],)"
                  R"("write":[{"prefix":""},{"from":"/w==","key_encoding":"base64"}]}])"});
}

TEST(UserSet, SendsOnlyWhatWasGiven) {
  const FakeNode node(response(200, "{}"));
  run_at(node, {"user", "set", "u", "--role", "a, b", "--role", "c"});
  run_at(node, {"user", "set", "u", "--role", "", "--no-password"});
  const Words from_input{"user", "set", "u", "--password-file", "-"};
  run_at(node, from_input, "\xef\xbb\xbfp w\r\n");
  for (const char* text : {"", "a\nb", "a \n", "\xff"}) {
    EXPECT_EQ(run_at(node, from_input, text).code, ExitCode::kLocalFile);
  }
  EXPECT_EQ(node.requests(), (Words{R"(PUT /auth/users/u [{"roles":["a","b","c"]}])",
                                    R"(PUT /auth/users/u [{"roles":[],"remove_password":true}])",
                                    R"(PUT /auth/users/u [{"password":"p w"}])"}));
}

TEST(UserAdd, SaysHowToGetATokenAfterAnUnknownOutcome) {
  const FakeNode node(error_response(504, "unknown_outcome", "unknown"));
  const CliResult result = run_at(node, {"user", "add", "u"});
  EXPECT_EQ(result.code, ExitCode::kUnknown);
  EXPECT_TRUE(result.error.contains("anchorctl user token u --add"));
  EXPECT_EQ(node.requests().size(), 1U);
}

// --- Certificates -------------------------------------------------------------------------------

TEST(Cert, WritesPrivateKeysAndReplacesThemOnlyWithForce) {
  const io::TemporaryDirectory directory;
  const auto cert = [&](Words words) {
    words.insert(words.begin(), "cert");
    words.insert(words.end(), {"--dir", directory.path()});
    return run_cli(words).code;
  };
  EXPECT_EQ(cert({"client", "u"}), ExitCode::kLocalFile);
  ASSERT_EQ(cert({"ca"}), ExitCode::kOk);
  ASSERT_EQ(cert({"client", "u"}), ExitCode::kOk);
  const std::string key = directory.path_of("u.key");
  const io::PemFile first = io::read_pem_file(key).value();
  EXPECT_EQ(cert({"client", "u"}), ExitCode::kLocalFile);
  EXPECT_EQ(io::read_pem_file(key).value(), first);
  ::chmod(key.c_str(), 0644);
  EXPECT_EQ(cert({"client", "u", "--force"}), ExitCode::kOk);
  EXPECT_NE(io::read_pem_file(key).value(), first);
  EXPECT_EQ(static_cast<int>(std::filesystem::status(key).permissions()), 0600);
  EXPECT_EQ(cert({"client", "ca", "--force"}), ExitCode::kUsage);
  EXPECT_EQ(cert({"client", "a/b"}), ExitCode::kUsage);
  EXPECT_EQ(cert({"server", "n1", "--host", "0.0.0.0"}), ExitCode::kUsage);
  EXPECT_EQ(std::distance(std::filesystem::directory_iterator(directory.path()), {}), 4);
}

}  // namespace
}  // namespace anchor::cli::access_test
