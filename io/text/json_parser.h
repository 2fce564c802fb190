#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string_view>
#include <variant>

namespace anchor::io {

// A parsed JSON value. It points into the memory of its parser.
struct JsonValue {
  enum class Container : std::uint8_t { kArray, kObject };

  bool is(Container kind) const {
    const auto* container = std::get_if<Container>(&content);
    return container != nullptr && *container == kind;
  }
  // Returns the elements of an array or the fields of an object.
  std::span<const JsonValue> children() const { return {first_child, child_count}; }
  // Returns null if there is no such field.
  const JsonValue* field(std::string_view wanted) const {
    for (const JsonValue& child : children()) {
      if (child.name == wanted) return &child;
    }
    return nullptr;
  }

  std::string_view name;  // of a field in an object
  // std::int64_t holds only negative numbers.
  std::variant<std::nullptr_t, bool, std::uint64_t, std::int64_t, double, std::string_view,
               Container>
      content;
  const JsonValue* first_child = nullptr;
  std::size_t child_count = 0;
};

// Parses JSON with simdjson, for large amounts of data: it needs no allocation for each value. It
// does not say what is wrong with a text; nlohmann::json can, if a caller needs that.
class JsonParser {
 public:
  // Maximum number of arrays and objects around a value.
  static constexpr int kDeepest = 32;

  JsonParser();
  ~JsonParser();
  JsonParser(const JsonParser&) = delete;
  JsonParser& operator=(const JsonParser&) = delete;

  // Returns the value, which is valid until the next call. Returns null if the text is not JSON in
  // UTF-8, is nested too deeply, repeats a field, or has an integer of more than 64 bits.
  const JsonValue* parse(std::string_view text);

 private:
  struct Memory;
  std::unique_ptr<Memory> memory_;
};

}  // namespace anchor::io
