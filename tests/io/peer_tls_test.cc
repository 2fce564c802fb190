// Which servers accept each other, depending on their certificates and feature levels.

#include <cstdlib>
#include <fstream>

#include "core/codec/joining_codec.h"
#include "tests/io/peer_nodes.h"
#include "tests/io/temporary_directory.h"
#include "tests/io/test_authority.h"

namespace anchor::io::peer_tls_test {
namespace {

class PeerTls : public PeerTransportTest {
 protected:
  Node& start_with(const std::string& name, const CertifiedKey& certificate,
                   bool transition = false) {
    Node& node = start(name);
    node.transport.set_tls({ca_.context(certificate), transition});
    node.transport.join_cluster(kCluster, node.start(), name + ":1");
    return node;
  }
  Node& start_secure(const std::string& name, bool transition = false) {
    return start_with(name, ca_.server(name), transition);
  }

  void expect_report(const std::vector<std::string>& reports, std::string_view text) {
    ASSERT_TRUE(run_until([&] { return !reports.empty(); })) << text;
    EXPECT_TRUE(reports.front().contains(text)) << reports.front();
  }

  TestAuthority ca_;
};

TEST(PeerSchemes, OtherUrlsKeepTheProtectionAndTheMachine) {
  const auto tried = [](const char* list) {
    const std::vector<Url> urls = parse_url_list(list).value();
    return texts_of(PeerSchemes({urls}, false).urls_of(dialled_address_of(urls)));
  };
  using Texts = std::vector<std::string>;
  EXPECT_EQ(tried("https://c:1,http://b:1,https://localhost:1,https://a:1,https://d:0"),
            (Texts{"https://a:1", "https://c:1"}));
  EXPECT_EQ(tried("unix://localhost:1,http://127.0.0.1:1"),
            (Texts{"http://127.0.0.1:1", "unix://localhost:1"}));
  EXPECT_EQ(tried("unix:///run/peer"), Texts());
}

TEST_F(PeerTls, CarriesLargeAndSmallMessagesInOrder) {
  Node& a = start_secure("a");
  Node& b = start_secure("b");
  ASSERT_TRUE(connect(a, b));
  std::vector<raft::Message> sent;
  for (std::uint64_t i = 0; i < 24; ++i) {
    a.transport.send(
        sent.emplace_back(a.message(b, i, std::string(i % 3 == 0 ? 3 << 20 : i, 'x'))));
  }
  ASSERT_TRUE(run_until([&] { return b.received.size() == sent.size(); }));
  EXPECT_TRUE(b.received == sent);
  EXPECT_TRUE(b.transport.requires_tls(a.self));
  EXPECT_TRUE(b.transport.plain_peers().empty());
}

TEST_F(PeerTls, TransitionConnectsToBothKindsOfServers) {
  Node& plain = start_member("plain");
  Node& both = start_secure("both", true);
  Node& secure = start_secure("secure");
  introduce_all();
  for (Node* other : {&plain, &secure}) {
    ASSERT_TRUE(run_until([&] {
      return both.transport.connected(other->self.id) && other->transport.connected(both.self.id);
    }));
    EXPECT_TRUE(goes_through(both, *other) && goes_through(*other, both));
  }
  EXPECT_EQ(both.transport.plain_peers(), std::set<std::string>{"plain"});
  EXPECT_FALSE(secure.transport.requires_tls(both.self));
  expect_report(secure.cut_off, "plain connection to a port that requires TLS");
  expect_report(secure.connect_failures, "--tls-transition");
  expect_report(plain.cut_off, "TLS handshake on a plain connection");
  expect_report(plain.connect_failures, "the other side uses TLS");
}

TEST_F(PeerTls, TransitionDoesNotUsePlainAfterCertificateError) {
  Node& a = start_secure("a", true);
  Node& b = start_with("b", TestAuthority().server("b"), true);
  introduce_all();
  expect_report(a.connect_failures, "is not signed by a trusted CA");
  ASSERT_TRUE(
      run_until([&] { return a.connect_failures.size() > 2 && b.connect_failures.size() > 2; }));
  EXPECT_TRUE(a.connections.empty() && b.connections.empty());
}

TEST_F(PeerTls, HttpsUrlIsNeverDialledWithoutTls) {
  Node& a = start_secure("a", true);
  Node& plain = start_member("plain");
  a.transport.schemes().emplace(std::vector(1, *parse_url_list("http://" + plain.address())),
                                false);
  a.transport.schemes()->record(plain.address(), {"https://" + plain.address()});
  a.transport.set_peers({{plain.self.id, plain.address()}});
  expect_report(a.connect_failures, "although the peer URL is https");
  EXPECT_TRUE(plain.connections.empty());
  a.transport.schemes()->record(plain.address(), {});
  EXPECT_TRUE(run_until([&] { return a.transport.connected(plain.self.id); }));
}

TEST_F(PeerTls, RefusesCertificateOfAnotherServerInBothDirections) {
  Node& a = start_with("a", ca_.server("c"));
  Node& b = start_secure("b");
  introduce_all();
  expect_report(a.refusals, "the certificate is for the server 'c', not for 'a'");
  expect_report(b.connect_failures, "the certificate is for the server 'c', not for 'a'");
  EXPECT_TRUE(a.connections.empty() && b.connections.empty());
}

TEST_F(PeerTls, JoinRequestMustMatchCertificateAndFeatureLevel) {
  Node& a = start_secure("a");
  Node& b = start_secure("b");
  b.transport.require_feature_level(8);
  const auto expect_refusal = [&](const JoinRequest& request, std::string_view text) {
    std::vector<std::string> reasons;
    a.transport.call_join(
        b.address(), codec::encode_join_request(request), 10s, [&](const Result<Bytes>& reply) {
          reasons.push_back(
              std::get<NotNow>(codec::decode_join_reply(reply.value())->answer).reason);
        });
    expect_report(reasons, text);
  };
  expect_refusal({{}, raft::AddServer{id("c"), "a:1", "a:2", 1}, 8}, "not for 'c'");
  expect_refusal({{}, raft::MoveServer{b.self, "a:1", "a:2"}, 8}, "not for 'b'");
  expect_refusal({{}, raft::AddServer{id("a"), "c:1", "c:2", 1}, 8}, "another host");
  expect_refusal({{}, raft::AddServer{id("a"), "a:1", "a:2", 1}, 7}, "knows only level 7");
  expect_refusal({{}, raft::AddServer{id("a"), "a:1", "a:2", 1}, 6}, "to 0.5.0 first");
  EXPECT_TRUE(b.joining.empty());
}

// Certificates as kubeadm makes them, without anchor's URI.
class HostCertificates : public PeerTls {
 protected:
  Node& start_for_hosts(const std::string& name,
                        const std::string& usage = "serverAuth,clientAuth") {
    const TemporaryDirectory directory;
    std::ofstream(directory.path_of("ca")) << ca_.own.certificate.text << ca_.own.key.text;
    const std::string command =
        "cd " + directory.path_of("") +
        " && openssl req -x509 -CA ca -newkey ed25519 -nodes -keyout key "
        "-out crt -subj /CN=any -addext basicConstraints=CA:FALSE -addext extendedKeyUsage=" +
        usage + " -addext subjectAltName=IP:127.0.0.1,DNS:" + name + " 2>/dev/null";
    // NOLINTNEXTLINE(cert-env33-c): anchor issues no such certificates.
    EXPECT_EQ(std::system(command.c_str()), 0);
    const CertifiedKey own{read_pem_file(directory.path_of("crt")).value(),
                           read_pem_file(directory.path_of("key")).value()};
    Node& node = start(name);
    node.transport.set_tls({ca_.context(own, TlsContext::Expects::kHostCertificate), false});
    node.transport.join_cluster(kCluster, node.start(), "chosen:1");
    return node;
  }
};

TEST_F(HostCertificates, CountOnlyForTheRecordedHost) {
  Node& a = start_for_hosts("a");
  Node& b = start_for_hosts("b");
  introduce_all();
  expect_report(a.refusals, "no address is recorded for 'a'");
  a.refusals.clear();
  b.recorded["a"] = "other:1";
  ASSERT_TRUE(
      run_until([&] { return !a.refusals.empty() && a.refusals.back().contains("another host"); }));
  ASSERT_TRUE(run_until([&] { return !b.connect_failures.empty(); }));
  EXPECT_TRUE(b.connections.empty());
  b.recorded["a"] = "a:1";
  ASSERT_TRUE(run_until([&] { return a.transport.connected(b.self.id); }));
  EXPECT_TRUE(goes_through(a, b));
  EXPECT_EQ(*b.transport.address_said_by(a.self), "a:1");
}

TEST_F(HostCertificates, NeedServerAuthAndClusterThatAcceptsThem) {
  Node& client = start_for_hosts("client", "clientAuth");
  Node& by_host = start_for_hosts("host");
  Node& by_uri = start_secure("uri");
  by_host.recorded["client"] = "client:1";
  by_uri.recorded["host"] = "host:1";
  client.transport.set_peers({{by_host.self.id, by_host.address()}});
  expect_report(by_host.cut_off, "wrong key usage");
  by_host.transport.set_peers({{by_uri.self.id, by_uri.address()}});
  expect_report(by_uri.cut_off, "lacks the URI");
}

TEST_F(HostCertificates, NeitherAddNorMoveTheirServer) {
  Node& a = start_for_hosts("a");
  Node& b = start_for_hosts("b");
  b.recorded = {{"a", "a:1"}, {"c", "c:1"}};
  const auto expect_refusal = [&](const raft::AdminRequest& request, std::string_view text) {
    std::vector<std::string> reasons;
    a.transport.call_join(
        b.address(), codec::encode_join_request({{}, request, 7}), 10s,
        [&](const Result<Bytes>& reply) {
          reasons.push_back(
              std::get<NotNow>(codec::decode_join_reply(reply.value())->answer).reason);
        });
    expect_report(reasons, text);
  };
  expect_refusal(raft::AddServer{id("a"), "a:1", "a:2", 1}, "cannot add itself");
  expect_refusal(raft::AddServer{id("c"), "c:1", "c:2", 1, false, 0, {}, true}, "another host");
  expect_refusal(raft::MoveServer{a.self, "a:3", "a:2"}, "cannot move itself");
  expect_refusal(raft::MoveServer{{id("c"), {}}, "a:1", "a:2", 0, {}, true}, "another host");
  EXPECT_TRUE(b.joining.empty());
}

TEST_F(PeerTls, RaisedFeatureLevelCutsOlderServerOff) {
  Node& old = start_member("old");
  Node& b = start_member("b");
  ASSERT_TRUE(connect(old, b) && connect(b, old));
  b.transport.require_feature_level(8);
  b.send(old, 1);
  expect_report(old.refusals, "the cluster uses feature level 8");
  EXPECT_TRUE(old.received.empty());
}

TEST_F(PeerTls, TooOldServerIsRefusedInBothDirectionsAtAnyLevel) {
  Node& old = start("old");
  old.level = kv::kOldestPeerLevel - 1;
  old.transport.join_cluster(kCluster, old.start(), "old:1");
  Node& b = start_member("b");
  b.transport.require_feature_level(1);
  introduce_all();
  expect_report(b.cut_off, "'old' runs a version older than 0.5.0");
  expect_report(old.refusals, "upgrade it to 0.5.0 first");
  EXPECT_FALSE(b.transport.connected(old.self.id));
  EXPECT_TRUE(b.connections.empty());
}

TEST_F(PeerTls, TooOldServerOfAnotherClusterReachesHandler) {
  Node& old = start("old");
  old.level = kv::kOldestPeerLevel - 1;
  old.transport.join_cluster(raft::ClusterId(78), old.start(), "old:1");
  old.transport.set_peers({{id("b"), start_member("b").address()}});
  expect_report(old.refusals, "another cluster");
}

}  // namespace
}  // namespace anchor::io::peer_tls_test
