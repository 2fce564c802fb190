#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "sim/report/journal.h"
#include "sim/world/violation.h"

namespace anchor::sim {

// Returns one HTML page that needs no other file. Of a long run it shows the last events.
std::string report_page(const Journal& journal, const std::optional<Violation>& violation,
                        std::string_view source);

// The files of sim/report/page/, as the build embeds them.
std::string_view page_file(std::string_view name);

}  // namespace anchor::sim
