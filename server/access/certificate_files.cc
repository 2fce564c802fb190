#include "server/access/certificate_files.h"

#include <algorithm>
#include <iterator>

#include "core/base/text.h"
#include "io/net/host_port.h"
#include "server/process/log_events.h"

namespace anchor::server {

Result<CertificateFiles> CertificateFiles::load(const Options& options, const std::string& id,
                                                std::optional<bool> accepts_hosts) {
  CertificateFiles made;
  const TlsOptions& tls = options.tls;
  made.accepts_hosts_ = accepts_hosts;
  if (!accepts_hosts && tls.peer_identity != PeerIdentity::kAuto)
    made.accepts_hosts_ = tls.peer_identity == PeerIdentity::kHost;
  if (!tls.enabled()) return made;
  made.options_ = tls;
  made.id_ = id;
  const auto host_of = [](const std::string& address) {
    return io::parse_host_port(address).value_or(io::HostPort()).host;
  };
  const std::string peer_host = host_of(options.advertise);
  const std::string client_host = host_of(options.http_advertise);
  if (tls.for_peers()) made.advertised_hosts_.push_back({peer_host, true});
  if (tls.for_clients() && (client_host != peer_host || tls.cert != tls.peer_cert))
    made.advertised_hosts_.push_back({client_host, false});
  if (const Result<bool> loaded = made.update(); !loaded) return std::unexpected(loaded.error());
  if (!made.accepts_hosts_) made.accepts_hosts_ = made.names_only_host();
  return made;
}

Result<void> CertificateFiles::set_accepts_hosts(bool accepts) {
  if (std::exchange(accepts_hosts_, accepts) == accepts || !options_.enabled()) return {};
  Result<Loaded> parsed = parse(loaded_.files);
  if (!parsed) return std::unexpected(parsed.error());
  loaded_ = *std::move(parsed);
  return {};
}

Result<bool> CertificateFiles::update() {
  const std::array paths{options_.cert,      options_.key,      options_.ca,     options_.client_ca,
                         options_.peer_cert, options_.peer_key, options_.peer_ca};
  Files files;
  for (std::size_t i = 0; i < files.size(); ++i) {
    Result<io::PemFile> file = io::read_pem_file(paths[i]);
    if (!file) return std::unexpected(file.error());
    files[i] = *std::move(file);
  }
  if (files == loaded_.files) return false;
  Result<Loaded> parsed = parse(files);
  if (!parsed) return std::unexpected(parsed.error());
  loaded_ = *std::move(parsed);
  next_warning_ = {};
  return true;
}

Result<CertificateFiles::Loaded> CertificateFiles::parse(const Files& files) const {
  using Expects = io::TlsContext::Expects;
  const auto& [cert, key, ca, client_ca, peer_cert, peer_key, peer_ca] = files;
  Loaded loaded{files};
  for (const auto& [name, file] :
       {std::pair("cert", &cert), std::pair("peer_cert", &peer_cert), std::pair("ca", &ca),
        std::pair("client_ca", &client_ca), std::pair("peer_ca", &peer_ca)}) {
    if ((file == &peer_cert && *file == cert) || (file == &peer_ca && *file == ca)) continue;
    for (io::Certificate& each :
         io::certificates_in(*file).value_or(std::vector<io::Certificate>())) {
      loaded.certificates.push_back({name, file->path, std::move(each)});
    }
  }
  if (options_.for_peers()) {
    const auto own = io::certificates_in(peer_cert);
    if (!own) return std::unexpected(own.error());
    loaded.names_id = own->front().server_id.has_value();
    const bool by_host = accepts_hosts_.value_or(!loaded.names_id);
    const auto peers =
        io::TlsContext::create({peer_cert, peer_key}, peer_ca,
                               by_host ? Expects::kHostCertificate : Expects::kServerCertificate);
    if (!peers) return std::unexpected(peers.error());
    Result<void> checked = check_id(own->front(), by_host);
    if (checked) checked = peers->verify_own_certificate();
    if (!checked) return failure(peer_cert.path + ": " + checked.error().message);
    loaded.peers = *peers;
  }
  if (options_.for_clients()) {
    // Even a required certificate is optional in the handshake, because health checks need none.
    const auto clients = io::TlsContext::create(
        {cert, key}, client_ca.text.empty() ? ca : client_ca,
        options_.client_auth == ClientAuth::kNone ? Expects::kNothing
                                                  : Expects::kOptionalCertificate);
    if (!clients) return std::unexpected(clients.error());
    loaded.clients = *clients;
  }
  if (const Result<void> checked = check_hosts(loaded); !checked)
    return std::unexpected(checked.error());
  return loaded;
}

Result<void> CertificateFiles::check_id(const io::Certificate& own, bool accepts_hosts) const {
  if (own.server_id == id_ || (!own.server_id && accepts_hosts)) return {};
  return failure((own.server_id ? "the certificate is for the server " + in_quotes(*own.server_id)
                                : "this is not a server certificate, and the cluster was not "
                                  "created with --peer-identity host") +
                 "; this server needs one with the URI anchor://server/" + id_ +
                 ", as 'anchorctl cert server " + id_ + "' creates it");
}

bool CertificateFiles::covers(const Loaded& loaded, const Host& host) {
  const std::optional<io::TlsContext>& context = host.for_peers ? loaded.peers : loaded.clients;
  return context && context->own_certificate_covers(host.name);
}

Result<void> CertificateFiles::check_hosts(const Loaded& loaded) const {
  for (const Host& host : advertised_hosts_) {
    if (covers(loaded_, host) && !covers(loaded, host))
      return failure(path_for(host) + ": the new certificate lacks the advertised host " +
                     host.name);
  }
  return {};
}

bool CertificateFiles::reload(Log& log, bool requested) {
  const Result<bool> changed = update();
  const std::string problem = changed ? "" : changed.error().message;
  const bool is_new = std::exchange(logged_problem_, problem) != problem;
  if (changed == true) {
    log.info("loaded new certificates",
             Fields()
                 .add("event", log_event::kCertificatesLoaded)
                 .add("serial", loaded_.certificates.front().certificate.serial));
  } else if (changed && requested) {
    log.info("received SIGHUP: the certificates are unchanged; other options need a restart");
  } else if (!changed && (is_new || requested)) {
    log.error("cannot load the certificates; the old ones stay in use: " + problem,
              Fields().add("event", log_event::kCertificatesNotLoaded));
  }
  return changed == true;
}

std::vector<monitor::Warning> CertificateFiles::missing_hosts() const {
  std::vector<monitor::Warning> found;
  for (const Host& host : advertised_hosts_) {
    if (covers(loaded_, host)) continue;
    found.push_back({path_for(host) + " is not valid for the advertised host " + host.name +
                         ", so servers and clients will refuse connections to it",
                     "create the certificate with --host " + host.name});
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

void CertificateFiles::warn_of_missing_hosts(Log& log) const {
  for (const monitor::Warning& each : missing_hosts()) log.warn(each.text + ": " + each.next);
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
  std::ranges::move(missing_hosts(), std::back_inserter(all));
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
  std::vector<Metrics::Labels> added;  // a file may list a certificate twice
  for (const auto& [file, path, certificate] : loaded_.certificates) {
    const Metrics::Labels labels{
        {"file", file}, {"name", certificate.common_name}, {"serial", certificate.serial}};
    if (std::ranges::count(added, labels) > 0) continue;
    samples.add(static_cast<std::uint64_t>(certificate.expires.time_since_epoch().count()),
                added.emplace_back(labels));
  }
}

}  // namespace anchor::server
