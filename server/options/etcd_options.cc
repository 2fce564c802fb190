#include "server/options/etcd_options.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <ranges>
#include <utility>

#include "core/base/text.h"
#include "io/net/server_name.h"
#include "io/net/url.h"
#include "io/storage/data_directory.h"
#include "server/options/etcd_values.h"

namespace anchor::server {
namespace {

void append_item(std::string& list, const std::string& item, const char* separator = ",") {
  list += (list.empty() ? "" : separator) + item;
}

class FlagTranslator {
 public:
  explicit FlagTranslator(const EtcdFlags& flags) : flags_(flags), result_{{}, flags.notes} {
    for (const Option& option : option_table()) result_.chosen.push_back({.option = &option});
  }

  Result<TranslatedFlags> run() && {
    using Self = FlagTranslator;
    for (const auto step :
         {&Self::sort_out, &Self::check_gates, &Self::addresses, &Self::members, &Self::peer_urls,
          &Self::client_tls, &Self::peer_tls, &Self::tls_protocol, &Self::timing, &Self::limits,
          &Self::tokens, &Self::passwords, &Self::logging, &Self::log_files}) {
      if (const Result<void> done = (this->*step)(); !done) return std::unexpected(done.error());
    }
    for (const auto& [name, value] : flags_.own_options) {
      if (name == kSkipSizeCheck) {
        result_.skip_size_check = value.text == "yes";
      } else {
        set(name, value);
      }
    }
    if (!ignored_.empty())
      result_.notes.push_back("these only tune etcd, and have no effect in anchor: " + ignored_);
    return std::move(result_);
  }

 private:
  // Returns the flag's value, or else `usual`.
  EtcdValue get(const std::string& flag, const std::string& usual = "") const {
    const auto found = flags_.values.find(flag);
    if (found != flags_.values.end()) return found->second;
    return {usual, "--" + flag, "etcd's default for --" + flag};
  }
  // Gives anchor's option a value that follows from `from`. An empty one leaves it alone.
  void set(std::string_view option, const EtcdValue& from, std::optional<std::string> text = {}) {
    if (!text) text = from.text;
    if (text->empty()) return;
    ChosenOption& chosen = *std::ranges::find(
        result_.chosen, option, [](const ChosenOption& each) { return each.option->name; });
    chosen = {chosen.option, std::move(text), from.name, from.source};
  }
  static std::unexpected<Error> wrong(const EtcdValue& value, const std::string& why) {
    return failure(value.name + ": " + why);
  }
  static Result<std::vector<io::Url>> urls_in(const EtcdValue& value) {
    auto urls = io::parse_url_list(value.text);
    return urls ? urls : wrong(value, urls.error().message);
  }

  Result<void> sort_out() {
    for (const auto& [name, value] : flags_.values) {
      const EtcdFlag& flag = *find_etcd_flag(name);
      if (flag.use == EtcdFlag::Use::kIgnored) append_item(ignored_, "--" + name, ", ");
      if (flag.use == EtcdFlag::Use::kRefused && value.text != flag.harmless)
        return wrong(value, "anchor has no counterpart; " + std::string(flag.advice));
    }
    return {};
  }

  Result<void> check_gates() {
    const EtcdValue gates = get("feature-gates");
    if (const Result<void> checked = check_etcd_gates(gates.text); !checked)
      return wrong(gates, checked.error().message);
    if (!gates.text.empty()) append_item(ignored_, "--feature-gates", ", ");
    return {};
  }

