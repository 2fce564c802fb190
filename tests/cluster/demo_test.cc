#include <gtest/gtest.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>

#include "tests/cli/run_cli.h"
#include "tests/cluster/harness/process.h"
#include "tests/cluster/harness/window.h"
#include "tests/io/temporary_directory.h"
#include "tests/paths.h"

// anchorctl demo, which must leave no process and no file behind.
namespace anchor::cluster::demo_test {
namespace {

using nlohmann::json;

class Demo : public testing::Test {
 protected:
  // Waits until the demo has printed an event of this type, and returns it; null if it does not.
  json said(const std::string& type) const {
    json found;
    eventually([&] {
      std::ifstream file(path_);
      for (std::string line; found.is_null() && std::getline(file, line);) {
        json event = json::parse(line, nullptr, false);
        if (event.is_object() && event["type"] == type) found = std::move(event);
      }
      return !found.is_null();
    });
    return found;
  }
  static bool runs(const json& node) {
    std::error_code gone;
    const auto process = std::to_string(node["process"].get<int>());
    const auto program = std::filesystem::read_symlink("/proc/" + process + "/exe", gone);
    return !program.empty();
  }
  // Returns whether the demo's processes and files are gone.
  static bool is_gone(const json& ready) {
    for (const json& node : ready["nodes"]) {
      if (runs(node)) return false;
    }
    return !std::filesystem::exists(ready["directory"].get<std::string>());
  }

  io::TemporaryDirectory directory_;
  const std::string path_ = directory_.path_of("said");
  Process process_{{"demo", "-o", "json"}, path_, {.program = program_path("anchorctl")}};
};

TEST_F(Demo, RunsClusterUntilSigterm) {
  const json ready = said("ready");
  ASSERT_FALSE(ready.is_null());
  ASSERT_EQ(ready["nodes"].size(), 3U);
  const auto ask = [&](std::size_t i, std::vector<std::string> words) {
    words.insert(words.end(), {"--endpoints", ready["nodes"][i]["http_address"]});
    return cli::run_cli(words);
  };
  EXPECT_EQ(ask(0, {"put", "greeting", "hello"}).code, cli::ExitCode::kOk);
  EXPECT_EQ(ask(2, {"get", "greeting"}).out, "hello\n");
  process_.signal(SIGTERM);
  EXPECT_EQ(process_.wait(), Ended{.exit_code = 130});
  EXPECT_TRUE(is_gone(ready));
}

// The demo's servers have the machine's clock, and their leader must stay until it is killed.
using DemoAlone = Demo;

TEST_F(DemoAlone, ReportsNewLeaderWhenLeaderIsKilled) {
  const json ready = said("ready");
  ASSERT_FALSE(ready.is_null());
  for (const json& node : ready["nodes"]) {
    if (node["id"] == ready["leader"]) ::kill(node["process"].get<int>(), SIGKILL);
  }
  EXPECT_EQ(said("ended")["node"], ready["leader"]);
  EXPECT_NE(said("leader")["leader"], ready["leader"]);
}

TEST_F(Demo, LeavesNothingBehindWhenKilled) {
  const json ready = said("ready");
  ASSERT_FALSE(ready.is_null());
  process_.signal(SIGKILL);
  EXPECT_TRUE(eventually([&] { return is_gone(ready); }));
}

TEST(DemoInTerminal, ShowsExampleCommandsAndEndsWithCtrlC) {
  const Window window("sh -i");
  window.type(program_path("anchorctl") + " demo --nodes 1; echo ended with $?");
  window.press("Enter");
  EXPECT_TRUE(window.shows("put greeting hello")) << window.text();
  EXPECT_TRUE(window.shows("Ctrl-C ends")) << window.text();
  window.press("C-c");
  EXPECT_TRUE(window.shows("ended with 130")) << window.text();
}

}  // namespace
}  // namespace anchor::cluster::demo_test
