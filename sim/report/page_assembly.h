#pragma once

#include <string>
#include <string_view>

namespace anchor::sim {

// These return the templates of sim/report/page/ as pages that need no other file.

// `data` is the JSON that page/run.js reads.
std::string assemble_report(std::string_view data);
// The index of the lessons, whose pages are NAME.html.
std::string assemble_lessons_index();

}  // namespace anchor::sim
