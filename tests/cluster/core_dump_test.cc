#include <gtest/gtest.h>
#include <sys/resource.h>

#include <string>

#include "tests/cluster/harness/test_cluster.h"

namespace anchor::cluster::core_dump_test {
namespace {

std::string dump_filter_of(const std::string& process) {
  return file_text("/proc/" + process + "/coredump_filter");
}

TEST(CoreDump, ServerForbidsIt) {
  Cluster cluster(1);
  ASSERT_TRUE(cluster.start());
  const pid_t server = cluster[0].process().pid();
  rlimit limit{};
  ASSERT_EQ(::prlimit(server, RLIMIT_CORE, nullptr, &limit), 0);
  EXPECT_EQ(limit.rlim_cur, limit.rlim_max == 0 ? 0U : 1U);
  EXPECT_EQ(dump_filter_of(std::to_string(server)), "00000000\n");
}

TEST(CoreDump, OptionLeavesItToTheSystem) {
  Cluster cluster(1);
  ASSERT_TRUE(cluster.start({"--core-dumps"}));
  EXPECT_EQ(dump_filter_of(std::to_string(cluster[0].process().pid())), dump_filter_of("self"));
}

// The shell allows dumps, and says whether its child has left one.
TEST(CoreDump, AnchorctlLeavesNoneAndDoesNotLimitItsCommand) {
  Cluster cluster(1);
  ASSERT_TRUE(cluster.start());
  ASSERT_TRUE(cluster[0].put("/kv/app/password", "secret"));
  const std::string output = cluster.path_of("output");
  const std::string script =
      R"sh(cd "$1"; ulimit -c "$(ulimit -Hc)"; "$2" --endpoints "$3" run --env app/ -- )sh"
      R"sh(sh -c 'cat /proc/self/coredump_filter; )sh"
      R"sh(until [ -s pid ]; do sleep 0.1; done; )sh"
      R"sh(while kill -ABRT "$(cat pid)" 2>/dev/null; do sleep 0.1; done' & )sh"
      R"sh(echo $! >pid; wait $!; echo "code $?")sh";
  Process shell({"-c", script, "sh", cluster.path_of(""), program_path("anchorctl"),
                 cluster[0].http_address()},
                output, {.program = "/bin/sh", .environment = {"LC_ALL=C"}});
  ASSERT_TRUE(shell.wait());
  const std::string text = file_text(output);
  EXPECT_TRUE(text.contains(dump_filter_of("self")) && text.contains("code 134")) << text;
  EXPECT_FALSE(text.contains("core dumped")) << text;
}

}  // namespace
}  // namespace anchor::cluster::core_dump_test
