#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>

namespace anchor::io {

using Json = nlohmann::ordered_json;

// Return a field's value; an empty string, zero or an empty list if the field is missing or has
// another type.
std::string text_in(const Json& object, const char* name);
std::uint64_t number_in(const Json& object, const char* name);
const Json& list_in(const Json& object, const char* name);

}  // namespace anchor::io
