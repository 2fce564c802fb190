#pragma once

#include <memory>
#include <string>

#include "cli/object_store/object_store.h"

namespace anchor::cli::backup {

// Returns a store of files that only their owner can read. It creates folders as needed.
std::unique_ptr<ObjectStore> directory_store(std::string path);

}  // namespace anchor::cli::backup
