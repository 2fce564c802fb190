#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/object_store/s3_requests.h"

namespace anchor::cli::backup {

// Lists the objects and subfolders whose keys begin with `prefix`, by their names after it.
Result<std::vector<Listed>> list_s3(S3Requests& requests, const std::string& prefix,
                                    const NameRange& range);

// Returns whether the bucket has an object with this key.
Result<bool> exists_in_s3(S3Requests& requests, const std::string& key);

// Returns a key or prefix of a listing as it is in the bucket; nullopt unless it begins with
// `prefix`. Some servers encode keys as in a URL, and not all of them say so in `page`.
std::optional<std::string> listed_key(const pugi::xml_node& page, const std::string& text,
                                      const std::string& prefix);

}  // namespace anchor::cli::backup
