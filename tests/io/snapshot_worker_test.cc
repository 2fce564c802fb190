#include "io/storage/snapshot_worker.h"

#include <gtest/gtest.h>

#include <cstring>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/raft/types/configuration.h"
#include "core/storage/snapshot_directory.h"
#include "tests/core/storage/snapshots.h"
#include "tests/io/temporary_directory.h"

namespace anchor::io::snapshot_worker_test {
namespace {

constexpr raft::ClusterId kCluster(77);

// A server's data directory with a snapshot worker, and everything that the worker has reported.
class Place {
 public:
  explicit Place(uv_loop_t* loop)
      : files(*SnapshotFiles::open(directory.path())),
        worker(loop, files, kCluster,
               {.saved = [this](SnapshotSaved done) { saved.push_back(done.file); },
                .not_saved = [this](const Error& error) { not_saved.push_back(error.message); },
                .no_room = [this] { ++no_room_count; },
                .written = [this](SnapshotWritten done) { written.push_back(done.received_bytes); },
                .received = [this](SnapshotReceived done) { received = std::move(done); },
                .chunk_read =
                    [this](const raft::Message& message) {
                      chunks.push_back(std::get<raft::InstallSnapshot>(message.body));
                    },
                .damaged = [this](const storage::DamagedSnapshot&) { ++damaged_count; },
                .failed = [this](const Error& error) { failures.push_back(error.message); },
                .state_damaged = [this] { ++state_damaged_count; },
                .write =
                    [this](std::uint64_t bytes, const auto& work) {
                      announced_bytes += bytes;
                      work();
                    },
                .fits = [this](std::uint64_t bytes) { return bytes <= free_bytes; }}) {}

  TemporaryDirectory directory;
  SnapshotFiles files;
  std::vector<raft::SnapshotFile> saved;
  std::vector<std::string> not_saved;
  std::vector<std::uint64_t> written;
  std::optional<SnapshotReceived> received;
  std::vector<raft::InstallSnapshot> chunks;
  std::uint64_t free_bytes = UINT64_MAX;
  int no_room_count = 0;
  int damaged_count = 0;
  int state_damaged_count = 0;
  std::uint64_t announced_bytes = 0;
  std::vector<std::string> failures;
  SnapshotWorker worker;
};

class SnapshotWorkerTest : public testing::Test {
 protected:
  SnapshotWorkerTest() {
    uv_loop_init(&loop_);
    leader_.emplace(&loop_);
    follower_.emplace(&loop_);
  }
  ~SnapshotWorkerTest() override {
    int closed = 0;
    leader_->worker.close([&] { ++closed; });
    follower_->worker.close([&] { ++closed; });
    uv_run(&loop_, UV_RUN_DEFAULT);
    EXPECT_EQ(closed, 2);
    leader_.reset();
    follower_.reset();
    EXPECT_EQ(uv_loop_close(&loop_), 0);
  }

  template <typename Condition>
  void run_until(const Condition& condition) {
    while (!condition()) uv_run(&loop_, UV_RUN_ONCE);
  }

  static SnapshotSave request_at(std::uint64_t index) {
    return {.position = {raft::Index(index), raft::Term(2)},
            .configuration = {raft::Index(1), std::make_shared<const raft::Configuration>(
                                                  raft::founding_configuration(
                                                      {{raft::ServerId("n1"), {}, "a:1", "a:2"}}))},
            .store = storage::raised()};
  }
  // Saves a snapshot of a store with this number of keys at the leader.
  raft::SnapshotFile save(std::uint64_t index, int keys) {
    SnapshotSave request = request_at(index);
    for (int key = 0; key < keys; ++key) {
      request.store.apply(kv::Put{"key" + std::to_string(key), Bytes::copy_of("value"), {}});
    }
    digest_ = request.store.digest();
    leader_->worker.save(std::move(request));
    const std::size_t before = leader_->saved.size();
    run_until([&] { return leader_->saved.size() > before || !leader_->failures.empty(); });
    return leader_->saved.back();
  }
  // Reads the snapshot at the leader in chunks of this size, to be sent.
  void send(const raft::SnapshotFile& file, std::uint64_t chunk_bytes) {
    for (std::uint64_t offset = 0; offset < file.size_bytes; offset += chunk_bytes) {
      raft::Message message{.from = {},
                            .from_boot = {},
                            .to = {},
                            .term = {},
                            .body = raft::InstallSnapshot{.file = file, .offset = offset}};
      leader_->worker.read({std::move(message), chunk_bytes});
    }
    const std::uint64_t count = (file.size_bytes + chunk_bytes - 1) / chunk_bytes;
    run_until([&] { return leader_->chunks.size() == count; });
  }

