#include "server/options/option_table.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <type_traits>
#include <utility>

#include "core/base/text.h"
#include "io/diagnosis/record/record_writer.h"
#include "io/net/host_port.h"
#include "io/net/server_name.h"
#include "io/storage/file.h"
#include "server/options/origin_list.h"
#include "server/options/usable_cores.h"

namespace anchor::server {
namespace {
// Keeps the short names in this file apart from those of the files that are compiled with it.
namespace option_rows {

constexpr std::uint64_t kKiB = 1024;
constexpr std::uint64_t kMiB = 1024 * kKiB;
constexpr std::uint64_t kGiB = 1024 * kMiB;
constexpr std::uint64_t kTiB = 1024 * kGiB;
constexpr Duration kHour = std::chrono::hours(1);
constexpr Duration kDay = std::chrono::days(1);

// At each start a server waits for one election timeout, since it may have promised its vote.
constexpr Duration kLongestElectionTimeout = std::chrono::minutes(1);
constexpr std::size_t kMostFounders = 9;

// --- Fields -------------------------------------------------------------------------------------

template <typename T>
T& field(Options& options, T Options::* member) {
  return options.*member;
}
template <typename T>
T& field(Options& options, T EtcdLimits::* member) {
  return options.etcd_limits.*member;
}
template <typename T>
T& field(Options& options, T TlsOptions::* member) {
  return options.tls.*member;
}
template <typename T>
T& field(Options& options, T io::TlsProtocol::* member) {
  return options.tls.protocol.*member;
}

// Applies an option that has one field. `kind` is called with that field and the option's text.
template <auto member, auto kind>
Result<void> into(Options& options, std::string_view text) {
  return kind(field(options, member), text);
}

template <std::string Options::* member>
std::string text_in(const Options& options) {
  return options.*member;
}

// --- Kinds of values ----------------------------------------------------------------------------

struct Number {
  std::uint64_t least;
  std::uint64_t most;

  template <typename T>
  Result<void> operator()(T& target, std::string_view text) const {
    const std::uint64_t number = TRY(parse_number(text, least, most));
    target = static_cast<T>(number);
    return {};
  }
};
constexpr Number kPort{1, 65535};

struct Size {
  std::uint64_t least;
  std::uint64_t most;

  Result<void> operator()(std::uint64_t& target, std::string_view text) const {
    target = TRY(parse_size(text, least, most));
    return {};
  }
};

struct SizeOrZero {
  std::uint64_t least;
  std::uint64_t most;

  Result<void> operator()(std::uint64_t& target, std::string_view text) const {
    const bool none = parse_size(text) == std::uint64_t{0};
    const auto size = parse_size(text, none ? 0 : least, most);
    if (!size) return failure(size.error().message + ", or 0");
    target = *size;
    return {};
  }
};

// A duration. Where zero is allowed, it needs no unit.
struct Time {
  // Plain numbers, because a template argument cannot hold a Duration.
  Duration::rep least;
  Duration::rep most;

  constexpr Time(Duration low, Duration high) : least(low.count()), most(high.count()) {}

