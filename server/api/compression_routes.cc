#include "server/api/compression_routes.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "io/text/json_bytes.h"
#include "io/text/json_fields.h"
#include "server/api/answer_parts.h"
#include "server/api/json_body.h"

namespace anchor::server {
namespace {

io::Json dictionary_json(const kv::StoreState& store, const kv::Compression::Held& held) {
  const kv::Compression& compression = store.compression();
  const char* state = held.dictionary == compression.current() ? "current" : "older";
  if (compression.is_retired(held.dictionary->number())) state = "retired";
  io::Json json{{"number", held.dictionary->number()},
                {"bytes", held.dictionary->bytes().size()},
                {"state", state},
                {"values", held.items}};
  // A compaction keeps the changes of its own revision.
  if (held.last_undo > store.history().compacted())
    json["compact_revision"] = held.last_undo.next().value();
  return json;
}

ReplicaRequest compression_write(kv::ChangeCompression change) {
  const bool changes_single_prefixes = change.changes_single_prefixes();
  ReplicaRequest write = json_write(std::move(change));
  if (changes_single_prefixes) write.answer.level_error = prefix_changes_need_level;
  return write;
}

std::vector<std::string> read_prefixes(JsonFields& fields, const char* name) {
  std::vector<std::string> prefixes;
  for (const io::JsonValue& element : fields.array(name)) {
    if (prefixes.size() == kv::Compression::kExcludedMost) {
      fields.check(name, failure("more than " + std::to_string(prefixes.size()) +
                                 " prefixes; use fewer and shorter ones"));
      break;
    }
    JsonFields inner(element, std::string(name) + "[" + std::to_string(prefixes.size()) + "].");
    prefixes.push_back(inner.bytes("prefix", "prefix_encoding").value_or(""));
    if (!kv::valid_key(prefixes.back())) {
      inner.check("prefix", failure("must have 1 to " + std::to_string(kv::kKeyBytes) +
                                    " bytes; the setting compression=0 excludes all keys"));
    }
    if (const auto error = inner.error()) fields.fail(error->message);
  }
  return prefixes;
}

}  // namespace

io::HttpResponse render_compression(const kv::StoreState& store, const Caller& caller) {
  const kv::Compression& compression = store.compression();
  io::Json json{{"enabled", store.settings().compresses()},
                {"available", store.settings().has(kv::Capability::kCompression)},
                {"feature_level", store.settings().feature_level},
                {"revision", store.revision().value()},
                {"keys", store.tree().size()},
                {"compressed_values", compression.items()},
                {"store_bytes", store.size_bytes()},
                {"stored_bytes", store.stored_bytes()},
                {"history_bytes", store.plain_snapshot_bytes() - store.size_bytes()},
                {"history_stored_bytes", store.snapshot_bytes() - store.stored_bytes()},
                {"excluded", io::Json::array()}};
  const bool operates = !store.access().check(caller, kv::Right::kOperate);
  for (const std::string& prefix : compression.rules().excluded) {
    if (operates ||
        !store.access().check(caller, kv::Right::kRead, kv::KeyRange::of_prefix(prefix))) {
      io::put_bytes(json["excluded"].emplace_back(), "prefix", "prefix_encoding", prefix);
    }
  }
  json["hidden_prefixes"] = compression.rules().excluded.size() - json["excluded"].size();
  json["dictionaries"] = io::Json::array();
  for (const kv::Compression::Held& held : compression.held())
    json["dictionaries"].push_back(dictionary_json(store, held));
  io::HttpResponse response = json_answer(json);
  response.add_header("Cache-Control", "no-store");
  return response;
}

std::expected<ReplicaRequest, ApiError> parse_change_excluded(const io::HttpRequest& request,
                                                              const HttpTarget& /*target*/) {
  auto fields = TRY(read_json_body(request));
  kv::ChangeCompression change;
  if (request.method == io::HttpMethod::kPut) {
    if (!fields.has("excluded"))
      fields.fail("the field 'excluded' is missing: list all prefixes, or give [] for none");
    change.excluded = read_prefixes(fields, "excluded");
  } else {
    change.added = read_prefixes(fields, "add");
    change.removed = read_prefixes(fields, "remove");
    if (!change.changes_single_prefixes())
      fields.fail("no prefix is given: list some in 'add' or 'remove'");
    if (std::ranges::find_first_of(change.added, change.removed) != change.added.end())
      fields.fail("'add' and 'remove' have the same prefix: list it only once");
  }
  if (auto error = fields.error()) return std::unexpected(*std::move(error));
  return compression_write(std::move(change));
}

std::expected<ReplicaRequest, ApiError> parse_retire_dictionaries(
    const io::HttpRequest& /*request*/, const HttpTarget& /*target*/) {
  return compression_write({.retires_dictionaries = true});
}

io::HttpResponse render(const kv::CompressionChanged& /*changed*/,
                        const AnswerOptions& /*options*/) {
  return json_answer({{"changed", true}});
}

}  // namespace anchor::server
