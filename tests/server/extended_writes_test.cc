#include <gtest/gtest.h>

#include <string>

#include "core/kv/store/store.h"
#include "tests/server/routes_fixture.h"

// Comparisons of ranges, puts that keep a value or a lease, and large values.
namespace anchor::server::extended_writes_test {
namespace {

class ExtendedWrites : public testing::Test {
 protected:
  ExtendedWrites() { store_.apply(kv::ChangeSettings{{{"feature_level", kv::kLowestLevel}}}); }

  HttpResponse send(HttpMethod method, const std::string& target, const std::string& body,
                    const Headers& headers = {}) {
    ParsedRequest parsed = parse(method, target, headers, body);
    if (auto* refused = std::get_if<HttpResponse>(&parsed)) return std::move(*refused);
    const auto& request = std::get<ReplicaRequest>(parsed);
    return render(WriteApplied{store_.apply(std::get<kv::Command>(request.body))}, request.answer,
                  std::nullopt);
  }
  HttpResponse put(const std::string& fields) {
    return send(kPost, "/txn", R"({"success": [{"op": "put", "key": "a", )" + fields + "}]}");
  }
  bool holds(const std::string& compare) {
    return body_of(send(kPost, "/txn", R"({"compare": [{)" + compare + "}]}"))
        .contains(R"("succeeded":true)");
  }

  kv::Store store_;
};

TEST_F(ExtendedWrites, ComparisonOfRangeMustHoldForEveryKey) {
  for (const char* key : {"a1", "a2", "a2"}) send(kPut, std::string("/kv/") + key, "v");
  EXPECT_TRUE(holds(R"("prefix": "a", "target": "value", "op": "=", "value": "v")"));
  EXPECT_FALSE(holds(R"("prefix": "a", "target": "version", "op": "=", "value": 1)"));
  EXPECT_TRUE(holds(R"("start": "a", "end": "a2", "target": "version", "op": "=", "value": 1)"));
  EXPECT_TRUE(holds(R"("prefix": "b", "target": "exists", "op": "=", "value": false)"));
}

TEST_F(ExtendedWrites, PutKeepsValueOrLease) {
  store_.apply(kv::GrantLease{std::chrono::hours(1), kv::LeaseId(UINT64_MAX)});
  expect_error(put(R"("keep_value": true)"), 404, "not_found");
  put(R"("value": "1", "lease": 18446744073709551615)");
  put(R"("value": "2", "keep_lease": true)");
  EXPECT_TRUE(holds(R"("key": "a", "target": "lease", "op": "=", "value": 18446744073709551615)"));
  put(R"("keep_value": true)");
  EXPECT_EQ(store_.find("a")->copy_of_value(), "2");
  EXPECT_EQ(store_.find("a")->lease(), kv::LeaseId());
  expect_error(put(R"("value": "3", "keep_value": true)"), 400, "bad_request");
  expect_error(put(R"("value": "3", "lease": 1, "keep_lease": true)"), 400, "bad_request");
}

TEST_F(ExtendedWrites, LargeValueTakesEveryCondition) {
  const std::string value(kv::kLargeValueBytes, 'v');
  const auto status = [&](const std::string& query, const Headers& headers = {}) {
    return send(kPut, "/kv/a?large=true" + query, value, headers).status;
  };
  EXPECT_EQ(status("", {{"If-Match", "*"}}), 412);
  EXPECT_EQ(status("&cas=0"), 200);
  EXPECT_EQ(status("&cas=0"), 412);
  EXPECT_EQ(status("&cas=2"), 200);
  EXPECT_EQ(status("&cas=2"), 412);
  EXPECT_EQ(status("", {{"If-Match", "*"}}), 200);
  EXPECT_EQ(status(""), 200);
  EXPECT_EQ(status("&ttl=1h"), 400);
  EXPECT_EQ(send(kPut, "/kv/a", value).status, 413);
  EXPECT_EQ(store_.find("a")->version(), 4U);
}

}  // namespace
}  // namespace anchor::server::extended_writes_test
