#pragma once

#include <cstddef>
#include <string_view>
#include <vector>

namespace anchor::cli::undo {

using Lines = std::vector<std::string_view>;

// Returns the lines of a text, each with its line end.
Lines lines_of(std::string_view text);

// The lines from `before` on are replaced by those from `after` on. Both count from zero.
struct LineChange {
  std::size_t before = 0;
  std::size_t removed = 0;
  std::size_t after = 0;
  std::size_t added = 0;

  friend bool operator==(const LineChange&, const LineChange&) = default;
};

// Returns the fewest changes that turn one text into the other, in order (Myers, "An O(ND)
// Difference Algorithm and Its Variations", 1986). If finding them would take too long, returns one
// change from the first to the last line that differs.
std::vector<LineChange> changed_lines(const Lines& before, const Lines& after);

}  // namespace anchor::cli::undo
