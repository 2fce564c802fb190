// Certificates and revocation lists that other tools than anchorctl have made.

#include <gtest/gtest.h>
#include <openssl/ssl.h>

#include <array>
#include <cstdlib>
#include <fstream>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "io/tls/revocation_lists.h"
#include "io/tls/tls_engine.h"
#include "tests/io/temporary_directory.h"

namespace anchor::io::foreign_certificates_test {
namespace {

constexpr const char* kCurve = "ec -pkeyopt ec_paramgen_curve:P-256";
constexpr const char* kNoKeyId = "authorityKeyIdentifier=none";

struct Recipe {
  std::string subject = "node";
  std::string extension{};
  std::string usages = "serverAuth,clientAuth";
  std::string ca = "ca";
  std::string host = "db";
  std::string key = kCurve;
  std::string options = "-days 9";
};

class ForeignCertificates : public testing::Test {
 protected:
  void openssl(const std::string& arguments) const {
    const std::string line =
        "cd '" + directory_.path_of(".") + "' && openssl " + arguments + " 2>errors";
    EXPECT_EQ(std::system(line.c_str()), 0) << arguments << ": " << file("errors").text;
  }
  PemFile file(const std::string& name) const {
    return read_pem_file(directory_.path_of(name)).value();
  }

  // All CAs have the subject "cluster".
  std::string authority(const std::string& name, const std::string& extension = "",
                        const std::string& key = kCurve) const {
    std::ofstream(directory_.path_of("extensions")) << "basicConstraints=critical,CA:TRUE\n"
                                                    << extension;
    openssl("req -new -nodes -subj /CN=cluster -out request -keyout " + name + ".key -newkey " +
            key);
    openssl("x509 -req -in request -days 9 -extfile extensions -key " + name + ".key -out " + name);
    return file(name).text;
  }
  CertifiedKey issue(const Recipe& recipe) const {
    std::ofstream(directory_.path_of("extensions"))
        << "subjectAltName=DNS:" << recipe.host << "\nextendedKeyUsage=" << recipe.usages << "\n"
        << recipe.extension;
    openssl("req -new -nodes -out request -keyout key -subj /CN=" + recipe.subject + " -newkey " +
            recipe.key);
    openssl("x509 -req -in request -extfile extensions -out issued -CA " + recipe.ca + " -CAkey " +
            recipe.ca + ".key " + recipe.options);
    return {file("issued"), file("key")};
  }

  // Connects two peers that have this certificate. Returns the first error; empty if there is none.
  std::string problem(const CertifiedKey& own,
                      const CertificateRules& rules = {.as_etcd = true}) const {
    const auto context = TlsContext::create(own, {"cas", trusted_},
                                            TlsContext::Expects::kHostCertificate, {}, rules);
    if (!context) return context.error().message;
    TlsEngine client(*context, "db");
    TlsEngine server(*context);
    std::string plain;
    Result<void> done;
    while (done && !client.output().empty()) {
      done = server.receive(std::exchange(client.output(), {}), plain);
      if (done) done = client.receive(std::exchange(server.output(), {}), plain);
    }
    if (!done) return done.error().message;
    EXPECT_TRUE(server.established() && context->verify_own_certificate());
    return "";
  }

