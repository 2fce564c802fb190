#pragma once

#include <string>

namespace anchor::cli {

// Returns the certificates of a PEM file, or of a directory with such files, except the
// intermediate CAs that have expired. OpenSSL would prefer those to the renewed ones that a server
// presents. Returns an empty text if libcurl can use the file as it is, or if nothing else is left.
// The result may be a second old.
std::string without_expired_intermediates(const std::string& path);

// Returns `named` unless it is empty. Then returns the file with this system's CAs if libcurl was
// built for a system that has it elsewhere, and otherwise an empty text, which means the default.
std::string authority_file_or_system(const std::string& named);

}  // namespace anchor::cli
