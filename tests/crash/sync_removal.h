#pragma once

#include <cstddef>
#include <map>
#include <ostream>
#include <string>

#include "tests/crash/image_checker.h"

namespace anchor::crash {

// Shows that the checks can fail: removes the syncs of each site in turn, and prints a table of
// what follows. Returns false if a removal goes unnoticed although the sync is not known to be
// redundant. Requires: `sites` are from Recording::sites(), and the recording passes with all of
// its syncs.
bool try_without_syncs(std::ostream& out, const std::map<std::string, std::size_t>& sites,
                       ImageChecker& checker, const PowerLosses& power_losses);

}  // namespace anchor::crash
