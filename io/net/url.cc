#include "io/net/url.h"

#include <arpa/inet.h>
#include <sys/un.h>

#include <algorithm>
#include <array>
#include <ranges>
#include <tuple>
#include <utility>

#include "core/base/text.h"
#include "io/net/name_cache.h"
#include "io/net/server_name.h"

namespace anchor::io {
namespace {

// As in etcd, all after the scheme is the path, even if it has the form HOST:PORT.
Result<Url> parse_socket_url(std::string_view text, UrlsFor use) {
  const std::string path(text.substr(text.find("//") + 2));
  const auto printable = [](unsigned char c) { return c >= ' ' && c != 0x7f && c != ','; };
  if (path.empty() || path.size() >= sizeof(sockaddr_un::sun_path) || !valid_utf8(path) ||
      !std::ranges::all_of(path, printable)) {
    return failure(in_quotes(text) + ": the path of a socket needs 1 to 107 printable bytes");
  }
  HostPort address{"localhost", 0};
  if (const auto named = use == UrlsFor::kPeers ? parse_url("http://" + path) : failure(""))
    address = named->address;
  return Url{std::string(text), text.starts_with("unixs"), std::move(address), path};
}

// Returns HOST:PORT of a URL in lower case, except for the zone of an IPv6 address, which is the
// name of an interface. A URL has "%25" before the zone (RFC 6874), but "%" is accepted too.
std::string decoded_address(std::string_view text) {
  const std::size_t percent = text.find('%');
  if (!text.starts_with('[') || percent == std::string_view::npos) return lower_case(text);
  std::string_view zone = text.substr(percent + 1);
  if (zone.starts_with("25") && !zone.starts_with("25]")) zone.remove_prefix(2);
  return lower_case(text.substr(0, percent + 1)) + std::string(zone);
}

// Returns the same text for all spellings of an IP address, and a name unchanged.
std::string canonical_host(const std::string& host) {
  const std::size_t zone = std::min(host.find('%'), host.size());
  in6_addr ip{};
  if (::inet_pton(AF_INET6, host.substr(0, zone).c_str(), &ip) != 1) return host;
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (IN6_IS_ADDR_V4MAPPED(&ip) != 0) {
    ::inet_ntop(AF_INET, &ip.s6_addr32[3], text.data(), text.size());
  } else {
    ::inet_ntop(AF_INET6, &ip, text.data(), text.size());
  }
  return text.data() + host.substr(zone);
}

// etcd does not look up "localhost".
Result<IpAddresses> compared_hosts(const std::string& host, const NameCache::LookUp& look_up) {
  if (host == "localhost" || host.contains(':')) return IpAddresses{canonical_host(host)};
  auto found = look_up(host);
  if (!found) return std::unexpected(found.error().prefixed("cannot resolve " + host + ": "));
  return found;
}

Result<bool> hosts_resolve_alike(const HostPort& a, const HostPort& b,
                                 const NameCache::LookUp& look_up) {
  if (a.port != b.port) return false;
  if (canonical_host(a.host) == canonical_host(b.host)) return true;
  const auto first = compared_hosts(a.host, look_up);
  const auto second = compared_hosts(b.host, look_up);
  if (!first || !second) return std::unexpected((first ? second : first).error());
  return std::ranges::find_first_of(*first, *second) != first->end();
}

}  // namespace

Result<Url> parse_url(std::string_view text, UrlsFor use) {
  const std::string_view scheme = text.substr(0, text.find(':'));
  if (const std::string lowered = lower_case(scheme); lowered != scheme) {
    if (auto url = parse_url(lowered + std::string(text.substr(scheme.size())), use)) return url;
  }
  const auto invalid = [text] {
    return failure(in_quotes(text) + " is not of the form http://HOST:PORT or https://HOST:PORT");
  };
  if (text.starts_with("unix://") || text.starts_with("unixs://"))
    return parse_socket_url(text, use);
  const bool tls = text.starts_with("https://");
  if (!tls && !text.starts_with("http://")) return invalid();
  const std::string_view rest = text.substr(text.find("//") + 2);
  // The limit also bounds the leading zeros of the port.
  constexpr std::size_t kMostBytes = 262;
  if (rest.size() > kMostBytes || rest.find_first_of("/?#@,\"'") != std::string_view::npos)
    return invalid();
  // The two checks below know only ports that can be dialled.
  const bool any_port = rest.ends_with(":0");
  std::string checked = decoded_address(rest);
  if (any_port) checked.back() = '1';
  auto address = parse_host_port(checked);
  if (!address || (!is_wildcard(address->host) && !check_dialled_address(checked)))
    return invalid();
  if (any_port) address->port = 0;
  return Url{std::string(text), tls, *std::move(address)};
}

Result<std::vector<Url>> parse_urls(const std::vector<std::string>& texts, UrlsFor use) {
  constexpr std::size_t kMostUrls = 16;
  if (texts.empty() || texts.size() > kMostUrls) return failure("give 1 to 16 URLs");
  std::vector<Url> urls;
  for (const std::string& text : texts) {
    auto url = TRY(parse_url(text, use));
    urls.push_back(std::move(url));
  }
  return urls;
}

Result<std::vector<Url>> parse_url_list(std::string_view list, UrlsFor use) {
  std::vector<std::string> texts;
  for (const auto part : std::views::split(list, ','))
    texts.emplace_back(trimmed(std::string_view(part)));
  return parse_urls(texts, use);
}

std::vector<std::string> texts_of(const std::vector<Url>& urls) {
  std::vector<std::string> texts;
  for (const Url& url : urls) texts.push_back(url.text);
  return texts;
}

bool is_local(const Url& url) {
  const std::string& host = url.address.host;
  return is_wildcard(host) || host == "localhost" || host == "::1" || host.starts_with("127.");
}

std::string dialled_address_of(const std::vector<Url>& urls) {
  const auto rank = [](const Url& url) {
    return std::tuple(url.address.port == 0, is_local(url), to_text(url.address));
  };
  HostPort address = std::ranges::min(urls, {}, rank).address;
  if (is_wildcard(address.host)) address.host = address.host.contains(':') ? "::1" : "127.0.0.1";
  if (address.port == 0) address.port = 1;
  return to_text(address);
}

bool same_address(std::string_view a, std::string_view b) {
  const auto first = parse_host_port(a);
  const auto second = parse_host_port(b);
  return first && second && first->port == second->port &&
         canonical_host(first->host) == canonical_host(second->host);
}

Result<bool> resolve_alike(const Url& a, const Url& b) {
  if (a.tls != b.tls || a.socket_path != b.socket_path) return false;
  return hosts_resolve_alike(a.address, b.address, look_up_host);
}

bool resolve_alike(std::string_view a, std::string_view b, NameCache& names) {
  const auto look_up = [&names](const std::string& host) {
    return names.find(host, /*in_a_hurry=*/true).value_or(IpAddresses());
  };
  const auto first = parse_host_port(a);
  const auto second = parse_host_port(b);
  return first && second && hosts_resolve_alike(*first, *second, look_up).value_or(false);
}

}  // namespace anchor::io
