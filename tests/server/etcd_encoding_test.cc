#include "server/etcd/messages/etcd_encoding.h"

#include <google/protobuf/util/json_util.h>
#include <gtest/gtest.h>

#include "core/kv/store/store.h"
#include "server/etcd/messages/etcd_ranges.h"
#include "server/routes/audited_requests.h"

// What real clients cannot show. tests/etcd compares the whole API with etcd's.
namespace anchor::etcd::encoding_test {
namespace {

kv::Store store_of(int keys, std::size_t value_bytes) {
  kv::Store store;
  for (int i = 0; i < keys; ++i) {
    const std::string value(value_bytes, static_cast<char>('z' - i % 26));
    store.apply(kv::Put{std::to_string(1000 + i), Bytes::copy_of(value), kv::Always{}});
  }
  return store;
}

std::string json_of(const Message& message) {
  google::protobuf::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  std::string json;
  EXPECT_TRUE(google::protobuf::util::MessageToJsonString(message, &json, options).ok());
  return json;
}

// Builds a transaction's response with two lists, piece by piece and as one message.
Encoded two_lists(const kv::RangeView& view, Form form, pb::TxnResponse& expected) {
  Encoder encoder(form, false);
  expected.set_succeeded(true);
  encoder.add(expected);
  for (int list = 0; list < 2; ++list) {
    pb::RangeResponse& range = *expected.add_responses()->mutable_response_range();
    encoder.begin({3, "responses", true});
    encoder.begin({1, "response_range"});
    encoder.add_list({2, "kvs", true}, elements_of(view));
    range.set_count(7);
    encoder.add(range);
    encoder.end();
    encoder.end();
    for (kv::RangeView::Reader reader(view); reader.peek();) {
      set_key_value(*range.add_kvs(), *reader.next());
    }
  }
  return encoder.finish().value();
}

TEST(EtcdEncoder, MakesSameBytesAsProtobufInBoundedParts) {
  // 128 keys are the first that do not all fit the part that is encoded immediately.
  for (const int keys : {0, 1, 64, 127, 128, 129, 600}) {
    const kv::Store store = store_of(keys, 1010);
    for (const Form form : {Form::kGrpc, Form::kJson}) {
      pb::TxnResponse message;
      Encoded encoded = two_lists(store.view({}), form, message);
      std::string bytes;
      while (!encoded.empty()) {
        std::string part;
        encoded.take(part, io::kPartBytes);
        EXPECT_LT(part.size(), 4 * io::kPartBytes);
        bytes += part;
      }
      std::string expected;
      if (form == Form::kGrpc) {
        kv::append_number(expected, message.ByteSizeLong());
        expected = expected.substr(3) + message.SerializeAsString();
      } else {
        expected = json_of(message);
      }
      EXPECT_TRUE(bytes == expected) << keys << " keys, form " << static_cast<int>(form);
    }
  }
}

TEST(EtcdRanges, SortedAnswersCountUntilTheyAreDropped) {
  const kv::Store store = store_of(600, 1000);
  pb::RangeRequest request;
  request.set_sort_target(pb::RangeRequest::VALUE);
  SortedCount sorted = 0;
  {
    Encoder encoder(Form::kGrpc, false);
    ASSERT_TRUE(add_range(encoder, request, store.view({}), sorted));
    EXPECT_EQ(sorted, 600U);
  }
  EXPECT_EQ(sorted, 0U);
  sorted = 1 << 30;
  Encoder refused(Form::kGrpc, false);
  EXPECT_FALSE(add_range(refused, request, store.view({}), sorted));
}

TEST(EtcdRanges, LargeAnswersLeaveTheMainLoopUnlessLimited) {
  const kv::Store store = store_of(30, 100 << 10);
  const auto is_large = [&](auto change) {
    pb::RangeRequest request;
    change(request);
    Effort effort;
    effort.add(store.view({}), request);
    return effort.exceeds_limit();
  };
  EXPECT_TRUE(is_large([](auto&) {}));
  EXPECT_FALSE(is_large([](auto& request) { request.set_limit(2); }));
  EXPECT_FALSE(is_large([](auto& request) { request.set_count_only(true); }));
  EXPECT_TRUE(is_large([](auto& request) {
    request.set_limit(2);
    request.set_sort_target(pb::RangeRequest::MOD);
  }));
}

TEST(EtcdEncoder, WritesEventsAsProtobufDoes) {
  pb::WatchResponse expected;
  pb::Event& erased = *expected.add_events();
  erased.set_type(pb::Event::DELETE);
  erased.mutable_kv()->set_key("\xff");
  set_key_value(*erased.mutable_prev_kv(),
                *kv::Item::create("\xff", as_bytes("ab"),
                                  {{}, kv::Revision(3), 2, kv::lease_of_etcd_id(-7)}));
  expected.add_events()->mutable_kv()->set_key("a");
  Encoder encoder(Form::kJson, false);
  encoder.add_list({11, "events", true}, [&, at = 0](ValuePart /*part*/) mutable {
    return at < expected.events_size() ? &expected.events(at++) : nullptr;
  });
  EXPECT_EQ(std::get<std::string>(encoder.finish().value().as_answer().body), json_of(expected));
}

TEST(EtcdEncoder, DeclaresMemoryThatLongAnswerHolds) {
  const kv::Store store = store_of(3, 1 << 20);
  pb::TxnResponse message;
  const io::HttpResponse answer = two_lists(store.view({}), Form::kGrpc, message).as_answer();
  // One encoded value, and one for each list.
  EXPECT_EQ(answer.parts_hold_bytes >> 20, 3U);
}

TEST(EtcdJson, IgnoresUnknownFieldsButNotUnknownNames) {
  pb::TxnRequest request;
  EXPECT_FALSE(decode(R"({"new":[1],"compare":[{"x":{},"modRevision":7,"result":"LESS"}]})",
                      Form::kJson, request));
  EXPECT_EQ(request.compare(0).result(), pb::Compare::LESS);
  EXPECT_EQ(request.compare(0).mod_revision(), 7);
  EXPECT_TRUE(decode(R"({"compare":[{"result":"NOTEQUAL"}]})", Form::kJson, request));
  EXPECT_TRUE(decode(R"({"new":1,"compare":[{"result":"NOTEQUAL"}]})", Form::kJson, request));
  EXPECT_TRUE(decode(R"({"new":)" + std::string(20'000, '[') + std::string(20'000, ']') + "}",
                     Form::kJson, request));
}

TEST(EtcdJson, SplitsStreamAfterEachObject) {
  std::vector<std::string> parts;
  for (const Bytes& part : split_json_objects(Bytes::copy_of(R"({"a":{"b":"}\"{"}} {} x)"))) {
    parts.emplace_back(part.text());
  }
  EXPECT_EQ(parts, (std::vector<std::string>{R"({"a":{"b":"}\"{"}})", " {}", " x"}));
}

