#include "server/options/tls_options.h"

#include <algorithm>
#include <initializer_list>
#include <utility>
#include <vector>

#include "server/options/options.h"

// A server must not run without TLS, or without a check, when the operator has asked for it.
namespace anchor::server {
namespace {

bool has_https(const std::vector<io::Url>& urls) {
  return std::ranges::any_of(urls, &io::Url::tls);
}

Result<void> require_files(std::initializer_list<std::pair<const char*, const std::string*>> files,
                           const std::string& rule) {
  for (const auto& [name, path] : files) {
    if (path->empty()) return failure(name + (" is missing: " + rule));
  }
  return {};
}

// Fails with the first of these options that is given.
Result<void> refuse_given(std::initializer_list<std::pair<const char*, bool>> options,
                          const std::string& why) {
  for (const auto& [name, given] : options) {
    if (given) return failure(name + (": " + why));
  }
  return {};
}

// `shares`: the peer port has the same files.
Result<void> check_client_files(const Options& options, bool shares) {
  const TlsOptions& tls = options.tls;
  if (tls.automatic) {
    return refuse_given(
        {{"--tls-cert", !tls.cert.empty()},
         {"--tls-key", !tls.key.empty()},
         {"--tls-client-ca", !tls.client_ca.empty()},
         {"--tls-client-auth", tls.client_auth != ClientAuth::kNone}},
        "--tls-auto uses no files and verifies no certificate; remove one of the two");
  }
  const bool wanted =
      !(tls.cert + tls.key + tls.client_ca).empty() || tls.client_auth != ClientAuth::kNone ||
      has_https(options.listen_client_urls) || has_https(options.listen_metrics_urls) ||
      (shares && (!tls.ca.empty() || tls.transition || has_https(options.listen_peer_urls)));
  if (!wanted) return {};
  // Without a CA, the system's would decide which clients are trusted.
  const bool needs_ca = shares || (tls.client_auth != ClientAuth::kNone && tls.client_ca.empty());
  return require_files(
      {{"--tls-cert", &tls.cert},
       {"--tls-key", &tls.key},
       {"--tls-ca", needs_ca && !tls.system_ca ? &tls.ca : &tls.key}},
      "TLS needs --tls-cert, --tls-key and --tls-ca. To run without TLS, remove all its options "
      "and the variables ANCHOR_TLS_*");
}

Result<void> complete_files(Options& options) {
  TlsOptions& tls = options.tls;
  const bool own_files = !(tls.peer_cert + tls.peer_key + tls.peer_ca).empty();
  const bool plain = tls.has_only_plain_peer_urls;
  if (plain && options.peer_urls.empty() && (own_files || tls.peer_automatic)) {
    return failure(std::string(own_files ? "--tls-peer-cert" : "--tls-peer-auto") +
                   ": --listen-peer-urls are not https");
  }
  if (own_files && tls.peer_automatic)
    return failure("--tls-peer-auto uses no files: remove it, or the files for the peer port");
  const bool shares = !own_files && !plain && !tls.peer_automatic && !tls.automatic;
  TRY(check_client_files(options, shares));
  if (plain || tls.peer_automatic) return {};
  if (shares) {
    tls.peer_cert = tls.cert;
    tls.peer_key = tls.key;
  }
  if (tls.peer_ca.empty()) tls.peer_ca = tls.ca;
  if (shares || (!own_files && tls.ca.empty() && !has_https(options.listen_peer_urls))) return {};
  return require_files({{"--tls-peer-cert", &tls.peer_cert},
                        {"--tls-peer-key", &tls.peer_key},
                        {"--tls-peer-ca", tls.system_ca ? &tls.peer_key : &tls.peer_ca}},
                       "the peer port needs its certificate, its key and the CAs");
}

Result<void> check_client_rules(const TlsOptions& tls) {
  const io::AllowedNames& names = tls.client_names;
  if (!names.common_names.empty() && !names.hosts.empty())
    return failure("--tls-client-allowed-cn and --tls-client-allowed-host: give only one of them");
  if (tls.client_auth != ClientAuth::kNone) return {};
  return refuse_given({{"--tls-client-crl", !tls.client_crl.empty()},
                       {"--tls-client-allowed-cn", !names.common_names.empty()},
                       {"--tls-client-allowed-host", !names.hosts.empty()}},
                      "clients are not asked for certificates; set --tls-client-auth");
}

Result<void> check_peer_rules(const TlsOptions& tls) {
  const io::AllowedNames& names = tls.peer_names;
  if (!names.common_names.empty() && !names.hosts.empty())
    return failure("--tls-peer-allowed-cn and --tls-peer-allowed-host: give only one of them");
  if (tls.peer_client_cert.empty() != tls.peer_client_key.empty())
    return failure("--tls-peer-client-cert and --tls-peer-client-key: give both or neither");
  if (tls.skips_callers_host && tls.peer_client_cert.empty())
    return failure("--tls-peer-skip-host: it needs --tls-peer-client-cert");
  if (!tls.peer_automatic && (!tls.peer_cert.empty() || !tls.peer_ca.empty())) return {};
  return refuse_given({{"--tls-peer-crl", !tls.peer_crl.empty()},
                       {"--tls-peer-allowed-cn", !names.common_names.empty()},
                       {"--tls-peer-allowed-host", !names.hosts.empty()},
                       {"--tls-peer-client-cert", !tls.peer_client_cert.empty()}},
                      "other servers are not verified; give the files for TLS on the peer port");
}

Result<void> check_protocol(const TlsOptions& tls) {
  const io::TlsProtocol& protocol = tls.protocol;
  if (protocol.min_version > protocol.max_version)
    return failure("--tls-min-version is above --tls-max-version");
  if (protocol.min_version == io::TlsVersion::kTls13 && !protocol.cipher_suites.empty())
    return failure("cipher suites apply only to TLS 1.2: remove them, or --tls-min-version");
  if (!protocol.allows_tls12() && !protocol.allows_tls13()) {
    return failure(
        "none of the cipher suites works with TLS 1.2: add one, or remove --tls-max-version");
  }
  if (tls.has_certificates()) return {};
  return refuse_given({{"--tls-min-version", protocol.min_version != io::TlsVersion::kTls12},
                       {"--tls-max-version", !protocol.allows_tls13()},
                       {"--tls-cipher-suites", !protocol.cipher_suites.empty()}},
                      "TLS is off; give --tls-cert, --tls-key and --tls-ca");
}

}  // namespace

Result<void> complete_tls(Options& options) {
  TlsOptions& tls = options.tls;
  tls.as_etcd = options.as_etcd;
  tls.has_plain_peer_url = !std::ranges::all_of(options.listen_peer_urls, &io::Url::tls);
  tls.has_only_plain_peer_urls = tls.has_plain_peer_url && !has_https(options.listen_peer_urls);
  if (tls.has_plain_peer_url && !tls.has_only_plain_peer_urls && options.peer_urls.empty())
    return failure("--listen-peer-urls: all must be http, or all https");
  Result<void> checked = complete_files(options);
  if (checked) checked = check_client_rules(tls);
  if (checked) checked = check_peer_rules(tls);
  return checked ? check_protocol(tls) : checked;
}

}  // namespace anchor::server
