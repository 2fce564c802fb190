#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "io/http/http_message.h"
#include "server/requests/api_errors.h"

namespace anchor::server {

// Parts of a request that several routes read: its target with the parameters, and headers.

struct QueryParameter {
  std::string_view text;  // as it stands in the target
  std::string name;
  std::string value;
};

struct HttpTarget {
  std::string_view path;  // as sent: neither decoded nor normalised
  std::vector<QueryParameter> parameters{};
};

// Splits a target at its first '?', and the query at every '&'. A malformed parameter is an error,
// and so is a repeated one: either value could be meant.
std::expected<HttpTarget, ApiError> parse_target(std::string_view target);

// Sets `flag` to the parameter's value. Returns an error if that is neither true nor false.
std::optional<ApiError> read_flag(const QueryParameter& parameter, bool& flag);
// Returns the error for a parameter that a request does not have. `request` names it, such as
// "a watch".
ApiError unknown_parameter(const QueryParameter& parameter, std::string_view request);

// Returns a header that must not be repeated; nullopt if it is missing.
std::expected<std::optional<std::string_view>, ApiError> single_header(
    const io::HttpRequest& request, std::string_view name);

// Returns the id of the last event that a client has seen which reconnects to a stream; nullopt if
// it has seen none.
std::expected<std::optional<std::uint64_t>, ApiError> last_event_id(const io::HttpRequest& request);

// An address may come to serve another cluster. So /livez shows the cluster's id, and a request
// can name the cluster that it is meant for in the header Anchor-Cluster. `own` is the id of this
// server's cluster, and zero while it has none.

// Returns the error if the request is meant for another cluster.
std::optional<ApiError> refuse_for_other_cluster(const io::HttpRequest& request,
                                                 raft::ClusterId own);

// Returns the header line with the id for /livez and for such a refusal, and otherwise nothing.
std::string cluster_line_for(const io::HttpRequest& request, raft::ClusterId own);

}  // namespace anchor::server
