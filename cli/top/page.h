#pragma once

#include <string>
#include <vector>

#include "cli/top/screen_frame.h"
#include "cli/top/top_model.h"
#include "io/diagnosis/health/verdict.h"

namespace anchor::cli::top {

struct Line {
  std::string text{};
  Style style{};
};

std::string page_title(const Model& model, const Page& page);
// Returns the content of the page, in lines of at most `columns` columns.
std::vector<Line> page_lines(const Model& model, const Page& page, int columns);

// Returns the size of a page's content on a terminal of this size.
Size page_size(Size terminal);

}  // namespace anchor::cli::top
