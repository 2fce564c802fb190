#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>

#include "io/storage/log_database.h"
#include "tests/cluster/harness/data_sample.h"
#include "tests/cluster/harness/file_damage.h"
#include "tests/cluster/harness/test_cluster.h"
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
    const nlohmann::json& before = sample.at("found");
    const nlohmann::json now = read_newest_sample(node, sample.at("written"));
    EXPECT_EQ(without_new_fields(now, before), before);
    expect_lock_is_held(node.client(), sample.at("written"));
  }
  EXPECT_GE(formats, 8);
}

}  // namespace
}  // namespace anchor::cluster::data_format_test
