#pragma once

#include <istream>
#include <string>
#include <vector>

#include "cli/data/go_directories.h"
#include "cli/data/key_set.h"

namespace anchor::cli {

struct ImportSources {
  std::vector<std::string> paths;  // "-" is standard input
  std::string format;              // empty: recognised from each path's content
  GoCluster go_cluster;
  bool exact = false;  // see TextFormat
};

// Reads all sources into `keys`. Errors name the path.
Result<void> read_sources(const ImportSources& sources, std::istream& standard_input, KeySet& keys);

}  // namespace anchor::cli
