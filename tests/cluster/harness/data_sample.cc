#include "tests/cluster/harness/data_sample.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "core/base/text.h"
#include "core/kv/types/capabilities.h"
#include "tests/cluster/harness/eventually.h"
#include "tests/cluster/harness/test_users.h"

namespace anchor::cluster {
namespace {

using io::HttpMethod;
using nlohmann::json;

HttpAnswer ask(HttpClient& client, HttpMethod method, const std::string& target,
               const HttpExtra& extra = {}) {
  auto answer = client.request(method, target, extra);
  EXPECT_TRUE(answer) << target << ": " << (answer ? "" : answer.error().message);
  if (!answer) return {};
  EXPECT_EQ(answer->status, 200) << target << ": " << answer->body;
  return *std::move(answer);
}

json ask_json(HttpClient& client, HttpMethod method, const std::string& target,
              const HttpExtra& extra = {}) {
  return json::parse(ask(client, method, target, extra).body, nullptr, false);
}

void put(HttpClient& client, const std::string& target, const std::string& value) {
  ask(client, HttpMethod::kPut, "/kv/" + target, {.body = value});
}

// Writes with a fixed sequence number. A repetition gets the same answer and writes nothing.
std::string write_in_session(HttpClient& client, std::uint64_t session) {
  const std::string lines =
      "Anchor-Session: " + std::to_string(session) + "\r\nAnchor-Sequence: 1\r\n";
  return ask(client, HttpMethod::kPut, "/kv/once", {.header_lines = lines, .body = "1"})
      .header("Anchor-Revision");
}

// Adds a user with a role, a token, a revoked token, a password, a lease and a session.
json write_sample_user(const Node& node, const std::string& name) {
  const json role = {{"rights", {"monitor"}},
                     {"read", {{{"from", "many/1"}, {"to", "many/5"}}, {{"from", "u"}}}},
                     {"write", {{{"prefix", name + "/"}}}}};
  const TestUser revoked = add_user(node, name, role.dump());
  const std::string path = "/auth/users/" + name;
  const std::string token = bearer(expect_ok(node.client(), "POST " + path + "/tokens"));
  expect_ok(node.client(), "DELETE " + path + "/tokens/" + revoked.token_id);
  expect_ok(node.client(), "PUT " + path, R"({"password": "sample"})");
  return {{"name", name},
          {"credentials", {token, basic(name, "sample"), revoked.bearer}},
          {"lease", expect_ok(node.client_as(token), "POST /lease?ttl=24h").at("id")},
          {"session", expect_ok(node.client_as(token), "POST /session").at("id")}};
}

// Adds a user like write_sample_user(), with the commands that etcd's calls make. The
// user then replaces its own credentials.
json write_etcd_user(const Node& node, const std::string& role, std::int64_t lease) {
  const std::string name = "system:" + role;
  const auto call = [&](const std::string& path, const json& body) {
    return expect_ok(node.client(), "POST /v3/" + path, body.dump());
  };
  const std::string key = base64(as_bytes("many/2"));
  call("auth/role/add", {{"name", role}});
  call("auth/role/grant", {{"name", role}, {"perm", {{"permType", "READ"}, {"key", key}}}});
  call("auth/user/add", {{"name", name}, {"options", {{"no_password", true}}}});
  call("auth/user/add", {{"name", role}, {"password", "first"}});
  const std::string bcrypt = "$2a$04$jGqR5jCcDrRoiZkzfjLLiOfR3TAtSqjEeenaU1uIIzbhPqjZeXRMq";
  call("auth/user/add", {{"name", role + "2"}, {"hashedPassword", base64(as_bytes(bcrypt))}});
  for (const std::string& user : {name, role, role + "2"})
    call("auth/user/grant", {{"user", user}, {"role", role}});
  call("auth/authenticate", {{"name", role}, {"password", "first"}});
  const json change = {{"user", role}, {"old_password", "first"}, {"password", "second"}};
  expect_ok(node.client_as(""), "POST /auth/password", change.dump());
  const std::string old = bearer(expect_ok(node.client(), "POST /auth/users/" + name + "/tokens"));
  const std::string token = bearer(expect_ok(node.client_as(old), "POST /auth/token"));

  expect_ok(node.client_as(token), "POST /v3/lease/grant",
            json{{"ID", lease}, {"TTL", 86400}}.dump());
  json long_list(300, json{{"request_range", {{"key", key}}}});
  long_list.push_back({{"request_put", {{"key", base64(as_bytes(name))}, {"lease", lease}}}});
  call("kv/txn", {{"success", long_list}});
  return {{"name", name},
          {"credentials",
           {token, old, basic(role, "first"), basic(role, "second"), basic(role + "2", "first")}},
          {"lease", expect_ok(node.client_as(token), "POST /lease?ttl=24h").at("id")},
          {"session", expect_ok(node.client_as(token), "POST /session").at("id")}};
}

// Adds a learner that has a number and a URL, but no name. It is removed again, since an absent
// member would prevent later feature levels.
void write_unnamed_member(const Node& node) {
  const json added = expect_ok(node.client(), "POST /v3/cluster/member/add",
                               R"({"peerURLs": ["http://127.0.0.1:1"], "isLearner": true})");
  expect_ok(node.client(), "POST /v3/cluster/member/remove",
            json{{"ID", added.at("member").at("ID")}}.dump());
}

// Returns what the credential may do with the keys, lease and session of `owner`. Changes nothing.
json read_sample_rights(const Node& node, const std::string& credential, const json& owner) {
  const std::string erase = "DELETE /kv/" + owner.at("name").get<std::string>() + "/absent";
  const std::string out_of_order =
      "Anchor-Session: " + owner.at("session").dump() + "\r\nAnchor-Sequence: 9\r\n";
  return {{"read", verdict(node.client_as(credential), "GET /kv/many/2")},
          {"write", verdict(node.client_as(credential), erase)},
          {"lease", verdict(node.client_as(credential), "GET /lease/" + owner.at("lease").dump())},
          {"session", verdict(node.client_as(credential), "POST /txn", "{}", out_of_order)}};
}

std::string similar_value(int number, std::size_t size) {
  std::string value;
  for (int field = 0; value.size() < size; ++field)
    value += "field-" + std::to_string(field * 7919 % 1000) + ": the same in every object\n";
  return value + "name: " + std::to_string(number);
}

}  // namespace

// The many values are written and deleted in one revision each, since a sample's description has
// the keys of every revision.
void write_compressed_sample(const Node& node) {
  json puts = json::array();
  for (int i = 0; i < 100; ++i) {
    const std::string key = (i < 10 ? "similar/" : "training/") + std::to_string(i);
    puts.push_back(
        {{"op", "put"}, {"key", key}, {"value", similar_value(i, i < 10 ? 400 : 13'000)}});
  }
  expect_ok(node.client(), "POST /txn", json{{"success", puts}}.dump());
  EXPECT_TRUE(eventually(
      [&] { return expect_ok(node.client(), "GET /compression").at("compressed_values") >= 100; }));
  expect_ok(node.client(), "DELETE /kv/?prefix=training/");
}

json write_data_sample(HttpClient client) {
  put(client, "unicode%2Fgr%C3%B6%C3%9Fe%20%E2%82%AC", "größe");
  put(client, "bytes%2F%00%FF", std::string("\0\xff\x80", 3));
  put(client, "empty", "");
  put(client, "large", std::string(10'000, 'x'));
  for (int i = 0; i < 12; ++i) put(client, "many%2F" + std::to_string(i), std::to_string(i));
  for (int i = 0; i < 12; i += 3)
    ask(client, HttpMethod::kDelete, "/kv/many%2F" + std::to_string(i));
  for (int i = 0; i < 12; i += 4) put(client, "many%2F" + std::to_string(i), "again");
  json written;
  // A new leader restarts the TTL of every lease, so that these still exist whenever the sample is
  // read.
  written["lease"] = ask_json(client, HttpMethod::kPost, "/lease?ttl=24h")["id"];
  put(client, "leased%2F1?lease=" + written["lease"].dump(), "l");
  ask(client, HttpMethod::kPost, "/snapshot");

  put(client, "leased%2F2?lease=" + written["lease"].dump(), "l");
  put(client, "own-lease?ttl=24h", "t");
  written["session"] = ask_json(client, HttpMethod::kPost, "/session")["id"];
  write_in_session(client, written["session"].get<std::uint64_t>());
  written["lock"] = ask_json(client, HttpMethod::kPost, "/lock/sample?ttl=24h")["token"];
  const json transaction = {
      {"compare", {{{"key", "once"}, {"target", "exists"}, {"op", "="}, {"value", true}}}},
      {"success",
       {{{"op", "put"}, {"key", "together/1"}, {"value", "a"}},
        {{"op", "put"}, {"key", "together/2"}, {"value", "b"}},
        {{"op", "delete"}, {"key", "many/1"}}}}};
  ask(client, HttpMethod::kPost, "/txn",
      {.header_lines = "Content-Type: application/json\r\n", .body = transaction.dump()});
  ask(client, HttpMethod::kPut, "/settings",
      {.header_lines = "Content-Type: application/json\r\n",
       .body = R"({"history_revisions": 5000, "session_ttl_ms": 86400000})"});
  return written;
}

json read_data_sample(HttpClient client, const json& written) {
  json found;
  found["once"] = write_in_session(client, written["session"].get<std::uint64_t>());
  const json now = ask_json(client, HttpMethod::kGet, "/kv/?prefix=");
  found["now"] = now;
  for (std::uint64_t revision = 1; revision < now["revision"]; ++revision) {
    found["past"].push_back(ask_json(client, HttpMethod::kGet,
                                     "/kv/?prefix=&revision=" + std::to_string(revision))["kvs"]);
  }
  found["leases"] = ask_json(client, HttpMethod::kGet, "/lease");
  found["lease"] = ask_json(client, HttpMethod::kGet, "/lease/" + written["lease"].dump())["keys"];
  found["settings"] = ask_json(client, HttpMethod::kGet, "/settings");
  return found;
}

json write_newest_sample(Node& node, int level) {
  raise_feature_level(node, level);
  answer_to(node.client(), "POST /compact?revision=1");
  node.access().authorization = add_root(node).bearer;
  expect_ok(node.client(), "POST /auth/enable", kInsecurePeers);
  json users = json::array({write_sample_user(node, "anna")});
  users.push_back(write_etcd_user(node, "carl", 7'000'000'001));
  write_compressed_sample(node);
  json written = write_data_sample(node.client());
  HttpClient client = node.client();
  put(client, "similar/0", similar_value(100, 400));
  users.push_back(write_sample_user(node, "bert"));
  users.push_back(write_etcd_user(node, "dora", 7'000'000'002));
  write_unnamed_member(node);
  written["users"] = users;
  written["root"] = node.access().authorization;
  return written;
}

json read_newest_sample(const Node& node, const json& written) {
  json found = read_data_sample(node.client(), written);
  if (!written.contains("root")) return found;
  for (const std::string path : {"/auth", "/auth/users", "/auth/roles"}) {
    found[path] = expect_ok(node.client(), "GET " + path);
  }
  for (const json& user : written.at("users")) {
    for (const json& credential : user.at("credentials")) {
      for (const json& owner : written.at("users")) {
        found["rights"].push_back(read_sample_rights(node, credential, owner));
      }
    }
  }
  return found;
}

void expect_sample(const Node& node, const json& written, json found) {
  const auto settings = [&] { return expect_ok(node.client(), "GET /settings"); };
  if (found.at("settings").value("feature_level", 1U) < kv::kLowestLevel) {
    ASSERT_TRUE(eventually([&] { return settings().at("feature_level") == kv::kLowestLevel; }))
        << node.output();
    found["settings"].update({{"feature_level", kv::kLowestLevel}, {"compression", 0}});
    if (found.contains("/auth")) found["/auth"]["feature_level"] = kv::kLowestLevel;
  }
  EXPECT_EQ(without_new_fields(read_newest_sample(node, written), found), found) << node.id();
}

json without_new_fields(json now, const json& before) {
  if (now.type() != before.type()) return now;
  if (now.is_object()) {
    json known = json::object();
    for (const auto& [name, value] : now.items()) {
      if (before.contains(name)) known[name] = without_new_fields(value, before[name]);
    }
    return known;
  }
  if (now.is_array() && now.size() == before.size()) {
    for (std::size_t i = 0; i < now.size(); ++i) now[i] = without_new_fields(now[i], before[i]);
  }
  return now;
}

void expect_lock_is_held(HttpClient client, const json& written) {
  const auto refused = client.request(HttpMethod::kPost, "/lock/sample?ttl=10s");
  ASSERT_TRUE(refused) << refused.error().message;
  EXPECT_EQ(refused->status, 409) << refused->body;
  ask(client, HttpMethod::kDelete, "/lock/sample?token=" + written["lock"].dump());
}

}  // namespace anchor::cluster