  const TemporaryDirectory directory_;
  std::string trusted_ = authority("ca");
};

// The kinds that only etcd accepts, each with a part of the message that refuses it otherwise.
const std::vector<std::pair<Recipe, std::string>> kUnusual{
    {{.extension = "keyUsage=keyEncipherment,dataEncipherment"}, "lacks digitalSignature"},
    {{.extension = "nsCertType=server"}, "nsCertType"},
    {{.usages = "anyExtendedKeyUsage"}, "anyExtendedKeyUsage"},
    {{.subject = "cluster", .extension = kNoKeyId}, "authority key identifier"}};

TEST_F(ForeignCertificates, UnusualKindsNeedEtcdsRules) {
  EXPECT_EQ(problem(issue({}), {}), "");
  for (const auto& [recipe, cause] : kUnusual) {
    const CertifiedKey own = issue(recipe);
    EXPECT_EQ(problem(own), "") << cause;
    EXPECT_PRED_FORMAT2(testing::IsSubstring, cause, problem(own, {}));
  }
}

TEST_F(ForeignCertificates, SignatureDecidesAmongAuthoritiesOfOneName) {
  trusted_ += authority("second");
  std::string refusals;
  for (const char* ca : {"ca", "second"}) {
    const CertifiedKey own = issue({.extension = kNoKeyId, .ca = ca});
    EXPECT_EQ(problem(own), "");
    refusals += problem(own, {});
  }
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "authority key identifier", refusals);
}

TEST_F(ForeignCertificates, UnusualKindsMustPassAllOtherChecks) {
  authority("stranger");
  trusted_ += authority("leaf", "basicConstraints=CA:FALSE");
  trusted_ += authority("signless", "keyUsage=digitalSignature");
  trusted_ += authority("limited", "nameConstraints=permitted;DNS:other");
  trusted_ += authority("mailer", "extendedKeyUsage=emailProtection");
  trusted_ += authority("weak", "", "rsa:1024");
  struct Flaw {
    std::string Recipe::* field;
    const char* value;
    const char* cause;
  };
  const std::vector<Flaw> flaws{{&Recipe::usages, "clientAuth", "wrong key usage"},
                                {&Recipe::usages, "serverAuth", "wrong key usage"},
                                {&Recipe::host, "other", "another host"},
                                {&Recipe::options, "-days 0", "has expired"},
                                {&Recipe::ca, "stranger", "not signed by a trusted CA"},
                                {&Recipe::ca, "leaf", "invalid CA"},
                                {&Recipe::ca, "signless", "invalid CA"},
                                {&Recipe::ca, "weak", "too weak"},
                                {&Recipe::ca, "limited", "subtree"},
                                {&Recipe::ca, "mailer", "wrong key usage"},
                                {&Recipe::options, "-days 9 -sha1", "too weak"},
                                {&Recipe::key, "rsa:1024", "too small"}};
  std::vector<std::pair<Recipe, std::string>> kinds = kUnusual;
  kinds.emplace_back(Recipe{.extension = kNoKeyId}, "CAs of one name");
  for (const auto& [recipe, kind] : kinds) {
    SCOPED_TRACE(kind);
    for (const Flaw& flaw : flaws) {
      Recipe flawed = recipe;
      flawed.*flaw.field = flaw.value;
      EXPECT_PRED_FORMAT2(testing::IsSubstring, flaw.cause, problem(issue(flawed))) << flaw.value;
    }
    const CertifiedKey own = issue(recipe);
    const std::string id = certificates_in(own.certificate)->front().revocation_ids.at(0);
    EXPECT_EQ(problem(own), "");
    EXPECT_TRUE(problem(own, {.revoked_ids = {id}, .as_etcd = true}).contains("revoked"));
    EXPECT_TRUE(problem(own, {.names = {{"other"}}, .as_etcd = true}).contains("allowed names"));
  }
}

TEST_F(ForeignCertificates, NsCertTypeMakesNoAuthorityAndMustNotBeCritical) {
  EXPECT_TRUE(problem(issue({.extension = "nsCertType=critical,server"})).contains("nsCertType"));
  authority("mailer");
  std::ofstream(directory_.path_of("extensions")) << "nsCertType=emailCA";
  openssl("x509 -req -in request -days 9 -extfile extensions -key mailer.key -out mailer");
  trusted_ = file("mailer").text;
  EXPECT_TRUE(problem(issue({.ca = "mailer"})).contains("nsCertType"));
}

// Chains of a certificate, an intermediate CA and the root, without authority key identifiers.
class NamesakeChains : public ForeignCertificates {
 protected:
  static Recipe intermediate(const std::string& subject, const std::string& more = "") {
    return {.subject = subject,
            .extension = std::string(kNoKeyId) + "\nbasicConstraints=critical,CA:TRUE\n" + more};
  }
  CertifiedKey chain(const std::string& subject, const Recipe& of_intermediate) const {
    const CertifiedKey middle = issue(of_intermediate);
    std::ofstream(directory_.path_of("middle")) << middle.certificate.text;
    std::ofstream(directory_.path_of("middle.key")) << middle.key.text;
    CertifiedKey own = issue({.subject = subject, .extension = kNoKeyId, .ca = "middle"});
    own.certificate.text += middle.certificate.text;
    return own;
  }

  // The subjects of the certificate and of the intermediate CA.
  const std::vector<std::pair<std::string, std::string>> subjects_{
      {"team", "team"}, {"node", "cluster"}, {"cluster", "cluster"}};
};

TEST_F(NamesakeChains, NeedEtcdsRulesAndCanBeRevoked) {
  for (const auto& [subject, issuer] : subjects_) {
    SCOPED_TRACE(subject);
    const CertifiedKey own = chain(subject, intermediate(issuer));
    EXPECT_EQ(problem(own), "");
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "authority key identifier", problem(own, {}));
    const std::string id = certificates_in(own.certificate)->back().revocation_ids.at(0);
    EXPECT_TRUE(problem(own, {.revoked_ids = {id}, .as_etcd = true}).contains("revoked"));
  }
}