  uv_loop_t loop_{};
  std::optional<Place> leader_;
  std::optional<Place> follower_;
  std::uint64_t digest_ = 0;
};

// A save may fail because the disk is full; here the directory is missing.
TEST_F(SnapshotWorkerTest, SavesAgainAfterFailedSave) {
  const std::string path = leader_->directory.path() + "/snapshots";
  std::filesystem::remove(path);
  leader_->worker.save(request_at(9));
  run_until([&] { return !leader_->not_saved.empty(); });
  EXPECT_TRUE(leader_->not_saved[0].contains(path)) << leader_->not_saved[0];
  std::filesystem::create_directory(path);
  EXPECT_EQ(save(10, 10).position, request_at(10).position);
  EXPECT_TRUE(leader_->failures.empty());
}

TEST_F(SnapshotWorkerTest, DoesNotBeginSnapshotThatDoesNotFit) {
  SnapshotSave request = request_at(9);
  request.store.apply(kv::Put{"key", Bytes::copy_of("value"), {}});
  leader_->free_bytes = request.store.snapshot_bytes() - 1;
  leader_->worker.save(std::move(request));
  run_until([&] { return leader_->no_room_count > 0 || !leader_->saved.empty(); });
  EXPECT_EQ(leader_->files.list(), std::vector<std::string>());
  save(10, 0);
  EXPECT_EQ(leader_->no_room_count, 1);
}

// The save begins only when the loop has run, after the check of the state.
TEST_F(SnapshotWorkerTest, SavesAgainAfterAbandonedSave) {
  leader_->worker.save(request_at(9));
  leader_->worker.abandon_save();
  run_until([&] { return !leader_->not_saved.empty(); });
  EXPECT_TRUE(leader_->not_saved[0].contains("memory")) << leader_->not_saved[0];
  save(10, 10);
  EXPECT_EQ(leader_->files.list(), std::vector<std::string>{"10-2.snap"});
}

// If the disk stalls, the worker may read a chunk after the snapshot was removed.
TEST_F(SnapshotWorkerTest, DoesNotSendRemovedSnapshot) {
  const raft::SnapshotFile gone = save(9, 10);
  const raft::SnapshotFile file = save(10, 10);
  ASSERT_TRUE(storage::prune_snapshots(leader_->files, std::vector{file.position}));
  raft::Message message{.from = {},
                        .from_boot = {},
                        .to = {},
                        .term = {},
                        .body = raft::InstallSnapshot{.file = gone}};
  leader_->worker.read({std::move(message), 100});
  send(file, file.size_bytes);
  ASSERT_EQ(leader_->chunks.size(), 1U);
  EXPECT_EQ(leader_->chunks.front().file, file);
  EXPECT_TRUE(leader_->failures.empty());
}

// Changes one bit of a value, as faulty memory would.
void damage(const kv::Store& store, std::string_view key) {
  const kv::ItemRef item = store.find(key);
  const_cast<std::byte&>(item->stored_value().front()) ^= std::byte(1);
}

TEST_F(SnapshotWorkerTest, ScrubbingFindsDamageInMemory) {
  kv::Store store;
  store.apply(kv::Put{"a", Bytes::copy_of("value"), {}});
  leader_->worker.scrub(store);
  uv_run(&loop_, UV_RUN_DEFAULT);
  EXPECT_EQ(leader_->state_damaged_count, 0);
  damage(store, "a");
  leader_->worker.scrub(store);
  uv_run(&loop_, UV_RUN_DEFAULT);
  EXPECT_EQ(leader_->state_damaged_count, 1);
}

// After a save the log is compacted, so only the damaged state would remain.
TEST_F(SnapshotWorkerTest, DoesNotSaveDamagedState) {
  SnapshotSave request = request_at(9);
  request.store.apply(kv::Put{"a", Bytes::copy_of("value"), {}});
  damage(request.store, "a");
  leader_->worker.save(std::move(request));
  uv_run(&loop_, UV_RUN_DEFAULT);
  EXPECT_EQ(leader_->state_damaged_count, 1);
  EXPECT_TRUE(leader_->saved.empty());
  const auto found = storage::recover_snapshots(leader_->files, kCluster);
  ASSERT_TRUE(found);
  EXPECT_FALSE(found->newest);
}

TEST_F(SnapshotWorkerTest, ReceivesSnapshotOfAnotherServer) {
  const raft::SnapshotFile file = save(9, 5000);
  send(file, 10'000);
  for (const raft::InstallSnapshot& chunk : leader_->chunks) follower_->worker.receive(chunk);
  run_until([&] { return follower_->received.has_value(); });
  EXPECT_EQ(follower_->received->file, file);
  EXPECT_EQ(follower_->received->store.digest(), digest_);
  EXPECT_EQ(follower_->received->configuration.index, raft::Index(1));
  EXPECT_EQ(follower_->written.back(), file.size_bytes);
  EXPECT_EQ(follower_->announced_bytes, file.size_bytes);
  EXPECT_TRUE(leader_->failures.empty() && follower_->failures.empty());
  // The follower has stored the same bytes under the same name.
  const auto found = storage::recover_snapshots(follower_->files, kCluster);
  ASSERT_TRUE(found && found->newest);
  EXPECT_EQ(found->newest->file, file);
}

TEST_F(SnapshotWorkerTest, IgnoresChunksOutOfOrder) {
  const raft::SnapshotFile file = save(9, 3000);
  send(file, 10'000);
  ASSERT_GE(leader_->chunks.size(), 3U);
  for (const std::size_t chunk : {1U, 0U, 2U, 0U}) {
    follower_->worker.receive(leader_->chunks.at(chunk));
  }
  run_until([&] { return follower_->written.size() == 4; });
  EXPECT_EQ(follower_->written, (std::vector<std::uint64_t>{0, 10'000, 10'000, 10'000}));
}

TEST_F(SnapshotWorkerTest, DiscardsDamagedSnapshotAndAcceptsItAgain) {
  const raft::SnapshotFile file = save(9, 1000);
  send(file, file.size_bytes);
  raft::InstallSnapshot damaged = leader_->chunks.front();
  Buffer copy(damaged.chunk.size());
  std::memcpy(copy.data(), damaged.chunk.data(), damaged.chunk.size());
  copy.data()[copy.size() / 2] ^= std::byte(1);
  damaged.chunk = std::move(copy).freeze();
  follower_->worker.receive(damaged);
  run_until([&] { return follower_->damaged_count == 1; });
  EXPECT_EQ(follower_->written, (std::vector<std::uint64_t>{file.size_bytes, 0}));
  follower_->worker.receive(leader_->chunks.front());
  run_until([&] { return follower_->received.has_value(); });
  EXPECT_EQ(follower_->received->store.digest(), digest_);
}

TEST_F(SnapshotWorkerTest, RemovesOlderSnapshotsAndKeepsNewerOnes) {
  const raft::SnapshotFile first = save(9, 10);
  leader_->saved.clear();
  const raft::SnapshotFile second = save(19, 10);
  leader_->saved.clear();
  const raft::SnapshotFile third = save(29, 10);
  leader_->worker.keep({second.position});
  run_until([&] { return leader_->files.list()->size() == 2; });
  EXPECT_EQ(*leader_->files.list(),
            (std::vector<std::string>{storage::snapshot_name(second.position),
                                      storage::snapshot_name(third.position)}));
  EXPECT_NE(first, second);
}

}  // namespace
}  // namespace anchor::io::snapshot_worker_test
