#include <anchor/client.h>
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <stdexcept>
#include <thread>

#include "tests/cluster/harness/test_certificates.h"
#include "tests/cluster/harness/test_cluster.h"
#include "tests/cluster/harness/test_users.h"

// The library anchor::client with real servers.
namespace anchor::client::client_library_test {
namespace {

using cluster::eventually;
using enum ErrorCode;

constexpr Milliseconds kLong = 60s;

// Returns the value, or ends the test with the error's message.
template <typename T>
T ok(Result<T> result) {
  if (!result) throw std::runtime_error(result.error().message);
  return std::move(result).value();
}

template <typename T>
std::optional<ErrorCode> code(const Result<T>& result) {
  return result ? std::nullopt : std::optional(result.error().code);
}

std::string token_of(const cluster::TestUser& user) {
  return user.bearer.substr(user.bearer.find(' ') + 1);
}

bool take_all(const Change&) {
  return true;
}

class ClientLibrary : public testing::Test {
 protected:
  // Returns a client that asks the leader first.
  Client start(std::size_t size = 1) {
    servers_.emplace(size);
    if (!servers_->start()) throw std::runtime_error("the servers did not become ready");
    const cluster::Node& leader = servers_->leader();
    Options options{.endpoints = {leader.http_address()}, .timeout = kLong};
    for (const auto* other : servers_->others(leader)) {
      options.endpoints.push_back(other->http_address());
    }
    return ok(Client::create(options));
  }
  Client client_with(Options options) {
    options.endpoints = {node().http_address()};
    return ok(Client::create(options));
  }
  cluster::Node& node() { return (*servers_)[0]; }

