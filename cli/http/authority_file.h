#pragma once

#include <string>

namespace anchor::cli {

// Returns the certificates of a PEM file except the intermediate CAs that have expired, which
// OpenSSL would prefer to the renewed ones that a server presents. Returns an empty text if the
// file can be used as it is, or has nothing else. The result may be a second old.
std::string without_expired_intermediates(const std::string& path);

// Returns `named` unless it is empty. Then returns the file with this system's CAs if libcurl was
// built for a system that has it elsewhere, and otherwise an empty text, which means the default.
std::string authority_file_or_system(const std::string& named);

}  // namespace anchor::cli
