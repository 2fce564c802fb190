#include "cli/formats/csv.h"

#include <algorithm>
#include <optional>
#include <sstream>
#include <vector>

#include "core/base/text.h"

namespace anchor::cli {
namespace {

using CsvRow = std::vector<std::string>;

constexpr int kEndOfText = std::char_traits<char>::eof();

// Reads a field after its opening quote, including the closing one.
Result<void> read_quoted_field(std::streambuf& text, std::string& field) {
  for (int next = text.sbumpc(); next != kEndOfText; next = text.sbumpc()) {
    if (next == '"' && text.sgetc() != '"') return {};
    if (next == '"') text.sbumpc();
    field += static_cast<char>(next);
  }
  return failure("a quoted field has no closing quote");
}

Result<CsvRow> read_csv_row(std::streambuf& text, char separator) {
  constexpr std::size_t kMostColumns = 16'384;
  CsvRow row(1);
  bool quoted = false;
  while (row.size() <= kMostColumns) {
    const int next = text.sbumpc();
    if (next == '\r' && text.sgetc() == '\n') text.sbumpc();
    if (next == '\r' || next == '\n' || next == kEndOfText) return row;
    if (next == separator) {
      row.emplace_back();
      quoted = false;
    } else if (quoted) {
      return failure("text follows a closing quote; write a quote within a field as \"\"");
    } else if (next == '"' && row.back().empty()) {
      quoted = true;
      TRY(read_quoted_field(text, row.back()));
    } else {
      row.back() += static_cast<char>(next);
    }
  }
  return failure("the row has more than 16,384 columns");
}

// Returns the number of fields, without empty ones at the end, which spreadsheets add.
std::size_t used_width(const CsvRow& row) {
  std::size_t width = row.size();
  while (width > 0 && row[width - 1].empty()) --width;
  return width;
}

struct CsvColumns {
  std::size_t key = 0;
  std::size_t value = 1;
  std::size_t count = 2;
  bool named = false;
};

// Returns nullopt if the row is not a header.
std::optional<CsvColumns> header_columns(const CsvRow& row) {
  const auto column = [&](std::string_view name) -> std::size_t {
    const auto matches = [&](const std::string& field) {
      return lower_case(trimmed(field)) == name;
    };
    return std::ranges::find_if(row, matches) - row.begin();
  };
  const CsvColumns columns{column("key"), column("value"), used_width(row), true};
  if (columns.key == row.size() || columns.value == row.size()) return std::nullopt;
  return columns;
}

// Returns the separator with which the text has a header, or else two columns in most rows.
Result<char> find_separator(std::string_view start) {
  std::string best;
  int best_rows = 1;
  for (const char separator : {',', ';', '\t', '|'}) {
    // The last row may be cut off. The quote ends its last field.
    std::stringbuf text(std::string(start) + "\n\"");
    int rows = 0;
    while (text.sgetc() != kEndOfText) {
      const auto row = read_csv_row(text, separator);
      if (!row) break;
      if (rows == 0 && header_columns(*row)) return separator;
      if (row->size() >= 2 && !row->front().empty() && used_width(*row) <= 2) ++rows;
    }
    if (rows > best_rows) best.clear();
    if (rows >= best_rows) best += separator;
    best_rows = std::max(best_rows, rows);
  }
  if (best.size() <= 1) return best.empty() ? ',' : best.front();
  return failure("the separator could be any of " + in_quotes(best) +
                 "; add a header line, such as key" + best.back() + "value");
}

// After '+', '-' or '@', a function needs '(', and a link to a program or file '|' or '!'.
bool needs_guard(std::string_view cell) {
  cell.remove_prefix(std::min(cell.find_first_not_of('\''), cell.size()));
  // Some spreadsheets skip these.
  cell.remove_prefix(std::min(cell.find_first_not_of("\t\r"), cell.size()));
  if (cell.empty() || cell.front() == '=') return !cell.empty();
  return std::string_view("+-@").contains(cell.front()) && cell.find_first_of("(|!") != cell.npos;
}

// Turns rows into keys. The first row that is not empty determines the columns.
class CsvKeys {
 public:
  CsvKeys(io::KeySet& keys, bool exact) : keys_(keys), exact_(exact) {}