  std::optional<cluster::Cluster> servers_;
};

TEST_F(ClientLibrary, KeepsAllBytesOfKeysAndValues) {
  const Client db = start();
  std::string bytes;
  for (int i = 0; i < 256; ++i) bytes += static_cast<char>(i);
  for (const std::string& key : {bytes, std::string("../a?b#%"), std::string(4096, '\xff')}) {
    const Revision revision = ok(db.put(key, bytes)).revision;
    const KeyValue item{key, bytes, revision, revision, 1, 0};
    EXPECT_EQ(ok(db.get(key)), item);
    EXPECT_EQ(ok(db.list(key)).items, std::vector{item});
    const auto done = ok(db.commit(
        {.compare = {CompareValue{key, Relation::kEqual, bytes}}, .success = {Get{key, true}}}));
    EXPECT_EQ(done.results.at(0).items, std::vector{item});
    EXPECT_EQ(ok(db.erase(key)).count, 1U);
    EXPECT_EQ(ok(db.get(key)), std::nullopt);
    Change last;
    ok(db.watch(key, {.from = revision, .previous = true}, [&](const Change& change) {
      last = change;
      return !change.erased;
    }));
    EXPECT_EQ(last.previous, item);
  }
  for (const std::string& value : {std::string(), std::string(1 << 20, '\xfe')}) {
    ok(db.put("a", value));
    EXPECT_TRUE(ok(db.get("a")).value().value == value);
  }
}

TEST_F(ClientLibrary, WritesOnlyIfConditionHolds) {
  const Client db = start();
  const Revision first = ok(db.put("a", "1", {.if_revision = kAbsent})).revision;
  EXPECT_EQ(code(db.put("a", "x", {.if_revision = kAbsent})), kConditionFailed);
  const Revision second = ok(db.put("a", "2", {.if_revision = first})).revision;
  EXPECT_EQ(code(db.erase("a", {.if_revision = first})), kConditionFailed);
  EXPECT_EQ(ok(db.get("a", {.revision = first})).value().value, "1");
  EXPECT_EQ(ok(db.erase("a", {.if_revision = second})).count, 1U);
  EXPECT_EQ(ok(db.erase("a")).count, 0U);
}

TEST_F(ClientLibrary, RunsOneBranchOfTransaction) {
  const Client db = start();
  const LeaseId lease = ok(db.grant_lease(kLong));
  const Transaction toggle{.compare = {CompareField{"a/1", Field::kVersion, Relation::kLess, 1}},
                           .success = {Put{"a/1", "x", lease}, Put{"a/2", "y"}},
                           .failure = {Get{"a/1"}, Erase{"a/", true}}};
  EXPECT_TRUE(ok(db.commit(toggle)).succeeded);
  ok(db.put("a/1", "z", {.lease = lease}));
  EXPECT_TRUE(
      ok(db.commit({.compare = {CompareField{"a/1", Field::kLease, Relation::kEqual, lease},
                                CompareField{"a/1", Field::kCreateRevision, Relation::kNotEqual, 3},
                                CompareField{"a/1", Field::kModRevision, Relation::kGreater, 2}}}))
          .succeeded);
  const TransactionResult second = ok(db.commit(toggle));
  EXPECT_FALSE(second.succeeded);
  EXPECT_EQ(second.revision, ok(db.revision()));
  EXPECT_EQ(second.results.at(0).items.at(0).value, "z");
  EXPECT_EQ(second.results.at(1).erased, 2U);
}

TEST_F(ClientLibrary, ListsPagesAtOneRevision) {
  const Client db = start();
  for (int batch = 10; batch < 22; ++batch) {
    Transaction puts;
    for (int i = 0; i < 100; ++i) {
      puts.success.emplace_back(Put{"k/" + std::to_string(batch * 100 + i), "v"});
    }
    ok(db.commit(puts));
  }
  const Listing head = ok(db.list("k/", {.limit = 10, .keys_only = true}));
  ASSERT_EQ(head.next, "k/1010");
  EXPECT_EQ(head.items.at(9).value, "");
  EXPECT_EQ(ok(db.erase_prefix("k/")).count, 1200U);
  const Listing rest =
      ok(db.list("k/", {.start = *head.next, .read = {.revision = head.revision}}));
  EXPECT_EQ(rest.items.size(), 1190U);
  EXPECT_EQ(rest.next, std::nullopt);
}

TEST_F(ClientLibrary, RefusesInvalidOptions) {
  const std::vector<std::string> one{"127.0.0.1:1"};
  for (const Options& options :
       std::vector<Options>{{},
                            {.endpoints = {"localhost"}},
                            {.endpoints = {"http://127.0.0.1:1"}, .ca_file = "/dev/null"},
                            {.endpoints = one, .timeout = Milliseconds::max()},
                            {.endpoints = one, .timeout = 0ms},
                            {.endpoints = one, .token = "a\r\nb: c"},
                            {.endpoints = one, .ca_file = "/no/such/file"},
                            {.endpoints = one, .key_file = "/dev/null"}}) {
    EXPECT_EQ(code(Client::create(options)), kInvalidArgument);
  }
}

TEST_F(ClientLibrary, RefusesInvalidArguments) {
  const Client db = start();
  const std::string huge(3 << 20, 'x');
  const std::vector codes{code(db.get("")),
                          code(db.get(huge)),
                          code(db.get("a", {.revision = 99})),
                          code(db.get("a", {.max_staleness = 1s})),
                          code(db.list("", {.limit = 0})),
                          code(db.put("a", huge)),
                          code(db.put("a", "", {.ttl = Milliseconds::min()})),
                          code(db.put("a", "", {.lease = 1, .ttl = 1s})),
                          code(db.erase_prefix("")),
                          code(db.commit({.success = {Erase{"", true}}})),
                          code(db.commit({.success = {Put{"a", huge}}})),
                          code(db.commit({.success = {Put{"a"}, Put{"a"}}})),
                          code(db.grant_lease(-1s)),
                          code(db.lock("")),
                          code(db.lock("a", {.wait = Milliseconds::max()})),
                          code(db.watch("a", {}, nullptr))};
  for (std::size_t i = 0; i < codes.size(); ++i) EXPECT_EQ(codes[i], kInvalidArgument) << i;
  EXPECT_EQ(ok(db.put("a", "1")).revision, 2U);
}

TEST_F(ClientLibrary, ReplacesSessionThatHasEnded) {
  const Client db = start();
  ok(db.put("a", "1"));
  cluster::expect_ok(node().client(), "DELETE /session/1");
  EXPECT_EQ(ok(db.put("a", "2")).revision, 3U);
}

// The client must send a write within its short timeout.
using ClientLibraryAlone = ClientLibrary;

TEST_F(ClientLibraryAlone, TellsUnknownOutcomeFromNotApplied) {
  const Client db = start();
  const Client hasty = client_with({.timeout = 500ms});
  ASSERT_TRUE(eventually([&] { return hasty.put("a", "1").has_value(); }));
  node().pause();
  EXPECT_EQ(code(hasty.put("b", "sent")), kUnknownOutcome);
  EXPECT_EQ(code(hasty.put("c", "not sent without a session")), kUnavailable);
  node().resume();
  ASSERT_TRUE(eventually([&] { return hasty.put("d", "1").has_value(); }));
  EXPECT_FALSE(ok(db.get("c")));
  EXPECT_TRUE(ok(db.get("d")));
  node().kill();
  EXPECT_EQ(code(hasty.put("e", "1")), kUnavailable);
}

TEST_F(ClientLibrary, WritesOnceAndWatchesWithoutGapsWhileLeaderIsKilled) {
  const Client db = start(3);
  const Lock lock = ok(db.lock("job"));
  const Revision from = ok(db.revision()) + 1;
  std::atomic<std::uint64_t> written = 0;
  std::atomic<std::uint64_t> seen = 0;
  const std::jthread watcher([&](const std::stop_token& stop) {
    EXPECT_TRUE(db.watch("count", {.from = from, .stop = stop}, [&](const Change& change) {
      EXPECT_EQ(change.item.version, ++seen);
      return true;
    }));
  });
  std::vector<std::jthread> writers;
  for (int i = 0; i < 4; ++i) {
    writers.emplace_back([&](const std::stop_token& stop) {
      for (; !stop.stop_requested(); ++written) ASSERT_EQ(code(db.put("count", "")), std::nullopt);
    });
  }
  ASSERT_TRUE(eventually([&] { return seen > 50; }));
  servers_->leader().kill();
  const std::uint64_t before = written;
  ASSERT_TRUE(eventually([&] { return written > before + 50; }));
  writers.clear();
  EXPECT_EQ(ok(db.get("count")).value().version, written);
  EXPECT_TRUE(eventually([&] { return seen == written; }));
  EXPECT_TRUE(lock.held());
}

TEST_F(ClientLibrary, ReadsOnlyStaleDataWithoutQuorum) {
  ok(start(3).put("a", "1"));
  ASSERT_TRUE(servers_->wait_until_equal());
  for (auto* other : servers_->others(node())) other->kill();
  EXPECT_EQ(code(client_with({.timeout = 300ms}).get("a")), kUnavailable);
  EXPECT_TRUE(ok(client_with({.timeout = kLong}).get("a", {.consistency = Consistency::kStale})));
}

TEST_F(ClientLibrary, WatchBeginsAtPresentAndStopsDuringOutage) {
  const Client db = start();
  ok(db.put("a/1", "old"));
  std::atomic<bool> seen = false;
  const std::jthread watcher([&](const std::stop_token& stop) {
    EXPECT_TRUE(db.watch("a/", {.prefix = true, .stop = stop}, [&](const Change& change) {
      EXPECT_EQ(change.item.value, "new");
      seen = true;
      return true;
    }));
  });
  EXPECT_TRUE(eventually([&] { return db.put("a/2", "new") && seen; }));
  node().kill();
}

TEST_F(ClientLibrary, WatchEndsWithExceptionOrCompaction) {
  const Client db = start();
  ok(db.put("a", "1"));
  const auto raise = [&](const Change&) -> bool { throw std::domain_error(ok(db.get("a"))->key); };
  EXPECT_THROW(ok(db.watch("a", {.from = 2}, raise)), std::domain_error);
  cluster::expect_ok(node().client(), "PUT /settings", R"({"history_revisions": 1})");
  ASSERT_TRUE(eventually(
      [&] { return db.put("a", "2") && code(db.get("a", {.revision = 2})) == kCompacted; }));
  EXPECT_EQ(code(db.watch("a", {.from = 2}, take_all)), kCompacted);
}

// Returns the first state with this value of "a/1", and checks that "a/2" always has the same.
std::shared_ptr<const ViewState> await_value(const View& view, const std::string& value) {
  auto state = view.state();
  while (true) {
    EXPECT_EQ(state->find("a/1")->value, state->find("a/2")->value);
    if (state->find("a/1")->value == value) return state;
    state = ok(view.next(*state));
  }
}

TEST_F(ClientLibrary, ViewShowsWholeRevisionsWhileLeaderIsKilled) {
  const Client db = start(3);
  const auto write = [&](const std::string& value) {
    ok(db.commit({.success = {Put{"a/1", value}, Put{"b", value}, Put{"a/2", value}}}));
  };
  write("first");
  ok(db.put("a/gone", ""));
  const View view = ok(db.view("a/"));
  const auto first = view.state();
  auto last = std::async(std::launch::async, [&] { return await_value(view, "last"); });
  for (int i = 0; i < 40; ++i) {
    write(std::to_string(i));
    if (i == 20) servers_->leader().kill();
  }
  ok(db.erase("a/gone"));
  write("last");
  EXPECT_EQ(last.get()->items.size(), 2U);
  EXPECT_EQ(first->items.size(), 3U);
  EXPECT_EQ(first->find("a/1")->value, "first");
}

TEST_F(ClientLibrary, ViewKeepsItsStateDuringOutage) {
  const Client db = start();
  ok(db.put("a/1", "kept"));
  const View view = ok(db.view("a/"));
  const auto known = view.state();
  node().kill();
  ASSERT_TRUE(eventually([&] { return view.problem().has_value(); }));
  EXPECT_EQ(view.state()->find("a/1")->value, "kept");
  EXPECT_EQ(code(db.view("a/")), kUnavailable);
  std::stop_source stop;
  stop.request_stop();
  EXPECT_EQ(code(view.next(*known, stop.get_token())), kStopped);
  ASSERT_TRUE(servers_->start());
  ASSERT_TRUE(eventually([&] { return !view.problem(); }));
  EXPECT_EQ(view.state()->generation, known->generation);
}

TEST_F(ClientLibrary, KeepsLeaseAliveThroughOutage) {
  const Client db = start();
  const LeaseId lease = ok(db.grant_lease(3s));
  const KeepAlive keeper = ok(db.keep_alive(lease));
  ok(db.put("kept", "", {.lease = lease}));
  node().kill();
  ASSERT_TRUE(eventually([&] { return !keeper.alive(); }));
  EXPECT_FALSE(keeper.ended());
  ASSERT_TRUE(servers_->start());
  ASSERT_TRUE(eventually([&] { return keeper.alive(); }));
  EXPECT_EQ(ok(db.revoke_lease(lease)).count, 1U);
  EXPECT_TRUE(eventually([&] { return keeper.ended(); }));
  EXPECT_EQ(code(db.put("kept", "", {.lease = lease})), kNotFound);
  EXPECT_EQ(ok(db.renew_lease(ok(db.put("own", "", {.ttl = kLong})).lease)), kLong);
}

TEST_F(ClientLibrary, PassesLockToWaiterThatWasNotStopped) {
  const Client db = start();
  const auto queue_has = [&](std::size_t size) {
    return eventually([&] { return ok(db.list("lock/job/")).items.size() == size; });
  };
  Lock first = ok(db.lock("job"));
  const std::uint64_t token = first.token();
  EXPECT_EQ(code(db.lock("job", {.wait = 0s})), kConditionFailed);
  ASSERT_TRUE(queue_has(1));
  {
    const std::jthread stopped([&](const std::stop_token& stop) {
      EXPECT_EQ(code(db.lock("job", {.wait = kLong, .stop = stop})), kStopped);
    });
    ASSERT_TRUE(queue_has(2));
  }
  ASSERT_TRUE(queue_has(1));
  auto second = std::async(std::launch::async, [&] { return ok(db.lock("job", {.wait = kLong})); });
  ASSERT_TRUE(queue_has(2));
  ok(first.unlock());
  EXPECT_FALSE(first.held());
  EXPECT_GT(second.get().token(), token);
  EXPECT_TRUE(ok(db.lock("job", {.wait = 0s})).held());
}

TEST_F(ClientLibrary, NoticesLostLock) {
  Lock lock = ok(start().lock("job", {.ttl = 3s}));
  ok(client_with({.timeout = kLong}).erase_prefix("lock/"));
  EXPECT_TRUE(eventually([&] { return !lock.held(); }));
  ok(lock.unlock());
}

TEST_F(ClientLibrary, FollowsSuccessorWithoutItsLeasesLocksAndRevisions) {
  const Client db = start();
  ok(db.put("a", "saved"));
  const LeaseId lease = ok(db.grant_lease(kLong));
  const Lock lock = ok(db.lock("job", {.ttl = kLong}));
  const std::string backup = servers_->path_of("backup");
  const auto anchorctl = [&](const std::vector<std::string>& words) {
    cluster::Process process(words, servers_->path_of("anchorctl.log"),
                             {.program = program_path("anchorctl")});
    return process.wait() == cluster::Ended{.exit_code = 0};
  };
  ASSERT_TRUE(anchorctl({"--endpoints", node().http_address(), "snapshot", "save", backup}));
  node().kill();
  node().wipe();
  ASSERT_TRUE(anchorctl({"snapshot", "restore", backup, "--dir", node().data_directory(), "--id",
                         node().id(), "--advertise", node().peer_address(), "--http-advertise",
                         node().http_address()}));
  node().start();
  ASSERT_TRUE(servers_->wait_until_ready());

  EXPECT_EQ(code(db.renew_lease(lease)), kNotFound);
  const Revision revision = ok(db.put("b", "new")).revision;
  EXPECT_FALSE(lock.held());
  EXPECT_EQ(code(db.put("c", "1", {.lease = lease})), kNotFound);
  EXPECT_EQ(code(db.revoke_lease(lease)), kNotFound);
  EXPECT_EQ(code(db.watch("a", {.from = revision + 1000}, take_all)), kCompacted);
  ok(db.renew_lease(ok(db.grant_lease(kLong))));
}

TEST_F(ClientLibrary, UsesTlsTokensAndCertificates) {
  servers_.emplace(1);
  const cluster::TestAuthority authority("ca");
  authority.certify(node());
  node().start(cluster::tls_options(node(), {"--tls-client-auth", "request"}));
  ASSERT_TRUE(servers_->wait_until_ready());
  cluster::enable_access_control(*servers_);
  const auto user = cluster::add_user(
      node(), "shop", R"({"read": [{"prefix": "app/"}], "write": [{"prefix": "app/"}]})");
  const std::string token = token_of(user);
  const std::string ca = node().data_directory() + ".ca";
  const std::string stem = servers_->path_of("shop");
  cluster::write_certified_key(stem, authority.client("shop"));
  for (const Client& db : {client_with({.timeout = kLong, .token = token, .ca_file = ca}),
                           client_with({.timeout = kLong,
                                        .ca_file = ca,
                                        .certificate_file = stem + ".crt",
                                        .key_file = stem + ".key"})}) {
    EXPECT_EQ(code(db.put("other", "1")), kDenied);
    EXPECT_EQ(code(db.watch("other", {}, take_all)), kDenied);
    const Revision revision = ok(db.put("app/a", "1")).revision;
    EXPECT_EQ(ok(db.revision()), revision);
  }
  EXPECT_EQ(code(client_with({.timeout = kLong, .ca_file = ca}).get("app/a")), kDenied);
  cluster::replace_file(stem + ".ca", cluster::TestAuthority("other").pem());
  const auto distrusted =
      client_with({.timeout = kLong, .ca_file = stem + ".ca"}).put("app/a", "2");
  ASSERT_EQ(code(distrusted), kUnavailable);
  EXPECT_TRUE(distrusted.error().message.contains("cannot verify"));
}

}  // namespace
}  // namespace anchor::client::client_library_test
