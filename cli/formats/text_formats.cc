#include "cli/formats/text_formats.h"

#include <algorithm>
#include <array>
#include <utility>

#include "cli/files/text_input.h"
#include "cli/formats/csv.h"
#include "cli/formats/records.h"
#include "core/base/text.h"
#include "io/text/json_bytes.h"

namespace anchor::cli {
namespace {

Result<std::string> field_bytes(const Record& record, const char* name, bool is_base64) {
  const auto text = record.text(name);
  if (!text) {
    return failure("the field " + in_quotes(name) +
                   (record.find(name) == nullptr
                        ? R"( is missing; expected objects such as {"key":"a","value":"1"})"
                        : " must be a string"));
  }
  if (!is_base64) return std::string(*text);
  if (auto bytes = base64_decoded(*text)) return *std::move(bytes);
  return failure("the field " + in_quotes(name) + " is not valid base64");
}

Result<std::string> encoded_field(const Record& record, const char* name, const char* encoding) {
  const bool encoded = record.find(encoding) != nullptr;
  if (encoded && record.text(encoding) != "base64")
    return failure("the field " + in_quotes(encoding) + " must be \"base64\" or absent");
  return field_bytes(record, name, encoded);
}

Result<void> add_api_record(const Record& record, io::KeySet& keys) {
  const auto key = TRY(encoded_field(record, "key", "key_encoding"));
  const auto value = TRY(encoded_field(record, "value", "encoding"));
  for (const char* name : {"lease", "ttl_ms"}) {
    if (record.find(name) != nullptr && !record.number(name))
      return failure("the field " + in_quotes(name) + " must be a whole number");
  }
  kv::Item::Fields fields = io::KeySet::kNewKey;
  const std::uint64_t lease = record.number("lease").value_or(0);
  const std::uint64_t ttl_ms = record.number("ttl_ms").value_or(0);
  if (lease != 0 && ttl_ms != 0) {
    fields.lease = keys.lease(lease, ttl_ms);
  } else if (lease != 0 || ttl_ms != 0) {
    keys.note_gap("a key has only one of the fields 'lease' and 'ttl_ms'; it will not expire");
  }
  return keys.add(key, value, fields);
}

Result<void> add_consul_record(const Record& record, io::KeySet& keys) {
  const auto key = TRY(field_bytes(record, "key", false));
  if (record.number("flags").value_or(0) != 0) keys.note("dropped the Consul flags of a key");
  // Consul's HTTP API has null for an empty value.
  if (std::get_if<std::nullptr_t>(record.find("value")) != nullptr) return keys.add(key, "");
  const auto value = TRY(field_bytes(record, "value", true));
  return keys.add(key, value);
}

// etcd prints keys and values in base64, and leaves out fields that are empty or zero. anchor's own
// lists have the same names, but always have a lease, whose id every JSON parser can hold.
bool is_etcd_record(const Record& record) {
  if (record.find("mod_revision") == nullptr || record.find("encoding") != nullptr ||
      record.find("key_encoding") != nullptr)
    return false;
  if (record.number("lease").value_or(UINT64_MAX) <= io::kLastNumber) return false;
  return field_bytes(record, "key", true) &&
         (record.find("value") == nullptr || field_bytes(record, "value", true));
}

Result<void> add_etcd_record(const Record& record, io::KeySet& keys) {
  const auto key = field_bytes(record, "key", true);
  const auto value = record.find("value") == nullptr ? "" : field_bytes(record, "value", true);
  if (!key || !value)
    return failure((key ? value : key).error().message +
                   "; if keys and values are plain text, use --format jsonl");
  if (record.find("lease") != nullptr)
    keys.note_gap("the TTL of a key's lease is not in etcd's record; the key will not expire");
  return keys.add(*key, *value);
}

// Refuses a repeated field, and notes unknown ones.
Result<void> check_field_names(const Record& record, io::KeySet& keys) {
  static constexpr auto kKnown = std::to_array<std::string_view>(
      {"key", "value", "lease", "flags", "ttl_ms", "encoding", "key_encoding"});
  for (const auto& [name, value] : record.fields) {
    if (std::ranges::count(kKnown, lower_case(name)) == 0) {
      keys.note("ignored the field " + in_quotes(name));
    } else if (record.find(name.c_str()) != &value) {
      return failure("the field " + in_quotes(name) + " is given twice");
    }
  }
  return {};
}

// Without a format, Consul's records are recognised by two signs, which must agree.
Result<void> add_json_record(const Record& record, bool in_array, std::string_view format,
                             io::KeySet& keys) {
  if (format == "etcd-json") return add_etcd_record(record, keys);
  if (record.find("kvs") != nullptr && record.find("key") == nullptr) {
    return failure("this is a whole answer, not a key; pass it through: jq -c '.kvs[]'");
  }
  TRY(check_field_names(record, keys));
  if (format.empty() && in_array != (record.find("flags") != nullptr)) {
    return failure(
        "this may or may not be a record of Consul; use --format consul if the values are in "
        "base64, or else --format jsonl");
  }
  const bool consul = format.empty() ? in_array : format == "consul";
  return consul ? add_consul_record(record, keys) : add_api_record(record, keys);
}

// Accepts objects and arrays of objects, with any white space between and within them.
Result<void> read_json_keys(TextInput& text, std::string_view format, io::KeySet& keys) {
  bool array = false;
  bool first = true;
  const TakeRecord add = [&](const Record& record) {
    text.end_record();
    if (std::exchange(first, false) && format.empty() && is_etcd_record(record)) {
      format = "etcd-json";
      keys.note(
          "the records are etcd's, so keys and values are decoded from base64; --format jsonl "
          "takes them as they are");
    }
    return add_json_record(record, array, format, keys);
  };
  std::istream stream(&text);
  io::JsonParser parser;
  Record record;
  std::uint64_t previous_line = 0;
  while (!(stream >> std::ws).eof()) {
    array = stream.peek() == '[';
    const std::uint64_t first_line = text.line();
    // Usually a line is one object. Each line is tried only once, since it may have many objects.
    const bool new_line = std::exchange(previous_line, first_line) != first_line;
    const std::string_view line = new_line ? text.peek().substr(0, text.peek().find('\n')) : "";
    const bool whole = try_read_record(parser, line, record);
    if (whole) text.skip(line.size());
    const Result<void> read = whole ? add(record) : read_records(stream, array ? 1 : 0, add);
    if (!read)
      return io::error_at("line " + std::to_string(array ? text.line() : first_line), read.error());
  }
  return {};
}

// Also true if a comment precedes the first object, so that such a file is not misread as CSV.
bool looks_like_json(std::string_view start) {
  start = trimmed(start);
  const bool comment = start.starts_with('#') || start.starts_with("//") || start.starts_with("/*");
  if (comment) start = trimmed(start.substr(std::min(start.find('\n'), start.size())));
  return start.starts_with('{') || start.starts_with('[');
}

}  // namespace

Result<void> read_text_keys(std::istream& source, const TextFormat& format, io::KeySet& keys) {
  TextInput text(source);
  const bool json = format.name.empty() ? looks_like_json(text.peek()) : format.name != "csv";
  Result<void> read =
      json ? read_json_keys(text, format.name, keys) : read_csv(text, format.exact, keys);
  if (text.error()) return std::unexpected(*text.error());
  if (!read && format.name.empty())
    read.error().message += json ? " (read as JSON)" : " (read as CSV)";
  return read;
}

TextKeyWriter::TextKeyWriter(const TextFormat& format, std::string& text)
    : format_(format.name), exact_(format.exact), text_(text) {
  if (format_ == "csv") append_csv_row(text_, "key", "value");
  if (format_ == "consul") text_ += '[';
}

Result<void> TextKeyWriter::add(const ExportedKey& item) {
  const auto binary = [&] {
    return failure(in_quotes(item.key) + " has binary data, which the format " + format_ +
                   " cannot hold; use --format jsonl");
  };
  if (format_ == "csv") {
    const auto is_text = [](std::string_view bytes) {
      return valid_utf8(bytes) && !bytes.contains('\0');
    };
    if (!is_text(item.key) || !is_text(item.value)) return binary();
    const auto key = exact_ ? std::nullopt : guard_formula(item.key);
    const auto value = exact_ ? std::nullopt : guard_formula(item.value);
    guarded_cells_ += (key ? 1 : 0) + (value ? 1 : 0);
    append_csv_row(text_, key ? *key : item.key, value ? *value : item.value);
  } else if (format_ == "consul") {
    if (!valid_utf8(item.key)) return binary();
    text_ += std::exchange(first_, false) ? "\n{" : ",\n{";
    io::append_bytes(text_, "key", "key_encoding", item.key);
    text_ += R"("flags":0,"value":")" + base64(as_bytes(item.value)) + "\"}";
  } else {
    text_ += '{';
    io::append_bytes(text_, "key", "key_encoding", item.key);
    io::append_bytes(text_, "value", "encoding", item.value);
    text_ += "\"lease\":" + std::to_string(item.lease);
    if (item.lease != 0) text_ += ",\"ttl_ms\":" + std::to_string(item.ttl_ms);
    text_ += "}\n";
  }
  return {};
}

void TextKeyWriter::finish() {
  if (format_ == "consul") text_ += "\n]\n";
}

}  // namespace anchor::cli
