#pragma once

#include <expected>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "cli/command/arguments.h"
#include "cli/process/failure.h"
#include "core/base/result.h"

namespace anchor::cli::config {

// The patterns of --exclude, with the wildcards of a shell. A pattern with a '/' before its
// end matches paths from the top, and any other matches names at any depth. What is in an excluded
// folder is excluded too.
class Exclusions {
 public:
  void declare(Arguments& arguments, const char* help);
  bool match(std::string_view path) const;
  const std::vector<std::string>& given() const { return given_; }

 private:
  Result<void> add(std::string_view pattern);

  std::vector<std::string> given_;
  std::vector<std::string> names_;
  std::vector<std::string> paths_;
};

// Returns whether editors and merge tools give such names to their copies of a file.
bool looks_like_backup(std::string_view path);

// Returns the contents of a folder's files by their keys, without .git and what is excluded.
std::expected<std::map<std::string, std::string>, Failure> read_source_folder(
    const std::string& folder, const std::string& prefix, const Exclusions& exclusions);

}  // namespace anchor::cli::config
