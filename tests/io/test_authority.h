#pragma once

#include <string>

#include "io/tls/tls_engine.h"

namespace anchor::io {

// A new CA, which issues certificates in memory.
struct TestAuthority {
  using Kind = CertificateRequest::Kind;
  using Expects = TlsContext::Expects;

  CertifiedKey issue(const CertificateRequest& request) const {
    return issue_certificate(request, own).value();
  }
  // Returns a certificate for the loopback address, and for the id as a host name.
  CertifiedKey server(const std::string& id) const {
    return issue({Kind::kServer, id, {id, "127.0.0.1"}});
  }
  CertifiedKey client(const std::string& user) const { return issue({Kind::kClient, user}); }
  // Returns a context that trusts this CA.
  TlsContext context(const CertifiedKey& presented,
                     Expects expects = Expects::kServerCertificate) const {
    return TlsContext::create(presented, own.certificate, expects).value();
  }

  CertifiedKey own = issue_certificate({Kind::kAuthority, "test CA"}).value();
};

}  // namespace anchor::io
