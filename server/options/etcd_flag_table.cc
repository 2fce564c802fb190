#include <algorithm>
#include <array>
#include <utility>

#include "server/options/etcd_flags.h"

#include "server/options/etcd_values.h"
#include "server/options/help.h"

namespace anchor::server {
namespace {

using enum EtcdFlag::Use;
constexpr bool kEtcdSwitch = true;

constexpr auto kEtcdFlags = std::to_array<EtcdFlag>({
    {"name", kTranslated},
    {"data-dir", kTranslated},
    {"heartbeat-interval", kTranslated},
    {"election-timeout", kTranslated},
    // etcd lacks the next three.
    {"leader-priority", kTranslated},
    {"no-moves-for-speed", kTranslated, kEtcdSwitch},
    {"snapshot-rate", kTranslated},
    {"listen-peer-urls", kTranslated},
    {"listen-client-urls", kTranslated},
    {"listen-client-http-urls", kTranslated},
    {"listen-metrics-urls", kTranslated},
    {"initial-advertise-peer-urls", kTranslated},
    {"advertise-client-urls", kTranslated},
    {"initial-cluster", kTranslated},
    {"initial-cluster-state", kTranslated},
    {"force-new-cluster", kTranslated, kEtcdSwitch},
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
    {"client-crl-file", kTranslated},
    {"client-cert-allowed-cn", kTranslated},  // etcd has it only in its file
    {"client-cert-allowed-hostname", kTranslated},
    {"auto-tls", kTranslated, kEtcdSwitch},
    {"peer-cert-file", kTranslated},
    {"peer-key-file", kTranslated},
    {"peer-trusted-ca-file", kTranslated},
    {"peer-client-cert-auth", kTranslated, kEtcdSwitch},
    {"peer-client-cert-file", kTranslated},
    {"peer-client-key-file", kTranslated},
    {"peer-skip-client-san-verification", kTranslated, kEtcdSwitch},
    {"peer-crl-file", kTranslated},
    {"peer-cert-allowed-cn", kTranslated},
    {"peer-cert-allowed-hostname", kTranslated},
    {"peer-auto-tls", kTranslated, kEtcdSwitch},
    {"self-signed-cert-validity", kTranslated},
    {"cipher-suites", kTranslated},
    {"tls-min-version", kTranslated},
    {"tls-max-version", kTranslated},
    {"host-whitelist", kTranslated},
    {"cors", kTranslated},
    {"log-level", kTranslated},
    {"log-format", kTranslated},
    {"log-output", kTranslated},
    {"log-outputs", kTranslated},
    {"enable-log-rotation", kTranslated, kEtcdSwitch},
    {"log-rotation-config-json", kTranslated},
    {"enable-grpc-gateway", kTranslated, kEtcdSwitch},
    {"auth-token", kTranslated},
    {"auth-token-ttl", kTranslated},
    {"bcrypt-cost", kTranslated},
    {"feature-gates", kTranslated},
    {"config-file", kTranslated},

    {"snapshot-count", kIgnored},
    {"snapshot-catchup-entries", kIgnored},
    {"snapshot-catch-up-entries", kIgnored},
    {"next-cluster-version-compatible", kIgnored, kEtcdSwitch},
    {"set-member-localaddr", kIgnored, kEtcdSwitch},
    {"wait-cluster-ready-timeout", kIgnored},
    {"grpc-additional-server-options", kIgnored},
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
    // With these, etcd connects to its own client port.
    {"client-cert-file", kIgnored},
    {"client-key-file", kIgnored},
    {"skip-client-san-verification", kIgnored, kEtcdSwitch},  // acts only for peers
    {"metrics", kIgnored},
    {"enable-pprof", kIgnored, kEtcdSwitch},
    {"debug", kIgnored, kEtcdSwitch},
    {"logger", kIgnored},
    {"log-package-levels", kIgnored},
    {"enable-distributed-tracing", kIgnored, kEtcdSwitch},
    {"distributed-tracing-address", kIgnored},
    {"distributed-tracing-service-name", kIgnored},
    {"distributed-tracing-instance-id", kIgnored},
    {"distributed-tracing-sampling-rate", kIgnored},
    {"v2-deprecation", kIgnored},
    {"discovery-fallback", kIgnored},
    {"discovery-proxy", kIgnored},
    {"discovery-srv-name", kIgnored},
    {"discovery-dial-timeout", kIgnored},
    {"discovery-request-timeout", kIgnored},
    {"discovery-keepalive-time", kIgnored},
    {"discovery-keepalive-timeout", kIgnored},
    {"discovery-cert", kIgnored},
    {"discovery-key", kIgnored},
    {"discovery-cacert", kIgnored},
    {"discovery-user", kIgnored},
    {"discovery-password", kIgnored},
    {"discovery-insecure-transport", kIgnored, kEtcdSwitch},
    {"discovery-insecure-skip-tls-verify", kIgnored, kEtcdSwitch},
    {"proxy-failure-wait", kIgnored},
    {"proxy-refresh-interval", kIgnored},
    {"proxy-dial-timeout", kIgnored},
    {"proxy-write-timeout", kIgnored},
    {"proxy-read-timeout", kIgnored},

    {"wal-dir", kRefused, false, "anchor keeps its log in --data-dir"},
    {"discovery", kRefused, false, "use --initial-cluster"},
    {"discovery-endpoints", kRefused, false, "use --initial-cluster"},
    {"discovery-config", kRefused, false, "use --initial-cluster"},
    {"discovery-token", kRefused, false, "use --initial-cluster"},
    {"discovery-srv", kRefused, false,
     "use --initial-cluster, or anchor's own --peers with an SRV name"},
    {"proxy", kRefused, false, "anchor is no proxy", "off"},
    {"enable-v2", kRefused, kEtcdSwitch, "anchor serves only etcd's v3 API", "false"},
    {"enable-lease-checkpoint", kRefused, kEtcdSwitch, kWithoutLeaseCheckpoints, "false"},
    {"enable-lease-checkpoint-persist", kRefused, kEtcdSwitch, kWithoutLeaseCheckpoints, "false"},
    {"enable-v2v3", kRefused, false, "anchor serves only etcd's v3 API"},
});

// Returns the names of the flags with this use, in lines.
std::string flags_with(EtcdFlag::Use use) {
  std::string flags;
  for (const EtcdFlag& flag : kEtcdFlags) {
    if (flag.use == use) flags.append(flags.empty() ? "--" : " --").append(flag.name);
  }
  return flags;
}

}  // namespace

const EtcdFlag* find_etcd_flag(std::string_view name) {
  constexpr std::string_view kExperimental = "experimental-";
  if (name.starts_with(kExperimental)) name.remove_prefix(kExperimental.size());
  const auto* found = std::ranges::find(kEtcdFlags, name, &EtcdFlag::name);
  return found == kEtcdFlags.end() ? nullptr : found;
}

std::string etcd_help() {
  const std::size_t columns = help_columns();
  const auto prose = [&](std::string_view text) { return paragraph(text, 0, columns); };
  const auto list = [&](std::string_view title, auto use) {
    return "\n" + prose(title) + paragraph(flags_with(use), 2, columns);
  };
  return "anchor, with the command line of etcd\n" +
         prose("Usage: anchor etcd [FLAGS], or etcd [FLAGS] if the program has that name") + "\n" +
         prose(
             "A flag may also be a variable, such as ETCD_DATA_DIR, or a key in the YAML of "
             "--config-file. --print-config prints the resulting options of anchor, and --version "
             "the versions. The options of 'anchor --help' are flags here too, except for this "
             "server's addresses. --skip-size-check lets a takeover go on although the data may "
             "not fit.") +
         list("These flags have etcd's meaning and defaults:", kTranslated) +
         list("These only tune etcd, and have no effect:", kIgnored) +
         list("These have no counterpart, and are refused unless their value changes nothing:",
              kRefused) +
         "\nSee docs/reference/etcd-command-line.md.\n";
}

}  // namespace anchor::server
