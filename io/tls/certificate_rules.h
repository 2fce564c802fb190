#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace anchor::io {

// A certificate must have one of these names, unless both lists are empty.
struct AllowedNames {
  std::vector<std::string> common_names{};
  std::vector<std::string> hosts{};  // DNS names and IP addresses

  bool empty() const { return common_names.empty() && hosts.empty(); }
};

// What the other side's certificate needs besides the signature of a trusted CA.
struct CertificateRules {
  // Whether the certificate of a server that connects to this one must cover that server's host.
  enum class CallersHost : std::uint8_t { kChecked, kCheckedIfNamed, kUnchecked };

  AllowedNames names{};
  std::set<std::string> revoked_ids{};  // as in Certificate::revocation_ids
  // A server that connects to this one may present a client's certificate.
  bool callers_are_clients = false;
  CallersHost callers_host = CallersHost::kChecked;
  // Usages and issuers are judged as by etcd (certificate_chains.h).
  bool as_etcd = false;
};

}  // namespace anchor::io
