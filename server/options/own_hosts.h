#pragma once

#include <istream>
#include <string>
#include <vector>

#include "server/options/options.h"

namespace anchor::server {

// Returns the machine's name, and the names that share a line with it or with "localhost" in the
// text of /etc/hosts. Asks no name server, which could delay a start.
std::vector<std::string> names_of_machine(const std::string& name, std::istream& hosts_file);

// Returns, in lower case, the hosts under which the operator expects clients to reach this server:
// the machine's, and those that the options name.
std::vector<std::string> own_hosts(const Options& options);

}  // namespace anchor::server
