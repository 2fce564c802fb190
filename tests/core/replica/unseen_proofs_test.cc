#include <gtest/gtest.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/storage/snapshot_directory.h"
#include "tests/core/replica/lock_node.h"
#include "tests/core/replica/replicas.h"

// Proofs for tests/mutants/unseen-*.patch: each test passes, and fails with the patch that names
// it.
namespace anchor::unseen_proofs_test {
namespace {

constexpr raft::Options kRaft{};

raft::Message message_to(const Server& receiver, int from, raft::Boot boot, raft::Term term,
                         raft::MessageBody body) {
  return {.from = {id_of(from), raft::Incarnation(0)},
          .from_boot = boot,
          .to = receiver.replica().raft().state().self,
          .term = term,
          .body = std::move(body)};
}

kv::Put put_of(std::string key) {
  return {std::move(key), Bytes::copy_of("value"), kv::Always{}};
}

// A directory of empty files.
class Names final : public storage::SnapshotFiles {
 public:
  Result<std::vector<std::string>> list() override {
    return std::vector(names_.begin(), names_.end());
  }
  Result<std::uint64_t> size_bytes(std::string_view /*name*/) override { return 0; }
  Result<Bytes> read(std::string_view /*name*/, std::uint64_t /*offset*/,
                     std::size_t /*max_bytes*/) override {
    return Bytes();
  }
  Result<void> create(std::string_view name) override {
    names_.emplace(name);
    return {};
  }
  Result<void> append(std::string_view /*name*/, ByteView /*bytes*/) override { return {}; }
  Result<void> sync(std::string_view /*name*/) override { return {}; }
  Result<void> rename(std::string_view from, std::string_view to) override {
    names_.erase(std::string(from));
    return create(to);
  }
  Result<void> remove(std::string_view name) override {
    names_.erase(std::string(name));
    return {};
  }
  Result<void> sync_directory() override { return {}; }

