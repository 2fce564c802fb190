#include <gtest/gtest.h>

#include <chrono>
#include <csignal>
#include <filesystem>
#include <sstream>
#include <string>
#include <vector>

#include "tests/cluster/harness/tls_fixture.h"

// What servers with TLS accept and refuse (docs/operate/tls.md).
namespace anchor::cluster::tls_test {
namespace {

using nlohmann::json;
using std::chrono::days;

// --- Protocols ----------------------------------------------------------------------------------

TEST_F(Tls, BothPortsAcceptOnlyVersions12And13) {
  start(node_);
  const std::string options = " -cipher ALL:@SECLEVEL=0" + presenting(authority_.server("n2"));
  for (const std::string& address : {http_, peer_}) {
    expect_refused(address, "-tls1" + options, "unsupported protocol version");
    expect_refused(address, "-tls1_1" + options, "unsupported protocol version");
    expect_accepted(address, "-tls1_2" + options);
    expect_accepted(address, "-tls1_3" + options);
  }
}

TEST_F(Tls, BothPortsRefuseWeakCiphers) {
  // Ciphers without forward secrecy are possible only with an RSA key.
  openssl(
      "req -x509 -newkey rsa:2048 -noenc -CA ca.crt -CAkey ca.key -out n1.crt -keyout n1.key "
      "-subj /CN=any -addext subjectAltName=URI:anchor://server/n1,IP:127.0.0.1 "
      "-addext extendedKeyUsage=serverAuth,clientAuth");
  start(node_);
  const std::string options = presenting(authority_.server("n2")) + " -tls1_2 -cipher @SECLEVEL=0:";
  for (const std::string& address : {http_, peer_}) {
    // CBC, no forward secrecy, no encryption, no authentication.
    for (const char* weak : {"ECDHE+AES:-AESGCM", "kRSA", "eNULL", "aNULL"}) {
      expect_refused(address, options + weak, "no shared cipher");
    }
    expect_accepted(address, options + "ECDHE-RSA-AES128-GCM-SHA256");
    expect_accepted(address, options + "ECDHE-RSA-CHACHA20-POLY1305");
  }
}

TEST_F(Tls, ResumedSessionKeepsItsUserAndDoesNotOpenPeerPort) {
  start(node_, {"--tls-client-auth", "request"});
  enable_access_control(cluster_);
  replace_file(cluster_.path_of("request"), "GET /auth HTTP/1.0\r\n\r\n");
  for (const std::string version : {"-tls1_2", "-tls1_3"}) {
    s_client(http_, version + " -sess_out session" + presenting(authority_.client("root")));
    const std::string output = s_client(http_, version + " -sess_in session");
    EXPECT_TRUE(output.contains("Reused, TLSv1.")) << output;
    EXPECT_TRUE(output.contains(R"("user":"root")")) << output;
    expect_refused(peer_, version + " -sess_in session", "no certificate was presented");
  }
}

TEST_F(Tls, SlowGroupIsUsedOnlyIfClientHasNoFastOne) {
  start(node_);
  EXPECT_TRUE(s_client(http_, "-groups P-384:X25519").contains("Temp Key: X25519"));
  EXPECT_TRUE(s_client(http_, "-groups P-384").contains("Temp Key: ECDH, secp384r1"));
}

TEST_F(Tls, PlainClientsAndServersAreToldThatPortUsesTls) {
  start(node_);
  const HttpAnswer answer = HttpClient(node_.http_port().number()).put("/kv/a", "1").value();
  EXPECT_EQ(answer.status, 400);
  EXPECT_EQ(answer.body, "tls_required: this port uses TLS: use https://\n");
  EXPECT_TRUE(node_.logs("plain request to an HTTP port that requires TLS"));
  EXPECT_EQ(verdict(node_.client(), "GET /kv/a"), "404 not_found");

  second_.access() = {};
  second_.start({"--peers", peer_});
  EXPECT_TRUE(node_.logs("plain connection to a port that requires TLS")) << node_.output();
  EXPECT_TRUE(second_.logs("the other side uses TLS")) << second_.output();
  expect_second_has_not_joined();
}

TEST_F(Tls, HandshakeOnPlainPortIsLogged) {
  node_.access() = {};
  node_.start();
  ASSERT_TRUE(cluster_.wait_until_ready());
  expect_refused(http_, "", "TLS handshake on a plain HTTP port");
  expect_refused(peer_, "", "TLS handshake on a plain connection");

  second_.start(tls_options(second_, {"--peers", peer_}));
  EXPECT_TRUE(second_.logs("--tls-transition")) << second_.output();
  expect_second_has_not_joined();
}

TEST_F(Tls, RedirectKeepsSchemeOfRequest) {
  start(node_, {"--tls-transition"});
  start(second_, {"--tls-transition", "--peers", peer_});
  const std::string leader = cluster_.leader().http_address();
  const Node& follower = cluster_.follower();
  const auto location = [](HttpClient client) {
    return client.get("/kv/a?redirect=true").value().header("Location");
  };
  EXPECT_TRUE(location(follower.client()).starts_with("https://" + leader));
  EXPECT_TRUE(location(HttpClient(follower.http_port().number())).starts_with("http://" + leader));
}

// --- Certificates of servers --------------------------------------------------------------------

TEST_F(Tls, PeerPortAcceptsOnlyValidServerCertificates) {
  start(node_);
  for (const std::string version : {"-tls1_2", "-tls1_3"}) {
    expect_refused(peer_, version, "no certificate was presented");
    expect_refused(peer_, version + presenting(foreign_.server("n2")), kUntrusted);
    expect_refused(peer_, version + presenting(authority_.server("n2", days(-1))), "has expired");
    expect_refused(peer_, version + presenting(authority_.client("n2")),
                   "not a server certificate");
  }
}

// A failure of TLS would be a warning at once.
TEST_F(Tls, HttpsPortInPeersIsNoFailureOfTls) {
  start(node_);
  second_.start(tls_options(second_, {"--peers", http_, "--log-format", "json"}));
  ASSERT_TRUE(second_.logs("that is an HTTP port")) << second_.output();
  std::istringstream lines(second_.output());
  for (std::string line; std::getline(lines, line);) {
    if (!line.contains("that is an HTTP port")) continue;
    EXPECT_EQ(json::parse(line).at("level"), "info") << line;
  }
}

TEST_F(Tls, ServerWithCertificateForAnotherHostCannotJoin) {
  start(node_);
  write_certified_key(second_.data_directory(),
                      authority_.server("n2", TestAuthority::kLifetime, "other.example"));
  second_.start(tls_options(second_, {"--peers", peer_}));
  for (const auto& node : cluster_.nodes()) {
    EXPECT_TRUE(node->logs("the certificate of n2 is for another host")) << node->output();
  }
  expect_second_has_not_joined();
  const std::string output = s_client(second_.http_address(), "-verify_ip 127.0.0.1");
  EXPECT_TRUE(output.contains("IP address mismatch")) << output;

  add_learner("n2", second_.peer_address());
  EXPECT_TRUE(node_.logs("is for another host than 127.0.0.1")) << node_.output();
}

TEST_F(Tls, ServerDoesNotConnectToCertificateWithAnotherId) {
  start(node_);
  start(second_);
  add_learner("n9", second_.peer_address());
  EXPECT_TRUE(node_.logs("the certificate is for the server 'n2', not for 'n9'")) << node_.output();
}

// Both servers accept plain connections, so the second one would join after a fallback.
TEST_F(Tls, TransitionDoesNotFallBackToPlainAfterCertificateError) {
  start(node_, {"--tls-transition"});
  foreign_.certify(second_);
  // First the joining server refuses the other's certificate, then its own is refused.
  for (const std::string& trusted : {foreign_.pem(), foreign_.pem() + authority_.pem()}) {
    replace_file(second_.data_directory() + ".ca", trusted);
    second_.start(tls_options(second_, {"--tls-transition", "--peers", peer_}));
    const Node& refusing = trusted == foreign_.pem() ? second_ : node_;
    ASSERT_TRUE(refusing.logs(kUntrusted)) << refusing.output();
    // Another attempt shows that the first one is over.
    EXPECT_TRUE(node_.logs("TLS: ", node_.output().size())) << node_.output();
    expect_second_has_not_joined();
    second_.kill();
  }
}

TEST_F(Tls, AccessControlNeedsInsecurePeersWhileAnyServerIsInTransition) {
  start(node_);
  start(second_, {"--tls-transition", "--peers", peer_});
  const std::string root = add_root(node_).bearer;
  for (const auto& node : cluster_.nodes()) {
    const HttpAnswer refused = answer_to(node->client_as(root), "POST /auth/enable");
    EXPECT_EQ(verdict(refused), "409 insecure_peers");
    EXPECT_TRUE(refused.body.contains("n2")) << refused.body;
  }
  expect_ok(node_.client_as(root), "POST /auth/enable", kInsecurePeers);
}

// --- Files --------------------------------------------------------------------------------------

TEST_F(Tls, UnusableFilesStopTheStart) {
  for (const char* ending : {".crt", ".key", ".ca"}) {
    std::filesystem::remove(stem_ + ending);
    expect_no_start(stem_ + ending);
    for (const char* text : {"", "not PEM\n"}) {
      replace_file(stem_ + ending, text);
      expect_no_start(stem_ + ending);
    }
  }
  replace_file(stem_ + ".key", authority_.server("n1").key.text);
  expect_no_start("is not the key of");
  write_certified_key(stem_, authority_.server("n1", days(-1)));
  expect_no_start("has expired");
  write_certified_key(stem_, foreign_.server("n1"));
  expect_no_start(kUntrusted);
  write_certified_key(stem_, authority_.server("another-id"));
  expect_no_start("another-id");
  write_certified_key(stem_, authority_.client("n1"));
  expect_no_start(stem_ + ".crt");
  start(node_);
}

TEST_F(Tls, UnusableFilesAtReloadKeepOldCertificate) {
  const io::CertifiedKey old = authority_.server("n1");
  write_certified_key(stem_, old);
  start(node_);
  const io::TlsContext visitor = client_context(authority_.pem(), authority_.server("visitor"));
  const std::vector<io::CertifiedKey> unusable{{{.text = "not PEM\n"}, old.key},
                                               {authority_.server("n1").certificate, old.key},
                                               authority_.server("n1", days(-1)),
                                               authority_.server("another-id"),
                                               foreign_.server("n1")};
  for (const io::CertifiedKey& certified : unusable) {
    const std::size_t logged = node_.output().size();
    write_certified_key(stem_, certified);
    node_.process().signal(SIGHUP);
    ASSERT_TRUE(node_.logs("certificates_not_loaded", logged)) << node_.output();
    EXPECT_EQ(served_serial(node_.http_port(), visitor), serial_of(old));
    EXPECT_EQ(served_serial(node_.peer_port(), visitor), serial_of(old));
  }
}

TEST_F(Tls, ChangedFilesAreLoadedWithoutSignal) {
  start(node_);
  HttpClient connected = node_.client();
  ASSERT_EQ(connected.put("/kv/a", "1").value().status, 200);
  const std::size_t logged = node_.output().size();
  const io::CertifiedKey renewed = authority_.server("n1");
  write_certified_key(stem_, renewed);
  ASSERT_TRUE(node_.logs("certificates_loaded", logged)) << node_.output();
  EXPECT_EQ(served_serial(node_.http_port(), *node_.access().tls), serial_of(renewed));
  EXPECT_EQ(connected.get("/kv/a").value().body, "1");
}

TEST_F(Tls, ExpiryIsInMetricsAndCausesWarning30DaysBefore) {
  const io::CertifiedKey expiring = authority_.server("n1", days(29));
  write_certified_key(stem_, expiring);
  write_certified_key(second_.data_directory(), authority_.server("n2", days(31)));
  start(second_);
  start(node_);
  EXPECT_TRUE(node_.logs("certificate_expires")) << node_.output();
  EXPECT_FALSE(second_.output().contains("certificate_expires")) << second_.output();

  const std::string metrics = node_.get("/metrics").value().body;
  for (const auto& [file, certified] :
       {std::pair("cert", expiring), std::pair("ca", authority_.own())}) {
    const io::Certificate certificate = io::certificates_in(certified.certificate).value().front();
    const std::string sample = "anchor_certificate_expiry_timestamp_seconds{file=\"" +
                               std::string(file) + "\",name=\"" + certificate.common_name +
                               "\",serial=\"" + certificate.serial + "\"} ";
    ASSERT_TRUE(metrics.contains(sample)) << sample;
    EXPECT_EQ(std::stod(metrics.substr(metrics.find(sample) + sample.size())),
              static_cast<double>(certificate.expires.time_since_epoch().count()));
  }
}

// --- Certificates of clients --------------------------------------------------------------------

TEST_F(Tls, HttpPortRefusesInvalidClientCertificates) {
  start(node_, {"--tls-client-auth", "request"});
  for (const std::string version : {"-tls1_2", "-tls1_3"}) {
    expect_accepted(http_, version);
    expect_accepted(http_, version + presenting(authority_.client("anna")));
    expect_refused(http_, version + presenting(foreign_.client("anna")), kUntrusted);
    expect_refused(http_, version + presenting(authority_.client("anna", days(-1))), "has expired");
  }
}

TEST_F(Tls, ClientCertificateIsIgnoredByDefault) {
  start(node_);
  enable_access_control(cluster_);
  EXPECT_EQ(verdict(client_with(authority_.client("root")), "GET /auth"), kUnauthenticated);
}

TEST_F(Tls, ClientCertificateIsUserButServerCertificateIsNot) {
  start(node_, {"--tls-client-auth", "request"});
  const TestUser root = enable_access_control(cluster_);
  const io::CertifiedKey anna = authority_.client("anna");
  HttpClient connected = client_with(anna);
  EXPECT_EQ(verdict(connected.put("/kv/a", "1").value()), kUnauthenticated);
  add_user(node_, "anna", R"({"write": [{"prefix": "a"}]})");
  EXPECT_EQ(verdict(connected.put("/kv/a", "1").value()), "200");
  EXPECT_EQ(verdict(connected.put("/kv/b", "1").value()), kForbidden);

  // A header decides, even if it is wrong.
  EXPECT_EQ(expect_ok(client_with(anna, root.bearer), "GET /auth").at("user"), "root");
  EXPECT_EQ(verdict(client_with(anna, unknown_bearer()), "GET /auth"), kUnauthenticated);
  EXPECT_EQ(verdict(client_with(authority_.server("root")), "GET /auth"), kUnauthenticated);

  expect_ok(node_.client(), "DELETE /auth/users/anna");
  EXPECT_EQ(verdict(connected.put("/kv/a", "1").value()), kUnauthenticated);
}

TEST_F(Tls, RequiredClientCertificateExemptsOnlyHealthChecks) {
  start(node_, {"--tls-client-auth", "require"});
  for (const char* request : {"GET /livez", "GET /readyz", "GET /health"}) {
    EXPECT_EQ(verdict(client_with({}), request), "200");
  }
  node_.access().tls = client_context(authority_.pem(), authority_.client("anna"));
  for (const char* request : {"PUT /kv/a", "GET /kv/a", "GET /status", "GET /metrics"}) {
    EXPECT_EQ(verdict(client_with({}), request), kUnauthenticated) << request;
    EXPECT_EQ(verdict(node_.client(), request), "200") << request;
  }
  const TestUser root = enable_access_control(cluster_);
  EXPECT_EQ(verdict(client_with({}, root.bearer), "GET /kv/a"), kUnauthenticated);
}

TEST_F(Tls, ClientWithoutUserIsNamedByItsCertificateOrElseItsAddress) {
  const FastForward fast;
  start(node_, {"--tls-client-auth", "request"});
  expect_ok(client_with(authority_.client("anna")), "PUT /kv/a/1");
  expect_ok(client_with({}), "PUT /kv/b/1");
  const nlohmann::json expected{{"a/", {"certificate", "anna"}}, {"b/", {"address", "127.0.0.1"}}};
  nlohmann::json named;
  EXPECT_TRUE(eventually([&] {
    const nlohmann::json load = expect_ok(node_.client(), "GET /clients");
    for (const auto& client : load["clients"]) {
      if (client.contains("prefix"))
        named[client["prefix"].get<std::string>()] = {client["kind"], client["name"]};
    }
    return named == expected;
  })) << named;
}

TEST_F(Tls, ClientCaAppliesOnlyToHttpPort) {
  const std::string file = cluster_.path_of("clients.crt");
  replace_file(file, foreign_.pem());
  start(node_, {"--tls-client-auth", "request", "--tls-client-ca", file});
  enable_access_control(cluster_);
  EXPECT_EQ(expect_ok(client_with(foreign_.client("root")), "GET /auth").at("user"), "root");
  expect_refused(http_, presenting(authority_.client("root")), kUntrusted);
  expect_refused(peer_, presenting(foreign_.server("n2")), kUntrusted);
  EXPECT_TRUE(node_.get("/metrics").value().body.contains(R"(file="client_ca",name="foreign CA")"));
}

}  // namespace
}  // namespace anchor::cluster::tls_test
