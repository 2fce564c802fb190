#include <algorithm>
#include <array>
#include <utility>

#include "server/options/etcd_flags.h"

namespace anchor::server {
namespace {

using enum EtcdFlag::Use;
constexpr bool kEtcdSwitch = true;

constexpr auto kEtcdFlags = std::to_array<EtcdFlag>({
    {"name", kTranslated},
    {"data-dir", kTranslated},
    {"heartbeat-interval", kTranslated},
    {"election-timeout", kTranslated},
    {"listen-peer-urls", kTranslated},
    {"listen-client-urls", kTranslated},
    {"listen-client-http-urls", kTranslated},
    {"listen-metrics-urls", kTranslated},
    {"initial-advertise-peer-urls", kTranslated},
    {"advertise-client-urls", kTranslated},
    {"initial-cluster", kTranslated},
    {"initial-cluster-state", kTranslated},
    {"quota-backend-bytes", kTranslated},
    {"max-request-bytes", kTranslated},
    {"max-txn-ops", kTranslated},
    {"watch-progress-notify-interval", kTranslated},
    {"auto-compaction-mode", kTranslated},
    {"auto-compaction-retention", kTranslated},
    {"cert-file", kTranslated},
    {"key-file", kTranslated},
    {"trusted-ca-file", kTranslated},
    {"client-cert-auth", kTranslated, kEtcdSwitch},
    {"peer-cert-file", kTranslated},
    {"peer-key-file", kTranslated},
    {"peer-trusted-ca-file", kTranslated},
    {"peer-client-cert-auth", kTranslated, kEtcdSwitch},
    {"cors", kTranslated},
    {"log-level", kTranslated},
    {"log-format", kTranslated},
    {"feature-gates", kTranslated},
    {"config-file", kTranslated},

    {"snapshot-count", kIgnored},
    {"snapshot-catchup-entries", kIgnored},
    {"max-snapshots", kIgnored},
    {"max-wals", kIgnored},
    {"backend-batch-interval", kIgnored},
    {"backend-batch-limit", kIgnored},
    {"backend-bbolt-freelist-type", kIgnored},
    {"bootstrap-defrag-threshold-megabytes", kIgnored},
    {"compaction-batch-limit", kIgnored},
    {"compaction-sleep-interval", kIgnored},
    {"initial-corrupt-check", kIgnored, kEtcdSwitch},
    {"corrupt-check-time", kIgnored},
    {"compact-hash-check-enabled", kIgnored, kEtcdSwitch},
    {"compact-hash-check-time", kIgnored},
    {"downgrade-check-time", kIgnored},
    {"enable-lease-checkpoint", kIgnored, kEtcdSwitch},
    {"enable-lease-checkpoint-persist", kIgnored, kEtcdSwitch},
    {"initial-cluster-token", kIgnored},
    {"initial-election-tick-advance", kIgnored, kEtcdSwitch},
    {"pre-vote", kIgnored, kEtcdSwitch},
    {"strict-reconfig-check", kIgnored, kEtcdSwitch},
    {"max-learners", kIgnored},
    {"max-concurrent-streams", kIgnored},
    {"grpc-keepalive-min-time", kIgnored},
    {"grpc-keepalive-interval", kIgnored},
    {"grpc-keepalive-timeout", kIgnored},
    {"raft-read-timeout", kIgnored},
    {"raft-write-timeout", kIgnored},
    {"socket-reuse-port", kIgnored, kEtcdSwitch},
    {"socket-reuse-address", kIgnored, kEtcdSwitch},
    {"memory-mlock", kIgnored, kEtcdSwitch},
    {"txn-mode-write-with-shared-buffer", kIgnored, kEtcdSwitch},
    {"stop-grpc-service-on-defrag", kIgnored, kEtcdSwitch},
    {"unsafe-no-fsync", kIgnored, kEtcdSwitch},
    {"warning-apply-duration", kIgnored},
    {"warning-unary-request-duration", kIgnored},
    {"self-signed-cert-validity", kIgnored},
    {"metrics", kIgnored},
    {"enable-pprof", kIgnored, kEtcdSwitch},
    {"debug", kIgnored, kEtcdSwitch},
    {"logger", kIgnored},
    {"log-output", kIgnored},
    {"log-outputs", kIgnored},
    {"log-package-levels", kIgnored},
    {"enable-log-rotation", kIgnored, kEtcdSwitch},
    {"log-rotation-config-json", kIgnored},
    {"enable-distributed-tracing", kIgnored, kEtcdSwitch},
    {"distributed-tracing-address", kIgnored},
    {"distributed-tracing-service-name", kIgnored},
    {"distributed-tracing-instance-id", kIgnored},
    {"distributed-tracing-sampling-rate", kIgnored},
    {"v2-deprecation", kIgnored},
    {"discovery-fallback", kIgnored},
    {"discovery-proxy", kIgnored},
    {"discovery-srv-name", kIgnored},
    {"proxy-failure-wait", kIgnored},
    {"proxy-refresh-interval", kIgnored},
    {"proxy-dial-timeout", kIgnored},
    {"proxy-write-timeout", kIgnored},
    {"proxy-read-timeout", kIgnored},

    {"wal-dir", kRefused, false, "anchor keeps its log in --data-dir"},
    {"force-new-cluster", kRefused, kEtcdSwitch, "use 'anchorctl recover'", "false"},
    {"discovery", kRefused, false, "use --initial-cluster"},
    {"discovery-endpoints", kRefused, false, "use --initial-cluster"},
    {"discovery-token", kRefused, false, "use --initial-cluster"},
    {"discovery-srv", kRefused, false,
     "use --initial-cluster, or anchor's own --peers with an SRV name"},
    {"proxy", kRefused, false, "anchor is no proxy", "off"},
    {"enable-v2", kRefused, kEtcdSwitch, "anchor serves only etcd's v3 API", "false"},
    {"enable-v2v3", kRefused, false, "anchor serves only etcd's v3 API"},
    {"enable-grpc-gateway", kRefused, kEtcdSwitch, "anchor always serves JSON too", "true"},
    {"auto-tls", kRefused, kEtcdSwitch, "create certificates with 'anchorctl cert'", "false"},
    {"peer-auto-tls", kRefused, kEtcdSwitch, "create certificates with 'anchorctl cert'", "false"},
    {"client-cert-file", kRefused, false, "anchor connects to no client port"},
    {"client-key-file", kRefused, false, "anchor connects to no client port"},
    {"peer-client-cert-file", kRefused, false,
     "--peer-cert-file needs both serverAuth and clientAuth"},
    {"peer-client-key-file", kRefused, false,
     "--peer-cert-file needs both serverAuth and clientAuth"},
    {"client-crl-file", kRefused, false,
     "anchor reads no revocation lists: remove the user, or replace the CA"},
    {"peer-crl-file", kRefused, false, "anchor reads no revocation lists: replace the CA"},
    {"client-cert-allowed-hostname", kRefused, false,
     "use access control, or a CA for these clients alone"},
    {"peer-cert-allowed-cn", kRefused, false,
     "a peer's certificate must cover its member's host; remove the flag if that suffices"},
    {"peer-cert-allowed-hostname", kRefused, false,
     "a peer's certificate must cover its member's host; remove the flag if that suffices"},
    {"peer-skip-client-san-verification", kRefused, kEtcdSwitch,
     "a peer's certificate must cover its member's host", "false"},
    {"cipher-suites", kRefused, false,
     "anchor allows ECDHE with AES-GCM or ChaCha20; remove the flag if that suffices"},
    {"tls-min-version", kRefused, false, "anchor allows TLS 1.2 and 1.3", "TLS1.2"},
    {"tls-max-version", kRefused, false, "anchor allows TLS 1.2 and 1.3", "TLS1.3"},
    {"host-whitelist", kRefused, false, "anchor answers under any host name; use TLS", "*"},
    {"auth-token", kRefused, false, "anchor's tokens are in its log, and work on all members",
     "simple"},
    {"auth-token-ttl", kRefused, false,
     "a token ends a day after its last use; remove the flag if that suffices"},
    {"bcrypt-cost", kRefused, false, "anchor uses the cost 10", "10"},
});

// Returns the names of the flags with this use, in lines.
std::string flags_with(EtcdFlag::Use use) {
  constexpr std::size_t kColumns = 100;
  std::string text;
  std::string line;
  for (const EtcdFlag& flag : kEtcdFlags) {
    if (flag.use != use) continue;
    if (line.size() + flag.name.size() + 4 > kColumns) text += " " + std::exchange(line, {}) + "\n";
    line.append(" --").append(flag.name);
  }
  return text + " " + line + "\n";
}

}  // namespace

const EtcdFlag* find_etcd_flag(std::string_view name) {
  constexpr std::string_view kExperimental = "experimental-";
  if (name.starts_with(kExperimental)) name.remove_prefix(kExperimental.size());
  const auto* found = std::ranges::find(kEtcdFlags, name, &EtcdFlag::name);
  return found == kEtcdFlags.end() ? nullptr : found;
}

std::string etcd_help() {
  return "anchor, with the command line of etcd\n"
         "Usage: anchor etcd [FLAGS], or etcd [FLAGS] if the program has that name\n\n"
         "A flag may also be a variable, such as ETCD_DATA_DIR, or a key in the YAML of "
         "--config-file.\n"
         "--print-config prints the resulting options of anchor, and --version the versions.\n\n"
         "These flags have etcd's meaning and defaults:\n" +
         flags_with(kTranslated) + "\nThese only tune etcd, and have no effect:\n" +
         flags_with(kIgnored) +
         "\nThese have no counterpart, and are refused unless their value changes nothing:\n" +
         flags_with(kRefused) + "\nSee docs/operate/in-place-of-etcd.md.\n";
}

}  // namespace anchor::server
