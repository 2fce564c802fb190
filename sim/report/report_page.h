#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "sim/report/journal.h"
#include "sim/world/violation.h"

namespace anchor::sim {

// What makes a report the page of a lesson.
struct LessonPage {
  std::size_t place = 0;  // in lessons()
  std::string command{};  // runs its trace again
};

// Returns one HTML page that needs no other file. Of a long run it shows the last events.
std::string report_page(const Journal& journal, const std::optional<Violation>& violation,
                        std::string_view source, const std::optional<LessonPage>& lesson = {});

}  // namespace anchor::sim
