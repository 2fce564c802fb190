#include "io/tls/certificate_rules.h"

#include <algorithm>

#include "io/tls/openssl_support.h"

namespace anchor::io {

bool openssl::has_allowed_name(X509& certificate, const AllowedNames& names) {
  const auto covered = [&](const std::string& host) { return covers_host(certificate, host); };
  return names.empty() || std::ranges::any_of(names.hosts, covered) ||
         std::ranges::count(names.common_names, summary_of(certificate).common_name) > 0;
}

bool openssl::is_revoked(const STACK_OF(X509) * chain, const std::set<std::string>& serials) {
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    X509* certificate = sk_X509_value(chain, i);
    if (!serials.contains(serial_text(*X509_get0_serialNumber(certificate)))) continue;
    // A root chooses its own number, and may have given the same one to another certificate. Only
    // the signature tells it from an intermediate CA of the same name.
    if (i == 0 || !has_signed(certificate, certificate)) return true;
  }
  return false;
}

}  // namespace anchor::io
