#include "cli/snapshot/entry_listing.h"

#include <algorithm>

#include "core/kv/commands/command_kind.h"
#include "io/text/json_bytes.h"

namespace anchor::cli {
namespace {

// Collects the keys that a command names for writing, in both branches of a transaction.
struct WrittenKeys {
  void operator()(const kv::Put& put) { add("put", kv::KeyRange::of_key(put.key)); }
  void operator()(const kv::PutOperation& put) { add("put", kv::KeyRange::of_key(put.key)); }
  void operator()(const kv::Delete& erase) { add("delete", kv::KeyRange::of_key(erase.key)); }
  void operator()(const kv::DeleteRange& erase) { add("delete", erase.range); }
  void operator()(const kv::DeleteOperation& erase) { add("delete", erase.range); }
  void operator()(const kv::Transaction& transaction) {
    for (const kv::Operation& operation : transaction.success) std::visit(*this, operation);
    for (const kv::Operation& operation : transaction.failure) std::visit(*this, operation);
  }
  void operator()(const auto& /*other*/) {}

  void add(const char* operation, const kv::KeyRange& range) {
    Json& json = keys.emplace_back(Json{{"op", operation}});
    if (range.is_one_key()) return io::put_bytes(json, "key", "key_encoding", range.start);
    if (range.is_prefix()) return io::put_bytes(json, "prefix", "prefix_encoding", range.start);
    io::put_bytes(json, "from", "from_encoding", range.start);
    if (range.end) io::put_bytes(json, "to", "to_encoding", *range.end);
  }

  Json& keys;
};

std::string written_range_text(const Json& range) {
  if (range.contains("key")) return bytes_in(range, "key", "key_encoding").value_or("");
  if (range.contains("prefix"))
    return bytes_in(range, "prefix", "prefix_encoding").value_or("") + "*";
  return bytes_in(range, "from", "from_encoding").value_or("") + ".." +
         bytes_in(range, "to", "to_encoding").value_or("");
}

std::string written_keys_text(const Json& entry) {
  constexpr std::size_t kShownKeys = 3;
  const Json& keys = entry.at("keys");
  std::string text;
  for (std::size_t i = 0; i < std::min(keys.size(), kShownKeys); ++i)
    text += (i == 0 ? "" : ", ") + printable(written_range_text(keys[i]));
  if (keys.size() > kShownKeys) text += " and " + grouped(keys.size() - kShownKeys) + " more";
  return text;
}

std::string entry_user_text(const Json& entry) {
  if (entry.contains("user")) return printable(text_in(entry, "user"));
  return entry.contains("user_id") ? "#" + entry.at("user_id").dump() : "-";
}

}  // namespace

Json log_entry_json(const raft::Entry& entry, const storage::Salvaged& data) {
  Json json{{"index", entry.index.value()},
            {"term", entry.term.value()},
            {"kind", std::holds_alternative<raft::NoOp>(entry.payload) ? "new_leader" : "members"},
            {"bytes", raft::entry_bytes(entry)},
            {"committed", entry.index <= data.commit_index},
            {"keys", Json::array()}};
  const auto* logged = std::get_if<raft::Command>(&entry.payload);
  if (logged == nullptr) return json;
  const auto command = kv::decode_command(logged->payload);
  json["kind"] = command ? kv::kind_name(command->body) : "invalid";
  if (!command) return json;
  std::visit(WrittenKeys{json["keys"]}, command->body);
  const UserId id = command->caller.user;
  if (id != UserId()) json["user_id"] = id.value();
  if (const kv::User* user = data.state.access().find_user(id)) json["user"] = user->name;
  return json;
}

std::vector<Cell> log_entry_headings() {
  return {{.text = "INDEX", .right = true},
          {.text = "TERM", .right = true},
          {"KIND"},
          {"USER"},
          {.text = "BYTES", .right = true},
          {"COMMITTED"},
          {"KEYS"}};
}

std::vector<Cell> log_entry_row(const Json& entry) {
  const auto number = [&](const char* name) {
    return Cell{.text = entry.at(name).dump(), .right = true};
  };
  return {number("index"),           number("term"),
          {text_in(entry, "kind")},  {entry_user_text(entry)},
          number("bytes"),           {entry.at("committed").get<bool>() ? "yes" : "unknown"},
          {written_keys_text(entry)}};
}

std::string log_entry_line(const Json& entry) {
  const std::string keys = written_keys_text(entry);
  return "entry " + entry.at("index").dump() + " (" + text_in(entry, "kind") +
         (entry.contains("user_id") ? ", user " + entry_user_text(entry) : "") + ")" +
         (keys.empty() ? "" : ": " + keys);
}

std::string entries_text(raft::Index after, raft::Index last) {
  if (last == after.next()) return "entry " + std::to_string(last.value());
  return "entries " + std::to_string(after.next().value()) + " to " + std::to_string(last.value());
}

}  // namespace anchor::cli
