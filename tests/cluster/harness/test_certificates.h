#pragma once

#include <chrono>
#include <string>
#include <vector>

#include "io/tls/certificates.h"
#include "io/tls/tls_engine.h"
#include "tests/cluster/harness/test_node.h"

namespace anchor::cluster {

// A CA for tests. A negative lifetime gives a certificate that has expired.
class TestAuthority {
 public:
  explicit TestAuthority(const std::string& name);

  const io::CertifiedKey& own() const { return own_; }
  const std::string& pem() const { return own_.certificate.text; }
  io::CertifiedKey server(const std::string& id, std::chrono::days lifetime = kLifetime,
                          const std::string& host = loopback_host()) const;
  io::CertifiedKey client(const std::string& user, std::chrono::days lifetime = kLifetime) const;
  // Gives the node a certificate of this CA, and lets the node and its clients trust this CA.
  void certify(Node& node) const;

  static constexpr std::chrono::days kLifetime{100};

 private:
  io::CertifiedKey own_;
};

// Returns the context of a client that trusts the CAs in `authorities`, which is PEM.
io::TlsContext client_context(const std::string& authorities, const io::CertifiedKey& own = {});
std::string serial_of(const io::CertifiedKey& certified);

// Writes a file that only its owner can read. Readers never see a part of it.
void replace_file(const std::string& path, const std::string& text);
// Writes STEM.crt and STEM.key.
void write_certified_key(const std::string& stem, const io::CertifiedKey& certified);
// Returns `more`, and the options for the files DIR.crt, DIR.key and DIR.ca, where DIR is the
// node's data directory.
std::vector<std::string> tls_options(const Node& node, std::vector<std::string> more = {});

// Returns the serial number of the certificate that a port presents, or why the handshake failed.
std::string served_serial(const io::ReservedPort& port, const io::TlsContext& context);

}  // namespace anchor::cluster
