#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/result.h"
#include "io/http/http_message.h"
#include "io/text/json_parser.h"
#include "server/requests/api_errors.h"

namespace anchor::server {

// Parses the JSON of a request's body, in UTF-8 or UTF-16. An error names the line, the column, the
// text that is wrong and, where it is known, the mistake. It is also an error if an object has two
// fields of one name.
Result<nlohmann::json> parse_json_body(std::string_view bytes);

// Takes the fields of a client's JSON object one by one. The first error is kept until error()
// returns it; values that are taken after it are meaningless.
class JsonFields {
 public:
  // `where` precedes the names of fields in errors, such as "success[0]."; empty for a body.
  // `owner` is kept alive; without one, the object's parser must outlive this.
  explicit JsonFields(const io::JsonValue& object, std::string where = {},
                      std::unique_ptr<io::JsonParser> owner = nullptr);

  bool has(const char* name) const;

  // Treats a null field as a missing one. Without this call a null field is an error: clients
  // should omit a field that has no value.
  void allow_null(const char* name);

  // A missing field is an error.
  std::string text(const char* name);
  std::string optional_text(const char* name);
  bool flag(const char* name);
  // Numbers must be below 2^53, since JSON parsers may not hold larger ones exactly.
  std::uint64_t number(const char* name, std::uint64_t most = io::kLastNumber);
  std::optional<std::uint64_t> optional_number(const char* name,
                                               std::uint64_t most = io::kLastNumber);
  // Returns text, decoded from base64 if the field `encoding_name` says so; nullopt if missing.
  std::optional<std::string> bytes(const char* name, const char* encoding_name);
  // Returns an empty array if the field is missing.
  std::span<const io::JsonValue> array(const char* name);

  void fail(const std::string& message);
  void check(const char* name, const Result<void>& sound);
  // Adds an error with status 413.
  void too_large(const char* name, const std::string& message);

  // Returns the first error; nullopt if there is none. A field that was not taken is an error, so
  // call this after all known fields have been taken.
  std::optional<ApiError> error();

 private:
  std::string named(std::string_view name) const;
  // Returns null if the field is missing or null.
  const io::JsonValue* take(const char* name);

  std::unique_ptr<io::JsonParser> owner_;
  std::vector<const io::JsonValue*> untaken_;
  std::string where_;
  std::optional<ApiError> error_;
};

// Reads a request's body as a JSON object. An empty body is an object without fields.
std::expected<JsonFields, ApiError> read_json_body(const io::HttpRequest& request);

}  // namespace anchor::server
