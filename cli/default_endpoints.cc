#include "cli/default_endpoints.h"

#include <sys/socket.h>

#include <algorithm>
#include <functional>

#include "cli/http/http_exchange.h"
#include "cli/process/descriptor.h"
#include "io/net/host_port.h"
#include "io/net/socket_address.h"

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

std::vector<std::string> first_that_listens(const std::vector<std::string>& endpoints,
                                            const Security& security) {
  std::vector<std::string> listening = endpoints;
  std::erase_if(listening, std::not_fn(accepts_connections));
  if (listening.empty()) return endpoints;
  const auto foreign = [&](const std::string& each) { return is_another_program(each, security); };
  return {*std::find_if_not(listening.begin(), listening.end() - 1, foreign)};
}

}  // namespace anchor::cli
