#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>

#include "io/storage/log_database.h"
#include "tests/cluster/harness/data_sample.h"
#include "tests/cluster/harness/file_damage.h"
#include "tests/cluster/harness/sample_cluster.h"
#include "tests/paths.h"

namespace anchor::cluster::data_format_test {
namespace {

// Each format has an archive with a data directory, written by the first release with this format,
// and with what that release reported about the data (docs/reference/data-format.md).
TEST(DataFormat, ServerReadsAllDataOfEveryReleasedFormat) {
  int formats = 0;
  for (const auto& archive :
       std::filesystem::directory_iterator(source_path("tests/data_formats"))) {
    SCOPED_TRACE(archive.path());
    ++formats;
    Cluster cluster(1);
    Node& node = cluster[0];
    const std::string unpacked = cluster.path_of("unpacked");
    std::filesystem::create_directory(unpacked);
    const std::string unpack = "tar --extract --gzip --no-same-owner --file '" +
                               archive.path().string() + "' --directory '" + unpacked + "'";
    ASSERT_EQ(std::system(unpack.c_str()), 0);
    // A server that looked for another key would notice only in a log with gaps.
    EXPECT_EQ(contents_of_file(unpacked + "/data/raft.db").contains(io::db::kDiscardedKey),
              std::stoi(archive.path().filename()) >= 5);
    std::filesystem::rename(unpacked + "/data", node.data_directory());
    std::ifstream file(unpacked + "/sample.json");
    const auto sample = nlohmann::json::parse(file);

    node.access().authorization = sample.at("written").value("root", "");
    node.start();
    ASSERT_TRUE(cluster.wait_until_ready()) << node.output();
    expect_sample(node, sample.at("written"), sample.at("found"));
    expect_lock_is_held(node.client(), sample.at("written"));
  }
  EXPECT_GE(formats, 8);
}

class ReleasedCluster : public testing::TestWithParam<int> {
 protected:
  void expect_sample_on_all() {
    ASSERT_TRUE(cluster_.wait_until_ready()) << cluster_[0].output();
    for (const auto& node : cluster_.nodes()) {
      if (node->runs()) expect_sample(*node, cluster_.written(), cluster_.found());
    }
  }

  SampleCluster cluster_{GetParam()};
};

TEST_P(ReleasedCluster, OpensWholeAndIgnoresLowLevelOfItsUnit) {
  ASSERT_TRUE(cluster_.start({"--feature-level", "1"})) << cluster_[0].output();
  expect_sample_on_all();
  for (const auto& node : cluster_.nodes()) {
    EXPECT_TRUE(node->logs("--feature-level 1 is ignored")) << node->output();
    node->kill();
  }
  ASSERT_TRUE(cluster_.start());
  expect_sample_on_all();
  expect_lock_is_held(cluster_[2].client(), cluster_.written());
  EXPECT_TRUE(cluster_.wait_until_equal());
}

TEST_P(ReleasedCluster, OpensWholeWhileItsLastLeaderIsDown) {
  cluster_[1].start();
  cluster_[2].start();
  expect_sample_on_all();
  cluster_[0].start();
  expect_sample_on_all();
  expect_lock_is_held(cluster_[0].client(), cluster_.written());
  EXPECT_TRUE(cluster_.wait_until_equal());
}

INSTANTIATE_TEST_SUITE_P(AtLevel, ReleasedCluster, testing::Range(1, 8),
                         testing::PrintToStringParamName());

}  // namespace
}  // namespace anchor::cluster::data_format_test
