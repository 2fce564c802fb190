#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/cluster/harness/api_document.h"
#include "tests/cluster/harness/test_users.h"
#include "tests/paths.h"

// Sends every operation of docs/reference/openapi.yaml with every right, and without valid
// credentials.
namespace anchor::cluster::rights_test {
namespace {

// The users besides root, and their roles.
const std::map<std::string, std::string> kRoles{
    {"no-rights", "{}"},
    {"read", R"({"read": [{"prefix": "app/"}, {"prefix": "lock/app/"}]})"},
    {"write", R"({"write": [{"prefix": "app/"}]})"},
    {"read-write", R"({"read": [{"from": "app/", "to": "app0"}], "write": [{"prefix": "app/"}]})"},
    {"lock", R"({"write": [{"prefix": "lock/app/"}]})"},
    {"other-keys", R"({"read": [{"from": "m"}], "write": [{"from": "m"}]})"},
    {"monitor", R"({"rights": ["monitor"]})"},
    {"operate", R"({"rights": ["operate"]})"},
    {"backup", R"({"rights": ["backup"]})"},
};

using Names = std::set<std::string>;
const Names kAnyClient{"any client"};
const Names kAnyUser{"any user"};
const Names kRead{"read", "read-write"};
const Names kWrite{"write", "read-write"};
const Names kReadAndWrite{"read-write"};
const Names kLock{"lock"};
const Names kMonitor{"monitor", "operate"};
const Names kOperate{"operate"};
const Names kBackup{"backup"};
const Names kOnlyRoot;

// A word in angle brackets stands for something that Rights::create() provides for each request.
struct Row {
  std::vector<std::string> methods;
  std::string target;
  Names allowed;  // besides root
  std::string body{};
  int status = 200;  // if allowed
};

const std::vector<Row> kRows{
    {{"PUT", "POST"}, "/kv/app/a", kWrite, "1"},
    {{"PUT", "POST"}, "/kv/app/a?ttl=1h", kWrite, "1"},
    {{"PUT", "POST"}, "/kv/app/a?lease=<lease>", kWrite, "1"},
    {{"PUT", "POST"}, "/kv/app/a?lease=<root's lease>", kOnlyRoot, "1"},
    {{"PUT", "POST", "DELETE"}, "/kv/app/b?prev=true", kReadAndWrite},
    {{"PUT", "POST", "DELETE"}, "/kv/app/a?cas=0", kReadAndWrite, "", 412},
    {{"GET", "HEAD"}, "/kv/app/a", kRead},
    {{"GET", "HEAD"}, "/kv/app/a?consistency=lease", kRead},
    {{"GET", "HEAD"}, "/kv/app/a?consistency=stale", kRead},
    {{"GET", "HEAD"}, "/kv/app/absent?revision=<new revision>", kRead, "", 404},
    {{"GET", "HEAD"}, "/kv/app/absent", kRead, "", 404},
    {{"GET", "HEAD"}, "/kv/?prefix=app/", kRead},
    {{"GET", "HEAD"}, "/kv/?prefix=app&count=true", kOnlyRoot},
    {{"DELETE"}, "/kv/app/a", kWrite},
    {{"DELETE"}, "/kv/?prefix=app/", kWrite},
    {{"DELETE"}, "/kv/?start=app/&end=b", kOnlyRoot},

    {{"POST"}, "/txn", kAnyUser, "{}"},
    {{"POST"}, "/txn", kWrite, R"({"success": [{"op": "put", "key": "app/a", "value": "1"}]})"},
    {{"POST"}, "/txn", kWrite, R"({"failure": [{"op": "delete", "prefix": "app/"}]})"},
    {{"POST"}, "/txn", kRead, R"({"failure": [{"op": "get", "prefix": "app/"}]})"},
    {{"POST"},
     "/txn",
     kRead,
     R"({"compare": [{"key": "app/a", "target": "exists", "op": "=", "value": true}]})"},
    {{"GET"}, "/watch?key=app/a", kRead},
    {{"GET"}, "/watch?prefix=app/&from=1", kRead},
    {{"GET"}, "/watch?prefix=app", kOnlyRoot},

    {{"POST"}, "/session", kAnyUser},
    {{"DELETE"}, "/session/<session>", kAnyUser},
    {{"DELETE"}, "/session/<root's session>", kOnlyRoot},
    {{"POST"}, "/lease?ttl=1h", kAnyUser},
    {{"GET", "HEAD"}, "/lease", kAnyUser},
    {{"GET", "HEAD", "DELETE"}, "/lease/<lease>", kAnyUser},
    {{"GET", "HEAD"}, "/lease/<root's lease>", kOperate},
    {{"DELETE"}, "/lease/<root's lease>", kOnlyRoot},
    {{"DELETE"}, "/lease/owner/999999", kOnlyRoot},
    {{"POST"}, "/lease/<lease>/keepalive", kAnyUser},
    {{"POST"}, "/lease/<root's lease>/keepalive", kOnlyRoot},
    {{"POST"}, "/lock/app/<name>?ttl=1h", kLock},
    {{"DELETE"}, "/lock/app/<held lock>", kLock},

    {{"GET", "HEAD"}, "/livez", kAnyClient},
    {{"GET", "HEAD"}, "/readyz", kAnyClient},
    {{"GET", "HEAD"}, "/health", kAnyClient},
    {{"GET", "HEAD"}, "/status", kMonitor},
    {{"GET", "HEAD"}, "/metrics", kMonitor},
    {{"GET"}, "/events", kMonitor},
    {{"GET"}, "/record", kMonitor},
    {{"GET"}, "/record/events", kMonitor},
    {{"GET"}, "/record/history", kMonitor},
    {{"GET", "HEAD"}, "/cluster", kMonitor},
    {{"GET", "HEAD"}, "/clients", kMonitor},
    {{"GET", "HEAD"}, "/usage?prefix=app/", kRead},
    {{"GET", "HEAD"}, "/usage", kOnlyRoot},
    {{"GET", "HEAD"}, "/settings", kOperate},
    {{"PUT"}, "/settings", kOperate, R"({"session_count": 5000})"},
    {{"POST"}, "/compact?revision=<new revision>", kOperate},
    {{"GET", "HEAD"}, "/quotas", kAnyUser},
    {{"GET"}, "/quotas?writers_of=app/", kOperate},
    {{"POST"}, "/quotas/prefix", kOperate, R"({"prefix": "other/", "keys": 1})"},
    {{"POST"}, "/quotas/user", kOperate, R"({"user": "root", "leases": 100000})"},
    {{"GET", "HEAD"}, "/compression", kMonitor},
    {{"PUT"}, "/compression/excluded", kOperate, R"({"excluded": [{"prefix": "app/"}]})"},
    {{"POST"}, "/compression/excluded", kOperate, R"({"add": [{"prefix": "app/"}]})"},
    {{"POST"}, "/compression/retire", kOperate},
    {{"POST"}, "/snapshot", kOperate},
    {{"POST"}, "/purge", kOperate},
    {{"GET"}, "/backup", kBackup},
    {{"GET"}, "/backup/log?from=1", kBackup, "", 409},  // without the agent's level
    {{"POST"}, "/backup/report", kBackup, R"({"target": "a", "interval_ms": 1})"},
    {{"DELETE"}, "/backup/report?target=<backup>", kBackup},
    {{"GET", "HEAD"}, "/members", kAnyUser},
    {{"POST"}, "/join", kOperate, "<join request>"},
    {{"POST"}, "/remove", kOperate, R"({"id": "<learner>"})"},
    {{"POST"}, "/promote", kOperate, R"({"id": "n1"})"},
    {{"POST"}, "/transfer", kOperate, R"({"to": "<leader>"})"},

    {{"GET", "HEAD"}, "/auth", kAnyUser},
    {{"GET"}, "/auth?consistency=stale", kAnyUser},
    {{"GET", "HEAD"}, "/auth/users", kOnlyRoot},
    {{"GET", "HEAD"}, "/auth/users/read", kOnlyRoot},
    {{"POST"}, "/auth/users/<name>", kOnlyRoot, "{}"},
    {{"PUT"}, "/auth/users/<user>", kOnlyRoot, R"({"roles": ["root"]})"},
    {{"DELETE"}, "/auth/users/<user>", kOnlyRoot},
    {{"POST"}, "/auth/users/read/tokens", kOnlyRoot},
    {{"DELETE"}, "/auth/users/<user and token>", kOnlyRoot},
    {{"GET", "HEAD"}, "/auth/roles", kOnlyRoot},
    {{"GET", "HEAD", "DELETE"}, "/auth/roles/<role>", kOnlyRoot},
    {{"PUT"}, "/auth/roles/<name>", kOnlyRoot, "{}"},
    {{"POST"}, "/auth/enable", kOnlyRoot, kInsecurePeers},
    {{"POST"}, "/auth/disable", kOnlyRoot},
};

struct Sender {
  std::string name;
  std::string authorization;
  bool is_user = true;

