#pragma once

#include <optional>
#include <string>

#include "core/base/result.h"

namespace anchor::crash {

// Leads three real servers under load through everything that writes to their disks. Creates the
// directory, and leaves there the recordings, the notes, and the servers' logs and data
// directories. With `sample_format`, one server starts on that sample of tests/data_formats
// instead.
Result<void> record_scenario(const std::string& directory, std::optional<int> sample_format);

}  // namespace anchor::crash
