#pragma once

#include <string>

#include "core/base/result.h"

namespace anchor::crash {

// Leads three real servers under load through everything that writes to their disks. Creates the
// directory, and leaves there the recordings, the notes, and the servers' logs and data
// directories.
Result<void> record_scenario(const std::string& directory);

}  // namespace anchor::crash
