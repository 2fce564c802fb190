#include <gtest/gtest.h>

#include "core/kv/store/store.h"
#include "server/routes/audited_requests.h"
#include "tests/server/routes_fixture.h"

namespace anchor::server::compression_routes_test {
namespace {

constexpr const char* kExcluded = "/compression/excluded";

HttpResponse send(kv::Store& store, HttpMethod method, const char* target, const char* body = "") {
  const ReplicaRequest request = parse_kv(method, target, {}, body);
  return render(WriteApplied{store.apply(std::get<kv::Command>(request.body))}, request.answer,
                std::nullopt);
}

nlohmann::json shown(const kv::Store& store) {
  return nlohmann::json::parse(body_of(render_compression(store, Caller())));
}

TEST(CompressionRoutes, CompressionIsUnavailableUntilTheLevelIsRaised) {
  const kv::Store store;
  EXPECT_EQ(shown(store)["available"], false);
  EXPECT_EQ(shown(store)["enabled"], false);
}

TEST(CompressionRoutes, ExcludedPrefixesAreReplacedAndMayBeAnyBytes) {
  kv::Store store;
  store.apply(kv::ChangeSettings{{{"feature_level", 6}}});
  const char* body =
      R"({"excluded":[{"prefix":"a"},{"prefix":"/w==","prefix_encoding":"base64"}]})";
  EXPECT_EQ(send(store, kPut, kExcluded, body).status, 200);
  EXPECT_TRUE(store.compression().excludes("\xff/key"));
  EXPECT_EQ(shown(store)["excluded"], nlohmann::json::parse(body)["excluded"]);
}

TEST(CompressionRoutes, SinglePrefixesAreAddedAndRemovedFromFeatureLevel8) {
  kv::Store store;
  store.apply(kv::ChangeSettings{{{"feature_level", 7}}});
  const char* body = R"({"add":[{"prefix":"a"}],"remove":[{"prefix":"/kubernetes.io/secrets/"}]})";
  expect_error(send(store, kPost, kExcluded, body), 409, "feature_level");
  store.apply(kv::ChangeSettings{{{"feature_level", 8}}});
  EXPECT_EQ(send(store, kPost, kExcluded, body).status, 200);
  EXPECT_EQ(shown(store)["excluded"].dump(), R"([{"prefix":"/registry/secrets/"},{"prefix":"a"}])");
  expect_error(send(store, kPost, kExcluded, body), 404, "not_found");
  EXPECT_EQ(administrative_details(parse(kPost, kExcluded, {}, body)), " added=1 removed=1");
  for (const char* invalid : {"{}", R"({"excluded":[]})", R"({"add":[{"prefix":""}]})",
                              R"({"add":[{"prefix":"a"}],"remove":[{"prefix":"a"}]})"})
    EXPECT_TRUE(refusal(kPost, kExcluded, {}, invalid).starts_with("400 ")) << invalid;
}

TEST(CompressionRoutes, RefusesInvalidLists) {
  std::string many = R"({"excluded":[{"prefix":"a"})";
  for (std::size_t i = 0; i < kv::Compression::kExcludedMost; ++i) many += R"(,{"prefix":"a"})";
  for (const std::string& body : std::vector<std::string>{
           "", "{}", R"({"excluded":null})", R"({"excluded":"a"})", R"({"excluded":["a"]})",
           R"({"excluded":[{}]})", R"({"excluded":[{"prefix":""}]})", many + "]}",
           R"({"excluded":[{"prefix":")" + std::string(kv::kKeyBytes + 1, 'k') + "\"}]}"}) {
    const std::string refused = refusal(kPut, kExcluded, {}, body);
    EXPECT_TRUE(refused.starts_with("400 ") && refused.contains("excluded")) << refused;
  }
}

TEST(CompressionRoutes, ShowsStateOfEachDictionary) {
  kv::Store store;
  store.apply(kv::ChangeSettings{{{"feature_level", 6}}});
  const auto add = [&] {
    store.apply(kv::AddDictionary{store.compression().rules().next_number, Bytes::copy_of("text")});
  };
  add();
  EXPECT_EQ(send(store, kPost, "/compression/retire").status, 200);
  add();
  add();
  EXPECT_EQ(shown(store)["dictionaries"], nlohmann::json::parse(R"([
      {"number": 1, "bytes": 4, "state": "retired", "values": 0},
      {"number": 3, "bytes": 4, "state": "older", "values": 0},
      {"number": 4, "bytes": 4, "state": "current", "values": 0}])"));
}

TEST(CompressionRoutes, ChangesAreAuditedWithoutPrefixes) {
  EXPECT_EQ(administrative_details(parse(kPut, kExcluded, {}, R"({"excluded":[{"prefix":"a"}]})")),
            " prefixes=1");
  EXPECT_EQ(administrative_details(parse(kPost, "/compression/retire")), "");
  EXPECT_EQ(administrative_details(parse(kGet, "/compression")), std::nullopt);
}

}  // namespace
}  // namespace anchor::server::compression_routes_test
