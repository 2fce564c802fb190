#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "core/base/bytes.h"
#include "core/base/text.h"

namespace anchor::io {

// The largest integer that every JSON parser reads exactly. Ids and revisions do not exceed it.
inline constexpr std::uint64_t kLastNumber = (std::uint64_t{1} << 53) - 1;

// Sets a member of a JSON object, of any library, to bytes: to a string if they are UTF-8, else to
// base64, with "base64" in the member `encoding_name`.
template <typename Json>
void put_bytes(Json& json, const char* name, const char* encoding_name, std::string_view bytes) {
  if (valid_utf8(bytes)) {
    json[name] = bytes;
  } else {
    json[name] = base64(as_bytes(bytes));
    json[encoding_name] = "base64";
  }
}

// Appends the same to a JSON text: `"name":"...",` with its comma. For large amounts of data.
void append_bytes(std::string& json, std::string_view name, std::string_view encoding_name,
                  std::string_view bytes);

// Returns whether all bytes are ASCII and need no escape in a JSON string.
bool is_plain_json(std::string_view bytes);

}  // namespace anchor::io
