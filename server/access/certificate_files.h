#pragma once

#include <array>
#include <optional>
#include <string>
#include <vector>

#include "io/monitor/answers.h"
#include "io/tls/tls_engine.h"
#include "server/options/options.h"
#include "server/process/metrics.h"
#include "server/process/server_log.h"

namespace anchor::server {

// The certificates of a server: loads them, notices when their files change, and warns before they
// expire.
class CertificateFiles {
 public:
  // The interval at which to call reload() and warn_of_expiry().
  static constexpr Duration kCheckInterval = 5s;

  // Fails if the files cannot be used by the server with this id. Without TLS there is nothing to
  // load, and the result allows plain connections.
  // `accepts_hosts` is that of the server's cluster; nullopt if it is in none yet.
  static Result<CertificateFiles> load(const Options& options, const std::string& id,
                                       std::optional<bool> accepts_hosts = {});
  // Call when the server has become a member. Fails if its certificate does not fit the cluster.
  Result<void> set_accepts_hosts(bool accepts);

  // Returns whether a certificate may identify a member by its host.
  bool accepts_hosts() const { return accepts_hosts_.value_or(false); }
  // Returns whether this server's certificate for peers lacks its id.
  bool names_only_host() const { return loaded_.peers && !loaded_.names_id; }

  io::TlsPolicy for_peers() const { return policy(loaded_.peers); }
  io::TlsPolicy for_clients() const { return policy(loaded_.clients); }

  // Loads the files if they have changed, and returns whether new certificates are in use. Logs a
  // problem once, and the outcome always if an operator has `requested` this.
  bool reload(Log& log, bool requested);
  // Logs the advertised hosts that are missing in this server's certificate.
  void warn_of_missing_hosts(Log& log) const;
  // Logs once a day which certificates expire within 30 days.
  void warn_of_expiry(Log& log, Instant now);
  // Returns all problems that those functions log, and that still exist.
  std::vector<monitor::Warning> warnings() const;
  void collect(Metrics& metrics) const;

 private:
  // The certificate, its key, the CAs, and the clients' CAs; then the first three for peers.
  using Files = std::array<io::PemFile, 7>;
  struct Listed {
    std::string file;  // "cert", "ca", "client_ca", "peer_cert" or "peer_ca"
    std::string path;
    io::Certificate certificate;
  };
  struct Loaded {
    Files files{};
    std::optional<io::TlsContext> peers{};
    std::optional<io::TlsContext> clients{};
    std::vector<Listed> certificates{};  // this server's own first
    bool names_id = false;
  };
  // An advertised host, and the certificate that must cover it.
  struct Host {
    std::string name;
    bool for_peers = true;
  };

  io::TlsPolicy policy(const std::optional<io::TlsContext>& context) const {
    return {context, !context || options_.transition};
  }
  // Returns whether the files have changed. After an error, the old certificates stay in use.
  Result<bool> update();
  std::vector<monitor::Warning> missing_hosts() const;
  std::vector<monitor::Warning> expiries() const;
  Result<Loaded> parse(const Files& files) const;
  Result<void> check_id(const io::Certificate& own, bool accepts_hosts) const;
  Result<void> check_hosts(const Loaded& loaded) const;
  const std::string& path_for(const Host& host) const {
    return host.for_peers ? options_.peer_cert : options_.cert;
  }
  static bool covers(const Loaded& loaded, const Host& host);

  TlsOptions options_;
  std::string id_;
  std::optional<bool> accepts_hosts_;  // nullopt: the first certificate decides
  std::vector<Host> advertised_hosts_;
  Loaded loaded_;
  std::string logged_problem_;
  Instant next_warning_{};
};

}  // namespace anchor::server
