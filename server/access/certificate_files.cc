#include "server/access/certificate_files.h"

#include <algorithm>
#include <iterator>
#include <set>

#include "core/base/text.h"
#include "io/net/host_port.h"
#include "io/tls/revocation_lists.h"
#include "server/process/log_events.h"

namespace anchor::server {
namespace {

// Such parts are mostly comments, so the warnings do not change the cluster's verdict.
void warn_of_skipped_parts(const io::PemFile& file, std::vector<monitor::Warning>& warnings) {
  const io::Revocations read = io::revocations_in(file).value_or(io::Revocations());
  for (const std::string& part : read.skipped) {
    warnings.push_back(
        {file.path + ", " + part + ": this is not a revocation list, and revokes nothing",
         "remove it, or replace it by an intact list in PEM or DER", true});
  }
}

}  // namespace

Result<CertificateFiles> CertificateFiles::load(const Options& options, const std::string& id,
                                                std::optional<bool> accepts_hosts) {
  CertificateFiles made;
  const TlsOptions& tls = options.tls;
  made.accepts_hosts_ = accepts_hosts;
  if (!accepts_hosts && tls.peer_identity != PeerIdentity::kAuto)
    made.accepts_hosts_ = tls.peer_identity == PeerIdentity::kHost;
  if (!tls.has_certificates()) return made;
  made.options_ = tls;
  made.id_ = id;
  made.asks_for_etcd_rules_ = options.asks_for_etcd_rules();
  made.note_hosts(options);
  TRY(made.update());
  if (!made.accepts_hosts_) made.accepts_hosts_ = made.names_only_host();
  return made;
}

void CertificateFiles::note_hosts(const Options& options) {
  using enum Host::Use;
  const auto host_of = [](const std::string& address) {
    return io::parse_host_port(address).value_or(io::HostPort()).host;
  };
  const std::string peer_host = host_of(options.advertise);
  const std::string client_host = host_of(options.http_advertise);
  if (options_.for_peers() && !options_.peer_automatic)
    advertised_hosts_.push_back({peer_host, kPeers, options_.peer_cert});
  if (options_.for_peers() && !options_.peer_client_cert.empty() && !options_.skips_callers_host)
    advertised_hosts_.push_back({peer_host, kDialling, options_.peer_client_cert});
  if (!options_.cert.empty() &&
      (client_host != peer_host || options_.cert != options_.peer_cert || !options_.for_peers()))
    advertised_hosts_.push_back({client_host, kClients, options_.cert});

  std::set<std::string> hosts{peer_host, client_host};
  for (const auto* urls : {&options.listen_peer_urls, &options.listen_client_urls}) {
    for (const io::Url& url : *urls) hosts.insert(url.address.host);
  }
  // A certificate has no form for the zone of an IPv6 address.
  std::erase_if(hosts, [](const std::string& host) { return host.contains('%'); });
  automatic_request_ = {.kind = io::CertificateRequest::Kind::kSelfSigned,
                        .name = "anchor, automatic",
                        .hosts = {hosts.begin(), hosts.end()},
                        .lifetime = std::chrono::days(365 * options_.automatic_years)};
}

Result<void> CertificateFiles::set_accepts_hosts(bool accepts) {
  if (std::exchange(accepts_hosts_, accepts) == accepts || !options_.has_certificates()) return {};
  loaded_ = TRY(parse(loaded_.files));
  return {};
}

io::TlsPolicy CertificateFiles::for_peers() const {
  const auto with = [](const std::optional<io::TlsContext>& context, bool lenient) {
    return context ? std::optional(context->with_optional_usages(lenient)) : std::nullopt;
  };
  return {.context = with(loaded_.peers.listening, rules_.lenient_to_callers),
          .allows_plain = !loaded_.peers.listening || options_.transition,
          .dialling = with(loaded_.peers.dialling, rules_.lenient_to_dialled)};
}

// --- Loading ------------------------------------------------------------------------------------

Result<void> CertificateFiles::renew_automatic() {
  const auto now = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
  if ((!options_.automatic && !options_.peer_automatic) || now < automatic_renewal_) return {};
  automatic_ = TRY(io::issue_certificate(automatic_request_));
  automatic_.certificate.path = "memory";
  automatic_renewal_ = now + automatic_request_.lifetime / 2;
  return {};
}

Result<bool> CertificateFiles::update() {
  TRY(renew_automatic());
  ClientTlsFiles clients = TRY(read_client_files(options_));
  Files files{std::move(clients), read_peer_files(options_)};
  if (options_.automatic) files.clients.own = automatic_;
  if (options_.peer_automatic && files.peers) files.peers->own = automatic_;
  const Result<PeerTlsFiles>& old = loaded_.files.peers;
  const bool same_for_peers = files.peers ? old && *old == *files.peers : !old;
  if (same_for_peers && files.clients == loaded_.files.clients) return false;
  loaded_ = TRY(parse(files));
  next_warning_ = {};
  return true;
}

Result<CertificateFiles::Loaded> CertificateFiles::parse(const Files& files) const {
  Loaded loaded{.files = files, .certificates = list(files)};
  warn_of_skipped_parts(files.clients.crl, loaded.skipped_revocations);
  if (files.peers && files.peers->crl != files.clients.crl)
    warn_of_skipped_parts(files.peers->crl, loaded.skipped_revocations);
  if (options_.can_dial()) {
    // The next start will not know the setting either, so only the option counts.
    const bool lenient = asks_for_etcd_rules_ && (!rules_.known_to_be_off || lacks_usages());
    const Result<PeerContexts> peers =
        files.peers ? peer_contexts(options_, *files.peers, {id_, accepts_hosts_, lenient})
                    : std::unexpected(files.peers.error());
    if (!peers && options_.for_peers()) return std::unexpected(peers.error());
    loaded.peers = peers.value_or(loaded_.peers);
    if (!peers) loaded.peer_problem = peers.error().message;
  }
  if (options_.for_clients()) {
    loaded.clients = TRY(client_context(options_, files.clients));
  }
  TRY(check_hosts(loaded));
  return loaded;
}

std::vector<CertificateFiles::Listed> CertificateFiles::list(const Files& files) {
  const ClientTlsFiles& clients = files.clients;
  const PeerTlsFiles peers = files.peers.value_or(PeerTlsFiles());
  std::vector<Listed> listed;
  const auto add = [&listed](const char* name, const io::PemFile& file) {
    for (io::Certificate& each : io::certificates_in(file).value_or(std::vector<io::Certificate>()))
      listed.push_back({name, file.path, std::move(each)});
  };
  add("cert", clients.own.certificate);
  if (peers.own.certificate != clients.own.certificate) add("peer_cert", peers.own.certificate);
  add("peer_client_cert", peers.for_dialling.certificate);
  add("ca", clients.ca);
  add("client_ca", clients.client_ca);
  if (peers.ca != clients.ca) add("peer_ca", peers.ca);
  return listed;
}

bool CertificateFiles::covers(const Loaded& loaded, const Host& host) {
  if (host.use == Host::Use::kDialling && loaded.peers.dials_without_hosts) return true;
  const std::optional<io::TlsContext>& context = host.use == Host::Use::kClients ? loaded.clients
                                                 : host.use == Host::Use::kPeers
                                                     ? loaded.peers.listening
                                                     : loaded.peers.dialling;
  return context && context->own_certificate_covers(host.name);
}

Result<void> CertificateFiles::check_hosts(const Loaded& loaded) const {
  for (const Host& host : advertised_hosts_) {
    if (covers(loaded_, host) && !covers(loaded, host))
      return failure(host.path + ": the new certificate lacks the advertised host " + host.name);
  }
  return {};
}

bool CertificateFiles::reload(Log& log, bool requested) {
  const Result<bool> changed = update();
  const std::string problem = changed ? "" : changed.error().message;
  const bool is_new = std::exchange(logged_problem_, problem) != problem;
  if (changed == true) {
    Fields fields;
    fields.add("event", log_event::kCertificatesLoaded);
    if (!loaded_.certificates.empty())
      fields.add("serial", loaded_.certificates.front().certificate.serial);
    log.info("loaded new certificates", fields);
  } else if (changed && requested) {
    log.info("received SIGHUP: the certificates are unchanged; other options need a restart");
  } else if (!changed && (is_new || requested)) {
    log.error("cannot load the certificates; the old ones stay in use: " + problem,
              Fields().add("event", log_event::kCertificatesNotLoaded));
  }
  return changed == true;
}

// --- Warnings -----------------------------------------------------------------------------------

std::vector<monitor::Warning> CertificateFiles::misfits() const {
  std::vector<monitor::Warning> found = loaded_.skipped_revocations;
  for (const Host& host : advertised_hosts_) {
    if (covers(loaded_, host)) continue;
    found.push_back({host.path + " is not valid for the advertised host " + host.name +
                         (host.use == Host::Use::kDialling
                              ? ", so other servers will refuse this one"
                              : ", so servers and clients will refuse connections to it"),
                     "create the certificate with --host " + host.name});
  }
  if (!loaded_.peer_problem.empty()) {
    found.push_back({"cannot use the certificates for peers: " + loaded_.peer_problem,
                     "correct them before a member's peer URL becomes https", true});
  }
  if (lacks_usages() && options_.for_peers() && rules_.known_to_be_off) {
    found.push_back(
        {"the certificate for peers has no extended key usages, so other servers will "
         "refuse new connections",
         "replace it by one with serverAuth and clientAuth, or run 'anchorctl settings "
         "etcd_rules=1'"});
  }
  return found;
}

std::vector<monitor::Warning> CertificateFiles::expiries() const {
  std::vector<monitor::Warning> found;
  const auto today = std::chrono::floor<std::chrono::seconds>(std::chrono::system_clock::now());
  for (const auto& [file, path, certificate] : loaded_.certificates) {
    const auto left = std::chrono::ceil<std::chrono::days>(certificate.expires - today).count();
    if (left > 30) continue;
    const std::string within = left == 1 ? "a day" : std::to_string(left) + " days";
    found.push_back({"the certificate " + in_quotes(certificate.common_name) + " in " + path +
                         (left > 0 ? " expires within " + within : " has expired"),
                     file.ends_with("cert")
                         ? "replace it"
                         : "replace it, or remove it if it has signed nothing that is in use"});
  }
  return found;
}

void CertificateFiles::warn_of_expiry(Log& log, Instant now) {
  if (now < next_warning_) return;
  for (const monitor::Warning& each : expiries()) {
    log.warn(each.text + ": " + each.next, Fields().add("event", log_event::kCertificateExpires));
    next_warning_ = now + std::chrono::days(1);
  }
}

std::vector<monitor::Warning> CertificateFiles::warnings() const {
  std::vector<monitor::Warning> all = expiries();
  std::ranges::move(misfits(), std::back_inserter(all));
  if (!logged_problem_.empty()) {
    all.push_back(
        {"cannot load the new certificates: " + logged_problem_,
         "correct the files; the old certificates stay in use, but a restart would fail"});
  }
  return all;
}

void CertificateFiles::collect(Metrics& metrics) const {
  const auto samples = metrics.gauge("certificate_expiry_timestamp_seconds",
                                     "Unix time at which each certificate in use expires");
  // Certificates of different issuers can have the same labels. The first to expire counts.
  std::vector<Listed> listed = loaded_.certificates;
  std::ranges::stable_sort(listed, {}, [](const Listed& each) { return each.certificate.expires; });
  std::vector<Metrics::Labels> added;
  for (const auto& [file, path, certificate] : listed) {
    const Metrics::Labels labels{
        {"file", file}, {"name", certificate.common_name}, {"serial", certificate.serial}};
    if (std::ranges::count(added, labels) > 0) continue;
    samples.add(static_cast<std::uint64_t>(certificate.expires.time_since_epoch().count()),
                added.emplace_back(labels));
  }
}

}  // namespace anchor::server
