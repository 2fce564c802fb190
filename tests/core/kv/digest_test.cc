#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/kv/store/store_restorer.h"
#include "tests/core/kv/sample_users.h"

namespace anchor::kv::digest_test {
namespace {

// Each field of a state, so that one can change alone. Commands would change several together.
struct Parts {
  Store::Restorer::Begin begin{
      Revision(9), Revision(9), LeaseId(5), SessionId(5), {.feature_level = kFeatureLevel}};
  std::string key = "k";
  std::string value = "v";
  Item::Fields fields{Revision(2), Revision(6), 2, LeaseId(1)};
  Lease lease{.id = LeaseId(1), .ttl = 5s};
  bool second_lease = true;
  Session session{.id = SessionId(1), .ttl = 5s, .last_sequence = 1};
  PutDone answer{Revision(6)};
  LogIn login{token_hash('l'), 1, 100};
  Caller logged_in = kAnna;
  Revision compaction{3};

  std::uint64_t digest() const {
    Store::Restorer restorer(begin);
    const auto add_all = [&](const NumberedTable& table, auto add) {
      for (auto at = table.tree().begin(); at.valid(); at.next())
        EXPECT_TRUE((restorer.*add)(at.item()));
    };
    EXPECT_TRUE(restorer.add(Item::create(key, as_bytes(value), fields)));
    Leases leases;
    leases.grant(lease.ttl, lease.of_key, lease.owner);
    if (second_lease) leases.grant(5s, false);
    leases.restore_next_id(lease.serial + 3);
    leases.grant_with_id(LeaseId(77), 5s, {});
    add_all(leases.table(), &Store::Restorer::add_lease);
    Sessions sessions;
    sessions.restore_next_id(session.id);
    sessions.record(sessions.open(session.ttl, session.ownership.owner), session.last_sequence,
                    encode_result(answer).view(), session.ownership.last_writer);
    add_all(sessions.table(), &Store::Restorer::add_session);
    Logins logins;
    logins.add(login, logged_in, Logins::Order::kByExpiry);
    add_all(logins.table(), &Store::Restorer::add_login);
    EXPECT_TRUE(restorer.set_compaction(compaction));
    const Result<Store> store = restorer.finish();
    EXPECT_TRUE(store) << store.error().message;
    return store ? store->digest() : 0;
  }
};

TEST(Digest, ChangesWithEachFieldOfTheState) {
  using Edit = std::function<void(Parts&)>;
  std::map<std::string, Edit> edits{
      {"nothing", [](Parts&) {}},
      {"revision", [](Parts& p) { p.begin.revision = p.begin.compacted = Revision(10); }},
      {"next lease", [](Parts& p) { ++p.begin.next_lease; }},
      {"next session", [](Parts& p) { ++p.begin.next_session; }},
      {"number of the check", [](Parts& p) { p.begin.digest_check.number = 1; }},
      {"digest of the check", [](Parts& p) { p.begin.digest_check.digest = 1; }},
      {"compaction", [](Parts& p) { ++p.compaction; }},
      {"key", [](Parts& p) { p.key = "l"; }},
      {"value", [](Parts& p) { p.value = "w"; }},
      {"end of the key", [](Parts& p) { p.key += std::exchange(p.value, ""); }},
      {"create revision", [](Parts& p) { ++p.fields.create_revision; }},
      {"mod revision", [](Parts& p) { ++p.fields.mod_revision; }},
      {"version", [](Parts& p) { ++p.fields.version; }},
      {"key's lease", [](Parts& p) { ++p.fields.lease; }},
      {"lease's ttl", [](Parts& p) { p.lease.ttl += 1ms; }},
      {"lease of one key", [](Parts& p) { p.lease.of_key = true; }},
      {"lease's owner", [](Parts& p) { p.lease.owner = UserId(1); }},
      {"lease's serial", [](Parts& p) { ++p.lease.serial; }},
      {"lease without keys", [](Parts& p) { p.second_lease = false; }},
      {"session's id", [](Parts& p) { ++p.session.id; }},
      {"session's ttl", [](Parts& p) { p.session.ttl += 1ms; }},
      {"session's sequence", [](Parts& p) { ++p.session.last_sequence; }},
      {"session's answer", [](Parts& p) { ++p.answer.revision; }},
      {"session's owner", [](Parts& p) { p.session.ownership.owner = UserId(1); }},
      {"session's writer", [](Parts& p) { p.session.ownership.last_writer = UserId(1); }},
      {"login's hash", [](Parts& p) { p.login.token_hash.back() = 'm'; }},
      {"login's expiry", [](Parts& p) { ++p.login.expires_s; }},
      {"login's user", [](Parts& p) { ++p.logged_in.user; }},
      {"login's credential", [](Parts& p) { ++p.logged_in.credential; }}};
  for (const Setting& setting : kSettings)
    edits[std::string(setting.name)] = [setting](Parts& p) { --(p.begin.settings.*setting.value); };
  std::map<std::uint64_t, std::string> seen;
  for (const auto& [name, edit] : edits) {
    SCOPED_TRACE(name);
    Parts parts;
    edit(parts);
    const auto [other, added] = seen.emplace(parts.digest(), name);
    EXPECT_TRUE(added) << "the same as with " << other->second;
  }
}

void expect_different_digests(const Store& before,
                              const std::vector<std::vector<Command>>& histories) {
  std::map<std::uint64_t, std::size_t> seen{{before.digest(), histories.size()}};
  for (std::size_t i = 0; i < histories.size(); ++i) {
    Store store = before;
    for (const Command& command : histories[i]) store.apply(by(kAdmin, command));
    const auto [other, added] = seen.emplace(store.digest(), i);
    EXPECT_TRUE(added) << i << " and " << other->second;
  }
}

// All of these end with no keys, at the same revision.
TEST(Digest, ChangesWithTheHistory) {
  const auto put = [](const char* key, const char* value) {
    return Put{key, Bytes::copy_of(value), {}};
  };
  const DeleteRange clear{};
  const auto keep = [](std::uint64_t count) {
    return ChangeSettings{{{"history_revisions", count}}};
  };
  expect_different_digests(
      {}, {{put("a", "1"), put("b", "1"), clear},
           {put("a", "2"), put("b", "1"), clear},
           {put("b", "1"), put("a", "1"), clear},
           {put("a", "1"), put("a", "1"), clear},
           {put("a", "1"), put("b", "1"), clear, keep(1), keep(Settings().history_revisions)}});
}

// Each history is one change, so that the count of changes tells none apart.
TEST(Digest, ChangesWithEachFieldOfUsersAndRoles) {
  const KeyRange a = KeyRange::of_prefix("a");
  std::vector<std::vector<Command>> histories;
  for (const ChangeAccess& change :
       std::vector<ChangeAccess>{{SetRole{{"r"}}},
                                 {SetRole{{"s"}}},
                                 {SetRole{{"r", {Right::kMonitor}}}},
                                 {SetRole{{"r", {Right::kBackup}}}},
                                 {SetRole{{"r", {}, {a}}}},
                                 {SetRole{{"r", {}, {}, {a}}}},
                                 {SetRole{{"r", {}, {{"a", "c"}}}}},
                                 {SetRole{{"r", {}, {{"A", "b"}}}}},
                                 {SetRole{{"r", {}, {{"a"}}}}},
                                 {AddUser{"u"}},
                                 {AddUser{"v"}},
                                 {AddUser{"u", {"app"}}},
                                 {AddUser{"u", {}, token_hash('x')}},
                                 {AddUser{"u", {}, token_hash('y')}},
                                 {AddUser{"u", {}, "", "p"}},
                                 {AddUser{"u", {}, "", "q"}},
                                 {AddToken{"anna", token_hash('x')}},
                                 {AddToken{"bert", token_hash('x')}},
                                 {RevokeToken{"anna", kAnna.credential}},
                                 {RemoveUser{"anna"}},
                                 {RemoveRole{"app"}},
                                 {SwitchAccess{false}},
                                 {SwitchAccess{true}}}) {
    histories.push_back({change});
  }
  expect_different_digests(with_users(), histories);
}

}  // namespace
}  // namespace anchor::kv::digest_test
