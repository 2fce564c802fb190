#include "server/options/origin_list.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include "core/base/text.h"

namespace anchor::server {

std::string normal_origin(std::string_view text) {
  std::string origin(text);
  std::ranges::transform(origin, origin.begin(), [](unsigned char c) { return std::tolower(c); });
  const std::size_t scheme_end = origin.find("://");
  if (scheme_end == std::string::npos || scheme_end == 0) return {};
  const std::string host = origin.substr(scheme_end + 3);
  const auto allowed = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("-._:[]").contains(static_cast<char>(c));
  };
  if (host.empty() || !std::ranges::all_of(host, allowed)) return {};
  for (const auto& [scheme, port] : {std::pair("http://", ":80"), std::pair("https://", ":443")}) {
    if (origin.starts_with(scheme) && origin.ends_with(port)) {
      origin.resize(origin.size() - std::string_view(port).size());
    }
  }
  return origin;
}

Result<void> set_web_origins(std::vector<std::string>& origins, std::string_view list) {
  std::vector<std::string> parsed;
  while (true) {
    const std::size_t comma = std::min(list.find(','), list.size());
    const std::string_view text = trimmed(list.substr(0, comma));
    if (text == "*" || text == "null") {
      return failure(in_quotes(text) +
                     " would let every web page change the cluster: name the origins, such as "
                     "https://example.com");
    }
    // Browsers show the address of a page with a slash at the end.
    std::string origin = normal_origin(text.substr(0, text.size() - (text.ends_with('/') ? 1 : 0)));
    if (origin.empty()) {
      return failure(in_quotes(text) +
                     " is not an origin: a scheme, a host and perhaps a port, without a path, such "
                     "as https://example.com or http://localhost:3000");
    }
    parsed.push_back(std::move(origin));
    list.remove_prefix(std::min(comma + 1, list.size()));
    if (trimmed(list).empty()) break;
  }
  origins = std::move(parsed);
  return {};
}

}  // namespace anchor::server