TEST_F(NamesakeChains, MustPassAllOtherChecks) {
  authority("stranger");
  for (const auto& [subject, issuer] : subjects_) {
    SCOPED_TRACE(subject);
    Recipe foreign = intermediate(issuer);
    foreign.ca = "stranger";
    Recipe expired = intermediate(issuer);
    expired.options = "-days 0";
    const std::vector<std::pair<Recipe, std::string>> flaws{
        {foreign, "not signed by a trusted CA"},
        {expired, "has expired"},
        {{.subject = issuer, .extension = kNoKeyId}, "invalid CA"},
        {intermediate(issuer, "extendedKeyUsage=emailProtection"), "wrong key usage"},
        {intermediate(issuer, "nameConstraints=permitted;DNS:other"), "subtree"}};
    for (const auto& [recipe, cause] : flaws)
      EXPECT_PRED_FORMAT2(testing::IsSubstring, cause, problem(chain(subject, recipe)));
    CertifiedKey unrelated = issue({.subject = subject, .extension = kNoKeyId, .ca = "stranger"});
    unrelated.certificate.text += issue(intermediate(issuer)).certificate.text;
    EXPECT_PRED_FORMAT2(testing::IsSubstring, "not signed by a trusted CA", problem(unrelated));
  }
}

class RevocationFiles : public ForeignCertificates {
 protected:
  std::string list_of(const std::string& serial, const std::string& form,
                      const std::string& ca = "ca") const {
    std::ofstream(directory_.path_of("index"))
        << "R\t400101000000Z\t200101000000Z\t" << serial << "\tunknown\t/CN=a\n";
    std::ofstream(directory_.path_of("options")) << "[ca]\ndefault_ca=own\n[own]\ndatabase=index\n";
    openssl("ca -config options -md sha256 -crldays 9 -gencrl -out made -cert " + ca +
            " -keyfile " + ca + ".key");
    openssl("crl -in made -out list -outform " + form);
    return file("list").text;
  }
  static std::string with_line_ends(const std::string& text, const std::string& end) {
    std::string changed;
    for (const char c : text) changed += c == '\n' ? end : std::string(1, c);
    return changed;
  }

  const std::string pem_ = list_of("11", "pem");
  const std::string der_ = list_of("22", "der");
};

TEST_F(RevocationFiles, EveryListCountsInAnyOrderAndLayout) {
  const std::string other = list_of("33", "pem");
  for (const std::string& first : {pem_, der_}) {
    for (const std::string& second :
         {other, list_of("33", "der"), "\xEF\xBB\xBF" + with_line_ends(other, "\r\n"),
          "  " + with_line_ends(other, "\n  "), with_line_ends(other, " ")}) {
      for (const std::string& text : {first + second, second + first}) {
        const Revocations read = revocations_in({"lists", text}).value();
        EXPECT_EQ(read.ids.size(), 2U) << text;
        EXPECT_TRUE(read.skipped.empty()) << text;
      }
    }
  }
}

TEST_F(RevocationFiles, OtherPartsBesidePemAreReported) {
  const Revocations read =
      revocations_in({"lists", "\n# two\n# lines\n" + pem_ + der_.substr(0, 50)}).value();
  EXPECT_EQ(read.ids.size(), 1U);
  ASSERT_EQ(read.skipped.size(), 2U);
  EXPECT_EQ(read.skipped[0], "lines 2 to 3");
}

TEST_F(RevocationFiles, IncompleteFileIsRefused) {
  for (const std::string& text :
       {pem_ + pem_.substr(0, 100), der_ + der_.substr(0, 50), trusted_, std::string("\n")})
    EXPECT_FALSE(revocations_in({"lists", text})) << text;
}