  Result<void> addresses() {
    set("id", name_, id_);
    if (id_ != name_.text)
      result_.notes.push_back(name_.name + " is not a valid id of anchor, so this member is " +
                              id_);
    if (const EtcdValue gateway = get("enable-grpc-gateway"); gateway.text == "false")
      set("no-etcd-gateway", gateway, "yes");
    set("dir", get("data-dir", name_.text + ".etcd"));
    set("listen-peer-urls", get("listen-peer-urls", kUsualPeerUrl));
    set("initial-advertise-peer-urls", own_urls_);
    set("listen-metrics-urls", get("listen-metrics-urls"));
    // Each of anchor's ports serves both gRPC and JSON.
    const EtcdValue for_json = get("listen-client-http-urls");
    if (!for_json.text.empty()) append_item(client_urls_.text, for_json.text);
    set("listen-client-urls", client_urls_);
    set("advertise-client-urls", get("advertise-client-urls", client_urls_.text));
    const EtcdValue hosts = get("host-whitelist");
    const auto is_any = [](const auto& host) { return trimmed(std::string_view(host)) == "*"; };
    if (std::ranges::none_of(std::views::split(hosts.text, ','), is_any))
      set("host-whitelist", hosts);
    const EtcdValue origins = get("cors");
    if (origins.text != "*") set("cors-origin", origins);
    if (origins.text == "*")
      result_.notes.push_back(origins.name +
                              ": no web page may use this server; name their origins instead of *");
    return {};
  }

  // Returns the address of each member in a list of NAME=URL.
  static Result<std::map<std::string, std::string>> addresses_in(const EtcdValue& cluster) {
    std::map<std::string, std::vector<io::Url>> urls;
    for (const auto part : std::views::split(cluster.text, ',')) {
      const std::string_view pair = trimmed(std::string_view(part));
      if (pair.empty()) continue;
      const std::size_t equals = pair.find('=');
      if (equals == std::string_view::npos)
        return wrong(cluster, in_quotes(pair) + " is not NAME=URL");
      const auto url = io::parse_url(pair.substr(equals + 1));
      if (!url) return wrong(cluster, url.error().message);
      // 'etcdctl member add' prints other members that have not started yet without a name.
      if (equals > 0) urls[io::server_id_for(pair.substr(0, equals))].push_back(*url);
    }
    std::map<std::string, std::string> addresses;
    for (const auto& [name, all] : urls) addresses[name] = io::dialled_address_of(all);
    return addresses;
  }

  Result<void> members() {
    const auto own = TRY(urls_in(own_urls_));
    std::string alone;
    for (const io::Url& url : own) append_item(alone, id_ + "=" + url.text);
    const EtcdValue cluster = get("initial-cluster", alone);
    const EtcdValue state = get("initial-cluster-state", "new");
    if (state.text != "new" && state.text != "existing")
      return wrong(state, "it must be new or existing");
    set("peer-identity", {"host", "", "as etcd"});
    set("etcd-rules", {"on", "", "as etcd"});
    result_.force_new_cluster = get("force-new-cluster").text == "true";
    const auto addresses =
        flags_.has_empty_cluster ? wrong(cluster, "the value is empty") : addresses_in(cluster);
    if (!addresses) {
      result_.first_start_error = addresses.error().message;
      return {};
    }
    const bool is_listed = addresses->contains(id_);
    if (!is_listed)
      result_.first_start_error = cluster.name + ": it lacks this member, " + in_quotes(name_.text);
    std::string ids;
    std::string peers;
    std::string pairs;
    for (const auto& [id, address] : *addresses) {
      append_item(ids, id);
      append_item(peers, address);
      append_item(pairs, id + "=" + address);
    }
    // With peers but without founders, an empty server only ever joins.
    set("peers", cluster, peers);
    set("peer-addresses", cluster, pairs);
    if (state.text == "new" && is_listed) set("founders", cluster, ids);
    return {};
  }

  // members() reports invalid URLs in the cluster, if they matter.
  Result<void> peer_urls() {
    const EtcdValue cluster = get("initial-cluster");
    std::string urls = own_urls_.text;
    for (const auto part : std::views::split(cluster.text, ',')) {
      const std::string_view pair = trimmed(std::string_view(part));
      const std::size_t equals = pair.find('=');
      const auto url = io::parse_url(pair.substr(equals + 1));
      if (!url) continue;
      const bool has_name = equals != 0 && equals != std::string_view::npos;
      append_item(urls,
                  (has_name ? io::server_id_for(pair.substr(0, equals)) + "=" : "") + url->text);
    }
    set("peer-urls", cluster, urls);
    return {};
  }

  // Returns whether one of the URLs uses TLS. The options report invalid ones.
  static bool uses_tls(const EtcdValue& urls) {
    const std::string text = lower_case(urls.text);
    return text.contains("https://") || text.contains("unixs://");
  }

