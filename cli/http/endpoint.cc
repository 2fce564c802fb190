#include "cli/http/endpoint.h"

#include <sys/socket.h>

#include <algorithm>
#include <functional>

#include "cli/http/http_exchange.h"
#include "cli/process/child_process.h"
#include "core/base/text.h"
#include "io/host_port.h"
#include "io/socket_address.h"

namespace anchor::cli {
namespace {

bool accepts_connections(const std::string& endpoint) {
  const auto address = io::parse_host_port(endpoint);
  const auto place = address ? io::numeric_address(*address) : std::nullopt;
  if (!place) return false;
  const Descriptor connection(::socket(place->ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  return ::connect(connection.number(), reinterpret_cast<const sockaddr*>(&*place),
                   io::size_of(*place)) == 0;
}

// Silence proves nothing: if a slow server were skipped, a write could go to another cluster.
bool is_another_program(const std::string& endpoint, const Security& security) {
  // The request has no credentials, because the program is not known yet.
  const Security anonymous{.https = security.https, .ca_file = security.ca_file};
  const auto reply = HttpSender(anonymous).exchange(
      endpoint, {.target = "/status", .headers = {"Accept: application/json"}}, {1s, 1s});
  return reply && reply->status != 503 && !reply->body.contains("\"node_id\"") &&
         !reply->body.contains("\"unauthenticated\"");
}

}  // namespace

Result<std::vector<std::string>> parse_endpoints(std::string_view list) {
  const auto addresses = io::parse_written_addresses(list);
  if (!addresses) return std::unexpected(addresses.error());
  std::vector<std::string> endpoints;
  for (const io::HostPort& address : *addresses) {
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
  auto endpoints = parse_endpoints(without_https);
  if (!endpoints) return std::unexpected(endpoints.error());
  return EndpointList{*std::move(endpoints), https};
}

std::vector<std::string> first_that_listens(const std::vector<std::string>& endpoints,
                                            const Security& security) {
  std::vector<std::string> listening = endpoints;
  std::erase_if(listening, std::not_fn(accepts_connections));
  if (listening.empty()) return endpoints;
  const auto foreign = [&](const std::string& each) { return is_another_program(each, security); };
  return {*std::find_if_not(listening.begin(), listening.end() - 1, foreign)};
}

std::string joined(const std::vector<std::string>& endpoints, const std::string& scheme) {
  std::string list;
  for (const std::string& endpoint : endpoints)
    list += (list.empty() ? "" : ",") + scheme + endpoint;
  return list;
}

}  // namespace anchor::cli
