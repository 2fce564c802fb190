#include "io/net/host_port.h"

#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <vector>

namespace anchor::io::host_port_test {
namespace {

TEST(ParseHostPort, AcceptsNamesAndAddresses) {
  EXPECT_EQ(parse_host_port("node1:7001"), (HostPort{"node1", 7001}));
  EXPECT_EQ(parse_host_port("127.0.0.1:1"), (HostPort{"127.0.0.1", 1}));
}

TEST(ParseHostPort, RemovesBracketsFromIpv6Address) {
  EXPECT_EQ(parse_host_port("[::1]:65535"), (HostPort{"::1", 65535}));
  EXPECT_EQ(parse_host_port("[fe80::1%eth0]:80"), (HostPort{"fe80::1%eth0", 80}));
}

TEST(ParseHostPort, RefusesMalformedAddresses) {
  for (const char* text : {"", "a", ":", "a:", ":1", "a:0", "a:65536", "a:1x", "a:-1", "a: 1",
                           "::1:80", "[]:1", "[::1]", "[::1:80"}) {
    const auto parsed = parse_host_port(text);
    ASSERT_FALSE(parsed) << text;
    EXPECT_EQ(parsed.error().message, "'" + std::string(text) + "' is not HOST:PORT");
  }
}

TEST(ParseWrittenAddress, AcceptsUrlsQuotesAndSpaces) {
  for (const char* text :
       {"db1:9001", " db1:9001 ", "DB1:9001", "db1:9001/", "http://db1:9001", "HTTP://db1:9001//",
        "tcp://db1:9001", "\"db1:9001\"", "'http://db1:9001/'", "db1:9001\r"}) {
    EXPECT_EQ(parse_written_address(text), (HostPort{"db1", 9001})) << text;
  }
  for (const char* text : {"[::1]:80", "http://[::1]:80/", "'[::1]:80'"}) {
    EXPECT_EQ(parse_written_address(text), (HostPort{"::1", 80})) << text;
  }
  EXPECT_EQ(parse_written_address("[FE80::1%Eth0]:80"), (HostPort{"fe80::1%Eth0", 80}));
}

std::string refusal(std::string_view text) {
  const auto parsed = parse_written_address(text);
  return parsed ? "accepted" : parsed.error().message;
}

TEST(ParseWrittenAddress, ErrorStatesCauseOfRefusal) {
  EXPECT_EQ(refusal("db1"), "'db1' is not HOST:PORT: the port is missing");
  EXPECT_EQ(refusal("http://db1/"), "'http://db1/' is not HOST:PORT: the port is missing");
  EXPECT_EQ(refusal("[::1]"), "'[::1]' is not HOST:PORT: the port is missing");
  EXPECT_EQ(refusal("::1:80"),
            "'::1:80' is not HOST:PORT: an IPv6 address needs brackets and a port, as in "
            "[::1]:9001");
  EXPECT_EQ(refusal("https://db1:80"), "https is not supported by this version");
  EXPECT_EQ(refusal("ftp://db1:80"), "'ftp://db1:80' is not HOST:PORT: the scheme must be http");
  for (const char* text : {"", " ", "db1:", ":80", "db1:0", "db1:65536", "db1:80/path", "a b:80",
                           "me@db1:80", "${HOST}:80", "\"db1:80", "a:1,b:2", "a:1 b:2"}) {
    EXPECT_TRUE(refusal(text).contains("' is not HOST:PORT")) << text;
  }
}

TEST(ParseWrittenAddresses, AcceptsSpacesQuotesAndTrailingComma) {
  const std::vector<HostPort> both{{"a", 1}, {"b", 2}};
  for (const char* list : {"a:1,b:2", "a:1, b:2", " a:1 ,b:2, ", "\"a:1,b:2\"", "'a:1','b:2'",
                           "http://a:1/,http://b:2/", "a:1,b:2,A:1", "a:1,\n  b:2\n"}) {
    EXPECT_EQ(parse_written_addresses(list), both) << list;
  }
}

// An empty part may come from an environment variable that is not set.
TEST(ParseWrittenAddresses, RefusesEmptyListsAndParts) {
  for (const char* list : {"", " ", ",", "\"\"", ",a:1", "a:1,,b:2", "a:1,,"}) {
    EXPECT_FALSE(parse_written_addresses(list)) << list;
  }
}

TEST(ParseWrittenHost, AcceptsHostWithAndWithoutPort) {
  for (const char* text :
       {"localhost", "LocalHost", " localhost ", "'localhost'", "http://localhost/"}) {
    EXPECT_EQ(parse_written_host(text), (HostPort{"localhost", 0})) << text;
  }
  for (const char* text : {"::1", "[::1]", "http://[::1]"}) {
    EXPECT_EQ(parse_written_host(text), (HostPort{"::1", 0})) << text;
  }
  EXPECT_EQ(parse_written_host("0.0.0.0:9001"), (HostPort{"0.0.0.0", 9001}));
  EXPECT_EQ(parse_written_host("[::]:9001"), (HostPort{"::", 9001}));
  for (const char* text : {"", "[]", "a b", "a,b", "a:b", "a:1:2", ":9001", "https://a"}) {
    EXPECT_FALSE(parse_written_host(text)) << text;
  }
}

TEST(HostPort, RecognisesEverySpellingOfWildcard) {
  for (const char* host : {"0.0.0.0", "0", "::", "0:0:0:0:0:0:0:0", "::0"}) {
    EXPECT_TRUE(is_wildcard(host)) << host;
  }
  for (const char* host : {"127.0.0.1", "0.0.0.1", "::1", "node1", ""}) {
    EXPECT_FALSE(is_wildcard(host)) << host;
  }
}

TEST(HostPort, TextOfParsedAddressIsUnchanged) {
  for (const char* text : {"node1:7001", "[::1]:80"}) {
    const auto parsed = parse_host_port(text);
    ASSERT_TRUE(parsed);
    EXPECT_EQ(to_text(*parsed), text);
  }
}

}  // namespace
}  // namespace anchor::io::host_port_test
