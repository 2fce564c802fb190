#include "cli/http/endpoint.h"

#include <gtest/gtest.h>

#include "cli/command/connection_options.h"
#include "io/net/host_port.h"
#include "io/net/reserved_port.h"
#include "tests/cli/fake_node.h"

namespace anchor::cli::endpoint_test {
namespace {

using Endpoints = std::vector<std::string>;

TEST(ParseEndpoints, TakesHostsAndPorts) {
  EXPECT_EQ(parse_endpoints("127.0.0.1:8001"), Endpoints{"127.0.0.1:8001"});
  EXPECT_EQ(parse_endpoints("a.example:1,[::1]:65535"), (Endpoints{"a.example:1", "[::1]:65535"}));
}

TEST(ParseEndpoints, AcceptsTheFormsOfPeopleUrlsAndComposeFiles) {
  const Endpoints both{"a:1", "b:2"};
  for (const char* list : {"a:1, b:2", "a:1,b:2,", " a:1 , b:2 ", "http://a:1/,http://b:2",
                           "\"a:1,b:2\"", "'a:1', 'b:2'", "A:1,b:2\n"}) {
    EXPECT_EQ(parse_endpoints(list), both) << list;
  }
  EXPECT_EQ(parse_endpoints("http://[::1]:8001/"), Endpoints{"[::1]:8001"});
}

TEST(ParseEndpoints, NamesEachServerOnce) {
  EXPECT_EQ(parse_endpoints("http://a:1/,a:1"), Endpoints{"a:1"});
  EXPECT_EQ(parse_endpoints("localhost:1,127.0.0.1:1"), Endpoints{"localhost:1"});
}

TEST(ParseEndpoints, RefusesAnythingElse) {
  for (const char* list : {"", ",", "a", "a:", ":1", "a:0", "a:65536", "a:1x", ",a:1", "::1:80",
                           "a/b:1", "u@a:1", "a b:1", "https://a:1", "[]:1"}) {
    EXPECT_FALSE(parse_endpoints(list)) << list;
  }
}

TEST(FirstThatListens, SkipsEndpointsWithoutListener) {
  const io::ReservedPort unused;
  const io::ReservedPort first;
  const io::ReservedPort second;
  first.listen();
  second.listen();
  const auto at = [](const io::ReservedPort& port) {
    return "127.0.0.1:" + std::to_string(port.number());
  };
  EXPECT_EQ(first_that_listens({at(unused), at(first), at(second)}), Endpoints{at(first)});
  EXPECT_EQ(first_that_listens({at(unused)}), Endpoints{at(unused)});
}

TEST(FirstThatListens, SkipsAnotherProgram) {
  const FakeNode other(
      FakeNode::Server{[](const io::HttpRequest&) { return response(200, "<html>"); }});
  const FakeNode node(response(200, ""));
  EXPECT_EQ(first_that_listens({other.endpoint(), node.endpoint()}), Endpoints{node.endpoint()});
  EXPECT_EQ(first_that_listens({node.endpoint(), other.endpoint()}), Endpoints{node.endpoint()});
}

TEST(SameEndpoint, TreatsLocalhostAndItsAddressAsOne) {
  EXPECT_TRUE(io::same_endpoint("localhost:8001", "127.0.0.1:8001"));
  EXPECT_TRUE(io::same_endpoint("a:1", "a:1"));
  EXPECT_FALSE(io::same_endpoint("localhost:8001", "127.0.0.1:8002"));
  EXPECT_FALSE(io::same_endpoint("a:1", "b:1"));
  EXPECT_FALSE(io::same_endpoint("", "a:1"));
}

}  // namespace
}  // namespace anchor::cli::endpoint_test
