#include "io/tls/certificate_rules.h"

#include <algorithm>

#include "io/tls/openssl_support.h"

namespace anchor::io {

bool openssl::has_allowed_name(X509& certificate, const AllowedNames& names) {
  const auto covered = [&](const std::string& host) { return covers_host(certificate, host); };
  return names.empty() || std::ranges::any_of(names.hosts, covered) ||
         std::ranges::count(names.common_names, summary_of(certificate).common_name) > 0;
}

std::vector<std::string> openssl::revocation_ids_of(const STACK_OF(X509) * chain) {
  std::vector<std::string> ids;
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    X509* certificate = sk_X509_value(chain, i);
    // A root chooses its own number, and may have given the same one to another certificate.
    // Without a key identifier, only the signature tells it from an intermediate CA of its name.
    const bool is_root = i > 0 && X509_self_signed(certificate, 0) == 1 &&
                         (X509_get0_authority_key_id(certificate) != nullptr ||
                          has_signed(certificate, certificate));
    if (!is_root) ids.push_back(revocation_id(*certificate));
  }
  return ids;
}

}  // namespace anchor::io
