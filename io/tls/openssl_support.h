#pragma once

// Ownership, errors and PEM for OpenSSL. Include this file only in io/tls/*.cc.

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/tls/certificate_rules.h"
#include "io/tls/certificates.h"

namespace anchor::io::openssl {

struct Free {
  void operator()(BIGNUM* number) const { BN_free(number); }
  void operator()(BIO* bio) const { BIO_free(bio); }
  void operator()(EVP_PKEY* key) const { EVP_PKEY_free(key); }
  void operator()(GENERAL_NAMES* names) const { GENERAL_NAMES_free(names); }
  void operator()(X509* certificate) const { X509_free(certificate); }
  void operator()(X509_CRL* list) const { X509_CRL_free(list); }
  void operator()(X509_EXTENSION* extension) const { X509_EXTENSION_free(extension); }
  void operator()(X509_STORE_CTX* context) const { X509_STORE_CTX_free(context); }
};
template <typename T>
using Owned = std::unique_ptr<T, Free>;

// Returns the reason of this thread's oldest error, and clears all errors.
inline std::string take_error() {
  const char* reason = ERR_reason_error_string(ERR_get_error());
  ERR_clear_error();
  return reason == nullptr ? "unknown error in OpenSSL" : reason;
}

// Requires: the file outlives the reader.
inline Owned<BIO> reader_of(const PemFile& file) {
  return Owned<BIO>(BIO_new_mem_buf(file.text.data(), static_cast<int>(file.text.size())));
}

// Without this callback, OpenSSL would wait for a passphrase at the terminal.
inline int no_passphrase(char* /*buffer*/, int /*size*/, int /*writes*/, void* /*data*/) {
  return -1;
}

// Returns all certificates in the file, at least one.
Result<std::vector<Owned<X509>>> parse_certificates(const PemFile& file);
Result<Owned<EVP_PKEY>> parse_key(const PemFile& file);

// Checks only the signature.
inline bool has_signed(const X509* signer, X509* certificate) {
  ERR_set_mark();
  const bool verified = X509_verify(certificate, X509_get0_pubkey(signer)) == 1;
  ERR_pop_to_mark();
  return verified;
}

std::string serial_text(const ASN1_INTEGER& serial);
// Both return the key by which Revocations::ids names a certificate. It has no spaces.
std::string revocation_id(const X509_NAME& issuer, const ASN1_INTEGER& serial);
std::string revocation_id(const X509& certificate);
Certificate summary_of(const X509& certificate);
// For certificates, "db1.example.com." and "db1.example.com" are the same name.
inline std::string without_final_dot(const std::string& host) {
  return host.ends_with('.') ? host.substr(0, host.size() - 1) : host;
}
// Returns whether the certificate is valid for a DNS name or an IP address.
bool covers_host(X509& certificate, const std::string& host);

bool has_allowed_name(X509& certificate, const AllowedNames& names);
// Returns the revocation ids of a verified chain, which begins with the other side's certificate.
std::vector<std::string> revocation_ids_of(const STACK_OF(X509) * chain);

}  // namespace anchor::io::openssl
