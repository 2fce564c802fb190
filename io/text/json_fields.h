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

// What a file for a bug report may contain of a field.
enum class Shared : std::uint8_t {
  kNever,
  kNumber,  // or flag
  kName,    // an id or a version
  kWord,    // one of a few fixed words
};
struct SharedField {
  std::string path;  // "peers.id", for example
  Shared as;
};

}  // namespace anchor::io
