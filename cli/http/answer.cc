#include "cli/http/answer.h"

#include <algorithm>
#include <utility>

#include "core/base/text.h"

namespace anchor::cli {

Failure foreign_reply(std::string_view what) {
  return {ExitCode::kFailed, "the reply has no valid " + std::string(what),
          "is the endpoint a node's HTTP address?"};
}

std::expected<Json, Failure> json_of(const HttpReplyIn& reply) {
  Json json = Json::parse(reply.body, nullptr, /*allow_exceptions=*/false);
  if (!json.is_object()) return std::unexpected(foreign_reply("JSON"));
  return json;
}

std::expected<Json, Failure> ask_json(Client& client, HttpRequestOut request) {
  const auto reply = client.send(std::move(request));
  if (!reply) return std::unexpected(reply.error());
  return json_of(*reply);
}

std::string text_in(const Json& object, const char* name) {
  if (!object.is_object()) return {};
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

std::uint64_t number_in(const Json& object, const char* name) {
  if (!object.is_object()) return 0;
  const auto found = object.find(name);
  return found != object.end() && found->is_number_unsigned() ? found->get<std::uint64_t>() : 0;
}

const Json& list_in(const Json& object, const char* name) {
  static const Json kNone = Json::array();
  if (!object.is_object()) return kNone;
  const auto found = object.find(name);
  return found != object.end() && found->is_array() ? *found : kNone;
}

std::expected<std::string, Failure> bytes_in(const Json& object, const char* name,
                                             const char* encoding_name) {
  if (!object.is_object() || !object.contains(name) || !object[name].is_string()) {
    return std::unexpected(foreign_reply(name));
  }
  std::string text = object[name].get<std::string>();
  if (!object.contains(encoding_name)) return text;
  auto decoded = base64_decoded(text);
  if (!decoded) return std::unexpected(foreign_reply(name));
  return *std::move(decoded);
}

std::expected<std::uint64_t, Failure> number_header(const HttpReplyIn& reply,
                                                    std::string_view name) {
  auto text = reply.header(name);
  if (text && text->size() > 2 && text->starts_with('"') && text->ends_with('"')) {
    text = text->substr(1, text->size() - 2);
  }
  const auto number = text ? parse_number(*text) : std::nullopt;
  if (!number) return std::unexpected(foreign_reply(name));
  return *number;
}

std::string failed_checks(std::string_view lines) {
  // All other checks fail for the same reason.
  if (says_removed(lines)) return "member removed";
  std::string failed;
  while (!lines.empty()) {
    const std::size_t size = std::min(lines.find('\n'), lines.size());
    std::string_view line = lines.substr(0, size);
    lines.remove_prefix(std::min(size + 1, lines.size()));
    if (!line.starts_with("[-]")) continue;
    line.remove_prefix(3);
    // Shorten "leader no leader: ..." to "no leader: ...".
    const std::size_t space = line.find(' ');
    const std::string_view reason = line.substr(std::min(space + 1, line.size()));
    if (reason.starts_with("no " + std::string(line.substr(0, space)))) line = reason;
    failed.append(failed.empty() ? "" : "; ").append(line);
  }
  return failed.empty() ? "not ready" : failed;
}

bool says_removed(std::string_view lines) {
  return lines.contains("[-]member removed");
}

std::expected<std::map<std::uint64_t, std::uint64_t>, Failure> lease_ttls_ms(Client& client) {
  const auto answer = ask_json(client, {.target = "/lease"});
  if (!answer) return std::unexpected(answer.error());
  std::map<std::uint64_t, std::uint64_t> ttls;
  for (const Json& lease : list_in(*answer, "leases"))
    ttls[number_in(lease, "id")] = number_in(lease, "ttl_ms");
  return ttls;
}

}  // namespace anchor::cli
