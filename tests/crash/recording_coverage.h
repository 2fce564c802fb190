#pragma once

#include <string>
#include <vector>

#include "core/base/result.h"
#include "tests/crash/peer_traffic.h"
#include "tests/crash/recording.h"

// Checks of the recording itself. Without them, a test that has seen nothing would pass.
namespace anchor::crash {

// Returns an error unless the recorded operations produce exactly the data directories that the
// servers have left in `directory`.
Result<void> check_reproduces_files(const Recording& recording, const std::string& directory);

// Returns an error that lists what the scenario was to provoke, but the recording lacks. Writes
// images to `scratch`.
Result<void> check_coverage(const Recording& recording, const std::vector<SentMessage>& messages,
                            const std::string& scratch);

}  // namespace anchor::crash
