#pragma once

#include <optional>
#include <string>

#include "server/options/options.h"

namespace anchor::server {

// Returns how to move the data if etcd has written the directory, and anchor has not. Changes
// nothing in it.
std::optional<std::string> refuse_etcd_directory(const Options& options);

}  // namespace anchor::server
