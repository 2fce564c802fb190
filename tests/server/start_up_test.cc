#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <variant>

#include "io/storage/offline_directory.h"
#include "tests/server/start_up_fixture.h"

namespace anchor::server::start_up_test {
namespace {

// --- An empty directory -------------------------------------------------------------------------

TEST_F(StartUpTest, EmptyDirectoryWithoutPeersCreatesClusterOfOne) {
  const auto begun = start_up(options_);
  ASSERT_TRUE(begun);
  EXPECT_EQ(begun->id, "n1");
  const auto* found = std::get_if<start::Create>(&begun->beginning);
  ASSERT_NE(found, nullptr);
  EXPECT_EQ(found->options.expect, 1u);
  EXPECT_EQ(found->options.self, kProposal.founders[1]);
  EXPECT_FALSE(found->accepted);
}

TEST_F(StartUpTest, EmptyDirectoryCreatesClusterOfExpectedSize) {
  options_.peers = {"127.0.0.1:9001", "127.0.0.1:9002"};
  options_.bootstrap_expect = 3;
  const auto begun = start_up(options_);
  ASSERT_TRUE(begun);
  const auto& found = std::get<start::Create>(begun->beginning);
  EXPECT_EQ(found.options.expect, 3u);
  EXPECT_EQ(found.options.peers, options_.peers);
}

TEST_F(StartUpTest, DirectoryIsCreated) {
  options_.dir = temporary_.path_of("a/b/c");
  EXPECT_EQ(refusal(), "started");
  EXPECT_TRUE(std::filesystem::is_directory(options_.dir));
}

TEST_F(StartUpTest, UnusablePathIsUsageErrorThatNamesIt) {
  const std::string file = temporary_.path_of("file");
  std::ofstream(file) << "x";
  for (const std::string& path : {file, file + "/data", temporary_.path_of(std::string(300, 'd')),
                                  std::string("/proc/anchor")}) {
    options_.dir = path;
    EXPECT_TRUE(refusal().starts_with("2 anchor: --dir: ")) << refusal();
    EXPECT_TRUE(refusal().contains(path.substr(0, file.size()))) << refusal();
  }
}

TEST_F(StartUpTest, DirectoryInUseIsErrorThatNamesIt) {
  const io::DataDirectory held = directory();
  EXPECT_EQ(refusal(),
            "1 anchor: the directory " + options_.dir + " is in use by another process\n");
}

// --- An unfinished bootstrap --------------------------------------------------------------------

TEST_F(StartUpTest, BootstrapContinuesWithAcceptedProposal) {
  ASSERT_TRUE(store_proposal(directory(), kProposal));
  // The accepted proposal counts, not the current flags.
  options_.advertise = "127.0.0.1:7777";
  options_.peers.clear();
  options_.bootstrap_expect.reset();
  const auto begun = start_up(options_);
  ASSERT_TRUE(begun);
  const auto& found = std::get<start::Create>(begun->beginning);
  EXPECT_EQ(found.accepted, kProposal);
  EXPECT_EQ(found.options.expect, 3u);
  // If the proposal is aborted, the next one needs the current address.
  EXPECT_EQ(found.options.self.address, options_.advertise);
}

TEST_F(StartUpTest, AbandonedProposalIsForgotten) {
  ASSERT_TRUE(store_proposal(directory(), kProposal));
  ASSERT_TRUE(store_proposal(directory(), std::nullopt));
  const auto begun = start_up(options_);
  ASSERT_TRUE(begun);
  EXPECT_FALSE(std::get<start::Create>(begun->beginning).accepted);
}

TEST_F(StartUpTest, DamagedProposalIsStorageErrorThatNamesFile) {
  ASSERT_TRUE(store_proposal(directory(), kProposal));
  std::ofstream(path_of("founding"), std::ios::binary) << "rubbish";
  EXPECT_TRUE(refusal().starts_with("10 anchor: " + path_of("founding"))) << refusal();
}

// Otherwise the server would become a member that the configuration does not list.
TEST_F(StartUpTest, BootstrapRefusesIdOutsideAcceptedProposal) {
  ASSERT_TRUE(store_proposal(directory(), kProposal));
  options_.id = "n4";
  options_.id_given = false;
  EXPECT_TRUE(refusal().starts_with("11 anchor: --id: ")) << refusal();
}

// --- A member's directory -----------------------------------------------------------------------

TEST_F(StartUpTest, MemberResumesAndIgnoresPeers) {
  become_member();
  options_.peers = {"127.0.0.1:9002"};
  options_.bootstrap_expect = 5;
  const auto begun = start_up(options_);
  ASSERT_TRUE(begun);
  const auto* resume = std::get_if<ResumeMember>(&begun->beginning);
  ASSERT_NE(resume, nullptr);
  EXPECT_EQ(resume->opened.recovered.cluster_id, raft::ClusterId(77));
  EXPECT_EQ(resume->opened.recovered.self.id, raft::ServerId("n1"));
  EXPECT_EQ(resume->opened.recovered.boot, raft::Boot(2));
}

TEST_F(StartUpTest, CompletedBootstrapRemovesProposal) {
  ASSERT_TRUE(store_proposal(directory(), kProposal));
  become_member();
  EXPECT_FALSE(std::filesystem::exists(path_of("founding")));
}

TEST_F(StartUpTest, MemberKeepsIdWithoutIdOption) {
  become_member();
  options_.id = "the-hosts-name";
  options_.id_given = false;
  const auto begun = start_up(options_);
  ASSERT_TRUE(begun);
  EXPECT_EQ(begun->id, "n1");
}

TEST_F(StartUpTest, MemberWithAnotherIdIsRefused) {
  become_member();
  options_.id = "n2";
  EXPECT_EQ(refusal(), "11 anchor: --id: " + options_.dir +
                           " is the directory of n1, not of n2; an id never changes\n");
}

TEST_F(StartUpTest, MemberResumesWithNewAddress) {
  become_member();
  options_.advertise = "127.0.0.1:9009";
  options_.http_advertise = "127.0.0.1:8009";
  const auto begun = start_up(options_);
  ASSERT_TRUE(begun);
  EXPECT_TRUE(std::holds_alternative<ResumeMember>(begun->beginning));
}

TEST_F(StartUpTest, DamagedLogIsStorageErrorThatNamesFile) {
  become_only_member();
  std::fstream file(path_of("raft.db"), std::ios::in | std::ios::out | std::ios::binary);
  file.seekp(4096);
  file << std::string(4096, 'x');
  file.close();
  EXPECT_TRUE(refusal().starts_with("10 anchor: " + path_of("raft.db"))) << refusal();
}

TEST_F(StartUpTest, LostLogIsStorageErrorInsteadOfNewCluster) {
  become_only_member();
  std::filesystem::remove(path_of("raft.db"));
  EXPECT_TRUE(refusal().starts_with("10 anchor: ")) << refusal();
}

TEST_F(StartUpTest, AdviceDependsOnKindOfErrorAndNotOnItsText) {
  options_.dir = temporary_.path_of("cannot read this");
  std::filesystem::create_directories(path_of("LOCK"));
  EXPECT_TRUE(refusal().contains(kRestartAdvice)) << refusal();
  std::filesystem::rename(path_of("LOCK"), path_of("hardstate"));
  std::ofstream(path_of("hardstate/entry")).put('x');  // an empty directory may have the size 0
  EXPECT_TRUE(refusal().contains(kUnreadableAdvice)) << refusal();
}

TEST_F(StartUpTest, RestoredDirectoryIsUnusedCopyUntilAnElection) {
  const raft::Member member{
      .id = raft::ServerId("n1"), .incarnation = {}, .address = "a:1", .http_address = "a:2"};
  ASSERT_TRUE(io::write_data_directory(options_.dir, kProposal.cluster_id, member, kv::Store()));
  auto begun = start_up(options_);
  raft::Recovered& recovered = std::get<ResumeMember>(begun.value().beginning).opened.recovered;
  // Released versions have written this position.
  EXPECT_EQ(recovered.base, (raft::LogPosition{raft::Index(2), raft::Term(1)}));
  EXPECT_TRUE(start::summary_of(recovered).is_unused_copy);
  recovered.hard_state.term = raft::Term(2);
  EXPECT_FALSE(start::summary_of(recovered).is_unused_copy);
}

TEST_F(StartUpTest, CheckFindsRefusalOfStartAndNeitherChangesAFile) {
  const auto times = [this] {
    std::map<std::string, std::filesystem::file_time_type> all;
    for (const auto& file : std::filesystem::recursive_directory_iterator(options_.dir))
      all[file.path()] = file.last_write_time();
    return all;
  };
  options_.http_listen = options_.listen;
  options_.port = 0;
  become_only_member();
  std::ofstream(path_of("snapshots/" + storage::unfinished_snapshot_name(start::kCopyStart)))
      .put('x');
  for (const auto& [path, time] : times()) std::filesystem::last_write_time(path, time - 100s);
  const auto before = times();
  EXPECT_FALSE(check_start(options_));
  options_.id = "n2";
  EXPECT_EQ("11 " + check_start(options_).value().text, refusal());
  EXPECT_TRUE(times() == before);
  std::ofstream(path_of("raft.db")) << "rubbish";
  options_.id = "n1";
  EXPECT_EQ("10 " + check_start(options_).value().text, refusal());
  // The data of a directory in use stays unknown.
  const io::DataDirectory held = directory();
  EXPECT_FALSE(check_start(options_));
}

TEST_F(StartUpTest, MissingMemberListIsRefused) {
  const codec::StableState initial{.cluster_id = kProposal.cluster_id,
                                   .self = {.id = raft::ServerId("n1"), .incarnation = {}},
                                   .boot = {},
                                   .hard_state = {.term = raft::Term(1), .vote = {}}};
  ASSERT_TRUE(io::LogStore::create(directory(), initial, {}));
  EXPECT_TRUE(refusal().starts_with("10 anchor: the list of members is missing")) << refusal();
}

}  // namespace
}  // namespace anchor::server::start_up_test