  Result<void> require(std::initializer_list<const char*> flags, const std::string& why) const {
    for (const char* flag : flags) {
      if (get(flag).text.empty()) return wrong(get(flag), "it is missing, but " + why);
    }
    return {};
  }

  bool has(const char* flag) const { return !get(flag).text.empty() && get(flag).text != "false"; }

  // Reports those of the flags that are given.
  void note_void(std::initializer_list<const char*> flags, const std::string& condition) {
    std::string names;
    for (const char* flag : flags) {
      if (has(flag)) append_item(names, std::string("--") + flag, ", ");
    }
    if (!names.empty())
      result_.void_guards.push_back("as in etcd, these have no effect " + condition + ": " + names);
  }

  // As in etcd, files replace an automatic certificate, which in turn replaces all checks.
  Result<void> client_tls() {
    if (!uses_tls(client_urls_) && !uses_tls(get("listen-metrics-urls"))) {
      if (has("cert-file") || has("client-cert-auth") || has("auto-tls"))
        result_.notes.emplace_back(
            "the URLs for clients are http: as in etcd, they use no certificates");
      return {};
    }
    has_tls_ = true;
    if (has("auto-tls") && !has("cert-file") && !has("key-file")) {
      set("tls-auto", get("auto-tls"));
      set("tls-auto-years", get("self-signed-cert-validity"));
      note_void({"trusted-ca-file", "client-cert-auth", "client-crl-file", "client-cert-allowed-cn",
                 "client-cert-allowed-hostname"},
                "with --auto-tls");
      return {};
    }
    TRY(require({"cert-file", "key-file"}, "a URL for clients is https"));
    set("tls-cert", get("cert-file"));
    set("tls-key", get("key-file"));
    // etcd requires a certificate as soon as it has a CA. Only the switch makes it name a user.
    const EtcdValue ca = get("trusted-ca-file");
    if (ca.text.empty() && !has("client-cert-auth")) {
      note_void({"client-crl-file", "client-cert-allowed-cn", "client-cert-allowed-hostname"},
                "without --trusted-ca-file");
      return {};
    }
    set("tls-client-ca", ca);
    set("tls-client-auth", ca, "verify");
    if (has("client-cert-auth")) set("tls-client-auth", get("client-cert-auth"), "require");
    if (ca.text.empty()) set("tls-system-ca", ca, "yes");
    set("tls-client-crl", get("client-crl-file"));
    set("tls-client-allowed-cn", get("client-cert-allowed-cn"));
    set("tls-client-allowed-host", get("client-cert-allowed-hostname"));
    return {};
  }

  // A server whose own URLs are http needs its certificates for the members with https.
  Result<void> peer_tls() {
    const bool listens = uses_tls(get("listen-peer-urls"));
    if (!listens && (has("peer-cert-file") || has("peer-client-cert-auth") || has("peer-auto-tls")))
      result_.notes.emplace_back(
          "the URLs for peers are http: as in etcd, they use no certificates");
    if (has("peer-auto-tls") && !has("peer-cert-file") && !has("peer-key-file")) {
      has_tls_ = true;
      set("tls-peer-auto", get("peer-auto-tls"));
      set("tls-auto-years", get("self-signed-cert-validity"));
      note_void({"peer-trusted-ca-file", "peer-client-cert-auth", "peer-crl-file",
                 "peer-cert-allowed-cn", "peer-cert-allowed-hostname", "peer-client-cert-file"},
                "with --peer-auto-tls");
      return {};
    }
    if (!listens && !has("peer-cert-file") && !has("peer-trusted-ca-file")) return {};
    has_tls_ = true;
    for (const auto& [option, flag] :
         {std::pair("tls-peer-cert", "peer-cert-file"), std::pair("tls-peer-key", "peer-key-file"),
          std::pair("tls-peer-ca", "peer-trusted-ca-file"),
          std::pair("tls-peer-crl", "peer-crl-file"),
          std::pair("tls-peer-allowed-cn", "peer-cert-allowed-cn"),
          std::pair("tls-peer-allowed-host", "peer-cert-allowed-hostname"),
          std::pair("tls-peer-client-cert", "peer-client-cert-file"),
          std::pair("tls-peer-client-key", "peer-client-key-file")}) {
      set(option, get(flag));
    }
    // A member's only certificate covers its URL's host, or it could not be dialled. anchor checks
    // that host, and never the address from which a connection comes.
    if (has("peer-client-cert-file"))
      set("tls-peer-skip-host", get("peer-skip-client-san-verification"));
    if (const EtcdValue ca = get("peer-trusted-ca-file"); ca.text.empty()) {
      set("tls-system-ca", ca, "yes");
      if (!has("peer-client-cert-auth")) {
        set("tls-peer-auth", ca, "none");
        note_void({"peer-crl-file", "peer-cert-allowed-cn", "peer-cert-allowed-hostname"},
                  "for callers without --peer-trusted-ca-file");
      }
    }
    if (!listens) return {};
    return require({"peer-cert-file", "peer-key-file"}, "a URL for peers is https");
  }

