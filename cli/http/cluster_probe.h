#pragma once

#include <expected>
#include <functional>
#include <optional>
#include <string>

#include "cli/http/http_exchange.h"
#include "core/raft/types/raft_types.h"
#include "io/text/json_fields.h"

namespace anchor::cli {

// An address is no identity: behind a tunnel, or after a member was replaced, it may lead to
// another cluster. These functions ask a server which cluster it belongs to, and send no
// credentials.

// Zero if the server shows no cluster, because it is in none yet, or is another program.
using ShownCluster = std::expected<raft::ClusterId, NoReply>;

ShownCluster probe_cluster(HttpSender& sender, const std::string& endpoint,
                           const HttpTimeouts& timeouts, const std::stop_token& stop);
// Starts the probe. A later HttpExchanges::wait() calls `shown`.
void probe_cluster(HttpExchanges& exchanges, const std::string& endpoint,
                   const HttpTimeouts& timeouts, std::function<void(ShownCluster)> shown);

// What a client knows about the server at an endpoint.
struct Addressee {
  raft::ClusterId own{};    // the client's cluster; zero if it has reached none yet
  raft::ClusterId shown{};  // by the server
  bool is_given = false;    // the user has named the endpoint, and not a server

  // Returns the request as it may be sent there, or why it may not.
  std::expected<HttpRequestOut, NoReply> address(HttpRequestOut request) const;
  // Returns the answer to such a request, unless it shows that the server is the wrong one.
  HttpExchanges::Answer vet(HttpExchanges::Answer answer) const;
};

// Returns the header line with which servers of any other cluster refuse a request.
std::string cluster_header(raft::ClusterId id);

// Parses 16 hexadecimal digits in lower case.
std::optional<raft::ClusterId> parse_cluster_id(std::string_view text);

// Reads a number of etcd's JSON, which has numbers as text and leaves out zeros. A negative number
// wraps around.
std::uint64_t etcd_number_in(const io::Json& object, const char* name);

}  // namespace anchor::cli
