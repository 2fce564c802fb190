#pragma once

#include <string>

#include "cli/incidents/evidence.h"
#include "io/diagnosis/incidents/incident.h"

namespace anchor::cli {

// Returns "n2 keeps no record: ...; n3 was not reached: ...", for example.
std::string missing_records_text(const Evidence& evidence);

// Returns the incidents, with notes on the sources before those of the rules.
incidents::Findings findings_in(const Evidence& evidence);

// Returns the report for a terminal, in the local time zone. Control characters are escaped.
std::string report_text(const Evidence& evidence, const incidents::Findings& findings);
io::Json report_json(const Evidence& evidence, const incidents::Findings& findings);

}  // namespace anchor::cli
