#include "server/api/json_body.h"

#include <algorithm>
#include <cctype>
#include <cmath>
#include <functional>
#include <set>
#include <utility>
#include <vector>

#include "core/base/text.h"
#include "io/text/json_bytes.h"
#include "server/options/written_text.h"

namespace anchor::server {
namespace {

using Json = nlohmann::json;

// Accepts JSON, and the type that `curl -d` sends by default, since no request here is a form.
bool acceptable_type(const io::HttpRequest& request) {
  const auto header = request.header("Content-Type");
  if (!header) return true;
  const std::string_view type = io::without_trailing_space(header->substr(0, header->find(';')));
  return io::equals_ignoring_case(type, "application/json") ||
         io::equals_ignoring_case(type, "application/x-www-form-urlencoded");
}

Json as_json(const io::JsonValue& value) {
  if (!std::holds_alternative<io::JsonValue::Container>(value.content))
    return std::visit([](auto scalar) { return Json(scalar); }, value.content);
  Json json = value.is(io::JsonValue::Container::kArray) ? Json::array() : Json::object();
  for (const io::JsonValue& child : value.children())
    (json.is_array() ? json.emplace_back() : json[child.name]) = as_json(child);
  return json;
}

// Returns the start of a value, to identify it in an error.
std::string shown(const Json& value) {
  constexpr std::size_t kShownBytes = 40;
  std::string text = value.dump(-1, ' ', false, Json::error_handler_t::replace);
  if (text.size() <= kShownBytes) return text;
  std::size_t end = kShownBytes;
  while (!valid_utf8(std::string_view(text).substr(0, end))) --end;
  return text.substr(0, end) + "...";
}

// --- The text of a body -------------------------------------------------------------------------

// No request needs more levels of arrays and objects. The library copies and prints values
// recursively, so that many levels would overflow the stack.
constexpr int kDeepest = io::JsonParser::kDeepest;

// Observes the parser to find what it should not accept: values that are nested too deeply, and
// several fields with one name. The parser uses the last of these, but the client may have meant
// the first.
struct ParserWatch {
  bool too_deep = false;
  std::vector<std::set<std::string>> open{};  // the names in each object that has not ended
  std::optional<std::string> repeated{};

