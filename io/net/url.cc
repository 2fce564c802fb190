#include "io/net/url.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "core/base/text.h"
#include "io/net/server_name.h"

namespace anchor::io {

Result<Url> parse_url(std::string_view text) {
  const auto invalid = [text] {
    return failure(in_quotes(text) + " is not of the form http://HOST:PORT or https://HOST:PORT");
  };
  if (text.starts_with("unix")) return failure("anchor does not listen on Unix sockets");
  const bool tls = text.starts_with("https://");
  if (!tls && !text.starts_with("http://")) return invalid();
  const std::string_view rest = text.substr(text.find("//") + 2);
  // The limit also bounds the leading zeros of the port.
  constexpr std::size_t kMostBytes = 262;
  if (rest.size() > kMostBytes || rest.find_first_of("/?#@,\"'") != std::string_view::npos)
    return invalid();
  auto address = parse_host_port(lower_case(rest));
  if (!address || (!is_wildcard(address->host) && !check_dialled_address(rest))) return invalid();
  return Url{std::string(text), tls, *std::move(address)};
}

Result<std::vector<Url>> parse_urls(const std::vector<std::string>& texts) {
  constexpr std::size_t kMostUrls = 16;
  if (texts.empty() || texts.size() > kMostUrls) return failure("give 1 to 16 URLs");
  std::vector<Url> urls;
  for (const std::string& text : texts) {
    auto url = parse_url(text);
    if (!url) return std::unexpected(url.error());
    urls.push_back(*std::move(url));
  }
  return urls;
}

Result<std::vector<Url>> parse_url_list(std::string_view list) {
  std::vector<std::string> texts;
  for (const auto part : std::views::split(list, ','))
    texts.emplace_back(trimmed(std::string_view(part)));
  return parse_urls(texts);
}

std::vector<std::string> texts_of(const std::vector<Url>& urls) {
  std::vector<std::string> texts;
  for (const Url& url : urls) texts.push_back(url.text);
  return texts;
}

std::string dialled_address_of(const std::vector<Url>& urls) {
  const auto rank = [](const Url& url) {
    const std::string& host = url.address.host;
    const bool local =
        is_wildcard(host) || host == "localhost" || host == "::1" || host.starts_with("127.");
    return std::pair(local, to_text(url.address));
  };
  HostPort address = std::ranges::min(urls, {}, rank).address;
  if (is_wildcard(address.host)) address.host = address.host.contains(':') ? "::1" : "127.0.0.1";
  return to_text(address);
}

}  // namespace anchor::io
