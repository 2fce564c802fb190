#include "server/api/load_routes.h"

#include "core/base/text.h"
#include "io/http/usage_json.h"
#include "server/api/answer_parts.h"

namespace anchor::server {
namespace {

io::HttpResponse uncached_answer(const io::Json& json) {
  io::HttpResponse response = json_answer(json);
  response.add_header("Cache-Control", "no-store");
  return response;
}

}  // namespace

io::HttpResponse render_clients(ClusterLoad load, const kv::Access& access, const Caller& caller) {
  for (monitor::ClientLoad& client : load.clients) {
    if (client.prefix &&
        access.check(caller, kv::Right::kRead, kv::KeyRange::of_prefix(*client.prefix)))
      client.prefix.reset();
  }
  return uncached_answer(
      {{"clients", monitor::clients_json(load.clients)}, {"missing", load.missing}});
}

std::expected<kv::UsageQuery, ApiError> parse_usage_request(const io::HttpRequest& /*request*/,
                                                            const HttpTarget& target) {
  kv::UsageQuery query;
  for (const QueryParameter& parameter : target.parameters) {
    const auto& [text, name, value] = parameter;
    if (name == "prefix") {
      query.prefix = value;
    } else if (name == "separator") {
      if (value.size() != 1) return std::unexpected(bad_parameter("separator must be one byte"));
      query.separator = value.front();
    } else if (name == "depth" || name == "limit") {
      const auto number = name == "depth" ? parse_number(value, 0, kv::UsageQuery::kDepthMost)
                                          : parse_number(value, 1, kv::UsageQuery::kLimitMost);
      if (!number) return std::unexpected(bad_parameter(name + ": " + number.error().message));
      (name == "depth" ? query.depth : query.limit) = *number;
    } else {
      return std::unexpected(unknown_parameter(parameter, "a request for usage"));
    }
  }
  return query;
}

io::HttpResponse render_usage(const kv::Usage& usage, const io::Json& owners,
                              bool with_stored_bytes) {
  return uncached_answer(io::usage_json(usage, owners, with_stored_bytes));
}

}  // namespace anchor::server
