#include "server/access/certificate_files.h"

#include <algorithm>
#include <iterator>

#include "core/base/text.h"
#include "io/net/host_port.h"
#include "server/process/log_events.h"

namespace anchor::server {

Result<CertificateFiles> CertificateFiles::load(const Options& options, const std::string& id) {
  CertificateFiles made;
  if (!options.tls.enabled()) return made;
  made.options_ = options.tls;
  made.id_ = id;
  for (const std::string& address : {options.advertise, options.http_advertise}) {
    const std::string host = io::parse_host_port(address).value_or(io::HostPort()).host;
    if (std::ranges::count(made.advertised_hosts_, host) == 0)
      made.advertised_hosts_.push_back(host);
  }
  if (const Result<bool> loaded = made.update(); !loaded) return std::unexpected(loaded.error());
  return made;
}

Result<bool> CertificateFiles::update() {
  const std::array paths{options_.cert, options_.key, options_.ca, options_.client_ca};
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
  const auto& [cert, key, ca, client_ca] = files;
  const auto peers = io::TlsContext::create({cert, key}, ca, Expects::kServerCertificate);
  if (!peers) return std::unexpected(peers.error());
  // Even a required certificate is optional in the handshake, because health checks need none.
  const auto clients = io::TlsContext::create({cert, key}, client_ca.text.empty() ? ca : client_ca,
                                              options_.client_auth == ClientAuth::kNone
                                                  ? Expects::kNothing
                                                  : Expects::kOptionalCertificate);
  if (!clients) return std::unexpected(clients.error());

  Loaded loaded{files, *peers, *clients};
  for (const auto& [name, file] :
       {std::pair("cert", &cert), std::pair("ca", &ca), std::pair("client_ca", &client_ca)}) {
    for (io::Certificate& each :
         io::certificates_in(*file).value_or(std::vector<io::Certificate>())) {
      loaded.certificates.push_back({name, file->path, std::move(each)});
    }
  }
  const Result<void> checked = check_own(*peers, loaded.certificates.front().certificate);
  if (!checked) return failure(cert.path + ": " + checked.error().message);
  return loaded;
}

Result<void> CertificateFiles::check_own(const io::TlsContext& context,
                                         const io::Certificate& own) const {
  if (own.server_id != id_) {
    return failure((own.server_id ? "the certificate is for the server " + in_quotes(*own.server_id)
                                  : "this is not a server certificate") +
                   "; this server needs one with the URI anchor://server/" + id_ +
                   ", as 'anchorctl cert server " + id_ + "' creates it");
  }
  for (const std::string& host : advertised_hosts_) {
    const bool covered = loaded_.peers && loaded_.peers->own_certificate_covers(host);
    if (covered && !context.own_certificate_covers(host))
      return failure("the new certificate lacks the advertised host " + host);
  }
  return context.verify_own_certificate();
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
  for (const std::string& host : advertised_hosts_) {
    if (loaded_.peers->own_certificate_covers(host)) continue;
    found.push_back({options_.cert + " is not valid for the advertised host " + host +
                         ", so servers and clients will refuse connections to it",
                     "create the certificate with --host " + host});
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
                     file == "cert"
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
