#include "io/text/json_parser.h"

#include <simdjson.h>

#include <algorithm>
#include <vector>

namespace anchor::io {
namespace {

// Calls `visit` with the name and the value of each child.
template <typename Visit>
void for_each_child(simdjson::dom::element parent, const Visit& visit) {
  if (parent.is_array()) {
    for (const simdjson::dom::element child : simdjson::dom::array(parent)) visit({}, child);
  } else if (parent.is_object()) {
    for (const auto field : simdjson::dom::object(parent)) visit(field.key, field.value);
  }
}

std::size_t count_values(simdjson::dom::element value) {
  std::size_t count = 1;
  for_each_child(
      value, [&](std::string_view, simdjson::dom::element child) { count += count_values(child); });
  return count;
}

decltype(JsonValue::content) content_of(simdjson::dom::element value) {
  if (value.is_string()) return std::string_view(value);
  if (value.is_object()) return JsonValue::Container::kObject;
  if (value.is_array()) return JsonValue::Container::kArray;
  if (value.is_uint64()) return static_cast<std::uint64_t>(value);
  if (value.is_int64()) return static_cast<std::int64_t>(value);
  if (value.is_double()) return static_cast<double>(value);
  if (value.is_bool()) return static_cast<bool>(value);
  return nullptr;
}

}  // namespace

struct JsonParser::Memory {
  simdjson::dom::parser parser;
  std::vector<JsonValue> values;  // reserved before it is filled, so that pointers stay valid
  std::vector<std::string_view> names;

  bool repeats_name(std::span<const JsonValue> fields) {
    names.clear();
    for (const JsonValue& field : fields) names.push_back(field.name);
    std::ranges::sort(names);
    return std::ranges::adjacent_find(names) != names.end();
  }

  // Adds all descendants of `from`, with siblings next to each other. Returns whether they are
  // acceptable.
  bool add_children(simdjson::dom::element from, JsonValue& to, int depth) {
    std::size_t next = values.size();
    for_each_child(from, [&](std::string_view name, simdjson::dom::element child) {
      values.push_back({name, content_of(child)});
    });
    to.first_child = values.data() + next;
    to.child_count = values.size() - next;
    bool acceptable = depth <= kDeepest && !(from.is_object() && repeats_name(to.children()));
    for_each_child(from, [&](std::string_view, simdjson::dom::element child) {
      acceptable = acceptable && add_children(child, values[next++], depth + 1);
    });
    return acceptable;
  }
};

JsonParser::JsonParser() : memory_(std::make_unique<Memory>()) {}
JsonParser::~JsonParser() = default;

const JsonValue* JsonParser::parse(std::string_view text) {
  simdjson::dom::element root;
  if (text.empty() ||
      memory_->parser.parse(text.data(), text.size()).get(root) != simdjson::SUCCESS)
    return nullptr;
  std::vector<JsonValue>& values = memory_->values;
  values.clear();
  values.reserve(count_values(root));
  values.push_back({{}, content_of(root)});
  return memory_->add_children(root, values.front(), 0) ? &values.front() : nullptr;
}

}  // namespace anchor::io
