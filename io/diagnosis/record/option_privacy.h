// Lists what a file for a bug report may tell about the options in a server's record. An option
// that is not listed stays out. The record may be that of any version, so these lists are apart
// from the server's option table, and tests/server/options_test.cc compares them with it.
#pragma once

#include <string_view>

namespace anchor::record {

// A report has the values of these. A server starts only if each is a number, a size, a duration or
// a fixed word.
inline constexpr std::string_view kOptionValues =
    "http-idle-timeout io-threads no-console tls-client-auth tls-transition tls-peer-skip-host "
    "tls-peer-auth tls-system-ca tls-min-version tls-max-version tls-auto tls-peer-auto "
    "tls-auto-years peer-identity bootstrap-expect election-timeout heartbeat-interval "
    "leader-priority no-moves-for-speed max-clock-drift snapshot-bytes snapshot-rate "
    "disk-reserve accept-older-copies forget-contradiction digest-interval scrub-interval "
    "disk-scrub-interval torn-commit-grace feature-level history-revisions history-bytes "
    "quota-bytes compression etcd-rules session-ttl session-count max-request-bytes max-txn-ops "
    "watch-progress-interval no-etcd-gateway login-ttl login-renewal bcrypt-cost auto-compaction "
    "slow-request record-bytes log-level log-format log-file-bytes old-log-files "
    "insecure-peers core-dumps";

// A report says only whether these were given.
inline constexpr std::string_view kOptionPresence =
    "port listen advertise http-port etcd-port http-listen http-advertise listen-peer-urls "
    "listen-client-urls listen-metrics-urls initial-advertise-peer-urls advertise-client-urls "
    "cors-origin host-whitelist tls-cert tls-key tls-ca tls-client-ca tls-client-crl "
    "tls-client-allowed-cn tls-client-allowed-host tls-peer-cert tls-peer-key tls-peer-ca "
    "tls-peer-crl tls-peer-allowed-cn tls-peer-allowed-host tls-peer-client-cert "
    "tls-peer-client-key tls-cipher-suites peer-urls dir peers founders peer-addresses log-files "
    "config";

}  // namespace anchor::record
