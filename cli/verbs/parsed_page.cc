#include "cli/verbs/parsed_page.h"

#include <cstdint>
#include <utility>
#include <variant>

#include "core/base/text.h"
#include "io/text/json_bytes.h"

namespace anchor::cli {
namespace {

using Container = io::JsonValue::Container;

// An array keeps only its size.
Json without_children(const io::JsonValue& value) {
  if (value.is(Container::kArray)) return Json::array_t(value.child_count);
  if (value.is(Container::kObject)) return Json::object();
  return std::visit([](auto scalar) { return Json(scalar); }, value.content);
}

void append_json_string(std::string& text, std::string_view string) {
  if (io::is_plain_json(string)) {
    text.append(1, '"').append(string).append(1, '"');
  } else {
    text += Json(string).dump();
  }
}

}  // namespace

Json ParsedPage::parse(const std::string& text) {
  root_ = parser_.parse(text);
  if (root_ == nullptr || !root_->is(Container::kObject)) return {};
  Json fields = Json::object();
  for (const io::JsonValue& field : root_->children())
    fields[std::string(field.name)] = without_children(field);
  return fields;
}

std::span<const io::JsonValue> ParsedPage::list(std::string_view name) const {
  const io::JsonValue* list = root_ == nullptr ? nullptr : root_->field(name);
  if (list == nullptr || !list->is(Container::kArray)) return {};
  return list->children();
}

std::expected<std::string_view, Failure> bytes_in(const io::JsonValue& object, const char* name,
                                                  const char* encoding_name, std::string& buffer) {
  const io::JsonValue* field = object.field(name);
  const auto* text = field == nullptr ? nullptr : std::get_if<std::string_view>(&field->content);
  if (text == nullptr) return std::unexpected(foreign_reply(name));
  if (object.field(encoding_name) == nullptr) return *text;
  auto decoded = base64_decoded(*text);
  if (!decoded) return std::unexpected(foreign_reply(name));
  buffer = *std::move(decoded);
  return buffer;
}

void append_json(std::string& text, const io::JsonValue& value) {
  if (const auto* string = std::get_if<std::string_view>(&value.content))
    return append_json_string(text, *string);
  if (const auto* number = std::get_if<std::uint64_t>(&value.content)) {
    text += std::to_string(*number);
  } else if (std::holds_alternative<Container>(value.content)) {
    const bool is_object = value.is(Container::kObject);
    text += is_object ? '{' : '[';
    for (const io::JsonValue& child : value.children()) {
      if (&child != value.first_child) text += ',';
      if (is_object) append_json_string(text, child.name);
      if (is_object) text += ':';
      append_json(text, child);
    }
    text += is_object ? '}' : ']';
  } else {
    text += without_children(value).dump();
  }
}

}  // namespace anchor::cli
