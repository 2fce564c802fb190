#include <fstream>
#include <set>

#include "core/base/text.h"
#include "io/tls/secrets.h"
#include "server/access/credentials.h"
#include "tests/paths.h"
#include "tests/server/routes_fixture.h"

namespace anchor::server::access_routes_test {
namespace {

const Headers kJson{{"Content-Type", "application/json"}};

TEST(RouteRights, EveryRouteHasOneAndFewAreOpen) {
  std::set<std::string_view> open;
  for (const RequestKind& kind : request_kinds()) {
    EXPECT_NE(kind.needs, Needs::kUnspecified) << kind.route;
    // needs_of() relies on this.
    EXPECT_FALSE(kind.allowed && kind.method == "other") << kind.route;
    if (kind.needs == Needs::kNothing || kind.needs == Needs::kAnyone) open.insert(kind.route);
  }
  EXPECT_EQ(open, (std::set<std::string_view>{
                      "/console", "/console/{file}", "/health", "/livez", "/readyz", "/version",
                      "/health (etcd)", "other (etcd)", "/etcdserverpb.Auth/AuthStatus",
                      "/grpc.health.v1.Health/Check", "/grpc.health.v1.Health/Watch",
                      "/metrics (etcd)", "other (metrics)"}));
}

// A test over real servers checks the rights of every operation in that document.
TEST(RouteRights, EveryRouteIsInOpenApiDocument) {
  std::ifstream document(source_path("docs/reference/openapi.yaml"));
  std::set<std::string> operations;
  for (std::string line, path; std::getline(document, line);) {
    if (line.starts_with("  /")) path = line;
    operations.insert(path + line);
  }
  for (const RequestKind& kind : request_kinds()) {
    // "/kv/" accepts PUT and POST only to explain that the key is missing.
    const bool lacks_key = kind.route == "/kv/" && kind.method.starts_with('P');
    if (!kind.allowed || kind.method == "HEAD" || lacks_key || kind.of_etcd) continue;
    // The console's files are not a part of the API. They hold no data, and load before a login.
    if (kind.route.starts_with("/console")) {
      EXPECT_EQ(kind.needs, Needs::kNothing);
      continue;
    }
    EXPECT_TRUE(operations.contains("  " + std::string(kind.route) + ":    " +
                                    lower_case(kind.method) + ":"))
        << kind.method << " " << kind.route;
  }
}

Result<Credentials> credentials(std::string_view header) {
  return parse_authorization(header);
}

TEST(AuthorizationHeader, HasTokenOrPassword) {
  EXPECT_EQ(std::get<BearerToken>(credentials("bearer   a_b=").value()).token, "a_b=");
  const auto basic =
      std::get<UserPassword>(credentials("BASIC " + base64(as_bytes("anna:a:b"))).value());
  EXPECT_EQ(basic.user, "anna");
  EXPECT_EQ(basic.password, "a:b");
}

TEST(AuthorizationHeader, ErrorsDoNotQuoteIt) {
  for (const char* header : {"", "Bearer", "hunter2", "Bearer 'hunter2'", "Basic hunter2",
                             "Basic YQ==", "Token hunter2"}) {
    ASSERT_FALSE(credentials(header)) << header;
    EXPECT_FALSE(credentials(header).error().message.contains("hunter2"));
  }
  EXPECT_FALSE(authorization_of({.headers = Headers(2, {"Authorization", "Bearer a"})}));
}

TEST(AccessRoutes, ErrorsDoNotQuotePasswords) {
  for (const char* body :
       {R"({"password":"hunter2)", R"({"password":hunter2})", R"({"password":["hunter2"]})",
        R"("hunter2")", R"({"hunter2":1})", R"({"password":""})"}) {
    const std::string refused = refusal(kPost, "/auth/users/anna", kJson, body);
    EXPECT_TRUE(refused.starts_with("400 ") && !refused.contains("hunter2")) << refused;
  }
}

TEST(AccessRoutes, CommandContainsOnlyHashOfToken) {
  const ReplicaRequest request =
      with_secrets(std::get<AccessRequest>(parse(kPost, "/auth/users/tokens/tokens")), "");
  const kv::ChangeAccess expected{kv::AddToken{"tokens", io::sha256(request.answer.access->token)}};
  EXPECT_EQ(std::get<kv::Command>(request.body), kv::Command(expected));
}

TEST(AccessRoutes, RoleIsShownAsItWasSet) {
  const std::string role =
      R"({"name":"app","rights":["monitor"],"read":[{"prefix":""},{"from":"a","to":"c"},)"
      R"({"from":"x"}],"write":[{"from":"YQ==","to":"/w==","key_encoding":"base64"}]})";
  AccessRead read;
  ASSERT_TRUE(read.access.apply(
      std::get<AccessRequest>(parse(kPut, "/auth/roles/app", kJson, role)).command));
  EXPECT_EQ(body_of(answer(kGet, "/auth/roles/app", read)), role + "\n");
  expect_error(answer(kGet, "/auth/roles/other", read), 404, "not_found");
}

TEST(AccessRoutes, NamesOfEtcdNeedItsRules) {
  const auto request = std::get<AccessRequest>(parse(kDelete, "/auth/roles/a%2Fb"));
  EXPECT_EQ(request.command, kv::ChangeAccess{kv::RemoveRole{"a/b"}});
  kv::Store store;
  EXPECT_EQ(check_names(request, store).value().status, 400);
  expect_error(answer(kGet, "/auth/roles/a%2Fb", AccessRead()), 400, "bad_request");
  store.apply(kv::ChangeSettings{{{"feature_level", 6}, {"etcd_rules", 1}}});
  EXPECT_FALSE(check_names(request, store));
  EXPECT_TRUE(refusal(kPost, "/auth/users/a%2Fb").starts_with("400 "));
  EXPECT_TRUE(refusal(kDelete, "/auth/users/" + io::new_token()).starts_with("400 "));
}

TEST(AccessRoutes, IncompleteRangeNeverGrantsAllKeys) {
  for (const std::string keys :
       {"{}", "null", R"("a")", R"({"prefx":"a"})", R"({"to":"a"})", R"({"from":"a","to":""})",
        R"({"from":"a","prefix":"a"})", R"({"prefix":"!","key_encoding":"base64"})"}) {
    EXPECT_TRUE(
        refusal(kPut, "/auth/roles/app", kJson, "{\"read\":[" + keys + "]}").starts_with("400 "))
        << keys;
  }
}

TEST(AccessRoutes, RefusalNamesUserRightAndKeyOnOneLine) {
  EXPECT_EQ(body_of(answer(kGet, "/kv/a",
                           kv::Denied{kv::Right::kRead, "anna", kv::KeyRange::of_key("a\n")})),
            "forbidden: the user 'anna' lacks the 'read' permission on the key 'a%0a'\n");
}

TEST(AccessRoutes, DenialHasKindAndTextThatReleasedClientsRead) {
  const ApiError foreign = access_denied({.right = kv::Right::kOwner, .user = "anna"});
  EXPECT_TRUE(foreign.message.contains("does not own"));
  EXPECT_EQ(error_json(foreign, {}).at("kind"), "not_owner");
  EXPECT_EQ(access_denied({.right = kv::Right::kRead, .user = "anna"}).kind, "lacks_right");
}

TEST(AccessRoutes, LeaseListSkipsAnyNumberOfOtherUsersLeases) {
  LeasesRead read;
  read.owner = UserId(2);
  for (int i = 1; i <= 50'000; ++i) read.leases.grant(1s, false, UserId(i == 40'000 ? 2 : 1));
  HttpResponse response = answer(kGet, "/lease", read);
  std::string body;
  while (const auto part = std::get<io::HttpParts>(response.body)()) {
    EXPECT_FALSE(part->empty());
    body += *part;
  }
  EXPECT_EQ(nlohmann::json::parse(body).dump(),
            R"({"leases":[{"id":40000,"owner":null,"owner_id":2,"ttl_ms":1000}]})");
}

}  // namespace
}  // namespace anchor::server::access_routes_test
