#include <gtest/gtest.h>

#include <nlohmann/json.hpp>

#include "io/diagnosis/record/record_reader.h"
#include "tests/cluster/harness/test_cluster.h"
#include "tests/cluster/harness/test_users.h"

namespace anchor::cluster::record_access_test {
namespace {

TEST(RecordAccess, CoversAllMembersAndNeedsNoQuorum) {
  Cluster cluster;
  ASSERT_TRUE(cluster.start());
  enable_access_control(cluster);
  const Node& node = cluster[0];
  const std::string monitor = add_user(node, "watcher", R"({"rights": ["monitor"]})").bearer;
  wait_until_applied(cluster);
  const auto get = [&](const std::string& target) {
    return expect_ok(node.client_as(monitor), "GET " + target);
  };
  ASSERT_TRUE(eventually([&] { return !get("/record/events").at("events").empty(); }));
  EXPECT_TRUE(eventually([&] { return get("/record/history").at("missing").empty(); }));

  for (Node* other : cluster.others(node)) other->kill();
  const nlohmann::json missing = get("/record/history?period=3d").at("missing");
  ASSERT_EQ(missing.size(), 2U) << missing;
  EXPECT_EQ(missing[0].at("member"), cluster[1].id());
  EXPECT_EQ(missing[0].at("reason"), "unreachable");
  EXPECT_FALSE(get("/record/events").at("events").empty());
  EXPECT_EQ(get("/auth?consistency=stale").at("rights").at(0), "monitor");
  record::RecordReader reader({});
  reader.feed(answer_to(node.client_as(monitor), "GET /record").body);
  EXPECT_EQ(std::move(reader).finish().member, node.id());
}

TEST(RecordAccess, IsRefusedWhileServerKnowsNoUsers) {
  Cluster cluster(2);
  cluster[0].start({"--peers", cluster[1].peer_address()});
  ASSERT_TRUE(eventually([&] { return cluster[0].status().has_value(); }));
  for (const char* target : {"/record", "/record/events", "/record/history"})
    EXPECT_EQ(cluster[0].get(target)->status, 503) << target;
}

}  // namespace
}  // namespace anchor::cluster::record_access_test
