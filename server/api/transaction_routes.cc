#include "server/api/transaction_routes.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "core/kv/types/limits.h"
#include "core/raft/types/message.h"
#include "server/api/answer_parts.h"
#include "server/api/json_body.h"
#include "server/api/session_routes.h"
#include "server/options/written_text.h"

namespace anchor::server {
namespace {

template <typename Value>
struct Named {
  std::string_view name;
  Value value;
};

constexpr auto kTargets = std::to_array<Named<kv::CompareTarget>>({
    {"version", kv::CompareTarget::kVersion},
    {"create_revision", kv::CompareTarget::kCreateRevision},
    {"mod_revision", kv::CompareTarget::kModRevision},
    {"lease", kv::CompareTarget::kLease},
    {"value", kv::CompareTarget::kValue},
    {"exists", kv::CompareTarget::kExists},
});
constexpr auto kOperators = std::to_array<Named<kv::CompareOperator>>({
    {"=", kv::CompareOperator::kEqual},
    {"!=", kv::CompareOperator::kNotEqual},
    {"<", kv::CompareOperator::kLess},
    {">", kv::CompareOperator::kGreater},
});

template <typename Value, std::size_t N>
Value one_of(JsonFields& fields, const char* name, const std::array<Named<Value>, N>& values) {
  const std::string text = fields.text(name);
  const auto found = std::ranges::find(values, text, &Named<Value>::name);
  if (found != values.end()) return found->value;
  std::string names;
  for (const auto& each : values) names += (names.empty() ? "" : ", ") + std::string(each.name);
  fields.check(name, failure("must be one of " + names + ", not " + in_quotes(text)));
  return values.front().value;
}

std::string required_bytes(JsonFields& fields, const char* name, const char* encoding_name) {
  auto bytes = fields.bytes(name, encoding_name);
  if (!bytes) fields.check(name, failure("is missing"));
  return std::move(bytes).value_or("");
}

std::string read_key(JsonFields& fields) {
  return required_bytes(fields, "key", "key_encoding");
}

Bytes read_value(JsonFields& fields) {
  const std::string value = required_bytes(fields, "value", "encoding");
  if (value.size() > kv::kValueBytes) {
    fields.too_large("value", "a value has at most 1048576 bytes");
  }
  return Bytes::copy_of(value);
}

// Reads a key, or a range by prefix, start and end. A delete must not be open at its end.
kv::KeyRange read_range(JsonFields& fields, bool deletes = false) {
  const auto key = fields.bytes("key", "key_encoding");
  const auto prefix = fields.bytes("prefix", "prefix_encoding");
  const auto start = fields.bytes("start", "start_encoding");
  const auto end = fields.bytes("end", "end_encoding");
  if (key) {
    if (prefix || start || end) {
      fields.check("key", failure("cannot be combined with prefix, start or end"));
    }
    if (key->empty()) fields.check("key", failure("a key must have 1 to 4096 bytes"));
    return kv::KeyRange::of_key(*key);
  }
  if (!prefix && !start && !end) fields.check("key", failure("is missing"));
  if (deletes && start && !end && !prefix) {
    fields.check("start", failure("needs end: a delete must not have an open range"));
  }
  return kv::KeyRange::of_bounds(prefix, start, end);
}

kv::Compare read_compare(JsonFields& fields) {
  kv::Compare compare;
  if (fields.has("prefix") || fields.has("start") || fields.has("end")) {
    compare.range = read_range(fields);
  } else {
    compare.key = read_key(fields);
  }
  compare.target = one_of(fields, "target", kTargets);
  compare.compare = one_of(fields, "op", kOperators);
  switch (compare.target) {
    case kv::CompareTarget::kValue:
      compare.with = read_value(fields);
      break;
    case kv::CompareTarget::kExists:
      if (!fields.has("value")) fields.check("value", failure("is missing"));
      compare.with = std::uint64_t{fields.flag("value") ? 1U : 0U};
      break;
    case kv::CompareTarget::kLease:
      compare.with = fields.number("value", UINT64_MAX);
      break;
    default:
      compare.with = fields.number("value");
  }
  return compare;
}

kv::PutOperation read_put(JsonFields& fields) {
  kv::PutOperation put;
  put.key = read_key(fields);
  put.keeps_value = fields.flag("keep_value");
  put.keeps_lease = fields.flag("keep_lease");
  if (put.keeps_value && fields.has("value")) {
    fields.check("keep_value", failure("cannot be combined with value"));
  }
  if (put.keeps_lease && fields.has("lease")) {
    fields.check("keep_lease", failure("cannot be combined with lease"));
  }
  if (!put.keeps_value) put.value = read_value(fields);
  put.want_previous = fields.flag("prev");
  put.lease = kv::LeaseId(fields.optional_number("lease", UINT64_MAX).value_or(0));
  return put;
}

kv::Operation read_operation(JsonFields& fields) {
  const std::string name = fields.text("op");
  if (name == "put") return read_put(fields);
  if (name == "delete") {
    kv::DeleteOperation erase;
    erase.range = read_range(fields, true);
    erase.want_previous = fields.flag("prev");
    return erase;
  }
  if (name != "get") {
    fields.check("op", failure("must be one of put, delete, get, not " + in_quotes(name)));
  }
  kv::GetOperation get;
  get.range = read_range(fields);
  const auto limit = fields.optional_number("limit");
  if (limit == 0) fields.check("limit", failure("must be above 0"));
  get.limit = limit.value_or(0);
  get.keys_only = fields.flag("keys");
  get.reverse = fields.flag("reverse");
  return get;
}

// Reads each object of the list with `read`, up to the first error.
template <typename Element>
std::optional<ApiError> read_list(std::span<const io::JsonValue> list, const std::string& name,
                                  Element (*read)(JsonFields&), std::vector<Element>& into) {
  for (std::size_t i = 0; i < list.size(); ++i) {
    JsonFields fields(list[i], name + "[" + std::to_string(i) + "].");
    into.push_back(read(fields));
    if (auto error = fields.error()) return error;
  }
  return std::nullopt;
}

// Appends the result of an operation in a transaction. "prev" appears only if there was a previous
// key-value: the result does not tell whether the client asked for it.
void append_result(std::string& json, const kv::OperationResult& result) {
  if (const auto* put = std::get_if<kv::PutResult>(&result)) {
    json.append("{\"op\":\"put\"");
    if (put->previous) append_previous(json, put->previous);
  } else if (const auto* erase = std::get_if<kv::DeleteResult>(&result)) {
    json.append("{\"op\":\"delete\",");
    append_number(json, "deleted", erase->deleted);
    if (!erase->previous.empty()) {
      json.append(",\"prev\":");
      append_items(json, erase->previous);
    }
  } else {
    const auto& get = std::get<kv::GetResult>(result);
    json.append("{\"op\":\"get\",\"kvs\":");
    append_items(json, get.items, get.keys_only);
    json.push_back(',');
    append_number(json, "count", get.count);
    json.append(get.more ? ",\"more\":true" : ",\"more\":false");
  }
  json.push_back('}');
}

std::expected<kv::Transaction, ApiError> read_transaction(const io::HttpRequest& request) {
  if (request.body.empty()) {
    return std::unexpected(
        bad_request(R"(the body is missing: {"compare": [], "success": [], "failure": []})"));
  }
  auto body = TRY(read_json_body(request));
  auto compare = body.array("compare");
  auto success = body.array("success");
  auto failure_list = body.array("failure");
  if (auto error = body.error()) return std::unexpected(std::move(*error));
  kv::Transaction transaction;
  auto error = read_list(compare, "compare", read_compare, transaction.compare);
  if (!error) error = read_list(success, "success", read_operation, transaction.success);
  if (!error) {
    error = read_list(failure_list, "failure", read_operation, transaction.failure);
  }
  if (error) return std::unexpected(std::move(*error));
  if (std::string fault = kv::fault_in_flat(transaction); !fault.empty()) {
    return std::unexpected(bad_request(std::move(fault)));
  }
  // A range repeats its key, so a command may be twice as large as its request.
  constexpr std::size_t kCommandBytes = raft::kCommandBytesMost - (512 << 10);
  if (kv::command_bytes(transaction) > kCommandBytes) {
    return std::unexpected(
        too_large("a transaction has at most 3.5 MiB; the keys of gets and deletes count twice"));
  }
  return transaction;
}

}  // namespace

std::expected<ReplicaRequest, ApiError> parse_transaction(const io::HttpRequest& request,
                                                          const HttpTarget& /*target*/) {
  const auto session = TRY(session_write_of(request));
  auto transaction = TRY(read_transaction(request));
  const bool large = returns_items(transaction);
  ReplicaRequest parsed = json_write(std::move(transaction), session);
  parsed.answer.large = large;
  return parsed;
}

io::HttpResponse render(const kv::TransactionDone& done, const AnswerOptions& /*options*/) {
  std::string json = "{";
  append_number(json, "revision", done.revision.value());
  json.append(done.succeeded ? ",\"succeeded\":true" : ",\"succeeded\":false");
  json.append(",\"results\":[");
  for (const kv::OperationResult& result : done.results) {
    if (&result != &done.results.front()) json.push_back(',');
    append_result(json, result);
  }
  json.append("]}");
  io::HttpResponse response = json_answer(std::move(json));
  response.add_header("Anchor-Revision", done.revision.value());
  return response;
}

}  // namespace anchor::server
