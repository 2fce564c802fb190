#include "io/tls/certificate_rules.h"

#include <openssl/pem.h>

#include <algorithm>

#include "io/tls/openssl_support.h"

namespace anchor::io {
namespace {

using RevocationLists = std::vector<openssl::Owned<X509_CRL>>;

// Both functions return no list at all if a part of the file is damaged.
RevocationLists lists_in_pem(const PemFile& file) {
  const openssl::Owned<BIO> reader = openssl::reader_of(file);
  RevocationLists lists;
  while (X509_CRL* next =
             PEM_read_bio_X509_CRL(reader.get(), nullptr, openssl::no_passphrase, nullptr)) {
    lists.emplace_back(next);
  }
  if (ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE) lists.clear();
  return lists;
}

RevocationLists lists_in_der(const PemFile& file) {
  const auto* at = reinterpret_cast<const unsigned char*>(file.text.data());
  const unsigned char* const end = at + file.text.size();
  RevocationLists lists;
  while (at < end) {
    if (!lists.emplace_back(d2i_X509_CRL(nullptr, &at, end - at))) return {};
  }
  return lists;
}

}  // namespace

Result<std::set<std::string>> revoked_serials_in(const PemFile& file) {
  std::set<std::string> serials;
  if (file.text.empty()) return serials;
  ERR_clear_error();
  const RevocationLists lists =
      file.text.contains("-----BEGIN ") ? lists_in_pem(file) : lists_in_der(file);
  ERR_clear_error();
  if (lists.empty()) {
    return failure(file.path +
                   " is not a complete revocation list in DER or PEM: check it with 'openssl crl'");
  }
  for (const auto& list : lists) {
    const STACK_OF(X509_REVOKED)* entries = X509_CRL_get_REVOKED(list.get());
    for (int i = 0; i < sk_X509_REVOKED_num(entries); ++i) {
      const X509_REVOKED* entry = sk_X509_REVOKED_value(entries, i);
      serials.insert(openssl::serial_text(*X509_REVOKED_get0_serialNumber(entry)));
    }
  }
  return serials;
}

bool openssl::has_allowed_name(X509& certificate, const AllowedNames& names) {
  const auto covered = [&](const std::string& host) { return covers_host(certificate, host); };
  return names.empty() || std::ranges::any_of(names.hosts, covered) ||
         std::ranges::count(names.common_names, summary_of(certificate).common_name) > 0;
}

bool openssl::is_revoked(const STACK_OF(X509) * chain, const std::set<std::string>& serials) {
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    X509* certificate = sk_X509_value(chain, i);
    // A root chooses its own number, and may have given the same one to another certificate.
    if (i > 0 && X509_self_signed(certificate, 0) == 1) continue;
    if (serials.contains(serial_text(*X509_get0_serialNumber(certificate)))) return true;
  }
  return false;
}

}  // namespace anchor::io
