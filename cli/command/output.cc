#include "cli/command/output.h"

#include <algorithm>
#include <cstddef>

#include "core/base/assert.h"
#include "core/base/text.h"

namespace anchor::cli {
namespace {

// Returns the number of characters, which is the width on a terminal without wide characters.
std::size_t width_of(std::string_view text) {
  return static_cast<std::size_t>(std::ranges::count_if(
      text, [](char c) { return (static_cast<unsigned char>(c) & 0xc0) != 0x80; }));
}

std::string_view escape_of(Color color) {
  switch (color) {
    case Color::kGreen:
      return "\033[32m";
    case Color::kYellow:
      return "\033[33m";
    case Color::kRed:
      return "\033[31m";
    case Color::kNone:
      break;
  }
  return "";
}

std::string painted(const Cell& cell, bool color) {
  if (!color || cell.color == Color::kNone) return cell.text;
  return std::string(escape_of(cell.color)) + cell.text + "\033[0m";
}

constexpr std::string_view kGap = "  ";  // between columns

std::vector<std::size_t> column_widths(const std::vector<std::vector<Cell>>& rows) {
  std::vector<std::size_t> widths(rows.empty() ? 0 : rows[0].size());
  for (const auto& row : rows) {
    ANCHOR_ASSERT(row.size() == widths.size());
    for (std::size_t i = 0; i < row.size(); ++i) {
      widths[i] = std::max(widths[i], width_of(row[i].text));
    }
  }
  return widths;
}

constexpr unsigned kBarWidth = 30;
// Moves to the start of the line and clears it (ECMA-48: CR, EL).
constexpr std::string_view kEraseLine = "\r\033[K";

}  // namespace

Failure unwritable(const Error& error) {
  return {ExitCode::kLocalFile, error.message,
          "is there enough space, and do you have write permission?"};
}

Failure output_failed() {
  return {ExitCode::kFailed, "cannot write to standard output", "is its disk full?"};
}

ExitCode report(const Failure& failure, const Context& context) {
  return report(failure, context.console, context.options.quiet);
}

ExitCode report(const Failure& failure, Console& console, bool quiet) {
  console.error << "anchorctl: " << printable(failure.cause) << "\n";
  if (!failure.hint.empty() && !quiet)
    console.error << "hint: " << for_terminal(failure.hint) << "\n";
  return failure.code;
}

void print_note(const std::string& text, const Context& context, const std::string& hint) {
  if (context.options.quiet) return;
  context.console.error << "note: " << printable(text) << "\n";
  if (!hint.empty()) context.console.error << "hint: " << for_terminal(hint) << "\n";
}

void print_warning(const std::string& text, const Context& context) {
  context.console.error << "warning: " << printable(text) << "\n";
}

void print_json(const nlohmann::ordered_json& json, const Context& context) {
  write_json_text(
      json.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace) + "\n",
      context.console);
}

std::size_t table_width(const std::vector<std::vector<Cell>>& rows) {
  std::size_t width = 0;
  for (const std::size_t column : column_widths(rows)) width += column + kGap.size();
  return width - std::min(width, kGap.size());
}

void print_table(const std::vector<std::vector<Cell>>& rows, const Context& context) {
  const Console& console = context.console;
  const bool color = console.color && console.out_is_terminal && !context.options.no_color;
  const std::vector<std::size_t> widths = column_widths(rows);
  for (const auto& row : rows) {
    std::string line;
    for (std::size_t i = 0; i < row.size(); ++i) {
      const std::string padding(widths[i] - width_of(row[i].text), ' ');
      if (i > 0) line += kGap;
      line += row[i].right ? padding + painted(row[i], color) : painted(row[i], color) + padding;
    }
    line.erase(line.find_last_not_of(' ') + 1);
    console.out << line << "\n";
  }
}

void ProgressBar::draw(std::string_view what, unsigned percent, std::string_view detail) {
  ANCHOR_ASSERT(percent <= 100);
  if (!visible_) return;
  const unsigned full = kBarWidth * percent / 100;
  std::string line(what);
  line.append(" [").append(full, '#').append(kBarWidth - full, '.').append("] ");
  line.append(std::to_string(percent)).append("%  ").append(detail);
  if (line == drawn_) return;
  drawn_ = line;
  console_.error << kEraseLine << line << std::flush;
}

void ProgressBar::draw_bytes(std::string_view what, std::uint64_t done, std::uint64_t all) {
  if (all == 0 || done > all) return;
  const auto mebibytes = [](std::uint64_t bytes) { return grouped(bytes >> 20); };
  draw(what, static_cast<unsigned>(100 * done / all),
       mebibytes(done) + " of " + mebibytes(all) + " MiB");
}

void ProgressBar::erase() {
  if (!drawn_.empty()) console_.error << kEraseLine << std::flush;
  drawn_.clear();
}

void print_fields(const nlohmann::ordered_json& fields, const Context& context) {
  std::vector<std::vector<Cell>> rows;
  for (const auto& [name, value] : fields.items()) {
    if (value.is_structured()) continue;
    rows.push_back(
        {{name}, {value.is_string() ? printable(value.get<std::string>()) : value.dump()}});
  }
  print_table(rows, context);
}

}  // namespace anchor::cli
