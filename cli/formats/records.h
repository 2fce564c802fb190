#pragma once

#include <cstdint>
#include <functional>
#include <istream>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "core/base/result.h"
#include "io/text/json_parser.h"

namespace anchor::cli {

// The fields of a JSON or MessagePack object, without the contents of nested objects and arrays.
struct Record {
  struct Other {};  // a boolean, a negative or fractional number, an array or an object
  using Value = std::variant<std::nullptr_t, std::string, std::uint64_t, Other>;

  // Returns null if there is no such field. Ignores the case of names, as Go's JSON library does.
  const Value* find(const char* name) const;
  // Return nullopt if the field is missing or has another type.
  std::optional<std::string_view> text(const char* name) const;
  std::optional<std::uint64_t> number(const char* name) const;

  std::vector<std::pair<std::string, Value>> fields;
};

enum class RecordSyntax : std::uint8_t { kJson, kMessagePack };
using TakeRecord = std::function<Result<void>(Record&)>;

// Parses one JSON value, and leaves the rest of the input unread. Calls `take` for each object at
// `depth`, where the value itself has depth 0. Any other value at that depth is an error. Only one
// record is in memory at a time, and deep nesting is refused.
Result<void> read_records(std::istream& input, std::size_t depth, const TakeRecord& take);
// Does the same for a value that fills `bytes`.
Result<void> read_records(std::string_view bytes, RecordSyntax syntax, std::size_t depth,
                          const TakeRecord& take);
// Parses a JSON object with any number of fields, and passes them to `take` in parts.
Result<void> read_fields(std::string_view json, const TakeRecord& take);
// Parses a single object.
Result<Record> read_record(std::string_view bytes, RecordSyntax syntax);

// Does the same much faster, but only returns whether the text is a JSON object that it accepts.
bool try_read_record(io::JsonParser& parser, std::string_view text, Record& record);

}  // namespace anchor::cli
