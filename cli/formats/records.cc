#include "cli/formats/records.h"

#include <strings.h>
#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

namespace anchor::cli {
namespace {

constexpr std::size_t kMostFields = 100;

// Limits the size of a string, and of the text between two strings. The JSON parser keeps that text
// in memory, and expands it many times over for an error message.
class TokenLimits {
 public:
  static constexpr const char* kExceeded =
      "a string is larger than 10 MiB, or the text between two strings is larger than 1 MiB";

  // Call with each character of the text.
  bool accepts(char c) {
    if (c == '"' && !escaped_) {
      in_string_ = !in_string_;
      size_ = 0;
    }
    escaped_ = !escaped_ && c == '\\';
    return ++size_ <= (in_string_ ? 10 << 20 : 1 << 20);
  }

 private:
  bool in_string_ = false;
  bool escaped_ = false;
  int size_ = 0;
};

// Passes characters on one by one, and ends at a token that is too large.
class LimitedJson final : public std::streambuf {
 public:
  explicit LimitedJson(std::streambuf& source) : source_(source) {}
  bool exceeded() const { return exceeded_; }

 private:
  int_type uflow() override {
    const int_type next = source_.sbumpc();
    exceeded_ |= !limits_.accepts(static_cast<char>(next));
    return exceeded_ ? traits_type::eof() : next;
  }

  std::streambuf& source_;
  TokenLimits limits_;
  bool exceeded_ = false;
};

// Receives the events of nlohmann::json's SAX parser. A function returns false to stop the parser.
class RecordEvents {
 public:
  // With `field_by_field`, each field is a record of its own.
  RecordEvents(std::size_t record_depth, const TakeRecord& take, bool field_by_field = false)
      : record_depth_(record_depth), take_(take), field_by_field_(field_by_field) {}
  const Result<void>& result() const { return result_; }

  bool null() { return value(nullptr); }
  bool boolean(bool) { return value(Record::Other()); }
  bool number_float(double, const std::string&) { return value(Record::Other()); }
  bool number_unsigned(std::uint64_t number) { return value(number); }
  bool number_integer(std::int64_t number) {
    return number < 0 ? value(Record::Other()) : number_unsigned(number);
  }
  bool string(const std::string& text) { return value(text); }
  bool binary(const nlohmann::json::binary_t& bytes) {
    return value(std::string(bytes.begin(), bytes.end()));
  }
  bool key(const std::string& name) {
    if (depth_ == record_depth_ + 1) record_.fields.emplace_back(name, nullptr);
    return record_.fields.size() <= kMostFields || fail("an object has more than 100 fields");
  }
  bool start_object(std::size_t) {
    return (depth_ == record_depth_ || value(Record::Other())) && descend();
  }
  bool start_array(std::size_t) { return value(Record::Other()) && descend(); }
  bool end_object() { return --depth_ != record_depth_ || deliver(); }
  bool end_array() {
    --depth_;
    return true;
  }
  bool parse_error(std::size_t, const std::string&, const std::exception& error) {
    // The library's position counts from the start of this value, so it is left out.
    std::string_view text = error.what();
    if (text.contains("ill-formed UTF-8"))
      return fail("the text is not UTF-8; save the file as UTF-8");
    if (const auto cause = text.find("syntax error"); cause != text.npos) text.remove_prefix(cause);
    // The text that the library quotes may be a part of a secret.
    constexpr std::size_t kShownBytes = 200;
    return fail(std::string(text.substr(0, std::min(text.find("; last read"), kShownBytes))));
  }

 private:
  template <typename Parsed>
  bool value(const Parsed& parsed) {
    if (depth_ == record_depth_) return fail("expected an object");
    if (depth_ == record_depth_ + 1) record_.fields.back().second.emplace<Parsed>(parsed);
    return !field_by_field_ || deliver();
  }
  bool deliver() {
    result_ = take_(record_);
    record_.fields.clear();
    return result_.has_value();
  }
  bool descend() {
    return ++depth_ <= io::JsonParser::kDeepest || fail("values are nested too deeply");
  }
  bool fail(std::string message) {
    result_ = failure(std::move(message));
    return false;
  }

  const std::size_t record_depth_;
  const TakeRecord& take_;
  const bool field_by_field_;
  std::size_t depth_ = 0;
  Record record_;
  Result<void> result_;
};

Result<void> parse_records(std::string_view bytes, RecordSyntax syntax, RecordEvents& events) {
  if (syntax == RecordSyntax::kMessagePack) {
    nlohmann::json::sax_parse(bytes, &events, nlohmann::json::input_format_t::msgpack);
    return events.result();
  }
  TokenLimits limits;
  for (const char c : bytes) {
    if (!limits.accepts(c)) return failure(TokenLimits::kExceeded);
  }
  nlohmann::json::sax_parse(bytes, &events);
  return events.result();
}

}  // namespace

const Record::Value* Record::find(const char* name) const {
  for (const auto& [field, value] : fields) {
    if (::strcasecmp(field.c_str(), name) == 0) return &value;
  }
  return nullptr;
}

std::optional<std::string_view> Record::text(const char* name) const {
  const auto* found = std::get_if<std::string>(find(name));
  return found == nullptr ? std::nullopt : std::optional<std::string_view>(*found);
}

std::optional<std::uint64_t> Record::number(const char* name) const {
  const auto* found = std::get_if<std::uint64_t>(find(name));
  return found == nullptr ? std::nullopt : std::optional(*found);
}

Result<void> read_records(std::istream& input, std::size_t depth, const TakeRecord& take) {
  RecordEvents events(depth, take);
  LimitedJson limited(*input.rdbuf());
  std::istream stream(&limited);
  nlohmann::json::sax_parse(stream, &events, nlohmann::json::input_format_t::json,
                            /*strict=*/false);
  if (limited.exceeded()) return failure(TokenLimits::kExceeded);
  return events.result();
}

Result<void> read_records(std::string_view bytes, RecordSyntax syntax, std::size_t depth,
                          const TakeRecord& take) {
  RecordEvents events(depth, take);
  return parse_records(bytes, syntax, events);
}

Result<void> read_fields(std::string_view json, const TakeRecord& take) {
  RecordEvents events(0, take, /*field_by_field=*/true);
  return parse_records(json, RecordSyntax::kJson, events);
}

Result<Record> read_record(std::string_view bytes, RecordSyntax syntax) {
  Record found;
  TRY(read_records(bytes, syntax, 0, [&](Record& record) {
    std::swap(found, record);
    return Result<void>();
  }));
  return found;
}

bool try_read_record(io::JsonParser& parser, std::string_view text, Record& record) {
  const io::JsonValue* object = parser.parse(text);
  if (object == nullptr || !object->is(io::JsonValue::Container::kObject) ||
      object->child_count > kMostFields)
    return false;
  record.fields.clear();
  for (const io::JsonValue& field : object->children()) {
    Record::Value& value = record.fields.emplace_back(field.name, Record::Other()).second;
    if (const auto* bytes = std::get_if<std::string_view>(&field.content))
      value.emplace<std::string>(*bytes);
    if (const auto* number = std::get_if<std::uint64_t>(&field.content)) value = *number;
    if (std::holds_alternative<std::nullptr_t>(field.content)) value = nullptr;
  }
  return true;
}

}  // namespace anchor::cli
