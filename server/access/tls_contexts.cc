#include "server/access/tls_contexts.h"

#include <initializer_list>
#include <utility>

#include "core/base/text.h"
#include "io/tls/revocation_lists.h"

namespace anchor::server {
namespace {

using TlsExpects = io::TlsContext::Expects;

struct WantedFile {
  io::PemFile* file;
  const std::string* path;
  Result<io::PemFile> (*read)(const std::string&) = io::read_pem_file;
};

Result<void> read_all(std::initializer_list<WantedFile> files) {
  for (const WantedFile& wanted : files) {
    io::PemFile read = TRY(wanted.read(*wanted.path));
    *wanted.file = std::move(read);
  }
  return {};
}

Result<void> check_own_id(const io::Certificate& own, const std::string& id, bool accepts_hosts) {
  if (own.server_id == id || (!own.server_id && accepts_hosts)) return {};
  return failure((own.server_id ? "the certificate is for the server " + in_quotes(*own.server_id)
                                : "this is not a server certificate, and the cluster was not "
                                  "created with --peer-identity host") +
                 "; this server needs one with the URI anchor://server/" + id +
                 ", as 'anchorctl cert server " + id + "' creates it");
}

// Makes the contexts of a server whose peers are verified.
class PeerContextMaker {
 public:
  PeerContextMaker(const TlsOptions& options, const PeerTlsFiles& files, const PeerDemands& demands)
      : options_(options), files_(files), demands_(demands) {}

  Result<PeerContexts> run() && {
    using enum io::TlsContext::Use;
    TRY(prepare());
    const auto own = make(files_.own, has_two_ ? kAsListener : kAsServer);
    if (!own) return std::unexpected(own.error());
    made_.dialling = TRY(has_two_ ? make(files_.for_dialling, kAsClient) : own);
    if (!options_.for_peers()) return std::move(made_);
    made_.listening = TRY(
        options_.verifies_callers
            ? own
            : io::TlsContext::create(files_.own, {}, TlsExpects::kUnverified, options_.protocol));
    return std::move(made_);
  }

 private:
  Result<void> prepare() {
    using enum io::CertificateRules::CallersHost;
    for (const io::PemFile* file : {&files_.own.certificate, &files_.for_dialling.certificate}) {
      if (file->text.empty()) continue;
      const auto chain = TRY(io::certificates_in(*file));
      made_.names_only_host |= !chain.front().server_id;
      made_.lacks_usages |= !chain.front().server_id && !chain.front().has_usages;
      made_.dials_without_hosts = has_two_ && !chain.front().has_hosts;
    }
    auto revoked = TRY(io::revocations_in(files_.crl));
    // The other servers will have certificates of the same kinds.
    rules_ = {.names = options_.peer_names,
              .revoked_ids = std::move(revoked.ids),
              .callers_are_clients = has_two_,
              .callers_host = options_.skips_callers_host ? kUnchecked
                              : made_.dials_without_hosts ? kCheckedIfNamed
                                                          : kChecked,
              .as_etcd = options_.as_etcd};
    return {};
  }

  Result<io::TlsContext> make(const io::CertifiedKey& own, io::TlsContext::Use use) const {
    const bool by_host = demands_.accepts_hosts.value_or(made_.names_only_host);
    auto context = io::TlsContext::create(
        own, files_.ca, by_host ? TlsExpects::kHostCertificate : TlsExpects::kServerCertificate,
        options_.protocol, rules_);
    if (!context || own.certificate.text.empty()) return context;
    Result<void> checked =
        check_own_id(io::certificates_in(own.certificate)->front(), demands_.id, by_host);
    // A sole member needs no certificate that the system's CAs have signed.
    if (checked && !files_.ca.text.empty()) {
      checked =
          context->with_optional_usages(demands_.usages_are_optional).verify_own_certificate(use);
    }
    return checked ? context : failure(own.certificate.path + ": " + checked.error().message);
  }

  const TlsOptions& options_;
  const PeerTlsFiles& files_;
  const PeerDemands& demands_;
  const bool has_two_ = !files_.for_dialling.certificate.text.empty();
  io::CertificateRules rules_;
  PeerContexts made_;
};

}  // namespace

Result<ClientTlsFiles> read_client_files(const TlsOptions& options) {
  ClientTlsFiles files;
  TRY(read_all({{&files.own.certificate, &options.cert},
                {&files.own.key, &options.key},
                {&files.ca, &options.ca, io::read_authorities},
                {&files.client_ca, &options.client_ca, io::read_authorities},
                {&files.crl, &options.client_crl}}));
  return files;
}

Result<io::TlsContext> client_context(const TlsOptions& options, const ClientTlsFiles& files) {
  auto revoked = TRY(io::revocations_in(files.crl));
  // Even a required certificate is optional in the handshake, because health checks need none.
  const TlsExpects expects = options.automatic ? TlsExpects::kUnverified
                             : options.client_auth == ClientAuth::kNone
                                 ? TlsExpects::kNothing
                                 : TlsExpects::kOptionalCertificate;
  return io::TlsContext::create(files.own,
                                files.client_ca.text.empty() ? files.ca : files.client_ca, expects,
                                options.protocol,
                                {.names = options.client_names,
                                 .revoked_ids = std::move(revoked.ids),
                                 .as_etcd = options.as_etcd});
}

Result<PeerTlsFiles> read_peer_files(const TlsOptions& options) {
  PeerTlsFiles files;
  const Result<void> read = read_all({{&files.own.certificate, &options.peer_cert},
                                      {&files.own.key, &options.peer_key},
                                      {&files.for_dialling.certificate, &options.peer_client_cert},
                                      {&files.for_dialling.key, &options.peer_client_key},
                                      {&files.ca, &options.peer_ca, io::read_authorities},
                                      {&files.crl, &options.peer_crl}});
  if (!read) return std::unexpected(read.error());
  return files;
}

Result<PeerContexts> peer_contexts(const TlsOptions& options, const PeerTlsFiles& files,
                                   const PeerDemands& demands) {
  if (!options.peer_automatic) return PeerContextMaker(options, files, demands).run();
  const auto context =
      TRY(io::TlsContext::create(files.own, {}, TlsExpects::kUnverified, options.protocol));
  return PeerContexts{.listening = options.for_peers() ? std::optional(context) : std::nullopt,
                      .dialling = context};
}

}  // namespace anchor::server
