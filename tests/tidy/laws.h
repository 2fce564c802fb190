#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "tests/tidy/source.h"

namespace anchor::tidy {

// The exceptions from the rules: each allows one file to use one banned name or header ("thing").
// Unused exceptions are reported.
class Exceptions {
 public:
  // Reads lines of the form `path thing reason`. Lines that start with '#' are comments. The thing
  // `*` allows everything.
  Exceptions(std::string list_path, std::string_view text, Findings& findings);

  // Returns whether the file may use the thing, and marks the exception as used.
  bool allow(const std::string& path, const std::string& thing);
  // Call after all checks.
  void report_unused(Findings& findings) const;

 private:
  struct Exception {
    std::size_t line = 0;
    bool used = false;
  };
  std::string list_path_;
  std::map<std::pair<std::string, std::string>, Exception> exceptions_;
};

// Checks that core, proto and sim are deterministic: they must not read a clock, create random
// numbers without a given seed, start threads, do I/O, iterate over unordered containers, order by
// pointers or use floating point.
Findings check_purity(const Tree& tree, Exceptions& exceptions);

// Checks which parts of anchor and which libraries each folder includes, that each source file
// includes its own header first, and that no two headers share a name.
Findings check_includes(const Tree& tree, Exceptions& exceptions);

// Checks that each source file of the larger parts is in a folder whose includes are checked.
Findings check_layers(const Tree& tree);

// Returns the header that this line includes, with its marks: `<vector>` or
// `"core/replica/replica.h"`. Returns "" if the line is not an #include. `code_line` is the line in
// Source::code, `text_line` the same line in Source::text.
std::string included_by(std::string_view code_line, std::string_view text_line);

}  // namespace anchor::tidy
