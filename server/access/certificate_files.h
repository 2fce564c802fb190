#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "io/diagnosis/health/status.h"
#include "io/tls/tls_engine.h"
#include "server/access/etcd_tls_rules.h"
#include "server/access/tls_contexts.h"
#include "server/options/options.h"
#include "server/process/metrics.h"
#include "server/process/server_log.h"

namespace anchor::server {

// The certificates and revocation lists of a server: loads them, notices when their files change,
// and warns before certificates expire. Automatic ones are only in memory, and are renewed in time.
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
  bool names_only_host() const { return loaded_.peers.listening && loaded_.peers.names_only_host; }
  // Returns whether it also lacks extended key usages.
  bool lacks_usages() const { return loaded_.peers.lacks_usages; }

  // Returns whether the rules have changed.
  bool follow(const EtcdTlsRules& rules) { return std::exchange(rules_, rules) != rules; }
  io::TlsPolicy for_peers() const;
  io::TlsPolicy for_clients() const {
    return {loaded_.clients, !loaded_.clients || options_.transition};
  }

  // Loads the files if they have changed, and returns whether new certificates are in use. Logs a
  // problem once, and the outcome always if an operator has `requested` this.
  bool reload(Log& log, bool requested);
  // Returns why others may refuse this server's certificates, apart from their expiry, and which
  // parts of the revocation files have no effect.
  std::vector<monitor::Warning> misfits() const;
  // Logs once a day which certificates expire within 30 days.
  void warn_of_expiry(Log& log, Instant now);
  // Returns all problems of those functions that still exist.
  std::vector<monitor::Warning> warnings() const;
  void collect(Metrics& metrics) const;

 private:
  struct Files {
    ClientTlsFiles clients{};
    Result<PeerTlsFiles> peers{};  // an error is not fatal while the peer port is plain
  };
  struct Listed {
    std::string file;  // "cert", "ca", "client_ca", "peer_cert", "peer_client_cert" or "peer_ca"
    std::string path;
    io::Certificate certificate;
  };
  struct Loaded {
    Files files{};
    PeerContexts peers{};
    std::string peer_problem{};  // why a server with a plain peer port cannot dial with TLS
    std::optional<io::TlsContext> clients{};
    std::vector<Listed> certificates{};  // this server's own first
    std::vector<monitor::Warning> skipped_revocations{};
  };
  // An advertised host, and the certificate that must cover it.
  struct Host {
    enum class Use : std::uint8_t { kClients, kPeers, kDialling };
    std::string name;
    Use use;
    std::string path;
  };

  void note_hosts(const Options& options);
  Result<void> renew_automatic();
  // Returns whether the files have changed. After an error, the old certificates stay in use.
  Result<bool> update();
  std::vector<monitor::Warning> expiries() const;
  Result<Loaded> parse(const Files& files) const;
  static std::vector<Listed> list(const Files& files);
  Result<void> check_hosts(const Loaded& loaded) const;
  static bool covers(const Loaded& loaded, const Host& host);

  TlsOptions options_;
  std::string id_;
  std::optional<bool> accepts_hosts_;  // nullopt: the first certificate decides
  bool asks_for_etcd_rules_ = false;
  EtcdTlsRules rules_;
  std::vector<Host> advertised_hosts_;
  io::CertificateRequest automatic_request_;
  io::CertifiedKey automatic_;
  std::chrono::sys_seconds automatic_renewal_{};
  Loaded loaded_;
  std::string logged_problem_;
  Instant next_warning_{};
};

}  // namespace anchor::server
