#include <anchor/client.h>
#include <gtest/gtest.h>

#include <chrono>
#include <csignal>
#include <filesystem>
#include <string>
#include <vector>

#include "cli/http/http_exchange.h"
#include "tests/cli/run_cli.h"
#include "tests/cluster/harness/tls_fixture.h"

// Certificates that expire, are renewed, or have become too weak (docs/operate/tls.md).
namespace anchor::cluster::aging_certificates_test {
namespace {

using nlohmann::json;
using std::chrono::days;

class AgingTls : public Tls {
 protected:
  void TearDown() override { test_clock::set_date(); }

  io::CertifiedKey client_for(std::chrono::seconds lifetime) const {
    return io::issue_certificate(
               {.kind = io::CertificateRequest::Kind::kClient, .name = "app", .lifetime = lifetime},
               authority_.own())
        .value();
  }
  cli::CliResult anchorctl(std::vector<std::string> words) const {
    words.insert(words.end(), {"--endpoints", http_, "--tls-ca", stem_ + ".ca"});
    return cli::run_cli(words, "");
  }
  // Writes NAME.crt, signed by ISSUER.crt, for the key KEY.key.
  void sign_authority(const std::string& name, const std::string& key, const std::string& issuer,
                      int valid_days) const {
    replace_file(cluster_.path_of("extensions"), "basicConstraints=critical,CA:TRUE\n");
    openssl("req -new -subj /CN=" + key + " -key " + key + ".key -out request.csr");
    openssl("x509 -req -in request.csr -extfile extensions -days " + std::to_string(valid_days) +
            " -out " + name + ".crt " +
            (issuer.empty() ? "-signkey " + key + ".key"
                            : "-CA " + issuer + ".crt -CAkey " + issuer + ".key"));
  }
  io::PemFile pem(const std::string& name) const {
    return io::read_pem_file(cluster_.path_of(name)).value();
  }
  void certify_by(const io::CertifiedKey& issuer) const {
    write_certified_key(
        stem_,
        io::issue_certificate({io::CertificateRequest::Kind::kServer, "n1", {"127.0.0.1"}}, issuer)
            .value());
  }
};

TEST_F(AgingTls, ConnectionLastsIfItsCertificateHasNoPracticalEnd) {
  node_.start(tls_options(node_, {"--tls-client-auth", "require"}));
  ASSERT_TRUE(eventually([&] { return node_.is_ready(); }));
  HttpClient client = client_with(client_for(std::chrono::years(7900)));
  // The server looks at its connections twice a second.
  for (int i = 0; i < 3; ++i, test_clock::pass(400ms)) {
    ASSERT_NE(client.get("/members").value().header("Connection"), "close");
  }
}

TEST_F(AgingTls, ConnectionEndsBeforeItsCertificate) {
  start(node_, {"--tls-client-auth", "require", "--http-idle-timeout", "1h"});
  const io::CertifiedKey certified = client_for(days(1));
  const auto expires = io::certificates_in(certified.certificate).value().front().expires;
  HttpClient busy = client_with(certified);
  HttpClient idle = client_with(certified);
  ASSERT_EQ(idle.get("/members").value().status, 200);
  ASSERT_NE(busy.get("/members").value().header("Connection"), "close");
  test_clock::set_date(expires - 3s);
  const FastForward fast;
  ASSERT_TRUE(eventually([&] {
    const HttpAnswer answer = busy.put("/kv/a", "1").value();
    EXPECT_EQ(answer.status, 200) << answer.body;
    return answer.header("Connection") == "close" || answer.status != 200;
  }));
  test_clock::set_date(expires);
  const auto ended = idle.receive();
  ASSERT_FALSE(ended);
  EXPECT_TRUE(ended.error().message.contains("closed")) << ended.error().message;
}

TEST_F(AgingTls, SessionIsNotResumedShortlyBeforeItsCertificateExpires) {
  start(node_, {"--tls-client-auth", "request"});
  for (const std::string version : {"-tls1_2", "-tls1_3"}) {
    for (const auto lifetime : {std::chrono::seconds(3600), io::kCertificateMargin}) {
      const std::string options = version + presenting(client_for(lifetime));
      s_client(http_, options + " -sess_out session");
      // OpenSSL counts in seconds.
      test_clock::set_date(std::chrono::system_clock::now() + 2s);
      EXPECT_EQ(s_client(http_, options + " -sess_in session").contains("Reused, TLS"),
                lifetime > io::kCertificateMargin)
          << version;
      test_clock::set_date();
    }
  }
}

TEST_F(AgingTls, OwnClientsPresentRenewedCertificate) {
  start(node_, {"--tls-client-auth", "request"});
  add_user(node_, "app");
  add_user(node_, "renewed");
  const std::string stem = cluster_.path_of("client");
  write_certified_key(stem, authority_.client("app"));
  cli::HttpSender sender({.https = true,
                          .ca_file = stem_ + ".ca",
                          .certificate_file = stem + ".crt",
                          .key_file = stem + ".key"});
  const auto user = [&] {
    return json::parse(
               sender.exchange(http_, {.target = "/auth"}, {kPatience, kPatience}).value().body)
        .at("user");
  };
  EXPECT_EQ(user(), "app");
  write_certified_key(stem, authority_.client("renewed"));
  EXPECT_TRUE(eventually([&] { return user() == "renewed"; }));
}

TEST_F(AgingTls, VerdictNamesExpiryAndRefusedReloadUntilTheyAreMended) {
  write_certified_key(stem_, authority_.server("n1", days(1)));
  start(node_);
  const auto says = [&](const std::string& text) {
    return fast_forward_until([&] { return anchorctl({"cluster", "health"}).out.contains(text); });
  };
  EXPECT_TRUE(says("DEGRADED: n1: the certificate 'n1' in " + stem_ + ".crt expires within a day"));
  replace_file(stem_ + ".crt", "half written");
  node_.process().signal(SIGHUP);
  EXPECT_TRUE(says("n1: cannot load the new certificates"));
  authority_.certify(node_);
  node_.process().signal(SIGHUP);
  EXPECT_TRUE(says("HEALTHY"));
}

TEST_F(AgingTls, ExpiredIntermediateBesideItsRootIsPassedOver) {
  openssl("genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out issuing.key");
  sign_authority("old", "issuing", "ca", 0);
  ASSERT_TRUE(
      eventually([&] { return openssl("verify -CAfile ca.crt old.crt").contains("has expired"); }));
  sign_authority("new", "issuing", "ca", 90);
  certify_by({pem("new.crt"), pem("issuing.key")});
  replace_file(stem_ + ".ca", pem("old.crt").text + authority_.pem());
  start(node_);
  const auto put = anchorctl({"put", "a", "1"});
  EXPECT_EQ(put.code, cli::ExitCode::kOk) << put.error;
  const auto library = client::Client::create({.endpoints = {http_}, .ca_file = stem_ + ".ca"});
  EXPECT_TRUE(library.value().put("a", "2"));
  node_.kill();
  // Without the root, nothing valid is trusted.
  replace_file(stem_ + ".ca", pem("old.crt").text);
  expect_no_start(kUntrusted);
}

TEST_F(AgingTls, AuthoritiesCanBeFilesOfDirectory) {
  const std::string folder = stem_ + ".ca";
  std::filesystem::remove(folder);
  std::filesystem::create_directory(folder);
  replace_file(folder + "/.hidden.crt", authority_.pem());
  replace_file(folder + "/former.crt.old", authority_.pem());
  node_.start(tls_options(node_));
  EXPECT_EQ(node_.wait(), Ended{.exit_code = 2});
  EXPECT_TRUE(node_.output().contains("has no CA")) << node_.output();

  replace_file(folder + "/own.crt", authority_.pem());
  start(node_, {"--tls-client-auth", "request"});
  replace_file(folder + "/next.pem", foreign_.pem());
  node_.process().signal(SIGHUP);
  EXPECT_TRUE(node_.logs("loaded new certificates"));
  expect_accepted(http_, presenting(foreign_.client("anna")));
  const auto put = anchorctl({"put", "a", "1"});
  EXPECT_EQ(put.code, cli::ExitCode::kOk) << put.error;
}

TEST_F(AgingTls, MetricHasFirstExpiryOfAuthoritiesWithSameNameAndNumber) {
  const std::string request = "req -x509 -key ca.key -subj /CN=twin -set_serial 1 ";
  openssl(request + "-days 900 -out late.crt");
  openssl(request + "-days 90 -out early.crt");
  replace_file(stem_ + ".ca", authority_.pem() + pem("late.crt").text + pem("early.crt").text);
  start(node_);
  const std::string metrics = node_.get("/metrics").value().body;
  const std::string labels = R"(name="twin",serial="01"} )";
  ASSERT_TRUE(metrics.contains(labels));
  const auto expires = io::certificates_in(pem("early.crt"))->front().expires;
  EXPECT_EQ(std::stod(metrics.substr(metrics.find(labels) + labels.size())),
            static_cast<double>(expires.time_since_epoch().count()));
}

TEST_F(AgingTls, WeakRootIsRefusedAtStartAndByAnchorctl) {
  openssl("genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:1024 -out ca.key");
  sign_authority("ca", "ca", "", 90);
  certify_by({pem("ca.crt"), pem("ca.key")});
  replace_file(stem_ + ".ca", pem("ca.crt").text);
  expect_no_start("has a key that is too weak");
  const auto issued = cli::run_cli({"cert", "client", "app", "--dir", cluster_.path_of("")}, "");
  EXPECT_TRUE(issued.error.contains("too weak")) << issued.error;
  EXPECT_FALSE(std::filesystem::exists(cluster_.path_of("app.crt")));
}

TEST_F(AgingTls, AnchorctlIssuesOnlyForHostsThatCanMatch) {
  const auto issue = [&](const char* host) {
    return cli::run_cli(
               {"cert", "server", "x", "--force", "--host", host, "--dir", cluster_.path_of("")},
               "")
        .code;
  };
  for (const char* host : {"db1.example.com.", "*.example.com", "DB1", "::1"})
    EXPECT_EQ(issue(host), cli::ExitCode::kOk) << host;
  EXPECT_NE(issue("*.local"), cli::ExitCode::kOk);
}

TEST_F(AgingTls, EtcdClientsAreToldWhyTheirCertificateIsNotAccepted) {
  start(node_, {"--tls-client-auth", "require"});
  for (const std::string path : {"/v3/kv/range", "/v3/auth/authenticate"}) {
    const HttpAnswer none = answer_to(client_with({}), "POST " + path, "{}");
    EXPECT_EQ(none.status, 401);
    EXPECT_TRUE(none.body.contains("has presented no certificate")) << none.body;
    const HttpAnswer own = answer_to(client_with(authority_.server("n1")), "POST " + path, "{}");
    EXPECT_TRUE(own.body.contains("the certificate is a server's")) << own.body;
  }
}

}  // namespace
}  // namespace anchor::cluster::aging_certificates_test