  Result<void> tls_protocol() {
    if (!has_tls_) return {};
    set("tls-cipher-suites", get("cipher-suites"));
    for (const char* flag : {"tls-min-version", "tls-max-version"}) set(flag, get(flag));
    return {};
  }

  Result<void> timing() {
    for (const auto& [flag, usual] :
         {std::pair("heartbeat-interval", "100"), std::pair("election-timeout", "1000")}) {
      const EtcdValue value = get(flag, usual);
      if (!parse_number(value.text)) return wrong(value, "it must be a number of milliseconds");
      set(flag, value, value.text + "ms");
    }
    for (const char* flag : {"leader-priority", "no-moves-for-speed", "snapshot-rate"})
      set(flag, get(flag));
    // In etcd's file, a duration is a number of nanoseconds.
    const EtcdValue progress = get("watch-progress-notify-interval");
    const auto nanoseconds = parse_number(progress.text);
    if (nanoseconds != 0 && progress.text != "0s")
      set("watch-progress-interval", progress,
          nanoseconds ? std::to_string(*nanoseconds / 1000) + "us" : progress.text);
    const EtcdValue mode = get("auto-compaction-mode", "periodic");
    if (mode.text != "periodic" && mode.text != "revision")
      return wrong(mode, "it must be periodic or revision");
    const EtcdValue kept = get("auto-compaction-retention", "0");
    const auto number = parse_number(kept.text);
    if (!number && mode.text == "revision") return wrong(kept, "it must be a number of revisions");
    if (number == 0 || parse_duration(kept.text) == Duration()) return {};
    set("auto-compaction", kept, number && mode.text == "periodic" ? kept.text + "h" : kept.text);
    return {};
  }

  Result<void> limits() {
    const EtcdValue quota = get("quota-backend-bytes");
    const auto negated =
        quota.text.starts_with('-') ? parse_number(quota.text.substr(1)) : std::nullopt;
    if (negated > 0) {
      result_.lowered_limits.push_back(
          quota.name + " is negative, but anchor's data is in memory: its default quota applies");
    }
    if (!negated && quota.text != "0") set("quota-bytes", quota);
    set_at_most("max-request-bytes", kv::kLargeValueBytes);
    set_at_most("max-txn-ops", kv::kExtendedElements);
    return {};
  }

  void set_at_most(const char* flag, std::uint64_t most) {
    const EtcdValue given = get(flag);
    if (parse_number(given.text) <= most) return set(flag, given);
    set(flag, given, std::to_string(most));
    result_.lowered_limits.push_back(given.name + " exceeds anchor's limit: requests above " +
                                     std::to_string(most) + " are refused");
  }

  Result<void> tokens() {
    const EtcdValue given = get("auth-token", "simple");
    const auto parsed = parse_etcd_tokens(given.text);
    if (!parsed) return wrong(given, parsed.error().message);
    if (parsed->are_jwt) {
      set("login-ttl", given, parsed->jwt_ttl);
      set("login-renewal", given, "no");
      result_.notes.push_back(given.name +
                              ": anchor's tokens have this lifetime and work on all "
                              "members, but are not JWTs; the keys are not read");
      return {};
    }
    const EtcdValue ttl = get("auth-token-ttl");
    if (ttl.text.empty()) return {};
    const auto seconds = parse_number(ttl.text);
    if (!seconds) return wrong(ttl, "it must be a number of seconds");
    set("login-ttl", ttl, seconds == 0 ? "300s" : ttl.text + "s");
    return {};
  }

