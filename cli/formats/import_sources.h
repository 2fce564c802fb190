#pragma once

#include <functional>
#include <istream>
#include <string>
#include <string_view>
#include <vector>

#include "cli/formats/folder_scan.h"
#include "cli/formats/go_directories.h"
#include "io/import/key_set.h"

namespace anchor::cli {

// To add a format, name it here, and write a function in this folder that reads it into a KeySet.
// SourceReader in import_sources.cc chooses the function: for a bbolt database in format_of() and
// read_database(), and for text in wants_text() and read_text_keys().
inline constexpr const char* kImportFormats =
    "jsonl|csv|dir|consul|anchor-go|hashicorp|etcd|etcd-json";

struct ImportSources {
  std::vector<std::string> paths;  // "-" is standard input
  std::string format;              // empty: recognised from each path's content
  GoCluster go_cluster;
  bool exact = false;      // see TextFormat
  bool all_files = false;  // see ScanRules
  // Called with each directory whose files become keys. May be empty.
  std::function<void(const std::string& directory, const FolderScan&)> scanned{};
};

// Returns whether a file with this beginning is anchor's snapshot, which may be damaged further on.
bool starts_with_frame(std::string_view bytes);

// Reads all sources into `keys`. Errors name the path.
Result<void> read_sources(const ImportSources& sources, std::istream& standard_input,
                          io::KeySet& keys);

}  // namespace anchor::cli
