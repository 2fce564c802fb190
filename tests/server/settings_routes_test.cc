#include <gtest/gtest.h>

#include "core/kv/store/store.h"
#include "tests/server/routes_fixture.h"

// Settings.
namespace anchor::server::settings_routes_test {
namespace {

TEST(SettingsRoutes, PutChangesSomeSettingsAndReturnsAll) {
  const ReplicaRequest request =
      parse_kv(HttpMethod::kPut, "/settings", {}, R"({"quota_bytes":1048576,"session_count":5})");
  EXPECT_EQ(std::get<kv::Command>(request.body),
            kv::Command(kv::ChangeSettings{{{"quota_bytes", 1 << 20}, {"session_count", 5}}}));
  kv::Store store;
  const auto result = store.apply(std::get<kv::Command>(request.body));
  EXPECT_EQ(body_of(render(WriteApplied{result}, request.answer, std::nullopt)),
            "{\"history_revisions\":100000,\"history_bytes\":67108864,\"quota_bytes\":1048576,"
            "\"session_ttl_ms\":600000,\"session_count\":5,\"lease_count\":1000000,"
            "\"feature_level\":1}\n");
  EXPECT_EQ(error_of(refusal(HttpMethod::kPut, "/settings", {}, R"({"quota":1})")),
            "the field 'quota' is unknown");
  EXPECT_EQ(error_of(refusal(HttpMethod::kPut, "/settings", {}, R"({"session_count":0})")),
            "the field 'session_count': must be from 1 to 100000");
}

HttpResponse put_settings(kv::Store& store, std::string_view body) {
  const ReplicaRequest request = parse_kv(kPut, "/settings", {}, body);
  return render(WriteApplied{store.apply(std::get<kv::Command>(request.body))}, request.answer,
                std::nullopt);
}

TEST(SettingsRoutes, LevelRisesTogetherWithItsSettingsAndNeverFalls) {
  kv::Store store;
  EXPECT_TRUE(body_of(put_settings(store, R"({"compression":0,"feature_level":7})"))
                  .contains(R"("compression":0)"));
  expect_error(put_settings(store, R"({"feature_level":6})"), 409, "feature_level");
}

TEST(SettingsRoutes, EtcdRulesAreShownIfSet) {
  kv::Store store;
  const auto put = [&](std::string_view body) { return body_of(put_settings(store, body)); };
  EXPECT_TRUE(put(R"({"etcd_rules":1,"feature_level":6})").contains(R"("etcd_rules":1})"));
  EXPECT_TRUE(put(R"({"etcd_rules":0})").contains(R"("compression":1})"));
}

TEST(SettingsRoutes, InsecurePeersIsOnlyShown) {
  EXPECT_TRUE(refusal(kPut, "/settings", {}, R"({"insecure_peers":1})").contains("auth enable"));
  EXPECT_TRUE(body_of(render_settings({.feature_level = 8})).contains(R"("compression":1})"));
  EXPECT_TRUE(body_of(render_settings({.feature_level = 8, .insecure_peers = 1}))
                  .contains(R"("etcd_rules":0,"insecure_peers":1})"));
}

TEST(CompactRoute, NeedsRevisionThatIsNeitherCompactedNorInTheFuture) {
  for (const char* target : {"/compact", "/compact?revision=0", "/compact?revision=x"}) {
    EXPECT_TRUE(refusal(kPost, target).starts_with("400 ")) << target;
  }
  kv::Store store;
  const auto compact = [&](const std::string& target) {
    return answer(kPost, target,
                  WriteApplied{store.apply(std::get<kv::Command>(parse_kv(kPost, target).body))});
  };
  store.apply(kv::ChangeSettings{{{"feature_level", kv::kLowestLevel}}});
  EXPECT_EQ(body_of(compact("/compact?revision=1")), "{\"revision\":1}\n");
  expect_error(compact("/compact?revision=1"), 410, "compacted");
  expect_error(compact("/compact?revision=2"), 400, "bad_parameter");
}

}  // namespace
}  // namespace anchor::server::settings_routes_test