 private:
  std::set<std::string> names_;
};

TEST(UnseenProof, LockIsNotGrantedAfterSlowRenewal) {
  LockNode node;
  const RequestId holder = node.acquire("a");
  const RequestId waiter = node.acquire("a", 60s, 10s);
  node.wait(2s);
  node.hold();
  node.apply(kv::RevokeLease{node.lease(holder)});
  ASSERT_EQ(node.held().size(), 1U);
  // The leader may have renewed the lease at the beginning of this time.
  node.wait(2s);
  node.answer(LeaseQueryDone{kv::LeaseStatus{.ttl = 10s}});
  EXPECT_FALSE(node.answered(waiter));
  node.let_go();
  node.wait(2s);
  EXPECT_NE(node.token(waiter), kv::Revision());
}

TEST(UnseenProof, SuccessfulElectionsDoNotLengthenNextOne) {
  Server server(1, 3, {});
  for (int election = 0; election < 4; ++election) {
    server.hear(message_to(server, 2, raft::Boot(1), server.term().next(), raft::Heartbeat{}));
    server.complete_writes();
  }
  server.wait(kRaft.election_timeout);
  const raft::Term term = server.term().next();
  server.hear(message_to(
      server, 3, raft::Boot(1), term,
      raft::RequestVote{.campaign_term = term, .last = server.replica().raft().log().last()}));
  server.complete_writes();
  ASSERT_EQ(server.term(), term);
  const auto& follower = std::get<raft::Follower>(server.replica().raft().role());
  EXPECT_LE(*follower.election_deadline - server.now(), 2 * kRaft.election_timeout);
}

TEST(UnseenProof, LateReadIndexDoesNotMakeDataYounger) {
  Servers servers = with_leader();
  Server& follower = servers[2];
  const RequestId first = follower.read("a");
  const Duration delay = 2 * kRaft.heartbeat_interval;
  follower.wait(delay);
  ASSERT_EQ(follower.sent<raft::ReadIndexRequest>().size(), 2U);
  follower.hear(1,
                raft::ReadIndexReply{
                    .context = 1, .requester_boot = raft::Boot(1), .read_index = raft::Index(2)});
  ASSERT_TRUE(follower.answered(first));
  const auto* done = follower.answer<ReadDone>(
      follower.ask(Read{.of = "a", .consistency = Consistency::kStale}, 10s));
  ASSERT_TRUE(done != nullptr && done->age);
  EXPECT_GE(*done->age, delay);
}

TEST(UnseenProof, PruningKeepsSnapshotThatWasSavedMeanwhile) {
  const auto at = [](std::uint64_t index) {
    return raft::LogPosition{raft::Index(index), raft::Term(1)};
  };
  Names files;
  for (const std::uint64_t index : {3U, 5U, 7U})
    ASSERT_TRUE(files.create(storage::snapshot_name(at(index))));
  ASSERT_TRUE(storage::prune_snapshots(files, std::array{at(5)}));
  EXPECT_EQ(files.list().value(),
            std::vector({storage::snapshot_name(at(5)), storage::snapshot_name(at(7))}));
}

TEST(UnseenProof, ReverseListOfPastEndsWithKeyThatWasDeletedSince) {
  kv::Store store = empty_store();
  for (const char* key : {"a", "dir/1", "dir/2"}) store.apply(put_of(key));
  for (int write = 0; write < 10; ++write) store.apply(put_of("z"));
  const kv::Revision past = store.revision();
  store.apply(kv::Delete{"dir/1", kv::Always{}});
  const kv::RangeView view = store.view(kv::KeyRange::of_prefix("dir/"), past).value();
  kv::RangeView::Reader reader(view, /*reverse=*/true);
  for (const std::string_view key : {"dir/2", "dir/1"}) {
    ASSERT_TRUE(reader.peek());
    ASSERT_EQ(reader.next()->key(), key);
  }
  EXPECT_FALSE(reader.peek());
}

TEST(UnseenProof, WriteWithUnknownLeaseLeavesItsNumberUnused) {
  kv::Store store = empty_store();
  const kv::SessionId session = std::get<kv::SessionOpened>(store.apply(kv::OpenSession{})).id;
  const auto write = [&](kv::LeaseId lease) {
    kv::Put put = put_of("a");
    put.lease = lease;
    kv::Command command(std::move(put));
    command.session = kv::SessionWrite{session, 1};
    return store.apply(command);
  };
  ASSERT_TRUE(std::holds_alternative<kv::LeaseUnknown>(write(kv::LeaseId(7))));
  EXPECT_TRUE(std::holds_alternative<kv::PutDone>(write(kv::LeaseId())));
}

TEST(UnseenProof, RemovedVoterDoesNotCountForRemainingQuorum) {
  Servers servers = with_leader();
  servers.cut_off(3);
  for (int heartbeat = 0; heartbeat < 40; ++heartbeat) servers.heartbeat(1);
  const RequestId id = servers[1].administer(raft::RemoveServer{id_of(2), false});
  const auto* refused = servers[1].admin_answer<raft::AdminRefused>(id);
  ASSERT_NE(refused, nullptr);
  EXPECT_EQ(refused->reason, raft::AdminRefusal::kQuorumAtRisk);
}

TEST(UnseenProof, FollowerThatGaveUpItsLogIsSentEntriesAgain) {
  Servers servers = with_leader();
  Server& leader = servers[1];
  leader.write("a");
  servers.settle();
  leader.hear(
      message_to(leader, 2, raft::Boot(2), leader.term(),
                 raft::AppendRejected{.previous_index = leader.replica().raft().log().last().index,
                                      .hint = {raft::Index(1), raft::Term(1)},
                                      .round = {}}));
  const auto sent = leader.sent<raft::AppendEntries>();
  ASSERT_EQ(sent.size(), 1U);
  ASSERT_FALSE(sent.front().entries.empty());
  EXPECT_EQ(sent.front().entries.front().index, raft::Index(2));
}

TEST(UnseenProof, WriteThatSnapshotMayIncludeIsNotRepeated) {
  Servers servers = with_leader();
  const RequestId id = servers[1].write("a");
  for (raft::Message& message : servers[1].take_sent()) servers.carry(std::move(message));
  servers.cut_off(1);
  servers.settle();
  servers.elect(2);
  ASSERT_EQ(version_of(servers[2], "a"), 1U);
  const raft::Log& log = servers[2].replica().raft().log();
  const raft::SnapshotFile file{.position = log.last(), .size_bytes = 1, .checksum = 1};
  servers[1].hear(
      message_to(servers[1], 2, raft::Boot(1), servers[2].term(),
                 raft::InstallSnapshot{.file = file, .offset = 0, .chunk = Bytes::copy_of("s")}));
  servers[1].complete_writes();
  servers[1].step(
      {SnapshotReceived{file, log.configuration_at(file.position.index), servers[2].store()}});
  ASSERT_EQ(version_of(servers[1], "a"), 1U);
  servers.reconnect(1);
  servers.settle();
  servers.heartbeat(2);
  EXPECT_TRUE(servers[1].answer<OutcomeUnknown>(id));
  EXPECT_EQ(version_of(servers[2], "a"), 1U);
}

}  // namespace
}  // namespace anchor::unseen_proofs_test
