#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "cli/command/arguments.h"
#include "cli/command/context.h"
#include "cli/undo/key_versions.h"

// Shows how a value has changed. A terminal gets only the parts that differ, and is told of
// everything else that is left out.
namespace anchor::cli::undo {

// Declares --lines, which selects differences by lines in a pipe. A terminal always gets them.
void declare_by_lines(Arguments& arguments, bool& by_lines);

// Returns whether a verb that changes keys shows their values without being asked to. The log of a
// CI job must not get secrets, even if the job has a terminal.
inline bool shows_values_unasked(bool yes, const Console& console) {
  return console.in_is_terminal && console.out_is_terminal && !yes;
}
void declare_show_values(Arguments& arguments, bool& shows_values);

// The two values of a key. A value is nullopt if the key did not exist.
struct ValuePair {
  std::optional<std::string_view> before{};
  std::optional<std::string_view> after{};

  // Returns whether both are text, and one has several lines.
  bool has_lines() const;
};

// Returns a value for one line. On a terminal, a long one is cut to the part from its first to its
// last difference with `other`.
std::string value_cell(std::string_view value, std::optional<std::string_view> other,
                       const Console& console);

// Prints the removed and the added lines, each with two unchanged ones around it.
void print_changed_lines(const ValuePair& values, const Context& context);

// Prints the action and the key, and no value.
void print_action(const Difference& difference, const Console& console);
// Prints a line with '-' for `before`, and one with '+' for `after`. On a terminal, and with
// `by_lines`, a value of several lines gets a line for its key and then those that differ.
void print_difference(const Difference& difference, bool by_lines, const Context& context);

}  // namespace anchor::cli::undo
