#include "server/api/session_routes.h"

#include <string>

#include "core/base/text.h"
#include "io/text/json_bytes.h"
#include "server/api/answer_parts.h"
#include "server/options/written_text.h"

namespace anchor::server {

std::expected<ReplicaRequest, ApiError> parse_open_session(const io::HttpRequest& /*request*/,
                                                           const HttpTarget& /*target*/) {
  return json_write(kv::OpenSession{});
}

std::expected<ReplicaRequest, ApiError> parse_close_session(const io::HttpRequest& /*request*/,
                                                            const HttpTarget& target) {
  const std::string_view text = target.path.substr(std::string_view("/session/").size());
  const auto id = parse_number(text);
  if (!id) {
    return std::unexpected(
        bad_request(in_quotes(text) + " is not a session's id, " + number_from(1)));
  }
  return json_write(kv::CloseSession{kv::SessionId(*id)});
}

std::expected<std::optional<kv::SessionWrite>, ApiError> session_write_of(
    const io::HttpRequest& request) {
  const auto session = TRY(single_header(request, "Anchor-Session"));
  const auto sequence = TRY(single_header(request, "Anchor-Sequence"));
  if (!session && !sequence) return std::nullopt;
  if (!session || !sequence) {
    return std::unexpected(
        bad_request("Anchor-Session and Anchor-Sequence go together; one is missing"));
  }
  const auto id = parse_number(*session, 1, io::kLastNumber);
  if (!id) {
    return std::unexpected(bad_request("Anchor-Session must be a session's id, " + number_from(1)));
  }
  const auto number = parse_number(*sequence, 1, io::kLastNumber);
  if (!number) return std::unexpected(bad_request("Anchor-Sequence must be " + number_from(1)));
  return kv::SessionWrite{kv::SessionId(*id), *number};
}

io::HttpResponse render(const kv::SessionOpened& opened, const AnswerOptions& /*options*/) {
  return json_answer({{"id", opened.id.value()}, {"ttl_ms", whole_milliseconds(opened.ttl)}});
}

io::HttpResponse render(const kv::SessionClosed& /*closed*/, const AnswerOptions& /*options*/) {
  return ok_answer();
}

io::HttpResponse render(const kv::SessionsExpired& expired, const AnswerOptions& /*options*/) {
  return json_answer({{"expired", expired.count}});
}

}  // namespace anchor::server
