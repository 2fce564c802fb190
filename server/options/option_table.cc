#include "server/options/option_table.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <utility>

#include "core/base/text.h"
#include "io/net/host_port.h"
#include "io/net/server_name.h"
#include "io/record/record_writer.h"
#include "io/storage/file.h"
#include "server/options/origin_list.h"
#include "server/options/usable_cores.h"

namespace anchor::server {
namespace {

Result<void> set_port(std::uint16_t& port, std::string_view text) {
  const auto number = parse_number(text, 1, 65535);
  if (!number) return std::unexpected(number.error());
  port = static_cast<std::uint16_t>(*number);
  return {};
}

Result<void> set_duration(Duration& duration, std::string_view text,
                          Duration most = std::chrono::hours(1)) {
  const auto parsed = parse_duration(text, 1ms, most);
  if (!parsed) return std::unexpected(parsed.error());
  duration = *parsed;
  return {};
}

// At most one minute: at each start a server waits this long, since it may have promised its vote.
Result<void> set_election_timeout(Options& options, std::string_view text) {
  return set_duration(options.election_timeout, text, std::chrono::minutes(1));
}

Result<void> set_http_idle_timeout(Options& options, std::string_view text) {
  auto set = set_duration(options.http_idle_timeout, text);
  if (set && options.http_idle_timeout < 1s) return failure("it must be at least 1s");
  return set;
}

Result<void> set_slow_request(Options& options, std::string_view text) {
  const auto parsed = parse_duration(text == "0" ? "0s" : text, 0s, std::chrono::hours(1));
  if (!parsed) return std::unexpected(parsed.error());
  options.slow_request = *parsed;
  return {};
}

Result<void> set_disk_scrub_interval(Options& options, std::string_view text) {
  const auto parsed = parse_duration(text == "0" ? "0s" : text, 0s, std::chrono::hours(720));
  if (!parsed) return std::unexpected(parsed.error());
  options.disk_scrub_interval = *parsed;
  return {};
}

Result<void> set_io_threads(Options& options, std::string_view text) {
  const auto number = parse_number(text, 0, 64);
  if (!number) return std::unexpected(number.error());
  options.io_threads = *number;
  options.etcd_limits.workers = answer_workers(std::max(usable_cores(), 2 * *number));
  return {};
}

Result<void> set_leader_priority(Options& options, std::string_view text) {
  const auto number = parse_number(text, 0, 1'000'000);
  if (!number) return std::unexpected(number.error());
  options.leader_priority = static_cast<std::uint32_t>(*number);
  return {};
}

Result<void> set_max_clock_drift(Options& options, std::string_view text) {
  constexpr std::uint32_t kMost = 500'000;
  const auto ppm = parse_percent_ppm(text);
  if (!ppm) return failure(ppm.error().message + ", from 0% to 50%");
  if (*ppm > kMost) return failure("'" + std::string(text) + "' is not from 0% to 50%");
  options.max_clock_drift_ppm = *ppm;
  return {};
}

Result<void> set_yes_or_no(bool& target, std::string_view text) {
  if (text != "yes" && text != "no") return failure("it must be yes or no");
  target = text == "yes";
  return {};
}

Result<void> set_text(std::string& target, std::string_view text) {
  target = text;
  return {};
}

// Sets the host to listen on. `port` is that of the option `port_name`: a port in `text` must be
// the same.
Result<void> set_listen(std::string& target, std::string_view text, std::uint16_t port,
                        std::string_view port_name) {
  const auto parsed = io::parse_written_host(text);
  if (!parsed) return std::unexpected(parsed.error());
  if (parsed->port != 0 && parsed->port != port) {
    return failure("'" + std::string(text) + "' has another port than " + std::string(port_name) +
                   ", which is " + std::to_string(port) + ": give " + std::string(port_name) + " " +
                   std::to_string(parsed->port));
  }
  target = parsed->host;
  return {};
}

// Sets an address to which others connect.
Result<void> set_advertised(std::string& target, std::string_view text) {
  auto address = io::parse_dialled_address(text);
  if (!address) return std::unexpected(address.error());
  target = *std::move(address);
  return {};
}

Result<void> set_id(Options& options, std::string_view text) {
  if (auto sound = io::check_server_id(text); !sound) return sound;
  options.id = text;
  options.id_given = true;
  return {};
}

// Sets a list whose items are separated by commas, with an optional comma at the end. Drops
// repeats.
Result<void> set_list(std::vector<std::string>& target, std::string_view list,
                      Result<std::string> (*parse)(std::string_view)) {
  target.clear();
  list = unquoted(list);
  while (true) {
    const std::size_t comma = std::min(list.find(','), list.size());
    auto item = parse(list.substr(0, comma));
    if (!item) return std::unexpected(item.error());
    if (std::ranges::count(target, *item) == 0) target.push_back(*std::move(item));
    list.remove_prefix(std::min(comma + 1, list.size()));
    if (trimmed(list).empty()) return {};
  }
}

Result<void> set_peers(Options& options, std::string_view text) {
  return set_list(options.peers, text, [](std::string_view item) -> Result<std::string> {
    if (std::string name = lower_case(unquoted(item)); io::is_srv_name(name)) return name;
    const auto address = io::parse_written_address(item);
    if (!address) return std::unexpected(address.error());
    if (io::is_srv_name(address->host))
      return failure("an SRV name has no port: give " + address->host);
    return io::to_text(*address);
  });
}

constexpr std::size_t kMostFounders = 9;

Result<void> set_founders(Options& options, std::string_view text) {
  auto set = set_list(options.founders, text, [](std::string_view item) -> Result<std::string> {
    if (auto sound = io::check_server_id(unquoted(item)); !sound)
      return std::unexpected(sound.error());
    return std::string(unquoted(item));
  });
  if (options.founders.size() <= kMostFounders) return set;
  return failure("name at most " + std::to_string(kMostFounders) + " servers; the others join");
}

Result<void> set_bootstrap_expect(Options& options, std::string_view text) {
  const auto number = parse_number(text, 1, kMostFounders);
  if (!number) return std::unexpected(number.error());
  options.bootstrap_expect = *number;
  return {};
}

template <typename Choice, std::size_t n>
Result<void> set_choice(Choice& target, std::string_view text,
                        const std::array<std::pair<std::string_view, Choice>, n>& choices) {
  std::string names;
  for (const auto& [name, choice] : choices) {
    if (name == lower_case(text)) {
      target = choice;
      return {};
    }
    names += (names.empty() ? "" : ", ") + std::string(name);
  }
  return failure("'" + std::string(text) + "' is not one of " + names);
}

Result<void> set_snapshot_bytes(Options& options, std::string_view text) {
  const auto size = parse_size(text, 64 << 10, std::uint64_t{64} << 30);
  if (!size) return std::unexpected(size.error());
  options.snapshot_bytes = *size;
  options.snapshot_bytes_given = true;
  return {};
}

Result<void> set_snapshot_rate(Options& options, std::string_view text) {
  const auto size = parse_size(text, 1 << 20, std::uint64_t{64} << 30);
  if (!size) return std::unexpected(size.error());
  options.snapshot_bytes_per_second = *size;
  return {};
}

Result<void> set_record_bytes(Options& options, std::string_view text) {
  const bool none = parse_size(text) == std::uint64_t{0};
  const auto size = parse_size(text, none ? 0 : record::RecordWriter::kLeastBytes, 1 << 30);
  if (!size) return failure(size.error().message + ", or 0");
  options.record_bytes = *size;
  return {};
}

Result<void> set_disk_reserve(Options& options, std::string_view text) {
  constexpr std::uint64_t kLeast = 1 << 20;
  constexpr std::uint64_t kMost = std::uint64_t{1} << 40;
  const bool none = parse_size(text) == std::uint64_t{0};
  const auto size = parse_size(text, none ? 0 : kLeast, kMost);
  if (!size) return failure(size.error().message + ", or 0");
  options.disk_reserve_bytes = *size;
  return {};
}

// --- Replicated settings (core/kv/types/settings.h), within their bounds ------------------------

const kv::Setting& setting(std::string_view name) {
  return *std::ranges::find(kv::kSettings, name, &kv::Setting::name);
}

Result<void> set_first(Options& options, std::string_view name,
                       const Result<std::uint64_t>& value) {
  if (!value) return std::unexpected(value.error());
  std::erase_if(options.first_settings, [&](const auto& each) { return each.name == name; });
  options.first_settings.push_back({std::string(name), *value});
  return {};
}

Result<void> set_first_number(Options& options, std::string_view name, std::string_view text) {
  return set_first(options, name, parse_number(text, setting(name).least, setting(name).most));
}

Result<void> set_first_size(Options& options, std::string_view name, std::string_view text) {
  return set_first(options, name, parse_size(text, setting(name).least, setting(name).most));
}

Result<void> set_session_ttl(Options& options, std::string_view text) {
  constexpr std::string_view kName = "session_ttl_ms";
  const auto ttl = parse_duration(text, setting(kName).least * 1ms, setting(kName).most * 1ms);
  if (!ttl) return std::unexpected(ttl.error());
  return set_first(options, kName, static_cast<std::uint64_t>(*ttl / 1ms));
}

Result<void> set_compression(Options& options, std::string_view text) {
  std::uint64_t on = 1;
  const auto chosen = set_choice(
      on, text, std::array<std::pair<std::string_view, std::uint64_t>, 2>{{{"on", 1}, {"off", 0}}});
  return chosen ? set_first(options, "compression", on) : chosen;
}

// A server that lacks this setting refuses even its default, so "off" sets nothing.
Result<void> set_etcd_rules(Options& options, std::string_view text) {
  bool on = false;
  const auto chosen = set_choice(
      on, text, std::array<std::pair<std::string_view, bool>, 2>{{{"on", true}, {"off", false}}});
  return chosen && on ? set_first(options, "etcd_rules", 1) : chosen;
}

Result<void> set_feature_level(Options& options, std::string_view text) {
  const auto level = parse_number(text, 1, kv::kFeatureLevel);
  if (!level) return std::unexpected(level.error());
  options.feature_level = *level;
  return {};
}

Result<void> set_log_level(Options& options, std::string_view text) {
  return set_choice(
      options.log_level, text,
      std::array<std::pair<std::string_view, LogLevel>, 4>{{{"debug", LogLevel::kDebug},
                                                            {"info", LogLevel::kInfo},
                                                            {"warn", LogLevel::kWarn},
                                                            {"error", LogLevel::kError}}});
}

Result<void> set_log_format(Options& options, std::string_view text) {
  return set_choice(
      options.log_format, text,
      std::array<std::pair<std::string_view, LogFormat>, 3>{{{"auto", LogFormat::kAuto},
                                                             {"logfmt", LogFormat::kLogfmt},
                                                             {"json", LogFormat::kJson}}});
}

Result<void> set_log_file_bytes(Options& options, std::string_view text) {
  const auto size = parse_size(text, 1 << 10, std::uint64_t{1} << 50);
  if (!size) return std::unexpected(size.error());
  options.log_file_bytes = *size;
  return {};
}

Result<void> set_old_log_files(Options& options, std::string_view text) {
  const auto count = parse_number(text, 1, 1000);
  if (!count) return std::unexpected(count.error());
  options.old_log_files = *count;
  return {};
}

// --- TLS ----------------------------------------------------------------------------------------

Result<void> set_client_auth(Options& options, std::string_view text) {
  return set_choice(
      options.tls.client_auth, text,
      std::array<std::pair<std::string_view, ClientAuth>, 4>{{{"none", ClientAuth::kNone},
                                                              {"request", ClientAuth::kRequest},
                                                              {"require", ClientAuth::kRequire},
                                                              {"verify", ClientAuth::kVerify}}});
}

Result<void> set_peer_identity(Options& options, std::string_view text) {
  using enum PeerIdentity;
  return set_choice(options.tls.peer_identity, text,
                    std::array<std::pair<std::string_view, PeerIdentity>, 3>{
                        {{"auto", kAuto}, {"uri", kUri}, {"host", kHost}}});
}

Result<void> set_peer_auth(Options& options, std::string_view text) {
  return set_choice(
      options.tls.verifies_callers, text,
      std::array<std::pair<std::string_view, bool>, 2>{{{"require", true}, {"none", false}}});
}

Result<void> set_tls_version(io::TlsVersion& version, std::string_view text) {
  using enum io::TlsVersion;
  return set_choice(version, text,
                    std::array<std::pair<std::string_view, io::TlsVersion>, 2>{
                        {{"tls1.2", kTls12}, {"tls1.3", kTls13}}});
}

Result<void> set_names(std::vector<std::string>& names, std::string_view text) {
  return set_list(names, text, [](std::string_view item) -> Result<std::string> {
    if (unquoted(item).empty()) return failure("the list has an empty item");
    return std::string(unquoted(item));
  });
}

// Sets DNS names and IP addresses, in lower case and without brackets.
Result<void> set_hosts(std::vector<std::string>& hosts, std::string_view text) {
  return set_list(hosts, text, [](std::string_view item) -> Result<std::string> {
    std::string host = lower_case(unquoted(item));
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    // For OpenSSL, a leading dot would stand for all subdomains.
    if (host.empty() || host.starts_with('.'))
      return failure(in_quotes(item) + " is neither a DNS name nor an IP address");
    return host;
  });
}

Result<void> set_cipher_suites(Options& options, std::string_view text) {
  std::vector<std::string> names;
  if (auto set = set_names(names, text); !set) return set;
  for (const std::string& name : names) {
    const auto suite = io::find_cipher_suite(name);
    if (!suite) return std::unexpected(suite.error());
    options.tls.protocol.cipher_suites.push_back(*suite);
  }
  return {};
}

Result<void> set_automatic_years(Options& options, std::string_view text) {
  const auto years = parse_number(text, 1, 1000);
  if (!years) return std::unexpected(years.error());
  options.tls.automatic_years = *years;
  return {};
}

// --- Options for those who come from etcd -------------------------------------------------------

template <std::vector<io::Url> Options::* list, io::UrlsFor use = io::UrlsFor::kPeers>
Result<void> set_urls(Options& options, std::string_view text) {
  auto urls = io::parse_url_list(text, use);
  if (!urls) return std::unexpected(urls.error());
  options.*list = *std::move(urls);
  return {};
}

// URLs with the same name are those of one server.
Result<void> set_peer_urls(Options& options, std::string_view text) {
  std::vector<std::string> items;
  if (auto set = set_names(items, text); !set) return set;
  std::map<std::string, std::vector<io::Url>> named;
  for (const std::string& item : items) {
    const std::size_t equals = item.substr(0, item.rfind("://")).find('=');
    const bool has_name = equals != std::string::npos;
    auto url = io::parse_url(has_name ? item.substr(equals + 1) : item);
    if (!url) return std::unexpected(url.error());
    (has_name ? named[item.substr(0, equals)] : options.peer_urls.emplace_back())
        .push_back(*std::move(url));
  }
  for (auto& [name, urls] : named) options.peer_urls.push_back(std::move(urls));
  return {};
}

Result<void> set_peer_addresses(Options& options, std::string_view text) {
  std::vector<std::string> pairs;
  auto set = set_list(pairs, text, [](std::string_view item) -> Result<std::string> {
    return std::string(unquoted(item));
  });
  for (const std::string& pair : pairs) {
    const std::string id = pair.substr(0, pair.find('='));
    if (id == pair) return failure(in_quotes(pair) + " is not ID=HOST:PORT");
    if (auto sound = io::check_server_id(id); !sound) return sound;
    if (options.peer_addresses.contains(id)) return failure(id + " is listed twice");
    set = set_advertised(options.peer_addresses[id], pair.substr(id.size() + 1));
    if (!set) break;
  }
  return set;
}

Result<void> set_request_bytes(Options& options, std::string_view text) {
  const auto size = parse_size(text, 1, UINT64_MAX);
  if (!size) return std::unexpected(size.error());
  if (*size > kv::kLargeValueBytes) {
    return failure(
        "at most 1572864 (1.5 MiB), the largest value for which anchor's snapshots and the "
        "messages "
        "between its servers are made. Remove the option if no value is larger");
  }
  options.etcd_limits.request_bytes = *size;
  return {};
}

Result<void> set_transaction_operations(Options& options, std::string_view text) {
  const auto number = parse_number(text, 1, kv::kExtendedElements);
  if (!number) return failure(number.error().message + ": a transaction is checked in one step");
  options.etcd_limits.transaction_operations = *number;
  return {};
}

Result<void> set_auto_compaction(Options& options, std::string_view text) {
  if (const auto revisions = parse_number(text)) {
    options.etcd_limits.compaction_revisions = *revisions;
    return {};
  }
  const auto age = parse_duration(text, 1s, std::chrono::days(3660));
  if (!age) return failure(age.error().message + ", or a number of revisions");
  options.etcd_limits.compaction_age = *age;
  return {};
}

Result<void> set_bcrypt_cost(Options& options, std::string_view text) {
  const auto cost = parse_number(text, 4, 14);
  if (!cost) return std::unexpected(cost.error());
  options.etcd_limits.bcrypt_cost = static_cast<unsigned>(*cost);
  return {};
}

Result<void> set_switch(bool& target, std::string_view text) {
  if (text != "true" && text != "false") return set_yes_or_no(target, text);
  target = text == "true";
  return {};
}

// The defaults that are text are also in Options, and a test compares them. Options are applied in
// this order: a port comes before the host, which may include the port.
constexpr auto kOptions = std::to_array<Option>({
    {"id", "NAME",
     "this server's id, which never changes; if not given, the id in its directory, or else the "
     "host's name",
     set_id},
    {"port", "PORT", "the port for other servers",
     [](Options& o, std::string_view text) { return set_port(o.port, text); }, "9001"},
    {"listen", "HOST", "the address to listen on",
     [](Options& o, std::string_view text) { return set_listen(o.listen, text, o.port, "--port"); },
     "127.0.0.1"},
    {"advertise", "HOST:PORT", "the address at which other servers reach this one",
     [](Options& o, std::string_view text) { return set_advertised(o.advertise, text); },
     "listen and port", [](const Options& o) { return o.advertise; }},
    {"http-port", "PORT", "the port for HTTP clients",
     [](Options& o, std::string_view text) { return set_port(o.http_port, text); }, "port + 1000",
     [](const Options& o) { return o.http_port == 0 ? "" : std::to_string(o.http_port); }},
    {"etcd-port", "PORT",
     "a second port for clients, for programs that expect etcd at 2379; the HTTP port serves "
     "etcd's "
     "API too",
     [](Options& o, std::string_view text) { return set_port(o.etcd_port, text); }},
    {"http-listen", "HOST", "the address to listen on for HTTP",
     [](Options& o, std::string_view text) {
       const int port = o.http_port == 0 ? o.port + 1000 : o.http_port;
       return set_listen(o.http_listen, text, static_cast<std::uint16_t>(port), "--http-port");
     },
     "as --listen", [](const Options& o) { return o.http_listen; }},
    {"http-advertise", "HOST:PORT", "the address at which clients reach this server",
     [](Options& o, std::string_view text) { return set_advertised(o.http_advertise, text); },
     "the advertised host and http-port", [](const Options& o) { return o.http_advertise; }},
    {"listen-peer-urls", "URL,...",
     "addresses for other servers, such as https://10.0.0.1:2380, instead of --listen and --port",
     set_urls<&Options::listen_peer_urls>},
    {"listen-client-urls", "URL,...",
     "addresses for clients instead of --http-listen and --http-port; they answer probes as etcd "
     "does",
     set_urls<&Options::listen_client_urls, io::UrlsFor::kClients>},
    {"listen-metrics-urls", "URL,...",
     "further addresses that serve only /metrics, with etcd's series, and etcd's probes; they ask "
     "for no credentials",
     set_urls<&Options::listen_metrics_urls, io::UrlsFor::kClients>},
    {"initial-advertise-peer-urls", "URL,...",
     "replaces --advertise; the server then neither adds nor moves itself, but waits for 'etcdctl "
     "member add' or 'member update'",
     set_urls<&Options::advertise_peer_urls>},
    {"advertise-client-urls", "URL,...",
     "replaces --http-advertise; etcd's API lists them as they are given",
     set_urls<&Options::advertise_client_urls, io::UrlsFor::kClients>},
    {"http-idle-timeout", "DURATION",
     "time after which a client's idle connection is closed, from 1s to 1h; load balancers must "
     "close theirs first",
     set_http_idle_timeout, "2m"},
    {"io-threads", "N",
     "threads for the connections of clients, up to 64 (0: the main thread serves them)",
     set_io_threads, "0 on up to 3 cores, else half of the cores, at most 8",
     [](const Options& o) { return std::to_string(o.io_threads.value_or(default_io_threads())); }},
    {"cors-origin", "ORIGIN,...",
     "origins of web pages that may use this server from a browser, such as https://example.com",
     [](Options& o, std::string_view text) { return set_web_origins(o.cors_origins, text); }},
    {"host-whitelist", "HOST,...",
     "further names under which clients reach this server without TLS; other names are then "
     "refused on all connections, not only on loopback, to stop DNS rebinding",
     [](Options& o, std::string_view text) { return set_hosts(o.host_whitelist, text); }},
    {"no-console", kSwitch, "do not serve the web console at /console",
     [](Options& o, std::string_view text) { return set_switch(o.no_console, text); }, "no"},
    {"tls-cert", "FILE",
     "this server's certificate in PEM; with --tls-key and --tls-ca, both ports use TLS",
     [](Options& o, std::string_view text) { return set_text(o.tls.cert, text); }},
    {"tls-key", "FILE", "the private key of --tls-cert",
     [](Options& o, std::string_view text) { return set_text(o.tls.key, text); }},
    {"tls-ca", "FILE", "the CAs that sign the servers' certificates; may be a directory",
     [](Options& o, std::string_view text) { return set_text(o.tls.ca, text); }},
    {"tls-client-ca", "FILE",
     "the CAs that sign the clients' certificates, if they differ from --tls-ca",
     [](Options& o, std::string_view text) { return set_text(o.tls.client_ca, text); }},
    {"tls-client-auth", "MODE",
     "whether HTTP clients present a certificate: none, request, require, or verify, which "
     "requires one but takes no user from it",
     set_client_auth, "none"},
    {"tls-client-crl", "FILE", "revocation lists for the clients' certificates, in DER or PEM",
     [](Options& o, std::string_view text) { return set_text(o.tls.client_crl, text); }},
    {"tls-client-allowed-cn", "NAME,...",
     "a client's certificate must have one of these common names",
     [](Options& o, std::string_view text) {
       return set_names(o.tls.client_names.common_names, text);
     }},
    {"tls-client-allowed-host", "HOST,...", "a client's certificate must cover one of these hosts",
     [](Options& o, std::string_view text) { return set_hosts(o.tls.client_names.hosts, text); }},
    {"tls-transition", kSwitch,
     "accept plain connections too, while a running cluster changes to TLS",
     [](Options& o, std::string_view text) { return set_switch(o.tls.transition, text); }, "no"},
    {"insecure-peers", kSwitch,
     "open the peer port without TLS although access control is on; anyone who reaches it can "
     "read and change everything",
     [](Options& o, std::string_view text) { return set_switch(o.insecure_peers, text); }, "no"},
    {"tls-peer-cert", "FILE", "the certificate for the peer port, if it differs from --tls-cert",
     [](Options& o, std::string_view text) { return set_text(o.tls.peer_cert, text); }},
    {"tls-peer-key", "FILE", "the private key of --tls-peer-cert",
     [](Options& o, std::string_view text) { return set_text(o.tls.peer_key, text); }},
    {"tls-peer-ca", "FILE", "the CAs for the peer port, if they differ from --tls-ca",
     [](Options& o, std::string_view text) { return set_text(o.tls.peer_ca, text); }},
    {"tls-peer-crl", "FILE", "revocation lists for the other servers' certificates, in DER or PEM",
     [](Options& o, std::string_view text) { return set_text(o.tls.peer_crl, text); }},
    {"tls-peer-allowed-cn", "NAME,...",
     "another server's certificate must have one of these common names",
     [](Options& o, std::string_view text) {
       return set_names(o.tls.peer_names.common_names, text);
     }},
    {"tls-peer-allowed-host", "HOST,...",
     "another server's certificate must cover one of these hosts",
     [](Options& o, std::string_view text) { return set_hosts(o.tls.peer_names.hosts, text); }},
    {"tls-peer-client-cert", "FILE",
     "the certificate with which this server connects to others, if it differs from "
     "--tls-peer-cert",
     [](Options& o, std::string_view text) { return set_text(o.tls.peer_client_cert, text); }},
    {"tls-peer-client-key", "FILE", "the private key of --tls-peer-client-cert",
     [](Options& o, std::string_view text) { return set_text(o.tls.peer_client_key, text); }},
    {"tls-peer-skip-host", kSwitch,
     "with --tls-peer-client-cert: the certificate of a server that connects need not cover its "
     "host",
     [](Options& o, std::string_view text) { return set_switch(o.tls.skips_callers_host, text); },
     "no"},
    {"tls-peer-auth", "MODE",
     "whether servers that connect need a certificate: require, or none, which lets anyone in",
     set_peer_auth, "require"},
    {"tls-system-ca", kSwitch, "trust the system's CAs where a file of CAs is missing",
     [](Options& o, std::string_view text) { return set_switch(o.tls.system_ca, text); }, "no"},
    {"tls-min-version", "VERSION", "the oldest version of TLS on all connections: TLS1.2 or TLS1.3",
     [](Options& o, std::string_view text) {
       return set_tls_version(o.tls.protocol.min_version, text);
     },
     "TLS1.2"},
    {"tls-max-version", "VERSION", "the newest version of TLS on all connections",
     [](Options& o, std::string_view text) {
       return set_tls_version(o.tls.protocol.max_version, text);
     },
     "TLS1.3"},
    {"tls-cipher-suites", "NAME,...",
     "the cipher suites for TLS 1.2 on all connections, by their IANA names (default: ECDHE with "
     "AES-GCM or ChaCha20)",
     set_cipher_suites},
    {"tls-auto", kSwitch, "TLS for clients with an automatic certificate, which they cannot verify",
     [](Options& o, std::string_view text) { return set_switch(o.tls.automatic, text); }, "no"},
    {"tls-peer-auto", kSwitch,
     "TLS between servers with automatic certificates; the peer port lets anyone in",
     [](Options& o, std::string_view text) { return set_switch(o.tls.peer_automatic, text); },
     "no"},
    {"tls-auto-years", "N", "the lifetime of automatic certificates", set_automatic_years, "1"},
    {"peer-urls", "[ID=]URL,...",
     "connect to each server as its peer URLs say: the recorded ones, or else these",
     set_peer_urls},
    {"peer-identity", "MODE",
     "only before a server is a member: what identifies a member in its certificate: uri; host, "
     "which accepts "
     "certificates made for etcd too; or auto, which follows this server's certificate",
     set_peer_identity, "auto"},
    {"dir", "DIR", "the data directory",
     [](Options& o, std::string_view text) {
       if (auto plain = io::check_no_tilde(std::string(text)); !plain) return plain;
       const std::size_t end = text.find_last_not_of('/');  // "/" stays
       return set_text(o.dir, text.substr(0, end == std::string_view::npos ? 1 : end + 1));
     },
     "./data/<id>", [](const Options& o) { return o.dir; }},
    {"peers", "HOST:PORT,...",
     "other servers, to join their cluster or to create one with them; a DNS name may stand for "
     "several, and so may an SRV name such as _peer._tcp.example.com",
     set_peers},
    {"founders", "ID,...",
     "the servers that create the cluster together; other servers join it, and so do these once it "
     "exists",
     set_founders},
    {"bootstrap-expect", "N",
     "create a cluster as soon as N servers with empty directories see each other",
     set_bootstrap_expect},
    {"peer-addresses", "ID=HOST:PORT,...",
     "the addresses of the servers that create the cluster, for certificates that name only hosts",
     set_peer_addresses},
    {"election-timeout", "DURATION",
     "minimum time without a leader before a server starts an election; slow links and disks "
     "lengthen it",
     set_election_timeout, "300ms"},
    {"heartbeat-interval", "DURATION",
     "maximum time between two messages of the leader to a follower",
     [](Options& o, std::string_view text) { return set_duration(o.heartbeat_interval, text); },
     "50ms"},
    {"leader-priority", "N",
     "a leader hands over to a fit voter with a higher priority, from 0 to 1000000",
     set_leader_priority, "0"},
    {"no-moves-for-speed", kSwitch,
     "as the leader, do not hand over for being short of processor time or far from the others",
     [](Options& o, std::string_view text) { return set_switch(o.no_moves_for_speed, text); },
     "no"},
    {"max-clock-drift", "PERCENT",
     "maximum rate at which any server's clock runs fast or slow; lease reads depend on it",
     set_max_clock_drift, "1%"},
    {"snapshot-bytes", "SIZE",
     "take a snapshot each time the log has grown by this size (default: 64MiB, or about the "
     "size of the data if that is more)",
     set_snapshot_bytes},
    {"snapshot-rate", "SIZE",
     "maximum bytes per second with which a leader sends snapshots to other servers",
     set_snapshot_rate, "128MiB"},
    {"disk-reserve", "SIZE",
     "disk space to reserve for deletes and snapshots; when too many servers have little more than "
     "that free, writes that need space are refused (0: never)",
     set_disk_reserve, "256MiB"},
    {"record-bytes", "SIZE",
     "maximum disk space for the record of the last three days, which 'anchorctl report' reads (0: "
     "keep no record)",
     set_record_bytes, "64MiB"},
    {"accept-older-copies", "yes|no",
     "yes: accept members whose data directories are older copies; only for one start of every "
     "server after the whole cluster was restored from copies",
     [](Options& o, std::string_view text) { return set_yes_or_no(o.accept_older_copies, text); },
     "no"},
    {"forget-contradiction", "yes|no",
     "yes: take part again although a leader's log has contradicted this server's, which may lose "
     "acknowledged writes; only for one start, as docs/operate/emergencies.md describes",
     [](Options& o, std::string_view text) { return set_yes_or_no(o.forget_contradiction, text); },
     "no"},
    {"give-up-commit", "NAME",
     "start without the damaged last commit that the server's message names, which may lose "
     "acknowledged writes",
     [](Options& o, std::string_view text) { return set_text(o.give_up_commit, text); }},
    {"digest-interval", "DURATION",
     "interval at which the members compare digests of their data, if it has changed",
     [](Options& o, std::string_view text) { return set_duration(o.digest_interval, text); },
     "10s"},
    {"scrub-interval", "DURATION",
     "interval at which the data in memory is verified against its digest",
     [](Options& o, std::string_view text) { return set_duration(o.scrub_interval, text); }, "10m"},
    {"disk-scrub-interval", "DURATION",
     "pause after which all files are slowly read again, to find and mend damage; 0: never",
     set_disk_scrub_interval, "6h"},
    {"torn-commit-grace", "DURATION",
     "how long a start with an incomplete last commit waits for members that may have its writes",
     [](Options& o, std::string_view text) { return set_duration(o.torn_commit_grace, text); },
     "30s"},
    {"feature-level", "N",
     "new clusters only: the highest feature level to start at; 1 lets every older version join",
     set_feature_level, "8"},
    {"history-revisions", "N",
     "new clusters only: maximum number of past revisions to keep (default: 100000 to 600000, in "
     "proportion to --history-bytes); 'anchorctl settings' changes this and the other settings "
     "of a running cluster",
     [](Options& o, std::string_view text) {
       return set_first_number(o, "history_revisions", text);
     }},
    {"history-bytes", "SIZE",
     "new clusters only: maximum size of the past revisions (default: 64MiB to 1GiB, as memory, "
     "disk and quota allow)",
     [](Options& o, std::string_view text) { return set_first_size(o, "history_bytes", text); }},
    {"quota-bytes", "SIZE",
     "new clusters only: maximum size of the store (default: half of the memory that the server "
     "may use)",
     [](Options& o, std::string_view text) { return set_first_size(o, "quota_bytes", text); }},
    {"compression", "on|off",
     "new clusters only: whether values are compressed; needs feature level 6", set_compression,
     "on"},
    {"etcd-rules", "on|off",
     "new clusters only: whether etcd's rules for users and certificates apply where anchor's "
     "differ; needs feature level 6",
     set_etcd_rules, "off"},
    {"session-ttl", "DURATION", "new clusters only: time after which an unused session expires",
     set_session_ttl, "10m"},
    {"session-count", "N", "new clusters only: maximum number of open sessions",
     [](Options& o, std::string_view text) { return set_first_number(o, "session_count", text); },
     "10000"},
    {"max-request-bytes", "SIZE", "etcd's API: maximum size of a request that writes",
     set_request_bytes, "1536KiB"},
    {"max-txn-ops", "N", "etcd's API: maximum length of a list in a transaction, up to 4096",
     set_transaction_operations, "128"},
    {"watch-progress-interval", "DURATION",
     "etcd's API: time without events after which a watch that asks for it is told the revision",
     [](Options& o, std::string_view text) {
       return set_duration(o.etcd_limits.progress_interval, text, std::chrono::days(1));
     },
     "5s"},
    {"no-etcd-gateway", kSwitch, "etcd's API: do not serve it as JSON under /v3",
     [](Options& o, std::string_view text) { return set_switch(o.no_etcd_gateway, text); }, "no"},
    {"login-ttl", "DURATION",
     "etcd's API: time for which a token from Authenticate is valid (default: a day, and an open "
     "connection counts as a use)",
     [](Options& o, std::string_view text) {
       return set_duration(o.etcd_limits.token_lifetime, text, std::chrono::days(36600));
     }},
    {"login-renewal", "yes|no", "etcd's API: whether that time begins again with each use",
     [](Options& o, std::string_view text) {
       return set_yes_or_no(o.etcd_limits.renews_tokens, text);
     },
     "yes"},
    {"bcrypt-cost", "N", "etcd's API: the cost of the hashes of new passwords, from 4 to 14",
     set_bcrypt_cost, "10"},
    {"auto-compaction", "DURATION|N",
     "compact the history that is older than this time, or than this number of revisions",
     set_auto_compaction},
    {"slow-request", "DURATION", "log requests that take this long (0: none)", set_slow_request,
     "500ms"},
    {"log-level", "LEVEL", "debug, info, warn or error", set_log_level, "info"},
    {"log-format", "FORMAT", "auto (logfmt on a terminal, else JSON), logfmt or json",
     set_log_format, "auto"},
    {"log-files", "FILE,...",
     "files that get the log too, beside stderr; they name keys, and get mode 600",
     [](Options& o, std::string_view text) { return set_names(o.log_files, text); }},
    {"log-file-bytes", "SIZE", "rotate each of those files at this size", set_log_file_bytes},
    {"old-log-files", "N", "number of rotated files to keep, up to 1000", set_old_log_files,
     "1000"},
    {"core-dumps", kSwitch,
     "let a crash leave a core dump, if the system keeps them; it has all values and private keys",
     [](Options& o, std::string_view text) { return set_switch(o.core_dumps, text); }, "no"},
});

}  // namespace

std::span<const Option> option_table() {
  return kOptions;
}

bool is_switch(std::string_view name) {
  const auto* option = std::ranges::find(kOptions, name, &Option::name);
  return option != kOptions.end() && option->placeholder == kSwitch;
}

}  // namespace anchor::server