  bool may_send(const Row& row) const {
    return name == "root" || row.allowed.contains(name) || row.allowed == kAnyClient ||
           (is_user && row.allowed == kAnyUser);
  }
};

class Rights : public testing::Test {
 protected:
  // A comparison of the digests would itself change them.
  void SetUp() override {
    ASSERT_TRUE(cluster_.start({"--digest-interval", "1h"}));
    root_ = enable_access_control(cluster_).bearer;
    const Node& node = cluster_[0];
    const TestUser revoked = add_user(node, "revoked", R"({"rights": ["root"]})");
    expect_ok(node.client(), "DELETE /auth/users/revoked/tokens/" + revoked.token_id);
    senders_ = {{"no credentials", "", false},
                {"unknown token", unknown_bearer(), false},
                {"revoked token", revoked.bearer, false},
                {"malformed password", "Basic ?", false}};
    for (const auto& [name, role] : kRoles)
      senders_.push_back({name, add_user(node, name, role).bearer});
    // Root is last, because its last request switches access control off.
    senders_.push_back({"root", root_});
  }

  // Creates what `word` stands for, in the name of `owner`, and returns its text in a request.
  std::string create(const Node& node, const std::string& word, const std::string& owner) {
    const auto post = [&](const std::string& target, const char* field) {
      return expect_ok(node.client_as(owner), "POST " + target).at(field).dump();
    };
    std::string name = "new" + std::to_string(++names_);
    if (word.starts_with("root's ")) return create(node, word.substr(word.find(' ') + 1), root_);
    if (word == "lease") return post("/lease?ttl=1h", "id");
    if (word == "session") return post("/session", "id");
    if (word == "held lock")
      return name + "?token=" + post("/lock/app/" + name + "?ttl=1h", "token");
    if (word == "new revision") {
      return expect_ok(node.client(), "PUT /kv/" + name + "?prev=true").at("revision").dump();
    }
    if (word == "leader") return cluster_.leader().id();
    if (word == "join request") {
      return nlohmann::json{{"id", "n4"}, {"address", learner_.peer_address()}, {"learner", true}}
          .dump();
    }
    if (word == "learner") {
      expect_ok(node.client(), "POST /join", create(node, "join request", owner));
      return "n4";
    }
    if (word == "backup") {
      expect_ok(node.client(), "POST /backup/report", R"({"target": "b", "interval_ms": 1})");
      return "b";
    }
    if (word == "user and token") return name + "/tokens/" + add_user(node, name).token_id;
    if (word == "user" || word == "role") add_user(node, name);
    return name;
  }

