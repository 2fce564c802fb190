#include "cli/top/screen_frame.h"

#include <unistr.h>
#include <uniwidth.h>

#include <algorithm>

#include "core/base/assert.h"

namespace anchor::cli::top {
namespace {

struct Character {
  std::string_view bytes;  // its bytes in the text
  int width;               // negative if a terminal cannot show it
};

// Removes the first character from the text and returns it. Requires: the text is not empty.
Character next_character(std::string_view& text) {
  ucs4_t code = 0;
  const int size =
      u8_mbtouc(&code, reinterpret_cast<const std::uint8_t*>(text.data()), text.size());
  const auto length = static_cast<std::size_t>(size);
  const Character found{text.substr(0, length), uc_width(code, "UTF-8")};
  text.remove_prefix(length);
  constexpr ucs4_t kInvalid = 0xfffd;
  return code == kInvalid ? Character{found.bytes, -1} : found;
}

// Returns the text to show for a character. Control characters are replaced, because they could
// manipulate the terminal.
std::string_view shown(const Character& character, Caps caps) {
  if (character.bytes.size() == 1) {
    return character.width < 0 ? " " : character.bytes;
  }
  return caps.unicode && character.width >= 0 ? character.bytes : "?";
}

std::string escape_of(Style style) {
  std::string codes = "0";
  if (style.bold) codes += ";1";
  if (style.dim) codes += ";2";
  if (style.reverse) codes += ";7";
  switch (style.tone) {
    case Tone::kPlain:
      break;
    case Tone::kGood:
      codes += ";32";
      break;
    case Tone::kWarning:
      codes += ";33";
      break;
    case Tone::kBad:
      codes += ";31";
      break;
    case Tone::kAccent:
      codes += ";36";
      break;
  }
  return "\033[" + codes + "m";
}

bool is_blank(const Cell& cell) {
  return cell.text == " " && !cell.style.reverse;
}

// Returns the number of columns up to the last one that is not blank.
int length_of(const Frame& frame, int row) {
  int length = frame.size().columns;
  while (length > 0 && is_blank(frame.at(row, length - 1))) --length;
  return length;
}

}  // namespace

Frame::Frame(Size size)
    : size_{std::max(size.rows, 0), std::max(size.columns, 0)},
      cells_(static_cast<std::size_t>(size_.rows) * static_cast<std::size_t>(size_.columns)) {}

std::size_t Frame::index(int row, int column) const {
  ANCHOR_ASSERT(row >= 0 && row < size_.rows && column >= 0 && column < size_.columns);
  return row * size_.columns + column;
}

void Frame::put(int row, int column, std::string_view text, int width, Style style) {
  const int end = column + width;
  if (at(row, column).text.empty()) at(row, column - 1).text = " ";
  if (end < size_.columns && at(row, end).text.empty()) at(row, end).text = " ";
  at(row, column) = {std::string(text), style};
  if (width == 2) at(row, column + 1) = {"", style};
}

int width_of(std::string_view text) {
  int width = 0;
  while (!text.empty()) {
    const int own = next_character(text).width;
    width += own < 0 ? 1 : own;
  }
  return width;
}

Area::Area(Frame& frame, Caps caps) : frame_(&frame), caps_(caps), size_(frame.size()) {}

Area Area::part(int row, int column, Size size) const {
  Area inner = *this;
  const int top = std::clamp(row, 0, size_.rows);
  const int left = std::clamp(column, 0, size_.columns);
  inner.row_ += top;
  inner.column_ += left;
  inner.size_ = {std::clamp(size.rows, 0, size_.rows - top),
                 std::clamp(size.columns, 0, size_.columns - left)};
  return inner;
}

int Area::write(int row, int column, std::string_view text, Style style) const {
  if (row < 0 || row >= size_.rows) return column;
  while (!text.empty()) {
    const Character character = next_character(text);
    const std::string_view bytes = shown(character, caps_);
    const int width = !caps_.unicode || character.width < 0 ? 1 : character.width;
    if (width == 0) {
      if (column > 0 && column <= size_.columns) {
        frame_->at(row_ + row, column_ + column - 1).text += bytes;
      }
      continue;
    }
    if (column + width > size_.columns) return size_.columns;
    if (column >= 0) frame_->put(row_ + row, column_ + column, bytes, width, style);
    column += width;
  }
  return column;
}

void Area::write_left_of(int row, int column, std::string_view text, Style style) const {
  write(row, column - width_of(text), text, style);
}

void Area::clear() const {
  const std::string blanks(static_cast<std::size_t>(size_.columns), ' ');
  for (int row = 0; row < size_.rows; ++row) write(row, 0, blanks);
}

std::string plain_text(const Frame& frame) {
  std::string text;
  for (int row = 0; row < frame.size().rows; ++row) {
    std::string line;
    for (int column = 0; column < frame.size().columns; ++column) {
      line += frame.at(row, column).text;
    }
    line.erase(line.find_last_not_of(' ') + 1);
    text += line + "\n";
  }
  return text;
}

std::string colored_text(const Frame& frame) {
  std::string text;
  for (int row = 0; row < frame.size().rows; ++row) {
    Style style;
    for (int column = 0; column < length_of(frame, row); ++column) {
      const Cell& cell = frame.at(row, column);
      if (cell.style != style) text += escape_of(cell.style);
      style = cell.style;
      text += cell.text;
    }
    if (style != Style{}) text += escape_of({});
    text += "\n";
  }
  return text;
}

}  // namespace anchor::cli::top
