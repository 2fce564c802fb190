#pragma once

#include <functional>
#include <string>

#include "core/base/result.h"
#include "io/storage/data_directory.h"

// Replaces a member's files by those of another cluster's member, in the same directory. After a
// crash, finish_replacement() leaves either the old files or the new ones.
namespace anchor::io {

// `fill` writes a data directory at the given path; all its files move. Returns the folder to which
// the old files have moved.
Result<std::string> replace_state(const DataDirectory& directory,
                                  const std::function<Result<void>(const std::string&)>& fill);

// Returns whether finish_replacement() would change the files of the directory.
bool has_replacement(const std::string& directory);
// Call before the directory is read.
Result<void> finish_replacement(const DataDirectory& directory);

}  // namespace anchor::io
