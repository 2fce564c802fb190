#pragma once

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cstdlib>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>

#include "core/base/assert.h"
#include "tests/cluster/harness/test_cluster.h"
#include "tests/paths.h"

namespace anchor::cluster {

// Three stopped servers, whose directories a release has written at this feature level
// (tests/cluster/samples/grow.sh). Their logs end with the texts "<unused 0>" to "<unused 4>".
class SampleCluster : public Cluster {
 public:
  explicit SampleCluster(int level) : Cluster(std::size_t{0}) {
    const std::string name = std::to_string(level);
    const std::string archive = source_path("tests/cluster/samples/" + name + ".tar.xz");
    // The members' addresses are fixed, so tests of the same sample take turns.
    lock_ = ::open(archive.c_str(), O_RDONLY | O_CLOEXEC);
    ANCHOR_ASSERT(lock_ >= 0 && ::flock(lock_, LOCK_EX) == 0);
    const std::string unpack =
        "tar --extract --no-same-owner --file '" + archive + "' --directory '" + path_of("") + "'";
    ANCHOR_ASSERT(std::system(unpack.c_str()) == 0);
    sample_ = nlohmann::json::parse(std::ifstream(path_of("sample.json")));
    for (const std::string number : {"1", "2", "3"}) {
      add("n" + number, {.host = "127.116." + name + "." + number}).access().authorization =
          written().value("root", "");
    }
  }
  ~SampleCluster() {
    for (const auto& node : nodes()) node->kill();
    ::close(lock_);
  }
  SampleCluster(const SampleCluster&) = delete;
  SampleCluster& operator=(const SampleCluster&) = delete;

  // The results of write_newest_sample() and read_newest_sample() with that release.
  const nlohmann::json& written() const { return sample_.at("written"); }
  const nlohmann::json& found() const { return sample_.at("found"); }

 private:
  int lock_ = -1;
  nlohmann::json sample_;
};

}  // namespace anchor::cluster
