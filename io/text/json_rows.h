// Writes and reads JSON objects from one list of their fields. The list of a struct is a function
// in its namespace, which calls `row` for each field in the order of the JSON:
//
//   void json_rows(io::Is<Point> auto& point, auto&& row) {
//     row("x", point.x);
//     row("name", point.name, io::IfEmpty::kOmit, io::Shared::kName);
//     row("length", point.length());  // a computed value is written, but not read
//   }
//
// A field is a flag, a number, a string, an enum, a struct with rows, or an optional, a list or a
// map of those. For an enum, json_words() in its namespace returns the word for each value.
#pragma once

#include <algorithm>
#include <concepts>
#include <cstdint>
#include <optional>
#include <ranges>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "io/text/json_bytes.h"
#include "io/text/json_fields.h"

namespace anchor::io {

template <typename T, typename Plain>
concept Is = std::same_as<std::remove_const_t<T>, Plain>;

// How a field is written while it is false, zero, nullopt or empty().
enum class IfEmpty : std::uint8_t { kWrite, kOmit, kNull };

namespace rows {

template <typename T>
concept Scalar = std::is_arithmetic_v<T> || std::same_as<T, std::string>;
template <typename T>
concept Optional = std::same_as<T, std::optional<typename T::value_type>>;
template <typename T>
concept Map = requires { typename T::mapped_type; };

// What a row says after its name and its value, in any order.
struct Traits {
  IfEmpty if_empty = IfEmpty::kWrite;
  Shared shared = Shared::kNever;

  explicit Traits(auto... given) { (set(given), ...); }
  void set(IfEmpty given) { if_empty = given; }
  void set(Shared given) { shared = given; }
};

template <typename T>
bool is_empty(const T& value) {
  if constexpr (requires { value.empty(); }) {
    return value.empty();
  } else if constexpr (std::is_constructible_v<bool, T>) {
    return !value;
  } else {
    return false;
  }
}

}  // namespace rows

template <typename T>
Json to_json_value(const T& value) {
  if constexpr (rows::Scalar<T>) {
    return value;
  } else if constexpr (std::is_enum_v<T>) {
    return json_words(value).at(std::to_underlying(value));
  } else if constexpr (rows::Optional<T>) {
    return value ? to_json_value(*value) : Json();
  } else if constexpr (rows::Map<T>) {
    Json object = Json::object();
    for (const auto& [name, item] : value) object[name] = to_json_value(item);
    return object;
  } else if constexpr (std::ranges::range<T>) {
    Json list = Json::array();
    for (const auto& item : value) list.push_back(to_json_value(item));
    return list;
  } else {
    Json object = Json::object();
    json_rows(value, [&](const char* name, const auto& field, auto... traits) {
      const IfEmpty if_empty = rows::Traits(traits...).if_empty;
      if (if_empty == IfEmpty::kWrite || !rows::is_empty(field)) {
        object[name] = to_json_value(field);
      } else if (if_empty == IfEmpty::kNull) {
        object[name] = nullptr;
      }
    });
    return object;
  }
}

// Returns false, and leaves `value` unchanged, if the JSON has another type. Within an object, such
// fields and missing ones keep their values, and unknown ones are ignored.
template <typename T>
bool read_json_value(const Json& json, T& value) {
  if constexpr (rows::Scalar<T>) {
    const bool fits = std::same_as<T, bool>         ? json.is_boolean()
                      : std::is_unsigned_v<T>       ? json.is_number_unsigned()
                      : std::is_floating_point_v<T> ? json.is_number()
                                                    : json.is_string();
    if (!fits) return false;
    json.get_to(value);
  } else if constexpr (std::is_enum_v<T>) {
    const auto words = json_words(value);
    const auto found = std::ranges::find(words, json.is_string() ? json.get<std::string>() : "");
    if (found == words.end()) return false;
    value = static_cast<T>(found - words.begin());
  } else if constexpr (rows::Optional<T>) {
    typename T::value_type present{};
    if (!read_json_value(json, present)) return false;
    value = std::move(present);
  } else if constexpr (rows::Map<T>) {
    if (!json.is_object()) return false;
    for (const auto& [name, item] : json.items()) read_json_value(item, value[name]);
  } else if constexpr (std::ranges::range<T>) {
    if (!json.is_array()) return false;
    for (const Json& element : json) {
      typename T::value_type item{};
      if (read_json_value(element, item)) value.insert(value.end(), std::move(item));
    }
  } else {
    if (!json.is_object()) return false;
    json_rows(value, [&]<typename Field>(const char* name, Field&& field, auto... /*traits*/) {
      if (const auto found = json.find(name); found != json.end()) read_json_value(*found, field);
      // Larger times would overflow a Duration.
      if constexpr (std::same_as<Field, std::uint64_t&>) {
        if (std::string_view(name).ends_with("_ms")) field = std::min(field, kLastNumber);
      }
    });
  }
  return true;
}

// Adds the fields within a T whose rows are shared. `prefix` is the path of the T, with its dot.
template <typename T>
void add_shared_fields(const std::string& prefix, std::vector<SharedField>& fields) {
  if constexpr (rows::Scalar<T> || std::is_enum_v<T> || rows::Map<T>) {
    return;
  } else if constexpr (rows::Optional<T> || std::ranges::range<T>) {
    add_shared_fields<typename T::value_type>(prefix, fields);
  } else {
    const T any{};
    json_rows(any, [&]<typename Field>(const char* name, const Field& /*field*/, auto... traits) {
      const Shared shared = rows::Traits(traits...).shared;
      if (shared != Shared::kNever) fields.push_back({prefix + name, shared});
      add_shared_fields<Field>(prefix + name + ".", fields);
    });
  }
}

}  // namespace anchor::io
