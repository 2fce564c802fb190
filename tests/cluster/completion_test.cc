#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "tests/cluster/harness/test_cluster.h"
#include "tests/cluster/harness/window.h"
#include "tests/paths.h"

// Completion of anchorctl commands in real shells.
namespace anchor::cluster::completion_test {
namespace {

struct Shell {
  const char* name;
  const char* command;
  const char* setup;
};

constexpr Shell kShells[] = {
    {"bash", "bash --noprofile --norc -i", "source <(anchorctl completion bash)"},
    {"zsh", "zsh -f -i",
     "autoload -U compinit; compinit -u -D; source <(anchorctl completion zsh)"},
    {"fish", "fish --no-config -i", "anchorctl completion fish | source"},
};

class Completion : public testing::TestWithParam<Shell> {
 protected:
  Completion() : cluster_(1) {
    cluster_[0].start();
    EXPECT_TRUE(cluster_.wait_until_ready());
    const std::string programs = program_path("");
    window_.emplace("HOME=" + cluster_.path_of("") + " PATH=" + programs + ":$PATH " +
                    "ANCHOR_ENDPOINTS=" + cluster_[0].http_address() + " exec " +
                    GetParam().command);
    run(std::string(GetParam().setup) + "; echo all 'is set up'");
    EXPECT_TRUE(window_->shows("all is set up")) << window_->text();
  }

  void run(const std::string& line) const {
    window_->type(line);
    window_->press("Enter");
  }
  // Types the line, with the Tab key at each '>', and runs it.
  void complete(const std::string& line) const {
    std::string part;
    for (const char c : line) {
      if (c != '>') {
        part += c;
        continue;
      }
      window_->type(part);
      window_->press("Tab");
      part.clear();
    }
    run(part);
  }

  Cluster cluster_;
  std::optional<Window> window_;
};

TEST_P(Completion, CompletesVerbsFlagsAndChoices) {
  complete("anchorctl mem>li>--outp>js>");
  EXPECT_TRUE(window_->shows("{\"cluster_id\":")) << window_->text();
}

TEST_P(Completion, CompletesKeysOfCluster) {
  ASSERT_EQ(cluster_[0].put("/kv/config%2Fuser%3Aann%40home", "found by completion")->status, 200);
  complete("anchorctl get con>us>");
  EXPECT_TRUE(window_->shows("found by completion")) << window_->text();
}

TEST_P(Completion, CompletesKeysThatContainColons) {
  ASSERT_EQ(cluster_[0].put("/kv/user%3Aann%40home", "found by completion")->status, 200);
  complete("anchorctl get user:an>");
  EXPECT_TRUE(window_->shows("found by completion")) << window_->text();
}

TEST_P(Completion, QuotesKeysWithSpecialCharacters) {
  ASSERT_EQ(cluster_[0].put("/kv/it%27s%20%24HOME", "found by completion")->status, 200);
  complete("anchorctl get it>");
  EXPECT_TRUE(window_->shows("found by completion")) << window_->text();
}

TEST_P(Completion, CompletesFileNames) {
  std::ofstream(window_->path_of("value.txt")) << "from a file";
  complete("anchorctl put key --file val>");
  EXPECT_TRUE(eventually([&] { return cluster_[0].get("/kv/key")->body == "from a file"; }))
      << window_->text();
}

TEST_P(Completion, CompletesMembers) {
  complete("anchorctl cluster trans>n>-o js>");
  EXPECT_TRUE(window_->shows("\"id\":\"n1\"")) << window_->text();
}

INSTANTIATE_TEST_SUITE_P(Shells, Completion, testing::ValuesIn(kShells),
                         [](const auto& shell) { return std::string(shell.param.name); });

// Only for bash: the other shells quote text that they complete within quotes.
class CompletionOfBash : public Completion {};

TEST_P(CompletionOfBash, OmitsKeysThatWouldEndTheQuotes) {
  ASSERT_EQ(cluster_[0].put("/kv/k%2F%27%3Btouch%20%24HOME%2Fran%3B%20%23", "1")->status, 200);
  complete("anchorctl get 'k/>'; echo code $?");
  EXPECT_TRUE(window_->shows("code 3")) << window_->text();
  EXPECT_FALSE(std::filesystem::exists(cluster_.path_of("ran"))) << window_->text();
}

INSTANTIATE_TEST_SUITE_P(Shells, CompletionOfBash, testing::Values(kShells[0]),
                         [](const auto& shell) { return std::string(shell.param.name); });

}  // namespace
}  // namespace anchor::cluster::completion_test