  Result<void> operator()(Duration& target, std::string_view text) const {
    if (least == 0 && text == "0") text = "0s";
    target = TRY(parse_duration(text, Duration(least), Duration(most)));
    return {};
  }
};

// Maps each word that an option accepts to its value.
template <typename T, std::size_t count>
using Words = std::array<std::pair<std::string_view, T>, count>;

template <const auto& words>
Result<void> one_of(std::remove_const_t<decltype(words[0].second)>& target, std::string_view text) {
  std::string names;
  for (const auto& [name, value] : words) {
    if (name == lower_case(text)) {
      target = value;
      return {};
    }
    names += (names.empty() ? "" : ", ") + std::string(name);
  }
  return failure("'" + std::string(text) + "' is not one of " + names);
}

constexpr Words<bool, 2> kOnOrOff{{{"on", true}, {"off", false}}};
constexpr Words<bool, 2> kPeerAuths{{{"require", true}, {"none", false}}};
constexpr Words<ClientAuth, 4> kClientAuths{{{"none", ClientAuth::kNone},
                                             {"request", ClientAuth::kRequest},
                                             {"require", ClientAuth::kRequire},
                                             {"verify", ClientAuth::kVerify}}};
constexpr Words<PeerIdentity, 3> kPeerIdentities{
    {{"auto", PeerIdentity::kAuto}, {"uri", PeerIdentity::kUri}, {"host", PeerIdentity::kHost}}};
constexpr Words<io::TlsVersion, 2> kTlsVersions{
    {{"tls1.2", io::TlsVersion::kTls12}, {"tls1.3", io::TlsVersion::kTls13}}};
constexpr Words<LogLevel, 4> kLogLevels{{{"debug", LogLevel::kDebug},
                                         {"info", LogLevel::kInfo},
                                         {"warn", LogLevel::kWarn},
                                         {"error", LogLevel::kError}}};
constexpr Words<LogFormat, 3> kLogFormats{
    {{"auto", LogFormat::kAuto}, {"logfmt", LogFormat::kLogfmt}, {"json", LogFormat::kJson}}};

Result<void> set_yes_or_no(bool& target, std::string_view text) {
  if (text != "yes" && text != "no") return failure("it must be yes or no");
  target = text == "yes";
  return {};
}

Result<void> set_switch(bool& target, std::string_view text) {
  if (text != "true" && text != "false") return set_yes_or_no(target, text);
  target = text == "true";
  return {};
}

Result<void> set_text(std::string& target, std::string_view text) {
  target = text;
  return {};
}

Result<void> set_directory(std::string& target, std::string_view text) {
  TRY(io::check_no_tilde(std::string(text)));
  const std::size_t end = text.find_last_not_of('/');  // "/" stays
  return set_text(target, text.substr(0, end == std::string_view::npos ? 1 : end + 1));
}

// Sets an address to which others connect.
Result<void> set_advertised(std::string& target, std::string_view text) {
  target = TRY(io::parse_dialled_address(text));
  return {};
}

Result<void> set_server_urls(std::vector<io::Url>& target, std::string_view text) {
  target = TRY(io::parse_url_list(text, io::UrlsFor::kPeers));
  return {};
}

Result<void> set_client_urls(std::vector<io::Url>& target, std::string_view text) {
  target = TRY(io::parse_url_list(text, io::UrlsFor::kClients));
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
    std::string item = TRY(parse(list.substr(0, comma)));
    if (std::ranges::count(target, item) == 0) target.push_back(std::move(item));
    list.remove_prefix(std::min(comma + 1, list.size()));
    if (trimmed(list).empty()) return {};
  }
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

Result<void> set_common_names(io::AllowedNames& names, std::string_view text) {
  return set_names(names.common_names, text);
}

Result<void> set_allowed_hosts(io::AllowedNames& names, std::string_view text) {
  return set_hosts(names.hosts, text);
}

// --- Replicated settings (core/kv/types/settings.h), within their bounds ------------------------

using BoundedParser = Result<std::uint64_t> (*)(std::string_view text, std::uint64_t least,
                                                std::uint64_t most);

// Applies an option that gives a setting its first value.
template <std::uint64_t kv::Settings::* member, BoundedParser parse>
Result<void> first(Options& options, std::string_view text) {
  const kv::Setting& setting = *std::ranges::find(kv::kSettings, member, &kv::Setting::value);
  const std::uint64_t value = TRY(parse(text, setting.least, setting.most));
  options.first_settings.push_back({std::string(setting.name), value});
  return {};
}

Result<std::uint64_t> parse_milliseconds(std::string_view text, std::uint64_t least,
                                         std::uint64_t most) {
  const Duration duration = TRY(parse_duration(text, least * 1ms, most * 1ms));
  return static_cast<std::uint64_t>(duration / 1ms);
}

Result<std::uint64_t> parse_on_or_off(std::string_view text, std::uint64_t /*least*/,
                                      std::uint64_t /*most*/) {
  bool on = false;
  TRY(one_of<kOnOrOff>(on, text));
  return on ? 1 : 0;
}

// A server that lacks this setting refuses even its default, so "off" sets nothing.
Result<void> set_etcd_rules(Options& options, std::string_view text) {
  bool on = false;
  TRY(one_of<kOnOrOff>(on, text));
  if (on) options.first_settings.push_back({"etcd_rules", 1});
  return {};
}

// --- Options with rules of their own ------------------------------------------------------------

Result<void> set_id(Options& options, std::string_view text) {
  TRY(io::check_server_id(text));
  options.id = text;
  options.id_given = true;
  return {};
}

// Sets the host to listen on. `port` is that of the option `port_name`: a port in `text` must be
// the same.
Result<void> set_listen_host(std::string& target, std::string_view text, std::uint16_t port,
                             std::string_view port_name) {
  const auto parsed = TRY(io::parse_written_host(text));
  if (parsed.port != 0 && parsed.port != port) {
    return failure("'" + std::string(text) + "' has another port than " + std::string(port_name) +
                   ", which is " + std::to_string(port) + ": give " + std::string(port_name) + " " +
                   std::to_string(parsed.port));
  }
  target = parsed.host;
  return {};
}

Result<void> set_listen(Options& options, std::string_view text) {
  return set_listen_host(options.listen, text, options.port, "--port");
}

Result<void> set_http_listen(Options& options, std::string_view text) {
  const int port = options.http_port == 0 ? options.port + 1000 : options.http_port;
  return set_listen_host(options.http_listen, text, static_cast<std::uint16_t>(port),
                         "--http-port");
}

Result<void> set_http_idle_timeout(Options& options, std::string_view text) {
  options.http_idle_timeout = TRY(parse_duration(text, 1ms, kHour));
  if (options.http_idle_timeout < 1s) return failure("it must be at least 1s");
  return {};
}

Result<void> set_io_threads(Options& options, std::string_view text) {
  const std::uint64_t number = TRY(parse_number(text, 0, 64));
  options.io_threads = number;
  options.etcd_limits.workers = answer_workers(std::max(usable_cores(), 2 * number));
  return {};
}

Result<void> set_cipher_suites(Options& options, std::string_view text) {
  std::vector<std::string> names;
  TRY(set_names(names, text));
  for (const std::string& name : names) {
    const auto suite = TRY(io::find_cipher_suite(name));
    options.tls.protocol.cipher_suites.push_back(suite);
  }
  return {};
}

// URLs with the same name are those of one server.
Result<void> set_peer_urls(Options& options, std::string_view text) {
  std::vector<std::string> items;
  TRY(set_names(items, text));
  std::map<std::string, std::vector<io::Url>> named;
  for (const std::string& item : items) {
    const std::size_t equals = item.substr(0, item.rfind("://")).find('=');
    const bool has_name = equals != std::string::npos;
    auto url = TRY(io::parse_url(has_name ? item.substr(equals + 1) : item));
    (has_name ? named[item.substr(0, equals)] : options.peer_urls.emplace_back())
        .push_back(std::move(url));
  }
  for (auto& [name, urls] : named) options.peer_urls.push_back(std::move(urls));
  return {};
}

Result<void> set_peers(Options& options, std::string_view text) {
  return set_list(options.peers, text, [](std::string_view item) -> Result<std::string> {
    if (std::string name = lower_case(unquoted(item)); io::is_srv_name(name)) return name;
    const auto address = TRY(io::parse_written_address(item));
    if (io::is_srv_name(address.host))
      return failure("an SRV name has no port: give " + address.host);
    return io::to_text(address);
  });
}

Result<void> set_founders(Options& options, std::string_view text) {
  auto set = set_list(options.founders, text, [](std::string_view item) -> Result<std::string> {
    TRY(io::check_server_id(unquoted(item)));
    return std::string(unquoted(item));
  });
  if (options.founders.size() <= kMostFounders) return set;
  return failure("name at most " + std::to_string(kMostFounders) + " servers; the others join");
}

Result<void> set_peer_addresses(Options& options, std::string_view text) {
  std::vector<std::string> pairs;
  auto set = set_list(pairs, text, [](std::string_view item) -> Result<std::string> {
    return std::string(unquoted(item));
  });
  for (const std::string& pair : pairs) {
    const std::string id = pair.substr(0, pair.find('='));
    if (id == pair) return failure(in_quotes(pair) + " is not ID=HOST:PORT");
    TRY(io::check_server_id(id));
    if (options.peer_addresses.contains(id)) return failure(id + " is listed twice");
    set = set_advertised(options.peer_addresses[id], pair.substr(id.size() + 1));
    if (!set) break;
  }
  return set;
}

Result<void> set_max_clock_drift(Options& options, std::string_view text) {
  constexpr std::uint32_t kMost = 500'000;
  const auto ppm = parse_percent_ppm(text);
  if (!ppm) return failure(ppm.error().message + ", from 0% to 50%");
  if (*ppm > kMost) return failure("'" + std::string(text) + "' is not from 0% to 50%");
  options.max_clock_drift_ppm = *ppm;
  return {};
}

Result<void> set_snapshot_bytes(Options& options, std::string_view text) {
  options.snapshot_bytes = TRY(parse_size(text, 64 * kKiB, 64 * kGiB));
  options.snapshot_bytes_given = true;
  return {};
}

Result<void> set_request_bytes(Options& options, std::string_view text) {
  const auto size = TRY(parse_size(text, 1, UINT64_MAX));
  if (size > kv::kLargeValueBytes) {
    return failure(
        "at most 1572864 (1.5 MiB), the largest value for which anchor's snapshots and the "
        "messages between its servers are made. Remove the option if no value is larger");
  }
  options.etcd_limits.request_bytes = size;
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

// --- The table ----------------------------------------------------------------------------------

using enum OptionGroup;

// The defaults that are text are also in Options, and a test compares them. Options are applied and
// printed in this order: a port comes before the host, which may include the port.
constexpr auto kOptions = std::to_array<Option>({
    {"id", "NAME", HelpPlace(kBasic, -3),
     "this server's id, which never changes; if not given, the id in its directory, or else the "
     "host's name",
     set_id},
    {"port", "PORT", kBasic, "the port for other servers", into<&Options::port, kPort>, "9001"},
    {"listen", "HOST", HelpPlace(kBasic, -1), "the address to listen on", set_listen, "127.0.0.1"},
    {"advertise", "HOST:PORT", kBasic, "the address at which other servers reach this one",
     into<&Options::advertise, set_advertised>, "listen and port", text_in<&Options::advertise>},
    {"http-port", "PORT", kBasic, "the port for HTTP clients", into<&Options::http_port, kPort>,
     "port + 1000",
     [](const Options& o) { return o.http_port == 0 ? "" : std::to_string(o.http_port); }},
    {"etcd-port", "PORT", kCompatibility,
     "a second port for clients, for programs that expect etcd at 2379; the HTTP port serves "
     "etcd's API too",
     into<&Options::etcd_port, kPort>},
    {"http-listen", "HOST", kClient, "the address to listen on for HTTP", set_http_listen,
     "as --listen", text_in<&Options::http_listen>},
    {"http-advertise", "HOST:PORT", kClient, "the address at which clients reach this server",
     into<&Options::http_advertise, set_advertised>, "the advertised host and http-port",
     text_in<&Options::http_advertise>},
    {"listen-peer-urls", "URL,...", kCompatibility,
     "addresses for other servers, such as https://10.0.0.1:2380, instead of --listen and --port",
     into<&Options::listen_peer_urls, set_server_urls>},
    {"listen-client-urls", "URL,...", kCompatibility,
     "addresses for clients instead of --http-listen and --http-port; they answer probes as etcd "
     "does",
     into<&Options::listen_client_urls, set_client_urls>},
    {"listen-metrics-urls", "URL,...", kCompatibility,
     "further addresses that serve only /metrics, with etcd's series, and etcd's probes; they ask "
     "for no credentials",
     into<&Options::listen_metrics_urls, set_client_urls>},
    {"initial-advertise-peer-urls", "URL,...", kCompatibility,
     "replaces --advertise; the server then neither adds nor moves itself, but waits for 'etcdctl "
     "member add' or 'member update'",
     into<&Options::advertise_peer_urls, set_server_urls>},
    {"advertise-client-urls", "URL,...", kCompatibility,
     "replaces --http-advertise; etcd's API lists them as they are given",
     into<&Options::advertise_client_urls, set_client_urls>},
    {"http-idle-timeout", "DURATION", kClient,
     "time after which a client's idle connection is closed, from 1s to 1h; load balancers must "
     "close theirs first",
     set_http_idle_timeout, "2m"},
    {"io-threads", "N", kClient,
     "threads for the connections of clients, up to 64 (0: the main thread serves them)",
     set_io_threads, "0 on up to 3 cores, else half of the cores, at most 8",
     [](const Options& o) { return std::to_string(o.io_threads.value_or(default_io_threads())); }},
    {"cors-origin", "ORIGIN,...", kClient,
     "origins of web pages that may use this server from a browser, such as https://example.com",
     into<&Options::cors_origins, set_web_origins>},
    {"host-whitelist", "HOST,...", kClient,
     "further names under which clients reach this server without TLS; other names are then "
     "refused on all connections, not only on loopback, to stop DNS rebinding",
     into<&Options::host_whitelist, set_hosts>},
    {"no-console", kSwitch, kClient, "do not serve the web console at /console",
     into<&Options::no_console, set_switch>, "no"},
    {"tls-cert", "FILE", kBasicTls,
     "this server's certificate in PEM; with --tls-key and --tls-ca, both ports use TLS",
     into<&TlsOptions::cert, set_text>},
    {"tls-key", "FILE", kBasicTls, "the private key of --tls-cert",
     into<&TlsOptions::key, set_text>},
    {"tls-ca", "FILE", kBasicTls, "the CAs that sign the servers' certificates; may be a directory",
     into<&TlsOptions::ca, set_text>},
    {"tls-client-ca", "FILE", kClientTls,
     "the CAs that sign the clients' certificates, if they differ from --tls-ca",
     into<&TlsOptions::client_ca, set_text>},
    {"tls-client-auth", "MODE", HelpPlace(kClientTls, -1),
     "whether HTTP clients present a certificate: none, request, require, or verify, which "
     "requires one but takes no user from it",
     into<&TlsOptions::client_auth, one_of<kClientAuths>>, "none"},
    {"tls-client-crl", "FILE", kClientTls,
     "revocation lists for the clients' certificates, in DER or PEM",
     into<&TlsOptions::client_crl, set_text>},
    {"tls-client-allowed-cn", "NAME,...", kClientTls,
     "a client's certificate must have one of these common names",
     into<&TlsOptions::client_names, set_common_names>},
    {"tls-client-allowed-host", "HOST,...", kClientTls,
     "a client's certificate must cover one of these hosts",
     into<&TlsOptions::client_names, set_allowed_hosts>},
    {"tls-transition", kSwitch, kBasicTls,
     "accept plain connections too, while a running cluster changes to TLS",
     into<&TlsOptions::transition, set_switch>, "no"},
    {"insecure-peers", kSwitch, kBasicTls,
     "open the peer port without TLS although access control is on; anyone who reaches it can read "
     "and change everything",
     into<&Options::insecure_peers, set_switch>, "no"},
    {"tls-peer-cert", "FILE", kPeerTls,
     "the certificate for the peer port, if it differs from --tls-cert",
     into<&TlsOptions::peer_cert, set_text>},
    {"tls-peer-key", "FILE", kPeerTls, "the private key of --tls-peer-cert",
     into<&TlsOptions::peer_key, set_text>},
    {"tls-peer-ca", "FILE", kPeerTls, "the CAs for the peer port, if they differ from --tls-ca",
     into<&TlsOptions::peer_ca, set_text>},
    {"tls-peer-crl", "FILE", kPeerTls,
     "revocation lists for the other servers' certificates, in DER or PEM",
     into<&TlsOptions::peer_crl, set_text>},
    {"tls-peer-allowed-cn", "NAME,...", kPeerTls,
     "another server's certificate must have one of these common names",
     into<&TlsOptions::peer_names, set_common_names>},
    {"tls-peer-allowed-host", "HOST,...", kPeerTls,
     "another server's certificate must cover one of these hosts",
     into<&TlsOptions::peer_names, set_allowed_hosts>},
    {"tls-peer-client-cert", "FILE", kPeerTls,
     "the certificate with which this server connects to others, if it differs from "
     "--tls-peer-cert",
     into<&TlsOptions::peer_client_cert, set_text>},
    {"tls-peer-client-key", "FILE", kPeerTls, "the private key of --tls-peer-client-cert",
     into<&TlsOptions::peer_client_key, set_text>},
    {"tls-peer-skip-host", kSwitch, kPeerTls,
     "with --tls-peer-client-cert: the certificate of a server that connects need not cover its "
     "host",
     into<&TlsOptions::skips_callers_host, set_switch>, "no"},
    {"tls-peer-auth", "MODE", kPeerTls,
     "whether servers that connect need a certificate: require, or none, which lets anyone in",
     into<&TlsOptions::verifies_callers, one_of<kPeerAuths>>, "require"},
    {"tls-system-ca", kSwitch, kOtherTls, "trust the system's CAs where a file of CAs is missing",
     into<&TlsOptions::system_ca, set_switch>, "no"},
    {"tls-min-version", "VERSION", kOtherTls,
     "the oldest version of TLS on all connections: TLS1.2 or TLS1.3",
     into<&io::TlsProtocol::min_version, one_of<kTlsVersions>>, "TLS1.2"},
    {"tls-max-version", "VERSION", kOtherTls, "the newest version of TLS on all connections",
     into<&io::TlsProtocol::max_version, one_of<kTlsVersions>>, "TLS1.3"},
    {"tls-cipher-suites", "NAME,...", kOtherTls,
     "the cipher suites for TLS 1.2 on all connections, by their IANA names (default: ECDHE with "
     "AES-GCM or ChaCha20)",
     set_cipher_suites},
    {"tls-auto", kSwitch, kClientTls,
     "TLS for clients with an automatic certificate, which they cannot verify",
     into<&TlsOptions::automatic, set_switch>, "no"},
    {"tls-peer-auto", kSwitch, kPeerTls,
     "TLS between servers with automatic certificates; the peer port lets anyone in",
     into<&TlsOptions::peer_automatic, set_switch>, "no"},
    {"tls-auto-years", "N", kOtherTls, "the lifetime of automatic certificates",
     into<&TlsOptions::automatic_years, Number{1, 1000}>, "1"},
    {"peer-urls", "[ID=]URL,...", kCompatibility,
     "connect to each server as its peer URLs say: the recorded ones, or else these",
     set_peer_urls},
    {"peer-identity", "MODE", kPeerTls,
     "only before a server is a member: what identifies a member in its certificate: uri; host, "
     "which accepts certificates made for etcd too; or auto, which follows this server's "
     "certificate",
     into<&TlsOptions::peer_identity, one_of<kPeerIdentities>>, "auto"},
    {"dir", "DIR", HelpPlace(kBasic, -2), "the data directory", into<&Options::dir, set_directory>,
     "./data/<id>", text_in<&Options::dir>},
    {"peers", "HOST:PORT,...", kBasic,
     "other servers, to join their cluster or to create one with them; a DNS name may stand for "
     "several, and so may an SRV name such as _peer._tcp.example.com",
     set_peers},
    {"founders", "ID,...", kBootstrap,
     "the servers that create the cluster together; other servers join it, and so do these once it "
     "exists",
     set_founders},
    {"bootstrap-expect", "N", HelpPlace(kBootstrap, -1),
     "create a cluster as soon as N servers with empty directories see each other",
     into<&Options::bootstrap_expect, Number{1, kMostFounders}>},
    {"peer-addresses", "ID=HOST:PORT,...", kBootstrap,
     "the addresses of the servers that create the cluster, for certificates that name only hosts",
     set_peer_addresses},
    {"election-timeout", "DURATION", kElection,
     "minimum time without a leader before a server starts an election; slow links and disks "
     "lengthen it",
     into<&Options::election_timeout, Time{1ms, kLongestElectionTimeout}>, "300ms"},
    {"heartbeat-interval", "DURATION", kElection,
     "maximum time between two messages of the leader to a follower",
     into<&Options::heartbeat_interval, Time{1ms, kHour}>, "50ms"},
    {"leader-priority", "N", kElection,
     "a leader hands over to a fit voter with a higher priority, from 0 to 1000000",
     into<&Options::leader_priority, Number{0, 1'000'000}>, "0"},
    {"no-moves-for-speed", kSwitch, kElection,
     "as the leader, do not hand over for being short of processor time or far from the others",
     into<&Options::no_moves_for_speed, set_switch>, "no"},
    {"max-clock-drift", "PERCENT", kElection,
     "maximum rate at which any server's clock runs fast or slow; lease reads depend on it",
     set_max_clock_drift, "1%"},
    {"snapshot-bytes", "SIZE", kStorage,
     "take a snapshot each time the log has grown by this size (default: 64MiB, or about the size "
     "of the data if that is more)",
     set_snapshot_bytes},
    {"snapshot-rate", "SIZE", kStorage,
     "maximum bytes per second with which a leader sends snapshots to other servers",
     into<&Options::snapshot_bytes_per_second, Size{kMiB, 64 * kGiB}>, "128MiB"},
    {"disk-reserve", "SIZE", kStorage,
     "disk space to reserve for deletes and snapshots; when too many servers have little more than "
     "that free, writes that need space are refused (0: never)",
     into<&Options::disk_reserve_bytes, SizeOrZero{kMiB, kTiB}>, "256MiB"},
    {"record-bytes", "SIZE", HelpPlace(kLogging, 2),
     "maximum disk space for the record of the last three days, which 'anchorctl report' reads (0: "
     "keep no record)",
     into<&Options::record_bytes, SizeOrZero{record::RecordWriter::kLeastBytes, kGiB}>, "64MiB"},
    {"accept-older-copies", "yes|no", kEmergency,
     "yes: accept members whose data directories are older copies; only for one start of every "
     "server after the whole cluster was restored from copies",
     into<&Options::accept_older_copies, set_yes_or_no>, "no"},
    {"forget-contradiction", "yes|no", kEmergency,
     "yes: take part again although a leader's log has contradicted this server's, which may lose "
     "acknowledged writes; only for one start, as docs/operate/emergencies.md describes",
     into<&Options::forget_contradiction, set_yes_or_no>, "no"},
    {"give-up-commit", "NAME", kEmergency,
     "start without the damaged last commit that the server's message names, which may lose "
     "acknowledged writes",
     into<&Options::give_up_commit, set_text>},
    {"digest-interval", "DURATION", kStorage,
     "interval at which the members compare digests of their data, if it has changed",
     into<&Options::digest_interval, Time{1ms, kHour}>, "10s"},
    {"scrub-interval", "DURATION", kStorage,
     "interval at which the data in memory is verified against its digest",
     into<&Options::scrub_interval, Time{1ms, kHour}>, "10m"},
    {"disk-scrub-interval", "DURATION", kStorage,
     "pause after which all files are slowly read again, to find and mend damage; 0: never",
     into<&Options::disk_scrub_interval, Time{0s, 30 * kDay}>, "6h"},
    {"torn-commit-grace", "DURATION", kStorage,
     "how long a start with an incomplete last commit waits for members that may have its writes",
     into<&Options::torn_commit_grace, Time{1ms, kHour}>, "30s"},
    {"feature-level", "N", kNewCluster,
     "new clusters only: the highest feature level to start at, 6 or higher; servers of 0.5.0 can "
     "join up to level 7",
     into<&Options::feature_level, Number{1, kv::kFeatureLevel}>, "8"},
    {"history-revisions", "N", kNewCluster,
     "new clusters only: maximum number of past revisions to keep (default: 100000 to 600000, in "
     "proportion to --history-bytes); 'anchorctl settings' changes this and the other settings of "
     "a running cluster",
     first<&kv::Settings::history_revisions, parse_number>},
    {"history-bytes", "SIZE", kNewCluster,
     "new clusters only: maximum size of the past revisions (default: 64MiB to 1GiB, as memory, "
     "disk and quota allow)",
     first<&kv::Settings::history_bytes, parse_size>},
    {"quota-bytes", "SIZE", kNewCluster,
     "new clusters only: maximum size of the store (default: half of the memory that the server "
     "may use)",
     first<&kv::Settings::quota_bytes, parse_size>},
    {"compression", "on|off", kNewCluster, "new clusters only: whether values are compressed",
     first<&kv::Settings::compression, parse_on_or_off>, "on"},
    {"etcd-rules", "on|off", kNewCluster,
     "new clusters only: whether etcd's rules for users and certificates apply where anchor's "
     "differ",
     set_etcd_rules, "off"},
    {"session-ttl", "DURATION", kNewCluster,
     "new clusters only: time after which an unused session expires",
     first<&kv::Settings::session_ttl_ms, parse_milliseconds>, "10m"},
    {"session-count", "N", kNewCluster, "new clusters only: maximum number of open sessions",
     first<&kv::Settings::session_count, parse_number>, "10000"},
    {"max-request-bytes", "SIZE", kCompatibility,
     "etcd's API: maximum size of a request that writes", set_request_bytes, "1536KiB"},
    {"max-txn-ops", "N", kCompatibility,
     "etcd's API: maximum length of a list in a transaction, up to 4096",
     set_transaction_operations, "128"},
    {"watch-progress-interval", "DURATION", kCompatibility,
     "etcd's API: time without events after which a watch that asks for it is told the revision",
     into<&EtcdLimits::progress_interval, Time{1ms, kDay}>, "5s"},
    {"no-etcd-gateway", kSwitch, kCompatibility, "etcd's API: do not serve it as JSON under /v3",
     into<&Options::no_etcd_gateway, set_switch>, "no"},
    {"login-ttl", "DURATION", kCompatibility,
     "etcd's API: time for which a token from Authenticate is valid (default: a day, and an open "
     "connection counts as a use)",
     into<&EtcdLimits::token_lifetime, Time{1ms, 36'600 * kDay}>},
    {"login-renewal", "yes|no", kCompatibility,
     "etcd's API: whether that time begins again with each use",
     into<&EtcdLimits::renews_tokens, set_yes_or_no>, "yes"},
    {"bcrypt-cost", "N", kCompatibility,
     "etcd's API: the cost of the hashes of new passwords, from 4 to 14",
     into<&EtcdLimits::bcrypt_cost, Number{4, 14}>, "10"},
    {"auto-compaction", "DURATION|N", HelpPlace(kStorage, -1),
     "compact the history that is older than this time, or than this number of revisions",
     set_auto_compaction},
    {"slow-request", "DURATION", HelpPlace(kLogging, 1),
     "log requests that take this long (0: none)", into<&Options::slow_request, Time{0s, kHour}>,
     "500ms"},
    {"log-level", "LEVEL", kLogging, "debug, info, warn or error",
     into<&Options::log_level, one_of<kLogLevels>>, "info"},
    {"log-format", "FORMAT", kLogging, "auto (logfmt on a terminal, else JSON), logfmt or json",
     into<&Options::log_format, one_of<kLogFormats>>, "auto"},
    {"log-files", "FILE,...", kLogging,
     "files that get the log too, beside stderr; they name keys, and get mode 600",
     into<&Options::log_files, set_names>},
    {"log-file-bytes", "SIZE", kLogging, "rotate each of those files at this size",
     into<&Options::log_file_bytes, Size{kKiB, 1024 * kTiB}>},
    {"old-log-files", "N", kLogging, "number of rotated files to keep, up to 1000",
     into<&Options::old_log_files, Number{1, 1000}>, "1000"},
    {"core-dumps", kSwitch, HelpPlace(kLogging, 3),
     "let a crash leave a core dump, if the system keeps them; it has all values and private keys",
     into<&Options::core_dumps, set_switch>, "no"},
});

}  // namespace option_rows
}  // namespace

std::span<const Option> option_table() {
  return option_rows::kOptions;
}

const Option* find_option(std::string_view name) {
  const auto option = std::ranges::find(option_table(), name, &Option::name);
  return option == option_table().end() ? nullptr : &*option;
}

bool is_switch(std::string_view name) {
  const Option* option = find_option(name);
  return option != nullptr && option->placeholder == kSwitch;
}

}  // namespace anchor::server
