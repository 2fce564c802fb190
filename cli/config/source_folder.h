#pragma once

#include <expected>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "cli/command/allowance.h"
#include "cli/command/arguments.h"
#include "cli/command/context.h"
#include "cli/formats/folder_scan.h"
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

struct SourceFolder {
  std::map<std::string, std::string> files{};  // the contents, by key
  FolderScan scan{};
};

// Reads the files that are neither excluded nor skipped by the scan.
std::expected<SourceFolder, Failure> read_source_folder(const std::string& folder,
                                                        const std::string& prefix,
                                                        const Exclusions& exclusions,
                                                        bool all_files);

// What sync and import tell the user about a source.

void declare_all_files(Arguments& arguments, bool& all_files);
void note_left_out(const FolderScan& scan, const Context& context);
// Requires: the scan has left out `path`, and `key` exists. If that file exists too, names the key
// with the command that deletes it, and returns true.
bool warn_if_published(const std::string& folder, const std::string& path, const std::string& key,
                       const Context& context);
// Fails if there are gaps, unless the user has accepted that.
std::expected<void, Failure> accept_gaps(const std::vector<std::string>& gaps,
                                         const Allowance& partial, const Context& context);

}  // namespace anchor::cli::config
