#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "core/base/result.h"

namespace anchor::cli {

// Keys as a directory with one file for each (the format "dir" in docs/reference/import-export.md).

// Writes a key's file below `directory`, whatever bytes the key has. Requires: the directory has
// only files from this function, and keys are written in ascending order.
Result<void> write_key_file(const std::string& directory, std::string_view key,
                            std::string_view value);

using TakeKeyFile = std::function<Result<void>(std::string_view key, std::string_view value)>;

struct KeyFileRules {
  bool decodes_names = true;  // otherwise a file's key is exactly its path
  // Returns whether to leave out the file or folder with this path from the top. May be empty.
  std::function<bool(const std::string& path)> skips{};
};

// Reads all files below `directory`. Symbolic links and special files are errors. A file that is
// too large for a value is cut one byte after the limit.
Result<void> read_key_files(const std::string& directory, const TakeKeyFile& take,
                            const KeyFileRules& rules = {});

// Returns the error for what is neither a file nor a folder.
std::unexpected<Error> special_file(std::string_view path);

// Returns whether editors and merge tools give such names to their copies and locks of a file.
bool looks_like_backup(std::string_view name);
// Returns whether one of the names in the path is ".git".
bool has_git_part(std::string_view path);

}  // namespace anchor::cli
