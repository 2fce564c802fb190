#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "io/text/human_text.h"

namespace anchor::cli::top {

using namespace monitor;

// A size in terminal cells. Signed, because positions are computed by subtraction.
struct Size {
  int rows = 0;
  int columns = 0;

  friend bool operator==(const Size&, const Size&) = default;
};

// The capabilities of the terminal.
struct Caps {
  bool unicode = false;
  bool color = false;
};

struct Style {
  Tone tone = Tone::kPlain;
  bool bold = false;
  bool dim = false;
  bool reverse = false;

  friend bool operator==(const Style&, const Style&) = default;
};

inline constexpr Style kPlain{};
inline constexpr Style kFaint{.dim = true};
inline constexpr Style kStrong{.bold = true};
inline constexpr Style kChosen{.reverse = true};
inline constexpr Style kGood{.tone = Tone::kGood};
inline constexpr Style kWarning{.tone = Tone::kWarning};
inline constexpr Style kBad{.tone = Tone::kBad, .bold = true};
inline constexpr Style kAccent{.tone = Tone::kAccent};

inline Style style_of(Tone tone) {
  return {.tone = tone, .bold = tone == Tone::kBad};
}

// One character with its combining marks. An empty text marks the right half of a wide character.
struct Cell {
  std::string text = " ";
  Style style{};
};

// The content of the whole terminal.
class Frame {
 public:
  explicit Frame(Size size);

  Size size() const { return size_; }
  const Cell& at(int row, int column) const { return cells_[index(row, column)]; }
  Cell& at(int row, int column) { return cells_[index(row, column)]; }
  // Writes a character that is one or two columns wide. A wide character that is partly overwritten
  // is removed.
  void put(int row, int column, std::string_view text, int width, Style style);

 private:
  std::size_t index(int row, int column) const;

  Size size_;
  std::vector<Cell> cells_;
};

// Returns the number of cells that the text takes.
int width_of(std::string_view text);

// A rectangle of a frame, with its own coordinates from zero. Text that does not fit is cut off;
// characters that a terminal cannot show are replaced.
class Area {
 public:
  Area(Frame& frame, Caps caps);

  // Returns the part of the area that begins at `row` and `column`, clipped to the area.
  Area part(int row, int column, Size size) const;
  Area below(int row) const { return part(row, 0, {size_.rows - row, size_.columns}); }

  Size size() const { return size_; }
  int rows() const { return size_.rows; }
  int columns() const { return size_.columns; }
  Caps caps() const { return caps_; }

  // Writes text and returns the column after it.
  int write(int row, int column, std::string_view text, Style style = {}) const;
  // Writes text that ends before `column`.
  void write_left_of(int row, int column, std::string_view text, Style style = {}) const;
  void clear() const;

 private:
  Frame* frame_;
  Caps caps_;
  int row_ = 0;
  int column_ = 0;
  Size size_;
};

// Returns the lines of a frame without trailing spaces.
std::string plain_text(const Frame& frame);
// Like plain_text(), with colours for a terminal (ECMA-48: SGR).
std::string colored_text(const Frame& frame);

}  // namespace anchor::cli::top
