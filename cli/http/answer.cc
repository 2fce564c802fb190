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
  const auto reply = TRY(client.send(std::move(request)));
  return json_of(reply);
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

std::expected<std::map<std::uint64_t, std::uint64_t>, Failure> lease_ttls_ms(Client& client) {
  const auto answer = TRY(ask_json(client, {.target = "/lease"}));
  std::map<std::uint64_t, std::uint64_t> ttls;
  for (const Json& lease : list_in(answer, "leases"))
    ttls[number_in(lease, "id")] = number_in(lease, "ttl_ms");
  return ttls;
}

}  // namespace anchor::cli