  // etcd replaces a cost that bcrypt does not have by the default.
  Result<void> passwords() {
    const EtcdValue given = get("bcrypt-cost");
    if (given.text.empty()) return {};
    const auto cost = parse_number(given.text);
    if (!cost) return wrong(given, "it must be a number");
    const std::uint64_t used = *cost < 4 || *cost > 31 ? 10 : std::min<std::uint64_t>(*cost, 14);
    set("bcrypt-cost", given, std::to_string(used));
    if (used != *cost) {
      result_.notes.push_back(given.name +
                              ": anchor allows 4 to 14, and hashes new passwords with "
                              "the cost " +
                              std::to_string(used));
    }
    return {};
  }

  Result<void> log_files() {
    const EtcdValue outputs = get(has("log-outputs") ? "log-outputs" : "log-output");
    set("log-files", outputs, files_in_log_outputs(outputs.text));
    if (!has("enable-log-rotation")) return {};
    const EtcdValue config = get("log-rotation-config-json", "{}");
    const auto rotation = parse_etcd_log_rotation(config.text);
    if (!rotation) return wrong(config, rotation.error().message);
    set("log-file-bytes", config, std::to_string(rotation->megabytes) + "MiB");
    if (rotation->backups > 0 && rotation->backups < Options().old_log_files)
      set("old-log-files", config, std::to_string(rotation->backups));
    if (rotation->limits_age_or_compresses)
      result_.notes.push_back(config.name + ": maxage and compress have no effect in anchor");
    return {};
  }

  Result<void> logging() {
    const EtcdValue level = get("log-level");
    set("log-level", level,
        level.text.ends_with("panic") || level.text == "fatal" ? "error" : level.text);
    const EtcdValue format = get("log-format");
    set("log-format", format, format.text == "console" ? "logfmt" : format.text);
    return {};
  }

  static constexpr const char* kUsualPeerUrl = "http://localhost:2380";
  const EtcdFlags& flags_;
  TranslatedFlags result_;
  const EtcdValue name_ = get("name", "default");
  const std::string id_ = io::server_id_for(name_.text);
  const EtcdValue own_urls_ = get("initial-advertise-peer-urls", kUsualPeerUrl);
  EtcdValue client_urls_ = get("listen-client-urls", "http://localhost:2379");
  std::string ignored_;
  bool has_tls_ = false;
};

}  // namespace

Result<TranslatedFlags> translate_etcd_flags(const EtcdFlags& flags) {
  return FlagTranslator(flags).run();
}

Result<void> adopt_listed_urls(Options& options) {
  const auto address = options.peer_addresses.find(options.id);
  if (!options.as_etcd || options.founders.empty() || address == options.peer_addresses.end() ||
      address->second == options.advertise)
    return {};
  // With data of anchor or etcd, --initial-cluster may be outdated.
  std::error_code ignored;
  if (io::has_member_files(options.dir) ||
      std::filesystem::exists(options.dir + "/member/snap/db", ignored))
    return {};
  const auto listed = std::ranges::find_if(options.peer_urls, [&](const auto& urls) {
    return urls.size() == options.advertise_peer_urls.size() &&
           io::dialled_address_of(urls) == address->second;
  });
  if (listed == options.peer_urls.end()) return {};
  std::string lookup_error;
  const auto is_advertised = [&](const io::Url& url) {
    return std::ranges::any_of(options.advertise_peer_urls, [&](const io::Url& own) {
      const Result<bool> alike = io::resolve_alike(url, own);
      if (!alike) lookup_error = alike.error().message;
      return alike.value_or(false);
    });
  };
  if (std::ranges::all_of(*listed, is_advertised)) {
    options.advertise_peer_urls = *listed;
    options.advertise = address->second;
  } else if (!lookup_error.empty()) {
    return failure("--initial-cluster and --initial-advertise-peer-urls differ for this member: " +
                   lookup_error);
  }
  return {};
}

}  // namespace anchor::server