  Result<void> add(const CsvRow& row) {
    if (used_width(row) == 0 || (row.size() == 1 && trimmed(row[0]).empty())) return {};
    if (!std::ranges::all_of(row, valid_utf8))
      return failure(
          "the text is not UTF-8, but perhaps Windows-1252; save the file as CSV in UTF-8");
    if (!begun_) {
      // Excel takes the separator from such a line.
      if (row[0] == "sep=" && used_width(row) == 1) return {};
      begun_ = true;
      columns_ = header_columns(row).value_or(CsvColumns());
      if (columns_.named) return check_header(row);
      // A single cell may be a line such as PASSWORD=secret.
      if (row.size() > 1)
        keys_.note("there is no header line 'key,value', so " + in_quotes(row[0]) +
                   " is the first key");
    }
    if (row.size() <= std::max(columns_.key, columns_.value) || used_width(row) > columns_.count) {
      return failure("expected " + std::to_string(columns_.count) +
                     " CSV columns, but the row has " + std::to_string(row.size()) +
                     "; remove titles and comments, and put quotes around a field that contains "
                     "the separator");
    }
    if (header_columns(row)) {
      if (!columns_.named)
        return failure("the header is not the first row; remove the rows above it");
      keys_.note("a row looks like a second header, and is imported as a key");
    }
    const std::string& key = row[columns_.key];
    const std::string& value = row[columns_.value];
    if (trimmed(key) != key || value.starts_with(' ') || value.ends_with(' '))
      keys_.note("a key or a value begins or ends with a space, which is kept");
    if (key.starts_with('#'))
      keys_.note("a row begins with '#', and is imported as a key: CSV has no comments");
    if (value.contains('\r'))
      keys_.note("a value has carriage returns (Windows line ends), which are kept");
    return keys_.add(unguarded(key), unguarded(value));
  }

 private:
  std::string_view unguarded(std::string_view cell) {
    if (exact_ || !cell.starts_with('\'') || !needs_guard(cell)) return cell;
    keys_.note(
        "removed the apostrophe that keeps a spreadsheet from running a cell; --exact keeps it");
    return cell.substr(1);
  }

  Result<void> check_header(const CsvRow& row) {
    if (columns_.count > 2) keys_.note("ignored the columns other than 'key' and 'value'");
    const auto padded = [&](std::size_t column) { return trimmed(row[column]) != row[column]; };
    if (!padded(columns_.key) && !padded(columns_.value)) return {};
    return failure(
        "there are spaces around the fields, which would become part of keys and values; remove "
        "them");
  }

  io::KeySet& keys_;
  const bool exact_;
  bool begun_ = false;
  CsvColumns columns_;
};

void append_csv_field(std::string& text, std::string_view field) {
  const auto special = [](char c) { return c == ',' || c == '"' || c == '\r' || c == '\n'; };
  if (std::ranges::none_of(field, special)) {
    text += field;
    return;
  }
  text += '"';
  for (const char c : field) text.append(c == '"' ? 2 : 1, c);
  text += '"';
}

}  // namespace

std::optional<std::string> guard_formula(std::string_view cell) {
  return needs_guard(cell) ? std::optional("'" + std::string(cell)) : std::nullopt;
}

Result<void> read_csv(TextInput& text, bool exact, io::KeySet& keys) {
  const std::string_view start = text.peek();
  const char separator =
      TRY(start.starts_with("sep=") && start.size() > 4 ? start[4] : find_separator(start));
  CsvKeys rows(keys, exact);
  while (text.sgetc() != kEndOfText) {
    const std::uint64_t line = text.line();
    const Result<CsvRow> row = read_csv_row(text, separator);
    const Result<void> added = row ? rows.add(*row) : std::unexpected(row.error());
    if (!added) return io::error_at("line " + std::to_string(line), added.error());
    text.end_record();
  }
  return {};
}

void append_csv_row(std::string& text, std::string_view key, std::string_view value) {
  append_csv_field(text, key);
  text += ',';
  append_csv_field(text, value);
  text += '\n';
}

}  // namespace anchor::cli
