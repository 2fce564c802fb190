#include <anchor/client.h>
#include <gtest/gtest.h>

#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <sstream>
#include <string>
#include <thread>
#include <vector>

#include "cli/http/http_exchange.h"
#include "tests/cli/run_cli.h"
#include "tests/cluster/harness/test_certificates.h"
#include "tests/cluster/harness/test_users.h"

// What servers with TLS accept and refuse (docs/operate/tls.md). A server logs at most 20 refused
// connections in 10 s, so no test causes more.
namespace anchor::cluster::tls_test {
namespace {

using nlohmann::json;
using std::chrono::days;

constexpr const char* kUntrusted = "is not signed by a trusted CA";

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
    std::ifstream file(output);
    return {std::istreambuf_iterator<char>(file), {}};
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
    const json learner{{"id", id}, {"address", address}, {"learner", true}};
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

// --- Certificates that grow old ------------------------------------------------------------------

class AgingTls : public Tls {
 protected:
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
  for (int i = 0; i < 3; ++i, std::this_thread::sleep_for(400ms)) {
    ASSERT_NE(client.get("/members").value().header("Connection"), "close");
  }
}

TEST_F(AgingTls, ConnectionEndsBeforeItsCertificate) {
  node_.start(tls_options(node_, {"--tls-client-auth", "require"}));
  ASSERT_TRUE(eventually([&] { return node_.is_ready(); }));
  HttpClient busy = client_with(client_for(6s));
  HttpClient idle = client_with(client_for(3s));
  ASSERT_EQ(idle.get("/members").value().status, 200);
  ASSERT_TRUE(eventually([&] {
    const HttpAnswer answer = busy.put("/kv/a", "1").value();
    EXPECT_EQ(answer.status, 200) << answer.body;
    return answer.header("Connection") == "close" || answer.status != 200;
  }));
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
      if (lifetime == io::kCertificateMargin) std::this_thread::sleep_for(1s);
      EXPECT_EQ(s_client(http_, options + " -sess_in session").contains("Reused, TLS"),
                lifetime > io::kCertificateMargin)
          << version;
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
    return eventually([&] { return anchorctl({"cluster", "health"}).out.contains(text); });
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
}  // namespace anchor::cluster::tls_test
