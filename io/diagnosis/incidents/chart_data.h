#pragma once

#include <span>

#include "io/diagnosis/record/record.h"
#include "io/text/json_fields.h"

namespace anchor::incidents {

// Returns a lane for each member, which server/console/timeline.js describes and draws.
io::Json chart_data(std::span<const record::Record> records, record::Period period);

}  // namespace anchor::incidents
