#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <nlohmann/json.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "cli/command/context.h"
#include "cli/command/escapes.h"
#include "cli/process/failure.h"
#include "core/base/result.h"

namespace anchor::cli {

// Returns the failure for output that cannot be written, for example because the disk is full.
Failure output_failed();
// Returns the failure for a local file or directory that cannot be written.
Failure unwritable(const Error& error);

// How a verb ends: with an exit code, or with a failure that is still to be reported.
using VerbResult = std::expected<ExitCode, Failure>;

// Prints the failure on standard error and returns its exit code. --quiet omits the hint.
ExitCode report(const Failure& failure, const Context& context);
ExitCode report(const Failure& failure, Console& console, bool quiet);

// Prints a note on standard error, unless --quiet is set. `hint` says what the user can do.
void print_note(const std::string& text, const Context& context, const std::string& hint = "");

// Prints a warning on standard error, even with --quiet.
void print_warning(const std::string& text, const Context& context);

// Prints the JSON on one line. Invalid UTF-8 is replaced.
void print_json(const nlohmann::ordered_json& json, const Context& context);

enum class Color : std::uint8_t { kNone, kGreen, kYellow, kRed };

struct Cell {
  std::string text{};
  Color color = Color::kNone;
  bool right = false;  // aligned right, for numbers
};

// Tables have columns as wide as their widest cell. Colours are printed only on a terminal, without
// --no-color. Requires: all rows have the same length.
void print_table(const std::vector<std::vector<Cell>>& rows, const Context& context);
std::size_t table_width(const std::vector<std::vector<Cell>>& rows);

// Prints the fields of an object that are text or numbers, one per line.
void print_fields(const nlohmann::ordered_json& fields, const Context& context);

// Shows the progress of long work in a line of the terminal, which is redrawn and finally erased.
// Draws nothing without a terminal, with --quiet, or with --debug, whose lines it would overwrite.
class ProgressBar {
 public:
  // The console must outlive the progress bar.
  explicit ProgressBar(const Context& context)
      : console_(context.console),
        visible_(console_.error_is_terminal && !context.options.quiet && !context.options.debug) {}
  ~ProgressBar() { erase(); }
  ProgressBar(const ProgressBar&) = delete;
  ProgressBar& operator=(const ProgressBar&) = delete;

  // Requires: percent <= 100.
  void draw(std::string_view what, unsigned percent, std::string_view detail);
  // Like draw(), for `done` of `all` bytes. Draws nothing if `all` is zero, which means unknown.
  void draw_bytes(std::string_view what, std::uint64_t done, std::uint64_t all);
  // Erases the line. Call before other output is written to the terminal.
  void erase();

 private:
  Console& console_;
  const bool visible_;
  std::string drawn_;
};

}  // namespace anchor::cli
