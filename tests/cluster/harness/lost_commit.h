#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <fstream>
#include <string>

#include "tests/cluster/harness/file_damage.h"
#include "tests/cluster/harness/test_cluster.h"

namespace anchor::cluster {

// Makes the commit with this value the last one, and flips a bit in it. Requires: the server was
// killed.
inline void damage_last_commit(const Node& damaged, const std::string& value) {
  const std::string path = damaged.data_directory() + "/raft.wal";
  std::string bytes = contents_of_file(path);
  // Later commits may have the commit index. They are erased, as if the crash had come first.
  for (const WrittenCommit& commit : commits_in(path)) {
    if (bytes.substr(commit.offset, commit.size_bytes).contains(value)) break;
    bytes.replace(commit.offset, commit.size_bytes, commit.size_bytes, '\0');
  }
  std::ofstream(path, std::ios::binary) << bytes;
  EXPECT_TRUE(flip_in_text(path, value));
}

// Three stopped servers. Two have acknowledged a write, and one of them has it only in a damaged
// last commit.
struct LostCommit {
  // Requires: the cluster is ready, and none of its writes has had this value.
  LostCommit(const Cluster& cluster, const std::string& value)
      : holder(cluster.leader()),
        damaged(*cluster.others(holder)[0]),
        lagging(*cluster.others(holder)[1]) {
    EXPECT_TRUE(cluster.wait_until_equal());
    lagging.kill();
    EXPECT_EQ(holder.put("/kv/last", value).value().status, 200);
    holder.kill();
    damaged.kill();
    damage_last_commit(damaged, value);
  }

  // Starts the servers in one of six orders. The holder is the last to campaign.
  void start(int order) const {
    std::array<std::size_t, 3> numbers{0, 1, 2};
    for (int i = 0; i < order; ++i) std::ranges::next_permutation(numbers);
    for (const std::size_t number : numbers) {
      Node& node = *std::array{&holder, &damaged, &lagging}.at(number);
      node.start({"--election-timeout", &node == &holder ? "1s" : "300ms"});
      ASSERT_TRUE(eventually([&] { return node.status().has_value(); })) << node.output();
    }
  }

  Node& holder;
  Node& damaged;
  Node& lagging;
};

}  // namespace anchor::cluster
