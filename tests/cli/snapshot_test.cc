#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <nlohmann/json.hpp>
#include <string>
#include <thread>

#include "core/base/text.h"
#include "tests/cli/fake_node.h"
#include "tests/cli/packing.h"
#include "tests/cli/run_cli.h"
#include "tests/core/storage/snapshots.h"
#include "tests/io/temporary_directory.h"
#include "tests/paths.h"

namespace anchor::cli::snapshot_test {
namespace {

std::string snapshot_bytes() {
  return std::string(
      storage::file_of(storage::meta_at(9, 2), storage::store_of(3, 64 << 10)).text());
}

io::HttpResponse backup(std::string bytes) {
  return response(200, std::move(bytes), {{"Content-Type", "application/octet-stream"}});
}

class Snapshot : public testing::Test {
 protected:
  std::string path() const { return directory_.path_of("saved"); }
  void write(const std::string& bytes) const { std::ofstream(path(), std::ios::binary) << bytes; }
  // Returns the number of files in the directory.
  std::size_t file_count() const {
    const auto files =
        std::filesystem::directory_iterator(std::filesystem::path(path()).parent_path());
    return static_cast<std::size_t>(std::distance(begin(files), end(files)));
  }
  CliResult save(const std::string& endpoints, const std::string& where) const {
    return run_cli({"snapshot", "save", where, "--endpoints", endpoints, "--timeout", "2s"}, "");
  }
  CliResult inspect(const std::string& bytes) const {
    write(bytes);
    return run_cli({"snapshot", "inspect", path()});
  }

