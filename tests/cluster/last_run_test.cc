#include <gtest/gtest.h>

#include <csignal>
#include <filesystem>
#include <fstream>

#include "io/diagnosis/record/record_files.h"
#include "io/diagnosis/record/record_reader.h"
#include "tests/cluster/harness/test_cluster.h"

namespace anchor::cluster::last_run_test {
namespace {

TEST(LastRun, StartSaysHowItEnded) {
  Cluster cluster(1);
  ASSERT_TRUE(cluster.start());
  Node& node = cluster[0];
  std::size_t runs = 0;
  for (const auto& [signal, words] :
       {std::pair(SIGKILL, "was killed"), std::pair(SIGABRT, "crashed with signal 6"),
        std::pair(SIGTERM, "was stopped")}) {
    ++runs;
    ASSERT_TRUE(fast_forward_until([&] {
      const auto read = record::read_directory(node.data_directory(), {});
      return read && read->runs.size() == runs && !read->runs.back().samples.empty();
    }));
    node.process().signal(signal);
    ASSERT_TRUE(node.wait());
    node.start();
    EXPECT_TRUE(node.logs(std::string("the last run ") + words)) << node.output();
  }
}

TEST(LastRun, IsForgottenIfTheRecordIsTurnedOff) {
  Cluster cluster(1);
  ASSERT_TRUE(cluster.start());
  ASSERT_TRUE(cluster[0].terminate());
  ASSERT_FALSE(record::list_record_files(cluster[0].data_directory()).empty());
  ASSERT_TRUE(cluster.start({"--record-bytes", "0"}));
  EXPECT_TRUE(record::list_record_files(cluster[0].data_directory()).empty());
  EXPECT_EQ(cluster[0].get("/record")->body, "");
}

TEST(LastRun, ServerGoesOnIfItCannotWriteItsRecord) {
  Cluster cluster(1);
  ASSERT_TRUE(cluster.start());
  cluster[0].kill();
  const std::string folder = record::record_folder_in(cluster[0].data_directory());
  std::filesystem::remove_all(folder);
  std::ofstream(folder) << "no folder";
  cluster[0].start();
  EXPECT_TRUE(cluster[0].logs("may get a gap"));
  EXPECT_TRUE(cluster.wait_until_ready());
}

}  // namespace
}  // namespace anchor::cluster::last_run_test
