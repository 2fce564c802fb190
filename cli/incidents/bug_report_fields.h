// Decides what may leave the operator's machine in a file for a bug report. Whatever is not listed
// stays out, so a field that a later server adds is private until someone lists it.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "io/diagnosis/record/record.h"
#include "io/text/json_fields.h"

namespace anchor::cli {

// Numbers the clients in the order in which they appear. A pseudonym is not computed from the name,
// so guessing names does not reverse it.
class Pseudonyms {
 public:
  // Returns "client-1", for example. `kind` is "user", "certificate" or "address".
  const std::string& of(const std::string& kind, const std::string& name);

 private:
  std::map<std::pair<std::string, std::string>, std::string> given_;
};

// Each returns the part of its argument that the file may have.
io::Json allowed_status(const io::Json& status);
io::Json allowed_event(const record::Event& event, Pseudonyms& pseudonyms);
// Returns the value, true if only its presence may be told, or null.
io::Json allowed_option(std::string_view name, const std::string& value);
// Returns the text if it is a level, a role, a verdict or another fixed word; otherwise "".
std::string allowed_word(const std::string& text);
// `series` is a metric's name with its labels.
bool is_allowed_series(std::string_view series);

// Returns all listed names, which docs/reference/bug-report-file.md must have too.
std::vector<std::string_view> allowed_names();

}  // namespace anchor::cli
