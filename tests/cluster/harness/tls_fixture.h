#pragma once

#include <gtest/gtest.h>

#include <filesystem>
#include <string>
#include <vector>

#include "tests/cluster/harness/test_certificates.h"
#include "tests/cluster/harness/test_users.h"

namespace anchor::cluster {

inline constexpr const char* kUntrusted = "is not signed by a trusted CA";

// Two servers with certificates, not yet started, and the program openssl as their client. A server
// logs at most 20 refused connections in 10 s, so no test may cause more.
class Tls : public testing::Test {
 protected:
  Tls() {
    for (const auto& node : cluster_.nodes()) authority_.certify(*node);
    write_certified_key(cluster_.path_of("ca"), authority_.own());
    replace_file(cluster_.path_of("request"), "GET /livez HTTP/1.0\r\n\r\n");
  }

  static void start(Node& node, const std::vector<std::string>& options = {}) {
    node.start(tls_options(node, options));
    EXPECT_TRUE(eventually([&] { return node.is_ready(); })) << node.output();
  }

  // Runs the program in the test's directory, and returns its output.
  std::string openssl(const std::string& arguments) const {
    const std::string output = cluster_.path_of("openssl.log");
    std::filesystem::remove(output);
    Process shell({"-c", "cd '" + cluster_.path_of("") + "' && exec openssl " + arguments}, output,
                  {.program = "/bin/sh", .environment = {"OPENSSL_CONF=/dev/null"}});
    EXPECT_TRUE(shell.wait()) << arguments;
    return file_text(output);
  }

  // Sends a request, and waits until the server closes the connection.
  std::string s_client(const std::string& address, const std::string& options) const {
    return openssl("s_client -connect " + address +
                   " -CAfile ca.crt -verify_return_error -ign_eof " + options + " < request");
  }

  // Returns the options with which s_client presents a certificate, until the next call.
  std::string presenting(const io::CertifiedKey& certified) const {
    write_certified_key(cluster_.path_of("presented"), certified);
    return " -cert presented.crt -key presented.key";
  }

  // The peer port shows that the handshake has succeeded by its complaint about the HTTP request.
  void expect_accepted(const std::string& address, const std::string& options) const {
    const std::size_t logged = node_.output().size();
    const std::string output = s_client(address, options);
    ASSERT_TRUE(output.contains("New, TLSv1.")) << options << ": " << output;
    EXPECT_TRUE(address == http_ ? output.contains("[+]loop ok")
                                 : node_.logs("received data of another protocol", logged))
        << options << ": " << output << node_.output();
  }

  void expect_refused(const std::string& address, const std::string& options,
                      const std::string& reason) const {
    const std::size_t logged = node_.output().size();
    const std::string output = s_client(address, options);
    ASSERT_TRUE(output.contains("CONNECTED")) << options << ": " << output;
    ASSERT_FALSE(output.contains("[+]loop ok")) << options;
    EXPECT_TRUE(node_.logs(reason, logged)) << options << ": " << output << node_.output();
  }

  // Restores the files afterwards.
  void expect_no_start(const std::string& reason) {
    const std::size_t logged = node_.output().size();
    node_.start(tls_options(node_));
    EXPECT_EQ(node_.wait(), Ended{.exit_code = 2}) << reason;
    EXPECT_TRUE(node_.output().substr(logged).contains(reason)) << reason << ": " << node_.output();
    authority_.certify(node_);
  }

  HttpClient client_with(const io::CertifiedKey& own, const std::string& authorization = "") const {
    return {node_.http_port().number(), {client_context(authority_.pem(), own), authorization}};
  }

  // Makes the first server connect to an address.
  void add_learner(const std::string& id, const std::string& address) const {
    const nlohmann::json learner{{"id", id}, {"address", address}, {"learner", true}};
    expect_ok(node_.client(), "POST /join", learner.dump());
  }

  void expect_second_has_not_joined() const {
    EXPECT_FALSE(second_.is_ready());
    EXPECT_EQ(expect_ok(node_.client(), "GET /members").at("members").size(), 1U);
  }

  const TestAuthority authority_{"test CA"};
  const TestAuthority foreign_{"foreign CA"};
  Cluster cluster_{2};
  Node& node_ = cluster_[0];
  Node& second_ = cluster_[1];
  const std::string stem_ = node_.data_directory();
  const std::string http_ = node_.http_address();
  const std::string peer_ = node_.peer_address();
};

}  // namespace anchor::cluster