  // Returns whether the parser keeps the value.
  bool operator()(int depth, Json::parse_event_t event, const Json& parsed) {
    too_deep = too_deep || depth > kDeepest;
    if (too_deep) return false;
    if (event == Json::parse_event_t::object_start) open.emplace_back();
    if (event == Json::parse_event_t::object_end) open.pop_back();
    if (event == Json::parse_event_t::key) {
      const auto& key = parsed.get_ref<const std::string&>();
      if (!open.back().insert(key).second && !repeated) repeated = key;
    }
    return true;
  }
};

bool in_word(char c) {
  return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_' || c == '.' || c == '-';
}

// Returns the start of the string that ends at `offset`, or of the word there.
std::size_t token_start(std::string_view text, std::size_t offset) {
  std::size_t start = offset;
  if (text[offset] == '"') {
    do {
      const std::size_t quote = start == 0 ? std::string_view::npos : text.rfind('"', start - 1);
      if (quote == std::string_view::npos) return offset;
      start = quote;
    } while (start > 0 && text[start - 1] == '\\');
  }
  while (in_word(text[offset]) && start > 0 && in_word(text[start - 1])) --start;
  return start;
}

std::string_view token_at(std::string_view text, std::size_t start, std::size_t last) {
  std::size_t end = last + character_at(text, last).size();
  while (in_word(text[last]) && end < text.size() && in_word(text[end])) ++end;
  return text.substr(start, end - start);
}

// Describes what is wrong with the text if the parser has stopped at `offset`.
std::string fault_at(std::string_view text, std::size_t offset) {
  if (offset >= text.size()) {
    return place_in(text, text.size()) + ": the text ends before the JSON value is complete";
  }
  const std::string place = place_in(text, offset) + ": ";
  if (std::string known = lookalike(character_at(text, offset)); !known.empty()) {
    return place + known;
  }
  const char found = text[offset];
  if (found == '\'') return place + "strings and names need double quotes, not '";
  if (found == '/' || found == '#') return place + "comments are not allowed in JSON";
  if (found == '\n' || found == '\r') {
    return place + R"(a string is not closed at the end of its line; a line break in it is \n)";
  }
  if (static_cast<unsigned char>(found) < ' ') {
    return place + R"(a control character in a string must be escaped, as in \t)";
  }
  if (offset > 0 && text[offset - 1] == '\\') {
    return place + in_quotes(text.substr(offset - 1, 2)) +
           R"( is not an escape sequence; a backslash is \\)";
  }
  const std::size_t last = text.find_last_not_of(" \t\r\n", offset == 0 ? 0 : offset - 1);
  if ((found == ']' || found == '}') && last != std::string_view::npos && text[last] == ',') {
    return place + "extra comma before " + in_quotes(text.substr(offset, 1));
  }
  const std::size_t start = token_start(text, offset);
  std::string unexpected =
      place_in(text, start) + ": unexpected " + in_quotes(token_at(text, start, offset));
  if (found == '"') return unexpected + "; a comma or a colon may be missing before it";
  if (std::isalpha(static_cast<unsigned char>(text[start])) != 0) {
    return unexpected + "; only numbers, true, false and null are written without double quotes";
  }
  return unexpected;
}

}  // namespace

Result<Json> parse_json_body(std::string_view bytes) {
  const std::string invalid = "the body is not valid JSON: ";
  const auto text = read_written_text(bytes);
  if (!text) return failure(invalid + text.error().message);
  ParserWatch watch;
  try {
    Json json = Json::parse(*text, std::ref(watch));
    if (watch.too_deep) {
      return failure("the body has more than " + std::to_string(kDeepest) +
                     " levels of arrays and objects");
    }
    if (!watch.repeated) return json;
  } catch (const Json::parse_error& error) {
    // The number of bytes that were read, including the wrong one.
    return failure(invalid + fault_at(*text, std::max<std::size_t>(error.byte, 1) - 1));
  } catch (const Json::out_of_range& error) {
    const std::string_view what = error.what();
    const std::size_t quote = what.find('\'');
    const std::string_view number = what.substr(quote + 1, what.rfind('\'') - quote - 1);
    return failure(invalid + place_in(*text, text->find(number)) + ": the number " +
                   std::string(number) + " is too large");
  }
  return failure("the field " + in_quotes(*watch.repeated) + " is given twice");
}

JsonFields::JsonFields(const io::JsonValue& object, std::string where,
                       std::unique_ptr<io::JsonParser> owner)
    : owner_(std::move(owner)), where_(std::move(where)) {
  if (object.is(io::JsonValue::Container::kObject)) {
    untaken_.reserve(object.child_count);
    for (const io::JsonValue& field : object.children()) untaken_.push_back(&field);
    return;
  }
  error_ = bad_request((where_.empty() ? "the body" : where_.substr(0, where_.size() - 1)) +
                       " is not a JSON object: " + shown(as_json(object)));
}

bool JsonFields::has(const char* name) const {
  return std::ranges::count(untaken_, std::string_view(name), &io::JsonValue::name) > 0;
}

std::string JsonFields::named(std::string_view name) const {
  return "the field '" + where_ + std::string(name) + "'";
}

void JsonFields::allow_null(const char* name) {
  std::erase_if(untaken_, [&](const io::JsonValue* field) {
    return field->name == name && std::holds_alternative<std::nullptr_t>(field->content);
  });
}

std::string JsonFields::text(const char* name) {
  if (!has(name)) fail(named(name) + " is missing");
  return optional_text(name);
}

std::string JsonFields::optional_text(const char* name) {
  const io::JsonValue* value = take(name);
  if (value == nullptr) return {};
  if (const auto* text = std::get_if<std::string_view>(&value->content)) return std::string(*text);
  fail(named(name) + " is not a string: " + shown(as_json(*value)));
  return {};
}

bool JsonFields::flag(const char* name) {
  const io::JsonValue* value = take(name);
  if (value == nullptr) return false;
  if (const auto* flag = std::get_if<bool>(&value->content)) return *flag;
  fail(named(name) + " is neither true nor false: " + shown(as_json(*value)));
  return false;
}

std::uint64_t JsonFields::number(const char* name, std::uint64_t most) {
  if (!has(name)) fail(named(name) + " is missing");
  return optional_number(name, most).value_or(0);
}

std::optional<std::uint64_t> JsonFields::optional_number(const char* name, std::uint64_t most) {
  const io::JsonValue* value = take(name);
  if (value == nullptr) return std::nullopt;
  const auto* integer = std::get_if<std::uint64_t>(&value->content);
  if (integer != nullptr && *integer <= most) return *integer;
  // Some languages write whole numbers with a fraction, such as "3.0".
  if (std::holds_alternative<double>(value->content)) {
    const double number = std::get<double>(value->content);
    const bool whole =
        number >= 0 && number <= double{io::kLastNumber} && std::trunc(number) == number;
    if (whole) return static_cast<std::uint64_t>(number);
  }
  fail(named(name) + " is not a whole number from 0 to " + std::to_string(most) + ": " +
       shown(as_json(*value)));
  return std::nullopt;
}

std::optional<std::string> JsonFields::bytes(const char* name, const char* encoding_name) {
  if (!has(name)) return std::nullopt;
  std::string value = optional_text(name);
  const std::string encoding = optional_text(encoding_name);
  if (encoding.empty()) return value;
  if (encoding != "base64") fail(named(encoding_name) + " must be base64, not " + shown(encoding));
  auto decoded = base64_decoded(value);
  if (!decoded) fail(named(name) + " is not base64: " + shown(value));
  return decoded.value_or("");
}

std::span<const io::JsonValue> JsonFields::array(const char* name) {
  const io::JsonValue* value = take(name);
  if (value == nullptr) return {};
  if (value->is(io::JsonValue::Container::kArray)) return value->children();
  fail(named(name) + " is not an array: " + shown(as_json(*value)));
  return {};
}

const io::JsonValue* JsonFields::take(const char* name) {
  const auto found = std::ranges::find(untaken_, std::string_view(name), &io::JsonValue::name);
  if (found == untaken_.end()) return nullptr;
  const io::JsonValue* value = *found;
  untaken_.erase(found);
  if (!std::holds_alternative<std::nullptr_t>(value->content)) return value;
  fail(named(name) + " is null");
  return nullptr;
}

void JsonFields::fail(const std::string& message) {
  if (!error_) error_ = bad_request(message);
}

void JsonFields::check(const char* name, const Result<void>& sound) {
  if (!sound) fail(named(name) + ": " + sound.error().message);
}

void JsonFields::too_large(const char* name, const std::string& message) {
  if (error_) return;
  error_ = server::too_large(named(name) + ": " + message);
}

std::optional<ApiError> JsonFields::error() {
  if (!untaken_.empty()) {
    fail("the field " +
         in_quotes(where_ +
                   std::string(std::ranges::min(untaken_, {}, &io::JsonValue::name)->name)) +
         " is unknown");
  }
  return std::move(error_);
}

std::expected<JsonFields, ApiError> read_json_body(const io::HttpRequest& request) {
  if (!acceptable_type(request)) {
    return std::unexpected(unsupported_content("the body must be application/json"));
  }
  auto parser = std::make_unique<io::JsonParser>();
  const io::JsonValue* body = parser->parse(request.body.empty() ? "{}" : request.body.text());
  if (body == nullptr) {
    // The slower parser explains the mistake, or converts an unusual text such as UTF-16.
    auto json = parse_json_body(request.body.text());
    if (!json) return std::unexpected(bad_request(std::move(json.error().message)));
    body = parser->parse(json->dump());
  }
  if (body == nullptr) return std::unexpected(bad_request("the body is not valid JSON"));
  return JsonFields(*body, {}, std::move(parser));
}

}  // namespace anchor::server
