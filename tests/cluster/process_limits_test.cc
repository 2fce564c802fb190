#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "tests/cluster/harness/test_cluster.h"
#include "tests/cluster/harness/test_users.h"

namespace anchor::cluster::process_limits_test {
namespace {

class ProcessLimits : public testing::Test {
 protected:
  void start_under(const std::string& limit) {
    const std::string script = cluster_.path_of("limited");
    std::ofstream(script) << "#!/bin/sh\ntrap '' XFSZ\nulimit " << limit << "\nexec '"
                          << program_path("anchor") << "' \"$@\"\n";
    std::filesystem::permissions(script, std::filesystem::perms::owner_all);
    node_.set_program(script);
    node_.start();
  }

  Cluster cluster_{std::size_t{0}};
  Node& node_ = cluster_.add("n1", {.slow_disk = false});
};

TEST_F(ProcessLimits, DirectoryOpensWithLittleAddressSpace) {
#ifdef ANCHOR_SANITIZED
  GTEST_SKIP() << "a sanitizer needs more address space";
#endif
  ASSERT_TRUE(cluster_.start());
  node_.terminate();
  start_under("-v 4194304");
  ASSERT_TRUE(eventually([&] { return node_.is_ready() || node_.process().wait(0s); }));
  ASSERT_TRUE(node_.is_ready()) << node_.output();
  expect_ok(node_.client(), "PUT /kv/a", "1");
}

TEST_F(ProcessLimits, ReachedLimitIsNotBlamedOnDisk) {
  ASSERT_TRUE(cluster_.start());
  node_.terminate();
  start_under("-f 200");
  EXPECT_EQ(node_.wait(), Ended{.exit_code = 10});
  EXPECT_TRUE(node_.output().contains("Check the limits of this process")) << node_.output();
}

}  // namespace
}  // namespace anchor::cluster::process_limits_test
