#pragma once

#include <expected>
#include <span>
#include <string>
#include <string_view>

#include "cli/http/answer.h"
#include "io/text/json_parser.h"

namespace anchor::cli {

// A page of the HTTP API's list. A tree of nlohmann::json would take most of a list's time.
class ParsedPage {
 public:
  // Replaces the page. Returns its fields, as KeyPages::Skim does; null if the text is no object.
  Json parse(const std::string& text);

  // Returns no elements if the page has no such list. They are valid until the next parse().
  std::span<const io::JsonValue> list(std::string_view name) const;

 private:
  io::JsonParser parser_;
  const io::JsonValue* root_ = nullptr;
};

// Like bytes_in() of nlohmann::json. The result may point into `buffer`.
std::expected<std::string_view, Failure> bytes_in(const io::JsonValue& object, const char* name,
                                                  const char* encoding_name, std::string& buffer);

// Appends the text that nlohmann::json would write for the value.
void append_json(std::string& text, const io::JsonValue& value);

}  // namespace anchor::cli
