#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "core/kv/store/store.h"
#include "tests/server/routes_fixture.h"

// Transactions.
namespace anchor::server::transaction_routes_test {
namespace {

kv::Transaction transaction_of(std::string_view body) {
  const ReplicaRequest request = parse_kv(HttpMethod::kPost, "/txn", {}, body);
  return std::get<kv::Transaction>(std::get<kv::Command>(request.body).body);
}

std::string refused(std::string_view body) {
  return refusal(HttpMethod::kPost, "/txn", {}, body);
}

TEST(TransactionRoutes, BodyIsParsedAsTransaction) {
  const kv::Transaction transaction = transaction_of(R"({
    "compare": [{"key":"a","target":"mod_revision","op":"=","value":3},
                {"key":"/w==","key_encoding":"base64","target":"value","op":">","value":"x"},
                {"key":"c","target":"exists","op":"=","value":true}],
    "success": [{"op":"put","key":"a","value":"2","prev":true},
                {"op":"delete","key":"b"}, {"op":"get","prefix":"c/","limit":10,"keys":true}],
    "failure": [{"op":"get","start":"a","end":"b","reverse":true}, {"op":"delete","prefix":"d/"}]
  })");
  ASSERT_EQ(transaction.compare.size(), 3U);
  EXPECT_EQ(transaction.compare[0], (kv::Compare{"a", kv::CompareTarget::kModRevision,
                                                 kv::CompareOperator::kEqual, std::uint64_t{3}}));
  EXPECT_EQ(transaction.compare[1],
            (kv::Compare{"\xff", kv::CompareTarget::kValue, kv::CompareOperator::kGreater,
                         Bytes::copy_of("x")}));
  EXPECT_EQ(transaction.compare[2], (kv::Compare{"c", kv::CompareTarget::kExists,
                                                 kv::CompareOperator::kEqual, std::uint64_t{1}}));
  ASSERT_EQ(transaction.success.size(), 3U);
  EXPECT_EQ(transaction.success[0],
            kv::Operation(kv::PutOperation{"a", Bytes::copy_of("2"), true}));
  EXPECT_EQ(transaction.success[1],
            kv::Operation(kv::DeleteOperation{kv::KeyRange::of_key("b"), false}));
  EXPECT_EQ(transaction.success[2],
            kv::Operation(kv::GetOperation{kv::KeyRange::of_prefix("c/"), 10, true, false}));
  ASSERT_EQ(transaction.failure.size(), 2U);
  EXPECT_EQ(transaction.failure[0],
            kv::Operation(kv::GetOperation{kv::KeyRange{"a", "b"}, 0, false, true}));
  EXPECT_EQ(transaction.failure[1],
            kv::Operation(kv::DeleteOperation{kv::KeyRange::of_prefix("d/"), false}));
}

TEST(TransactionRoutes, ErrorNamesInvalidField) {
  struct Case {
    const char* body;
    const char* error;
  };
  const Case cases[] = {
      {"[]", "the body is not a JSON object: []"},
      {"{",
       "the body is not valid JSON: line 1, column 2: the text ends before the JSON value is "
       "complete"},
      {R"({"compares":[]})", "the field 'compares' is unknown"},
      {R"({"success":{}})", "the field 'success' is not an array: {}"},
      {R"({"success":[3]})", "success[0] is not a JSON object: 3"},
      {R"({"success":[{"op":"put","key":"a"}]})", "the field 'success[0].value': is missing"},
      {R"({"success":[{"op":"put","value":"a"}]})", "the field 'success[0].key': is missing"},
      {R"({"success":[{"op":"put","key":"a","value":"1","ttl":3}]})",
       "the field 'success[0].ttl' is unknown"},
      {R"({"success":[{"op":"put","key":"","value":"1"}]})",
       "success[0]: a key must have 1 to 4096 bytes"},
      {R"({"success":[{"op":"move"}]})",
       "the field 'success[0].op': must be one of put, delete, get, not 'move'"},
      {R"({"failure":[{"op":"get","key":"a","limit":0}]})",
       "the field 'failure[0].limit': must be above 0"},
      {R"({"failure":[{"op":"get"}]})", "the field 'failure[0].key': is missing"},
      {R"({"failure":[{"op":"get","key":"a","prefix":"b"}]})",
       "the field 'failure[0].key': cannot be combined with prefix, start or end"},
      {R"({"compare":[{"key":"a","target":"size","op":"=","value":3}]})",
       "the field 'compare[0].target': must be one of version, create_revision, mod_revision, "
       "lease, value, exists, not 'size'"},
      {R"({"compare":[{"key":"a","target":"version","op":"==","value":3}]})",
       "the field 'compare[0].op': must be one of =, !=, <, >, not '=='"},
      {R"({"compare":[{"key":"a","target":"version","op":"=","value":"3"}]})",
       R"(the field 'compare[0].value' is not a whole number from 0 to 9007199254740991: \"3\")"},
      {R"({"compare":[{"key":"a","target":"exists","op":"<","value":true}]})",
       "compare[0]: the existence of a key can only be compared with = or !="},
      {R"({"success":[{"op":"put","key":"a","value":"1"},{"op":"delete","prefix":""}]})",
       "success[1]: a key is written twice, since success[0] writes it"},
      {R"({"success":[{"op":"delete","start":"a"}]})",
       "the field 'success[0].start': needs end: a delete must not have an open range"},
      {R"({"success":[{"op":"delete","prefix":null}]})", "the field 'success[0].prefix' is null"},
      {R"({"success":null})", "the field 'success' is null"},
      {R"({"success":[{"op":"put","key":"%%","key_encoding":"base64","value":"1"}]})",
       R"(the field 'success[0].key' is not base64: \"%%\")"},
  };
  for (const Case& bad : cases) EXPECT_EQ(error_of(refused(bad.body)), bad.error) << bad.body;
}

TEST(TransactionRoutes, ListsHaveAtMost4096ElementsTogether) {
  const auto many = [](std::size_t count) {
    nlohmann::json list = nlohmann::json::array();
    for (std::size_t i = 0; i < count; ++i) {
      list.push_back({{"op", "put"}, {"key", "k" + std::to_string(i)}, {"value", ""}});
    }
    return list;
  };
  const nlohmann::json full{{"success", many(4000)}, {"failure", many(96)}};
  EXPECT_EQ(transaction_of(full.dump()).success.size(), 4000U);
  const nlohmann::json more{{"success", many(4000)}, {"failure", many(97)}};
  EXPECT_EQ(error_of(refused(more.dump())), "a transaction has at most 4096 elements in all");
}

TEST(TransactionRoutes, AnswerHasDocumentedFormat) {
  kv::Store store;
  store.apply(kv::Put{"a", Bytes::copy_of("1"), kv::Always{}});
  const ReplicaRequest request = parse_kv(HttpMethod::kPost, "/txn", {}, R"({
    "success": [{"op":"put","key":"a","value":"2","prev":true}, {"op":"put","key":"b","value":"3"},
                {"op":"get","prefix":"","limit":1}, {"op":"delete","key":"c"}]})");
  const auto result = store.apply(std::get<kv::Command>(request.body));
  const std::string item = R"("create_revision":2,"mod_revision":)";
  EXPECT_EQ(body_of(render(WriteApplied{result}, request.answer, std::nullopt)),
            R"({"revision":3,"succeeded":true,"results":[)"
            R"({"op":"put","prev":{"key":"a","value":"1",)" +
                item +
                R"(2,"version":1,"lease":0}},)"
                R"({"op":"put"},)"
                R"({"op":"get","kvs":[{"key":"a","value":"2",)" +
                item +
                R"(3,"version":2,"lease":0}],)"
                R"("count":2,"more":true},)"
                R"({"op":"delete","deleted":0}]})"
                "\n");
}

}  // namespace
}  // namespace anchor::server::transaction_routes_test
