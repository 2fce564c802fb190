#include "server/api/answer_parts.h"

#include <utility>

#include "io/text/append_text.h"
#include "io/text/json_bytes.h"

namespace anchor::server {

io::HttpResponse ok_answer() {
  io::HttpResponse response;
  response.header_lines.reserve(kHeaderBytes);
  response.add_header("Content-Type", "text/plain; charset=utf-8");
  response.body = "OK\n";
  return response;
}

io::HttpResponse json_answer(std::string json) {
  io::HttpResponse response;
  response.add_header("Content-Type", "application/json");
  json.push_back('\n');
  response.body = std::move(json);
  return response;
}

io::HttpResponse json_answer(const nlohmann::ordered_json& json) {
  return json_answer(json.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace));
}

io::HttpResponse keys_deleted_answer(kv::Revision revision, std::uint64_t deleted) {
  io::HttpResponse response = json_answer({{"revision", revision.value()}, {"deleted", deleted}});
  response.add_header("Anchor-Revision", revision.value());
  return response;
}

void add_read_headers(kv::Revision revision, raft::Index applied_index,
                      const std::optional<Duration>& age, io::HttpResponse& response) {
  response.add_header("Anchor-Revision", revision.value());
  response.add_header("X-Applied-Index", applied_index.value());
  if (age) response.add_header("Anchor-Age-Ms", whole_milliseconds(*age));
}

io::HttpResponse event_stream(io::HttpParts parts) {
  io::HttpResponse response;
  response.add_header("Content-Type", "text/event-stream");
  response.add_header("Cache-Control", "no-store");
  response.body = std::move(parts);
  response.idle_part = kHeartbeat;
  return response;
}

void append_item(std::string& json, const kv::Item& item, bool key_only) {
  if (key_only) return append_item_with(json, item, std::nullopt);
  const kv::PlainValue value(item);
  append_item_with(json, item, value.text());
}

void append_item_with(std::string& json, const kv::Item& item,
                      std::optional<std::string_view> value) {
  const auto append_numbers_after = [&](const auto&... pieces) {
    io::append_text(json, pieces..., "\"create_revision\":", item.create_revision().value(),
                    ",\"mod_revision\":", item.mod_revision().value(),
                    ",\"version\":", item.version(), ",\"lease\":", item.lease().value(), "}");
  };
  if (value && io::is_plain_json(item.key()) && io::is_plain_json(*value)) {
    return append_numbers_after(R"({"key":")", item.key(), R"(","value":")", *value, "\",");
  }
  json.push_back('{');
  io::append_bytes(json, "key", "key_encoding", item.key());
  if (value) io::append_bytes(json, "value", "encoding", *value);
  append_numbers_after();
}

void append_previous(std::string& json, const kv::ItemRef& previous) {
  json.append(",\"prev\":");
  if (previous) {
    append_item(json, *previous);
  } else {
    json.append("null");
  }
}

void append_items(std::string& json, const std::vector<kv::ItemRef>& items, bool keys_only) {
  json.push_back('[');
  for (const kv::ItemRef& item : items) {
    if (&item != &items.front()) json.push_back(',');
    append_item(json, *item, keys_only);
  }
  json.push_back(']');
}

void append_number(std::string& json, std::string_view name, std::uint64_t number) {
  io::append_text(json, "\"", name, "\":", number);
}

std::uint64_t whole_milliseconds(Duration time) {
  return static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::milliseconds>(time).count());
}

}  // namespace anchor::server
