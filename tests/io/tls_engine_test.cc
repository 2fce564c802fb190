#include "io/tls/tls_engine.h"

#include <gtest/gtest.h>

#include "core/base/random.h"
#include "tests/io/test_authority.h"

namespace anchor::io::tls_engine_test {
namespace {

using Kind = CertificateRequest::Kind;
using Expects = TlsContext::Expects;

struct Side {
  TlsEngine engine;
  std::string received{};
  std::string error{};
};

// Delivers the output of both sides in pieces of random sizes, until there is none.
void deliver(Side& client, Side& server, std::uint64_t largest_piece = 1000) {
  Random random(largest_piece);
  while (!client.engine.output().empty() || !server.engine.output().empty()) {
    for (const auto& [from, to] : {std::pair(&client, &server), std::pair(&server, &client)}) {
      const std::string piece = from->engine.output().substr(0, 1 + random.below(largest_piece));
      from->engine.output().erase(0, piece.size());
      if (piece.empty()) continue;
      if (const auto taken = to->engine.receive(piece, to->received); !taken)
        to->error = taken.error().message;
    }
  }
}

class TlsEngineTest : public testing::Test {
 protected:
  // Returns why a peer port refuses a client with this certificate.
  std::string refusal_of(const CertifiedKey& presented) {
    Side client{TlsEngine(ca_.context(presented), "b")};
    Side server{TlsEngine(b_)};
    client.engine.send("data");
    deliver(client, server);
    EXPECT_EQ(server.received, "");
    EXPECT_TRUE(client.error.starts_with("the other side refused")) << client.error;
    return server.error;
  }

  TestAuthority ca_;
  TlsContext a_ = ca_.context(ca_.server("a"));
  TlsContext b_ = ca_.context(ca_.server("b"));
};

TEST_F(TlsEngineTest, CarriesDataHoweverBytesAreSplit) {
  const std::string data = std::string(70'000, 'x') + "end";
  for (const std::uint64_t largest_piece : {1, 7, 20'000, 1'000'000}) {
    Side client{TlsEngine(a_, "127.0.0.1")};
    Side server{TlsEngine(b_)};
    client.engine.send(data);
    server.engine.send("answer");
    deliver(client, server, largest_piece);
    EXPECT_TRUE(server.received == data) << server.error;
    EXPECT_EQ(client.received, "answer");
    EXPECT_EQ(server.engine.certificate().value().server_id, "a");
    EXPECT_FALSE(server.engine.input_ended());
    client.engine.close();
    deliver(client, server, largest_piece);
    EXPECT_TRUE(server.engine.input_ended());
  }
}

TEST_F(TlsEngineTest, PeerPortAcceptsOnlyValidServerCertificates) {
  EXPECT_TRUE(refusal_of({}).starts_with("no certificate was presented"));
  EXPECT_TRUE(refusal_of(ca_.client("a")).contains("is not a server certificate"));
  EXPECT_EQ(refusal_of(TestAuthority().server("a")),
            "the certificate 'a' is not signed by a trusted CA");
  EXPECT_EQ(refusal_of(ca_.issue({Kind::kServer, "a", {"a"}, -60s})),
            "the certificate 'a' has expired");
}

TEST_F(TlsEngineTest, ClientSendsNothingToAnotherHost) {
  for (const std::string host : {"c", "127.0.0.2", "::1"}) {
    Side client{TlsEngine(ca_.context({}, Expects::kNothing), host)};
    Side server{TlsEngine(ca_.context(ca_.server("b"), Expects::kNothing))};
    client.engine.send("secret");
    deliver(client, server);
    EXPECT_EQ(client.error, "the certificate 'b' is for another host than " + host);
    EXPECT_EQ(server.received, "");
  }
}

TEST_F(TlsEngineTest, ChangedByteEndsConnection) {
  Side client{TlsEngine(a_, "b")};
  Side server{TlsEngine(b_)};
  deliver(client, server);
  client.engine.send("first");
  client.engine.send("second");
  client.engine.output().back() ^= 1;
  client.engine.send("third");
  deliver(client, server);
  EXPECT_EQ(server.received, "first");
  EXPECT_TRUE(server.engine.failed());
}

TEST_F(TlsEngineTest, ErrorsNameTheFile) {
  const CertifiedKey own = ca_.server("a");
  const std::string& ca = ca_.own.certificate.text;
  const auto error = [&](const std::string& key, const std::string& authorities) {
    const auto made = TlsContext::create({{"a.crt", own.certificate.text}, {"a.key", key}},
                                         {"ca.crt", authorities}, Expects::kNothing);
    return made ? "" : made.error().message;
  };
  EXPECT_EQ(error(own.key.text, ca + ca), "");
  EXPECT_EQ(error(ca_.own.key.text, ca), "a.key is not the key of a.crt");
  EXPECT_EQ(error(own.key.text.substr(0, 100), ca), "a.key has no complete private key in PEM");
  EXPECT_TRUE(error(own.key.text, "text").starts_with("ca.crt has no certificate"));
  EXPECT_TRUE(error(own.key.text, ca + ca.substr(0, 200)).starts_with("ca.crt has a damaged"));
}

TEST_F(TlsEngineTest, CertificateDoesNotOutliveItsAuthority) {
  const CertifiedKey issued = ca_.issue({Kind::kClient, "u", {}, std::chrono::days(5000)});
  EXPECT_EQ(certificates_in(issued.certificate)->front().expires,
            certificates_in(ca_.own.certificate)->front().expires);
}

TEST_F(TlsEngineTest, HostCannotAddAnotherNameToCertificate) {
  EXPECT_FALSE(issue_certificate({Kind::kServer, "a", {"a,URI:anchor://server/b"}}, ca_.own));
}

}  // namespace
}  // namespace anchor::io::tls_engine_test
