// What a report is made from.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "io/diagnosis/record/record.h"
#include "io/text/json_fields.h"

namespace anchor::cli {

// A member whose record could not be read.
struct MissingRecord {
  enum class Why : std::uint8_t { kUnreachable, kKeepsNone, kDenied, kFailed };

  std::string member{};  // empty if only its address or directory is known
  Why why = Why::kFailed;
  std::string cause{};  // may have addresses and paths
};

struct Evidence {
  record::Period period{};
  std::vector<record::Record> records{};
  std::vector<MissingRecord> missing{};
  std::vector<std::string> notes{};            // on the sources and the clocks
  std::map<std::string, io::Json> statuses{};  // by member
};

}  // namespace anchor::cli