TEST(EtcdJson, RefusesTooManyElementsWithoutParsingThem) {
  std::string body = R"({"success":[{})";
  for (int i = 0; i < 100'000; ++i) body += ",{}";
  pb::TxnRequest request;
  EXPECT_EQ(decode(body + "]}", Form::kJson, request).value().message, request_too_large().message);
  EXPECT_EQ(request.success_size(), 0);
}

TEST(EtcdRoutes, GatewayNeedsSameRightsAsGrpc) {
  const auto needs = [](std::string_view target, bool grpc) {
    return server::needs_of({.method = io::HttpMethod::kPost, .target = target, .grpc = grpc});
  };
  EXPECT_EQ(needs("/etcdserverpb.KV/Compact", true), server::Needs::kOperate);
  EXPECT_EQ(needs("/v3alpha/kv/compaction?a", false), server::Needs::kOperate);
  EXPECT_EQ(needs("/v3/kv/lease/revoke", false), server::Needs::kOwner);
}

TEST(EtcdRoutes, RefuseLargeRequestThatNeedsNoCredentials) {
  const server::ParsedRequest parsed =
      server::parse_request({.method = io::HttpMethod::kPost,
                             .target = "/v3/auth/status",
                             .body = Bytes::copy_of(std::string(10'000, ' '))});
  EXPECT_EQ(std::get<io::HttpResponse>(parsed).status, 400);
}

TEST(EtcdRoutes, ExactlyAdministrativeMethodsAreAudited) {
  std::string of_cluster;
  std::string of_access;
  for (const MethodRow& row : method_rows()) {
    const server::ParsedRequest parsed =
        server::parse_request({.method = io::HttpMethod::kPost, .target = row.path, .grpc = true});
    const auto details = server::administrative_details(parsed);
    if (!details) continue;
    (server::subject_of(parsed) == server::Audited::kAccess ? of_access : of_cluster)
        .append(row.path.substr(row.path.rfind('/') + 1))
        .append(details->empty() ? " " : "+ ");  // with its fields
  }
  EXPECT_EQ(of_cluster,
            "Compact MemberAdd+ MemberRemove+ MemberUpdate+ MemberPromote+ MoveLeader+ Snapshot ");
  EXPECT_EQ(of_access,
            "AuthEnable AuthDisable UserAdd+ UserDelete+ UserChangePassword+ UserGrantRole+ "
            "UserRevokeRole+ RoleAdd+ RoleDelete+ RoleGrantPermission+ RoleRevokePermission+ ");
}

TEST(EtcdRoutes, GrpcDoesNotReachAnchorsOwnRoutes) {
  for (const char* target : {"/txn", "/kv/a", "/version", "/v3/kv/put", "/health (etcd)"}) {
    const server::ParsedRequest parsed =
        server::parse_request({.method = io::HttpMethod::kPost, .target = target, .grpc = true});
    EXPECT_EQ(std::get<io::HttpResponse>(parsed).grpc_status.code, 12) << target;
  }
}

}  // namespace
}  // namespace anchor::etcd::encoding_test
