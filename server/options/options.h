#pragma once

#include <algorithm>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "core/base/time.h"
#include "core/kv/types/settings.h"
#include "core/repair/doubt.h"
#include "io/net/url.h"
#include "server/options/etcd_limits.h"
#include "server/options/tls_options.h"

namespace anchor::server {

enum class LogLevel : std::uint8_t { kDebug, kInfo, kWarn, kError };
enum class LogFormat : std::uint8_t { kAuto, kLogfmt, kJson };

// The options of `anchor`. Flags override environment variables, which override the configuration
// file, which overrides the defaults. There is one field for each option.
struct Options {
  // Default: the id stored in the data directory, or else the host's name.
  std::string id;
  bool id_given = false;
  std::uint16_t port = 9001;
  std::string listen = "127.0.0.1";
  std::string advertise;  // host:port; default: listen:port

  std::uint16_t http_port = 0;  // default: port + 1000
  std::uint16_t etcd_port = 0;  // zero: none
  std::string http_listen;      // default: listen
  std::string http_advertise;   // default: the advertised host, http_port
  // How long a client's connection may be idle before it is closed.
  Duration http_idle_timeout = 120s;
  // Origins of web pages that may use this server from a browser (web_origins.h).
  std::vector<std::string> cors_origins;
  // Further hosts that plain HTTP requests may name. If there are any, all connections are checked.
  std::vector<std::string> host_whitelist;
  bool no_console = false;
  Duration slow_request = 500ms;  // zero: no request is logged as slow
  // Threads that serve clients beside the main loop. Default: default_io_threads().
  std::optional<std::size_t> io_threads;

  // Addresses in etcd's form. Each list replaces the options above for its purpose.
  std::vector<io::Url> listen_peer_urls;
  std::vector<io::Url> listen_client_urls;
  std::vector<io::Url> listen_metrics_urls;
  // A member with such URLs keeps the address that its cluster has recorded.
  std::vector<io::Url> advertise_peer_urls;
  std::vector<io::Url> advertise_client_urls;
  // If not empty, each peer is dialled as its URLs say: the recorded ones, or else one such list.
  std::vector<std::vector<io::Url>> peer_urls;
  EtcdLimits etcd_limits;
  bool no_etcd_gateway = false;

  TlsOptions tls;
  // Consent to a peer port without verified certificates, although access control is on.
  bool insecure_peers = false;

  std::string dir;  // default: ./data/<id>
  // Addresses and SRV names (peer_names.h).
  std::vector<std::string> peers;
  // Ids of the servers that create the cluster. If this server is one of them, `bootstrap_expect`
  // is their number.
  std::vector<std::string> founders;
  std::optional<std::size_t> bootstrap_expect;
  // The addresses of servers, by id, until the cluster has recorded them.
  std::map<std::string, std::string> peer_addresses;

  Duration election_timeout = 300ms;
  Duration heartbeat_interval = 50ms;
  std::uint32_t max_clock_drift_ppm = 10'000;
  std::uint32_t leader_priority = 0;
  bool no_moves_for_speed = false;

  // A snapshot is saved each time the log has grown by this size.
  std::uint64_t snapshot_bytes = 64 << 20;
  bool snapshot_bytes_given = false;  // if not, a large snapshot may be deferred
  // Maximum rate at which a leader sends snapshots.
  std::uint64_t snapshot_bytes_per_second = 128 << 20;
  // How often members compare the digests of their states, and verify their own.
  Duration digest_interval = 10s;
  Duration scrub_interval = std::chrono::minutes(10);
  // The pause between two passes over the files. Zero: they are not read.
  Duration disk_scrub_interval = std::chrono::hours(6);
  Duration torn_commit_grace = repair::kTornCommitGrace;

  // Disk space reserved for deletes and snapshots.
  std::uint64_t disk_reserve_bytes = 256 << 20;
  std::uint64_t record_bytes = 64 << 20;  // zero: the server keeps no record

  // Discards the records of how far the other members had come. For a cluster of which all members
  // were restored from copies of their data directories.
  bool accept_older_copies = false;
  // Also forget that a leader's log has contradicted this server's.
  bool forget_contradiction = false;
  // Names a damaged last commit without which the server may start (repair::Damage::commit_name).
  std::string give_up_commit;

  // Initial values of the replicated settings, used if this server bootstraps a cluster.
  std::vector<kv::SettingValue> first_settings;
  // The highest feature level at which this server bootstraps a cluster. It may be below
  // kv::kLowestLevel: the plan of the start refuses that only for a new cluster.
  std::uint64_t feature_level = kv::kFeatureLevel;

  LogLevel log_level = LogLevel::kInfo;
  LogFormat log_format = LogFormat::kAuto;
  // Files that get the log too. Each is rotated at this size, unless that is zero.
  std::vector<std::string> log_files;
  std::uint64_t log_file_bytes = 0;
  std::uint64_t old_log_files = 1000;
  bool core_dumps = false;

  // Shows the cluster in the terminal while the server runs (tui.h).
  bool tui = false;

  // Whether SIGHUP ends the server if the terminal of this process has closed.
  bool ends_with_terminal = false;

  // The server was started with etcd's command line. The next three fields are only for that.
  bool as_etcd = false;
  bool force_new_cluster = false;
  bool skip_size_check = false;
  // If not empty, why these options cannot be those of a server without data. As in etcd, a later
  // start does not need --initial-cluster.
  std::string first_start_error;
  // The texts of the options that were given, by their names.
  std::map<std::string, std::string> given;

  // Environment variables that begin with ANCHOR_ but match no option.
  std::vector<std::string> unknown_variables;
  // What to tell the operator about etcd's flags.
  std::vector<std::string> notes;
  // Says which of those flags ask for more than anchor's limits allow.
  std::vector<std::string> lowered_limits;
  // Says which of them seem to guard something, but have no effect, as in etcd.
  std::vector<std::string> void_guards;

  bool asks_for_etcd_rules() const {
    return std::ranges::count(first_settings, kv::SettingValue{"etcd_rules", 1}) > 0;
  }
};

// Sizes of the replicated log that follow from --snapshot-bytes.
struct LogSizes {
  // A snapshot is taken after this much log.
  std::uint64_t snapshot_bytes = 0;
  // This much log is kept after a snapshot, for followers that are nearly up to date.
  std::uint64_t trailing_bytes = 0;
  // At this size of the log the leader refuses writes until a snapshot is complete.
  std::uint64_t log_bytes = 0;
};

// Reduces `snapshot_bytes` if the log could outgrow the map of its file.
LogSizes log_sizes(std::uint64_t snapshot_bytes);

// Tells the process to exit with `code` after printing `text` to stdout (code 0) or stderr.
struct Exit {
  int code = 0;
  std::string text;
};

using Environment = std::map<std::string, std::string>;

// Returns why a start with these options would end; nullopt if no cause is known.
using StartCheck = std::function<std::optional<Exit>(const Options&)>;

// Parses a command line, the environment, and the configuration file that either names. Requires:
// arguments[0] is the program's name. If that is "etcd", or the next word is, all three are etcd's,
// and --print-config prints nothing unless `check` passes.
std::expected<Options, Exit> parse_options(const std::vector<std::string>& arguments,
                                           const Environment& environment,
                                           const StartCheck& check = {});

}  // namespace anchor::server
