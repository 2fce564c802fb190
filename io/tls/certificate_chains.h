#pragma once

// Adjusts and explains OpenSSL's verification of certificates. Include this file only in
// io/tls/*.cc.
//
// etcd verifies with Go's library, which differs in two ways. Of all stated usages, it checks only
// the extended ones. And it finds a certificate's CA by the signature, where OpenSSL goes by names
// and key identifiers.

#include <string>

#include "io/tls/openssl_support.h"

namespace anchor::io::openssl {

// Sets how the store finds the CA of a certificate.
void set_issuer_search(X509_STORE* store, bool as_etcd);

// Call from a verification's callback when it has found an error. Clears the error and returns true
// if etcd would accept the certificate in this respect. All other checks then go on. `of_caller`:
// the certificate is that of the side that connects.
bool excuse_as_etcd(X509_STORE_CTX* check, bool of_caller);

// Returns why the verification has failed. `host` is the one that the certificate had to cover.
std::string certificate_problem(X509_STORE_CTX* check, bool of_caller, const std::string& host);
// Returns why anchor's own rules refuse a verified certificate. `error` is one of X509_V_ERR_*.
std::string certificate_problem(const X509& certificate, int error);

}  // namespace anchor::io::openssl
