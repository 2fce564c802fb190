#include "server/options/own_hosts.h"

#include <gtest/gtest.h>

#include <sstream>
#include <string>
#include <vector>

namespace anchor::server::own_hosts_test {
namespace {

TEST(OwnHosts, MachineHasTheNamesBesideItsOwnAndLocalhost) {
  std::istringstream file(
      "127.0.0.1 localhost localhost.localdomain\n"
      "127.0.1.1\tDB1.example.com db1 # old.example.com\n"
      "# 127.0.0.1 db1 unused.example.com\n"
      "\n"
      "127.0.0.1 advertising.example\n");
  EXPECT_EQ(names_of_machine("Db1", file),
            (std::vector<std::string>{"db1", "localhost", "localhost.localdomain",
                                      "db1.example.com", "db1"}));
}

}  // namespace
}  // namespace anchor::server::own_hosts_test
