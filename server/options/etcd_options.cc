#include "server/options/etcd_options.h"

#include <algorithm>
#include <array>
#include <map>
#include <ranges>
#include <utility>

#include "core/base/text.h"
#include "io/net/url.h"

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
         {&Self::sort_out, &Self::check_gates, &Self::addresses, &Self::members, &Self::client_tls,
          &Self::peer_tls, &Self::timing, &Self::limits, &Self::logging}) {
      if (const Result<void> done = (this->*step)(); !done) return std::unexpected(done.error());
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

  // A gate that a later etcd adds might concern security.
  Result<void> check_gates() {
    constexpr std::array<std::string_view, 7> kTuning{
        "InitialCorruptCheck", "CompactHashCheck",       "StopGRPCServiceOnDefrag",
        "LeaseCheckpoint",     "LeaseCheckpointPersist", "TxnModeWriteWithSharedBuffer",
        "SetMemberLocalAddr"};
    const EtcdValue gates = get("feature-gates");
    for (const auto part : std::views::split(gates.text, ',')) {
      const std::string_view gate = trimmed(std::string_view(part));
      if (std::ranges::count(kTuning, gate.substr(0, gate.find('='))) == 0)
        return wrong(gates, "anchor does not know the gate " + in_quotes(gate));
    }
    if (!gates.text.empty()) append_item(ignored_, "--feature-gates", ", ");
    return {};
  }

  Result<void> addresses() {
    set("id", name_);
    set("dir", get("data-dir", name_.text + ".etcd"));
    set("listen-peer-urls", get("listen-peer-urls", kUsualPeerUrl));
    set("initial-advertise-peer-urls", own_urls_);
    set("listen-metrics-urls", get("listen-metrics-urls"));
    // Each of anchor's ports serves both gRPC and JSON.
    const EtcdValue for_json = get("listen-client-http-urls");
    if (!for_json.text.empty()) append_item(client_urls_.text, for_json.text);
    set("listen-client-urls", client_urls_);
    set("advertise-client-urls", get("advertise-client-urls", client_urls_.text));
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
      urls[std::string(pair.substr(0, equals))].push_back(*url);
    }
    // 'etcdctl member add' prints other members that have not started yet without a name.
    urls.erase("");
    std::map<std::string, std::string> addresses;
    for (const auto& [name, all] : urls) addresses[name] = io::dialled_address_of(all);
    return addresses;
  }

  Result<void> members() {
    const auto own = urls_in(own_urls_);
    if (!own) return std::unexpected(own.error());
    std::string alone;
    for (const io::Url& url : *own) append_item(alone, name_.text + "=" + url.text);
    const EtcdValue cluster = get("initial-cluster", alone);
    const auto addresses = addresses_in(cluster);
    if (!addresses) return std::unexpected(addresses.error());
    const EtcdValue state = get("initial-cluster-state", "new");
    if (state.text != "new" && state.text != "existing")
      return wrong(state, "it must be new or existing");
    if (!addresses->contains(name_.text))
      return wrong(cluster, "it lacks this member, " + in_quotes(name_.text));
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
    if (state.text == "new") set("founders", cluster, ids);
    set("peer-identity", {"host", "", "as etcd"});
    return {};
  }

  // Returns whether one of the URLs uses TLS. The options report invalid ones.
  static bool uses_tls(const EtcdValue& urls) { return urls.text.contains("https://"); }

  Result<void> require(std::initializer_list<const char*> flags, const std::string& why) const {
    for (const char* flag : flags) {
      if (get(flag).text.empty()) return wrong(get(flag), "it is missing, but " + why);
    }
    return {};
  }

  Result<void> client_tls() {
    if (!uses_tls(client_urls_) && !uses_tls(get("listen-metrics-urls"))) {
      if (!get("cert-file").text.empty() || get("client-cert-auth").text == "true")
        result_.notes.emplace_back(
            "the URLs for clients are http: as in etcd, they use no certificates");
      return {};
    }
    if (auto given = require({"cert-file", "key-file"}, "a URL for clients is https"); !given)
      return given;
    set("tls-cert", get("cert-file"));
    set("tls-key", get("key-file"));
    // etcd requires a certificate as soon as it has a CA. Only the switch makes it name a user.
    const EtcdValue ca = get("trusted-ca-file");
    const EtcdValue names_users = get("client-cert-auth");
    set("tls-client-ca", ca);
    if (!ca.text.empty()) set("tls-client-auth", ca, "verify");
    if (names_users.text != "true") return {};
    set("tls-client-auth", names_users, "require");
    return require({"trusted-ca-file"}, "--client-cert-auth is set");
  }

  Result<void> peer_tls() {
    if (uses_tls(get("listen-peer-urls")) != uses_tls(own_urls_))
      return wrong(own_urls_, "it must be http or https as --listen-peer-urls is");
    if (!uses_tls(own_urls_)) {
      if (!get("peer-cert-file").text.empty() || get("peer-client-cert-auth").text == "true")
        result_.notes.emplace_back(
            "the URLs for peers are http: as in etcd, they use no certificates");
      return {};
    }
    set("tls-peer-cert", get("peer-cert-file"));
    set("tls-peer-key", get("peer-key-file"));
    set("tls-peer-ca", get("peer-trusted-ca-file"));
    return require({"peer-cert-file", "peer-key-file", "peer-trusted-ca-file"},
                   "the URLs for peers are https, and members always verify each other");
  }

  Result<void> timing() {
    for (const auto& [flag, usual] :
         {std::pair("heartbeat-interval", "100"), std::pair("election-timeout", "1000")}) {
      const EtcdValue value = get(flag, usual);
      if (!parse_number(value.text)) return wrong(value, "it must be a number of milliseconds");
      set(flag, value, value.text + "ms");
    }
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
    if (quota.text.starts_with('-'))
      return wrong(quota, "anchor always has a quota, since its data is in memory");
    if (quota.text != "0") set("quota-bytes", quota);
    for (const char* flag : {"max-request-bytes", "max-txn-ops"}) set(flag, get(flag));
    return {};
  }

  Result<void> logging() {
    const EtcdValue level = get("log-level");
    set("log-level", level, level.text == "panic" || level.text == "fatal" ? "error" : level.text);
    const EtcdValue format = get("log-format");
    set("log-format", format, format.text == "console" ? "logfmt" : format.text);
    return {};
  }

  static constexpr const char* kUsualPeerUrl = "http://localhost:2380";
  const EtcdFlags& flags_;
  TranslatedFlags result_;
  const EtcdValue name_ = get("name", "default");
  const EtcdValue own_urls_ = get("initial-advertise-peer-urls", kUsualPeerUrl);
  EtcdValue client_urls_ = get("listen-client-urls", "http://localhost:2379");
  std::string ignored_;
};

}  // namespace

Result<TranslatedFlags> translate_etcd_flags(const EtcdFlags& flags) {
  return FlagTranslator(flags).run();
}

}  // namespace anchor::server