// A root and two intermediate CAs, which all count their serial numbers from 0x10.
class CountingAuthorities : public RevocationFiles {
 protected:
  CountingAuthorities() {
    openssl("req -x509 -key ca.key -subj /CN=root -days 9 -set_serial 0x10 -out ca");
    trusted_ = file("ca").text;
    for (const auto& [name, serial] : {std::pair("east", "10"), std::pair("west", "11")}) {
      store(name, issue({.subject = name,
                         .extension = "basicConstraints=critical,CA:TRUE",
                         .options = std::string("-days 9 -set_serial 0x") + serial}));
    }
  }
  void store(const std::string& name, const CertifiedKey& certified) const {
    std::ofstream(directory_.path_of(name)) << certified.certificate.text;
    std::ofstream(directory_.path_of(name + ".key")) << certified.key.text;
  }
  CertifiedKey issued_by(const std::string& ca, const std::string& serial) const {
    CertifiedKey own = issue({.ca = ca, .options = "-days 9 -set_serial 0x" + serial});
    own.certificate.text += file(ca).text;
    return own;
  }
  CertificateRules revoking(const std::string& ca, const std::string& serial) const {
    return {.revoked_ids = revocations_in({"list", list_of(serial, "pem", ca)}).value().ids};
  }
  TlsContext context_with(const CertificateRules& rules) const {
    return TlsContext::create(issued_by("ca", "99"), {"cas", trusted_},
                              TlsContext::Expects::kOptionalCertificate, {}, rules)
        .value();
  }

  // Completes the handshake of one of OpenSSL's clients, and returns its certificate as the server
  // knows it.
  static Certificate accept(const TlsContext& context, SSL* client) {
    SSL_set_bio(client, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    SSL_set_connect_state(client);
    TlsEngine server(context);
    std::array<char, 16384> buffer{};
    std::string plain;
    for (int round = 0; round < 4; ++round) {
      SSL_read(client, buffer.data(), 1);
      std::size_t size = 0;
      BIO_read_ex(SSL_get_wbio(client), buffer.data(), buffer.size(), &size);
      EXPECT_TRUE(server.receive({buffer.data(), size}, plain));
      const std::string answer = std::exchange(server.output(), {});
      BIO_write_ex(SSL_get_rbio(client), answer.data(), answer.size(), &size);
    }
    return server.certificate().value();
  }
};

TEST_F(CountingAuthorities, ListRevokesOnlyWhatItsIssuerHasSigned) {
  const CertificateRules rules = revoking("east", "10");
  EXPECT_TRUE(problem(issued_by("east", "10"), rules).contains("revoked"));
  EXPECT_EQ(problem(issued_by("east", "11"), rules), "");
  EXPECT_EQ(problem(issued_by("west", "10"), rules), "");
  EXPECT_EQ(problem(issued_by("west", "12"), revoking("east", "11")), "");
}

TEST_F(CountingAuthorities, RootRevokesIntermediateButNotItself) {
  const CertificateRules rules = revoking("ca", "10");
  EXPECT_TRUE(problem(issued_by("east", "11"), rules).contains("revoked"));
  EXPECT_EQ(problem(issued_by("west", "10"), rules), "");
}

TEST_F(CountingAuthorities, LongSerialNumberCountsInAnyList) {
  const std::string serial = "1122334455667788";
  EXPECT_TRUE(problem(issued_by("west", serial), revoking("east", serial)).contains("revoked"));
}

TEST_F(CountingAuthorities, SameRulesApplyToOpenAndResumedConnections) {
  using Client = std::unique_ptr<SSL, decltype(&SSL_free)>;
  store("client", issued_by("west", "10"));
  const std::unique_ptr<SSL_CTX, decltype(&SSL_CTX_free)> clients(SSL_CTX_new(TLS_client_method()),
                                                                  SSL_CTX_free);
  SSL_CTX_use_certificate_chain_file(clients.get(), directory_.path_of("client").c_str());
  SSL_CTX_use_PrivateKey_file(clients.get(), directory_.path_of("client.key").c_str(),
                              SSL_FILETYPE_PEM);
  const TlsContext before = context_with({});
  const std::array<std::pair<TlsContext, bool>, 4> afterwards{
      {{context_with(revoking("west", "10")), true},
       {context_with(revoking("ca", "11")), true},
       {context_with(revoking("east", "10")), false},
       {context_with(revoking("ca", "10")), false}}};
  for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
    SSL_CTX_set_max_proto_version(clients.get(), version);
    std::vector<Client> connections;
    for (int i = 0; i < 3; ++i) {
      SSL* client = connections.emplace_back(SSL_new(clients.get()), SSL_free).get();
      if (i > 0) SSL_set_session(client, SSL_get_session(connections.rbegin()[1].get()));
      const Certificate certificate = accept(before, client);
      EXPECT_EQ(SSL_session_reused(client) == 1, i > 0);
      for (const auto& [context, revokes] : afterwards)
        EXPECT_EQ(context.revokes(certificate), revokes) << version << ", connection " << i;
    }
  }
}

}  // namespace
}  // namespace anchor::io::foreign_certificates_test