  std::string filled(const Node& node, std::string text, const std::string& owner) {
    const std::size_t begin = text.find('<');
    if (begin == text.npos) return text;
    const std::size_t size = text.find('>') - begin + 1;
    return text.replace(begin, size, create(node, text.substr(begin + 1, size - 2), owner));
  }

  // Returns the digest and the number of members, after all acknowledged changes.
  static std::string state_of(const Node& node) {
    HttpClient client = node.client();
    EXPECT_EQ(client.get("/auth").value().status, 200);
    const auto status = nlohmann::json::parse(client.get("/status").value().body);
    return status.at("digest").dump() + std::to_string(status.at("peers").size());
  }

  void expect_refusals(const Node& node, const Row& row, const std::string& method) {
    const std::string target = filled(node, row.target, root_);
    const std::string body = filled(node, row.body, root_);
    const ApiOperation* operation = api_.find(method, target);
    ASSERT_NE(operation, nullptr);
    covered_.insert(operation->name());
    const std::string before = state_of(node);
    for (const Sender& sender : senders_) {
      if (sender.may_send(row)) continue;
      const auto answer =
          answer_to(node.client_as(sender.authorization), method + " " + target, body);
      const std::string wanted = sender.is_user ? kForbidden : kUnauthenticated;
      EXPECT_EQ(verdict(answer), method == "HEAD" ? wanted.substr(0, 3) : wanted) << sender.name;
      EXPECT_EQ(api_.faults_in(*operation, answer), Faults()) << sender.name;
      if (!sender.is_user || method == "HEAD") continue;
      EXPECT_TRUE(answer.body.contains("'" + sender.name + "'")) << answer.body;
    }
    EXPECT_EQ(state_of(node), before);
  }

  void expect_answers(const Node& node, const Row& row, const std::string& method) {
    for (const Sender& sender : senders_) {
      if (!sender.may_send(row)) continue;
      const std::string& user = sender.authorization;
      const auto answer =
          answer_to(node.client_as(user), method + " " + filled(node, row.target, user),
                    filled(node, row.body, user));
      EXPECT_EQ(answer.status, row.status) << sender.name << ": " << answer.body;
    }
  }

  const ApiDocument api_{source_path("docs/reference/openapi.yaml")};
  Cluster cluster_;
  const Node learner_{"n4", cluster_.path_of("n4")};  // is never started
  std::string root_;
  std::vector<Sender> senders_;
  int names_ = 0;
  // The names of operations. The first two would replace the senders' credentials; the tests of
  // logins cover them.
  Names covered_{"POST /auth/password", "POST /auth/token"};
};

TEST_F(Rights, EveryRouteNeedsItsRightOnFollowerAndLeader) {
  for (const bool leads : {false, true}) {
    const Node& node = leads ? cluster_.leader() : cluster_.follower();
    expect_ok(node.client(), "POST /auth/enable", kInsecurePeers);
    for (const Row& row : kRows) {
      for (const std::string& method : row.methods) {
        SCOPED_TRACE((leads ? "leader: " : "follower: ") + method + " " + row.target + " " +
                     row.body);
        expect_refusals(node, row, method);
        expect_answers(node, row, method);
      }
    }
  }
  for (const ApiOperation& operation : api_.operations()) {
    EXPECT_TRUE(covered_.contains(operation.name())) << operation.name() << " has no row in kRows";
  }
}

}  // namespace
}  // namespace anchor::cluster::rights_test
