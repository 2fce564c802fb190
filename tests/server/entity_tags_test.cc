#include "server/api/entity_tags.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "core/kv/store/store.h"
#include "tests/server/routes_fixture.h"

// Requests with If-Match and If-None-Match, applied to a store.
namespace anchor::server::entity_tags_test {
namespace {

class Conditions : public testing::Test {
 protected:
  // The key "a" is at revision 3, and "other" at revision 4.
  void SetUp() override {
    for (const char* key : {"a", "a", "other"}) {
      store_.apply(kv::Command(kv::Put{key, Bytes::copy_of("old"), kv::Always{}}));
    }
  }
  HttpResponse answer(HttpMethod method, const Headers& headers,
                      std::string_view target = "/kv/a") {
    const ReplicaRequest request =
        parse_kv(method, target, headers, method == HttpMethod::kPut ? "new" : "");
    if (const auto* command = std::get_if<kv::Command>(&request.body)) {
      return render(WriteApplied{store_.apply(*command)}, request.answer, std::nullopt);
    }
    const auto& read = std::get<Read>(request.body);
    return render(ReadDone{store_.find(std::get<std::string>(read.of)), store_.revision(), {}},
                  request.answer, std::nullopt);
  }
  int put(std::string_view name, std::string_view tags, std::string_view target = "/kv/a") {
    return answer(HttpMethod::kPut, {{name, tags}}, target).status;
  }

  kv::Store store_;
};

TEST_F(Conditions, WriteSucceedsIfOneTagMatches) {
  EXPECT_EQ(put("If-Match", R"("2", "3")"), 200);
  EXPECT_EQ(put("If-Match", R"("5","999")"), 200);
  EXPECT_EQ(put("If-Match", R"(, "6" ,,)"), 200);
  EXPECT_EQ(store_.find("a")->mod_revision(), kv::Revision(7));
}

TEST_F(Conditions, WriteFailsIfNoTagMatches) {
  // Weak tags never match in If-Match (RFC 9110, 13.1.1), and neither do tags in another format
  // than anchor's.
  for (const char* tags : {R"("2")", R"("2", "4")", R"(W/"3")", R"("x")", R"("")", R"("a, b", "2")",
                           R"("0")", R"("1")", R"("99999999999999999999")", R"(W/"3", "2")"}) {
    EXPECT_EQ(put("If-Match", tags), 412) << tags;
    EXPECT_EQ(put("If-Match", tags, "/kv/absent"), 412) << tags;
  }
  EXPECT_EQ(store_.revision(), kv::Revision(4));
}

TEST_F(Conditions, TagsOfSeveralHeadersAreCombined) {
  EXPECT_EQ(answer(HttpMethod::kPut, {{"If-Match", R"("2")"}, {"if-match", R"("3")"}}).status, 200);
}

TEST_F(Conditions, IfNoneMatchFailsIfOneTagMatches) {
  for (const char* tags : {R"("3")", R"(W/"3")", R"("2", "3")", "*"}) {
    EXPECT_EQ(put("If-None-Match", tags), 412) << tags;
  }
  EXPECT_EQ(put("If-None-Match", R"("3")", "/kv/new"), 200);
  EXPECT_EQ(put("If-None-Match", R"("2", "4")"), 200);
  EXPECT_EQ(put("If-None-Match", R"("x")"), 200);
}

// Writes with several tags are executed as transactions, which clients must not notice.
TEST_F(Conditions, AnswerToTagListHasUsualFormat) {
  const auto written = answer(HttpMethod::kPut, {{"If-Match", R"("2", "3")"}}, "/kv/a?prev=true");
  EXPECT_TRUE(has_line(written, "ETag: \"5\""));
  EXPECT_TRUE(has_line(written, "Anchor-Revision: 5"));
  EXPECT_TRUE(has_line(written, "Anchor-Lease: 0"));
  EXPECT_TRUE(body_of(written).starts_with(R"({"revision":5,"prev":{"key":"a","value":"old")"));
  const auto failed = answer(HttpMethod::kPut, {{"If-Match", R"("2", "3")"}});
  EXPECT_EQ(failed.status, 412);
  EXPECT_TRUE(has_line(failed, "ETag: \"5\""));
  EXPECT_EQ(body_of(failed), "condition_failed: the key's revision is 5\n");
  const auto absent = answer(HttpMethod::kPut, {{"If-Match", R"("2", "3")"}}, "/kv/absent");
  EXPECT_EQ(body_of(absent), "condition_failed: there is no such key\n");
  const auto deleted = answer(HttpMethod::kDelete, {{"If-Match", R"("4", "5")"}});
  EXPECT_EQ(body_of(deleted), "OK\n");
  EXPECT_TRUE(has_line(deleted, "Anchor-Deleted: 1"));
  EXPECT_FALSE(store_.find("a"));
}

// A repeated sequence number gets the first answer again, even if the request is different now.
TEST_F(Conditions, RepeatedSessionWriteGetsFirstAnswer) {
  const auto opened = store_.apply(kv::Command(kv::OpenSession{}));
  const kv::SessionId session = std::get<kv::SessionOpened>(opened).id;
  store_.apply(kv::Command(kv::Transaction{}, kv::SessionWrite{session, 1}));
  const std::string id = std::to_string(session.value());
  const auto repeated =
      answer(HttpMethod::kPut,
             {{"If-Match", R"("2", "3")"}, {"Anchor-Session", id}, {"Anchor-Sequence", "1"}});
  EXPECT_EQ(repeated.status, 200);
  EXPECT_TRUE(body_of(repeated).contains("\"results\":[]")) << body_of(repeated);
}

TEST_F(Conditions, ReadFailsIfNoTagMatches) {
  const auto get = [&](std::string_view tags, std::string_view target = "/kv/a") {
    return answer(HttpMethod::kGet, {{"If-Match", tags}}, target).status;
  };
  EXPECT_EQ(get(R"("2", "3")"), 200);
  EXPECT_EQ(get("*"), 200);
  EXPECT_EQ(get(R"("2")"), 412);
  EXPECT_EQ(get(R"(W/"3")"), 412);
  // If the key does not exist, the condition is ignored (RFC 9110, 13.2.1).
  EXPECT_EQ(get("*", "/kv/absent"), 404);
}

}  // namespace
}  // namespace anchor::server::entity_tags_test
