#include "server/requests/request_parts.h"

#include <algorithm>
#include <utility>

#include "core/base/text.h"
#include "io/http/percent_encoding.h"
#include "server/options/written_text.h"

namespace anchor::server {
namespace {

// More than any request needs. Each parameter is compared with all those before it.
constexpr std::size_t kMostParameters = 32;

std::expected<QueryParameter, ApiError> parse_parameter(std::string_view text) {
  const std::size_t equals = text.find('=');
  if (equals == std::string_view::npos) {
    return std::unexpected(bad_parameter("the parameter " + in_quotes(text) + " has no value"));
  }
  // Many libraries write a space as +. Either guess would read or delete other keys for someone.
  if (text.contains('+')) {
    return std::unexpected(bad_parameter("the parameter " + in_quotes(text) +
                                         " has a +; write a space as %20, and a plus sign as %2B"));
  }
  const auto name = io::percent_decoded(text.substr(0, equals));
  const auto value = io::percent_decoded(text.substr(equals + 1));
  if (!name || !value) {
    return std::unexpected(
        bad_parameter("the parameter " + in_quotes(text) + " has a bad percent-encoding"));
  }
  return QueryParameter{text, *name, *value};
}

}  // namespace

std::expected<HttpTarget, ApiError> parse_target(std::string_view target) {
  const std::size_t question = target.find('?');
  HttpTarget parsed{.path = target.substr(0, question)};
  if (question == std::string_view::npos) return parsed;

  std::string_view query = target.substr(question + 1);
  while (!query.empty()) {
    const std::size_t size = std::min(query.find('&'), query.size());
    if (parsed.parameters.size() == kMostParameters) {
      return std::unexpected(
          bad_parameter("there are more than " + std::to_string(kMostParameters) + " parameters"));
    }
    auto parameter = TRY(parse_parameter(query.substr(0, size)));
    const auto repeats = [&](const QueryParameter& other) { return other.name == parameter.name; };
    if (std::ranges::any_of(parsed.parameters, repeats)) {
      return std::unexpected(
          bad_parameter("the parameter " + in_quotes(parameter.text) + " is given twice"));
    }
    parsed.parameters.push_back(std::move(parameter));
    query.remove_prefix(std::min(size + 1, query.size()));
  }
  return parsed;
}

std::optional<ApiError> read_flag(const QueryParameter& parameter, bool& flag) {
  flag = parameter.value == "true";
  if (flag || parameter.value == "false") return std::nullopt;
  return bad_parameter(parameter.name + " must be true or false");
}

ApiError unknown_parameter(const QueryParameter& parameter, std::string_view request) {
  return bad_parameter("the parameter " + in_quotes(parameter.text) + " is unknown to " +
                       std::string(request));
}

std::expected<std::optional<std::string_view>, ApiError> single_header(
    const io::HttpRequest& request, std::string_view name) {
  std::optional<std::string_view> found;
  for (const io::HttpHeader& header : request.headers) {
    if (!io::equals_ignoring_case(header.name, name)) continue;
    if (found) {
      return std::unexpected(bad_request("the header " + std::string(name) + " is given twice"));
    }
    found = header.value;
  }
  return found;
}

std::expected<std::optional<std::uint64_t>, ApiError> last_event_id(
    const io::HttpRequest& request) {
  const auto text = TRY(single_header(request, "Last-Event-ID"));
  // A browser that has seen no event sends no such header, or an empty one.
  if (!text || text->empty()) return std::nullopt;
  const auto seen = parse_number(*text, 1, io::kLastNumber - 1);
  if (!seen) {
    return std::unexpected(bad_request("Last-Event-ID must be the id of an event, " +
                                       number_from(1, io::kLastNumber - 1)));
  }
  return *seen;
}

std::optional<ApiError> refuse_for_other_cluster(const io::HttpRequest& request,
                                                 raft::ClusterId own) {
  const auto meant = request.header("Anchor-Cluster");
  if (!meant || own == raft::ClusterId()) return std::nullopt;
  const std::string own_id = hex16(own.value());
  if (io::equals_ignoring_case(*meant, own_id)) return std::nullopt;
  return meant_for_other_cluster(*meant, own_id);
}

std::string cluster_line_for(const io::HttpRequest& request, raft::ClusterId own) {
  if (own == raft::ClusterId()) return {};
  if (!request.target.starts_with("/livez") && !refuse_for_other_cluster(request, own)) return {};
  io::HttpResponse lines;
  lines.add_header("Anchor-Cluster-Id", hex16(own.value()));
  return std::move(lines.header_lines);
}

}  // namespace anchor::server
