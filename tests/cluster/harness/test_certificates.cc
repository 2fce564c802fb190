#include "tests/cluster/harness/test_certificates.h"

#include <filesystem>
#include <fstream>

namespace anchor::cluster {

TestAuthority::TestAuthority(const std::string& name)
    : own_(io::issue_certificate({.name = name}).value()) {}

io::CertifiedKey TestAuthority::server(const std::string& id, std::chrono::days lifetime,
                                       const std::string& host) const {
  const io::CertificateRequest request{io::CertificateRequest::Kind::kServer, id, {host}, lifetime};
  return io::issue_certificate(request, own_).value();
}

io::CertifiedKey TestAuthority::client(const std::string& user, std::chrono::days lifetime) const {
  const io::CertificateRequest request{io::CertificateRequest::Kind::kClient, user, {}, lifetime};
  return io::issue_certificate(request, own_).value();
}

void TestAuthority::certify(Node& node) const {
  write_certified_key(node.data_directory(), server(node.id()));
  replace_file(node.data_directory() + ".ca", pem());
  node.access().tls = client_context(pem());
}

io::TlsContext client_context(const std::string& authorities, const io::CertifiedKey& own) {
  return io::TlsContext::create(own, {.text = authorities}, io::TlsContext::Expects::kNothing)
      .value();
}

std::string serial_of(const io::CertifiedKey& certified) {
  return io::certificates_in(certified.certificate).value().front().serial;
}

void replace_file(const std::string& path, const std::string& text) {
  using std::filesystem::perms;
  const std::string unfinished = path + ".new";
  std::ofstream(unfinished) << text;
  std::filesystem::permissions(unfinished, perms::owner_read | perms::owner_write);
  std::filesystem::rename(unfinished, path);
}

void write_certified_key(const std::string& stem, const io::CertifiedKey& certified) {
  replace_file(stem + ".crt", certified.certificate.text);
  replace_file(stem + ".key", certified.key.text);
}

std::vector<std::string> tls_options(const Node& node, std::vector<std::string> more) {
  const std::string& stem = node.data_directory();
  more.insert(more.end(),
              {"--tls-cert", stem + ".crt", "--tls-key", stem + ".key", "--tls-ca", stem + ".ca"});
  return more;
}

std::string served_serial(const io::ReservedPort& port, const io::TlsContext& context) {
  auto connection = Connection::open(port.number());
  if (!connection) return connection.error().message;
  const auto started = connection->start_tls(context, loopback_host());
  return started ? connection->server_certificate().serial : started.error().message;
}

}  // namespace anchor::cluster
