#include "cli/http/endpoint.h"

#include <algorithm>

#include "core/base/text.h"
#include "io/net/host_port.h"

namespace anchor::cli {

Result<std::vector<std::string>> parse_endpoints(std::string_view list) {
  const auto addresses = TRY(io::parse_written_addresses(list));
  std::vector<std::string> endpoints;
  for (const io::HostPort& address : addresses) {
    std::string endpoint = io::to_text(address);
    const auto same = [&](const std::string& other) { return io::same_endpoint(other, endpoint); };
    if (std::ranges::none_of(endpoints, same)) endpoints.push_back(std::move(endpoint));
  }
  return endpoints;
}

Result<EndpointList> parse_endpoint_list(std::string_view list) {
  // The list is not shown, because it may contain a password.
  if (list.contains('@')) return failure("an endpoint cannot contain credentials; use --user");
  const std::string lower = lower_case(list);
  std::optional<bool> https;
  if (lower.contains("http://")) https = false;
  std::string without_https;
  for (std::size_t i = 0; i < list.size(); ++i) {
    constexpr std::string_view kHttps = "https://";
    if (lower.compare(i, kHttps.size(), kHttps) != 0) {
      without_https += list[i];
      continue;
    }
    if (https == false) return failure("http:// and https:// cannot be mixed");
    https = true;
    i += kHttps.size() - 1;
  }
  auto endpoints = TRY(parse_endpoints(without_https));
  return EndpointList{std::move(endpoints), https};
}

std::string joined(const std::vector<std::string>& endpoints, const std::string& scheme) {
  std::string list;
  for (const std::string& endpoint : endpoints)
    list += (list.empty() ? "" : ",") + scheme + endpoint;
  return list;
}

}  // namespace anchor::cli
