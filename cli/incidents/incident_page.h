#pragma once

#include <span>
#include <string>
#include <string_view>

#include "io/diagnosis/incidents/incident.h"

namespace anchor::cli {

// Returns one HTML page that loads nothing. It draws with the code of the console.
std::string incident_page(std::span<const record::Record> records,
                          const incidents::Findings& findings, record::Period period);

// Returns incident_page.html with that code. The build generates this function.
std::string_view incident_page_template();

}  // namespace anchor::cli