  const std::string bytes_ = snapshot_bytes();
  const std::string digest_ = hex16(storage::store_of(3, 64 << 10).digest());
  io::TemporaryDirectory directory_;
};

TEST_F(Snapshot, IsReadWhenCompressed) {
  for (const char* command :
       {"gzip", "zstd", "zstd --long=31", "pzstd -q", "gzip; head -c 999 /dev/zero",
        "head -c 1000 in | gzip; tail -c +1001 in | gzip",
        "head -c 1000 in | zstd; tail -c +1001 in | zstd"}) {
    const std::string packed = packed_by(command, bytes_);
    EXPECT_TRUE(inspect(packed).out.contains(digest_)) << command;
    EXPECT_EQ(run_cli({"export", "--from", "-"}, packed).code, ExitCode::kOk) << command;
  }
  for (const char* command : {"gzip", "zstd"}) {
    const std::string packed = packed_by(command, bytes_);
    // Only the checksum is missing.
    EXPECT_TRUE(inspect(packed.substr(0, packed.size() - 1)).error.contains("truncated"))
        << command;
  }
}

TEST_F(Snapshot, FileOfAnotherKindIsNotCalledDamaged) {
  for (const auto& [bytes, kind] : std::vector<std::pair<std::string, std::string>>{
           {packed_by("tar -cz in", bytes_), "a tar archive"},
           {packed_by("xz", bytes_), "compressed with xz"},
           {packed_by("gzip | zstd", bytes_), "compressed twice"},
           {"Salted__" + bytes_, "encrypted"},
           {file_text(source_path("tests/samples/etcd.db")), "a database of etcd"},
           {"key,value\n", "text"},
           {"", "empty"}}) {
    const CliResult result = inspect(bytes);
    EXPECT_EQ(result.code, ExitCode::kLocalFile);
    EXPECT_TRUE(result.error.contains(" is " + kind)) << result.error;
    EXPECT_FALSE(result.error.contains("damaged")) << result.error;
  }
}

TEST_F(Snapshot, IsSavedUnchangedAndSummarized) {
  FakeNode node(backup(bytes_));
  const CliResult result = save(node.endpoint(), path());
  EXPECT_EQ(result.code, ExitCode::kOk) << result.error;
  EXPECT_EQ(result.out, "revision  4\nbytes     " + std::to_string(bytes_.size()) + "\ndigest    " +
                            digest_ + "\n");
  EXPECT_EQ(file_text(path()), bytes_);
  EXPECT_EQ(file_count(), 1U);
  EXPECT_EQ(node.requests(),
            (std::vector<std::string>{"GET /kv/?start=0&end=0&count=true", "GET /backup"}));
}

TEST_F(Snapshot, IsSummarizedInJson) {
  FakeNode node(backup(bytes_));
  const CliResult result =
      run_cli({"snapshot", "save", path(), "-o", "json", "--endpoints", node.endpoint()});
  EXPECT_EQ(result.out, R"({"index":9,"term":2,"revision":4,"bytes":)" +
                            std::to_string(bytes_.size()) + R"(,"digest":")" + digest_ + "\"}\n");
}

TEST_F(Snapshot, GoesToStandardOutputWithoutSummary) {
  FakeNode node(backup(bytes_));
  std::istringstream in;
  std::ostringstream out;
  std::ostringstream error;
  Console console{.in = in, .out = out, .error = error};
  const std::vector<std::string> words{"snapshot", "save", "-", "--endpoints", node.endpoint()};
  EXPECT_EQ(run(words, {}, console), ExitCode::kOk);
  EXPECT_EQ(out.str(), bytes_);
  EXPECT_TRUE(error.str().starts_with("revision  4\n")) << error.str();
  console.out_is_terminal = true;
  EXPECT_EQ(run(words, {}, console), ExitCode::kUsage);
}

TEST_F(Snapshot, DoesNotReplaceFileIfDamagedOrTruncated) {
  write("the one before");
  std::string damaged = bytes_;
  damaged[damaged.size() / 2] ^= 1;
  for (const std::string& sent : {damaged, bytes_.substr(0, bytes_.size() - 88)}) {
    FakeNode node(backup(sent));
    const CliResult result = save(node.endpoint(), path());
    EXPECT_EQ(result.code, ExitCode::kFailed);
    EXPECT_TRUE(result.error.contains("nothing was saved")) << result.error;
    EXPECT_EQ(file_text(path()), "the one before");
    EXPECT_EQ(file_count(), 1U);
  }
}

TEST_F(Snapshot, IsFetchedFromNextServerIfOneFails) {
  FakeNode busy(error_response(503, "not_ready"));
  FakeNode node(backup(bytes_));
  const CliResult result =
      save(dead_endpoint() + "," + busy.endpoint() + "," + node.endpoint(), path());
  EXPECT_EQ(result.code, ExitCode::kOk) << result.error;
  EXPECT_EQ(file_text(path()), bytes_);
  EXPECT_EQ(save(dead_endpoint(), path()).code, ExitCode::kUnreachable);
  EXPECT_EQ(save(busy.endpoint(), path()).code, ExitCode::kNoLeader);
}

TEST_F(Snapshot, ReportsUnwritablePathBeforeAskingServer) {
  FakeNode node(backup(bytes_));
  const std::string directory = std::filesystem::path(path()).parent_path();
  for (const std::string& where : {directory, directory + "/nowhere/saved"}) {
    EXPECT_EQ(save(node.endpoint(), where).code, ExitCode::kLocalFile) << where;
  }
  EXPECT_EQ(save(node.endpoint(), "").code, ExitCode::kUsage);
  EXPECT_TRUE(node.requests().empty());
}

TEST_F(Snapshot, KeepsTheModeAndTheOwnerOfAnExistingFile) {
  write("the one before");
  ASSERT_EQ(::chmod(path().c_str(), 0640), 0);
  const bool is_root = ::geteuid() == 0;
  const uid_t owner = is_root ? 12345 : ::geteuid();
  const gid_t group = is_root ? 54321 : ::getegid();
  ASSERT_EQ(::chown(path().c_str(), owner, group), 0);
  FakeNode node(backup(bytes_));
  EXPECT_EQ(save(node.endpoint(), path()).code, ExitCode::kOk);
  EXPECT_EQ(file_text(path()), bytes_);
  struct stat status{};
  ASSERT_EQ(::stat(path().c_str(), &status), 0);
  EXPECT_EQ(status.st_mode & 07777, 0640U);
  EXPECT_EQ(status.st_uid, owner);
  EXPECT_EQ(status.st_gid, group);
  if (!is_root) GTEST_SKIP() << "only root can give the file another owner";
}

TEST_F(Snapshot, FollowsSymbolicLinks) {
  FakeNode node(backup(bytes_));
  const std::string link = path() + "-link";
  const std::string link_to_link = path() + "-link2";
  std::filesystem::create_symlink("saved", link);  // relative to the directory of the link
  std::filesystem::create_symlink(link, link_to_link);
  for (const bool exists : {false, true}) {
    if (exists) write("the one before");
    EXPECT_EQ(save(node.endpoint(), link_to_link).code, ExitCode::kOk);
    EXPECT_EQ(file_text(path()), bytes_);
    EXPECT_TRUE(std::filesystem::is_symlink(link));
    EXPECT_TRUE(std::filesystem::is_symlink(link_to_link));
    EXPECT_EQ(file_count(), 3U);
  }
}

TEST_F(Snapshot, IsWrittenToAllHardLinksOfFile) {
  write("the one before, which is longer or shorter");
  const std::string other = path() + "-other";
  std::filesystem::create_hard_link(path(), other);
  FakeNode damaged(backup(bytes_.substr(0, bytes_.size() - 88)));
  EXPECT_EQ(save(damaged.endpoint(), path()).code, ExitCode::kFailed);
  EXPECT_EQ(file_text(other), "the one before, which is longer or shorter");
  FakeNode node(backup(bytes_));
  EXPECT_EQ(save(node.endpoint(), path()).code, ExitCode::kOk);
  EXPECT_EQ(file_text(path()), bytes_);
  EXPECT_EQ(file_text(other), bytes_);
  EXPECT_EQ(file_count(), 2U);
  // A file that was longer is cut.
  write(bytes_ + bytes_);
  EXPECT_EQ(save(node.endpoint(), path()).code, ExitCode::kOk);
  EXPECT_EQ(file_text(other), bytes_);
}

TEST_F(Snapshot, CanBeSavedToPipeOrDevice) {
  FakeNode node(backup(bytes_));
  ASSERT_EQ(::mkfifo(path().c_str(), 0600), 0);
  std::string received;
  std::thread reader([&] { received = file_text(path()); });
  // The reader must not see the end of the pipe when a server does not answer.
  EXPECT_EQ(save(dead_endpoint() + "," + node.endpoint(), path()).code, ExitCode::kOk);
  reader.join();
  EXPECT_EQ(received, bytes_);
  EXPECT_TRUE(std::filesystem::is_fifo(path()));
  EXPECT_EQ(save(node.endpoint(), "/dev/null").code, ExitCode::kOk);
  EXPECT_TRUE(std::filesystem::is_character_file("/dev/null"));
}

TEST_F(Snapshot, IsDescribedWithoutItsKeys) {
  const CliResult result = inspect(bytes_);
  EXPECT_EQ(result.code, ExitCode::kOk) << result.error;
  EXPECT_TRUE(
      result.out.starts_with("index               9\n"
                             "term                2\n"
                             "revision            4\n"))
      << result.out;
  EXPECT_TRUE(result.out.contains("\nquota_bytes        8589934592\n")) << result.out;
  EXPECT_TRUE(
      result.out.ends_with("\nID  ADDRESS  HTTP ADDRESS  ROLE\n"
                           "n1  a:1      a:2           Voter\n"
                           "n2  b:1      b:2           Voter\n"))
      << result.out;
}

TEST_F(Snapshot, IsDescribedInJson) {
  const auto json = nlohmann::json::parse(
      run_cli({"snapshot", "inspect", "-", "-o", "json"}, snapshot_bytes()).out);
  EXPECT_EQ(json["digest"], digest_);
  EXPECT_EQ(json["cluster_id"], "0000000000000007");
  EXPECT_EQ(json["keys"], 3);
  EXPECT_EQ(json["leases"], 0);
  EXPECT_EQ(json["sessions"], 0);
  EXPECT_EQ(json["settings"]["lease_count"], 1'000'000);
  EXPECT_EQ(json["members"][1]["id"], "n2");
  EXPECT_EQ(json["members"][1]["learner"], false);
}

TEST_F(Snapshot, RestoreRaisesOnlyOlderData) {
  const std::string note = "feature level 1; the new cluster has level 6, with compression=0";
  const std::string older = file_text(source_path("fuzz/corpus/snapshot/few_keys"));
  for (const auto& [name, bytes] : {std::pair("older", older), std::pair("present", bytes_)}) {
    write(bytes);
    const std::string directory = directory_.path_of(name);
    const CliResult restored = run_cli(
        {"snapshot", "restore", path(), "--dir", directory, "--id", "n1", "--advertise", "a:9001"});
    EXPECT_EQ(restored.code, ExitCode::kOk) << restored.error;
    EXPECT_EQ(restored.error.contains(note), bytes == older) << restored.error;
    EXPECT_EQ(run_cli({"export", "--from", directory}).out,
              run_cli({"export", "--from", path()}).out);
  }
}

TEST(Import, RefusesFeatureLevelBelow6) {
  const CliResult result = run_cli({"import", "-", "--into", "unused", "--id", "n1", "--advertise",
                                    "a:9001", "--feature-level", "5"});
  EXPECT_EQ(result.code, ExitCode::kUsage);
  EXPECT_TRUE(result.error.contains("from 6 to")) << result.error;
}

TEST_F(Snapshot, ReportsPositionOfDamage) {
  // The second frame follows the header.
  const auto frames = storage::frames_of(storage::meta_at(9, 2), storage::store_of(3, 64 << 10));
  const std::string second = std::to_string(frames[0].size());
  std::string damaged = bytes_;
  damaged[frames[0].size() + frames[1].size() - 1] ^= 1;
  const CliResult result = inspect(damaged);
  EXPECT_EQ(result.code, ExitCode::kLocalFile);
  EXPECT_TRUE(result.error.contains("from byte " + second + " on")) << result.error;
}

TEST_F(Snapshot, IsRefusedIfTruncatedOrExtended) {
  for (const std::string& wrong :
       {bytes_ + "x", bytes_ + bytes_, bytes_.substr(0, 1000), bytes_.substr(0, bytes_.size() - 88),
        std::string(), std::string("hello, this is not a snapshot")}) {
    EXPECT_EQ(inspect(wrong).code, ExitCode::kLocalFile) << wrong.size();
  }
  EXPECT_EQ(run_cli({"snapshot", "inspect", path() + "-missing"}).code, ExitCode::kLocalFile);
  EXPECT_EQ(run_cli({"snapshot", "inspect", "/nonexistent/file"}).error,
            "anchorctl: cannot read /nonexistent/file: No such file or directory\n");
  EXPECT_EQ(run_cli({"snapshot", "inspect", "/"}).error,
            "anchorctl: /: cannot read: Is a directory\n");
}

}  // namespace
}  // namespace anchor::cli::snapshot_test
