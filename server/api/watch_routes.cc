#include "server/api/watch_routes.h"

#include <string_view>
#include <utility>

#include "core/base/text.h"
#include "core/kv/types/limits.h"
#include "io/text/append_text.h"
#include "io/text/json_bytes.h"
#include "server/api/answer_parts.h"
#include "server/requests/event_values.h"

namespace anchor::server {
namespace {

class WatchParser {
 public:
  std::optional<ApiError> take(const QueryParameter& parameter) {
    const std::string& name = parameter.name;
    if (name == "key" || name == "prefix") return take_keys(parameter);
    if (name == "prev") return read_flag(parameter, parsed_.previous);
    if (name == "progress") return read_flag(parameter, parsed_.progress);
    if (name != "from" && name != "to") return unknown_parameter(parameter, "a watch");
    const auto revision = parse_number(parameter.value, 1, io::kLastNumber);
    if (!revision) return bad_parameter(name + " must be a revision, " + number_from(1));
    (name == "from" ? parsed_.from : parsed_.to) = kv::Revision(*revision);
    return std::nullopt;
  }

  // The id replaces `from`, which is still in the address when a browser reconnects.
  void take_last_event_id(std::uint64_t seen) { parsed_.from = kv::Revision(seen).next(); }

  std::expected<WatchRequest, ApiError> finish() && {
    if (named_.empty()) return std::unexpected(bad_parameter("say what to watch: key or prefix"));
    if (parsed_.from && parsed_.to && *parsed_.from > parsed_.to->next())
      return std::unexpected(bad_parameter("the watch would begin after its end"));
    return std::move(parsed_);
  }

 private:
  std::optional<ApiError> take_keys(const QueryParameter& parameter) {
    if (!named_.empty()) return bad_parameter("a watch is for a key or for a prefix, not for both");
    named_ = parameter.name;
    parsed_.keys = {.key = parameter.value, .prefix = named_ == "prefix"};
    if (parameter.value.size() > kv::kKeyBytes) {
      return bad_parameter(named_ + " has more than 4096 bytes");
    }
    if (parsed_.keys.prefix || !parameter.value.empty()) return std::nullopt;
    return bad_key("the key is empty");
  }

  WatchRequest parsed_;
  std::string named_;
};

void append_id(std::string& text, kv::Revision revision) {
  io::append_text(text, "id: ", revision.value(), "\n");
}

}  // namespace

std::expected<WatchRequest, ApiError> parse_watch_request(const io::HttpRequest& request,
                                                          const HttpTarget& target) {
  if (request.version_1_0) {
    return std::unexpected(bad_request("a watch has no end and needs HTTP/1.1"));
  }
  WatchParser parser;
  for (const QueryParameter& parameter : target.parameters) {
    if (auto error = parser.take(parameter)) return std::unexpected(*std::move(error));
  }
  const auto seen = TRY(last_event_id(request));
  if (seen) parser.take_last_event_id(*seen);
  auto parsed = std::move(parser).finish();
  if (parsed) parsed->error_style = error_style(request);
  return parsed;
}

// --- Events -------------------------------------------------------------------------------------

void append_position(std::string& text, kv::Revision revision) {
  append_id(text, revision);
  text.push_back('\n');
}

void append_event(std::string& text, const Watches::Event& event, bool previous) {
  const auto& [change, last_of_revision] = event;
  if (last_of_revision) append_id(text, change.revision);
  text.append(change.after ? "event: put\ndata: " : "event: delete\ndata: ");
  if (change.after) {
    append_item_with(text, *change.after, event_value(change.after));
  } else {
    text.push_back('{');
    io::append_bytes(text, "key", "key_encoding", change.key());
    append_number(text, "mod_revision", change.revision.value());
    text.push_back('}');
  }
  if (previous) {
    text.pop_back();
    text += change.before ? R"(,"prev":)" : R"(,"prev":null)";
    if (change.before) append_item_with(text, *change.before, event_value(change.before));
    text.push_back('}');
  }
  text.append("\n\n");
}

void append_progress(std::string& text, kv::Revision revision, kv::Revision position, bool stale) {
  append_id(text, position);
  text.append("event: progress\ndata: {");
  append_number(text, "revision", revision.value());
  if (stale) text.append(R"(,"stale":true)");
  text.append("}\n\n");
}

void append_resync(std::string& text, const Watches::Resync& resync) {
  append_id(text, resync.revision);
  text.append("event: resync\ndata: {");
  append_number(text, "compacted_revision", resync.compacted.value());
  text.push_back(',');
  append_number(text, "revision", resync.revision.value());
  text.append("}\n\n");
}

}  // namespace anchor::server
